#include "replication/identity.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "google/protobuf/text_format.h"
#include "replication/identity_message.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

constexpr char kFileName[] = "NODE";
constexpr char kNewFileName[] = "NODE.new";

absl::Status CheckExpected(const std::string& path, const Identity& found,
                           const Identity& expected) {
  const auto differs = [&](absl::string_view what, auto is, auto wanted) {
    return absl::FailedPreconditionError(absl::StrCat(
        path, " belongs to ", what, " ", is, ", but the configuration says ",
        wanted, "; use another data directory or correct the configuration"));
  };
  if (found.cluster != expected.cluster) {
    return differs("cluster", found.cluster, expected.cluster);
  }
  if (found.node != expected.node) {
    return differs("node", found.node.value(), expected.node.value());
  }
  if (expected.group_count != 0 && found.group_count != expected.group_count) {
    // The key `groups` does not count the meta group.
    return differs("a cluster that was created with `groups` set to",
                   found.group_count - 1, expected.group_count - 1);
  }
  return absl::OkStatus();
}

}  // namespace

std::vector<NodeId> CellOf(const Identity& identity) {
  std::vector<NodeId> cell = {identity.node};
  for (const auto& [node, peer] : identity.peers) {
    if (peer.cell == identity.cell) cell.push_back(node);
  }
  std::sort(cell.begin(), cell.end());
  return cell;
}

std::string ClusterIdOf(const Identity& identity) {
  return absl::StrJoin(identity.founders, "-",
                       [](std::string* id, const auto& founder) {
                         absl::StrAppend(id, absl::Hex(founder.second));
                       });
}

void AdoptCluster(const Identity& member, Identity* identity) {
  identity->replaced_cluster_id = member.replaced_cluster_id;
  const auto known = member.peers.find(identity->node);
  if (!identity->rejoined || known == member.peers.end()) return;
  identity->incarnation =
      std::max(identity->incarnation, known->second.newest_incarnation + 1);
}

absl::StatusOr<Identity> ReadIdentity(FileSystem* file_system,
                                      const std::string& directory) {
  ASSIGN_OR_RETURN(const std::vector<std::string> names,
                   file_system->ListDirectory(directory));
  if (std::find(names.begin(), names.end(), kFileName) == names.end())
    return absl::NotFoundError(directory +
                               " is not the data directory of a node");
  const std::string path = absl::StrCat(directory, "/", kFileName);
  ASSIGN_OR_RETURN(const std::unique_ptr<File> file,
                   file_system->OpenFile(path));
  ASSIGN_OR_RETURN(const uint64_t size, file->Size());
  ASSIGN_OR_RETURN(const std::string text, file->ReadAt(0, size));
  v1::NodeIdentity proto;
  if (!google::protobuf::TextFormat::ParseFromString(text, &proto)) {
    return absl::DataLossError(
        absl::StrCat(path,
                     " is corrupt; if the other two nodes are healthy, move "
                     "the data directory away and restart: the node then "
                     "rejoins and copies its state from them"));
  }
  return DecodeIdentity(proto);
}

absl::StatusOr<std::optional<Identity>> FindIdentity(
    FileSystem* file_system, const std::string& directory,
    const Identity& expected) {
  const absl::StatusOr<Identity> identity =
      ReadIdentity(file_system, directory);
  if (absl::IsNotFound(identity.status())) return std::nullopt;
  RETURN_IF_ERROR(identity.status());
  const absl::Status fits = CheckExpected(
      absl::StrCat(directory, "/", kFileName), *identity, expected);
  if (fits.ok()) return *identity;
  // One that was never part of anything may have been told wrongly.
  if (identity->formed || identity->started || !identity->backup.empty())
    return fits;
  return std::nullopt;
}

absl::StatusOr<Identity> LoadIdentity(FileSystem* file_system,
                                      const std::string& directory,
                                      const Identity& expected,
                                      uint64_t new_incarnation) {
  RETURN_IF_ERROR(file_system->CreateDirectory(directory));
  ASSIGN_OR_RETURN(const std::optional<Identity> found,
                   FindIdentity(file_system, directory, expected));
  if (found.has_value()) return *found;
  Identity fresh = expected;
  fresh.incarnation = new_incarnation;
  RETURN_IF_ERROR(SaveIdentity(file_system, directory, fresh));
  return fresh;
}

absl::Status SaveIdentity(FileSystem* file_system, const std::string& directory,
                          const Identity& identity) {
  std::string text;
  (void)google::protobuf::TextFormat::PrintToString(EncodeIdentity(identity),
                                                    &text);
  const std::string path = absl::StrCat(directory, "/", kNewFileName);
  ASSIGN_OR_RETURN(const std::vector<std::string> names,
                   file_system->ListDirectory(directory));
  if (std::find(names.begin(), names.end(), kNewFileName) != names.end()) {
    RETURN_IF_ERROR(file_system->RemoveFile(path));
  }
  ASSIGN_OR_RETURN(const std::unique_ptr<File> file,
                   file_system->CreateFile(path, text.size()));
  const absl::string_view piece = text;
  RETURN_IF_ERROR(file->WriteAt(0, {&piece, 1}));
  RETURN_IF_ERROR(file->Sync());
  return file_system->RenameFile(path, absl::StrCat(directory, "/", kFileName));
}

}  // namespace trireme
