// FirehoseApi is the Amazon Data Firehose of an endpoint. It translates
// delivery streams to channels (docs/guides/firehose.md).
#ifndef TRIREME_SERVER_AWS_FIREHOSE_FIREHOSE_API_H_
#define TRIREME_SERVER_AWS_FIREHOSE_FIREHOSE_API_H_

#include <memory>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "server/aws/firehose/firehose_call.h"
#include "server/aws/protocol/aws_call.h"
#include "server/broker/served_broker.h"

namespace trireme {

class FirehoseApi : public AwsApi {
 public:
  // `served` must outlive the API.
  explicit FirehoseApi(const ServedBroker* served);

  absl::string_view target_prefix() const override {
    return "Firehose_20150804";
  }
  bool Has(absl::string_view operation) const override {
    return operations_.contains(operation);
  }
  std::string WhyNot(absl::string_view /*operation*/) const override {
    return "";
  }
  Task<> Run(std::shared_ptr<AwsCall> aws) override;

 private:
  // Set at construction.
  const ServedBroker* const served_;
  absl::flat_hash_map<std::string, FirehoseOperation> operations_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_FIREHOSE_FIREHOSE_API_H_
