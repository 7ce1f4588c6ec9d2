// DestinationSettings is a delivery stream's destination in the terms of the
// API. It is stored as it was given, with Firehose's defaults filled in, so
// that a description returns what tools such as Terraform expect.
#ifndef TRIREME_SERVER_AWS_FIREHOSE_DESTINATION_SETTINGS_H_
#define TRIREME_SERVER_AWS_FIREHOSE_DESTINATION_SETTINGS_H_

#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "nlohmann/json.hpp"
#include "server/aws/protocol/message_view.h"
#include "server/aws/protocol/message_writer.h"

namespace trireme {

class DestinationSettings {
 public:
  // The requests have passed their shapes. Errors: InvalidArgumentException,
  // and ValidationException for a missing field.
  static absl::StatusOr<DestinationSettings> OfCreation(
      const nlohmann::json& request);
  absl::StatusOr<DestinationSettings> UpdatedBy(
      const nlohmann::json& request) const;

  // Errors: DataLoss, ValidationException.
  static absl::StatusOr<DestinationSettings> Parse(const std::string& stored);
  std::string Serialize() const;  // Without the access key.

  bool is_http() const { return is_http_; }
  // An HttpEndpoint- or ExtendedS3DestinationConfiguration.
  MessageView view() const { return MessageView(fields_); }
  // Only if the request had one.
  const std::optional<std::string>& access_key() const { return access_key_; }

  // Writes the fields of a DestinationDescription, except for its ID.
  void Describe(MessageWriter* writer) const;

 private:
  DestinationSettings(bool is_http, nlohmann::json fields)
      : is_http_(is_http), fields_(std::move(fields)) {}

  static absl::StatusOr<DestinationSettings> Named(
      const nlohmann::json& request, absl::string_view suffix);
  absl::Status Complete();

  bool is_http_;
  nlohmann::json fields_;
  std::optional<std::string> access_key_;
};

}  // namespace trireme

#endif  // TRIREME_SERVER_AWS_FIREHOSE_DESTINATION_SETTINGS_H_
