#include "storage/objects/s3_upload.h"

#include <algorithm>
#include <cstdint>

#include "absl/random/random.h"
#include "absl/strings/str_cat.h"
#include "storage/objects/xml_text.h"

namespace trireme {
namespace {

// S3 takes 10,000 parts of an object, of 5 MiB at least but for the last.
constexpr size_t kPartsMax = 10'000;
// For an object that ends before its first part is full, so that a retry
// repeats less.
constexpr size_t kSmallPartBytes = 16U << 20;
// A completion can take minutes. S3 sends whitespace meanwhile, but other
// services and buffering proxies are silent.
constexpr absl::Duration kCompletionIdleTimeout = absl::Minutes(15);
constexpr char kMarkerHeader[] = "x-amz-meta-trireme-upload";

// For the request that creates an object. S3 rejects these headers on a part.
std::vector<std::string> WithEncryption(const S3Place& place,
                                        std::vector<std::string> headers) {
  if (place.kms_key.empty()) return headers;
  headers.emplace_back("x-amz-server-side-encryption: aws:kms");
  headers.push_back("x-amz-server-side-encryption-aws-kms-key-id: " +
                    place.kms_key);
  return headers;
}

}  // namespace

S3Upload::~S3Upload() {
  // The parts would otherwise stay, invisible and billed.
  if (upload_id_.empty()) return;
  client_.CleanUp({.method = "DELETE", .name = name_, .query = UploadQuery()});
}

absl::Status S3Upload::Write(absl::string_view bytes) {
  while (status_.ok() && !bytes.empty()) {
    const size_t taken = std::min(bytes.size(), part_bytes_ - part_.size());
    // Growing by doubling would take up to three times the part.
    if (part_.size() + taken > part_bytes_ / 8) part_.reserve(part_bytes_);
    part_.append(bytes.data(), taken);
    bytes.remove_prefix(taken);
    if (part_.size() < part_bytes_) break;
    status_ = SendPart(part_);
    part_.clear();
  }
  return status_;
}

absl::Status S3Upload::Finish() {
  if (!status_.ok()) return status_;
  if (upload_id_.empty() && part_.size() < kSmallPartBytes) {
    return client_
        .Ask({.method = "PUT",
              .name = name_,
              .headers = WithEncryption(client_.place(), {}),
              .body = part_})
        .status();
  }
  const size_t step = upload_id_.empty() ? kSmallPartBytes : part_bytes_;
  for (size_t at = 0; status_.ok() && at < part_.size(); at += step)
    status_ = SendPart(absl::string_view(part_).substr(at, step));
  if (status_.ok()) status_ = Complete();
  if (status_.ok()) upload_id_.clear();
  return status_;
}

absl::Status S3Upload::Begin() {
  absl::BitGen random;
  marker_ = absl::StrCat(
      absl::Hex(absl::Uniform<uint64_t>(random), absl::kZeroPad16));
  const auto begun = client_.Ask(
      {.method = "POST",
       .name = name_,
       .query = "uploads=",
       .headers = WithEncryption(client_.place(),
                                 {absl::StrCat(kMarkerHeader, ": ", marker_)}),
       .result_element = "UploadId"});
  if (!begun.ok()) return begun.status();
  upload_id_ = XmlText(begun->body, "UploadId");
  if (!upload_id_.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(Path(), ": the service returned an empty UploadId"));
}

absl::Status S3Upload::SendPart(absl::string_view bytes) {
  if (etags_.size() == kPartsMax) {
    return absl::ResourceExhaustedError(absl::StrCat(
        Path(), " is too large: S3 accepts at most ", kPartsMax, " parts"));
  }
  if (upload_id_.empty()) {
    absl::Status begun = Begin();
    if (!begun.ok()) return begun;
  }
  const auto sent =
      client_.Ask({.method = "PUT",
                   .name = name_,
                   .query = absl::StrCat("partNumber=", etags_.size() + 1, "&",
                                         UploadQuery()),
                   .body = bytes});
  if (!sent.ok()) return sent.status();
  etags_.push_back(sent->Header("etag"));
  return absl::OkStatus();
}

absl::Status S3Upload::Complete() {
  std::string list =
      "<CompleteMultipartUpload "
      "xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">";
  for (size_t i = 0; i < etags_.size(); ++i) {
    absl::StrAppend(&list, "<Part><PartNumber>", i + 1, "</PartNumber><ETag>",
                    XmlEscape(etags_[i]), "</ETag></Part>");
  }
  list += "</CompleteMultipartUpload>";
  absl::Status completed = client_
                               .Ask({.method = "POST",
                                     .name = name_,
                                     .query = UploadQuery(),
                                     .body = list,
                                     .result_element = "ETag",
                                     .idle_timeout = kCompletionIdleTimeout})
                               .status();
  if (client_.last_error_code() != "NoSuchUpload") return completed;
  // An earlier attempt may have succeeded although its response was lost.
  if (IsStored()) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat(completed.message(), "; the object must be written again"));
}

bool S3Upload::IsStored() {
  const auto head = client_.Ask({.method = "HEAD", .name = name_});
  return head.ok() && head->Header(kMarkerHeader) == marker_;
}

std::string S3Upload::UploadQuery() const {
  return "uploadId=" + UrlEncode(upload_id_);
}

std::string S3Upload::Path() const {
  return absl::StrCat(client_.place().name, "/", name_);
}

}  // namespace trireme
