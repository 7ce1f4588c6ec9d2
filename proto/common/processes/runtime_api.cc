#include "proto/common/processes/runtime_api.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "proto/common/text/utf8.h"

namespace trireme {
namespace {

constexpr size_t kErrorTextBytesMax = 1000;

std::string ErrorLine(absl::string_view text) {
  const std::string valid = ToUtf8(text);
  std::string line(Utf8Prefix(valid, kErrorTextBytesMax));
  std::replace_if(
      line.begin(), line.end(),
      [](unsigned char c) { return c < ' ' || c == 0x7F; }, ' ');
  if (line.size() < valid.size()) line += "...";
  return line;
}

std::string TextField(const nlohmann::json& object, const char* name) {
  const auto field = object.find(name);
  if (field == object.end() || !field->is_string()) return "";
  return field->get<std::string>();
}

// The variables that are added, over those that are inherited.
class AddedVariables {
 public:
  std::string Get(const std::string& name) const {
    if (const auto at = added_.find(name); at != added_.end()) {
      return at->second;
    }
    const char* const value = std::getenv(name.c_str());
    return value == nullptr ? "" : value;
  }
  void Set(const std::string& name, std::string value) {
    added_[name] = std::move(value);
  }
  void SetDefault(const std::string& name, std::string value) {
    if (Get(name).empty() && !value.empty()) Set(name, std::move(value));
  }
  std::vector<std::string> List() const {
    std::vector<std::string> list;
    list.reserve(added_.size());
    for (const auto& [name, value] : added_) {
      list.push_back(absl::StrCat(name, "=", value));
    }
    return list;
  }

 private:
  std::map<std::string, std::string> added_;
};

// Runtimes that use libcurl would otherwise ask a proxy for their events.
void BypassProxy(AddedVariables& variables) {
  variables.SetDefault("no_proxy", variables.Get("NO_PROXY"));
  variables.SetDefault("NO_PROXY", variables.Get("no_proxy"));
  for (const char* const name : {"no_proxy", "NO_PROXY"}) {
    const std::string hosts = variables.Get(name);
    if (hosts == "*") continue;
    variables.Set(name,
                  absl::StrCat(hosts, hosts.empty() ? "" : ",", "127.0.0.1"));
  }
}

}  // namespace

RuntimeRoute RouteOf(absl::string_view method, absl::string_view target) {
  using Kind = RuntimeRoute::Kind;
  target = target.substr(0, target.find('?'));
  if (!absl::ConsumePrefix(&target, "/2018-06-01/runtime/")) return {};
  if (method == "GET" && target == "invocation/next") return {Kind::kNext};
  if (method != "POST") return {};
  if (target == "init/error") return {Kind::kInitError};
  if (!absl::ConsumePrefix(&target, "invocation/")) return {};
  if (absl::ConsumeSuffix(&target, "/response")) {
    return {Kind::kResponse, target};
  }
  if (absl::ConsumeSuffix(&target, "/error")) return {Kind::kError, target};
  return {};
}

ReportedError ParseReportedError(absl::string_view body) {
  using Json = nlohmann::json;
  // Only the top level is kept, so nesting costs no memory.
  const Json json = Json::parse(
      body.begin(), body.end(),
      [](int depth, Json::parse_event_t, const Json&) { return depth <= 1; },
      /*allow_exceptions=*/false);
  const std::string type = TextField(json, "errorType");
  const std::string message = TextField(json, "errorMessage");
  if (type.empty() && message.empty()) {
    return {body.empty() ? "the handler reported an error" : ErrorLine(body)};
  }
  const bool both = !type.empty() && !message.empty();
  return {ErrorLine(absl::StrCat(type, both ? ": " : "", message)),
          type == "Runtime.ImportModuleError" ||
              type == "Runtime.HandlerNotFound" ||
              type == "Runtime.MalformedHandlerName" ||
              type == "Runtime.UserCodeSyntaxError"};
}

std::string UuidText(uint64_t high, uint64_t low) {
  return absl::StrFormat("%08x-%04x-4%03x-%04x-%012x", high >> 32,
                         (high >> 16) & 0xFFFF, high & 0xFFF,
                         0x8000 | ((low >> 48) & 0x3FFF), low & 0xFFFFFFFFFFFF);
}

std::string EventHeaders(absl::string_view request_id,
                         absl::string_view function_arn, absl::Time deadline) {
  // The X-Ray SDKs log errors without a trace. This one is not sampled.
  const std::string digits = absl::StrReplaceAll(request_id, {{"-", ""}});
  return absl::StrCat(
      "Content-Type: application/json\r\n"
      "Lambda-Runtime-Aws-Request-Id: ",
      request_id,
      "\r\nLambda-Runtime-Deadline-Ms: ", absl::ToUnixMillis(deadline),
      "\r\nLambda-Runtime-Invoked-Function-Arn: ", ErrorLine(function_arn),
      "\r\nLambda-Runtime-Trace-Id: Root=1-",
      absl::Hex(absl::ToUnixSeconds(absl::Now()), absl::kZeroPad8), "-",
      digits.substr(0, 24), ";Parent=", digits.substr(0, 16), ";Sampled=0\r\n");
}

std::vector<std::string> RuntimeEnvironment(const FunctionOptions& options,
                                            uint16_t port,
                                            absl::string_view process_id) {
  AddedVariables variables;
  for (const std::string& variable : options.environment) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(variable, absl::MaxSplits('=', 1));
    variables.Set(parts.first, parts.second);
  }
  variables.Set("AWS_LAMBDA_RUNTIME_API", absl::StrCat("127.0.0.1:", port));
  variables.Set("AWS_LAMBDA_FUNCTION_NAME", options.name);
  variables.Set("AWS_LAMBDA_FUNCTION_VERSION", "$LATEST");
  variables.Set("AWS_LAMBDA_FUNCTION_MEMORY_SIZE",
                absl::StrCat(options.memory_size_mb));
  variables.Set("AWS_LAMBDA_INITIALIZATION_TYPE", "on-demand");
  variables.Set("AWS_LAMBDA_LOG_GROUP_NAME", "/aws/lambda/" + options.name);
  variables.Set("AWS_LAMBDA_LOG_STREAM_NAME",
                absl::StrCat(absl::FormatTime("%Y/%m/%d/[$LATEST]", absl::Now(),
                                              absl::UTCTimeZone()),
                             absl::StrReplaceAll(process_id, {{"-", ""}})));
  variables.SetDefault("AWS_REGION", variables.Get("AWS_DEFAULT_REGION"));
  variables.SetDefault("AWS_REGION", options.region);
  variables.SetDefault("AWS_DEFAULT_REGION", variables.Get("AWS_REGION"));
  std::error_code unknown;
  variables.SetDefault("LAMBDA_TASK_ROOT",
                       std::filesystem::current_path(unknown).string());
  BypassProxy(variables);
  return variables.List();
}

}  // namespace trireme
