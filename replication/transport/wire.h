// Between the transport's C++ values and
// proto/trireme/internal/replication.proto.
#ifndef TRIREME_REPLICATION_TRANSPORT_WIRE_H_
#define TRIREME_REPLICATION_TRANSPORT_WIRE_H_

#include "absl/status/statusor.h"
#include "replication/transport.h"
#include "storage/state/state_digest.h"
#include "trireme/internal/replication.pb.h"

namespace trireme {

v1::Envelope EncodeEnvelope(const Envelope& envelope);
// The same without the payloads of entries and the batches of puts, in the
// place of what `wire` had.
void EncodeWithoutRecords(const Envelope& envelope, v1::Envelope& wire);
// Takes the bytes out of `wire`. InvalidArgument for types, sizes and batches
// that no peer of ours sends; payload checksums are verified here, so that a
// flipped bit never reaches the log.
absl::StatusOr<Envelope> DecodeEnvelope(v1::Envelope& wire);

v1::DigestRange EncodeRange(const DigestRange& range);
DigestRange DecodeRange(const v1::DigestRange& wire);
v1::StateDigest EncodeDigest(const StateDigest& digest);
// Unimplemented for parts that a later version knows.
absl::StatusOr<StateDigest> DecodeDigest(const v1::StateDigest& wire);

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_WIRE_H_
