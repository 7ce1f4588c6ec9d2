// A node with the stream "s", whose encryption and keys a test changes.
#ifndef TRIREME_TESTS_UNIT_SERVER_BASE_ENCRYPTION_ENCRYPTED_STREAM_FIXTURE_H_
#define TRIREME_TESTS_UNIT_SERVER_BASE_ENCRYPTION_ENCRYPTED_STREAM_FIXTURE_H_

#include <optional>
#include <string>
#include <vector>

#include "server/streams/admin/retention_operations.h"
#include "server/streams/admin/settings_operations.h"
#include "server/streams/reading/shard_reader.h"
#include "server/streams/tables/data_key_operations.h"
#include "storage/base/record.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {

class EncryptedStreamTest : public testing::Test {
 protected:
  static constexpr absl::Duration kOneDay = absl::Hours(24);

  explicit EncryptedStreamTest(bool node_compresses = true)
      : node_(/*threads=*/0, /*tail_bytes=*/64 << 20, [node_compresses] {
          BrokerOptions options = TestNode::Options();
          options.compresses = node_compresses;
          return options;
        }()) {}

  void SetUp() override { stream_ = node_.CreateActive("s", 1); }

  absl::Status SetEncryption(bool on, std::optional<bool> compresses = {}) {
    const EncryptionRequest request{{"s", ""}, true, "alias/k", compresses};
    SettingsOperations& settings = node_.broker.settings();
    const auto changed = TestNode::Begin(
        on ? settings.StartStreamEncryption(request, node_.Context())
           : settings.StopStreamEncryption(request, node_.Context()));
    node_.Settle();
    node_.lifecycle.RunOnce();
    return node_.Take(changed);
  }
  // The last batch that was proposed.
  std::string LastBatch() const {
    return node_.replicas.proposals.back()->puts.at(0).batch;
  }
  std::vector<std::string> ReadAll() {
    const auto iterator =
        node_.Iterator("s", "shardId-000000000000", kTrimHorizon);
    EXPECT_OK(iterator);
    const auto records = node_.Get(*iterator);
    EXPECT_OK(records);
    return records.ok() ? DataOf(records->records) : std::vector<std::string>();
  }
  size_t KeyCount() {
    size_t count = 0;
    node_.replica.state().tables().Read([&](const ItemTables& tables) {
      const auto* const table = tables.Find(kDataKeyTable);
      if (table != nullptr) count = table->second.items.size();
    });
    return count;
  }
  void KeepForAYear() {
    EXPECT_OK(node_.Run(
        node_.broker.retention().Increase({{"s", ""}, 8760}, node_.Context())));
    node_.lifecycle.RunOnce();
    node_.Settle();
  }
  // Lets time pass on a node that removes keys, and then forgets the cached
  // ones.
  void Age(absl::Duration time) {
    node_.Advance(time);
    node_.broker.data_keys().RemoveOutlived();
    node_.Settle();
    node_.data_keys.ReplaceMasterKeys(node_.data_keys.master_keys());
  }
  // Changes a key's row, as a node of release 0.3 might have.
  void WriteKey(DataKeyNumber number, std::optional<absl::Time> created,
                char secret = 'k') {
    v1::DataKeyRow row;
    row.set_secret(std::string(AesGcm::kKeyBytes, secret));
    row.set_created_ms(absl::ToUnixMillis(created.value_or(absl::UnixEpoch())));
    WriteRow(number, row, created ? WriteAction::kPut : WriteAction::kRemove);
  }
  void WriteRow(DataKeyNumber number, const v1::DataKeyRow& row,
                WriteAction action = WriteAction::kPut) {
    TableOperations& tables = node_.broker.tables();
    const TableWrite write{tables.Find(kDataKeyTable)->number,
                           DataKeyRowName(stream_->id, number), std::nullopt,
                           action, row.SerializeAsString()};
    ASSERT_OK(node_.Run(tables.Write({write}, node_.Context())));
  }
  v1::DataKeyRow RowOfKey(DataKeyNumber number) {
    const TableOperations& tables = node_.broker.tables();
    const std::optional<StoredItem> item =
        tables.Get(tables.Find(kDataKeyTable)->number,
                   DataKeyRowName(stream_->id, number));
    v1::DataKeyRow row;
    EXPECT_TRUE(item.has_value() && row.ParseFromString(*item->bytes));
    return row;
  }
  void RemoveKey(DataKeyNumber number) { WriteKey(number, std::nullopt); }
  std::optional<DataKeyNumber> KeyOfLastPut() const {
    const std::string batch = LastBatch();
    RecordView record;
    if (!RecordBatchReader(batch).Next(&record) || !record.is_sealed)
      return std::nullopt;
    return KeyNumberOf(record);
  }
  // From the store, because the tail buffer has decrypted records.
  absl::StatusOr<ShardRead> ReadStored(Counter from) {
    const StreamPtr stream = node_.replica.state().catalog().Find("s");
    return node_.broker.reader().ReadLog(*stream, stream->shards[0], from,
                                         {100, 1 << 20});
  }

  TestNode node_;
  StreamPtr stream_;
};

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_SERVER_BASE_ENCRYPTION_ENCRYPTED_STREAM_FIXTURE_H_
