// ConsumeSession is one Consume call (proto/trireme/v1/consume.proto). It takes
// the client's messages, and sends one of its own at a time: those about leases
// first, and then the batches of the shards in turns.
//
// Shared by its sink's owner and its own tasks. Any thread may call the public
// methods, and the work runs in the call's strand. Nothing survives a crash:
// the client opens a new call with its positions.
#ifndef TRIREME_SERVER_STREAMS_CONSUMING_CONSUME_SESSION_H_
#define TRIREME_SERVER_STREAMS_CONSUMING_CONSUME_SESSION_H_

#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "server/streams/consuming/batch_feeds.h"
#include "server/streams/consuming/consume_scope.h"
#include "server/streams/consuming/read_goal.h"
#include "server/streams/consuming/shard_source.h"

namespace trireme {

// The transport of a call. It must outlive the call of Finish, and no method
// blocks.
class ConsumeSink {
 public:
  virtual ~ConsumeSink() = default;
  // The session gets a result for each of these two before it calls it again.
  virtual void Read() = 0;
  // `records` belong to the response's batch.
  virtual void Write(v1::ConsumeResponse response, RecordRun records) = 0;
  // The last call that the sink gets. No write is in progress.
  virtual void Finish(absl::Status status) = 0;
  // Cancels the call, so that the write in progress fails.
  virtual void Abandon() = 0;
};

class ConsumeSession : public std::enable_shared_from_this<ConsumeSession> {
 public:
  static std::shared_ptr<ConsumeSession> For(const ConsumeParts& parts,
                                             Caller caller, ConsumeSink* sink);
  ConsumeSession(const ConsumeParts& parts, Caller caller, ConsumeSink* sink)
      : parts_(parts), caller_(std::move(caller)), sink_(sink) {}

  void Begin();
  void OnRequest(ConsumeRequestPtr request);
  // The client has closed its side of the call.
  void OnRequestsEnd();
  void OnWritten(bool ok);
  // Ends the call with `status`.
  void Stop(absl::Status status);

 private:
  void Post(absl::AnyInvocable<void()> job);
  absl::Status HandleRequest(const ConsumeRequestPtr& request);
  // Handles `waiting_`, unless the node has no memory for its outputs yet.
  absl::Status TakeProgress();
  Task<absl::Status> Open(int64_t clock_ms);
  Task<absl::Status> Probe();
  void Tick();
  void End(absl::Status status);
  // Does what the latest jobs have made possible.
  void Advance();
  void CheckGoals();
  void SendNext();

  // Set at construction.
  const ConsumeParts parts_;
  const Caller caller_;
  std::shared_ptr<Strand> strand_;

  // Owned by the strand.
  ConsumeSink* sink_;                    // Null once finished.
  std::shared_ptr<ConsumeScope> scope_;  // Null until the client has opened.
  std::shared_ptr<BatchFeeds> feeds_;
  std::shared_ptr<ShardSource> source_;
  std::optional<ReadGoal> end_goal_;
  std::optional<ReadGoal> probe_goal_;
  // The client's newest message, until it is handled. No other is read before.
  ConsumeRequestPtr waiting_;
  uint64_t progress_number_ = 0;
  uint64_t probe_number_ = 0;  // Of the newest question.
  bool is_leaving_ = false;
  bool is_probing_ = false;
  bool is_open_ = false;
  bool is_writing_ = false;
  bool is_broken_ = false;  // Nothing more can be sent.
  absl::Duration heard_at_;
  absl::Duration written_at_;
  absl::Duration ticked_feeds_at_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_STREAMS_CONSUMING_CONSUME_SESSION_H_
