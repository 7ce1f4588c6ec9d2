// Who makes a call, as far as he has proved it, and how he comes in.
#ifndef TRIREME_SERVER_ACCESS_CALLER_H_
#define TRIREME_SERVER_ACCESS_CALLER_H_

#include <memory>
#include <string>

#include "server/base/api/request_id.h"

namespace trireme {

struct RoleSession;

// The ports that clients come to.
enum class Port {
  kGrpc,
  kAws,  // Which asks who calls whenever the daemon's file has keys.
  kOperations,
};

struct Caller {
  Port port = Port::kGrpc;
  // One of them, or neither: nobody knows who it is.
  std::string access_key_id;
  std::string certificate_name;  // The user of that name.
  std::string address;           // Without its port.
  bool secure = false;           // By TLS.
  RequestId request_id;          // Of the call.
  // Set if `access_key_id` is that of temporary credentials.
  std::shared_ptr<const RoleSession> session;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_CALLER_H_
