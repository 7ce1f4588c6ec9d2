// PipedObject writes one object through a program: what is written goes to its
// standard input, what it prints is the object.
//
// One thread; calls block on the program, and on the object.
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_PIPED_OBJECT_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_PIPED_OBJECT_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "proto/common/processes/child_process.h"
#include "proto/common/processes/output_lines.h"
#include "server/delivery/channels/delivery_tools.h"
#include "storage/objects/object_store.h"

namespace trireme {

// The program ran and failed, and its input may be the reason.
bool IsProgramFailure(const absl::Status& status);

// Runs a program to its end and returns what it printed, up to 64 MiB. Errors:
// those of PipedObject.
absl::StatusOr<std::string> RunProgram(const std::vector<std::string>& command,
                                       absl::string_view input,
                                       const DeliveryTools& tools);

class PipedObject : public ObjectWriter {
 public:
  // `command` begins with the program's path. `tools` must outlive the object.
  // Errors of all calls: one that IsProgramFailure; Unavailable if the program
  // could not run or asks for a retry; Cancelled; those of `object`.
  static absl::StatusOr<std::unique_ptr<ObjectWriter>> Begin(
      const std::vector<std::string>& command,
      std::unique_ptr<ObjectWriter> object, const DeliveryTools& tools);

  absl::Status Write(absl::string_view bytes) override;
  absl::Status Finish() override;

 private:
  PipedObject(std::string name, std::unique_ptr<OutputLines> errors,
              std::unique_ptr<ChildProcess> program,
              std::unique_ptr<ObjectWriter> object, const DeliveryTools& tools)
      : name_(std::move(name)),
        errors_(std::move(errors)),
        program_(std::move(program)),
        object_(std::move(object)),
        tools_(tools) {}

  // Gives the program what has gathered.
  absl::Status Feed();
  // Gives the object what the program has printed.
  absl::Status Drain();
  absl::Status Await(bool to_write);
  absl::Status EndedTooSoon(const ProcessEnd& end) const;
  absl::Status Failed(absl::string_view why) const;

  // Set at construction.
  const std::string name_;
  const std::unique_ptr<OutputLines> errors_;
  const std::unique_ptr<ChildProcess> program_;
  const std::unique_ptr<ObjectWriter> object_;
  const DeliveryTools& tools_;

  std::string gathered_;  // Not given to the program yet.
  std::string printed_;
  // How long it has been waited for since it last read or printed something.
  absl::Duration idle_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_PIPED_OBJECT_H_
