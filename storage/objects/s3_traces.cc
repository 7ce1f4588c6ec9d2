#include "storage/objects/s3_traces.h"

#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage/objects/object_store.h"

namespace trireme {
namespace {

constexpr absl::Duration kRejectedListingPause = absl::Hours(1);

// Otherwise the service has rejected the request.
bool IsInterruption(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsCancelled(status);
}

absl::Status AsTracesError(const absl::Status& status, absl::string_view what,
                           absl::string_view next_step) {
  if (status.ok() || IsInterruption(status)) return status;
  return TracesRemainError(
      absl::StrCat(what, ": ", status.message(), "; ", next_step));
}

// The parameters are sorted, as the signature needs.
std::string TraceQuery(S3TracePage::Listing listing, absl::string_view prefix,
                       const S3TracePage& previous) {
  const bool has_versions = listing == S3TracePage::Listing::kVersions;
  std::string query = "delimiter=%2F";
  if (!previous.next_key.empty())
    absl::StrAppend(&query, "&key-marker=", UrlEncode(previous.next_key));
  absl::StrAppend(&query, "&prefix=", UrlEncode(prefix));
  if (!previous.next_id.empty()) {
    absl::StrAppend(&query, has_versions ? "&version" : "&upload",
                    "-id-marker=", UrlEncode(previous.next_id));
  }
  return absl::StrCat(query, has_versions ? "&versions=" : "&uploads=");
}

}  // namespace

absl::Status S3Traces::List(const std::string& directory,
                            std::set<std::string>* names) {
  const size_t place_bytes = client_.place().prefix.size();
  const auto add = [&](const S3Trace& trace) {
    if (trace.key.size() > place_bytes + directory.size())
      names->insert(trace.key.substr(place_bytes));
  };
  absl::Status versions = ListVersions(directory, add);
  if (IsInterruption(versions)) return versions;
  absl::Status uploads = ListUploads(directory, add);
  return uploads.ok() ? versions : uploads;
}

absl::Status S3Traces::Remove(const std::string& name) {
  const bool is_plain = !KeepsVersions();
  absl::Status removed = is_plain ? Delete(name) : absl::OkStatus();
  // The response may have been the first to show a delete marker.
  if (removed.ok() && (KeepsVersions() || client_.has_seen_version_id()))
    removed = RemoveVersions(name, /*is_hidden=*/is_plain);
  if (has_listed_uploads_ && !IsInterruption(removed))
    removed.Update(AbortUploads(name));
  return removed;
}

// The header is not enough, because MinIO omits it while versioning is
// suspended. A version ID is no proof, because some services without versioning
// give their objects IDs too.
bool S3Traces::KeepsVersions() const {
  return has_listed_versions_ || client_.has_seen_delete_marker();
}

absl::Status S3Traces::RemoveVersions(const std::string& name, bool is_hidden) {
  const std::string key = client_.place().prefix + name;
  std::vector<std::string> versions;
  std::vector<std::string> markers;
  const auto add = [&](const S3Trace& trace) {
    // The listing also has the longer keys that begin with this one.
    if (trace.key != key || trace.kind == S3Trace::Kind::kDirectory) return;
    const bool is_marker = trace.kind == S3Trace::Kind::kDeleteMarker;
    (is_marker ? markers : versions).push_back(trace.id);
    is_hidden |= is_marker && trace.is_latest;
  };
  absl::Status removed = ListVersions(name, add);
  // The markers go last, or else a version that remains would be current again.
  versions.insert(versions.end(), markers.begin(), markers.end());
  for (const std::string& id : versions) {
    if (!removed.ok()) break;
    removed = AsTracesError(
        Delete(name, "versionId=" + UrlEncode(id)),
        "the bucket keeps a version of a deleted object",
        "allow s3:DeleteObjectVersion and turn off MFA delete, or wait until "
        "Object Lock releases the version");
  }
  // Each plain deletion adds a marker.
  if (!TracesRemain(removed) || is_hidden) return removed;
  absl::Status hidden = Delete(name);
  return hidden.ok() ? removed : hidden;
}

absl::Status S3Traces::AbortUploads(const std::string& name) {
  const std::string key = client_.place().prefix + name;
  std::vector<std::string> uploads;
  absl::Status aborted = ListUploads(name, [&](const S3Trace& trace) {
    if (trace.key == key && trace.kind == S3Trace::Kind::kUpload)
      uploads.push_back(trace.id);
  });
  for (const std::string& id : uploads) {
    if (!aborted.ok()) break;
    aborted = AsTracesError(Delete(name, "uploadId=" + UrlEncode(id)),
                            "the bucket keeps an unfinished upload",
                            "allow s3:AbortMultipartUpload");
  }
  return aborted;
}

absl::Status S3Traces::Delete(const std::string& name,
                              const std::string& query) {
  absl::Status deleted =
      client_.Ask({.method = "DELETE", .name = name, .query = query}).status();
  const std::string& code = client_.last_error_code();
  const bool is_gone = absl::IsNotFound(deleted) || code == "NoSuchVersion" ||
                       code == "NoSuchUpload";
  return is_gone ? absl::OkStatus() : deleted;
}

absl::Status S3Traces::ListVersions(const std::string& prefix, TakeTrace take) {
  const auto must_list = [this] {
    return KeepsVersions() || (was_denied_ && client_.has_seen_version_id());
  };
  if (client_.Uptime() < next_versions_ && !must_list())
    return absl::OkStatus();
  next_versions_ = -absl::InfiniteDuration();
  absl::Status listed =
      ListPages(Listing::kVersions, prefix, [&](const S3Trace& trace) {
        has_listed_versions_ |=
            trace.kind == S3Trace::Kind::kDeleteMarker ||
            (trace.kind == S3Trace::Kind::kVersion && trace.id != "null");
        take(trace);
      });
  if (listed.ok() || IsInterruption(listed)) return listed;
  was_denied_ = absl::IsPermissionDenied(listed);
  if (must_list()) {
    return AsTracesError(
        listed,
        "the bucket keeps versions of deleted objects, which cannot be listed",
        "allow s3:ListBucketVersions and s3:DeleteObjectVersion");
  }
  next_versions_ = client_.Uptime() + kRejectedListingPause;
  return absl::OkStatus();
}

// Nothing else shows that there are uploads, so a rejection is no problem.
absl::Status S3Traces::ListUploads(const std::string& prefix, TakeTrace take) {
  if (client_.Uptime() < next_uploads_) return absl::OkStatus();
  absl::Status listed =
      ListPages(Listing::kUploads, prefix, [&](const S3Trace& trace) {
        has_listed_uploads_ = true;
        take(trace);
      });
  if (listed.ok() || IsInterruption(listed)) return listed;
  next_uploads_ = client_.Uptime() + kRejectedListingPause;
  return absl::OkStatus();
}

absl::Status S3Traces::ListPages(Listing listing, const std::string& prefix,
                                 TakeTrace take) {
  const std::string key_prefix = client_.place().prefix + prefix;
  std::set<std::string> queries;
  for (S3TracePage page;;) {
    const std::string query = TraceQuery(listing, key_prefix, page);
    if (!queries.insert(query).second) {
      return absl::FailedPreconditionError(
          "the response is truncated, but has no new marker");
    }
    const auto answer = client_.Ask({.name = prefix,
                                     .query = query,
                                     .result_element = "IsTruncated",
                                     .is_for_bucket = true});
    if (!answer.ok()) return answer.status();
    absl::StatusOr<S3TracePage> parsed =
        S3TracePage::Parse(listing, answer->body);
    if (!parsed.ok()) return parsed.status();
    page = *std::move(parsed);
    for (const S3Trace& trace : page.traces) {
      if (absl::StartsWith(trace.key, key_prefix)) take(trace);
    }
    if (!page.is_truncated) return absl::OkStatus();
  }
}

}  // namespace trireme
