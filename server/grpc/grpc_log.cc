#include "server/grpc/grpc_log.h"

#include <grpc/support/log.h>
#include <grpcpp/version_info.h>

#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "storage/base/logging.h"

#if GRPC_CPP_VERSION_MINOR >= 65
#include "absl/log/globals.h"
#include "absl/log/initialize.h"
#include "absl/log/log_sink.h"
#include "absl/log/log_sink_registry.h"
#include "absl/strings/match.h"
#endif

namespace trireme {
namespace {

constexpr absl::Duration kTellPeriod = absl::Minutes(10);
// Beyond it all are forgotten: texts may hold addresses.
constexpr size_t kTextsMax = 1000;

bool IsNew(const std::string& text) {
  static absl::Mutex mu(absl::kConstInit);
  static auto& told = *new absl::flat_hash_map<std::string, absl::Time>();
  const absl::Time now = absl::Now();
  absl::MutexLock lock(&mu);
  if (told.size() >= kTextsMax) told.clear();
  const auto [last, is_first] = told.try_emplace(text, now);
  if (!is_first && now - last->second < kTellPeriod) return false;
  last->second = now;
  return true;
}

void Tell(const std::string& text) {
  if (IsNew(text)) LogWarning(absl::StrCat("gRPC: ", text));
}

}  // namespace

#if GRPC_CPP_VERSION_MINOR >= 65
void TakeGrpcLog() {
  struct Sink : absl::LogSink {
    void Send(const absl::LogEntry& entry) override {
      // Protobuf logs what is wrong with users' data, which we report to them.
      if (entry.log_severity() == absl::LogSeverity::kError &&
          !absl::StrContains(entry.source_filename(), "google/protobuf/"))
        Tell(std::string(entry.text_message()));
    }
  };
  absl::InitializeLog();
  absl::SetStderrThreshold(absl::LogSeverityAtLeast::kFatal);
  absl::AddLogSink(new Sink());
}
#else
void TakeGrpcLog() {
  gpr_set_log_function([](gpr_log_func_args* args) {
    if (args->severity == GPR_LOG_SEVERITY_ERROR) Tell(args->message);
  });
}
#endif

}  // namespace trireme
