// The permissions that each operation needs, declared once for all front ends
// (docs/reference/policies.md#actions-and-resources). A front end cannot serve
// an operation that is not declared here.
#ifndef TRIREME_SERVER_ACCESS_API_OPERATIONS_H_
#define TRIREME_SERVER_ACCESS_API_OPERATIONS_H_

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace trireme {

// What an operation acts on. It selects the fields of the request that name the
// resource, and authorization ignores all other fields.
enum class ActsOn {
  kNothing,  // Every authenticated caller may run it.
  kCluster,  // Its resource is "*".
  kAllStreams,
  kStream,
  kListedStream,  // The stream of the page token, or else the named stream.
  kIteratorStream,
  kGroup,           // A consumer group, whose owners matter.
  kWorkerGroup,     // The same, by the handle of a worker.
  kDescribedGroup,  // The group if one is named, or else the stream.
  kConsumer,
  kSubscription,  // The consumer if one is named, or else the stream.
  kResourceArn,   // A stream, consumer, queue or channel.
  kNewQueue,
  kQueue,
  kFilteredQueues,  // Each stream of the filter, or else all streams.
  kChannel,
  kFilteredChannels,
  kDeliveryStream,  // A new one has the named stream as its source.
  kUser,
  kAccessKey,
  // server/aws/dynamodb/table_access.cc resolves these.
  kAllTables,
  kTable,
  kTableOrIndex,
  kTableArn,
  kBatchTables,
  kTransactionTables,  // Each part needs the permission of its own operation.
  // server/broker/schema_access.cc resolves these.
  kRegistry,
  kRegistryOrAll,
  kSchema,
  kSchemaVersion,  // The schema of the version ID, or else the named schema.
  kGlueArn,
  // server/aws/glue/ resolves these.
  kDataCatalog,
  kDatabase,
  kCatalogTable,
  // An object, a function or an endpoint that a channel delivers to.
  kDestination,
};

struct ActionName {
  absl::string_view name;
  // The name that release 0.2 checked instead. Stored policies rely on it.
  absl::string_view former;
};

struct ApiOperation {
  absl::string_view action;  // Such as "kinesis:PutRecord".
  ActsOn acts_on = ActsOn::kCluster;
  absl::string_view former_action;  // See ActionName.
  // Must be allowed as well, on the stream that the new resource reads.
  ActionName associate;
  // Must not be denied if the request has tags.
  absl::string_view tag_action;
  // It gives out a stream's records, so a Deny of GetRecords covers it.
  bool delivers_records = false;
};

absl::Span<const ApiOperation> ApiOperations();

// Null if there is none. Like policies, it ignores case and knows former names.
const ApiOperation* FindApiOperation(absl::string_view action);

// For operations that the program itself names. It CHECKs that one exists.
const ApiOperation& DeclaredOperation(absl::string_view action);

}  // namespace trireme

#endif  // TRIREME_SERVER_ACCESS_API_OPERATIONS_H_
