// triremed: one node of a Trireme cluster, or a whole one in this process.
#include <malloc.h>
#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/lsan_interface.h>
#endif

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <variant>
#include <vector>

#include "absl/debugging/failure_signal_handler.h"
#include "absl/debugging/symbolize.h"
#include "absl/synchronization/mutex.h"
#include "server/base/config/config.h"
#include "server/base/config/flags.h"
#include "server/daemon/config_check.h"
#include "server/daemon/daemon.h"
#include "server/daemon/json_log.h"
#include "server/daemon/node.h"
#include "server/daemon/restore_drill.h"
#include "server/daemon/salvage.h"
#include "server/grpc/grpc_log.h"
#include "spdlog/sinks/stdout_sinks.h"
#include "spdlog/spdlog.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// Entries, batches and gRPC's buffers are hundreds of KiB and live for
// milliseconds. By default malloc maps and unmaps each, and each time its pages
// are zeroed and faulted in again; kept, they are used again as they are.
// Bounded: what is free beyond the trim threshold still goes back.
void KeepFreedMemory() {
  mallopt(M_MMAP_THRESHOLD, 32 << 20);  // The most glibc allows.
  mallopt(M_TRIM_THRESHOLD, 64 << 20);
}

// Debian builds Abseil, and with it gRPC, with its debug checks: each lock of a
// mutex takes one global lock more, to look for cycles. That is a tool for
// tests (tests/unit run with it), not for a server under load.
void SkipDeadlockDetection() {
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
}

// After one burst has filled its memory quota, current gRPC rejects all calls
// and connections for many seconds. These values cannot be reached, so it only
// cancels calls while the quota is exceeded. No other thread exists yet.
void KeepServingAfterBursts() {
  setenv("GRPC_EXPERIMENTAL_MEMORY_PRESSURE_THRESHOLD", "2", /*replace=*/0);
  setenv("GRPC_EXPERIMENTAL_TARGET_MEMORY_PRESSURE", "2", /*replace=*/0);
}

void PrintStackTraceOnCrash(const char* program) {
  absl::InitializeSymbolizer(program);
  absl::InstallFailureSignalHandler({});
  std::signal(SIGTERM, SIG_DFL);  // Abseil counts it as a failure too.
}

// gRPC's threads outlive main, and may still log. So the static objects that
// they use, such as the logger, must not be destroyed.
[[noreturn]] void Exit(int code) {
  spdlog::default_logger()->flush();
  std::fflush(nullptr);
#ifdef __SANITIZE_ADDRESS__
  __lsan_do_leak_check();
#endif
  std::quick_exit(code);
}

void LogWarnings(const std::vector<std::string>& warnings) {
  for (const std::string& warning : warnings) LogWarning(warning);
}

absl::Status RunConfigCheck(const DaemonFlags& flags) {
  // Standard output gets only the summary.
  spdlog::set_default_logger(spdlog::stderr_logger_mt("triremed"));
  spdlog::set_pattern("%n: %l: %v");
  LogWarnings(flags.warnings);
  ASSIGN_OR_RETURN(const NodeConfig config,
                   LoadNodeConfig(flags.config, flags.insecure));
  LogWarnings(config.warnings);
  ASSIGN_OR_RETURN(const std::string summary, CheckConfig(config));
  std::printf("%s is valid: %s\n", flags.config.c_str(), summary.c_str());
  return absl::OkStatus();
}

absl::Status Run(const DaemonFlags& flags) {
  if (flags.check_config) return RunConfigCheck(flags);
  if (flags.dev) {
    LogWarnings(flags.warnings);
    const absl::Status exposure =
        CheckExposure("--listen", flags.listen,
                      /*has_tls=*/false, flags.insecure);
    if (!exposure.ok()) {
      return absl::FailedPreconditionError("--listen " +
                                           std::string(exposure.message()));
    }
    if (flags.kinesis_listen != "none") {
      const absl::Status kinesis_exposure = CheckKinesisExposure(
          "--kinesis-listen", flags.kinesis_listen, /*has_tls=*/true,
          !flags.access_keys.empty(), flags.insecure);
      if (!kinesis_exposure.ok()) {
        return absl::FailedPreconditionError(
            "--kinesis-listen " + std::string(kinesis_exposure.message()));
      }
    }
    if (flags.operations_listen != "none" && !flags.operations_listen.empty()) {
      const absl::Status operations_exposure =
          CheckExposure("--operations-listen", flags.operations_listen,
                        /*has_tls=*/false, flags.insecure);
      if (!operations_exposure.ok()) {
        return absl::FailedPreconditionError(
            "--operations-listen " +
            std::string(operations_exposure.message()));
      }
    }
    return RunDevCluster(flags);
  }
  absl::StatusOr<NodeConfig> config =
      LoadNodeConfig(flags.config, flags.insecure);
  if (!config.ok()) return config.status();
  if (flags.log_level.empty()) {
    spdlog::set_level(spdlog::level::from_str(config->log_level));
  }
  if (config->logs_json) LogInJson();
  LogWarnings(flags.warnings);
  LogWarnings(config->warnings);
  if (!flags.salvage.empty()) return Salvage(*config, flags);
  if (!flags.drill.empty())
    return RunRestoreDrill(*config, flags, StopIsPending);
  return RunNode(*config, flags);
}

int Main(int argc, char** argv) {
  const std::variant<DaemonFlags, int> parsed =
      ParseFlags(argc, argv, std::string(Version()));
  if (const int* exit_code = std::get_if<int>(&parsed)) return *exit_code;
  const DaemonFlags& flags = std::get<DaemonFlags>(parsed);
  if (!flags.log_level.empty()) {
    spdlog::set_level(spdlog::level::from_str(flags.log_level));
  }
  KeepFreedMemory();
  SkipDeadlockDetection();
  KeepServingAfterBursts();
  TakeGrpcLog();
  // A salvage may be interrupted at any point, and resumes.
  if (flags.salvage.empty() && !flags.check_config) BlockSignals();
  const absl::Status status = Run(flags);
  if (status.ok()) return 0;
  std::fprintf(stderr, "triremed: %s\n", std::string(status.message()).c_str());
  return 1;
}

}  // namespace
}  // namespace trireme

int main(int argc, char** argv) {
  trireme::PrintStackTraceOnCrash(argv[0]);
  trireme::Exit(trireme::Main(argc, argv));
}
