// trireme schema create | register | show | list | update | delete
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "client/cli/output/table.h"
#include "client/cli/session/commands.h"
#include "client/cli/session/conclude.h"
#include "client/cli/session/text_option.h"

namespace trireme::cli {
namespace {

struct SchemaOptions {
  std::string name;
  std::string registry;
  std::string format = "AVRO";
  std::string compatibility;
  std::string description;
  std::string definition;
  uint32_t version = 0;
};
using SchemaRun = int (*)(Session&, client::Client&, const SchemaOptions&);

int Tell(Session& session, const absl::StatusOr<v1::SchemaVersion>& version) {
  if (!version.ok()) return session.Fail(version.status());
  return Conclude(session, absl::OkStatus(),
                  {{"SchemaVersionId", version->schema_version_id()},
                   {"RegistryName", version->registry_name()},
                   {"SchemaName", version->schema_name()},
                   {"VersionNumber", version->version_number()}},
                  absl::StrCat("version ", version->version_number(),
                               " of schema ", version->schema_name(),
                               " has the ID ", version->schema_version_id()));
}

absl::StatusOr<std::string> ReadDefinition(const std::string& value) {
  if (std::error_code error; std::filesystem::is_regular_file(value, error)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "to read the definition from a file, write --definition file://",
        value));
  }
  return ReadTextOption(value);
}

int Create(Session& session, client::Client& client,
           const SchemaOptions& options) {
  const auto definition = ReadDefinition(options.definition);
  if (!definition.ok()) return session.Fail(definition.status());
  v1::CreateSchemaRequest request;
  request.set_registry_name(options.registry);
  request.set_schema_name(options.name);
  request.set_data_format(options.format);
  request.set_compatibility(options.compatibility);
  request.set_description(options.description);
  request.set_schema_definition(*definition);
  return Tell(session, client.CreateSchema(request));
}

int Register(Session& session, client::Client& client,
             const SchemaOptions& options) {
  const auto definition = ReadDefinition(options.definition);
  if (!definition.ok()) return session.Fail(definition.status());
  v1::RegisterSchemaVersionRequest request;
  request.set_registry_name(options.registry);
  request.set_schema_name(options.name);
  request.set_schema_definition(*definition);
  return Tell(session, client.RegisterSchemaVersion(request));
}

int Show(Session& session, client::Client& client,
         const SchemaOptions& options) {
  v1::GetSchemaVersionRequest request;
  request.set_registry_name(options.registry);
  request.set_schema_name(options.name);
  request.set_version_number(options.version);
  const auto version = client.GetSchemaVersion(request);
  if (!version.ok()) return session.Fail(version.status());
  return Conclude(session, absl::OkStatus(),
                  {{"SchemaVersionId", version->schema_version_id()},
                   {"VersionNumber", version->version_number()},
                   {"DataFormat", version->data_format()},
                   {"SchemaDefinition", version->schema_definition()}},
                  std::string(absl::StripTrailingAsciiWhitespace(
                      version->schema_definition())));
}

int ListAll(Session& session, client::Client& client,
            const SchemaOptions& options) {
  const auto schemas = client.ListSchemas(options.registry);
  if (!schemas.ok()) return session.Fail(schemas.status());
  Json all = Json::array();
  Table table({{"REGISTRY"},
               {"SCHEMA"},
               {"FORMAT"},
               {"COMPATIBILITY"},
               {"LATEST VERSION", Align::kRight}});
  for (const v1::Schema& schema : *schemas) {
    all.push_back({{"RegistryName", schema.registry_name()},
                   {"SchemaName", schema.schema_name()},
                   {"DataFormat", schema.data_format()},
                   {"Compatibility", schema.compatibility()},
                   {"LatestSchemaVersion", schema.latest_version()}});
    table.AddRow({schema.registry_name(), schema.schema_name(),
                  schema.data_format(), schema.compatibility(),
                  absl::StrCat(schema.latest_version())});
  }
  if (session.json()) return ShowJson(session, {{"Schemas", all}});
  return ShowTable(session, table);
}

int Update(Session& session, client::Client& client,
           const SchemaOptions& options) {
  v1::UpdateSchemaRequest request;
  request.set_registry_name(options.registry);
  request.set_schema_name(options.name);
  request.set_compatibility(options.compatibility);
  return Conclude(
      session, client.UpdateSchema(request),
      {{"SchemaName", options.name}, {"Compatibility", options.compatibility}},
      absl::StrCat("the compatibility of schema ", options.name, " is now ",
                   options.compatibility));
}

int Delete(Session& session, client::Client& client,
           const SchemaOptions& options) {
  return Conclude(session, client.DeleteSchema(options.registry, options.name),
                  {{"SchemaName", options.name}, {"Deleted", true}},
                  absl::StrCat("schema ", options.name, " was deleted"));
}

constexpr char kSchemaFooter[] = R"(
The registry stores Avro, JSON Schema and Protobuf schemas, and rejects a new
version that is incompatible. AWS Glue clients use the same registry.

Examples:
  trireme schema create orders --format AVRO --definition file://order.avsc
  trireme schema register orders --definition file://order.avsc
  trireme schema show orders --version 1
)";
constexpr char kSchemaCreateFooter[] = R"(
The registry is created if it does not exist.

Examples:
  trireme schema create orders --definition file://order.avsc
  trireme schema create clicks --format JSON --compatibility FULL \
    --definition file://click.json
)";
constexpr char kSchemaRegisterFooter[] = R"(
The definition must satisfy the schema's compatibility mode. If it is already
registered, the command prints the existing version.

Examples:
  trireme schema register orders --definition file://order.avsc
)";
constexpr char kSchemaUpdateFooter[] = R"(
Examples:
  trireme schema update orders --compatibility FULL
)";
constexpr char kCompatibilityHelp[] =
    "Compatibility mode: BACKWARD, BACKWARD_ALL, FORWARD, FORWARD_ALL, FULL, "
    "FULL_ALL, NONE or DISABLED";

}  // namespace

void AddSchemaCommands(CLI::App& app, Session& session) {
  CLI::App* const schema =
      app.add_subcommand("schema", "Manage schemas in the schema registry");
  schema->require_subcommand(1);
  schema->footer(kSchemaFooter);
  const auto options = std::make_shared<SchemaOptions>();
  const auto add = [&, options](const char* name, const char* help,
                                SchemaRun run) {
    CLI::App* const added = schema->add_subcommand(name, help);
    added->add_option("--registry", options->registry,
                      absl::string_view(name) == "list"
                          ? "List only this registry's schemas"
                          : "Registry name [default: default-registry]");
    RunWithClient(*added, session, options, run);
    return added;
  };
  const auto add_named = [&](const char* name, const char* help,
                             SchemaRun run) {
    CLI::App* const added = add(name, help, run);
    added->add_option("SCHEMA", options->name, "Schema name")->required();
    return added;
  };
  const auto add_definition = [&options](CLI::App& command) {
    command
        .add_option("--definition", options->definition,
                    "Schema definition, or file://PATH to read it from a file")
        ->required();
  };
  CLI::App* const create =
      add_named("create", "Create a schema with its first version", Create);
  create->footer(kSchemaCreateFooter);
  add_definition(*create);
  create->add_option("--format", options->format,
                     "Data format: AVRO, JSON or PROTOBUF [default: AVRO]");
  create->add_option("--compatibility", options->compatibility,
                     absl::StrCat(kCompatibilityHelp, " [default: BACKWARD]"));
  create->add_option("--description", options->description,
                     "Description of the schema");
  CLI::App* const add_version =
      add_named("register", "Register a new version of a schema", Register);
  add_version->footer(kSchemaRegisterFooter);
  add_definition(*add_version);
  add_named("show", "Print the definition of a schema version", Show)
      ->footer("\nExamples:\n  trireme schema show orders --version 1\n")
      ->add_option("--version", options->version,
                   "Version number [default: the latest]");
  add("list", "List schemas", ListAll)
      ->footer("\nExamples:\n  trireme schema list --registry shop\n");
  add_named("update", "Change a schema's compatibility mode", Update)
      ->footer(kSchemaUpdateFooter)
      ->add_option("--compatibility", options->compatibility,
                   kCompatibilityHelp)
      ->required();
  add_named("delete", "Delete a schema and all its versions", Delete)
      ->footer("\nExamples:\n  trireme schema delete orders\n");
}

}  // namespace trireme::cli
