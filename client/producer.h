// Writes many records fast: gathers them into requests on a few
// PutRecordsStream calls ("lanes") and tells the outcome of each record once.
//
// Lanes. All records take the same lanes, to one node, which leads some of the
// stream's replication groups and forwards the rest: for the cluster few
// requests for many groups are much less work than some for each. When so much
// is put that several requests are under way all the time, each node that leads
// groups gets lanes of its own. Calls move with the leader once everything sent
// to the old one is answered. Which group a record belongs to is learned when
// none is under way; when it is due, Put waits
// for that moment, and all others who call it too: a second at most, or, with
// aggregation, after a reshard until what is under way is answered. As long as
// nobody tells, the lanes go to any node.
//
// Order. All records of a partition key take the same lane, and a lane sends
// the records of a shard in the order of Put. After a failure it sends nothing
// new until all that was sent is answered, and then the failed records first.
// With ProducerOptions::ordered, each batch names the record that must precede
// it, and the shard rejects what would overtake a failed one. If a record fails
// for good, the later ones are written without it.
//
// Duplicates. When a call breaks, or the server answers InternalFailure,
// nobody knows if the record was written: see Delivery.
//
// Bounded by unanswered_bytes_max and unanswered_records_max, and with
// exactly-once delivery by the window of record numbers:
// Put waits, TryPut refuses. Put and Flush from any thread. Callbacks run on
// the lanes' threads and must not call Put, Flush, Close or Abandon.
//
// Aggregation, compression and all the rest: docs/guides/producing.md.
#ifndef TRIREME_CLIENT_PRODUCER_H_
#define TRIREME_CLIENT_PRODUCER_H_

#include <future>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "client/cancellation.h"
#include "client/client_class.h"
#include "client/hash_key.h"
#include "client/producer_metrics.h"
#include "client/producer_options.h"
#include "client/producer_record.h"
#include "client/producer_results.h"

namespace trireme::client {

class Producer {
 public:
  // Connects nowhere until the first Put. `client` must outlive it.
  Producer(Client& client, ProducerOptions options);
  // Closes it, which waits for the records. If one has failed and the program
  // has not seen that, this is printed, and the exit code 0 becomes 1.
  ~Producer();

  // Waits while the producer is full. `done` is called exactly once if this
  // returns OK, and not at all otherwise. Errors: InvalidArgument (a key that
  // is not UTF-8, has more than 256 characters, or none unless keys_optional;
  // an explicit hash key that is none; headers beyond their limits; a record
  // over 10 MiB; options that are out of their ranges or exclude each other),
  // Cancelled after Close or Client::Cancel.
  absl::Status Put(ProducerRecord record, PutCallback done);
  PutFuture Put(ProducerRecord record);

  // The same without waiting for room: ResourceExhausted (ProducerFull). Record
  // and callback are moved from only if this returns OK. About once a minute it
  // asks for the stream's shards, which may take up to 3 seconds.
  absl::Status TryPut(ProducerRecord&& record, PutCallback&& done);
  // Until TryPut is likely to find room. Errors: DeadlineExceeded
  // (ProducerFull), Cancelled.
  absl::Status WaitForRoom(absl::Time deadline);

  // Since the producer was made.
  ProducerMetrics metrics() const;

  // Waits until every record put before has its outcome and its callback has
  // returned, whatever is put meanwhile. It fails if a record has failed that
  // this thread has put and has not been told of, or that it waits for, or that
  // no flush has reported yet.
  FlushStatus Flush();

  // Refuses what is put from now on, delivers the rest, then ends the calls.
  // Without an identity, it also lets the cluster forget the producer, which
  // takes one more request and at most 2 seconds. It fails if a flush has
  // reported a failure neither to the record's thread nor to this one.
  FlushStatus Close();

  // Closes it without waiting for responses. Callbacks get CANCELLED, or
  // DEADLINE_EXCEEDED/OutcomeUnknown for records that were sent.
  void Abandon();

 private:
  class Core;
  Core* const core_;  // Owned. Callbacks may use it while it is being deleted.
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_PRODUCER_H_
