#include "server/base/encryption/dictionary.h"

#include <zdict.h>
#include <zstd.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "storage/base/batch_compression.h"
#include "storage/base/fixed_ints.h"

namespace trireme {
namespace {

// Eight bytes of a sample.
using Gram = uint64_t;
// zstd adds its entropy tables to the text.
constexpr size_t kEntropyTableBytes = 512;
constexpr size_t kSharedTextBytesMin = 32;

// The samples, one after another, without the bytes that few of them share.
std::string SharedText(std::span<const std::string> samples, size_t bytes_max) {
  struct Seen {
    uint32_t samples = 0;
    uint32_t last = 0;  // The number of the last one, from 1.
  };
  absl::flat_hash_map<Gram, Seen> grams;
  // A record that is retried counts once.
  const absl::flat_hash_set<absl::string_view> distinct(samples.begin(),
                                                        samples.end());
  uint32_t number = 0;
  for (const absl::string_view sample : distinct) {
    ++number;
    for (size_t at = 0; at + sizeof(Gram) <= sample.size(); ++at) {
      Seen& seen = grams[LoadLittle<Gram>(&sample[at])];
      if (std::exchange(seen.last, number) != number) ++seen.samples;
    }
  }
  std::string text;
  for (const std::string& sample : samples) {
    size_t shared_until = 0;
    for (size_t at = 0; at < sample.size() && text.size() < bytes_max; ++at) {
      if (at + sizeof(Gram) <= sample.size() &&
          grams[LoadLittle<Gram>(&sample[at])].samples >=
              Dictionary::kSharingSamplesMin)
        shared_until = at + sizeof(Gram);
      if (at < shared_until) text.push_back(sample[at]);
    }
  }
  return text;
}

}  // namespace

std::string Dictionary::Train(std::span<const std::string> samples) {
  const std::string text = SharedText(samples, kBytesMax - kEntropyTableBytes);
  if (text.size() < kSharedTextBytesMin) return "";
  std::string joined;
  std::vector<size_t> sizes;
  for (const std::string& sample : samples) {
    joined += sample;
    sizes.push_back(sample.size());
  }
  ZDICT_params_t parameters = {};
  parameters.compressionLevel = kZstdLevel;
  std::string bytes(kBytesMax, '\0');
  const size_t size = ZDICT_finalizeDictionary(
      bytes.data(), bytes.size(), text.data(), text.size(), joined.data(),
      sizes.data(), static_cast<unsigned>(sizes.size()), parameters);
  bytes.resize(ZDICT_isError(size) != 0 ? 0 : size);
  return bytes;
}

Dictionary::Dictionary(std::string bytes, double ratio)
    : bytes_(std::move(bytes)), ratio_(ratio) {}

Dictionary::~Dictionary() {
  ZSTD_freeCDict(compression_);
  ZSTD_freeDDict(expansion_);
}

const ZSTD_CDict* Dictionary::ForCompression() const {
  absl::call_once(has_compression_, [this] {
    compression_ = ZSTD_createCDict(bytes_.data(), bytes_.size(), kZstdLevel);
  });
  return compression_;
}

const ZSTD_DDict* Dictionary::ForExpansion() const {
  absl::call_once(has_expansion_, [this] {
    expansion_ = ZSTD_createDDict(bytes_.data(), bytes_.size());
  });
  return expansion_;
}

absl::string_view CompressWith(const Dictionary* dictionary,
                               absl::string_view bytes, std::string* room) {
  thread_local Compressor compressor(Compressor::Use::kEncryption);
  return compressor.Compress(
      bytes, room,
      dictionary == nullptr ? nullptr : dictionary->ForCompression());
}

}  // namespace trireme
