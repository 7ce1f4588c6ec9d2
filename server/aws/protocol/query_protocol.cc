#include "server/aws/protocol/query_protocol.h"

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "proto/common/text/utf8.h"

namespace trireme {

bool IsQueryRequest(const HttpRequest& request) {
  return request.target == "/" && request.Header("x-amz-target").empty() &&
         absl::StartsWith(request.Header("content-type"),
                          "application/x-www-form-urlencoded");
}

std::vector<QueryParameter> ParseForm(absl::string_view form) {
  return ParseQuery(absl::StrReplaceAll(form, {{"+", "%20"}}));
}

std::string XmlElement(absl::string_view name, absl::string_view text) {
  std::string escaped = absl::StrReplaceAll(
      ToUtf8(text), {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}});
  for (char& c : escaped) {
    if (absl::ascii_iscntrl(static_cast<unsigned char>(c))) c = '?';
  }
  return absl::StrCat("<", name, ">", escaped, "</", name, ">");
}

std::string QueryErrorXml(absl::string_view xml_namespace,
                          const AwsError& error) {
  return absl::StrCat(
      "<ErrorResponse xmlns=\"", xml_namespace, "\"><Error>",
      XmlElement("Type", error.http_status < 500 ? "Sender" : "Receiver"),
      XmlElement("Code", error.code), XmlElement("Message", error.message),
      "</Error></ErrorResponse>");
}

}  // namespace trireme
