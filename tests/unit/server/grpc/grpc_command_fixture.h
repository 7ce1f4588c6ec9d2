// `trireme` against a real server, in this process.
#ifndef TRIREME_TESTS_UNIT_SERVER_GRPC_GRPC_COMMAND_FIXTURE_H_
#define TRIREME_TESTS_UNIT_SERVER_GRPC_GRPC_COMMAND_FIXTURE_H_

#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/cli/app.h"
#include "client/cli/output/exit_code.h"
#include "tests/unit/server/grpc/grpc_server_fixture.h"

namespace trireme {

class GrpcCommandTest : public GrpcServerTest {
 protected:
  using GrpcServerTest::GrpcServerTest;

  // The exit code; what it has said is in out_ and err_.
  int Run(std::vector<std::string> arguments) {
    arguments.insert(
        arguments.begin(),
        {"--endpoint", absl::StrCat("127.0.0.1:", server_->port())});
    std::istringstream in;
    std::ostringstream out, err;
    cli::Console console{in, out, err};
    const int code = cli::RunTrireme(std::move(arguments), console, interrupt_);
    out_ = out.str();
    err_ = err.str();
    return code;
  }

  std::string out_;
  std::string err_;

 private:
  client::Cancellation interrupt_;
};

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_SERVER_GRPC_GRPC_COMMAND_FIXTURE_H_
