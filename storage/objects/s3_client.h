// S3Client sends requests to one bucket. It signs them, checks the responses,
// follows the bucket to its region, and retries transient failures.
//
// One owner, one thread. Calls block until they end or are cancelled.
#ifndef TRIREME_STORAGE_OBJECTS_S3_CLIENT_H_
#define TRIREME_STORAGE_OBJECTS_S3_CLIENT_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "storage/objects/curl_connection.h"
#include "storage/objects/s3_answer.h"
#include "storage/objects/s3_credentials.h"
#include "storage/objects/s3_place.h"
#include "storage/objects/s3_retries.h"

namespace trireme {

struct S3Request {
  const char* method = "GET";
  std::string name = {};  // Of the object, below the place's prefix.
  // Encoded and sorted, each parameter with its '=', because it is signed as
  // is.
  std::string query = {};
  std::vector<std::string> headers = {};  // "name: value", in lower case.
  absl::string_view body = {};
  // An element that a successful response has. Without it, a 200 is a failure.
  const char* result_element = nullptr;
  bool is_for_bucket = false;  // `name` then only appears in errors.
  absl::Duration idle_timeout = absl::Minutes(1);
};

class S3Client {
 public:
  // Bodies of answers: larger ones are refused.
  static constexpr size_t kBodyBytesMax = 32u << 20;

  S3Client(S3Place place, S3Retries retries);

  const S3Place& place() const { return place_; }
  // Of the most recent response, such as "NoSuchUpload". It may be empty.
  const std::string& last_error_code() const { return last_error_code_; }
  // Whether any response has had the header. That of a write does not count,
  // because R2 sends a version ID there although it keeps no versions.
  bool has_seen_version_id() const { return has_seen_version_id_; }
  bool has_seen_delete_marker() const { return has_seen_delete_marker_; }
  absl::Duration Uptime() const { return retries_.clock->Uptime(); }

  // Errors are those of ErrorOf, and name the object. Unavailable also means
  // that the service is unreachable. Cancelled comes from S3Retries::stops.
  absl::StatusOr<S3Answer> Ask(const S3Request& request);
  // Sends a request that cleans up after a failure or a cancellation. It gets a
  // few seconds, and its failure is ignored.
  void CleanUp(const S3Request& request);

 private:
  struct Call;

  absl::StatusOr<S3Answer> Retry(const S3Request& request,
                                 const S3Retries& retries);
  absl::StatusOr<S3Answer> Attempt(Call& call);
  // Corrects the region, the time or the key if `answer` says that it was
  // wrong. Returns whether the request should be repeated immediately.
  bool Correct(const S3Answer& answer, const S3Key& key, Call& call);
  void NoteVersioning(const S3Request& request, const S3Answer& answer);
  absl::Status Describe(const absl::Status& failure, const S3Request& request,
                        absl::string_view suffix = "") const;

  S3Place place_;  // Its region changes when the service redirects.
  const S3Retries retries_;
  const std::shared_ptr<S3Credentials> credentials_;
  CurlConnection connection_;
  bool has_responded_ = false;  // The endpoint, to any request.
  absl::Duration
      clock_offset_;  // Of the service, once it has rejected our time.
  std::string last_error_code_;
  bool has_seen_version_id_ = false;
  bool has_seen_delete_marker_ = false;
};

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_S3_CLIENT_H_
