// S3Upload writes one object: with a single PUT if it is small, and otherwise
// as a multipart upload. All parts but the last have the same size, which R2
// requires. It holds one part in memory. The destructor aborts an upload that
// is not finished.
//
// One owner, one thread. The client must outlive it.
#ifndef TRIREME_STORAGE_OBJECTS_S3_UPLOAD_H_
#define TRIREME_STORAGE_OBJECTS_S3_UPLOAD_H_

#include <string>
#include <utility>
#include <vector>

#include "storage/objects/object_store.h"
#include "storage/objects/s3_client.h"

namespace trireme {

class S3Upload : public ObjectWriter {
 public:
  S3Upload(S3Client& client, std::string name, size_t part_bytes)
      : client_(client), name_(std::move(name)), part_bytes_(part_bytes) {}
  ~S3Upload() override;

  absl::Status Write(absl::string_view bytes) override;
  absl::Status Finish() override;

 private:
  absl::Status Begin();
  absl::Status SendPart(absl::string_view bytes);
  absl::Status Complete();
  // Whether the object in the bucket is the result of this upload.
  bool IsStored();
  std::string UploadQuery() const;
  std::string Path() const;

  S3Client& client_;
  const std::string name_;
  const size_t part_bytes_;
  std::string part_;
  std::string upload_id_;  // Empty before the first part and after completion.
  std::string marker_;     // A random value in the object's metadata.
  std::vector<std::string> etags_;
  // A failed Write has dropped bytes, so every later call must fail too.
  absl::Status status_;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_S3_UPLOAD_H_
