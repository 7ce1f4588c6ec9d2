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

void GlueApi::Run(std::shared_ptr<AwsCall> call) {
  const GlueOperation& operation = operations_.at(call->operation());
  call->Measure(served_->calls().Of(operation.name));
  if (const std::optional<std::string> wrong =
          operation.input.CheckTypes(call->format(), &call->message())) {
    return call->Fail({400, "SerializationException", *wrong});
  }
  Violations violations;
  operation.input.CheckConstraints(call->message(), &violations);
  if (!violations.empty())
    return call->Fail(GlueErrorOf(violations.ToStatus(), call->request_id()));
  const absl::StatusOr<Broker*> broker = served_->Get();
  if (!broker.ok())
    return call->Fail(GlueErrorOf(broker.status(), call->request_id()));
  std::make_shared<GlueCall>(std::move(call), *broker)
      ->RunIfAllowed(*operation.declared, operation.run);
}

}  // namespace trireme
