// Parses a configuration file so that no part of its text is ignored.
#ifndef TRIREME_SERVER_BASE_CONFIG_YAML_DOCUMENT_H_
#define TRIREME_SERVER_BASE_CONFIG_YAML_DOCUMENT_H_

#include <yaml-cpp/yaml.h>

#include <string>

#include "server/base/config/config_reader.h"

namespace trireme {

// Returns the first document, and adds an error for text that YAML::Load would
// silently drop. Throws YAML::Exception, as that does.
YAML::Node LoadYamlDocument(const std::string& text, ConfigErrors* errors);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_CONFIG_YAML_DOCUMENT_H_
