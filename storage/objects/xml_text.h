// Reads fields from the XML responses of S3 and STS. A document that is
// malformed, incomplete or too large has no elements.
#ifndef TRIREME_STORAGE_OBJECTS_XML_TEXT_H_
#define TRIREME_STORAGE_OBJECTS_XML_TEXT_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace trireme {

std::string XmlRoot(absl::string_view xml);  // The name of the root element.
bool HasXmlElement(absl::string_view xml, absl::string_view element);
// The decoded text of the first element with this name, or an empty string.
std::string XmlText(absl::string_view xml, absl::string_view element);
// The text of `element` in each `parent` that is a child of the root.
std::vector<std::string> XmlTexts(absl::string_view xml,
                                  absl::string_view parent,
                                  absl::string_view element);

std::string XmlEscape(absl::string_view text);

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_XML_TEXT_H_
