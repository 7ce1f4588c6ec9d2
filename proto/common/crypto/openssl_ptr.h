// Owns an object of OpenSSL.
#ifndef TRIREME_PROTO_COMMON_CRYPTO_OPENSSL_PTR_H_
#define TRIREME_PROTO_COMMON_CRYPTO_OPENSSL_PTR_H_

#include <memory>

namespace trireme {

template <auto kFree>
struct FreeWith {
  template <typename T>
  void operator()(T* object) const {
    kFree(object);
  }
};

template <typename T, auto kFree>
using OpenSslPtr = std::unique_ptr<T, FreeWith<kFree>>;

}  // namespace trireme

#endif  // TRIREME_PROTO_COMMON_CRYPTO_OPENSSL_PTR_H_
