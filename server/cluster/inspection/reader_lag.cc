#include "server/cluster/inspection/reader_lag.h"

#include "absl/strings/str_cat.h"
#include "proto/cluster_problems.h"

namespace trireme {
namespace {

constexpr absl::Duration kUnattendedLagMax = absl::Seconds(30);
constexpr absl::Duration kReaderLagMax = absl::Minutes(10);

}  // namespace

const char* ReaderLag::KindName() const {
  if (reader.kind == History::Kind::kKclBehind) return "kcl_application";
  if (reader.kind == History::Kind::kQueueBehind) return "queue";
  if (reader.kind == History::Kind::kChannelBehind) return "channel";
  return "consumer_group";
}

std::optional<ReaderProblem> ReaderLag::FindProblem() const {
  // The error may quote a record, so it is not repeated here.
  if (is_failing) {
    return ReaderProblem{"channel_failing",
                         "is failing or has lost records; run `trireme channel "
                         "list` for the cause",
                         "with delivery errors"};
  }
  if (has_missed) {
    return ReaderProblem{"records_missed",
                         "has missed records, which expired or were trimmed "
                         "before it processed them",
                         "with missed records"};
  }
  const absl::Duration lag = absl::Milliseconds(millis_behind.value_or(0));
  if (has_workers == false && lag > kUnattendedLagMax) {
    return ReaderProblem{
        "no_workers",
        absl::StrCat("has no workers, and its oldest record has waited for ",
                     RoughDuration(lag)),
        "without workers"};
  }
  if (lag > buffering + kReaderLagMax) {
    return ReaderProblem{"reader_behind",
                         absl::StrCat("lags by ", RoughDuration(lag)),
                         "with a high lag"};
  }
  if (!stays_unmeasured) return std::nullopt;
  return ReaderProblem{"lag_unknown",
                       "has a lag that this node cannot measure; check the "
                       "nodes' health and logs",
                       "with an unknown lag"};
}

}  // namespace trireme
