// Dictionary is a zstd dictionary for the records of one stream. With it, even
// a single record compresses well
// (docs/internals/decisions/0024-compressing-encrypted-records.md). Immutable;
// thread-safe.
#ifndef TRIREME_SERVER_BASE_ENCRYPTION_DICTIONARY_H_
#define TRIREME_SERVER_BASE_ENCRYPTION_DICTIONARY_H_

#include <cstddef>
#include <memory>
#include <span>
#include <string>

#include "absl/base/call_once.h"
#include "absl/strings/string_view.h"

struct ZSTD_CDict_s;
struct ZSTD_DDict_s;

namespace trireme {

class Dictionary {
 public:
  static constexpr size_t kBytesMax = 16 << 10;
  // It has only bytes that belong to a fragment of eight which this many
  // samples share. That keeps the long values of single records out of it.
  static constexpr size_t kSharingSamplesMin = 8;

  // The bytes of a new dictionary. Empty if the samples have too little in
  // common.
  static std::string Train(std::span<const std::string> samples);

  // `ratio` is the share of their size that its samples were compressed to.
  Dictionary(std::string bytes, double ratio);
  ~Dictionary();
  Dictionary(const Dictionary&) = delete;
  Dictionary& operator=(const Dictionary&) = delete;

  double ratio() const { return ratio_; }
  // Each is made at its first use. Null if the bytes are no dictionary.
  const ZSTD_CDict_s* ForCompression() const;
  const ZSTD_DDict_s* ForExpansion() const;

 private:
  const std::string bytes_;
  const double ratio_;
  mutable absl::once_flag has_compression_;
  mutable ZSTD_CDict_s* compression_ = nullptr;
  mutable absl::once_flag has_expansion_;
  mutable ZSTD_DDict_s* expansion_ = nullptr;
};

using DictionaryPtr = std::shared_ptr<const Dictionary>;

// Compressor::Compress, with this thread's compressor. `dictionary` may be
// null.
absl::string_view CompressWith(const Dictionary* dictionary,
                               absl::string_view bytes, std::string* room);

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_ENCRYPTION_DICTIONARY_H_
