#include "client/cli/session/contexts.h"

#include <cstdlib>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "client/cli/output/format.h"
#include "client/status_macros.h"
#include "proto/common/text/whole_file.h"
#include "storage/objects/private_file.h"

namespace trireme::cli {
namespace {

std::string Environment(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

Json ToJson(const ClusterContext& context) {
  Json json{{"endpoints", context.endpoints}};
  if (context.tls.has_value()) {
    json["tls"] = {{"ca", context.tls->ca},
                   {"certificate", context.tls->certificate},
                   {"key", context.tls->key}};
  }
  if (context.access_key.has_value()) {
    json["access_key_id"] = context.access_key->id;
    json["secret_access_key"] = context.access_key->secret;
  }
  return json;
}

ClusterContext FromJson(const Json& json) {
  ClusterContext context;
  context.endpoints = json.value("endpoints", context.endpoints);
  if (json.contains("tls")) {
    const Json& tls = json["tls"];
    context.tls = {tls.value("ca", ""), tls.value("certificate", ""),
                   tls.value("key", "")};
  }
  if (json.contains("access_key_id")) {
    context.access_key = {json.value("access_key_id", ""),
                          json.value("secret_access_key", "")};
  }
  return context;
}

}  // namespace

std::string Contexts::DefaultPath() {
  std::string path = Environment("TRIREME_CONTEXTS");
  if (!path.empty()) return path;
  std::string folder = Environment("XDG_CONFIG_HOME");
  if (folder.empty()) folder = Environment("HOME") + "/.config";
  return folder + "/trireme/contexts.json";
}

absl::StatusOr<Contexts> Contexts::Load(const std::string& path) {
  std::error_code ignored;
  if (!std::filesystem::exists(path, ignored)) return Contexts();
  CLIENT_ASSIGN_OR_RETURN(
      const std::string text,
      ReadWholeFile("", path, SIZE_MAX, absl::StatusCode::kInvalidArgument));
  Contexts contexts;
  try {
    const Json json = Json::parse(text);
    contexts.selected = json.value("selected", "");
    for (const auto& [name, context] : json.at("contexts").items()) {
      contexts.all[name] = FromJson(context);
    }
  } catch (const Json::exception& error) {
    // The rest of the message quotes the file, which has secrets.
    const absl::string_view why = error.what();
    return absl::InvalidArgumentError(absl::StrCat(
        "cannot parse the contexts file ", path, ": ",
        why.substr(0, why.find("; last read")),
        "; fix it, or delete it and run `trireme context save` again"));
  }
  return contexts;
}

absl::Status Contexts::Save(const std::string& path) const {
  Json json{{"selected", selected}, {"contexts", Json::object()}};
  for (const auto& [name, context] : all) {
    json["contexts"][name] = ToJson(context);
  }
  std::error_code ignored;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(),
                                      ignored);
  return WritePrivateFile(path, Dump(json, true) + "\n");
}

}  // namespace trireme::cli
