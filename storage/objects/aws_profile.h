// The files of `aws configure`: sections of names and values.
#ifndef TRIREME_STORAGE_OBJECTS_AWS_PROFILE_H_
#define TRIREME_STORAGE_OBJECTS_AWS_PROFILE_H_

#include <map>
#include <string>

#include "absl/strings/string_view.h"

namespace trireme {

// The settings of one section, or an empty map. The last value of a name wins.
// A setting that is indented below another one is named "parent.child".
std::map<std::string, std::string> ReadAwsProfile(absl::string_view text,
                                                  absl::string_view section);

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_AWS_PROFILE_H_
