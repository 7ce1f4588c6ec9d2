#include "storage/objects/xml_text.h"

#include <cstdint>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"

namespace trireme {
namespace {

constexpr absl::string_view kAfterXmlName = " \t\r\n/>";
constexpr size_t kXmlReferenceBytesMax = 12;

// Moves `xml` past the next such element and returns the element's content.
std::optional<absl::string_view> TakeXmlElement(absl::string_view* xml,
                                                absl::string_view element) {
  const std::string start = absl::StrCat("<", element);
  do {
    const size_t found = xml->find(start);
    if (found == absl::string_view::npos) return std::nullopt;
    xml->remove_prefix(found + start.size());
  } while (!xml->empty() && !absl::StrContains(kAfterXmlName, xml->front()));
  const size_t tag_end = xml->find('>');
  if (tag_end == absl::string_view::npos) return std::nullopt;
  const bool is_empty = absl::EndsWith(xml->substr(0, tag_end), "/");
  xml->remove_prefix(tag_end + 1);
  if (is_empty) return "";
  const size_t end = xml->find(absl::StrCat("</", element, ">"));
  if (end == absl::string_view::npos) return std::nullopt;
  const absl::string_view content = xml->substr(0, end);
  xml->remove_prefix(end);
  return content;
}

// `name` is the text between '&' and ';'.
std::optional<uint32_t> CodePointOfReference(absl::string_view name) {
  if (name == "lt") return '<';
  if (name == "gt") return '>';
  if (name == "amp") return '&';
  if (name == "quot") return '"';
  if (name == "apos") return '\'';
  if (!absl::ConsumePrefix(&name, "#")) return std::nullopt;
  uint32_t code = 0;
  const bool is_number = absl::ConsumePrefix(&name, "x")
                             ? absl::SimpleHexAtoi(name, &code)
                             : absl::SimpleAtoi(name, &code);
  if (!is_number || code > 0x10FFFF) return std::nullopt;
  return code;
}

void AppendXmlCodePoint(uint32_t code, std::string* text) {
  constexpr uint32_t kLead[] = {0, 0xC0, 0xE0, 0xF0};
  int following = (code >= 0x80) + (code >= 0x800) + (code >= 0x10000);
  *text += static_cast<char>(kLead[following] | code >> (6 * following));
  while (following-- > 0) {
    *text += static_cast<char>(0x80 | ((code >> (6 * following)) & 0x3F));
  }
}

std::string XmlUnescape(absl::string_view content) {
  std::string text;
  for (size_t i = 0; i < content.size(); ++i) {
    if (content[i] == '&') {
      const absl::string_view rest =
          content.substr(i + 1, kXmlReferenceBytesMax);
      const size_t end = rest.find(';');
      const std::optional<uint32_t> code =
          end == absl::string_view::npos
              ? std::nullopt
              : CodePointOfReference(rest.substr(0, end));
      if (code.has_value()) {
        AppendXmlCodePoint(*code, &text);
        i += end + 1;
        continue;
      }
    }
    text += content[i];
  }
  return text;
}

}  // namespace

absl::string_view XmlRoot(absl::string_view xml) {
  absl::ConsumePrefix(&xml, "\xEF\xBB\xBF");
  xml = absl::StripAsciiWhitespace(xml);
  while (absl::StartsWith(xml, "<?") || absl::StartsWith(xml, "<!--")) {
    const absl::string_view close = xml[1] == '?' ? "?>" : "-->";
    const size_t end = xml.find(close);
    if (end == absl::string_view::npos) return "";
    xml = absl::StripLeadingAsciiWhitespace(xml.substr(end + close.size()));
  }
  if (!absl::ConsumePrefix(&xml, "<")) return "";
  const absl::string_view name =
      xml.substr(0, xml.find_first_of(kAfterXmlName));
  return absl::EndsWith(xml, absl::StrCat("</", name, ">")) ? name : "";
}

bool HasXmlElement(absl::string_view xml, absl::string_view element) {
  return TakeXmlElement(&xml, element).has_value();
}

std::string XmlText(absl::string_view xml, absl::string_view element) {
  return XmlUnescape(TakeXmlElement(&xml, element).value_or(""));
}

std::vector<std::string> XmlTexts(absl::string_view xml,
                                  absl::string_view parent,
                                  absl::string_view element) {
  std::vector<std::string> texts;
  while (const auto content = TakeXmlElement(&xml, parent))
    texts.push_back(XmlText(*content, element));
  return texts;
}

std::string XmlEscape(absl::string_view text) {
  return absl::StrReplaceAll(text,
                             {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}});
}

}  // namespace trireme
