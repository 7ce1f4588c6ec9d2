// The encryption of the records of a put, and their decryption for a reader
// (docs/internals/storage-format.md#encrypted-records). Both classes are values
// on their caller's stack, and not thread-safe.
#ifndef TRIREME_SERVER_BASE_ENCRYPTION_RECORD_ENCRYPTION_H_
#define TRIREME_SERVER_BASE_ENCRYPTION_RECORD_ENCRYPTION_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "server/base/encryption/data_keys.h"
#include "storage/base/record.h"

namespace trireme {

// How a stream's records are encrypted at the moment.
struct Encryption {
  enum class Form { kBundles, kCompressedBundles };

  DataKeyPtr key;  // Null: they are not.
  Form form = Form::kBundles;
  // Each record gets a bundle of its own. A rate limit could otherwise accept a
  // few records of each bundle, and the rest would fill the disk uncounted.
  bool may_be_throttled = false;

  // Whether a batch that its producer has compressed may become a bundle.
  bool takes_frames() const {
    return form == Form::kCompressedBundles && !may_be_throttled;
  }
};

// What an encryptor has done so far.
struct EncryptionWork {
  uint64_t key_uses = 0;  // One for each nonce.
  // Of the bundles that it has tried to compress.
  uint64_t bytes_before = 0;
  uint64_t bytes_after = 0;

  void operator+=(const EncryptionWork& more) {
    key_uses += more.key_uses;
    bytes_before += more.bytes_before;
    bytes_after += more.bytes_after;
  }
};

class RecordEncryptor {
 public:
  // zstd is faster on larger bundles, but a reader of one record decrypts its
  // whole bundle.
  static constexpr size_t kBundleBytesMax = 256 << 10;

  explicit RecordEncryptor(Encryption encryption)
      : encryption_(std::move(encryption)) {}

  // The record is in `batch` after the next Finish at the latest.
  void Add(const RecordView& record, std::string* batch);
  // Makes one bundle of the compressed `frame`, which expands to `records`.
  void AddFrame(absl::string_view frame, absl::string_view records,
                std::string* batch);
  // Before `batch` is used, and before the next Add to another one.
  void Finish(std::string* batch);

  const DataKey& key() const { return *encryption_.key; }
  // The owner passes its `key_uses` to DataKeyOperations::CountUses.
  const EncryptionWork& work() const { return work_; }

 private:
  // Returns the next bundle's records. It sets `codec` if it compresses them.
  absl::string_view Compress(char* codec);
  void AppendBundle(char codec, absl::string_view text, std::string* batch);
  Nonce NextNonce();

  const Encryption encryption_;
  Nonce nonce_ = Nonce::Random();
  std::string records_;                  // Of the next bundle.
  std::vector<uint32_t> content_bytes_;  // Of each of them.
  std::string frame_;
  std::string bundle_;
  EncryptionWork work_;
};

class RecordDecryptor {
 public:
  // `keys` must outlive this.
  RecordDecryptor(const DataKeys* keys, StreamId stream)
      : keys_(keys), stream_(stream) {}

  // The record as it was put. It is valid until the next call. Errors: those of
  // DataKeys::Find, and DataLoss.
  absl::StatusOr<RecordView> Open(const RecordView& sealed);
  // The zstd frame in the bundle of this record, or empty if it has none that a
  // client can expand. It is valid until the next call. Errors: those of Open.
  absl::StatusOr<absl::string_view> FrameOf(const RecordView& member);

 private:
  absl::Status FindKey(const RecordView& sealed);
  // Both do nothing for the bundle of the previous call.
  absl::Status DecryptBundle(absl::string_view bundle);
  absl::Status ExpandBundle();
  absl::Status Corrupt(absl::string_view why) const;

  const DataKeys* const keys_;
  const StreamId stream_;
  DataKeyPtr key_;  // Of the previous record.
  std::string text_;
  std::string expanded_;
  // The last bundle's key number and nonce, which identify it, and its records.
  std::string bundle_id_;
  std::vector<RecordView> records_;  // Empty until it is expanded.
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_ENCRYPTION_RECORD_ENCRYPTION_H_
