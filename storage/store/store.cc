#include "storage/store/store.h"

#include <fcntl.h>
#include <rocksdb/db.h>
#include <rocksdb/listener.h>
#include <rocksdb/options.h>
#include <rocksdb/write_batch.h>
#include <unistd.h>

#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "proto/common/check.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/store/options_files.h"
#include "storage/store/rocksdb_options.h"
#include "storage/store/rocksdb_status.h"
#include "storage/store/slices.h"
#include "storage/store/store_files.h"
#include "storage/store/store_writer.h"

namespace trireme {
namespace {

absl::Status Damaged(const std::string& directory, absl::string_view what) {
  return absl::DataLossError(absl::StrCat(
      "the store in ", directory, " is corrupt: ", what,
      "; if the other two nodes are healthy, move the directory away and "
      "restart: the node then copies its state from them"));
}

// What RocksDB adds to a key and its value, about.
constexpr size_t kRowBytes = 8;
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

bool IsTables(const Store::Family& family) {
  return family.name() == rocksdb::kDefaultColumnFamilyName;
}

bool MayBeHeld(const Store::Family& family, absl::string_view key) {
  return IsTables(family) && HeldRows::Takes(key);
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
  if (!error && std::filesystem::exists(directory + "/CURRENT", error))
    return absl::OkStatus();
  if (error) {
    return absl::InternalError(absl::StrCat("cannot create or open ", directory,
                                            ": ", error.message()));
  }
  for (const auto& file :
       std::filesystem::directory_iterator(directory, error)) {
    const std::string name = file.path().filename().string();
    // RocksDB writes this manifest before CURRENT, and replaces it before it
    // stores anything. It is all that a crash during the first start leaves.
    if (name == "MANIFEST-000001") continue;
    if (absl::EndsWith(name, ".sst") || absl::StartsWith(name, "MANIFEST-"))
      return Damaged(directory,
                     absl::StrCat("the file CURRENT is missing, although ",
                                  name, " exists"));
  }
  if (error) {
    return absl::InternalError(
        absl::StrCat("cannot list ", directory, ": ", error.message()));
  }
  return absl::OkStatus();
}

}  // namespace

// --- Family, Batch, Snapshot, Hurry ---

Store::Family::Family(std::shared_ptr<rocksdb::DB> db,
                      rocksdb::ColumnFamilyHandle* handle, std::string name)
    : db_(std::move(db)), handle_(handle), name_(std::move(name)) {}

Store::Family::~Family() {
  // Fails only for the default family, whose handle is the database's.
  (void)db_->DestroyColumnFamilyHandle(handle_);
}

Store::Batch::Batch() : changes_(std::make_unique<StoreChanges>()) {}
Store::Batch::~Batch() = default;

void Store::Batch::Put(const Family& family, absl::string_view key,
                       absl::string_view value) {
  bytes_ += kRowBytes + key.size() + value.size();
  if (MayBeHeld(family, key))
    return changes_->rows.push_back({Key(key), std::string(value)});
  changes_->others_have_tables |= IsTables(family);
  const rocksdb::Status status =
      changes_->others.Put(family.handle_, ToSlice(key), ToSlice(value));
  CHECK(status.ok(), status.ToString());
}

void Store::Batch::PutNew(const Family& family, absl::string_view key,
                          std::string value) {
  if (!MayBeHeld(family, key)) return Put(family, key, value);
  bytes_ += kRowBytes + key.size() + value.size();
  changes_->rows.push_back({Key(key), std::move(value), /*is_new=*/true});
}

void Store::Batch::PutBlock(const Family& family, HeldBlocks::Block block) {
  CHECK(!IsTables(family), "a block among the tables");
  bytes_ += kRowBytes + block.bytes();
  changes_->blocks.Add(family.handle_, std::move(block));
}

void Store::Batch::Delete(const Family& family, absl::string_view key) {
  bytes_ += kRowBytes + key.size();
  if (MayBeHeld(family, key))
    return changes_->rows.push_back({Key(key), std::nullopt});
  changes_->others_have_tables |= IsTables(family);
  const rocksdb::Status status =
      changes_->others.Delete(family.handle_, ToSlice(key));
  CHECK(status.ok(), status.ToString());
}

void Store::Batch::MarkSelfContained() { changes_->is_self_contained = true; }

void Store::Batch::Clear() {
  changes_->is_self_contained = false;
  changes_->rows.clear();
  changes_->blocks.Clear();
  changes_->others.Clear();
  changes_->others_have_tables = false;
  bytes_ = 0;
}

Store::Snapshot::Snapshot(std::shared_ptr<rocksdb::DB> db, absl::Status failure)
    : db_(std::move(db)),
      snapshot_(db_->GetSnapshot()),
      failure_(std::move(failure)) {}

Store::Snapshot::~Snapshot() { db_->ReleaseSnapshot(snapshot_); }

Store::Hurry::Hurry(Store& store) : files_(*store.files_) {
  files_.BeginHurry();
}
Store::Hurry::~Hurry() { files_.EndHurry(); }

// --- Store ---

// Tells the writer when a flush that we have asked for has its memtables.
class Store::FlushWatch : public rocksdb::EventListener {
 public:
  // Null: nobody is told any more.
  void Tell(StoreWriter* writer) {
    absl::MutexLock lock(&mu_);
    writer_ = writer;
  }
  void OnFlushBegin(rocksdb::DB*, const rocksdb::FlushJobInfo& flush) override {
    if (flush.flush_reason != rocksdb::FlushReason::kManualFlush) return;
    absl::MutexLock lock(&mu_);
    if (writer_ != nullptr) std::exchange(writer_, nullptr)->OnMemtablesTaken();
  }

 private:
  absl::Mutex mu_;
  StoreWriter* writer_ ABSL_GUARDED_BY(mu_) = nullptr;
};

Store::Store(std::string directory) : directory_(std::move(directory)) {}
Store::~Store() { StopWaiting(); }

absl::StatusOr<std::unique_ptr<Store>> Store::Open(
    const std::string& directory, const StoreOptions& options) {
  if (options.file_system == nullptr)
    RETURN_IF_ERROR(CheckNothingIsOrphaned(directory));
  std::unique_ptr<Store> store(new Store(directory));
  RETURN_IF_ERROR(store->OpenDatabase(options));
  store->files_->OpeningEnds();
  store->files_->RestoreReserve();
  return store;
}

absl::Status Store::OpenDatabase(const StoreOptions& options) {
  write_buffer_bytes_ = options.write_buffer_bytes;
  compresses_ = options.compresses;
  cache_bytes_ = options.cache_bytes;
  table_factory_ = MakeTableFactory(options);
  filters_ = std::make_shared<DeadBlockFilters>();
  files_ = std::make_shared<StoreFiles>(
      directory_, options.folder_limit, options.stop_opening,
      options.file_system, options.reserves_space);
  std::shared_ptr<rocksdb::Env> env =
      rocksdb::NewCompositeEnv(WithoutOptionsFiles(files_));
  rocksdb::DBOptions db_options =
      DatabaseOptions(env.get(), options.file_system == nullptr &&
                                     CanWriteDirectly(directory_));
  // What a compaction may come to write is not taken ahead of it.
  db_options.allow_fallocate =
      options.reserves_space && options.folder_limit == nullptr;
  db_options.paranoid_checks = !options.opens_corrupt_files;
  flush_watch_ = std::make_shared<FlushWatch>();
  db_options.listeners.push_back(flush_watch_);
  std::vector<std::string> names = {rocksdb::kDefaultColumnFamilyName};
  rocksdb::Status status;
  if (env->FileExists(directory_ + "/CURRENT").ok())
    status = rocksdb::DB::ListColumnFamilies(db_options, directory_, &names);

  std::vector<rocksdb::ColumnFamilyDescriptor> descriptors;
  for (const std::string& name : names) {
    descriptors.emplace_back(
        name, FamilyOptions(name, write_buffer_bytes_, compresses_,
                            table_factory_, filters_));
  }
  std::vector<rocksdb::ColumnFamilyHandle*> handles;
  std::unique_ptr<rocksdb::DB> db;
  if (status.ok())
    status = OpenRocksDb(db_options, directory_, descriptors, &handles, &db);
  if (status.IsCorruption() || status.IsPathNotFound() || status.IsNotFound() ||
      status.IsInvalidArgument())
    return Damaged(directory_, status.ToString());
  if (!status.ok()) {
    return absl::InternalError(absl::StrCat(
        "cannot open the store in ", directory_, ": ", status.ToString()));
  }
  // Families that readers hold keep the database, and it what it lives on.
  db_ = std::shared_ptr<rocksdb::DB>(
      db.release(),
      [env = std::move(env)](rocksdb::DB* closed) { delete closed; });
  writer_ = std::make_unique<StoreWriter>(db_.get(), write_buffer_bytes_,
                                          compresses_);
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
  const Hurry hurry(*this);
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
    return MakeError(
        ErrorReason::kDiskFull,
        absl::StrCat("a flush of ", directory_, " is waiting for disk space"));
  }
  if (!files_->HasSpaceToSpare()) return NoSpaceTo("make", directory_);
  rocksdb::ColumnFamilyHandle* handle = nullptr;
  const rocksdb::Status status = db_->CreateColumnFamily(
      FamilyOptions(name, write_buffer_bytes_, compresses_, table_factory_,
                    filters_),
      name, &handle);
  RETURN_IF_ERROR(ToStatus(IgnoreRefusedOptions(status)));
  auto family = std::make_shared<const Family>(db_, handle, name);
  families_[name] = {family};
  return family;
}

void Store::Seal(const Family& family, bool is_flushed) {
  absl::MutexLock lock(&families_mu_);
  const auto found = families_.find(family.name());
  if (found != families_.end() && found->second.writes == Writes::kOpen)
    found->second.writes =
        is_flushed ? Writes::kSealedAndFlushed : Writes::kSealed;
}

bool Store::IsFinal(const Family& family) const {
  absl::MutexLock lock(&families_mu_);
  const auto found = families_.find(family.name());
  return found != families_.end() &&
         found->second.writes == Writes::kSealedAndFlushed;
}

absl::Status Store::DropFamily(const FamilyRef& family) {
  RETURN_IF_ERROR(Complete(*family));
  absl::MutexLock lock(&families_mu_);
  AwaitFlush();  // One that waits for space may get it from us.
  RETURN_IF_ERROR(
      ToStatus(IgnoreRefusedOptions(db_->DropColumnFamily(family->handle_))));
  families_.erase(family->name());
  return absl::OkStatus();
}

absl::Status Store::Write(Batch* batch) {
  RETURN_IF_ERROR(files_->failure());
  files_->NoteArrived(batch->bytes());
  return ToStatus(writer_->Write(*batch->changes_));
}

bool Store::BlocksAreDue() const { return writer_->BlocksAreDue(); }
absl::Status Store::WriteBlocks() { return ToStatus(writer_->CopyBlocks()); }

absl::Status Store::Complete(const Family& family) const {
  return ToStatus(IsTables(family) ? writer_->HandOverAll()
                                   : writer_->HandOverBlocks());
}

std::unique_ptr<Store::Snapshot> Store::NewSnapshot() const {
  std::unique_ptr<Snapshot> snapshot;
  writer_->WithAll([&](const rocksdb::Status& written) {
    snapshot = std::make_unique<Snapshot>(db_, ToStatus(written));
  });
  return snapshot;
}

absl::Status Store::ChooseCompression(const std::vector<FamilyRef>& families) {
  const FlushCompression::Estimate estimate =
      writer_->compression().TakeEstimate();
  // Changing an option writes to the manifest.
  if (!compresses_ || !files_->HasSpaceToSpare()) return absl::OkStatus();
  files_->ExpectCompression(estimate.ratio);
  for (const FamilyRef& family : families) {
    RETURN_IF_ERROR(ToStatus(
        SetFlushCompression(*db_, family->handle_, estimate.is_worthwhile)));
  }
  return absl::OkStatus();
}

absl::Status Store::FlushWhole(
    const std::vector<rocksdb::ColumnFamilyHandle*>& handles) {
  RETURN_IF_ERROR(ToStatus(writer_->BeforeFlush()));
  rocksdb::FlushOptions options;
  options.wait = true;
  options.allow_write_stall = true;  // Waiting for less load may wait forever.
  flush_watch_->Tell(writer_.get());
  const rocksdb::Status flushed = db_->Flush(options, handles);
  flush_watch_->Tell(nullptr);
  if (flushed.ok()) writer_->OnMemtablesTaken();
  return ToStatus(flushed);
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
  absl::Status status = ChooseCompression(families);
  if (status.ok()) status = FlushWhole(handles);
  // RocksDB may call a flush done that was not, once it has met an error.
  if (status.ok()) status = files_->failure();
  if (status.ok()) {
    files_->RestoreReserve();
    has_flushed_ = true;
  }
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

absl::StatusOr<BlockSizes> Store::FlushedBlockSizes(
    const Family& family, const BlockSizes::Horizons& horizons) const {
  rocksdb::TablePropertiesCollection files;
  RETURN_IF_ERROR(
      ToStatus(db_->GetPropertiesOfAllTables(family.handle_, &files)));
  BlockSizes sizes;
  for (const auto& [path, file] : files)
    sizes.AddFile(file->user_collected_properties,
                  file->data_size + file->index_size, horizons);
  return sizes;
}

uint64_t Store::FamilyVersion(const Family& family) const {
  uint64_t version = 0;
  (void)db_->GetIntProperty(family.handle_,
                            rocksdb::DB::Properties::kCurrentSuperVersionNumber,
                            &version);
  return version;
}

uint64_t Store::family_bytes_on_disk(const Family& family) const {
  uint64_t bytes = 0;
  (void)db_->GetIntProperty(
      family.handle_, rocksdb::DB::Properties::kTotalSstFilesSize, &bytes);
  return bytes;
}

}  // namespace trireme
