#include "server/schemas/schema_changes.h"

#include <gmock/gmock.h>

#include "absl/strings/str_cat.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class SchemaChangesTest : public ::testing::Test {
 protected:
  absl::Status Change(
      std::function<absl::StatusOr<TableWrites>(const SchemaTable&)> plan) {
    const auto plan_rows = [&](const FoundTable& table) {
      return plan(SchemaTable(&tables(), table.number));
    };
    return node_.Run(
        tables().ChangeOwn(kSchemaTable, plan_rows, node_.Context()));
  }
  absl::Status Create(const std::string& definition,
                      const std::string& mode = "BACKWARD") {
    v1::SchemaRow row;
    row.set_data_format("AVRO");
    row.set_compatibility(mode);
    return Change([&](const SchemaTable& table) {
      return CreateSchema(table, kId, row, Next(definition));
    });
  }
  absl::Status Register(const std::string& definition) {
    const NewVersion version = Next(definition);
    return Change([&](const SchemaTable& table) {
      return RegisterVersion(table, kId, version);
    });
  }
  // Writes the rows as release 0.2 did, without today's validation.
  void StoreAsFirstVersion(const std::string& normal) {
    TableWrites writes;
    const auto put = [&writes](const std::string& key, const auto& row) {
      TableWrite& write = writes.emplace_back();
      write.key = key;
      write.action = WriteAction::kPut;
      write.item = row.SerializeAsString();
    };
    v1::SchemaRow schema = table().FindSchema(kId)->row;
    schema.set_latest_version(1);
    schema.set_checkpoint(1);
    schema.set_next_version(2);
    put(SchemaKey(kId), schema);
    v1::SchemaVersionRow version;
    version.set_id("old");
    version.set_definition(normal);
    v1::SchemaVersionKeyRow key;
    key.set_key(SchemaVersionKey(kId, 1));
    put(key.key(), version);
    put(VersionIdKey("old"), key);
    put(DefinitionKey(kId, normal), key);
    ASSERT_OK(Change([&writes](const SchemaTable&) { return writes; }));
  }
  NewVersion Next(const std::string& definition) {
    return {absl::StrCat("id-", ++versions_), definition,
            node_.clock.WallNow()};
  }
  TableOperations& tables() { return node_.broker.tables(); }
  SchemaTable table() {
    return SchemaTable(&tables(), tables().Find(kSchemaTable)->number);
  }
  size_t item_count() { return tables().Find(kSchemaTable)->item_count; }

  static inline const SchemaId kId{"shop", "orders"};
  TestNode node_;
  int versions_ = 0;
};

TEST_F(SchemaChangesTest, VersionsAreCountedAndFound) {
  ASSERT_OK(Create(R"("int")"));
  ASSERT_OK(Register(R"("long")"));
  ASSERT_OK(Register(R"(  "long"  )"));  // It is there.
  EXPECT_EQ(table().FindSchema(kId)->row.latest_version(), 2u);
  EXPECT_EQ(table().FindVersion(kId, 2)->row.id(), "id-2");
  EXPECT_EQ(table().FindVersion("id-1")->row.definition(), R"("int")");
  EXPECT_EQ(table().FindDefinition(kId, R"( "int")")->row.id(), "id-1");
  EXPECT_THAT(table().FindDefinition(kId, R"("float")").status().message(),
              HasSubstr("Schema version is not found."));
  EXPECT_THAT(table().FindDefinition({"shop", "none"}, "").status().message(),
              HasSubstr("Schema is not found."));
  EXPECT_EQ(ReasonOf(Create(R"("int")")), ErrorReason::kResourceInUse);
}

TEST_F(SchemaChangesTest, WhatBreaksTheCompatibilityIsRefused) {
  ASSERT_OK(Create(R"("long")"));
  const absl::Status refused = Register(R"("int")");
  EXPECT_EQ(ReasonOf(refused), ErrorReason::kInvalidArgument);
  EXPECT_THAT(refused.message(), HasSubstr("cannot read what version 1 wrote"));
  EXPECT_EQ(table().FindSchema(kId)->row.latest_version(), 1u);
  SchemaUpdate update;
  update.compatibility = "NONE";
  ASSERT_OK(Change([&](const SchemaTable& table) {
    return UpdateSchema(table, kId, update, node_.clock.WallNow());
  }));
  EXPECT_OK(Register(R"("int")"));
}

TEST_F(SchemaChangesTest, DeletedOnesLeaveNothing) {
  ASSERT_OK(Create(R"("int")", "NONE"));
  ASSERT_OK(Register(R"("long")"));
  ASSERT_OK(Register(R"("float")"));
  std::vector<uint32_t> missing;
  ASSERT_OK(Change([&](const SchemaTable& table) {
    return DeleteVersions(table, kId, 1, 2, &missing);
  }));
  EXPECT_THAT(missing, ElementsAre(1u));  // The checkpoint.
  EXPECT_FALSE(table().FindVersion("id-2").ok());
  ASSERT_OK(Register(R"("long")"));  // With another number.
  EXPECT_EQ(table().FindSchema(kId)->row.latest_version(), 4u);
  ASSERT_OK(Change([](const SchemaTable& table) {
    return DeleteRegistry(table, kId.registry);
  }));
  EXPECT_EQ(item_count(), 0u);
}

TEST_F(SchemaChangesTest, AnInvalidVersionOfAnEarlierReleaseRemainsUsable) {
  const auto order = [](const char* type) {
    return absl::StrCat(R"({"fields":[{"default":null,"name":"note","type":)",
                        type, R"(}],"name":"Order","type":"record"})");
  };
  const std::string invalid = order(R"("string")");  // In its normal form.
  ASSERT_OK(Create(""));
  EXPECT_EQ(ReasonOf(Register(invalid)), ErrorReason::kInvalidArgument);
  StoreAsFirstVersion(invalid);

  EXPECT_EQ(table().FindDefinition(kId, " " + invalid)->row.id(), "old");
  ASSERT_OK(Register(invalid));
  EXPECT_EQ(table().FindSchema(kId)->row.latest_version(), 1u);
  ASSERT_OK(Register(order(R"(["null","string"])")));
  EXPECT_EQ(table().FindSchema(kId)->row.latest_version(), 2u);
  ASSERT_OK(Change([](const SchemaTable& table) {
    return DeleteRegistry(table, kId.registry);
  }));
  EXPECT_EQ(item_count(), 0u);
}

TEST_F(SchemaChangesTest, MetadataIsBounded) {
  ASSERT_OK(Create(R"("int")"));
  const auto put = [this](const std::string& key) {
    return Change([&](const SchemaTable& table) {
      return PutMetadata(*table.FindVersion("id-1"), key, "v",
                         node_.clock.WallNow());
    });
  };
  for (size_t i = 0; i < kMetadataPerVersionMax; ++i)
    ASSERT_OK(put(absl::StrCat(i)));
  EXPECT_EQ(ReasonOf(put("0")), ErrorReason::kResourceInUse);
  EXPECT_EQ(ReasonOf(put("more")), ErrorReason::kLimitExceeded);
  ASSERT_OK(Change([](const SchemaTable& table) {
    return RemoveMetadata(*table.FindVersion("id-1"), "3", "v");
  }));
  EXPECT_OK(put("more"));
}

}  // namespace
}  // namespace trireme
