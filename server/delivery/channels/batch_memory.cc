#include "server/delivery/channels/batch_memory.h"

#include <zstd.h>

#include <algorithm>
#include <bit>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "proto/common/records/compressed_record.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr char kMemoryMark[] = "trireme/waiting-for-memory";
// The thread and its connection.
constexpr uint64_t kIdleBatchBytes = 1U << 20;
// One read from the log, and the state of a compressor.
constexpr uint64_t kReadingBatchBytes = 6U << 20;
// As it was read, unpacked, parsed, formatted and encoded.
constexpr uint64_t kRecordCopies = 5;
constexpr uint64_t kRecordBytesMin = 128U << 10;
// A share has this much to spare when it is granted.
constexpr uint64_t kSpareBytes = kUploadPartBytes;
constexpr uint64_t kGrowthBytes = 1U << 20;

uint64_t BytesFor(const BatchNeeds& needs) {
  return kIdleBatchBytes + kReadingBatchBytes + needs.writer_bytes +
         kRecordCopies * std::max(needs.record_bytes, kRecordBytesMin);
}

}  // namespace

uint64_t BatchNeeds::ShareBytes() const {
  return BytesFor(*this) + kSpareBytes;
}

bool IsWaitingForMemory(const absl::Status& status) {
  return status.GetPayload(kMemoryMark).has_value();
}

void BatchMemory::Charge::Set(uint64_t bytes) {
  BatchMemory& memory = *memory_;
  memory.share_->NoteProgress();
  const bool grows = bytes > bytes_;
  memory.charged_ += bytes;
  memory.charged_ -= bytes_;
  bytes_ = bytes;
  const uint64_t used = memory.used();
  if (!grows || used <= memory.secured_) return;
  if (memory.share_->TryGrowTo(used + kGrowthBytes)) {
    memory.secured_ = used + kGrowthBytes;
  } else {
    memory.share_->Resize(used);
  }
}

bool BatchMemory::Charge::TrySet(uint64_t bytes) {
  BatchMemory& memory = *memory_;
  const uint64_t used = memory.used() + bytes - bytes_;
  if (bytes > bytes_ && used > memory.secured_) {
    if (!memory.share_->TryGrowTo(used)) return false;
    memory.secured_ = used;
  }
  Set(bytes);
  return true;
}

BatchMemory::BatchMemory(MemoryBudget::Share* share, BatchNeeds needs,
                         bool may_restart)
    : share_(share),
      may_restart_(may_restart),
      reserved_(needs),
      secured_(needs.ShareBytes()) {}

uint64_t BatchMemory::used() const {
  return charged_ + (is_trimmed_ ? kIdleBatchBytes : BytesFor(reserved_));
}

absl::Status BatchMemory::FitRecord(uint64_t bytes) {
  share_->NoteProgress();
  if (bytes <= seen_.record_bytes) return absl::OkStatus();
  return Reserve({std::bit_ceil(std::max(bytes, kRecordBytesMin)), 0});
}

absl::Status BatchMemory::FitWriter(uint64_t bytes) {
  return Reserve({0, bytes});
}

absl::Status BatchMemory::Reserve(BatchNeeds needs) {
  const auto with_needs = [&needs](const BatchNeeds& known) {
    return BatchNeeds{std::max(known.record_bytes, needs.record_bytes),
                      std::max(known.writer_bytes, needs.writer_bytes)};
  };
  seen_ = with_needs(seen_);
  const BatchNeeds raised = with_needs(reserved_);
  const uint64_t bytes = secured_ + BytesFor(raised) - BytesFor(reserved_);
  // What exceeds the whole budget runs alone.
  if (bytes > secured_ && !share_->TryGrowTo(std::min(bytes, capacity()))) {
    if (may_restart_) {
      is_denied_ = true;
      absl::Status denied = absl::UnavailableError("waiting for memory");
      denied.SetPayload(kMemoryMark, absl::Cord());
      return denied;
    }
    share_->Resize(bytes);
  }
  reserved_ = raised;
  secured_ = bytes;
  return absl::OkStatus();
}

uint64_t BatchMemory::decompressed_bytes_max() const {
  return std::min(std::bit_floor(capacity() / 8), kDecompressedBytesMax);
}

absl::Status BatchMemory::TooLarge() const {
  const uint64_t limit = decompressed_bytes_max();
  return absl::ResourceExhaustedError(absl::StrCat(
      "the decompressed record exceeds the limit of ", limit, " bytes",
      limit < kDecompressedBytesMax
          ? "; raise `memory` in the nodes' configuration"
          : ""));
}

absl::StatusOr<std::string> BatchMemory::Decompress(CompressedFormat format,
                                                    absl::string_view data) {
  for (uint64_t limit = std::max(reserved_.record_bytes, kRecordBytesMin);;) {
    absl::StatusOr<std::string> plain = trireme::Decompress(
        format, data, std::min(limit, decompressed_bytes_max()));
    if (plain.ok()) RETURN_IF_ERROR(FitRecord(plain->size()));
    if (!absl::IsResourceExhausted(plain.status())) return plain;
    if (limit >= decompressed_bytes_max()) return TooLarge();
    limit *= 2;
    RETURN_IF_ERROR(FitRecord(limit));
  }
}

absl::Status BatchMemory::FitZstdFrame(absl::string_view frame) {
  const uint64_t bytes = ZSTD_getFrameContentSize(frame.data(), frame.size());
  if (bytes == ZSTD_CONTENTSIZE_UNKNOWN || bytes == ZSTD_CONTENTSIZE_ERROR)
    return Decompress(CompressedFormat::kZstd, frame).status();
  return bytes > decompressed_bytes_max() ? TooLarge() : FitRecord(bytes);
}

void BatchMemory::SetCommitting(bool is_committing) {
  is_committing_ = share_->Spare(is_committing) && !share_->must_yield();
}

void BatchMemory::NoteFailure() {
  if (share_->must_yield()) is_committing_ = false;
  share_->Spare(false);
}

void BatchMemory::Trim() {
  // Such a batch is followed by others in the same share.
  if (!may_restart_) return;
  is_trimmed_ = true;
  secured_ = used();
  share_->Resize(secured_);
}

}  // namespace trireme
