#include "storage/backup/plain_secrets.h"

#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "storage/tables/system_tables.h"
#include "trireme/internal/access_rows.pb.h"
#include "trireme/internal/channel_rows.pb.h"

namespace trireme {
namespace {

template <typename Row>
std::vector<Row> ParsedRows(const ItemTables& tables, absl::string_view table,
                            absl::string_view prefix) {
  std::vector<Row> rows;
  for (const auto& [key, item] : ItemsWithPrefix(tables, table, prefix)) {
    if (!rows.emplace_back().ParseFromString(*item.bytes)) rows.pop_back();
  }
  return rows;
}

std::vector<v1::ChannelRow> ChannelRowsOf(const ItemTables& tables) {
  return ParsedRows<v1::ChannelRow>(tables, kChannelTable, kChannelRowPrefix);
}

}  // namespace

std::vector<PlainDataKey> PlainDataKeysOf(const ItemTables& tables) {
  std::vector<PlainDataKey> keys;
  for (const auto& [name, item] : ItemsWithPrefix(tables, kDataKeyTable, "")) {
    v1::DataKeyRow row;
    uint32_t stream = 0;
    if (row.ParseFromString(*item.bytes) && !row.secret().empty() &&
        row.master_key().empty() &&
        absl::SimpleAtoi(name.substr(0, name.find('/')), &stream))
      keys.push_back({StreamId(stream), name, item.version, std::move(row)});
  }
  return keys;
}

bool HasPlainSecrets(const ItemTables& tables) {
  return !PlainDataKeysOf(tables).empty() ||
         absl::c_any_of(ParsedRows<v1::AccessKeyRow>(tables, kAccessTable,
                                                     kAccessKeyPrefix),
                        [](const v1::AccessKeyRow& key) {
                          return key.master_key().empty();
                        }) ||
         absl::c_any_of(
             ParsedRows<v1::UserRow>(tables, kAccessTable, kUserPrefix),
             [](const v1::UserRow& role) {
               return !role.session_secret().empty() &&
                      role.master_key().empty();
             }) ||
         absl::c_any_of(ChannelRowsOf(tables), [](const v1::ChannelRow& row) {
           const auto& endpoint = row.firehose().delivery().endpoint();
           return !endpoint.access_key().empty() &&
                  endpoint.access_key_master_key().empty();
         });
}

std::vector<std::string> DescribeLeftOutSecrets(const ItemTables& tables) {
  constexpr absl::string_view kWhy =
      " are left out of the backup, because the cluster had no master key; "
      "after a restore, ";
  std::vector<std::string> sentences;
  std::set<std::string> users;
  for (const auto& [key, item] :
       ItemsWithPrefix(tables, kAccessTable, kLeftOutKeyPrefix))
    users.insert(*item.bytes);
  if (!users.empty()) {
    sentences.push_back(absl::StrCat(
        "the access keys of ", absl::StrJoin(users, ", "), kWhy,
        "log in with a key from the nodes' `access_keys` file, and run "
        "`trireme key rotate USER` for each user"));
  }
  std::set<std::string> channels;
  for (const v1::ChannelRow& row : ChannelRowsOf(tables)) {
    const auto& endpoint = row.firehose().delivery().endpoint();
    if (endpoint.access_key_master_key() == kLeftOutMasterKey ||
        endpoint.withheld_query_master_key() == kLeftOutMasterKey)
      channels.insert(row.name());
  }
  if (!channels.empty()) {
    sentences.push_back(absl::StrCat(
        "the AccessKey and the URL query of the delivery streams ",
        absl::StrJoin(channels, ", "), kWhy,
        "give the Url and the AccessKey again with UpdateDestination"));
  }
  return sentences;
}

void RemoveMarksOfLeftOutKeys(ItemTables* tables) {
  for (const auto& [key, item] :
       ItemsWithPrefix(*tables, kAccessTable, kLeftOutKeyPrefix)) {
    tables->Apply({.table = tables->Find(kAccessTable)->first,
                   .items = {{key, std::nullopt}}});
  }
}

}  // namespace trireme
