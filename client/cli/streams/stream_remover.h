// StreamRemover deletes a command's temporary stream however the command ends.
// It uses a client of its own, which Ctrl-C does not cancel.
#ifndef TRIREME_CLIENT_CLI_STREAMS_STREAM_REMOVER_H_
#define TRIREME_CLIENT_CLI_STREAMS_STREAM_REMOVER_H_

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "client/cli/session/session.h"

namespace trireme::cli {

class StreamRemover {
 public:
  StreamRemover(Session& session, std::string stream)
      : session_(session), stream_(std::move(stream)) {}
  StreamRemover(const StreamRemover&) = delete;
  StreamRemover& operator=(const StreamRemover&) = delete;
  ~StreamRemover() {
    if (stream_.empty()) return;
    const auto client = session_.NewClient();
    const absl::Status status =
        client.ok() ? (*client)->DeleteStream(stream_) : client.status();
    if (status.ok() || absl::IsNotFound(status)) return;
    session_.cleanup_failed = true;
    session_.console().err << "trireme: cannot delete the temporary stream "
                           << stream_ << ": " << std::string(status.message())
                           << "\n";
  }

  void Keep() { stream_.clear(); }

 private:
  Session& session_;
  std::string stream_;
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_STREAMS_STREAM_REMOVER_H_
