// FrameWriter is an envelope as a link carries it
// (replication/transport/frame_reader.h), in pieces: records are sent from
// where they are, not copied into a message and out of it again. A peer reads
// what EncodeEnvelope would have made, since protobuf takes fields in any
// order.
//
// One thread at a time.
#ifndef TRIREME_REPLICATION_TRANSPORT_FRAME_WRITER_H_
#define TRIREME_REPLICATION_TRANSPORT_FRAME_WRITER_H_

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "replication/transport.h"
#include "trireme/internal/replication.pb.h"

namespace trireme {

class FrameWriter {
 public:
  // When nothing is left of the one before.
  void Begin(Envelope envelope);
  // What is left of the frame; no piece is empty.
  std::span<const absl::string_view> rest() const {
    return std::span(pieces_).subspan(next_);
  }
  // So much of that is gone. With the last byte the records are let go of.
  void Sent(size_t bytes);

 private:
  // Numbers of the fields that lead from an envelope to records.
  struct Path {
    int outer;
    int inner;
    int records;
  };
  // Records, and where in `fields_` they belong.
  struct Gap {
    size_t at;
    absl::string_view records;
  };

  // Appends `outer`, whose `inners` lack what records_of(i) says.
  template <typename Inners, typename RecordsOf>
  void Append(const Path& path, const google::protobuf::MessageLite& outer,
              Inners& inners, RecordsOf records_of);
  void CutIntoPieces();

  Envelope envelope_;   // Has the records.
  v1::Envelope wire_;   // Kept for its memory.
  std::string fields_;  // All but the records.
  std::vector<Gap> gaps_;
  std::vector<absl::string_view> pieces_;
  size_t next_ = 0;
};

}  // namespace trireme

#endif  // TRIREME_REPLICATION_TRANSPORT_FRAME_WRITER_H_
