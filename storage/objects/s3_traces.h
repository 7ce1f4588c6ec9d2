// S3Traces finds and deletes what a plain deletion leaves in a bucket: object
// versions, delete markers and unfinished uploads
// (docs/operate/object-stores.md#buckets-with-versioning). A deletion is a
// single request until a response has shown that the bucket has any of those.
//
// Owned by an S3Store, and used by its thread.
#ifndef TRIREME_STORAGE_OBJECTS_S3_TRACES_H_
#define TRIREME_STORAGE_OBJECTS_S3_TRACES_H_

#include <set>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "storage/objects/s3_client.h"
#include "storage/objects/s3_trace_page.h"

namespace trireme {

class S3Traces {
 public:
  // `client` must outlive it.
  explicit S3Traces(S3Client* client) : client_(*client) {}

  // As ListTraces and Remove of ObjectStore.
  absl::Status List(const std::string& directory, std::set<std::string>* names);
  absl::Status Remove(const std::string& name);

 private:
  using Listing = S3TracePage::Listing;
  using TakeTrace = absl::FunctionRef<void(const S3Trace&)>;

  // Both give `take` the traces whose names begin with `prefix`, up to the next
  // slash. They succeed without any if the service does not list them, unless
  // the bucket is known to keep versions.
  absl::Status ListVersions(const std::string& prefix, TakeTrace take);
  absl::Status ListUploads(const std::string& prefix, TakeTrace take);
  absl::Status ListPages(Listing listing, const std::string& prefix,
                         TakeTrace take);

  // `is_hidden`: a plain deletion has succeeded.
  absl::Status RemoveVersions(const std::string& name, bool is_hidden);
  absl::Status AbortUploads(const std::string& name);
  // What does not exist has been deleted.
  absl::Status Delete(const std::string& name, const std::string& query = "");
  bool KeepsVersions() const;

  S3Client& client_;
  bool has_listed_versions_ = false;  // Other than an object's only one.
  bool has_listed_uploads_ = false;
  bool was_denied_ = false;  // The last rejected listing of versions.
  // A listing that the service has rejected is not repeated before this uptime.
  absl::Duration next_versions_ = -absl::InfiniteDuration();
  absl::Duration next_uploads_ = -absl::InfiniteDuration();
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_S3_TRACES_H_
