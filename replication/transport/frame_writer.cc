#include "replication/transport/frame_writer.h"

#include <google/protobuf/io/coded_stream.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "proto/common/check.h"
#include "replication/transport/frame_reader.h"
#include "replication/transport/wire.h"
#include "storage/base/fixed_ints.h"

namespace trireme {
namespace {

using google::protobuf::io::CodedOutputStream;

// What a frame with more has needed is given back.
constexpr size_t kKeptFieldBytes = 256 << 10;

uint32_t TagOfBytes(int field) { return field << 3 | 2; }

size_t FieldBytes(int field, size_t bytes) {
  return CodedOutputStream::VarintSize32(TagOfBytes(field)) +
         CodedOutputStream::VarintSize64(bytes) + bytes;
}

void BeginField(int field, size_t bytes, std::string* out) {
  std::array<uint8_t, 16> head;
  const uint8_t* const end = CodedOutputStream::WriteVarint64ToArray(
      bytes,
      CodedOutputStream::WriteTagToArray(TagOfBytes(field), head.data()));
  out->append(reinterpret_cast<const char*>(head.data()), end - head.data());
}

// While it lives, a message is without the elements of one of its fields.
template <typename Field>
class SetAside {
 public:
  explicit SetAside(Field& field) : field_(field) { elements_.Swap(&field_); }
  ~SetAside() { elements_.Swap(&field_); }
  SetAside(const SetAside&) = delete;

  int size() const { return elements_.size(); }
  auto& operator[](int i) { return elements_[i]; }

 private:
  Field& field_;
  Field elements_;
};

}  // namespace

template <typename Inners, typename RecordsOf>
void FrameWriter::Append(const Path& path,
                         const google::protobuf::MessageLite& outer,
                         Inners& inners, RecordsOf records_of) {
  SetAside parts(inners);
  const auto bytes_of = [&](int i) {
    return parts[i].ByteSizeLong() +
           FieldBytes(path.records, records_of(i).size());
  };
  size_t bytes = outer.ByteSizeLong();
  for (int i = 0; i < parts.size(); ++i) {
    bytes += FieldBytes(path.inner, bytes_of(i));
  }
  BeginField(path.outer, bytes, &fields_);
  (void)outer.AppendToString(&fields_);
  for (int i = 0; i < parts.size(); ++i) {
    const absl::string_view records = records_of(i);
    BeginField(path.inner, bytes_of(i), &fields_);
    (void)parts[i].AppendToString(&fields_);
    BeginField(path.records, records.size(), &fields_);
    if (!records.empty()) gaps_.push_back({fields_.size(), records});
  }
}

void FrameWriter::Begin(Envelope envelope) {
  constexpr Path kToEntries = {v1::Envelope::kMessagesFieldNumber,
                               v1::GroupMessage::kEntriesFieldNumber,
                               v1::LogEntry::kPayloadFieldNumber};
  constexpr Path kToPuts = {v1::Envelope::kProposalsFieldNumber,
                            v1::ForwardedProposal::kPutsFieldNumber,
                            v1::PutBatch::kBatchFieldNumber};
  CHECK(rest().empty(), "a frame begins within another");
  envelope_ = std::move(envelope);
  EncodeWithoutRecords(envelope_, wire_);
  fields_.assign(FrameReader::kHeaderBytes, '\0');
  gaps_.clear();
  SetAside messages(*wire_.mutable_messages());
  SetAside proposals(*wire_.mutable_proposals());
  (void)wire_.AppendToString(&fields_);
  for (int i = 0; i < messages.size(); ++i) {
    const auto& entries = envelope_.messages[i].second.entries;
    Append(kToEntries, messages[i], *messages[i].mutable_entries(), [&](int j) {
      const Payload& payload = entries[j].payload;
      return payload == nullptr ? absl::string_view() : *payload;
    });
  }
  for (int i = 0; i < proposals.size(); ++i) {
    const std::vector<PutBatch>& puts = envelope_.proposals[i].body->puts;
    Append(kToPuts, proposals[i], *proposals[i].mutable_puts(),
           [&](int j) { return absl::string_view(puts[j].batch); });
  }
  CutIntoPieces();
}

void FrameWriter::CutIntoPieces() {
  pieces_.clear();
  next_ = 0;
  const absl::string_view fields = fields_;
  size_t bytes = fields.size() - FrameReader::kHeaderBytes;
  size_t at = 0;
  for (const Gap& gap : gaps_) {
    pieces_.push_back(fields.substr(at, gap.at - at));
    pieces_.push_back(gap.records);
    bytes += gap.records.size();
    at = gap.at;
  }
  if (at < fields.size()) pieces_.push_back(fields.substr(at));
  CHECK(bytes <= FrameReader::kFrameBytesMax, "an envelope is too large");
  StoreLittle(static_cast<uint32_t>(bytes), fields_.data());
}

void FrameWriter::Sent(size_t bytes) {
  while (bytes > 0) {
    absl::string_view& piece = pieces_[next_];
    const size_t gone = std::min(bytes, piece.size());
    piece.remove_prefix(gone);
    bytes -= gone;
    if (piece.empty()) ++next_;
  }
  if (!rest().empty()) return;
  envelope_ = Envelope();
  if (fields_.size() <= kKeptFieldBytes) return;
  wire_ = v1::Envelope();
  std::string().swap(fields_);
}

}  // namespace trireme
