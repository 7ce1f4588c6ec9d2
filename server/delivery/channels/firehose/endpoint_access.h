// Which HTTP endpoints a node may call, and the access keys that it sends to
// them (docs/guides/firehose.md#deliver-to-an-http-endpoint).
#ifndef TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_ENDPOINT_ACCESS_H_
#define TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_ENDPOINT_ACCESS_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "server/base/api/channel_places.h"
#include "server/base/encryption/master_keys.h"
#include "trireme/internal/channel_rows.pb.h"

namespace trireme {

// The entry that allows the URL, and the longest one if there are several.
// Errors: InvalidArgumentException.
absl::StatusOr<AllowedEndpoint> FindAllowedEndpoint(const ChannelPlaces& places,
                                                    const std::string& url);
// The scheme, the host and the port, as they are written.
absl::string_view OriginOfUrl(absl::string_view url);

// Stores the key, wrapped with the current master key if there is one.
void SetAccessKey(absl::string_view key, const MasterKeys& master_keys,
                  absl::string_view stream_name,
                  v1::FirehoseEndpoint* endpoint);
// Empty if the endpoint has none. Errors: kKmsNotFound, also while the endpoint
// lacks a secret that a backup has withheld.
absl::StatusOr<std::string> AccessKeyOf(const v1::FirehoseEndpoint& endpoint,
                                        const MasterKeys& master_keys,
                                        absl::string_view stream_name);

// For a backup of a delivery stream with an endpoint. It wraps the access key
// and the query of the URL, or leaves them out if there is no master key.
void WithholdEndpointSecrets(const MasterKeys& master_keys,
                             v1::ChannelRow* row);
// Puts a withheld query back. False: there is none that `master_keys` opens.
bool RestoreEndpointQuery(const MasterKeys& master_keys, v1::ChannelRow* row);

}  // namespace trireme

#endif  // TRIREME_SERVER_DELIVERY_CHANNELS_FIREHOSE_ENDPOINT_ACCESS_H_
