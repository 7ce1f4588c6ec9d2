// Reads fields from the XML responses of S3 and STS. These documents are flat
// and have no DTD or CDATA, so this is no general XML parser. Each function
// takes time that is linear in its input.
#ifndef TRIREME_STORAGE_OBJECTS_XML_TEXT_H_
#define TRIREME_STORAGE_OBJECTS_XML_TEXT_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace trireme {

// The name of the root element. It is empty unless the document is complete,
// which means that it ends with the root's end tag.
absl::string_view XmlRoot(absl::string_view xml);
bool HasXmlElement(absl::string_view xml, absl::string_view element);
// The decoded text of the first element with this name, or an empty string.
std::string XmlText(absl::string_view xml, absl::string_view element);
// The text of `element` in each `parent`.
std::vector<std::string> XmlTexts(absl::string_view xml,
                                  absl::string_view parent,
                                  absl::string_view element);

std::string XmlEscape(absl::string_view text);

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_XML_TEXT_H_
