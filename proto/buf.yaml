# Rules for `buf lint` and `buf breaking`, which tests/compat/grpc/protos.py runs.
# Every exception is for a name that was released and cannot change.
version: v2
modules:
  # The public API.
  - path: .
    includes: [trireme/v1]
    lint:
      use: [STANDARD]
      except:
        # The name of a service is part of each call's path.
        - SERVICE_SUFFIX
        # The names of enum values appear in JSON, and many are those of Kinesis.
        - ENUM_VALUE_PREFIX
      ignore_only:
        # The names of these zero values, which are defaults, appear in JSON.
        ENUM_ZERO_VALUE_SUFFIX: [trireme/v1/channels.proto, trireme/v1/queues.proto]
        # The Kinesis Producer Library defines this format.
        FIELD_NOT_REQUIRED: [trireme/v1/aggregated_record.proto]
        # Streaming and dead-letter calls share messages with their ordinary
        # counterparts, and released programs use these type names.
        RPC_REQUEST_RESPONSE_UNIQUE: &shared_messages
          [trireme/v1/queues.proto, trireme/v1/records.proto]
        RPC_REQUEST_STANDARD_NAME: *shared_messages
        RPC_RESPONSE_STANDARD_NAME: *shared_messages

  # What nodes send to each other and write to disk.
  - path: .
    includes: [trireme/internal]
    lint:
      use: [STANDARD]
      except:
        # Nodes of neighboring releases call each other by the package
        # trireme.v1 and the service name Replication.
        - PACKAGE_DIRECTORY_MATCH
        - SERVICE_SUFFIX
      ignore_only:
        # These zero values have a meaning on disk or between nodes.
        ENUM_ZERO_VALUE_SUFFIX:
          - trireme/internal/group_commands.proto
          - trireme/internal/queue_calls.proto
          - trireme/internal/queue_rows.proto
        # The message types of these calls are those of the previous release.
        RPC_REQUEST_RESPONSE_UNIQUE: &replication [trireme/internal/replication.proto]
        RPC_REQUEST_STANDARD_NAME: *replication
        RPC_RESPONSE_STANDARD_NAME: *replication

  # Copies of Google's and gRPC's files, which must match their originals.
  - path: .
    includes: [google, grpc]
    lint:
      ignore: [google, grpc]

breaking:
  use: [WIRE_JSON]
