#include "server/aws/glue/glue_api.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "server/aws/glue/glue_operations.h"

namespace trireme {

GlueApi::GlueApi(const ServedBroker* served) : served_(served) {
  for (const auto list : {RegistryOperations, SchemaOperations,
                          VersionOperations, MetadataOperations, TagOperations,
                          DatabaseOperations, CatalogTableOperations}) {
    for (GlueOperation& operation : list()) {
      std::string name(operation.name);
      operation.declared = &DeclaredOperation("glue:" + name);
      operations_.emplace(std::move(name), std::move(operation));
    }
  }
}

std::string GlueApi::WhyNot(absl::string_view operation) const {
  return absl::StrCat(
      "the Glue operation ", operation,
      " is not supported; Trireme implements only Glue's schema registry and "
      "the definitions of databases and tables");
}

Task<> GlueApi::Run(std::shared_ptr<AwsCall> aws) {
  const auto fail = [&](const absl::Status& status) {
    aws->Fail(GlueErrorOf(status, aws->request_id()));
  };
  const GlueOperation& operation = operations_.at(aws->operation());
  aws->Measure(served_->calls().Of(operation.name));
  if (const std::optional<std::string> wrong =
          operation.input.CheckTypes(aws->format(), &aws->message())) {
    co_return aws->Fail({400, "SerializationException", *wrong});
  }
  Violations violations;
  operation.input.CheckConstraints(aws->message(), &violations);
  if (!violations.empty()) co_return fail(violations.ToStatus());
  const absl::StatusOr<Broker*> broker = served_->Get();
  if (!broker.ok()) co_return fail(broker.status());

  GlueCall call(aws.get(), *broker, operation.declared);
  MessageWriter writer(aws->format());
  writer.BeginMap();
  absl::Status status = co_await call.Authorize();
  if (status.ok()) status = co_await operation.run(call, &writer);
  if (!status.ok()) co_return fail(status);
  writer.EndMap();
  aws->Respond(absl::Cord(writer.Take()));
}

}  // namespace trireme
