#include "server/base/encryption/data_key.h"

#include "storage/base/fixed_ints.h"

namespace trireme {
namespace {

using KeyLength = uint16_t;

static_assert(kSealBytes == sizeof(DataKeyNumber) + AesGcm::kOverheadBytes +
                                sizeof(KeyLength));

std::string AboutRecordsOf(StreamId stream, DataKeyNumber number) {
  std::string about;
  AppendLittle(stream.value(), &about);
  AppendLittle(number, &about);
  return about;
}

}  // namespace

DataKey::DataKey(StreamId stream, DataKeyNumber number,
                 absl::string_view secret, DataKeyNumber dictionary_key)
    : number_(number),
      dictionary_key_(dictionary_key),
      about_(AboutRecordsOf(stream, number)),
      cipher_(secret) {}

void DataKey::AppendSealed(const RecordView& record, const Nonce& nonce,
                           std::string* batch) const {
  char* const out = AppendSealedRecord(record, batch);
  StoreLittle(number_, out);
  char key_length[sizeof(KeyLength)];
  StoreLittle(static_cast<KeyLength>(record.partition_key.size()), key_length);
  cipher_.Seal(
      {{key_length, sizeof(key_length)}, record.partition_key, record.data},
      about_, nonce, out + sizeof(number_));
}

std::optional<RecordView> DataKey::Open(const RecordView& sealed,
                                        std::string* text) const {
  if (KeyNumberOf(sealed) != number_ ||
      !cipher_.Open(sealed.data.substr(sizeof(number_)), about_, text)) {
    return std::nullopt;
  }
  ByteCursor cursor(*text);
  KeyLength key_bytes = 0;
  RecordView record;
  if (!cursor.TakeLittle(&key_bytes) ||
      !cursor.TakeBytes(key_bytes, &record.partition_key)) {
    return std::nullopt;
  }
  record.data = cursor.rest();
  return record;
}

void DataKey::Seal(Content content,
                   std::initializer_list<absl::string_view> parts,
                   const Nonce& nonce, std::string* sealed) const {
  size_t bytes = sizeof(number_) + AesGcm::kOverheadBytes;
  for (const absl::string_view part : parts) bytes += part.size();
  sealed->resize(bytes);
  StoreLittle(number_, sealed->data());
  cipher_.Seal(parts, About(content), nonce, sealed->data() + sizeof(number_));
}

bool DataKey::Open(Content content, absl::string_view sealed,
                   std::string* text) const {
  ByteCursor cursor(sealed);
  DataKeyNumber number = 0;
  return cursor.TakeLittle(&number) && number == number_ &&
         cipher_.Open(cursor.rest(), About(content), text);
}

}  // namespace trireme
