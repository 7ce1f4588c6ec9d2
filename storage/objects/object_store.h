// ObjectStore: objects by name in one place, a folder or a bucket of S3. An
// object is there as a whole or not at all, and is read piece by piece, so its
// size does not matter.
//
// One owner, one thread. Calls block; errors name the object or the place.
#ifndef TRIREME_STORAGE_OBJECTS_OBJECT_STORE_H_
#define TRIREME_STORAGE_OBJECTS_OBJECT_STORE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace trireme {

// Takes the next bytes of an object; its errors end the reading.
using TakeBytes = absl::FunctionRef<absl::Status(absl::string_view bytes)>;

// Writes one object. Nothing stays of one that is not finished.
class ObjectWriter {
 public:
  virtual ~ObjectWriter() = default;

  virtual absl::Status Write(absl::string_view bytes) = 0;
  // Durable from here on. The last call, as is any that fails.
  virtual absl::Status Finish() = 0;
};

struct SmallObject {
  static constexpr size_t kBytesMax = 1u << 30;

  std::string bytes;
  std::string version;  // Of these bytes, for Replace.
};

// S3 takes 10,000 parts, so this allows objects of 1.3 TB.
inline constexpr size_t kPartBytesDefault = 128U << 20;

// Prints a warning to standard error.
void WarnOfRetry(const absl::Status& failure);

// The callbacks run on the thread that called the store, inside that call. A
// directory never retries, so only S3 uses them.
struct ObjectStoreOptions {
  // Files may be read by the group of whoever runs this, too.
  bool for_group = false;
  // A folder that is not there is an error: what should be mounted there is
  // not.
  bool must_exist = false;
  // What an upload to S3 holds in memory at most. At least 5 MiB.
  size_t part_bytes = kPartBytesDefault;
  // Polled at least every 50 ms while a call waits or retries. Once it returns
  // true, the call returns Cancelled. It may be null.
  std::function<bool()> stops;
  // Receives each failure after which the call continues. A failure that ends
  // the call is only returned. It may be null.
  std::function<void(const absl::Status& failure)> on_retry = WarnOfRetry;
  // S3 encrypts what Create writes with this KMS key, unless it is empty. A
  // directory cannot be opened with one.
  std::string kms_key = {};
  // S3 rejects every request unless this account owns the bucket. Empty: any
  // account may.
  std::string expected_owner = {};
};

// The error of a store that keeps the traces of a deleted object: its old
// versions, or its unfinished uploads. The object itself can no longer be read.
absl::Status TracesRemainError(absl::string_view message);
bool TracesRemain(const absl::Status& status);

class ObjectStore {
 public:
  // `place`: the path of a folder, which is made when it is needed, or
  // s3://BUCKET/PREFIX, reached as S3Place says. Errors: InvalidArgument for a
  // place that cannot be one, and Unimplemented for one that cannot check an
  // expected owner; no call is made.
  static absl::StatusOr<std::unique_ptr<ObjectStore>> Open(
      const std::string& place, ObjectStoreOptions options = {});

  virtual ~ObjectStore() = default;

  // Names are as "run/group-0", and those written so have not been used before.
  virtual absl::StatusOr<std::unique_ptr<ObjectWriter>> Create(
      const std::string& name) = 0;
  // A small object as it is now; one that is not there has no version.
  virtual absl::StatusOr<SmallObject> Get(const std::string& name) = 0;
  // Takes the place of that one. Aborted when somebody else was quicker;
  // services that know no conditions do not notice.
  virtual absl::Status Replace(const std::string& name,
                               const std::string& version,
                               absl::string_view bytes) = 0;
  // NotFound without such an object, and for nothing else.
  virtual absl::Status Read(const std::string& name, TakeBytes take) = 0;
  // Exactly `size` bytes. NotFound as of Read, and OutOfRange if the object is
  // shorter.
  virtual absl::StatusOr<std::string> ReadRange(const std::string& name,
                                                uint64_t offset,
                                                size_t size) = 0;
  // In bytes. NotFound as of Read.
  virtual absl::StatusOr<uint64_t> SizeOf(const std::string& name) = 0;
  // One that is not there is removed already. It also deletes the object's
  // traces, for good, or fails with TracesRemainError. Only ListTraces finds
  // all of those, so call that first.
  virtual absl::Status Remove(const std::string& name) = 0;
  // The names directly below `directory`, which is empty or ends with a slash.
  // Those of directories end with a slash. It includes what a killed writer has
  // left in a file, but not unfinished uploads to S3.
  virtual absl::StatusOr<std::vector<std::string>> List(
      const std::string& directory) = 0;
  // Adds the names directly below `directory` that have traces, whether or not
  // List has them. Errors: TracesRemainError if the store keeps versions that
  // it does not list.
  virtual absl::Status ListTraces(const std::string& /*directory*/,
                                  std::set<std::string>* /*names*/) {
    return absl::OkStatus();
  }

  // What people find it by.
  virtual std::string PathOf(const std::string& name) const = 0;

 protected:
  // All bytes of a small object, which `read` gives to what it is called with.
  absl::Status Gather(const std::string& name,
                      absl::FunctionRef<absl::Status(TakeBytes)> read,
                      std::string* bytes) const;
  // The error of ReadRange.
  absl::Status EndsBefore(const std::string& name, uint64_t offset) const;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_OBJECT_STORE_H_
