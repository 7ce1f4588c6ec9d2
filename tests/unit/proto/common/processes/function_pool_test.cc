#include "proto/common/processes/function_pool.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/unit/proto/common/processes/test_runtime.h"

namespace trireme {
namespace {

using ::testing::HasSubstr;
using Outcome = Invocation::Outcome;

// Each event is a Python expression.
constexpr char kEvaluates[] = "def handle(event): return eval(event)";

class FunctionPoolTest : public ::testing::Test {
 protected:
  void Start(const std::string& code = kEvaluates) {
    options_.command = TestRuntime(code);
    pool_.emplace(options_);
  }
  absl::StatusOr<Invocation> Try(const std::string& event) {
    return pool_->Invoke(event, "arn:f", [] { return false; });
  }
  Invocation Invoke(const std::string& event) {
    const absl::StatusOr<Invocation> invocation = Try(event);
    EXPECT_TRUE(invocation.ok()) << invocation.status();
    return invocation.value_or(Invocation());
  }
  pid_t Pid() { return std::stoi(Invoke("os.getpid()").response); }
  static bool Exists(pid_t pid) { return kill(pid, 0) == 0; }

  FunctionOptions options_ = {.name = "billing", .region = "eu-west-1"};
  std::optional<FunctionPool> pool_;
};

TEST_F(FunctionPoolTest, OneProcessServesEventsOfAnySize) {
  Start("def handle(event): print('noise'); return event");
  for (const size_t bytes : {size_t{0}, size_t{5}, kFunctionPayloadBytesMax}) {
    const std::string event(bytes, 'x');
    const Invocation invocation = Invoke(event);
    EXPECT_EQ(invocation.outcome, Outcome::kSucceeded);
    EXPECT_TRUE(invocation.response == event) << bytes;
  }
  EXPECT_EQ(pool_->counts().starts, 1);
}

TEST_F(FunctionPoolTest, OutputIsPassedOnByLines) {
  std::vector<std::string> lines;
  options_.on_output = [&](absl::string_view line) {
    lines.emplace_back(line);
  };
  Start(R"(
def handle(event):
    os.write(1, b"a\r\nb\n")
    os.write(2, b"x" * 100000)
    return "")");
  EXPECT_EQ(Invoke("").outcome, Outcome::kSucceeded);
  pool_.reset();
  const std::string piece(16'384, 'x');
  EXPECT_THAT(
      lines, ::testing::ElementsAre("a", "b", piece, piece, piece, piece, piece,
                                    piece, std::string(1'696, 'x')));
}

TEST_F(FunctionPoolTest, AProcessHasATemporaryDirectoryUntilItEnds) {
  // The pool cannot replace /tmp for a process that works there.
  const std::filesystem::path before = std::filesystem::current_path();
  std::filesystem::current_path("/tmp");
  std::vector<std::string> warnings;
  options_.on_warning = [&](const std::string& text) {
    warnings.push_back(text);
  };
  Start();
  const std::string first = Invoke("os.environ['TMPDIR']").response;
  EXPECT_TRUE(std::filesystem::is_empty(first));
  EXPECT_TRUE(Invoke("os.kill(os.getpid(), 15)").was_terminated);
  EXPECT_FALSE(std::filesystem::exists(first));
  EXPECT_NE(Invoke("os.environ['TMPDIR']").response, first);
  EXPECT_THAT(warnings, ::testing::ElementsAre(HasSubstr(
                            "share /tmp, because they cannot have their own "
                            "(the working directory is /tmp)")));
  std::filesystem::current_path(before);
}

TEST_F(FunctionPoolTest, HiddenVariablesAreNotInherited) {
  setenv("FUNCTION_POOL_SECRET_KEY", "1", /*overwrite=*/1);
  setenv("FUNCTION_POOL_SETTING", "1", /*overwrite=*/1);
  options_.hidden_variables = {"FUNCTION_POOL_SECRET"};
  Start();
  EXPECT_EQ(Invoke("[n for n in os.environ if 'FUNCTION_POOL' in n]").response,
            "['FUNCTION_POOL_SETTING']");
}

TEST_F(FunctionPoolTest, AScriptWithWindowsLineEndingsIsExplained) {
  const std::string path =
      absl::StrCat(::testing::TempDir(), "crlf-", getpid());
  std::ofstream(path) << "#!/bin/sh\r\ntrue\r\n";
  std::filesystem::permissions(path, std::filesystem::perms::owner_all);
  options_.command = {path};
  pool_.emplace(options_);
  EXPECT_THAT(Try("").status().message(), HasSubstr("Windows line endings"));
  std::filesystem::remove(path);
}

TEST_F(FunctionPoolTest, TheRuntimeGetsLambdasHeadersAndVariables) {
  options_.environment = {"AWS_REGION=", "AWS_DEFAULT_REGION=", "no_proxy=a"};
  Start();
  const Invocation id = Invoke("request_id");
  EXPECT_EQ(id.response, id.request_id);
  EXPECT_THAT(Invoke("given.headers").response,
              ::testing::AllOf(HasSubstr("Invoked-Function-Arn: arn:f\n"),
                               HasSubstr("Lambda-Runtime-Deadline-Ms: 1"),
                               HasSubstr("Content-Type: application/json")));
  EXPECT_EQ(Invoke("[os.environ[name] for name in ('AWS_REGION', 'no_proxy', "
                   "'AWS_LAMBDA_FUNCTION_NAME')]")
                .response,
            "['eu-west-1', 'a,127.0.0.1', 'billing']");
  EXPECT_EQ(Invoke("os.path.sameopenfile(1, 2)").response, "True");
}

TEST_F(FunctionPoolTest, AProcessOutlivesTheThreadThatNeededIt) {
  Start();
  pid_t first = 0;
  std::thread([&] { first = Pid(); }).join();
  for (int i = 0; i < 20; ++i) EXPECT_EQ(Pid(), first);
}

TEST_F(FunctionPoolTest, ChunksAndNewConnectionsAreAccepted) {
  Start(R"(
def handle(event):
    api.close()
    post("response", iter([b"a", b"b" * 100000, b"c"]))
    api.close())");
  for (int i = 0; i < 40; ++i) {
    EXPECT_TRUE(Invoke("").response == "a" + std::string(100000, 'b') + "c");
  }
  EXPECT_EQ(pool_->counts().starts, 1);
}

TEST_F(FunctionPoolTest, AClientThatExpectsContinueGetsIt) {
  Start(R"(
def handle(event):
    api.sock.sendall(
        f"POST /2018-06-01/runtime/invocation/{request_id}/response HTTP/1.1"
        "\r\nExpect: 100-continue\r\nContent-Length: 12\r\n\r\n".encode())
    api.sock.sendall(api.sock.recv(100)[:12])
    api.sock.recv(1000))");
  EXPECT_EQ(Invoke("").response, "HTTP/1.1 100");
}

TEST_F(FunctionPoolTest, ARequestOfAWebPageIsRejected) {
  Start();
  for (const std::string header : {"'Host': 'other.test'", "'Origin': 'null'",
                                   "'Sec-Fetch-Site': 'cross-site'"}) {
    EXPECT_EQ(
        Invoke("post('response', 'no', headers={" + header + "})").response,
        "403");
  }
}

TEST_F(FunctionPoolTest, AResponseForAnotherRequestIsRejected) {
  Start();
  const std::string old = Invoke("1").request_id;
  for (const std::string& id : {old, std::string("x"), std::string()}) {
    EXPECT_EQ(
        Invoke("call('invocation/" + id + "/response', 'no').status").response,
        "400");
  }
  EXPECT_EQ(Invoke("call('invocation/next', method='GET').status").response,
            "403");
  EXPECT_EQ(Invoke("call('init/error', '{}').status").response, "403");
}

TEST_F(FunctionPoolTest, AReportedErrorKeepsTheProcess) {
  Start();
  const pid_t pid = Pid();
  const Invocation failed = Invoke(
      R"(post("error",
      json.dumps({"errorType": "E", "errorMessage": "a\nb"})) and None)");
  EXPECT_EQ(failed.outcome, Outcome::kFunctionError);
  EXPECT_EQ(failed.error, "E: a b");
  EXPECT_EQ(Pid(), pid);
}

TEST_F(FunctionPoolTest, ACrashFailsOnlyItsInvocation) {
  Start();
  const Invocation crashed = Invoke("os._exit(3)");
  EXPECT_EQ(crashed.outcome, Outcome::kFunctionError);
  EXPECT_THAT(crashed.error, HasSubstr("exit code 3"));
  EXPECT_EQ(Invoke("7").response, "7");
}

TEST_F(FunctionPoolTest, AProcessThatDiedWhileIdleIsReplaced) {
  Start();
  const pid_t pid = Pid();
  // Now its request for the next event has been read.
  ASSERT_TRUE(pool_->Warm(nullptr).ok());
  kill(pid, SIGKILL);
  siginfo_t ended = {};
  waitid(P_PID, static_cast<id_t>(pid), &ended, WEXITED | WNOWAIT);
  EXPECT_EQ(Invoke("7").response, "7");
  EXPECT_EQ(pool_->counts().failed_starts, 0);
}

TEST_F(FunctionPoolTest, AHandlerThatTimesOutIsKilled) {
  options_.timeout = absl::Milliseconds(200);
  Start(
      "def handle(event):\n"
      "  signal.signal(signal.SIGTERM, signal.SIG_IGN); signal.pause()");
  EXPECT_EQ(Invoke("").outcome, Outcome::kTimedOut);
  EXPECT_EQ(pool_->counts().processes, 0);
  EXPECT_EQ(waitpid(-1, nullptr, WNOHANG), -1);
}

TEST_F(FunctionPoolTest, AProcessThatIgnoresSigtermEndsWithThePool) {
  Start();
  Invoke("signal.signal(signal.SIGTERM, signal.SIG_IGN)");
  const pid_t pid = Pid();
  pool_.reset();
  EXPECT_FALSE(Exists(pid));
}

TEST_F(FunctionPoolTest, AResponseOverTheLimitFails) {
  Start();
  const std::string body =
      absl::StrCat("b'x' * ", kFunctionPayloadBytesMax + 1);
  for (const std::string& sent : {body, "iter([" + body + "])"}) {
    EXPECT_EQ(Invoke("post('response', " + sent + ")").outcome,
              Outcome::kResponseTooLarge);
  }
  EXPECT_EQ(Invoke("7").response, "7");
}

TEST_F(FunctionPoolTest, AFailedStartIsNotTheEventsFault) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"sys.exit(4)", "exit code 4"},
      {R"(call("init/error", '{"errorMessage": "no app"}'); signal.pause())",
       "no app"},
      {R"(def handle(event):
              post("error", '{"errorType": "Runtime.ImportModuleError"}'))",
       "Runtime.ImportModuleError"}};
  for (const auto& [code, cause] : cases) {
    Start(code);
    for (int i = 0; i < 2; ++i) {
      const absl::Status status = Try("").status();
      EXPECT_TRUE(absl::IsUnavailable(status)) << status;
      EXPECT_THAT(std::string(status.message()), HasSubstr(cause));
    }
    EXPECT_EQ(pool_->counts().failed_starts_in_a_row, 2);
  }
}

TEST_F(FunctionPoolTest, InitializationIsBounded) {
  options_.init_timeout = absl::Milliseconds(100);
  Start("signal.pause()");
  EXPECT_THAT(std::string(pool_->Warm(nullptr).message()),
              HasSubstr("did not ask for an event within 100ms"));
  options_.command = {"/no/such/program"};
  pool_.emplace(options_);
  EXPECT_TRUE(absl::IsUnavailable(Try("").status()));
}

TEST_F(FunctionPoolTest, OnlyStopsEndsAHandlerThatHasItsEvent) {
  options_.shares_tmp = true;
  Start();
  const pid_t pid = Pid();
  const std::string file = absl::StrCat(::testing::TempDir(), "/begun.", pid);
  const auto begun = [&] { return std::filesystem::exists(file); };
  const std::string begin = "open('" + file + "', 'w') and ";
  EXPECT_TRUE(pool_->Invoke(begin + "7", "", nullptr, begun).ok());
  EXPECT_TRUE(
      absl::IsCancelled(pool_->Invoke("7", "", nullptr, begun).status()));
  EXPECT_TRUE(Exists(pid));
  std::filesystem::remove(file);
  EXPECT_TRUE(absl::IsCancelled(
      pool_->Invoke(begin + "signal.pause()", "", begun).status()));
  EXPECT_FALSE(Exists(pid));
  std::filesystem::remove(file);
}

TEST_F(FunctionPoolTest, ManyCallersShareFewProcesses) {
  options_.concurrency = 3;
  Start();
  std::vector<std::thread> callers;
  callers.reserve(10);
  for (int caller = 0; caller < 10; ++caller) {
    callers.emplace_back([this, caller] {
      for (int i = 0; i < 30; ++i) {
        const std::string number = absl::StrCat(caller * 100 + i);
        EXPECT_EQ(Invoke(number).response, number);
      }
    });
  }
  for (std::thread& caller : callers) caller.join();
  EXPECT_LE(pool_->counts().starts, 3);
}

}  // namespace
}  // namespace trireme
