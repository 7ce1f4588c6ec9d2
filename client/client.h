// What a program includes to use a Client (client/client_class.h): the class,
// and the two types that its endpoints() and topology() return.
#ifndef TRIREME_CLIENT_CLIENT_H_
#define TRIREME_CLIENT_CLIENT_H_

#include "client/client_class.h"  // IWYU pragma: export
#include "client/internal/rpc/endpoints.h"     // IWYU pragma: export
#include "client/internal/rpc/topology.h"      // IWYU pragma: export

#endif  // TRIREME_CLIENT_CLIENT_H_
