#include "storage/store/store.h"

#include <fcntl.h>
#include <rocksdb/db.h>
#include <rocksdb/options.h>
#include <rocksdb/write_batch.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "storage/base/check.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/store/rocksdb_options.h"
#include "storage/store/store_files.h"

namespace trireme {
namespace {

rocksdb::Slice ToSlice(absl::string_view bytes) {
  return rocksdb::Slice(bytes.data(), bytes.size());
}

absl::string_view ToView(const rocksdb::Slice& slice) {
  return absl::string_view(slice.data(), slice.size());
}

absl::Status ToStatus(const rocksdb::Status& status) {
  if (status.ok()) return absl::OkStatus();
  if (status.IsCorruption()) return absl::DataLossError(status.ToString());
  return absl::InternalError(status.ToString());
}

absl::Status Damaged(const std::string& directory, absl::string_view what) {
  return absl::DataLossError(absl::StrCat(
      "the store in ", directory, " is damaged: ", what,
      ". Move the directory away and start the node again: it copies its "
      "state from its peers"));
}

// How often to look whether a flush has come to wait for space.
constexpr absl::Duration kLookAgainPeriod = absl::Milliseconds(100);

// tmpfs of older kernels and some network file systems cannot.
bool CanWriteDirectly(const std::string& directory) {
  const std::string path = directory + "/direct-io-probe";
  const int file = ::open(path.c_str(), O_CREAT | O_RDWR | O_DIRECT, 0600);
  ::unlink(path.c_str());
  if (file < 0) return false;
  ::close(file);
  return true;
}

// Generous: with the nodes of the skip list, hints, and what arenas waste.
uint64_t MemtableBytesMax(const rocksdb::WriteBatch& batch) {
  return 2 * batch.GetDataSize() + uint64_t{1024} * batch.Count();
}

absl::Status NoSpaceTo(absl::string_view change, absl::string_view directory) {
  return MakeError(ErrorReason::kDiskFull,
                   absl::StrCat("the disk of ", directory, " has no space to ",
                                change, " a column family"));
}

// RocksDB would start anew in a directory without its file CURRENT, and then
// delete the files it does not know.
absl::Status CheckNothingIsOrphaned(const std::string& directory) {
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) {
    return absl::InternalError(
        absl::StrCat("cannot create ", directory, ": ", error.message()));
  }
  if (std::filesystem::exists(directory + "/CURRENT")) return absl::OkStatus();
  for (const auto& file :
       std::filesystem::directory_iterator(directory, error)) {
    const std::string name = file.path().filename().string();
    if (absl::EndsWith(name, ".sst") || absl::StartsWith(name, "MANIFEST-"))
      return Damaged(directory,
                     absl::StrCat("CURRENT is missing beside ", name));
  }
  if (error) {
    return absl::InternalError(
        absl::StrCat("cannot list ", directory, ": ", error.message()));
  }
  return absl::OkStatus();
}

}  // namespace

// --- Family, Batch, Snapshot, Iterator ---

Store::Family::Family(std::shared_ptr<rocksdb::DB> db,
                      rocksdb::ColumnFamilyHandle* handle, std::string name)
    : db_(std::move(db)), handle_(handle), name_(std::move(name)) {}

Store::Family::~Family() {
  // Fails only for the default family, whose handle is the database's.
  (void)db_->DestroyColumnFamilyHandle(handle_);
}

Store::Batch::Batch() : batch_(std::make_unique<rocksdb::WriteBatch>()) {}
Store::Batch::~Batch() = default;

void Store::Batch::Put(const Family& family, absl::string_view key,
                       absl::string_view value) {
  if (MayWait(family, key))
    return AddWaiting({std::string(key), std::string(value)});
  const rocksdb::Status status =
      batch_->Put(family.handle_, ToSlice(key), ToSlice(value));
  CHECK(status.ok(), status.ToString());
}

void Store::Batch::PutNew(const Family& family, absl::string_view key,
                          std::string value) {
  if (!MayWait(family, key)) return Put(family, key, value);
  AddWaiting({std::string(key), std::move(value), /*is_new=*/true});
}

void Store::Batch::PutParts(const Family& family, absl::string_view key,
                            std::span<const absl::string_view> parts) {
  CHECK(!MayWait(family, key), "such a row is put whole");
  std::array<rocksdb::Slice, 4> slices;
  CHECK(parts.size() <= slices.size(), "too many parts of a value");
  for (size_t i = 0; i < parts.size(); ++i) slices[i] = ToSlice(parts[i]);
  const rocksdb::Slice key_slice = ToSlice(key);
  const rocksdb::Status status = batch_->Put(
      family.handle_, rocksdb::SliceParts(&key_slice, 1),
      rocksdb::SliceParts(slices.data(), static_cast<int>(parts.size())));
  CHECK(status.ok(), status.ToString());
}

void Store::Batch::Delete(const Family& family, absl::string_view key) {
  if (MayWait(family, key)) return AddWaiting({std::string(key), std::nullopt});
  const rocksdb::Status status = batch_->Delete(family.handle_, ToSlice(key));
  CHECK(status.ok(), status.ToString());
}

bool Store::Batch::MayWait(const Family& family, absl::string_view key) {
  if (family.name() != rocksdb::kDefaultColumnFamilyName) return false;
  if (HeldRows::Takes(key)) return true;
  has_tables_ = true;
  return false;
}

void Store::Batch::AddWaiting(HeldRows::Change change) {
  waiting_bytes_ += change.key.size();
  if (change.value.has_value()) waiting_bytes_ += change.value->size();
  waiting_.push_back(std::move(change));
}

void Store::Batch::Clear() {
  batch_->Clear();
  waiting_.clear();
  waiting_bytes_ = 0;
  has_tables_ = false;
}

size_t Store::Batch::bytes() const {
  return batch_->GetDataSize() + waiting_bytes_;
}

Store::Snapshot::Snapshot(std::shared_ptr<rocksdb::DB> db, absl::Status failure)
    : db_(std::move(db)),
      snapshot_(db_->GetSnapshot()),
      failure_(std::move(failure)) {}

Store::Snapshot::~Snapshot() { db_->ReleaseSnapshot(snapshot_); }

// RocksDB keeps a pointer to the bound for the iterator's whole life.
struct Store::Iterator::Bounds {
  std::string upper;
  rocksdb::Slice upper_slice;
};

Store::Iterator::Iterator(FamilyRef family, std::unique_ptr<Bounds> bounds,
                          std::unique_ptr<rocksdb::Iterator> iterator)
    : family_(std::move(family)),
      bounds_(std::move(bounds)),
      iterator_(std::move(iterator)) {}

Store::Iterator::~Iterator() = default;

void Store::Iterator::Seek(absl::string_view key) {
  iterator_->Seek(ToSlice(key));
}
void Store::Iterator::SeekForPrev(absl::string_view key) {
  iterator_->SeekForPrev(ToSlice(key));
}
void Store::Iterator::Next() { iterator_->Next(); }
bool Store::Iterator::Valid() const { return iterator_->Valid(); }
absl::string_view Store::Iterator::key() const {
  return ToView(iterator_->key());
}
absl::string_view Store::Iterator::value() const {
  return ToView(iterator_->value());
}
absl::Status Store::Iterator::status() const {
  return ToStatus(iterator_->status());
}

// --- Store ---

Store::Store(std::string directory) : directory_(std::move(directory)) {}
Store::~Store() { StopWaiting(); }

absl::StatusOr<std::unique_ptr<Store>> Store::Open(
    const std::string& directory, const StoreOptions& options) {
  RETURN_IF_ERROR(CheckNothingIsOrphaned(directory));
  std::unique_ptr<Store> store(new Store(directory));
  RETURN_IF_ERROR(store->OpenDatabase(options));
  store->files_->OpeningEnds();
  store->files_->RestoreReserve();
  return store;
}

absl::Status Store::OpenDatabase(const StoreOptions& options) {
  write_buffer_bytes_ = options.write_buffer_bytes;
  table_factory_ = MakeTableFactory(options);
  files_ = std::make_shared<StoreFiles>(directory_, options.folder_limit,
                                        options.stop_opening);
  std::shared_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(files_);
  rocksdb::DBOptions db_options =
      DatabaseOptions(env.get(), CanWriteDirectly(directory_));
  // What a compaction may come to write is not taken ahead of it.
  db_options.allow_fallocate = options.folder_limit == nullptr;
  std::vector<std::string> names = {rocksdb::kDefaultColumnFamilyName};
  rocksdb::Status status;
  if (std::filesystem::exists(directory_ + "/CURRENT"))
    status = rocksdb::DB::ListColumnFamilies(db_options, directory_, &names);

  std::vector<rocksdb::ColumnFamilyDescriptor> descriptors;
  for (const std::string& name : names) {
    descriptors.emplace_back(
        name, FamilyOptions(name, write_buffer_bytes_, table_factory_));
  }
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  rocksdb::DB* db = nullptr;
  if (status.ok()) {
    status =
        rocksdb::DB::Open(db_options, directory_, descriptors, &handles, &db);
  }
  if (status.IsCorruption() || status.IsPathNotFound() || status.IsNotFound() ||
      status.IsInvalidArgument())
    return Damaged(directory_, status.ToString());
  if (!status.ok()) {
    return absl::InternalError(absl::StrCat(
        "cannot open the store in ", directory_, ": ", status.ToString()));
  }
  // Families that readers hold keep the database, and it what it lives on.
  db_ = std::shared_ptr<rocksdb::DB>(
      db, [env = std::move(env)](rocksdb::DB* closed) { delete closed; });
  absl::MutexLock lock(&families_mu_);
  for (size_t i = 0; i < names.size(); ++i) {
    auto family = std::make_shared<const Family>(db_, handles[i], names[i]);
    if (names[i] == rocksdb::kDefaultColumnFamilyName) {
      tables_ = std::move(family);
    } else {
      families_[names[i]] = {std::move(family)};
    }
  }
  return absl::OkStatus();
}

std::vector<Store::FamilyRef> Store::families() const {
  std::vector<FamilyRef> families;
  absl::MutexLock lock(&families_mu_);
  for (const auto& [name, known] : families_) families.push_back(known.family);
  return families;
}

absl::Status Store::CheckSpace() const {
  if (files_->HasSpaceForSmallFiles()) return absl::OkStatus();
  return NoSpaceTo("drop", directory_);
}

bool Store::AwaitFlush() {
  while (flushing_ && !files_->waits_for_space()) {
    families_mu_.Unlock();
    flush_ended_.WaitFor(kLookAgainPeriod);
    families_mu_.Lock();
  }
  return !flushing_;
}

absl::StatusOr<Store::FamilyRef> Store::CreateFamily(const std::string& name) {
  absl::MutexLock lock(&families_mu_);
  if (!AwaitFlush()) {
    return MakeError(ErrorReason::kDiskFull,
                     absl::StrCat("a flush of ", directory_,
                                  " waits for space on its disk"));
  }
  if (!files_->HasSpaceToSpare()) return NoSpaceTo("make", directory_);
  rocksdb::ColumnFamilyHandle* handle = nullptr;
  const rocksdb::Status status = db_->CreateColumnFamily(
      FamilyOptions(name, write_buffer_bytes_, table_factory_), name, &handle);
  RETURN_IF_ERROR(ToStatus(status));
  auto family = std::make_shared<const Family>(db_, handle, name);
  families_[name] = {family};
  return family;
}

void Store::Seal(const Family& family) {
  absl::MutexLock lock(&families_mu_);
  const auto found = families_.find(family.name());
  if (found != families_.end() && found->second.writes == Writes::kOpen)
    found->second.writes = Writes::kSealed;
}

absl::Status Store::DropFamily(const FamilyRef& family) {
  absl::MutexLock lock(&families_mu_);
  AwaitFlush();  // One that waits for space may get it from us.
  RETURN_IF_ERROR(ToStatus(db_->DropColumnFamily(family->handle_)));
  families_.erase(family->name());
  return absl::OkStatus();
}

absl::Status Store::Write(Batch* batch) {
  RETURN_IF_ERROR(files_->failure());
  absl::MutexLock lock(&write_mu_);
  for (HeldRows::Change& change : batch->waiting_) held_.Add(std::move(change));
  batch->waiting_.clear();
  rocksdb::WriteBatch* const rows = batch->batch_.get();
  holds_ = holds_ && IsFarFromFlush(*rows);
  // The tables that RocksDB has are always those of one moment.
  if (holds_ && !batch->has_tables_ && !held_.is_full()) {
    is_complete_ = false;
    return WriteAsItIs(rows);
  }
  batch->waiting_bytes_ = 0;
  return WriteWithHeld(rows);
}

bool Store::IsFarFromFlush(const rocksdb::WriteBatch& batch) {
  // RocksDB flushes by itself when a memtable is within an eighth of its size.
  const auto has_room = [&](uint64_t bytes) {
    return bytes + MemtableBytesMax(batch) <= write_buffer_bytes_ / 4 * 3;
  };
  if (memtable_bytes_.has_value() && has_room(*memtable_bytes_)) return true;
  uint64_t bytes = 0;
  if (!db_->GetAggregatedIntProperty(
          rocksdb::DB::Properties::kCurSizeActiveMemTable, &bytes))
    return false;
  memtable_bytes_ = bytes;
  return has_room(bytes);
}

absl::Status Store::WriteWithHeld(rocksdb::WriteBatch* batch) const {
  for (const HeldRows::Change& row : held_.TakeAll()) {
    const rocksdb::Status status =
        row.value.has_value()
            ? batch->Put(tables_->handle_, row.key, *row.value)
            : batch->Delete(tables_->handle_, row.key);
    CHECK(status.ok(), status.ToString());
  }
  is_complete_ = WriteAsItIs(batch).ok();
  return write_failure_;
}

absl::Status Store::WriteAsItIs(rocksdb::WriteBatch* batch) const {
  if (!write_failure_.ok() || batch->Count() == 0) return write_failure_;
  if (memtable_bytes_.has_value()) *memtable_bytes_ += MemtableBytesMax(*batch);
  files_->NoteArrived(batch->GetDataSize());
  rocksdb::WriteOptions options;
  options.disableWAL = true;  // The segment log is the write-ahead log.
  write_failure_ = ToStatus(db_->Write(options, batch));
  return write_failure_;
}

absl::Status Store::Complete(const Family& family) const {
  if (&family != tables_.get() || is_complete_) return absl::OkStatus();
  rocksdb::WriteBatch batch;
  absl::MutexLock lock(&write_mu_);
  return WriteWithHeld(&batch);
}

absl::StatusOr<std::optional<std::string>> Store::Get(
    const Family& family, absl::string_view key) const {
  RETURN_IF_ERROR(Complete(family));
  std::string value;
  const rocksdb::Status status =
      db_->Get(rocksdb::ReadOptions(), family.handle_, ToSlice(key), &value);
  if (status.IsNotFound()) return std::optional<std::string>();
  RETURN_IF_ERROR(ToStatus(status));
  return std::optional<std::string>(std::move(value));
}

std::unique_ptr<Store::Iterator> Store::NewIterator(
    FamilyRef family, absl::string_view upper_bound,
    const Snapshot* snapshot) const {
  return NewIterator(std::move(family), upper_bound, snapshot,
                     /*fill_cache=*/true);
}

std::unique_ptr<Store::Iterator> Store::NewScan(
    FamilyRef family, absl::string_view upper_bound,
    const Snapshot* snapshot) const {
  return NewIterator(std::move(family), upper_bound, snapshot,
                     /*fill_cache=*/false);
}

std::unique_ptr<Store::Iterator> Store::NewIterator(
    FamilyRef family, absl::string_view upper_bound, const Snapshot* snapshot,
    bool fill_cache) const {
  auto bounds = std::make_unique<Iterator::Bounds>();
  bounds->upper = std::string(upper_bound);
  bounds->upper_slice = bounds->upper;
  rocksdb::ReadOptions options;
  options.iterate_upper_bound = &bounds->upper_slice;
  options.fill_cache = fill_cache;
  if (snapshot != nullptr) options.snapshot = snapshot->snapshot_;
  const absl::Status failure =
      snapshot != nullptr ? snapshot->failure_ : Complete(*family);
  std::unique_ptr<rocksdb::Iterator> iterator(
      failure.ok() ? db_->NewIterator(options, family->handle_)
                   : rocksdb::NewErrorIterator(
                         rocksdb::Status::IOError(failure.ToString())));
  return std::unique_ptr<Iterator>(
      new Iterator(std::move(family), std::move(bounds), std::move(iterator)));
}

std::unique_ptr<Store::Snapshot> Store::NewSnapshot() const {
  rocksdb::WriteBatch batch;
  absl::MutexLock lock(&write_mu_);
  return std::make_unique<Snapshot>(db_, WriteWithHeld(&batch));
}

absl::Status Store::FlushWhole(
    const std::vector<rocksdb::ColumnFamilyHandle*>& handles) {
  {
    absl::MutexLock lock(&write_mu_);
    holds_ = false;
  }
  RETURN_IF_ERROR(Complete(*tables_));
  rocksdb::FlushOptions options;
  options.wait = true;
  options.allow_write_stall = true;  // Waiting for less load may wait forever.
  RETURN_IF_ERROR(ToStatus(db_->Flush(options, handles)));
  absl::MutexLock lock(&write_mu_);
  holds_ = true;
  return absl::OkStatus();
}

absl::Status Store::Flush() {
  std::vector<FamilyRef> families = {tables_};
  std::vector<std::string> sealed;
  {
    absl::MutexLock lock(&families_mu_);
    families_mu_.Await(absl::Condition(
        +[](bool* flushing) { return !*flushing; }, &flushing_));
    flushing_ = true;
    flush_ended_.Reset();
    for (const auto& [name, known] : families_) {
      if (known.writes == Writes::kSealedAndFlushed) continue;
      families.push_back(known.family);
      if (known.writes == Writes::kSealed) sealed.push_back(name);
    }
  }
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  for (const FamilyRef& family : families) handles.push_back(family->handle_);
  absl::Status status = FlushWhole(handles);
  // RocksDB may call a flush done that was not, once it has met an error.
  if (status.ok()) status = files_->failure();
  if (status.ok()) files_->RestoreReserve();
  absl::MutexLock lock(&families_mu_);
  for (const std::string& name : sealed) {
    const auto found = families_.find(name);
    if (status.ok() && found != families_.end())
      found->second.writes = Writes::kSealedAndFlushed;
  }
  flushing_ = false;
  flush_ended_.Set();
  return status;
}

bool Store::waits_for_space() const { return files_->waits_for_space(); }
void Store::StopWaiting() {
  if (files_ != nullptr) files_->StopWaiting();
}

absl::Status Store::NoteRead(absl::Status status) const {
  if (absl::IsDataLoss(status)) {
    absl::MutexLock lock(&damage_mu_);
    damage_.Update(status);
  }
  return status;
}

absl::Status Store::damage() const {
  absl::MutexLock lock(&damage_mu_);
  return damage_;
}

uint64_t Store::bytes_on_disk() const {
  uint64_t bytes = 0;
  (void)db_->GetAggregatedIntProperty(
      rocksdb::DB::Properties::kTotalSstFilesSize, &bytes);
  return bytes;
}

uint64_t Store::family_bytes_on_disk(const Family& family) const {
  uint64_t bytes = 0;
  (void)db_->GetIntProperty(
      family.handle_, rocksdb::DB::Properties::kTotalSstFilesSize, &bytes);
  return bytes;
}

}  // namespace trireme
