#include "tests/bench/process.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "proto/common/check.h"

namespace trireme::bench {
namespace {

constexpr absl::Duration kProcessPatience = absl::Seconds(60);
constexpr absl::Duration kListeningPeriod = absl::Milliseconds(5);

}  // namespace

Process::Process(const std::vector<std::string>& command,
                 const std::string& log) {
  std::vector<char*> arguments;
  for (const std::string& argument : command) {
    arguments.push_back(const_cast<char*>(argument.c_str()));
  }
  arguments.push_back(nullptr);
  const int out = open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0644);
  CHECK(out >= 0, "cannot open " + log);
  pid_ = fork();
  CHECK(pid_ >= 0, "fork failed");
  if (pid_ == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    dup2(out, STDOUT_FILENO);
    dup2(out, STDERR_FILENO);
    execv(arguments[0], arguments.data());
    _exit(127);
  }
  close(out);
}

Process::~Process() { Kill(); }

void Process::Kill() { End(SIGKILL); }

void Process::Terminate() { End(SIGTERM); }

void Process::End(int signal) {
  if (pid_ < 0) return;
  kill(pid_, signal);
  waitpid(pid_, nullptr, 0);
  pid_ = -1;
}

double Process::CpuMilliseconds() const {
  std::ifstream file(absl::StrCat("/proc/", pid_, "/stat"));
  std::string text;
  std::getline(file, text);
  // The name, in parentheses, may hold blanks; the state follows it.
  std::istringstream fields(text.substr(text.rfind(')') + 2));
  std::string skipped;
  for (int i = 0; i < 11; ++i) fields >> skipped;
  double user = 0, system = 0;
  fields >> user >> system;
  return (user + system) * 1e3 / static_cast<double>(sysconf(_SC_CLK_TCK));
}

double Process::ResidentBytes() const {
  std::ifstream file(absl::StrCat("/proc/", pid_, "/statm"));
  double size = 0, resident = 0;
  file >> size >> resident;
  return resident * static_cast<double>(sysconf(_SC_PAGESIZE));
}

double Process::WrittenBytes() const {
  std::ifstream file(absl::StrCat("/proc/", pid_, "/io"));
  std::string name;
  double bytes = 0;
  while (file >> name >> bytes && name != "write_bytes:") continue;
  CHECK(name == "write_bytes:", "the kernel does not count written bytes");
  return bytes;
}

double Process::ContextSwitches() const {
  double sum = 0;
  std::error_code gone;  // A thread may end while we look.
  for (const auto& thread : std::filesystem::directory_iterator(
           absl::StrCat("/proc/", pid_, "/task"), gone)) {
    std::ifstream file(thread.path() / "status");
    std::string line;
    while (std::getline(file, line)) {
      const size_t name = line.find("ctxt_switches:");
      if (name != std::string::npos) {
        sum += std::stod(line.substr(line.find(':') + 1));
      }
    }
  }
  return sum;
}

namespace {

sockaddr_in LoopbackAt(int port) {
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(static_cast<uint16_t>(port));
  return address;
}

bool Accepts(sockaddr_in address) {
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  CHECK(fd >= 0, "socket failed");
  const bool connected =
      connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0;
  close(fd);
  return connected;
}

}  // namespace

void AwaitListening(const std::string& address) {
  const int port = std::stoi(address.substr(address.rfind(':') + 1));
  const absl::Time deadline = absl::Now() + kProcessPatience;
  while (!Accepts(LoopbackAt(port))) {
    CHECK(absl::Now() < deadline, "nobody listens on " + address);
    absl::SleepFor(kListeningPeriod);
  }
}

}  // namespace trireme::bench
