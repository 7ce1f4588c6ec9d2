#include "server/aws/firehose/destination_settings.h"

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/str_cat.h"
#include "server/aws/firehose/destination_shapes.h"
#include "storage/base/errors.h"
#include "storage/base/status_macros.h"

namespace trireme {
namespace {

using nlohmann::json;

constexpr const char* kHttpSettingsKey = "HttpEndpointDestinationConfiguration";
constexpr const char* kS3SettingsKey = "ExtendedS3DestinationConfiguration";
constexpr size_t kSettingsBytesMax = 100'000;

void RenameField(const char* from, const char* to, json* object) {
  const auto field = object->find(from);
  if (field == object->end()) return;
  json value = std::move(*field);
  object->erase(field);
  (*object)[to] = std::move(value);
}

// Structures are merged field by field, except for those that hold a choice.
void MergeSettings(const json& update, json* settings) {
  for (const auto& [name, value] : update.items()) {
    const bool is_choice = name == "InputFormatConfiguration" ||
                           name == "OutputFormatConfiguration" ||
                           name == "EncryptionConfiguration";
    // Terraform removes the conversion this way, and expects nothing to remain.
    const bool is_removal = name == "DataFormatConversionConfiguration" &&
                            value == json{{"Enabled", false}};
    if (value.is_object() && !is_choice && !is_removal &&
        settings->contains(name)) {
      MergeSettings(value, &(*settings)[name]);
    } else {
      (*settings)[name] = value;
    }
  }
}

void FillDefaults(const json& defaults, json* settings) {
  for (const auto& [name, value] : defaults.items()) {
    if (!settings->contains(name)) {
      (*settings)[name] = value;
    } else if (value.is_object()) {
      FillDefaults(value, &(*settings)[name]);
    }
  }
}

json BufferAndLogDefaults() {
  return {{"BufferingHints", {{"SizeInMBs", 5}, {"IntervalInSeconds", 300}}},
          {"CloudWatchLoggingOptions", {{"Enabled", false}}}};
}

void FillBucketDefaults(json* bucket) {
  FillDefaults(BufferAndLogDefaults(), bucket);
  FillDefaults({{"CompressionFormat", "UNCOMPRESSED"}}, bucket);
  json& encryption = (*bucket)["EncryptionConfiguration"];
  if (encryption.empty()) encryption = {{"NoEncryptionConfig", "NoEncryption"}};
}

void FillS3Defaults(json* s3) {
  const auto conversion = s3->find("DataFormatConversionConfiguration");
  if (conversion != s3->end()) {
    FillDefaults({{"Enabled", true}}, &*conversion);
    if (conversion->at("Enabled") == true)
      FillDefaults({{"BufferingHints", {{"SizeInMBs", 128}}}}, s3);
  }
  FillBucketDefaults(s3);
  FillDefaults({{"S3BackupMode", "Disabled"}}, s3);
  if (s3->contains("S3BackupConfiguration"))
    FillBucketDefaults(&s3->at("S3BackupConfiguration"));
}

void FillHttpDefaults(json* http) {
  FillDefaults(BufferAndLogDefaults(), http);
  FillDefaults(
      {{"RequestConfiguration",
        {{"ContentEncoding", "NONE"}, {"CommonAttributes", json::array()}}},
       {"RetryOptions", {{"DurationInSeconds", 300}}},
       {"S3BackupMode", "FailedDataOnly"}},
      http);
  FillBucketDefaults(&http->at("S3Configuration"));
}

}  // namespace

absl::StatusOr<DestinationSettings> DestinationSettings::Named(
    const json& request, absl::string_view suffix) {
  std::vector<DestinationSettings> given;
  for (const absl::string_view type : {"S3", "ExtendedS3", "HttpEndpoint"}) {
    const auto found = request.find(absl::StrCat(type, "Destination", suffix));
    if (found != request.end())
      given.push_back({type == "HttpEndpoint", *found});
  }
  if (given.size() == 1) return std::move(given[0]);
  return MakeError(
      ErrorReason::kInvalidArgument,
      absl::StrCat("the request has ", given.size(),
                   " destinations; give exactly one of ExtendedS3Destination",
                   suffix, ", S3Destination", suffix,
                   " and HttpEndpointDestination", suffix));
}

absl::Status DestinationSettings::Complete() {
  const Shape shape =
      is_http_ ? HttpEndpointDestinationShape(DestinationUse::kConfiguration)
               : ExtendedS3DestinationShape(DestinationUse::kConfiguration);
  if (shape.CheckTypes(MessageFormat::kJson, &fields_))
    return absl::DataLossError("the settings of a delivery stream are corrupt");
  Violations violations;
  shape.CheckConstraints(fields_, &violations);
  RETURN_IF_ERROR(violations.ToStatus());
  // Processors that were given must not be left out for want of this field.
  json& processing = fields_["ProcessingConfiguration"];
  FillDefaults({{"Processors", json::array()}}, &processing);
  FillDefaults({{"Enabled", !processing.at("Processors").empty()}},
               &processing);
  if (is_http_) {
    FillHttpDefaults(&fields_);
    json& endpoint = fields_.at("EndpointConfiguration");
    if (endpoint.contains("AccessKey"))
      access_key_ = endpoint.at("AccessKey").get<std::string>();
    endpoint.erase("AccessKey");
  } else {
    FillS3Defaults(&fields_);
  }
  const size_t bytes = Serialize().size();
  if (bytes <= kSettingsBytesMax) return absl::OkStatus();
  return MakeError(ErrorReason::kInvalidArgument,
                   absl::StrCat("the destination's settings have ", bytes,
                                " bytes; the limit is ", kSettingsBytesMax));
}

absl::StatusOr<DestinationSettings> DestinationSettings::OfCreation(
    const json& request) {
  ASSIGN_OR_RETURN(DestinationSettings settings,
                   Named(request, "Configuration"));
  RETURN_IF_ERROR(settings.Complete());
  return settings;
}

absl::StatusOr<DestinationSettings> DestinationSettings::UpdatedBy(
    const json& request) const {
  ASSIGN_OR_RETURN(DestinationSettings settings, Named(request, "Update"));
  RenameField("S3BackupUpdate", "S3BackupConfiguration", &settings.fields_);
  RenameField("S3Update", "S3Configuration", &settings.fields_);
  // Another type of destination starts from nothing.
  if (settings.is_http_ == is_http_) {
    const json update = std::exchange(settings.fields_, fields_);
    // Without processors, `Enabled` is false by default, which must not turn
    // off those of the update.
    json& processing = settings.fields_.at("ProcessingConfiguration");
    if (processing.at("Processors").empty() &&
        update.contains("ProcessingConfiguration"))
      processing.erase("Enabled");
    MergeSettings(update, &settings.fields_);
  }
  RETURN_IF_ERROR(settings.Complete());
  if (view().String("S3BackupMode") == "Enabled" &&
      settings.view().String("S3BackupMode") == "Disabled") {
    return MakeError(ErrorReason::kInvalidArgument,
                     "S3BackupMode cannot change from Enabled to Disabled; "
                     "create another delivery stream instead");
  }
  return settings;
}

absl::StatusOr<DestinationSettings> DestinationSettings::Parse(
    const std::string& stored) {
  const json::parser_callback_t is_shallow = [](int depth, json::parse_event_t,
                                                json&) { return depth < 16; };
  return OfCreation(
      json::parse(stored, is_shallow, /*allow_exceptions=*/false));
}

std::string DestinationSettings::Serialize() const {
  return json{{is_http_ ? kHttpSettingsKey : kS3SettingsKey, fields_}}.dump();
}

void DestinationSettings::Describe(MessageWriter* writer) const {
  json fields = fields_;
  if (is_http_) {
    RenameField("S3Configuration", "S3DestinationDescription", &fields);
    return WriteStoredValue(fields,
                            &writer->Key("HttpEndpointDestinationDescription"));
  }
  RenameField("S3BackupConfiguration", "S3BackupDescription", &fields);
  WriteStoredValue(fields, &writer->Key("ExtendedS3DestinationDescription"));
  // Firehose describes both forms. The shape drops the extended fields.
  S3DestinationShape(DestinationUse::kConfiguration)
      .CheckTypes(MessageFormat::kJson, &fields);
  WriteStoredValue(fields, &writer->Key("S3DestinationDescription"));
}

}  // namespace trireme
