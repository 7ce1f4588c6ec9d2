// S3Client asks one bucket: requests are signed, and asked again when the
// service or the way to it fails for a while.
//
// One owner, one thread. Calls block.
#ifndef TRIREME_STORAGE_OBJECTS_S3_CLIENT_H_
#define TRIREME_STORAGE_OBJECTS_S3_CLIENT_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/objects/s3_answer.h"
#include "storage/objects/s3_place.h"

namespace trireme {

struct S3Request {
  const char* method = "GET";
  std::string name;   // Of the object, below the place's prefix.
  std::string query;  // Its parts in order, each with its '='.
  std::string range;  // Of bytes, as "0-99"; empty: all.
  absl::string_view body;
  std::string condition;       // A header of its own; empty: none.
  bool is_for_bucket = false;  // `name` then only appears in errors.
};

class S3Client {
 public:
  // Bodies of answers: larger ones are refused.
  static constexpr size_t kBodyBytesMax = 32u << 20;

  // `stops`: nobody waits for answers any more; null: somebody does.
  explicit S3Client(S3Place place, std::function<bool()> stops = nullptr);
  ~S3Client();

  S3Client(const S3Client&) = delete;
  S3Client& operator=(const S3Client&) = delete;

  const S3Place& place() const { return place_; }

  // Errors are StatusOf's, and name the object; Unavailable too when the
  // service cannot be reached.
  absl::StatusOr<S3Answer> Ask(const S3Request& request);

 private:
  struct Connection;

  absl::StatusOr<S3Answer> AskOnce(const S3Request& request);

  const S3Place place_;
  const std::function<bool()> stops_;
  const std::unique_ptr<Connection> connection_;
};

// As a part of a URL.
std::string UrlEncode(absl::string_view text, absl::string_view kept = "");

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_S3_CLIENT_H_
