// Metadata that is stored with a record. docs/reference/limits.md has the
// limits.
#ifndef TRIREME_CLIENT_HEADER_H_
#define TRIREME_CLIENT_HEADER_H_

#include <string>

namespace trireme::client {

// A record's headers keep their order, and their names may repeat.
struct Header {
  std::string name;
  std::string value;  // Any bytes.

  friend bool operator==(const Header&, const Header&) = default;
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_HEADER_H_
