#include "storage/objects/s3_store.h"

#include <algorithm>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace trireme {
namespace {

constexpr size_t kRangeBytes = 16u << 20;
static_assert(kRangeBytes <= S3Client::kBodyBytesMax);

// S3 takes 10,000 parts of an object, of 5 MiB at least but for the last.
constexpr size_t kPartsMax = 10'000;
constexpr size_t kFirstPartBytes = 16u << 20;
constexpr size_t kPartsOfOneSize = 2000;

// Keeps a part until it is whole. An object that fits into one is sent at once.
class PartsWriter : public ObjectWriter {
 public:
  PartsWriter(S3Client& client, std::string name)
      : client_(client), name_(std::move(name)) {}
  ~PartsWriter() override {
    // Else the parts stay, unseen and paid for.
    if (!upload_.empty()) {
      client_.Ask({"DELETE", name_, UploadQuery(), "", ""}).IgnoreError();
    }
  }

  absl::Status Write(absl::string_view bytes) override {
    while (!bytes.empty()) {
      const size_t wanted = kFirstPartBytes
                            << (etags_.size() / kPartsOfOneSize);
      const size_t taken = std::min(bytes.size(), wanted - part_.size());
      part_.append(bytes.data(), taken);
      bytes.remove_prefix(taken);
      if (part_.size() < wanted) break;
      absl::Status sent = SendPart();
      if (!sent.ok()) return sent;
    }
    return absl::OkStatus();
  }

  absl::Status Finish() override {
    if (upload_.empty()) {
      return client_.Ask({"PUT", name_, "", "", part_}).status();
    }
    if (!part_.empty()) {
      absl::Status sent = SendPart();
      if (!sent.ok()) return sent;
    }
    std::string list = "<CompleteMultipartUpload>";
    for (size_t i = 0; i < etags_.size(); ++i) {
      absl::StrAppend(&list, "<Part><PartNumber>", i + 1, "</PartNumber><ETag>",
                      etags_[i], "</ETag></Part>");
    }
    list += "</CompleteMultipartUpload>";
    const auto done = client_.Ask({"POST", name_, UploadQuery(), "", list});
    if (!done.ok()) return done.status();
    // The service begins to answer before it knows the end.
    const std::string code = XmlText(done->body, "Code");
    if (!code.empty()) {
      return absl::UnavailableError(
          absl::StrCat(client_.place().name, "/", name_, ": ", code));
    }
    upload_.clear();
    return absl::OkStatus();
  }

 private:
  absl::Status SendPart() {
    if (etags_.size() == kPartsMax) {
      return absl::ResourceExhaustedError(absl::StrCat(
          client_.place().name, "/", name_, " is larger than S3 takes"));
    }
    if (upload_.empty()) {
      const auto begun = client_.Ask({"POST", name_, "uploads=", "", ""});
      if (!begun.ok()) return begun.status();
      upload_ = XmlText(begun->body, "UploadId");
      if (upload_.empty()) {
        return absl::FailedPreconditionError(absl::StrCat(
            client_.place().name, ": the service began no upload in parts"));
      }
    }
    const auto sent = client_.Ask(
        {"PUT", name_,
         absl::StrCat("partNumber=", etags_.size() + 1, "&", UploadQuery()), "",
         part_});
    if (!sent.ok()) return sent.status();
    etags_.push_back(sent->etag);
    part_.clear();
    return absl::OkStatus();
  }

  std::string UploadQuery() const { return "uploadId=" + UrlEncode(upload_); }

  S3Client& client_;
  const std::string name_;
  std::string part_;
  std::string upload_;  // Empty before the first part, and once it is done.
  std::vector<std::string> etags_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<ObjectWriter>> S3Store::Create(
    const std::string& name) {
  return std::make_unique<PartsWriter>(client_, name);
}

absl::StatusOr<SmallObject> S3Store::Get(const std::string& name) {
  SmallObject object;
  const absl::Status read = Gather(
      name, [&](TakeBytes take) { return Read(name, take, &object.version); },
      &object.bytes);
  if (absl::IsNotFound(read)) return SmallObject();
  if (!read.ok()) return read;
  return object;
}

absl::Status S3Store::Replace(const std::string& name,
                              const std::string& version,
                              absl::string_view bytes) {
  const std::string condition =
      version.empty() ? "if-none-match: *" : "if-match: " + version;
  absl::Status replaced =
      client_.Ask({"PUT", name, "", "", bytes, condition}).status();
  if (!absl::IsUnimplemented(replaced)) return replaced;
  return client_.Ask({"PUT", name, "", "", bytes, ""}).status();
}

absl::Status S3Store::Read(const std::string& name, TakeBytes take) {
  std::string ignored;
  return Read(name, take, &ignored);
}

absl::Status S3Store::Read(const std::string& name, TakeBytes take,
                           std::string* etag) {
  for (uint64_t offset = 0;; offset += kRangeBytes) {
    const absl::StatusOr<S3Answer> answer =
        client_.Ask({"GET", name, "",
                     absl::StrCat(offset, "-", offset + kRangeBytes - 1), ""});
    // The end was where the last range ended, or the object is empty.
    if (absl::IsOutOfRange(answer.status())) return absl::OkStatus();
    if (!answer.ok()) return answer.status();
    *etag = answer->etag;
    absl::Status taken = take(answer->body);
    if (!taken.ok()) return taken;
    const bool is_part = answer->http_status == 206;
    if (!is_part || answer->body.size() < kRangeBytes) return absl::OkStatus();
  }
}

absl::StatusOr<uint64_t> S3Store::SizeOf(const std::string& name) {
  const absl::StatusOr<S3Answer> answer =
      client_.Ask({"HEAD", name, "", "", ""});
  if (!answer.ok()) return answer.status();
  return answer->length;
}

absl::Status S3Store::Remove(const std::string& name) {
  const absl::Status removed =
      client_.Ask({"DELETE", name, "", "", ""}).status();
  return absl::IsNotFound(removed) ? absl::OkStatus() : removed;
}

absl::StatusOr<std::vector<std::string>> S3Store::List(
    const std::string& directory) {
  const std::string& prefix = client_.place().prefix;
  std::vector<std::string> names;
  std::string token;
  do {
    const std::string query = absl::StrCat(
        token.empty() ? "" : "continuation-token=" + UrlEncode(token) + "&",
        "delimiter=%2F&list-type=2&prefix=", UrlEncode(prefix + directory));
    const absl::StatusOr<S3Answer> page =
        client_.Ask({.name = directory, .query = query, .is_for_bucket = true});
    if (!page.ok()) return page.status();
    for (const auto& [parent, element] :
         {std::pair("Contents", "Key"),
          std::pair("CommonPrefixes", "Prefix")}) {
      for (const std::string& key : XmlTexts(page->body, parent, element)) {
        if (absl::StartsWith(key, prefix + directory))
          names.push_back(key.substr(prefix.size()));
      }
    }
    token = XmlText(page->body, "NextContinuationToken");
  } while (!token.empty());
  std::sort(names.begin(), names.end());
  return names;
}

std::string S3Store::PathOf(const std::string& name) const {
  return absl::StrCat(client_.place().name, "/", name);
}

}  // namespace trireme
