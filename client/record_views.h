// The records of a response as views, which need no allocation or copy for each
// record (docs/reference/cpp-client.md#record-views).
#ifndef TRIREME_CLIENT_RECORD_VIEWS_H_
#define TRIREME_CLIENT_RECORD_VIEWS_H_

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "client/user_record.h"
#include "trireme/v1/consume.pb.h"
#include "trireme/v1/records.pb.h"

namespace trireme::client {

// The headers of one record, for a range-based `for`.
class HeaderViews {
 public:
  struct Entry {
    absl::string_view name;
    absl::string_view value;
  };
  class Iterator {
   public:
    explicit Iterator(absl::string_view encoded) : rest_(encoded) { ++*this; }

    Entry operator*() const { return entry_; }
    Iterator& operator++();
    bool operator==(std::default_sentinel_t) const { return at_end_; }

   private:
    absl::string_view rest_;
    Entry entry_;
    bool at_end_ = false;
  };

  explicit HeaderViews(absl::string_view encoded) : encoded_(encoded) {}

  bool empty() const { return encoded_.empty(); }
  Iterator begin() const { return Iterator(encoded_); }
  std::default_sentinel_t end() const { return {}; }

 private:
  absl::string_view encoded_;
};

// A record as it is stored. It is valid as long as its RecordViews.
class RecordView {
 public:
  absl::string_view partition_key() const { return partition_key_; }
  absl::string_view data() const { return data_; }
  HeaderViews headers() const { return HeaderViews(headers_); }
  absl::Time approximate_arrival_timestamp() const { return arrival_; }
  // Each call formats the number.
  std::string sequence_number() const;

  // These overwrite every field of `record`, and reuse its memory.
  void CopyTo(UserRecord* record) const;
  void CopyTo(v1::Record* record) const;

 private:
  friend class RecordViews;

  void CopySequenceNumber(std::string* number) const;

  absl::string_view partition_key_;
  absl::string_view data_;
  absl::string_view headers_;  // Encoded.
  absl::Time arrival_;
  uint32_t index_ = 0;  // In its block.
  const std::string* first_sequence_number_ = nullptr;
};

// The records of one response, oldest first, whether they came as `blocks` or
// as `records`. Reuse it, because it keeps its buffers. Not thread-safe.
class RecordViews {
 public:
  // Decompresses and checks all blocks. The views are valid until the next
  // Assign, and only while `response` is unchanged. Errors: DataLoss
  // (CorruptBlock), which leaves no records.
  absl::Status Assign(const v1::GetRecordsResponse& response);
  absl::Status Assign(const v1::SubscribeToShardEvent& response);
  // It leaves out the `user_records`.
  absl::Status Assign(const v1::ConsumeBatch& response);

  bool empty() const { return views_.empty(); }
  size_t size() const { return views_.size(); }
  const RecordView& operator[](size_t index) const { return views_[index]; }
  const RecordView& back() const { return views_.back(); }
  auto begin() const { return views_.begin(); }
  auto end() const { return views_.end(); }

 private:
  using Blocks = google::protobuf::RepeatedPtrField<v1::RecordBlock>;

  template <typename Response>
  absl::Status AssignAny(const Response& response, absl::string_view call);
  absl::Status AddRecord(const v1::Record& record);
  absl::Status AddBlocks(const Blocks& blocks);
  absl::Status AddBlock(const v1::RecordBlock& block, absl::string_view batch);

  std::vector<RecordView> views_;
  std::unique_ptr<char[]> expanded_;  // The decompressed blocks.
  size_t expanded_capacity_ = 0;
  std::list<std::string> encoded_headers_;  // Of those that came as `records`.
};

}  // namespace trireme::client

#endif  // TRIREME_CLIENT_RECORD_VIEWS_H_
