#include "storage/backup/backup_chunks.h"

#include <array>

#include "absl/strings/str_cat.h"

namespace trireme {
namespace {

constexpr size_t kSizeBytes = 4;
constexpr size_t kChunkBytesMax = 64u << 20;

size_t LoadSize(absl::string_view bytes) {
  size_t size = 0;
  for (size_t i = 0; i < kSizeBytes; ++i) {
    size |= size_t{static_cast<unsigned char>(bytes[i])} << (8 * i);
  }
  return size;
}

}  // namespace

absl::Status ChunkWriter::Add(absl::string_view chunk) {
  std::array<char, kSizeBytes> size = {};
  for (size_t i = 0; i < size.size(); ++i) {
    size[i] = static_cast<char>(chunk.size() >> (8 * i));
  }
  const absl::Status begun = Write({size.data(), size.size()});
  return begun.ok() ? Write(chunk) : begun;
}

absl::Status ChunkWriter::Write(absl::string_view bytes) {
  sum_.Add(bytes);
  bytes_ += bytes.size();
  return object_->Write(bytes);
}

absl::Status ChunkWriter::Finish(BackupPart* part) {
  part->bytes = bytes_;
  part->sha256 = sum_.Finish();
  return object_->Finish();
}

absl::Status DamagedObjectError(const ObjectStore& store,
                                const std::string& name,
                                absl::string_view how) {
  return absl::DataLossError(
      absl::StrCat("the backup is corrupt: ", store.PathOf(name), ": ", how));
}

absl::Status ReadChunks(ObjectStore& store, const std::string& name,
                        const BackupPart& part, TakeChunk take) {
  Sha256Sum sum;
  uint64_t total = 0;
  std::string waiting;
  absl::Status taken;
  absl::Status read = store.Read(name, [&](absl::string_view bytes) {
    sum.Add(bytes);
    total += bytes.size();
    waiting.append(bytes.data(), bytes.size());
    absl::string_view rest = waiting;
    while (rest.size() >= kSizeBytes) {
      const size_t size = LoadSize(rest);
      if (size > kChunkBytesMax)
        return DamagedObjectError(store, name, "a chunk is too large");
      if (rest.size() - kSizeBytes < size) break;
      taken = take(rest.substr(kSizeBytes, size));
      if (!taken.ok()) return taken;
      rest.remove_prefix(kSizeBytes + size);
    }
    waiting.erase(0, waiting.size() - rest.size());
    return absl::OkStatus();
  });
  if (!taken.ok()) return taken;
  if (absl::IsNotFound(read))
    return DamagedObjectError(store, name, "it is missing");
  if (!read.ok()) return read;
  if (total != part.bytes) {
    return DamagedObjectError(
        store, name,
        absl::StrCat("it has ", total, " bytes instead of ", part.bytes));
  }
  if (waiting.empty() && sum.Finish() == part.sha256) return absl::OkStatus();
  return DamagedObjectError(store, name, "its checksum does not match");
}

}  // namespace trireme
