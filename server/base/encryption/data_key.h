// DataKey encrypts records of one stream, each by itself, so that everything
// between who puts and who reads passes them on as they are: logs, stores,
// peers (docs/internals/storage-format.md#encrypted-records). Immutable;
// thread-safe.
#ifndef TRIREME_SERVER_BASE_ENCRYPTION_DATA_KEY_H_
#define TRIREME_SERVER_BASE_ENCRYPTION_DATA_KEY_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "server/base/encryption/aes_gcm.h"
#include "storage/base/ids.h"
#include "storage/base/record.h"

namespace trireme {

// Among the keys of its stream.
using DataKeyNumber = uint32_t;

class DataKey {
 public:
  DataKey(StreamId stream, DataKeyNumber number, absl::string_view secret);

  DataKeyNumber number() const { return number_; }
  // Each record with a nonce of its own.
  void AppendSealed(const RecordView& record, const Nonce& nonce,
                    std::string* batch) const;
  // Views of `text`. Nothing: it was sealed with another key, or is damaged.
  std::optional<RecordView> Open(const RecordView& sealed,
                                 std::string* text) const;

 private:
  // Set at construction.
  const DataKeyNumber number_;
  const std::string about_;  // Whose records are sealed.
  const AesGcm cipher_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_ENCRYPTION_DATA_KEY_H_
