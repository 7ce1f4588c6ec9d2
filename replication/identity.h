// A node's identity: the small file that says whose disk this is, and whether
// the cluster has been formed (docs/internals/replication.md, "Forming a
// cluster").
#ifndef TRIREME_REPLICATION_IDENTITY_H_
#define TRIREME_REPLICATION_IDENTITY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/base/file_system.h"
#include "storage/base/ids.h"

namespace trireme {

// Another node, as this one knows it.
struct KnownPeer {
  std::string zone;
  std::string address;       // HOST:PORT for other nodes.
  uint32_t cell = 0;         // The first; later ones came to it.
  uint64_t incarnation = 0;  // Of the disk with which it came to a later one.
  // Of an answer: the highest that the answering node has heard from it.
  uint64_t newest_incarnation = 0;
};

struct Identity {
  std::string cluster;
  NodeId node;
  std::string zone;
  std::string address;  // HOST:PORT for other nodes; of one that is to come.
  // Of an answer to one that asks to come: what is in its way; empty: nothing.
  std::string why_not;
  uint32_t cell = 0;
  std::map<NodeId, KnownPeer> peers;
  uint32_t group_count = 0;
  // This disk's: greater each time the node's disk is made anew.
  uint64_t incarnation = 0;

  bool formed = false;
  // This disk replaced one that had been a member: its groups recover from
  // their peers before they vote.
  bool rejoined = false;
  // The node has taken part: from here on its log holds a hard state of every
  // group, and its store was made. What is missing later was lost.
  bool started = false;
  // The backup that the disk was filled from; empty: none. The same on all
  // founders.
  std::string backup;
  // Once formed: the founding members and the incarnations of their disks.
  std::map<NodeId, uint64_t> founders;
  // Why this disk never serves again; empty: it serves.
  std::string retired;
  // The cluster that this one was salvaged from. Its nodes retire when they
  // call.
  std::string replaced_cluster_id;
};

// This node's cell, itself included, ascending.
std::vector<NodeId> CellOf(const Identity& identity);
// How many groups it has taken part in since it was formed: of a later cell the
// meta group alone.
inline uint32_t GroupsSinceFormed(const Identity& identity) {
  return identity.cell == 0 ? identity.group_count : 1;
}

// Another one of each cluster that was formed; the same on all of its nodes.
std::string ClusterIdOf(const Identity& identity);

// Takes over what a new disk learns from a node of the cluster that it rejoins.
// Its incarnation exceeds that of the lost disk, even if its clock is behind.
void AdoptCluster(const Identity& member, Identity* identity);

// Reads `directory`/NODE, or makes a new, unformed identity there.
// `new_incarnation` is the time in Unix microseconds. FailedPrecondition when
// the file belongs to another cluster or node, or was made for another number
// of groups, if any is expected; DataLoss when it cannot be understood.
absl::StatusOr<Identity> LoadIdentity(FileSystem* file_system,
                                      const std::string& directory,
                                      const Identity& expected,
                                      uint64_t new_incarnation);
// The identity that LoadIdentity would return, with the same errors, or none if
// it would make a new one. It writes nothing.
absl::StatusOr<std::optional<Identity>> FindIdentity(
    FileSystem* file_system, const std::string& directory,
    const Identity& expected);
// Reads the file without comparing it. NotFound if there is no such file.
absl::StatusOr<Identity> ReadIdentity(FileSystem* file_system,
                                      const std::string& directory);
// Atomic and durable on return.
absl::Status SaveIdentity(FileSystem* file_system, const std::string& directory,
                          const Identity& identity);

}  // namespace trireme

#endif  // TRIREME_REPLICATION_IDENTITY_H_
