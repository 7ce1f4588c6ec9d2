// Chooses the certificate authorities that libcurl trusts.
#ifndef TRIREME_STORAGE_OBJECTS_CURL_AUTHORITIES_H_
#define TRIREME_STORAGE_OBJECTS_CURL_AUTHORITIES_H_

#include <curl/curl.h>

#include <string>

namespace trireme {

// Trusts the PEM file `bundle`, or the system's bundle if that is empty. The
// libcurl of a release does not know where this distribution keeps it.
void TrustAuthorities(CURL* curl, const std::string& bundle);

}  // namespace trireme

#endif  // TRIREME_STORAGE_OBJECTS_CURL_AUTHORITIES_H_
