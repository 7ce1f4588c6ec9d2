#include "storage/backup/backup_index.h"

#include <algorithm>

#include "absl/random/random.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "nlohmann/json.hpp"
#include "storage/base/ids.h"

namespace trireme {
namespace {

using Json = nlohmann::json;

constexpr int kOldestFormat = 1;  // Of release 0.2.
constexpr int kFormat = 2;
// Release 0.4 would ignore holes, and prune their fills.
constexpr int kFormatWithHoles = 3;
constexpr char kTimeFormat[] = "%Y%m%dT%H%M%E3SZ";
constexpr size_t kRandomDigits = 8;
constexpr char kName[] = "backup.json";

// Reads members of an object; what is not there, or is of another type, makes
// it fail.
class Members {
 public:
  explicit Members(const Json& object) : object_(object) {}

  std::string Text(const char* name) {
    const Json& value = Find(name);
    if (value.is_string()) return value.get<std::string>();
    ok_ = false;
    return "";
  }
  std::string Bytes(const char* name) {
    std::string bytes;
    ok_ = absl::Base64Unescape(Text(name), &bytes) && ok_;
    return bytes;
  }
  template <typename Number>
  Number Count(const char* name) {
    const Json& value = Find(name);
    if (value.is_number_integer()) return value.get<Number>();
    ok_ = false;
    return 0;
  }
  const Json& List(const char* name) {
    const Json& value = Find(name);
    ok_ = ok_ && value.is_array();
    return value;
  }

  bool Has(const char* name) const { return !Find(name).is_null(); }

  bool ok() const { return ok_; }

  const Json& Find(const char* name) const {
    static const Json* const kNone = new Json();
    if (!object_.is_object()) return *kNone;
    const auto found = object_.find(name);
    return found == object_.end() ? *kNone : *found;
  }

 private:
  const Json& object_;
  bool ok_ = true;
};

// A part of an object's name, which cannot leave the backup's place.
bool IsPlainName(absl::string_view name) {
  return !name.empty() && name != "." && name != ".." &&
         name.find('/') == absl::string_view::npos &&
         name.find('\0') == absl::string_view::npos;
}

bool ReadGap(const Json& json, LogGap* gap) {
  Members members(json);
  *gap = {{StreamId(members.Count<uint32_t>("stream")),
           ShardIndex(members.Count<uint32_t>("log"))},
          members.Count<Counter>("from"),
          members.Count<int64_t>("since_ms"),
          members.Count<int64_t>("until_ms"),
          members.Find("at_end") == true};
  return members.ok();
}

bool ReadHole(const Json& json, LogHole* hole) {
  Members members(json);
  *hole = {{StreamId(members.Count<uint32_t>("stream")),
            ShardIndex(members.Count<uint32_t>("log"))},
           members.Count<Counter>("from"),
           members.Count<Counter>("until"),
           members.Count<int64_t>("first_ms"),
           members.Count<int64_t>("last_ms"),
           members.Count<uint32_t>("object_count"),
           members.Text("first_object")};
  return members.ok();
}

bool ReadPartWithoutFills(const Json& json, BackupPart* part) {
  Members members(json);
  part->file = members.Text("file");
  part->bytes = members.Count<uint64_t>("bytes");
  part->sha256 = members.Text("sha256");
  part->index = members.Count<uint64_t>("index");
  part->term = members.Count<uint64_t>("term");
  part->stamp_ms = members.Count<int64_t>("stamp_ms");
  part->held = members.Bytes("held");
  if (members.Has("group")) part->group = members.Count<uint32_t>("group");
  if (members.Has("directory")) part->directory = members.Text("directory");
  for (const Json& gap : members.Find("gaps")) {
    if (!ReadGap(gap, &part->gaps.emplace_back())) return false;
  }
  for (const Json& hole : members.Find("holes")) {
    if (!ReadHole(hole, &part->holes.emplace_back())) return false;
  }
  return members.ok() && IsPlainName(part->file) &&
         (part->directory.empty() || IsPlainName(part->directory)) &&
         part->group < kGroupCountMax;
}

bool ReadPart(const Json& json, BackupPart* part) {
  const Members members(json);
  for (const Json& one : members.Find("fills")) {
    BackupPart& fill = part->fills.emplace_back();
    if (!ReadPartWithoutFills(one, &fill) ||
        !ReadHole(Members(one).Find("filled"), &fill.filled.emplace()))
      return false;
  }
  return ReadPartWithoutFills(json, part);
}

bool ReadParts(Members& members, const char* name,
               std::vector<BackupPart>* parts) {
  if (!members.Has(name)) return true;
  for (const Json& part : members.List(name)) {
    if (!ReadPart(part, &parts->emplace_back())) return false;
  }
  return members.ok();
}

bool ReadRun(const Json& json, BackupRun* run) {
  Members members(json);
  run->name = members.Text("name");
  run->is_salvaged = members.Find("salvaged") == true;
  if (!ReadParts(members, "groups", &run->groups) ||
      !ReadParts(members, "resumed", &run->resumed) ||
      !ReadParts(members, "journals", &run->journals) ||
      (members.Has("meta_after") &&
       !ReadPart(members.Find("meta_after"), &run->meta_after.emplace())))
    return false;
  for (size_t i = 0; i < run->groups.size(); ++i)
    run->groups[i].group = static_cast<uint32_t>(i);
  return members.ok() && IsPlainName(run->name) && !run->groups.empty() &&
         run->groups.size() <= kGroupCountMax;
}

Json JsonOf(const LogHole& hole) {
  return {{"stream", hole.log.stream.value()},
          {"log", hole.log.shard.value()},
          {"from", hole.from},
          {"until", hole.until},
          {"first_ms", hole.first_ms},
          {"last_ms", hole.last_ms},
          {"object_count", hole.object_count},
          {"first_object", hole.first_object}};
}

Json JsonOf(const BackupPart& part) {
  Json json = {
      {"file", part.file},         {"group", part.group},
      {"bytes", part.bytes},       {"sha256", part.sha256},
      {"index", part.index},       {"term", part.term},
      {"stamp_ms", part.stamp_ms}, {"held", absl::Base64Escape(part.held)}};
  if (!part.directory.empty()) json["directory"] = part.directory;
  for (const LogGap& gap : part.gaps) {
    json["gaps"].push_back({{"stream", gap.log.stream.value()},
                            {"log", gap.log.shard.value()},
                            {"from", gap.from},
                            {"since_ms", gap.since_ms},
                            {"until_ms", gap.until_ms},
                            {"at_end", gap.is_at_end}});
  }
  for (const LogHole& hole : part.holes) json["holes"].push_back(JsonOf(hole));
  for (const BackupPart& fill : part.fills)
    json["fills"].push_back(JsonOf(fill));
  if (part.filled.has_value()) json["filled"] = JsonOf(*part.filled);
  return json;
}

Json JsonOf(const std::vector<BackupPart>& parts) {
  Json json = Json::array();
  for (const BackupPart& part : parts) json.push_back(JsonOf(part));
  return json;
}

Json JsonOf(const BackupRun& run) {
  Json json = {{"name", run.name},
               {"groups", JsonOf(run.groups)},
               {"resumed", JsonOf(run.resumed)},
               {"journals", JsonOf(run.journals)},
               {"salvaged", run.is_salvaged}};
  if (run.meta_after.has_value()) json["meta_after"] = JsonOf(*run.meta_after);
  return json;
}

std::string TextOf(const Json& json) {
  return json.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
}

}  // namespace

std::string BackupRun::NewName(absl::Time now) {
  return absl::StrCat(
      absl::FormatTime(kTimeFormat, now, absl::UTCTimeZone()), "-",
      absl::Hex(absl::Uniform<uint32_t>(absl::BitGen()), absl::kZeroPad8));
}

std::optional<absl::Time> BackupRun::StartOf(absl::string_view name) {
  // "20261123T170000.000Z-0123abcd". ParseTime would read too many digits as
  // the year.
  constexpr size_t kTimeCharacters = 20;
  if (name.size() != kTimeCharacters + 1 + kRandomDigits ||
      name[kTimeCharacters] != '-' ||
      !std::all_of(name.end() - kRandomDigits, name.end(),
                   absl::ascii_isxdigit))
    return std::nullopt;
  absl::Time time;
  std::string error;
  if (!absl::ParseTime("%Y %m%dT%H%M%E3SZ",
                       absl::StrCat(name.substr(0, 4), " ",
                                    name.substr(4, kTimeCharacters - 4)),
                       &time, &error))
    return std::nullopt;
  return time;
}

std::string BackupRun::NameOf(const BackupPart& part) const {
  return absl::StrCat(part.directory.empty() ? name : part.directory, "/",
                      part.file);
}

uint64_t BackupRun::bytes() const {
  uint64_t sum = 0;
  for (const BackupPart* part : AllParts()) sum += part->bytes;
  return sum;
}

absl::Time BackupRun::started() const {
  return StartOf(name).value_or(newest_stamp());
}

absl::Time BackupRun::newest_stamp() const {
  int64_t newest_ms = 0;
  for (const BackupPart* part : AllParts())
    newest_ms = std::max(newest_ms, part->stamp_ms);
  return absl::FromUnixMillis(newest_ms);
}

std::vector<const BackupPart*> BackupRun::AllParts() const {
  std::vector<const BackupPart*> all;
  for (const std::vector<BackupPart>* parts : {&journals, &resumed, &groups}) {
    for (const BackupPart& part : *parts) {
      all.push_back(&part);
      for (const BackupPart& fill : part.fills) all.push_back(&fill);
    }
  }
  if (meta_after.has_value()) all.push_back(&*meta_after);
  return all;
}

std::vector<const BackupPart*> BackupRun::PartsOf(uint32_t group) const {
  std::vector<const BackupPart*> parts;
  for (const BackupPart& part : resumed) {
    if (part.group == group) parts.push_back(&part);
  }
  if (group < groups.size()) parts.push_back(&groups[group]);
  return parts;
}

absl::StatusOr<BackupProgress> BackupProgress::Parse(absl::string_view text) {
  const Json json = Json::parse(text, nullptr, /*allow_exceptions=*/false);
  Members members(json);
  BackupProgress progress;
  progress.basis = members.Text("basis");
  if (!ReadParts(members, "parts", &progress.parts) || !members.ok())
    return absl::DataLossError("the backup's progress file is corrupt");
  return progress;
}

std::string BackupProgress::Text() const {
  return TextOf({{"basis", basis}, {"parts", JsonOf(parts)}});
}

absl::StatusOr<BackupIndex> BackupIndex::Read(ObjectStore& store) {
  const absl::StatusOr<SmallObject> object = store.Get(kName);
  if (!object.ok()) return object.status();
  if (object->version.empty()) return BackupIndex();
  absl::StatusOr<BackupIndex> index = Parse(object->bytes);
  if (index.ok()) {
    index->version = object->version;
    return index;
  }
  return absl::Status(
      index.status().code(),
      absl::StrCat(store.PathOf(kName), " ", index.status().message()));
}

absl::StatusOr<BackupIndex> BackupIndex::Parse(absl::string_view text) {
  const Json json = Json::parse(text, nullptr, /*allow_exceptions=*/false);
  const int format = Members(json).Count<int>("format");
  if (format < kOldestFormat || format > kFormatWithHoles) {
    return absl::InvalidArgumentError(
        "is not a backup index that this version can read");
  }
  Members members(json);
  BackupIndex index;
  const Json& runs = members.List("runs");
  bool is_whole = members.ok();
  // One without runs may be nobody's yet.
  if (is_whole && !runs.empty()) {
    index.cluster = members.Text("cluster");
    index.cluster_id = members.Text("cluster_id");
    if (members.Has("prune_id")) index.prune_id = members.Text("prune_id");
    is_whole = members.ok();
    for (const Json& run : runs) {
      const size_t groups =
          index.runs.empty() ? 0 : index.runs.back().groups.size();
      is_whole = is_whole && ReadRun(run, &index.runs.emplace_back()) &&
                 index.runs.back().groups.size() >= groups;
    }
  }
  if (!is_whole) return absl::DataLossError("is corrupt");
  return index;
}

std::string BackupIndex::Text() const {
  Json json = {{"format", kFormat},
               {"cluster", cluster},
               {"cluster_id", cluster_id},
               {"runs", Json::array()}};
  if (!prune_id.empty()) json["prune_id"] = prune_id;
  for (const BackupRun& run : runs) {
    json["runs"].push_back(JsonOf(run));
    for (const BackupPart* part : run.AllParts()) {
      if (!part->holes.empty() || !part->fills.empty())
        json["format"] = kFormatWithHoles;
    }
  }
  return TextOf(json);
}

absl::Status BackupIndex::Write(ObjectStore& store) const {
  return store.Replace(kName, version, Text());
}

absl::StatusOr<OpenedBackup> OpenBackup(const std::string& place) {
  absl::StatusOr<std::unique_ptr<ObjectStore>> store = ObjectStore::Open(place);
  if (!store.ok()) return store.status();
  absl::StatusOr<BackupIndex> index = BackupIndex::Read(**store);
  if (!index.ok()) return index.status();
  if (index->runs.empty()) {
    return absl::NotFoundError(absl::StrCat("there is no backup in ", place));
  }
  return OpenedBackup{*std::move(store), *std::move(index)};
}

}  // namespace trireme
