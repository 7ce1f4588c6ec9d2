// AgingStream is one stream of the simulation of years: what has been put to
// it, which of that must be readable now, and how much disk it may take.
#ifndef TRIREME_TESTS_SIM_NODE_AGING_STREAM_H_
#define TRIREME_TESTS_SIM_NODE_AGING_STREAM_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "tests/sim/node/scene.h"

namespace trireme::sim {

// All methods that take an actor block it until they have succeeded.
class AgingStream {
 public:
  // Creates the stream.
  AgingStream(Scene* scene, Scene::Actor& actor, const std::string& name,
              int32_t shards);

  StreamLedger& ledger() const { return *ledger_; }
  // Each of its records begins with this.
  const std::string& marker() const { return marker_; }

  void Encrypt(Scene::Actor& actor);
  // Its records share a text, which changes now and then. Before the first put.
  void UseSharedText() { shares_text_ = true; }
  void SetRetention(Scene::Actor& actor, absl::Duration period);
  void LimitSize(Scene::Actor& actor, uint64_t bytes);
  void Trim(Scene::Actor& actor, absl::Duration age);
  // One attempt, which may write only some of the records.
  absl::Status TryPut(size_t count, size_t bytes);
  void Put(Scene::Actor& actor, size_t count, size_t bytes);
  // Restores a new backup of it under that name, and verifies the copy.
  AgingStream Copy(Scene::Actor& actor, const std::string& name) const;

  // Reads all shards, and compares the records with those that were put.
  void Verify(Scene::Actor& actor);
  // The outcome of one attempt to read all shards.
  absl::Status TryRead();
  // By the formula of docs/operate/sizing.md, for records up to that age.
  uint64_t PlannedBytes(absl::Duration age) const;

 private:
  struct Record {
    absl::Time arrived;
    size_t bytes = 0;
  };

  absl::Time Now() const;
  absl::Time Horizon() const;
  std::string DataOf(uint64_t number, size_t bytes) const;
  void Update(Scene::Actor& actor, UpdateRetentionRequest request);
  absl::StatusOr<StreamPtr> ReadShards(std::set<uint64_t>* numbers);
  absl::Status ReadShard(ShardIndex shard, std::set<uint64_t>* numbers);
  void CheckSizeLimit(const Stream& stream, const std::set<uint64_t>& numbers);

  Scene* scene_;
  StreamLedger* ledger_;
  std::string marker_;
  bool is_encrypted_ = false;
  bool shares_text_ = false;
  absl::Duration retention_ = absl::Hours(24);
  absl::Time trimmed_before_ = absl::UnixEpoch();
  uint64_t next_number_ = 0;
  std::map<uint64_t, Record> acknowledged_;  // By number.
};

// Repeats `attempt` on random nodes until it succeeds.
void Repeat(Scene& scene, Scene::Actor& actor,
            absl::FunctionRef<absl::Status(int node)> attempt);

}  // namespace trireme::sim

#endif  // TRIREME_TESTS_SIM_NODE_AGING_STREAM_H_
