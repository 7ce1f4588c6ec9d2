#include "storage/objects/s3_trace_page.h"

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "storage/objects/xml_text.h"

namespace trireme {
namespace {

absl::Status AddTraces(absl::string_view xml, S3Trace::Kind kind,
                       absl::string_view element, absl::string_view id_element,
                       std::vector<S3Trace>* traces) {
  const std::vector<std::string> keys = XmlTexts(xml, element, "Key");
  if (keys.empty()) return absl::OkStatus();
  const std::vector<std::string> ids = XmlTexts(xml, element, id_element);
  const std::vector<std::string> latest = XmlTexts(xml, element, "IsLatest");
  for (size_t i = 0; i < keys.size(); ++i) {
    // A deletion without the ID would be one of the current object.
    if (ids[i].empty()) {
      return absl::FailedPreconditionError(
          absl::StrCat("the response has an entry without ", id_element));
    }
    traces->push_back({kind, keys[i], ids[i], latest[i] == "true"});
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<S3TracePage> S3TracePage::Parse(Listing listing,
                                               absl::string_view xml) {
  using Kind = S3Trace::Kind;
  const bool has_versions = listing == Listing::kVersions;
  const absl::string_view root =
      has_versions ? "ListVersionsResult" : "ListMultipartUploadsResult";
  if (XmlRoot(xml) != root)
    return absl::UnimplementedError(absl::StrCat("the response is no ", root));
  S3TracePage page;
  absl::Status added =
      has_versions
          ? AddTraces(xml, Kind::kVersion, "Version", "VersionId", &page.traces)
          : AddTraces(xml, Kind::kUpload, "Upload", "UploadId", &page.traces);
  if (has_versions) {
    added.Update(AddTraces(xml, Kind::kDeleteMarker, "DeleteMarker",
                           "VersionId", &page.traces));
  }
  if (!added.ok()) return added;
  for (const std::string& prefix : XmlTexts(xml, "CommonPrefixes", "Prefix"))
    page.traces.push_back({Kind::kDirectory, prefix, ""});
  page.is_truncated = XmlText(xml, "IsTruncated") == "true";
  if (!page.is_truncated) return page;
  page.next_key = XmlText(xml, "NextKeyMarker");
  page.next_id =
      XmlText(xml, has_versions ? "NextVersionIdMarker" : "NextUploadIdMarker");
  return page;
}

}  // namespace trireme
