#include "server/delivery/channels/piped_object.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "storage/base/clock.h"
#include "storage/base/machine.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr char kFailureMark[] = "trireme/program-failure";
constexpr size_t kGatheredBytesMax = 64u << 10;
// The limits of one wait for the program.
constexpr absl::Duration kWaitMin = absl::Milliseconds(1);
constexpr absl::Duration kWaitMax = absl::Milliseconds(50);
constexpr absl::Duration kIdleReported = absl::Seconds(10);
constexpr absl::Duration kIdleMax = absl::Minutes(5);
constexpr size_t kCapturedBytesMax = 64U << 20;
// EX_TEMPFAIL, and a shell's codes for a command that it cannot run.
constexpr int kExitCodesOfOutage[] = {75, 126, 127};

class CapturedOutput : public ObjectWriter {
 public:
  explicit CapturedOutput(std::string* bytes) : bytes_(bytes) {}

  absl::Status Write(absl::string_view bytes) override {
    absl::StrAppend(bytes_, bytes);
    if (bytes_->size() <= kCapturedBytesMax) return absl::OkStatus();
    return absl::ResourceExhaustedError(absl::StrCat(
        "a program printed more than ", kCapturedBytesMax, " bytes"));
  }
  absl::Status Finish() override { return absl::OkStatus(); }

 private:
  std::string* const bytes_;
};

}  // namespace

bool IsProgramFailure(const absl::Status& status) {
  return status.GetPayload(kFailureMark).has_value();
}

absl::StatusOr<std::string> RunProgram(const std::vector<std::string>& command,
                                       absl::string_view input,
                                       const DeliveryTools& tools) {
  std::string printed;
  ASSIGN_OR_RETURN(
      const std::unique_ptr<ObjectWriter> program,
      PipedObject::Begin(command, std::make_unique<CapturedOutput>(&printed),
                         tools));
  RETURN_IF_ERROR(program->Write(input));
  RETURN_IF_ERROR(program->Finish());
  return printed;
}

absl::StatusOr<std::unique_ptr<ObjectWriter>> PipedObject::Begin(
    const std::vector<std::string>& command,
    std::unique_ptr<ObjectWriter> object, const DeliveryTools& tools) {
  const std::string& path = command.front();
  std::string name = path.substr(path.rfind('/') + 1);
  ASSIGN_OR_RETURN(
      std::unique_ptr<OutputLines> errors,
      OutputLines::Start(std::bind_front(tools.log_output, "program " + name)));
  absl::StatusOr<std::unique_ptr<ChildProcess>> program =
      ChildProcess::Start(command, {}, {.errors = errors->descriptor()});
  // The caller has found the file, so its interpreter is the usual cause.
  if (!program.ok()) {
    return absl::UnavailableError(absl::StrCat(
        program.status().message(),
        "; if it is a script, check its #! line, which must not end in CRLF"));
  }
  return std::unique_ptr<ObjectWriter>(
      new PipedObject(std::move(name), std::move(errors), *std::move(program),
                      std::move(object), tools));
}

absl::Status PipedObject::Write(absl::string_view bytes) {
  absl::StrAppend(&gathered_, bytes);
  return gathered_.size() < kGatheredBytesMax ? absl::OkStatus() : Feed();
}

absl::Status PipedObject::Finish() {
  RETURN_IF_ERROR(Feed());
  program_->CloseInput();
  std::optional<ProcessEnd> end;
  while (!(end = program_->End()).has_value()) {
    RETURN_IF_ERROR(Drain());
    RETURN_IF_ERROR(Await(/*to_write=*/false));
  }
  while (program_->Read(&printed_)) RETURN_IF_ERROR(Drain());
  if (!end->ok() || program_->UnreadBytes() > 0) return EndedTooSoon(*end);
  return object_->Finish();
}

absl::Status PipedObject::Feed() {
  absl::string_view rest = gathered_;
  while (!rest.empty()) {
    RETURN_IF_ERROR(Drain());
    const size_t taken = program_->Write({rest});
    rest.remove_prefix(taken);
    if (taken > 0) {
      idle_ = absl::ZeroDuration();
      continue;
    }
    if (const auto end = program_->End()) return EndedTooSoon(*end);
    RETURN_IF_ERROR(Await(/*to_write=*/true));
  }
  gathered_.clear();
  return absl::OkStatus();
}

absl::Status PipedObject::Drain() {
  program_->Read(&printed_);
  if (printed_.empty()) return absl::OkStatus();
  if (tools_.stops()) return absl::CancelledError("the delivery was cancelled");
  idle_ = absl::ZeroDuration();
  absl::Status written = object_->Write(printed_);
  printed_.clear();
  return written;
}

absl::Status PipedObject::Await(bool to_write) {
  if (tools_.stops()) return absl::CancelledError("the delivery was cancelled");
  const auto idle_for = [this](absl::Duration time) {
    return Failed(
        absl::StrCat("it has neither read input nor written output for ",
                     absl::FormatDuration(time)));
  };
  if (idle_ > kIdleMax) return idle_for(kIdleMax);
  if (idle_ > kIdleReported) tools_.report(idle_for(kIdleReported).message());
  Clock* const clock = Machine::Current().clock();
  const absl::Duration start = clock->MonotonicNow();
  // The end of the program does not end the wait, so the first waits are short.
  program_->Await(to_write, std::clamp(idle_, kWaitMin, kWaitMax));
  idle_ += clock->MonotonicNow() - start;
  return absl::OkStatus();
}

absl::Status PipedObject::EndedTooSoon(const ProcessEnd& end) const {
  if (end.ok()) return Failed("it exited before it had read all records");
  absl::Status failed = Failed(absl::StrCat("it ended with ", end.ToString()));
  if (!absl::c_linear_search(kExitCodesOfOutage, end.exit_code)) return failed;
  return absl::UnavailableError(failed.message());
}

absl::Status PipedObject::Failed(absl::string_view why) const {
  absl::Status failed =
      absl::UnknownError(absl::StrCat("program ", name_, ": ", why));
  failed.SetPayload(kFailureMark, absl::Cord());
  return failed;
}

}  // namespace trireme
