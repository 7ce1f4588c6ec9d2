// What a program includes to use a Client: the class, its options, access keys,
// TLS and starting positions.
#ifndef TRIREME_CLIENT_CLIENT_H_
#define TRIREME_CLIENT_CLIENT_H_

#include "client/access_key.h"    // IWYU pragma: export
#include "client/client_class.h"  // IWYU pragma: export
#include "client/tls.h"           // IWYU pragma: export

#endif  // TRIREME_CLIENT_CLIENT_H_
