#include "server/schemas/data_catalog.h"

#include <gmock/gmock.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "server/schemas/data_catalog_changes.h"
#include "server/schemas/schema_registry.h"
#include "tests/unit/server/broker/broker_fixture.h"

namespace trireme {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;

// A TableInput with one column, of about `padding` more bytes.
std::string TableWithColumn(absl::string_view column, size_t padding = 0) {
  return absl::StrCat(R"({"Owner":")", std::string(padding, 'x'),
                      R"(","StorageDescriptor":{"Columns":[{"Name":")", column,
                      R"(","Type":"int"}]}})");
}

class DataCatalogTest : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_OK(AddDatabase("shop")); }

  absl::Status Change(SchemaRegistry::Planner planner) {
    const SchemaRegistry registry(&tables());
    return node_.Run(registry.Change(std::move(planner), node_.Context()))
        .status();
  }
  absl::Status AddDatabase(const std::string& name) {
    return Change([&](const SchemaTable& rows) {
      return CreateDatabase(rows, name, "{}", {}, absl::UnixEpoch());
    });
  }
  absl::Status RemoveDatabase(const std::string& name) {
    return Change(
        [&](const SchemaTable& rows) { return DeleteDatabase(rows, name); });
  }
  absl::Status AddTable(const CatalogName& name,
                        const std::string& definition = "{}") {
    return Change([&](const SchemaTable& rows) {
      return CreateCatalogTable(rows, name, definition, absl::UnixEpoch());
    });
  }
  absl::Status UpdateOrders(const CatalogTableUpdate& update) {
    return Change([&](const SchemaTable& rows) {
      return UpdateCatalogTable(rows, {"shop", "orders"}, update,
                                absl::UnixEpoch());
    });
  }
  // The name of the first column of that version, or the error's message.
  std::string ColumnAt(absl::string_view version) {
    const auto columns = FindTableColumns(&tables(), "shop", "orders", version);
    if (columns.ok()) return columns->front().first;
    EXPECT_EQ(ReasonOf(columns.status()), ErrorReason::kResourceNotFound);
    return std::string(columns.status().message());
  }
  // Whether writes that were planned earlier meet a conflict.
  bool Conflicts(TableWrites writes) {
    for (TableWrite& write : writes)
      write.table = tables().Find(kSchemaTable)->number;
    const auto conflicts =
        node_.Run(tables().Write(std::move(writes), node_.Context()));
    return conflicts.ok() && !conflicts->empty();
  }
  TableOperations& tables() { return node_.broker.tables(); }
  SchemaTable known() { return SchemaRegistry(&tables()).Known(); }

  TestNode node_;
};

TEST_F(DataCatalogTest, ColumnsKeepTheirOrderAndCase) {
  ASSERT_OK(AddTable({"shop", "orders"}, R"({"StorageDescriptor": {"Columns": [
      {"Name": "Id", "Type": "bigint"}, {"Name": "a", "Type": "array<int>"}]},
      "PartitionKeys": [{"Name": "day", "Type": "date"}]})"));
  const auto columns = FindTableColumns(&tables(), "Shop", "ORDERS", "");
  ASSERT_OK(columns.status());
  EXPECT_THAT(*columns,
              ElementsAre(Pair("Id", "bigint"), Pair("a", "array<int>")));
}

TEST_F(DataCatalogTest, AnErrorNamesWhatIsMissing) {
  EXPECT_EQ(ColumnAt(""), "Glue table 'shop.orders' not found");
  ASSERT_OK(AddTable({"shop", "orders"}));
  EXPECT_THAT(ColumnAt(""), HasSubstr("'shop.orders' has no columns"));
  EXPECT_THAT(ColumnAt("7"), HasSubstr("version '7' of Glue table"));
  ASSERT_OK(RemoveDatabase("shop"));
  EXPECT_EQ(ColumnAt(""), "Glue database 'shop' not found");
}

TEST_F(DataCatalogTest, AnUpdateKeepsTheEarlierVersionUnlessToldToSkipIt) {
  ASSERT_OK(AddTable({"shop", "orders"}, TableWithColumn("first")));
  ASSERT_OK(UpdateOrders({TableWithColumn("second")}));
  ASSERT_OK(UpdateOrders({TableWithColumn("third"), "1", true}));
  EXPECT_TRUE(absl::IsAborted(UpdateOrders({TableWithColumn("late"), "1"})));
  EXPECT_EQ(ColumnAt("0"), "first");
  EXPECT_THAT(ColumnAt("1"), HasSubstr("not found"));
  for (const char* const latest : {"2", "LATEST", ""})
    EXPECT_EQ(ColumnAt(latest), "third");
}

TEST_F(DataCatalogTest, TheNumberOfEarlierVersionsIsBounded) {
  ASSERT_OK(AddTable({"shop", "orders"}, TableWithColumn("0")));
  for (int version = 1; version <= kEarlierTableVersionsMax + 1; ++version)
    ASSERT_OK(UpdateOrders({TableWithColumn(absl::StrCat(version))}));
  EXPECT_THAT(ColumnAt("0"), HasSubstr("not found"));
  EXPECT_EQ(ColumnAt("1"), "1");
}

TEST_F(DataCatalogTest, TheSizeOfEarlierVersionsIsBounded) {
  constexpr size_t kLarge = kCatalogDefinitionBytesMax - 100;
  ASSERT_OK(AddTable({"shop", "orders"}, TableWithColumn("0", kLarge)));
  for (int version = 1; version <= 9; ++version)
    ASSERT_OK(UpdateOrders({TableWithColumn(absl::StrCat(version), kLarge)}));
  EXPECT_THAT(ColumnAt("4"), HasSubstr("not found"));
  EXPECT_EQ(ColumnAt("5"), "5");
  EXPECT_THAT(UpdateOrders({TableWithColumn("10", kLarge + 100)}).message(),
              HasSubstr("the limit is 262144"));
}

TEST_F(DataCatalogTest, ATableNeverOutlivesItsDatabase) {
  const auto deletion = DeleteDatabase(known(), "shop");
  ASSERT_OK(deletion.status());
  ASSERT_OK(AddTable({"shop", "orders"}));
  EXPECT_TRUE(Conflicts(*deletion));

  const auto creation =
      CreateCatalogTable(known(), {"shop", "late"}, "{}", absl::UnixEpoch());
  ASSERT_OK(creation.status());
  ASSERT_OK(AddDatabase("shop2"));
  ASSERT_OK(AddTable({"shop2", "orders"}));
  ASSERT_OK(RemoveDatabase("shop"));
  EXPECT_TRUE(Conflicts(*creation));
  EXPECT_THAT(
      known().ListItems("table/", "", 10),
      ElementsAre(::testing::Field(&FoundItem::key, "table/shop2/orders")));
}

TEST_F(DataCatalogTest, TheNumberOfDatabasesIsBounded) {
  for (uint32_t i = 1; i < kDatabasesMax; ++i)
    ASSERT_OK(AddDatabase(absl::StrCat(i)));
  EXPECT_EQ(ReasonOf(AddDatabase("more")), ErrorReason::kLimitExceeded);
  ASSERT_OK(RemoveDatabase("1"));
  ASSERT_OK(AddDatabase("more"));
}

TEST_F(DataCatalogTest, TheNumberOfTablesIsBounded) {
  for (uint32_t i = 0; i < kTablesPerDatabaseMax; ++i)
    ASSERT_OK(AddTable({"shop", absl::StrCat(i)}));
  EXPECT_EQ(ReasonOf(AddTable({"shop", "more"})), ErrorReason::kLimitExceeded);
  ASSERT_OK(Change([](const SchemaTable& rows) {
    return DeleteCatalogTable(rows, {"shop", "1"});
  }));
  ASSERT_OK(AddTable({"shop", "more"}));
  ASSERT_OK(RemoveDatabase("shop"));
  EXPECT_TRUE(known().ListItems("table/", "", 1).empty());
}

TEST_F(DataCatalogTest, TheParentsOfATableAreItsDatabaseAndTheCatalog) {
  const std::string prefix = "arn:aws:glue:us-east-1:000000000000:";
  const AccessedResource table =
      CatalogResource(&tables(), ActsOn::kCatalogTable, {"Shop", "Orders"});
  EXPECT_EQ(table.arn, prefix + "table/shop/orders");
  EXPECT_EQ(table.parent->arn, prefix + "database/shop");
  EXPECT_EQ(table.parent->parent->arn, prefix + "catalog");
}

}  // namespace
}  // namespace trireme
