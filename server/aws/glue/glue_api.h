// GlueApi is the AWS Glue of an endpoint: its schema registry, as far as AWS's
// serialisers and those who manage schemas need it, and the databases and
// tables of its Data Catalog (docs/guides/schemas.md).
#ifndef TRIREME_SERVER_AWS_GLUE_GLUE_API_H_
#define TRIREME_SERVER_AWS_GLUE_GLUE_API_H_

#include <memory>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "server/aws/glue/glue_call.h"
#include "server/aws/protocol/aws_call.h"
#include "server/broker/served_broker.h"

namespace trireme {

class GlueApi : public AwsApi {
 public:
  // `served` must outlive the API.
  explicit GlueApi(const ServedBroker* served);

  absl::string_view target_prefix() const override { return "AWSGlue"; }
  bool Has(absl::string_view operation) const override {
    return operations_.contains(operation);
  }
  std::string WhyNot(absl::string_view operation) const override;
  Task<> Run(std::shared_ptr<AwsCall> aws) override;

 private:
  // Set at construction.
  const ServedBroker* const served_;
  absl::flat_hash_map<std::string, GlueOperation> operations_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_GLUE_GLUE_API_H_
