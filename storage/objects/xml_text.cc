#include "storage/objects/xml_text.h"

#include <algorithm>
#include <pugixml.hpp>

#include "absl/strings/str_replace.h"

namespace trireme {
namespace {

// Each can cost a node of the tree. A full page of a listing has about 25,000.
constexpr int kXmlMarksMax = 200'000;

pugi::xml_document ParseXml(absl::string_view xml) {
  // Line ends and spaces stay as they are, because keys may contain them.
  constexpr unsigned kOptions =
      pugi::parse_cdata | pugi::parse_escapes | pugi::parse_ws_pcdata_single;
  const auto marks = std::ranges::count_if(
      xml, [](char c) { return c == '<' || c == '"' || c == '\''; });
  pugi::xml_document document;
  if (marks > kXmlMarksMax ||
      !document.load_buffer(xml.data(), xml.size(), kOptions,
                            pugi::encoding_utf8))
    document.reset();
  return document;
}

pugi::xml_node FindXmlElement(const pugi::xml_node& root,
                              absl::string_view name) {
  return root.find_node(
      [name](const pugi::xml_node& node) { return node.name() == name; });
}

// A CDATA section is a part of its own.
std::string TextOfElement(const pugi::xml_node& element) {
  std::string text;
  for (const pugi::xml_node& part : element) text += part.value();
  return text;
}

}  // namespace

std::string XmlRoot(absl::string_view xml) {
  return ParseXml(xml).document_element().name();
}

bool HasXmlElement(absl::string_view xml, absl::string_view element) {
  return !FindXmlElement(ParseXml(xml), element).empty();
}

std::string XmlText(absl::string_view xml, absl::string_view element) {
  return TextOfElement(FindXmlElement(ParseXml(xml), element));
}

std::vector<std::string> XmlTexts(absl::string_view xml,
                                  absl::string_view parent,
                                  absl::string_view element) {
  const pugi::xml_document document = ParseXml(xml);
  std::vector<std::string> texts;
  for (const pugi::xml_node& child : document.document_element()) {
    if (child.name() == parent)
      texts.push_back(TextOfElement(FindXmlElement(child, element)));
  }
  return texts;
}

std::string XmlEscape(absl::string_view text) {
  return absl::StrReplaceAll(text,
                             {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}});
}

}  // namespace trireme
