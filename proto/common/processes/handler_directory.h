// HandlerDirectory is the temporary directory of one process of a FunctionPool
// (docs/guides/lambda.md#temporary-files). The destructor removes it. If this
// process is killed, the next one to create a directory removes it.
#ifndef TRIREME_PROTO_COMMON_PROCESSES_HANDLER_DIRECTORY_H_
#define TRIREME_PROTO_COMMON_PROCESSES_HANDLER_DIRECTORY_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace trireme {

class HandlerDirectory {
 public:
  // `is_for_other_user`: the process will change its user. Errors:
  // Unavailable while space or descriptors are short; else FailedPrecondition.
  static absl::StatusOr<std::unique_ptr<HandlerDirectory>> Create(
      bool is_for_other_user);
  ~HandlerDirectory();
  HandlerDirectory(const HandlerDirectory&) = delete;
  HandlerDirectory& operator=(const HandlerDirectory&) = delete;

  // For TMPDIR, in a process that cannot mount it.
  const std::string& path() const { return own_; }

  // Adds links to the entries of /tmp that the command may need. Errors: as for
  // Create, and FailedPrecondition if it cannot replace /tmp.
  absl::Status PrepareMount(const std::vector<std::string>& command);
  // Gives the calling process a mount namespace in which it is /tmp. It is
  // async-signal-safe, and returns an error number or 0.
  int Mount() const;
  // Removes those links.
  void Clear();

 private:
  HandlerDirectory(const std::string& root, bool is_for_other_user);

  // Set at construction.
  const std::string root_;
  const std::string own_;
  const std::string shared_;  // In the namespace, the system's /tmp.
  const bool is_for_other_user_;
  const std::string user_map_;
  const std::string group_map_;
  const int lock_;  // It shows that the directory is in use.
};

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_PROCESSES_HANDLER_DIRECTORY_H_
