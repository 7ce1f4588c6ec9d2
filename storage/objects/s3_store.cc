#include "storage/objects/s3_store.h"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "storage/objects/s3_upload.h"
#include "storage/objects/xml_text.h"

namespace trireme {
namespace {

constexpr size_t kRangeBytes = 16u << 20;
static_assert(kRangeBytes <= S3Client::kBodyBytesMax);
// For an object that is replaced while Get reads it.
constexpr int kGetAttempts = 3;

}  // namespace

absl::StatusOr<std::unique_ptr<ObjectWriter>> S3Store::Create(
    const std::string& name) {
  return std::make_unique<S3Upload>(client_, name, part_bytes_);
}

absl::StatusOr<SmallObject> S3Store::Get(const std::string& name) {
  for (int attempt = 1;; ++attempt) {
    SmallObject object;
    absl::Status read = Gather(
        name, [&](TakeBytes take) { return Read(name, take, &object.version); },
        &object.bytes);
    if (absl::IsNotFound(read)) return SmallObject();
    if (absl::IsAborted(read) && attempt < kGetAttempts) continue;
    if (!read.ok()) return read;
    // An empty version would say that the object does not exist.
    if (object.version.empty()) return BadResponse(name, "has no ETag");
    return object;
  }
}

absl::Status S3Store::PutIf(const std::string& name, absl::string_view version,
                            absl::string_view bytes) {
  S3Request put = {
      .method = "PUT",
      .name = name,
      .headers = {version.empty() ? "if-none-match: *"
                                  : absl::StrCat("if-match: ", version)},
      .body = bytes};
  absl::Status replaced = client_.Ask(put).status();
  if (absl::IsUnimplemented(replaced)) {
    put.headers.clear();
    return client_.Ask(put).status();
  }
  // S3 responds to If-Match with 404 if the object was deleted.
  if (absl::IsNotFound(replaced)) return absl::AbortedError(replaced.message());
  return replaced;
}

// R2 needs the quotes of an ETag, as HTTP specifies, but Ceph compares them too
// and so never finds a match. Such a service rejects an unchanged version.
absl::Status S3Store::Replace(const std::string& name,
                              const std::string& version,
                              absl::string_view bytes) {
  const absl::string_view bare =
      absl::StripSuffix(absl::StripPrefix(version, "\""), "\"");
  for (bool is_bare = needs_bare_etags_;; is_bare = true) {
    absl::Status replaced = PutIf(name, is_bare ? bare : version, bytes);
    if (replaced.ok()) needs_bare_etags_ = is_bare;
    if (!absl::IsAborted(replaced)) return replaced;
    const absl::StatusOr<SmallObject> stored = Get(name);
    if (!stored.ok()) return stored.status();
    if (stored->version.empty()) return replaced;
    // The other writer may be our own earlier attempt, whose response was lost.
    // libcurl silently repeats a request if a reused connection closes.
    if (stored->bytes == bytes) return absl::OkStatus();
    if (stored->version != version) return replaced;
    if (is_bare) {
      return BadResponse(name,
                         "rejects the object's own ETag in If-Match; use a "
                         "service that supports conditional writes");
    }
  }
}

absl::Status S3Store::Read(const std::string& name, TakeBytes take) {
  std::string ignored;
  return Read(name, take, &ignored);
}

absl::Status S3Store::Read(const std::string& name, TakeBytes take,
                           std::string* etag) {
  for (uint64_t offset = 0;;) {
    absl::StatusOr<S3Answer> answer = GetRange(name, offset, kRangeBytes);
    if (absl::IsOutOfRange(answer.status()) && offset == 0) {
      answer = client_.Ask({.name = name});  // An empty object has no range.
    }
    if (absl::IsOutOfRange(answer.status()) ||
        (answer.ok() && offset > 0 && answer->Header("etag") != *etag)) {
      return absl::AbortedError(
          absl::StrCat(PathOf(name), " was replaced while it was being read"));
    }
    if (!answer.ok()) return answer.status();
    *etag = answer->Header("etag");
    if (answer->http_status == 200 && offset == 0) return take(answer->body);
    const absl::StatusOr<ContentRange> range = RangeOf(name, offset, *answer);
    if (!range.ok()) return range.status();
    absl::Status taken = take(answer->body);
    offset += range->size;
    if (!taken.ok() || offset == range->total) return taken;
  }
}

absl::StatusOr<std::string> S3Store::ReadRange(const std::string& name,
                                               uint64_t offset, size_t size) {
  std::string bytes;
  while (bytes.size() < size) {
    const uint64_t first = offset + bytes.size();
    const size_t wanted = std::min(size - bytes.size(), kRangeBytes);
    absl::StatusOr<S3Answer> answer = GetRange(name, first, wanted);
    if (!answer.ok()) return answer.status();
    // A service may ignore the range, and send the whole object.
    if (answer->http_status == 200) {
      if (answer->body.size() < offset + size) break;
      return answer->body.substr(offset, size);
    }
    const absl::StatusOr<ContentRange> range = RangeOf(name, first, *answer);
    if (!range.ok()) return range.status();
    if (range->total < offset + size) break;
    bytes.append(answer->body, 0, wanted);
  }
  if (bytes.size() < size) return EndsBefore(name, offset + size);
  return bytes;
}

absl::StatusOr<S3Answer> S3Store::GetRange(const std::string& name,
                                           uint64_t offset, size_t size) {
  return client_.Ask({.name = name,
                      .headers = {absl::StrCat("range: bytes=", offset, "-",
                                               offset + size - 1)}});
}

absl::StatusOr<ContentRange> S3Store::RangeOf(const std::string& name,
                                              uint64_t offset,
                                              const S3Answer& answer) const {
  const std::string header = answer.Header("content-range");
  const std::optional<ContentRange> range = ContentRange::Parse(header);
  if (range.has_value() && range->first == offset &&
      range->size == answer.body.size())
    return *range;
  return BadResponse(
      name,
      absl::StrCat("to a read at offset ", offset, " has ", answer.body.size(),
                   " bytes and Content-Range '", PrintableText(header), "'"));
}

absl::StatusOr<uint64_t> S3Store::SizeOf(const std::string& name) {
  const auto head = client_.Ask({.method = "HEAD", .name = name});
  if (head.ok()) {
    uint64_t size = 0;
    if (absl::SimpleAtoi(head->Header("content-length"), &size)) return size;
  } else if (absl::IsUnavailable(head.status()) ||
             absl::IsCancelled(head.status())) {
    return head.status();
  }
  // A response to HEAD has no error code. Only a GET tells a missing object
  // from a missing bucket, or an expired key from a bad request.
  const auto first = GetRange(name, 0, 1);
  if (absl::IsOutOfRange(first.status())) return 0;
  if (!first.ok()) return first.status();
  if (first->http_status == 200) return first->body.size();
  const auto range = ContentRange::Parse(first->Header("content-range"));
  if (!range.has_value()) return BadResponse(name, "has no Content-Range");
  return range->total;
}

absl::Status S3Store::Remove(const std::string& name) {
  return traces_.Remove(name);
}

absl::Status S3Store::ListTraces(const std::string& directory,
                                 std::set<std::string>* names) {
  return traces_.List(directory, names);
}

absl::StatusOr<std::vector<std::string>> S3Store::List(
    const std::string& directory) {
  const size_t place_bytes = client_.place().prefix.size();
  const std::string prefix = client_.place().prefix + directory;
  std::vector<std::string> names;
  std::set<std::string> tokens;
  for (std::string token;;) {
    const std::string query = absl::StrCat(
        token.empty() ? "" : "continuation-token=" + UrlEncode(token) + "&",
        "delimiter=%2F&list-type=2&prefix=", UrlEncode(prefix));
    const auto page = client_.Ask({.name = directory,
                                   .query = query,
                                   .result_element = "IsTruncated",
                                   .is_for_bucket = true});
    if (!page.ok()) return page.status();
    for (const auto& [parent, element] :
         {std::pair("Contents", "Key"),
          std::pair("CommonPrefixes", "Prefix")}) {
      for (const std::string& key : XmlTexts(page->body, parent, element)) {
        // Consoles represent a directory by an object with its name.
        if (absl::StartsWith(key, prefix) && key != prefix)
          names.push_back(key.substr(place_bytes));
      }
    }
    if (XmlText(page->body, "IsTruncated") != "true") break;
    token = XmlText(page->body, "NextContinuationToken");
    if (token.empty() || !tokens.insert(token).second) {
      return BadResponse(directory,
                         "is truncated, but has no new continuation token; the "
                         "service must support ListObjectsV2");
    }
  }
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

std::string S3Store::PathOf(const std::string& name) const {
  return absl::StrCat(client_.place().name, "/", name);
}

absl::Status S3Store::BadResponse(const std::string& name,
                                  absl::string_view problem) const {
  return absl::FailedPreconditionError(
      absl::StrCat(PathOf(name), ": the response ", problem));
}

}  // namespace trireme
