#include "server/base/encryption/record_encryption.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "proto/common/records/batch_compression.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

// The first byte of a bundle's plaintext. Written to disk; never renumber.
// Only release 0.4 wrote kDictionary.
enum class BundleCodec : char { kNone = 0, kZstd = 1, kDictionary = 2 };

constexpr size_t kBundleIdBytes = sizeof(DataKeyNumber) + Nonce::kBytes;
// What an uncompressed bundle of one record takes beyond the record sealed by
// itself.
constexpr size_t kBundleExtraBytes = 11;

// zstd takes microseconds even for a smaller one, which seldom shrinks.
constexpr size_t kCompressedBundleBytesMin = 160;

static_assert(RecordEncryptor::kBundleBytesMax / kRecordHeaderBytes <=
                  UINT16_MAX,
              "a position in a bundle has 16 bits");

}  // namespace

void RecordEncryptor::Add(const RecordView& record, std::string* batch) {
  if (encryption_.may_be_throttled ||
      records_.size() + EncodedRecordBytes(record) > kBundleBytesMax)
    Finish(batch);
  AppendRecord(record, &records_);
  content_bytes_.push_back(static_cast<uint32_t>(ContentBytes(record)));
}

void RecordEncryptor::Finish(std::string* batch) {
  if (records_.empty()) return;
  char codec = static_cast<char>(BundleCodec::kNone);
  const absl::string_view text = Compress(&codec);
  RecordView first;
  RecordBatchReader(records_).Next(&first);
  if (content_bytes_.size() == 1 && first.headers.empty() &&
      text.size() + kBundleExtraBytes >= records_.size()) {
    encryption_.key->AppendSealed(first, NextNonce(), batch);
  } else {
    AppendBundle(codec, text, batch);
  }
  records_.clear();
  content_bytes_.clear();
}

void RecordEncryptor::AddFrame(absl::string_view frame,
                               absl::string_view records, std::string* batch) {
  Finish(batch);
  work_.bytes_before += records.size();
  work_.bytes_after += frame.size();
  for (PlainRecord record; TakePlainRecord(&records, &record);)
    content_bytes_.push_back(static_cast<uint32_t>(record.content_bytes()));
  CHECK(content_bytes_.size() <= UINT16_MAX, "a frame has too many records");
  AppendBundle(static_cast<char>(BundleCodec::kZstd), frame, batch);
  content_bytes_.clear();
}

void RecordEncryptor::AppendBundle(char codec, absl::string_view text,
                                   std::string* batch) {
  encryption_.key->Seal(DataKey::Content::kBundle, {{&codec, 1}, text},
                        NextNonce(), &bundle_);
  if (batch->empty()) {
    batch->reserve(content_bytes_.size() * kRecordHeaderBytes +
                   sizeof(uint32_t) + bundle_.size());
  }
  RecordBatchWriter writer(batch);
  uint16_t position = 0;
  for (const uint32_t bytes : content_bytes_)
    writer.Append({{}, bundle_, true, BundleMember{position++, bytes}});
}

absl::string_view RecordEncryptor::Compress(char* codec) {
  if (encryption_.form != Encryption::Form::kCompressedBundles ||
      records_.size() < kCompressedBundleBytesMin)
    return records_;
  thread_local Compressor compressor(Compressor::Use::kEncryption);
  absl::string_view text = compressor.Compress(records_, &frame_);
  if (text.empty()) {
    text = records_;
  } else {
    *codec = static_cast<char>(BundleCodec::kZstd);
  }
  work_.bytes_before += records_.size();
  work_.bytes_after += text.size();
  return text;
}

Nonce RecordEncryptor::NextNonce() {
  ++work_.key_uses;
  return nonce_.Next();
}

absl::Status RecordDecryptor::FindKey(const RecordView& sealed) {
  const std::optional<DataKeyNumber> number = KeyNumberOf(sealed);
  if (!number.has_value()) return Corrupt("it is truncated");
  if (key_ == nullptr || key_->number() != *number) {
    ASSIGN_OR_RETURN(key_, keys_->Find(stream_, *number));
  }
  return absl::OkStatus();
}

absl::StatusOr<RecordView> RecordDecryptor::Open(const RecordView& sealed) {
  RETURN_IF_ERROR(FindKey(sealed));
  if (!sealed.member.has_value()) {
    bundle_id_.clear();
    const std::optional<RecordView> record = key_->Open(sealed, &text_);
    // Its block's checksum is correct, so another key has had this number.
    if (!record.has_value()) return DataKeyIsLost(stream_, key_->number());
    return *record;
  }
  RETURN_IF_ERROR(DecryptBundle(sealed.data));
  RETURN_IF_ERROR(ExpandBundle());
  const BundleMember& member = *sealed.member;
  if (member.position >= records_.size() ||
      ContentBytes(records_[member.position]) != member.content_bytes)
    return Corrupt("its bundle does not have it");
  return records_[member.position];
}

absl::StatusOr<absl::string_view> RecordDecryptor::FrameOf(
    const RecordView& member) {
  RETURN_IF_ERROR(FindKey(member));
  RETURN_IF_ERROR(DecryptBundle(member.data));
  if (static_cast<BundleCodec>(text_.front()) != BundleCodec::kZstd)
    return absl::string_view();
  return absl::string_view(text_).substr(1);
}

absl::Status RecordDecryptor::DecryptBundle(absl::string_view bundle) {
  if (bundle.substr(0, kBundleIdBytes) == bundle_id_) return absl::OkStatus();
  bundle_id_.clear();
  records_.clear();
  if (!key_->Open(DataKey::Content::kBundle, bundle, &text_))
    return DataKeyIsLost(stream_, key_->number());
  if (text_.empty()) return Corrupt("its bundle is empty");
  bundle_id_.assign(bundle.data(), kBundleIdBytes);
  return absl::OkStatus();
}

absl::Status RecordDecryptor::ExpandBundle() {
  if (!records_.empty()) return absl::OkStatus();
  absl::string_view batch = absl::string_view(text_).substr(1);
  const auto codec = static_cast<BundleCodec>(text_.front());
  if (codec == BundleCodec::kZstd) {
    RETURN_IF_ERROR(ExpandBatch(batch, &expanded_));
    batch = expanded_;
  } else if (codec == BundleCodec::kDictionary) {
    ASSIGN_OR_RETURN(const DictionaryPtr dictionary,
                     keys_->DictionaryOf(stream_, *key_));
    RETURN_IF_ERROR(ExpandBatch(batch, &expanded_, 0, dictionary.get()));
    batch = expanded_;
  } else if (codec != BundleCodec::kNone) {
    return Corrupt("its bundle has an unknown compression");
  }
  RecordBatchReader reader(batch);
  for (RecordView record; reader.Next(&record);) records_.push_back(record);
  if (!reader.status().ok()) records_.clear();
  return reader.status();
}

absl::Status RecordDecryptor::Corrupt(absl::string_view why) const {
  return absl::DataLossError(absl::StrCat("an encrypted record of stream ",
                                          stream_.ToString(),
                                          " is corrupt: ", why));
}

}  // namespace trireme
