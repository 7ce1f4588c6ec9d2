#include "server/delivery/channels/failure_isolation.h"

#include "absl/strings/str_join.h"
#include "server/delivery/channels/piped_object.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr size_t kWitnessCandidatesMax = 16;
constexpr int kFailuresToBlame = 2;

}  // namespace

absl::Status FailureIsolation::Bisect(size_t begin, size_t end) {
  const absl::StatusOr<std::string> printed =
      calls_.run(absl::StrJoin(lines_.subspan(begin, end - begin), ""));
  if (printed.ok()) {
    witness_ = lines_[begin];
    return calls_.deliver(*printed);
  }
  if (!IsProgramFailure(printed.status())) return printed.status();
  if (end - begin == lines_.size())
    RETURN_IF_ERROR(FindWitness(printed.status()));
  if (end - begin == 1) return Judge(begin);
  const size_t middle = begin + (end - begin) / 2;
  RETURN_IF_ERROR(Bisect(begin, middle));
  return Bisect(middle, end);
}

absl::Status FailureIsolation::Judge(size_t line) {
  absl::Status failure;
  for (int i = 0; i < kFailuresToBlame; ++i) {
    RETURN_IF_ERROR(calls_.run(witness_).status());
    const absl::StatusOr<std::string> printed = calls_.run(lines_[line]);
    if (printed.ok()) return calls_.deliver(*printed);
    failure = printed.status();
    if (!IsProgramFailure(failure)) return failure;
  }
  RETURN_IF_ERROR(calls_.run(witness_).status());
  return calls_.reject(line, failure.message());
}

absl::Status FailureIsolation::FindWitness(const absl::Status& failure) {
  if (!witness_.empty() && calls_.run(witness_).ok()) return absl::OkStatus();
  const size_t step = lines_.size() / kWitnessCandidatesMax + 1;
  for (size_t i = 0; i < lines_.size(); i += step) {
    const std::string& candidate = lines_[lines_.size() - 1 - i];
    absl::Status tried = calls_.run(candidate).status();
    if (tried.ok()) witness_ = candidate;
    if (!IsProgramFailure(tried)) return tried;
  }
  return failure;
}

}  // namespace trireme
