#include "server/access/audit_log.h"

#include <spdlog/sinks/dist_sink.h>
#include <spdlog/sinks/rotating_file_sink.h>
#include <spdlog/spdlog.h>

#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "nlohmann/json.hpp"
#include "server/access/role_session.h"
#include "storage/base/errors.h"
#include "storage/base/logging.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr size_t kAuditFileBytes = 64u << 20;
constexpr size_t kAuditFiles = 10;

// What begins so reads.
constexpr absl::string_view kReadingVerbs[] = {
    "Get",      "List",  "Describe", "BatchGet", "TransactGet",
    "Simulate", "Query", "Scan",     "Search",   "Sample",
    "Read",     "Check", "Receive"};
// What streams, tables and workers live of.
constexpr absl::string_view kTraffic[] = {
    "PutRecord",
    "PutRecords",
    "PutRecordBatch",
    "SubscribeToShard",
    "JoinConsumerGroup",
    "Heartbeat",
    "Checkpoint",
    "ReleaseLeases",
    "LeaveConsumerGroup",
    "PutItem",
    "UpdateItem",
    "DeleteItem",
    "BatchWriteItem",
    "TransactWriteItems",
    "ConditionCheckItem",
    "PutMetricData",
    "AcknowledgeQueueRecords",
    "UpdateQueueRecordsVisibility",
    "AcknowledgeDeadLetterQueueRecords",
    "UpdateDeadLetterQueueRecordsVisibility"};

}  // namespace

class AuditLog::File {
 public:
  explicit File(std::string path)
      : path_(std::move(path)),
        newest_(std::make_shared<spdlog::sinks::dist_sink_mt>()),
        logger_("audit", newest_) {
    logger_.flush_on(spdlog::level::info);
  }

  // What is at the path, or made there, gets all lines from now on. Errors
  // change nothing.
  absl::Status Open() {
    try {
      auto file = std::make_shared<spdlog::sinks::rotating_file_sink_mt>(
          path_, kAuditFileBytes, kAuditFiles);
      file->set_pattern("%v");
      newest_->set_sinks({std::move(file)});
    } catch (const spdlog::spdlog_ex& error) {
      return absl::NotFoundError(
          absl::StrCat("cannot write the audit log: ", error.what()));
    }
    return absl::OkStatus();
  }

  void Write(const std::string& line) {
    logger_.log(spdlog::level::info, spdlog::string_view_t(line));
  }

 private:
  const std::string path_;
  const std::shared_ptr<spdlog::sinks::dist_sink_mt> newest_;
  spdlog::logger logger_;
};

AuditLog::AuditLog(std::unique_ptr<File> file) : file_(std::move(file)) {}

AuditLog::~AuditLog() = default;

absl::StatusOr<std::unique_ptr<AuditLog>> AuditLog::Open(
    const std::string& path) {
  std::unique_ptr<File> file;
  if (!path.empty()) {
    file = std::make_unique<File>(path);
    RETURN_IF_ERROR(file->Open());
  }
  return std::unique_ptr<AuditLog>(new AuditLog(std::move(file)));
}

absl::Status AuditLog::Reopen() {
  return file_ == nullptr ? absl::OkStatus() : file_->Open();
}

void AuditLog::Add(const AuditedCall& call, absl::Time now) {
  std::optional<uint64_t> untold = 0;
  if (call.refusal.ok()) {
    if (!IsAudited(call.action)) return;
  } else {
    untold = TakeRefusal(
        absl::StrCat(call.user, "\n", call.caller.access_key_id, "\n",
                     call.caller.address, "\n", call.action, "\n",
                     call.resource, "\n", static_cast<int>(call.caller.port)),
        now);
    if (!untold.has_value()) return;
  }
  Write(call, *untold, now);
}

void AuditLog::AddFirst(const AuditedCall& call, absl::string_view subject,
                        absl::Time now) {
  std::string what =
      absl::StrCat(call.user, "\n", call.caller.access_key_id, "\n", subject);
  {
    absl::MutexLock lock(&mu_);
    if (first_calls_.contains(what)) return;
    if (first_calls_.size() >= kFirstCallsMax) first_calls_.clear();
    first_calls_.insert(std::move(what));
  }
  Write(call, /*untold=*/0, now);
}

void AuditLog::Write(const AuditedCall& call, uint64_t untold, absl::Time now) {
  nlohmann::ordered_json line = {
      {"time",
       absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", now, absl::UTCTimeZone())},
      {"user", call.user},
      {"accessKeyId", call.caller.access_key_id},
      {"address", call.caller.address},
      {"action", call.action},
      {"resource", call.resource},
      {"allowed", call.refusal.ok()}};
  if (call.disabled.has_value()) line["disabled"] = *call.disabled;
  const absl::string_view request_id = call.caller.request_id.text();
  if (!request_id.empty()) line["requestId"] = request_id;
  if (const RoleSession* const session = call.caller.session.get()) {
    line["issuer"] = session->identity.issuer;
    line["subject"] = session->identity.subject;
    line["sessionName"] = session->name;
  }
  if (!call.refusal.ok()) {
    line["error"] = ErrorReasonName(ReasonOf(call.refusal));
    line["message"] = call.refusal.message();
  }
  if (untold > 0) line["alikeBefore"] = untold;
  const std::string text =
      line.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  if (file_ == nullptr) return LogInfo(absl::StrCat("audit ", text));
  file_->Write(text);
}

std::optional<uint64_t> AuditLog::TakeRefusal(const std::string& what,
                                              absl::Time now) {
  absl::MutexLock lock(&mu_);
  if (refusals_.size() >= kRefusalsMax) {
    absl::erase_if(refusals_, [now](const auto& refusal) {
      return now - refusal.second.told >= kRepeatPeriod;
    });
    // So many different ones in a second are an attack; it is told of already.
    if (refusals_.size() >= kRefusalsMax) return std::nullopt;
  }
  const auto [refusal, is_new] = refusals_.try_emplace(what, Repeated{now});
  if (is_new) return 0;
  if (absl::AbsDuration(now - refusal->second.told) < kRepeatPeriod) {
    ++refusal->second.untold;
    return std::nullopt;
  }
  refusal->second.told = now;
  return std::exchange(refusal->second.untold, 0);
}

bool IsAudited(absl::string_view action) {
  const absl::string_view operation = action.substr(action.find(':') + 1);
  return !absl::c_linear_search(kTraffic, operation) &&
         absl::c_none_of(kReadingVerbs, [operation](absl::string_view verb) {
           return absl::StartsWith(operation, verb);
         });
}

}  // namespace trireme
