// BenchReaders subscribes to the shards of a stream, and reports each record to
// the tally. Owned by the main thread.
#ifndef TRIREME_CLIENT_CLI_BENCH_BENCH_READERS_H_
#define TRIREME_CLIENT_CLI_BENCH_BENCH_READERS_H_

#include <list>
#include <set>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "client/cli/bench/bench_tally.h"
#include "client/subscriber.h"

namespace trireme::cli {

class BenchReaders {
 public:
  // The references must outlive this.
  BenchReaders(client::Client& client, std::string stream, BenchTally& tally);

  void Follow(const std::string& shard, const v1::StartingPosition& from);
  // Subscribes to the shards that reshards have created since the last call.
  void FollowChildren();
  // Whether every subscription has had its first event, which fixes its
  // starting position.
  bool are_ready() const;

 private:
  void OnEvent(const std::string& shard, const v1::SubscribeToShardEvent& event,
               const client::RecordViews& records);

  // Set at construction.
  client::Client& client_;
  const std::string stream_;
  BenchTally& tally_;

  mutable absl::Mutex mu_;
  std::set<std::string> starting_ ABSL_GUARDED_BY(mu_);
  std::vector<std::string> children_ ABSL_GUARDED_BY(mu_);

  // Owned by the main thread.
  std::set<std::string> followed_;
  std::list<client::Subscriber> subscribers_;
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_BENCH_BENCH_READERS_H_
