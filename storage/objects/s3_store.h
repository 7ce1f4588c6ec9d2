// S3Store keeps objects in a bucket of S3, or of what speaks its language. A
// large object is sent in up to 10,000 parts of one size.
#ifndef TRIREME_STORAGE_OBJECTS_S3_STORE_H_
#define TRIREME_STORAGE_OBJECTS_S3_STORE_H_

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "storage/objects/object_store.h"
#include "storage/objects/s3_client.h"
#include "storage/objects/s3_place.h"
#include "storage/objects/s3_retries.h"
#include "storage/objects/s3_traces.h"

namespace trireme {

class S3Store : public ObjectStore {
 public:
  S3Store(S3Place place, S3Retries retries,
          size_t part_bytes = kPartBytesDefault)
      : client_(std::move(place), std::move(retries)),
        part_bytes_(part_bytes) {}

  // Writers are used while the store is there.
  absl::StatusOr<std::unique_ptr<ObjectWriter>> Create(
      const std::string& name) override;
  absl::StatusOr<SmallObject> Get(const std::string& name) override;
  absl::Status Replace(const std::string& name, const std::string& version,
                       absl::string_view bytes) override;
  absl::Status Read(const std::string& name, TakeBytes take) override;
  absl::StatusOr<std::string> ReadRange(const std::string& name,
                                        uint64_t offset, size_t size) override;
  absl::StatusOr<uint64_t> SizeOf(const std::string& name) override;
  absl::Status Remove(const std::string& name) override;
  absl::StatusOr<std::vector<std::string>> List(
      const std::string& directory) override;
  absl::Status ListTraces(const std::string& directory,
                          std::set<std::string>* names) override;
  std::string PathOf(const std::string& name) const override;

 private:
  // Aborted unless the object has that version. Empty: it must not exist.
  absl::Status PutIf(const std::string& name, absl::string_view version,
                     absl::string_view bytes);
  // Also returns the ETag. Aborted if the object is replaced during the read.
  absl::Status Read(const std::string& name, TakeBytes take, std::string* etag);
  absl::StatusOr<S3Answer> GetRange(const std::string& name, uint64_t offset,
                                    size_t size);
  // An error unless the response has the bytes from `offset` on.
  absl::StatusOr<ContentRange> RangeOf(const std::string& name, uint64_t offset,
                                       const S3Answer& answer) const;
  absl::Status BadResponse(const std::string& name,
                           absl::string_view problem) const;

  S3Client client_;
  S3Traces traces_{&client_};
  const size_t part_bytes_;
  bool needs_bare_etags_ = false;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_S3_STORE_H_
