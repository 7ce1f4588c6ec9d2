// `--deaggregate` of get: the user records in the records of a stream.
// The caller serialises.
#ifndef TRIREME_CLIENT_CLI_RECORDS_USER_RECORDS_H_
#define TRIREME_CLIENT_CLI_RECORDS_USER_RECORDS_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "client/cli/output/console.h"
#include "client/client_class.h"
#include "client/hash_key.h"
#include "client/record_views.h"
#include "client/user_record.h"
#include "trireme/v1/records.pb.h"
#include "trireme/v1/streams.pb.h"

namespace trireme::cli {

class UserRecords {
 public:
  UserRecords(Console& console, bool decompress_all)
      : console_(console), decompress_all_(decompress_all) {}

  // `shards` of `stream`: user records that were put again are left
  // out (client/internal/format/aggregation.h), unless the stream puts records
  // anywhere: then hash keys tell nothing.
  absl::Status Learn(client::Client& client, const std::string& stream,
                     const std::vector<v1::Shard>& shards);

  // If not, In would return the record as it is.
  static bool MayBePacked(const client::RecordView& record);
  // What the record holds, decompressed. One that cannot be is given as it is,
  // and said so.
  std::vector<client::UserRecord> In(const std::string& shard_id,
                                     const client::RecordView& view);

 private:
  void Learn(const std::string& shard_id, const v1::HashKeyRange& range);

  // Set at construction.
  Console& console_;
  const bool decompress_all_;

  bool by_hash_key_ = false;  // As the stream's records are put.

  std::map<std::string, client::HashKeyRange> ranges_;
};

}  // namespace trireme::cli

#endif  // TRIREME_CLIENT_CLI_RECORDS_USER_RECORDS_H_
