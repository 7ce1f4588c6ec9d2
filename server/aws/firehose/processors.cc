#include "server/aws/firehose/processors.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/validation.h"

namespace trireme {
namespace {

using Parameters = std::map<absl::string_view, absl::string_view>;

absl::Status BadProcessor(absl::string_view type, absl::string_view reason) {
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("the processor ", type, " ", reason));
}

absl::StatusOr<Parameters> ParametersOf(
    const MessageView& processor, const std::set<absl::string_view>& allowed) {
  const absl::string_view type = processor.String("Type");
  Parameters parameters;
  for (const MessageView& parameter : processor.Structures("Parameters")) {
    const absl::string_view name = parameter.String("ParameterName");
    if (!allowed.contains(name))
      return BadProcessor(type, absl::StrCat("has no parameter ", name));
    if (!parameters.emplace(name, parameter.String("ParameterValue")).second)
      return BadProcessor(type, absl::StrCat("has ", name, " twice"));
  }
  return parameters;
}

struct NumberRule {
  absl::string_view name;
  double fallback;
  double min;
  double max;
  bool is_whole = true;
};

absl::StatusOr<double> NumberOf(const Parameters& parameters,
                                const NumberRule& rule) {
  const auto found = parameters.find(rule.name);
  if (found == parameters.end()) return rule.fallback;
  double value = 0;
  if (absl::SimpleAtod(found->second, &value) && value >= rule.min &&
      value <= rule.max &&
      (!rule.is_whole || value == static_cast<uint32_t>(value)))
    return value;
  return BadProcessor(
      "Lambda", absl::StrCat("has ", rule.name, " '", found->second,
                             "'; it must be a ", rule.is_whole ? "whole " : "",
                             "number from ", rule.min, " to ", rule.max));
}

// arn:PARTITION:lambda:REGION:ACCOUNT:function:NAME[:QUALIFIER]
absl::StatusOr<std::string> ProgramOfFunction(absl::string_view arn) {
  std::vector<absl::string_view> parts = absl::StrSplit(arn, ':');
  if (parts.size() == 8 && parts[7] == "$LATEST") parts.pop_back();
  if ((parts.size() != 7 && parts.size() != 8) || parts[0] != "arn" ||
      parts[2] != "lambda" || parts[5] != "function" ||
      !absl::c_all_of(parts, IsResourceName)) {
    return BadProcessor(
        "Lambda", absl::StrCat("has the LambdaArn '", arn,
                               "'; it must have the form "
                               "arn:aws:lambda:REGION:ACCOUNT:function:NAME"));
  }
  return parts.size() == 7 ? std::string(parts[6])
                           : absl::StrCat(parts[6], ".", parts[7]);
}

absl::Status AddLambda(const MessageView& processor,
                       v1::FirehoseFunction* function) {
  ASSIGN_OR_RETURN(
      const Parameters parameters,
      ParametersOf(processor, {"LambdaArn", "RoleArn", "NumberOfRetries",
                               "BufferSizeInMBs", "BufferIntervalInSeconds"}));
  if (!parameters.contains("LambdaArn"))
    return BadProcessor("Lambda", "needs the parameter LambdaArn");
  function->set_arn(std::string(parameters.at("LambdaArn")));
  ASSIGN_OR_RETURN(*function->mutable_program(),
                   ProgramOfFunction(function->arn()));
  ASSIGN_OR_RETURN(const double retries,
                   NumberOf(parameters, {"NumberOfRetries", 3, 0, 300}));
  ASSIGN_OR_RETURN(const double mib,
                   NumberOf(parameters, {"BufferSizeInMBs", 1, 0.2, 3, false}));
  ASSIGN_OR_RETURN(
      const double seconds,
      NumberOf(parameters, {"BufferIntervalInSeconds", 60, 0, 900}));
  function->set_retries(static_cast<uint32_t>(retries));
  function->set_event_bytes(static_cast<uint32_t>(mib * (1U << 20)));
  function->set_interval_s(static_cast<uint32_t>(seconds));
  return absl::OkStatus();
}

// The processor has at most this parameter, with one of these values.
absl::Status CheckOnlyParameter(const MessageView& processor,
                                absl::string_view name,
                                const std::vector<absl::string_view>& values) {
  ASSIGN_OR_RETURN(const Parameters parameters,
                   ParametersOf(processor, {name}));
  if (parameters.empty() || absl::c_linear_search(values, parameters.at(name)))
    return absl::OkStatus();
  return BadProcessor(processor.String("Type"),
                      absl::StrCat("has ", name, " '", parameters.at(name),
                                   "'; only ", values[0], " is supported"));
}

}  // namespace

absl::Status AddProcessors(const MessageView& processing,
                           v1::FirehoseDelivery* delivery) {
  if (!processing.Boolean("Enabled")) return absl::OkStatus();
  std::set<absl::string_view> types;
  for (const MessageView& processor : processing.Structures("Processors")) {
    const absl::string_view type = processor.String("Type");
    if (!types.insert(type).second)
      return BadProcessor(type, "is given twice; give it once");
    if (type == "Lambda") {
      RETURN_IF_ERROR(AddLambda(processor, delivery->mutable_function()));
    } else if (type == "Decompression") {
      RETURN_IF_ERROR(
          CheckOnlyParameter(processor, "CompressionFormat", {"GZIP"}));
      delivery->set_decompresses(true);
    } else if (type == "AppendDelimiterToRecord") {
      // Templates write the line break escaped, or in base64.
      RETURN_IF_ERROR(
          CheckOnlyParameter(processor, "Delimiter", {"\\n", "\n", "Cg=="}));
      delivery->set_appends_newline(true);
    } else if (type == "CloudWatchLogProcessing" &&
               !processor.Structures("Parameters").empty()) {
      // Templates name it even when it is to leave the records as they are.
      RETURN_IF_ERROR(CheckOnlyParameter(processor, "DataMessageExtraction",
                                         {"false", "False"}));
    } else {
      return BadProcessor(type,
                          "is not supported; use Lambda, Decompression or "
                          "AppendDelimiterToRecord");
    }
  }
  return absl::OkStatus();
}

}  // namespace trireme
