// GlueCall is one call of the schema registry or the Data Catalog: its checked
// input, and its access to the table of schemas.
//
// Owned by GlueApi::Run.
#ifndef TRIREME_SERVER_AWS_GLUE_GLUE_CALL_H_
#define TRIREME_SERVER_AWS_GLUE_GLUE_CALL_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "server/aws/protocol/aws_call.h"
#include "server/aws/protocol/message_view.h"
#include "server/aws/protocol/message_writer.h"
#include "server/aws/protocol/shape.h"
#include "server/base/api/request_context.h"
#include "server/base/api/task.h"
#include "server/broker/broker.h"
#include "server/broker/schema_access.h"
#include "server/schemas/data_catalog.h"
#include "server/schemas/schema_registry.h"

namespace trireme {

class GlueCall {
 public:
  // `aws`'s message has passed the operation's shape, and `aws` must outlive
  // the call.
  GlueCall(AwsCall* aws, Broker* broker, const ApiOperation* operation);

  MessageView input() const { return MessageView(aws_->message()); }
  const nlohmann::json& message() const { return aws_->message(); }
  const Account& account() const { return broker_->account(); }
  absl::Time now() const;
  const RequestContext& context() const { return context_; }
  const SchemaRegistry& registry() const { return registry_; }
  Router& router() const { return broker_->tables().router(); }

  // Whether the call acts on the Data Catalog, and on which part of it. Both
  // are set by Authorize.
  bool is_of_catalog() const { return is_of_catalog_; }
  const CatalogName& catalog_name() const { return catalog_name_; }
  // Whether the caller may run this operation on another part of the catalog.
  // Lists leave out the entries on which it may not.
  bool IsAllowedOn(ActsOn acts_on, const CatalogName& name) const;

  // What SchemaId and RegistryId name, by name or ARN; the default registry
  // where they name none. A registry has no schema's name.
  absl::StatusOr<SchemaId> Schema() const;
  absl::StatusOr<std::string> Registry() const;
  // kInvalidArgument for one that is not of this registry.
  absl::StatusOr<SchemaId> ParseArn(absl::string_view arn) const;
  std::string ArnOf(const SchemaId& id) const;

  Task<absl::Status> Authorize();

  // The table with all that was acknowledged before.
  Task<absl::StatusOr<SchemaTable>> Read() const;
  // The table after the change.
  Task<absl::StatusOr<SchemaTable>> Change(
      SchemaRegistry::Planner planner) const;
  // The same for operations that do not read the table afterwards.
  Task<absl::Status> Write(SchemaRegistry::Planner planner) const;
  Task<absl::Status> ChangeCatalog(SchemaRegistry::Planner planner) const;

 private:
  RequestValues Values() const;
  absl::StatusOr<SchemaTarget> Target(ActsOn acts_on) const;

  // Set at construction.
  AwsCall* const aws_;
  Broker* const broker_;
  const ApiOperation* const operation_;
  const RequestContext context_;
  const SchemaRegistry registry_;

  // Set by Authorize.
  bool is_of_catalog_ = false;
  CatalogName catalog_name_;
};

struct GlueOperation {
  absl::string_view name;
  Shape input;
  // It writes the members of the response, which an error replaces.
  Task<absl::Status> (*run)(const GlueCall& call, MessageWriter* writer);
  const ApiOperation* declared = nullptr;  // Set by the GlueApi.
};

// As the registry's errors are called.
AwsError GlueErrorOf(const absl::Status& status, absl::string_view request_id);

// --- Shapes and members that several operations share ---
Shape RegistryIdShape();
Shape SchemaIdShape();
Shape SchemaDefinitionShape();
Shape SchemaVersionIdShape();
Shape SchemaVersionNumberShape();
Shape SchemaNameShape();
Shape DescriptionShape();
Shape TagsShape();
Shape MaxResultsShape();
// 2026-12-24T10:00:00.000Z, as the registry tells times.
std::string GlueTime(int64_t unix_ms);
// What a list takes, and how far it came: the key of its last row.
template <typename Row, typename Write>
void WritePage(const SchemaTable& table, const GlueCall& call,
               const std::string& prefix, absl::string_view member,
               MessageWriter* writer, Write write) {
  constexpr size_t kPage = 25;
  const auto count =
      static_cast<size_t>(call.input().Integer("MaxResults").value_or(kPage));
  const std::string after(call.input().String("NextToken"));
  std::vector<FoundRow<Row>> rows = table.List<Row>(prefix, after, count + 1);
  const bool has_more = rows.size() > count;
  if (has_more) rows.pop_back();
  writer->Key(member).BeginList();
  for (const FoundRow<Row>& row : rows) {
    writer->BeginMap();
    write(row);
    writer->EndMap();
  }
  writer->EndList();
  if (has_more) writer->Key("NextToken").String(rows.back().key);
}

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_GLUE_GLUE_CALL_H_
