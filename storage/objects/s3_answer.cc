#include "storage/objects/s3_answer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace trireme {
namespace {

constexpr size_t kTextBytesMax = 1000;

bool IsPassing(int http_status, absl::string_view code) {
  return (http_status >= 500 && http_status != 501) || http_status == 429 ||
         code == "RequestTimeout" || code == "SlowDown" ||
         code == "InternalError" || code == "ServiceUnavailable";
}

}  // namespace

std::string XmlText(absl::string_view xml, absl::string_view element) {
  const size_t opened = xml.find(absl::StrCat("<", element, ">"));
  if (opened == absl::string_view::npos) return "";
  xml.remove_prefix(opened + element.size() + 2);
  const size_t closed = xml.find('<');
  if (closed == absl::string_view::npos) return "";
  std::string text = absl::StrReplaceAll(
      xml.substr(0, std::min(closed, kTextBytesMax)), {{"&lt;", "<"},
                                                       {"&gt;", ">"},
                                                       {"&quot;", "\""},
                                                       {"&#34;", "\""},
                                                       {"&apos;", "'"},
                                                       {"&#39;", "'"},
                                                       {"&amp;", "&"}});
  // For people's terminals and our logs.
  std::replace_if(
      text.begin(), text.end(),
      [](char c) { return static_cast<unsigned char>(c) < ' ' || c == 0x7F; },
      ' ');
  return text;
}

std::vector<std::string> XmlTexts(absl::string_view xml,
                                  absl::string_view parent,
                                  absl::string_view element) {
  const std::vector<absl::string_view> parts =
      absl::StrSplit(xml, absl::StrCat("<", parent, ">"));
  std::vector<std::string> texts;
  for (size_t i = 1; i < parts.size(); ++i)
    texts.push_back(XmlText(parts[i], element));
  return texts;
}

absl::Status StatusOf(const S3Answer& answer) {
  const int status = answer.http_status;
  if (status / 100 == 2) return absl::OkStatus();
  const std::string code = XmlText(answer.body, "Code");
  const std::string message =
      code.empty() ? absl::StrCat("HTTP status ", status)
                   : absl::StrCat(code, ": ", XmlText(answer.body, "Message"));
  if (IsPassing(status, code)) return absl::UnavailableError(message);
  if (status == 501) return absl::UnimplementedError(message);
  if (status == 412 || status == 409) return absl::AbortedError(message);
  if (status == 416) return absl::OutOfRangeError(message);
  // The answer to HEAD says no more.
  if (status == 404 && (code == "NoSuchKey" || answer.body.empty())) {
    return absl::NotFoundError(message);
  }
  if (status == 401 || status == 403) {
    return absl::PermissionDeniedError(message);
  }
  return absl::FailedPreconditionError(message);
}

}  // namespace trireme
