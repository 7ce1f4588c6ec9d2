from google.protobuf import timestamp_pb2 as _timestamp_pb2
from trireme.v1 import records_pb2 as _records_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class AssignLeasesRequest(_message.Message):
    __slots__ = ["assignments", "group_name", "stream_arn", "stream_id", "stream_name"]
    ASSIGNMENTS_FIELD_NUMBER: _ClassVar[int]
    GROUP_NAME_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    assignments: _containers.RepeatedCompositeFieldContainer[LeaseAssignment]
    group_name: str
    stream_arn: str
    stream_id: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., stream_id: _Optional[str] = ..., group_name: _Optional[str] = ..., assignments: _Optional[_Iterable[_Union[LeaseAssignment, _Mapping]]] = ...) -> None: ...

class AssignLeasesResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class CheckpointRequest(_message.Message):
    __slots__ = ["checkpoints", "worker"]
    CHECKPOINTS_FIELD_NUMBER: _ClassVar[int]
    WORKER_FIELD_NUMBER: _ClassVar[int]
    checkpoints: _containers.RepeatedCompositeFieldContainer[ShardCheckpoint]
    worker: WorkerHandle
    def __init__(self, worker: _Optional[_Union[WorkerHandle, _Mapping]] = ..., checkpoints: _Optional[_Iterable[_Union[ShardCheckpoint, _Mapping]]] = ...) -> None: ...

class CheckpointResponse(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[LeaseResult]
    def __init__(self, results: _Optional[_Iterable[_Union[LeaseResult, _Mapping]]] = ...) -> None: ...

class ConsumerGroupSettings(_message.Message):
    __slots__ = ["hand_off_timeout_ms", "lease_duration_ms", "starting_position"]
    HAND_OFF_TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    LEASE_DURATION_MS_FIELD_NUMBER: _ClassVar[int]
    STARTING_POSITION_FIELD_NUMBER: _ClassVar[int]
    hand_off_timeout_ms: int
    lease_duration_ms: int
    starting_position: _records_pb2.StartingPosition
    def __init__(self, lease_duration_ms: _Optional[int] = ..., hand_off_timeout_ms: _Optional[int] = ..., starting_position: _Optional[_Union[_records_pb2.StartingPosition, _Mapping]] = ...) -> None: ...

class ConsumerGroupSummary(_message.Message):
    __slots__ = ["free_lease_count", "group_name", "lease_count", "worker_count"]
    FREE_LEASE_COUNT_FIELD_NUMBER: _ClassVar[int]
    GROUP_NAME_FIELD_NUMBER: _ClassVar[int]
    LEASE_COUNT_FIELD_NUMBER: _ClassVar[int]
    WORKER_COUNT_FIELD_NUMBER: _ClassVar[int]
    free_lease_count: int
    group_name: str
    lease_count: int
    worker_count: int
    def __init__(self, group_name: _Optional[str] = ..., worker_count: _Optional[int] = ..., lease_count: _Optional[int] = ..., free_lease_count: _Optional[int] = ...) -> None: ...

class DeleteConsumerGroupRequest(_message.Message):
    __slots__ = ["group_name", "stream_arn", "stream_id", "stream_name"]
    GROUP_NAME_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    group_name: str
    stream_arn: str
    stream_id: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., stream_id: _Optional[str] = ..., group_name: _Optional[str] = ...) -> None: ...

class DeleteConsumerGroupResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DescribeConsumerGroupRequest(_message.Message):
    __slots__ = ["group_name", "max_results", "next_token", "stream_arn", "stream_id", "stream_name"]
    GROUP_NAME_FIELD_NUMBER: _ClassVar[int]
    MAX_RESULTS_FIELD_NUMBER: _ClassVar[int]
    NEXT_TOKEN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    group_name: str
    max_results: int
    next_token: str
    stream_arn: str
    stream_id: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., stream_id: _Optional[str] = ..., group_name: _Optional[str] = ..., max_results: _Optional[int] = ..., next_token: _Optional[str] = ...) -> None: ...

class DescribeConsumerGroupResponse(_message.Message):
    __slots__ = ["group_name", "leases", "next_token", "owners", "settings", "stream_name", "workers"]
    GROUP_NAME_FIELD_NUMBER: _ClassVar[int]
    LEASES_FIELD_NUMBER: _ClassVar[int]
    NEXT_TOKEN_FIELD_NUMBER: _ClassVar[int]
    OWNERS_FIELD_NUMBER: _ClassVar[int]
    SETTINGS_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    WORKERS_FIELD_NUMBER: _ClassVar[int]
    group_name: str
    leases: _containers.RepeatedCompositeFieldContainer[LeaseDescription]
    next_token: str
    owners: _containers.RepeatedScalarFieldContainer[str]
    settings: ConsumerGroupSettings
    stream_name: str
    workers: _containers.RepeatedCompositeFieldContainer[WorkerDescription]
    def __init__(self, group_name: _Optional[str] = ..., stream_name: _Optional[str] = ..., settings: _Optional[_Union[ConsumerGroupSettings, _Mapping]] = ..., workers: _Optional[_Iterable[_Union[WorkerDescription, _Mapping]]] = ..., leases: _Optional[_Iterable[_Union[LeaseDescription, _Mapping]]] = ..., next_token: _Optional[str] = ..., owners: _Optional[_Iterable[str]] = ...) -> None: ...

class HeartbeatRequest(_message.Message):
    __slots__ = ["draining", "leases", "worker"]
    DRAINING_FIELD_NUMBER: _ClassVar[int]
    LEASES_FIELD_NUMBER: _ClassVar[int]
    WORKER_FIELD_NUMBER: _ClassVar[int]
    draining: bool
    leases: _containers.RepeatedCompositeFieldContainer[LeaseRef]
    worker: WorkerHandle
    def __init__(self, worker: _Optional[_Union[WorkerHandle, _Mapping]] = ..., leases: _Optional[_Iterable[_Union[LeaseRef, _Mapping]]] = ..., draining: bool = ...) -> None: ...

class HeartbeatResponse(_message.Message):
    __slots__ = ["leases"]
    LEASES_FIELD_NUMBER: _ClassVar[int]
    leases: _containers.RepeatedCompositeFieldContainer[WorkerLease]
    def __init__(self, leases: _Optional[_Iterable[_Union[WorkerLease, _Mapping]]] = ...) -> None: ...

class JoinConsumerGroupRequest(_message.Message):
    __slots__ = ["existing_only", "group_name", "settings", "stream_arn", "stream_id", "stream_name", "worker_id"]
    EXISTING_ONLY_FIELD_NUMBER: _ClassVar[int]
    GROUP_NAME_FIELD_NUMBER: _ClassVar[int]
    SETTINGS_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    WORKER_ID_FIELD_NUMBER: _ClassVar[int]
    existing_only: bool
    group_name: str
    settings: ConsumerGroupSettings
    stream_arn: str
    stream_id: str
    stream_name: str
    worker_id: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., stream_id: _Optional[str] = ..., group_name: _Optional[str] = ..., worker_id: _Optional[str] = ..., settings: _Optional[_Union[ConsumerGroupSettings, _Mapping]] = ..., existing_only: bool = ...) -> None: ...

class JoinConsumerGroupResponse(_message.Message):
    __slots__ = ["settings", "worker"]
    SETTINGS_FIELD_NUMBER: _ClassVar[int]
    WORKER_FIELD_NUMBER: _ClassVar[int]
    settings: ConsumerGroupSettings
    worker: WorkerHandle
    def __init__(self, worker: _Optional[_Union[WorkerHandle, _Mapping]] = ..., settings: _Optional[_Union[ConsumerGroupSettings, _Mapping]] = ...) -> None: ...

class LeaseAssignment(_message.Message):
    __slots__ = ["shard_id", "worker_id"]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    WORKER_ID_FIELD_NUMBER: _ClassVar[int]
    shard_id: str
    worker_id: str
    def __init__(self, shard_id: _Optional[str] = ..., worker_id: _Optional[str] = ...) -> None: ...

class LeaseDescription(_message.Message):
    __slots__ = ["bytes_per_second", "checkpoint", "has_missed_records", "has_pending_checkpoint", "millis_behind", "next_worker_id", "owner_switches_since_checkpoint", "shard_id", "state", "worker_id"]
    class State(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    BYTES_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    ENDED: LeaseDescription.State
    FREE: LeaseDescription.State
    HANDING_OFF: LeaseDescription.State
    HAS_MISSED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    HAS_PENDING_CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    MILLIS_BEHIND_FIELD_NUMBER: _ClassVar[int]
    NEXT_WORKER_ID_FIELD_NUMBER: _ClassVar[int]
    OWNED: LeaseDescription.State
    OWNER_SWITCHES_SINCE_CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    STATE_UNSPECIFIED: LeaseDescription.State
    WAITING: LeaseDescription.State
    WORKER_ID_FIELD_NUMBER: _ClassVar[int]
    bytes_per_second: int
    checkpoint: ShardPosition
    has_missed_records: bool
    has_pending_checkpoint: bool
    millis_behind: int
    next_worker_id: str
    owner_switches_since_checkpoint: int
    shard_id: str
    state: LeaseDescription.State
    worker_id: str
    def __init__(self, shard_id: _Optional[str] = ..., state: _Optional[_Union[LeaseDescription.State, str]] = ..., worker_id: _Optional[str] = ..., next_worker_id: _Optional[str] = ..., checkpoint: _Optional[_Union[ShardPosition, _Mapping]] = ..., has_pending_checkpoint: bool = ..., millis_behind: _Optional[int] = ..., bytes_per_second: _Optional[int] = ..., owner_switches_since_checkpoint: _Optional[int] = ..., has_missed_records: bool = ...) -> None: ...

class LeaseDetails(_message.Message):
    __slots__ = ["checkpoint", "hash_key_range", "pending_checkpoint", "pending_state"]
    CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    HASH_KEY_RANGE_FIELD_NUMBER: _ClassVar[int]
    PENDING_CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    PENDING_STATE_FIELD_NUMBER: _ClassVar[int]
    checkpoint: ShardPosition
    hash_key_range: _records_pb2.HashKeyRange
    pending_checkpoint: ShardPosition
    pending_state: bytes
    def __init__(self, checkpoint: _Optional[_Union[ShardPosition, _Mapping]] = ..., pending_checkpoint: _Optional[_Union[ShardPosition, _Mapping]] = ..., pending_state: _Optional[bytes] = ..., hash_key_range: _Optional[_Union[_records_pb2.HashKeyRange, _Mapping]] = ...) -> None: ...

class LeaseRef(_message.Message):
    __slots__ = ["bytes_per_second", "lease_counter", "shard_id"]
    BYTES_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    LEASE_COUNTER_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    bytes_per_second: int
    lease_counter: int
    shard_id: str
    def __init__(self, shard_id: _Optional[str] = ..., lease_counter: _Optional[int] = ..., bytes_per_second: _Optional[int] = ...) -> None: ...

class LeaseResult(_message.Message):
    __slots__ = ["error_code", "error_message"]
    ERROR_CODE_FIELD_NUMBER: _ClassVar[int]
    ERROR_MESSAGE_FIELD_NUMBER: _ClassVar[int]
    error_code: str
    error_message: str
    def __init__(self, error_code: _Optional[str] = ..., error_message: _Optional[str] = ...) -> None: ...

class LeaveConsumerGroupRequest(_message.Message):
    __slots__ = ["worker"]
    WORKER_FIELD_NUMBER: _ClassVar[int]
    worker: WorkerHandle
    def __init__(self, worker: _Optional[_Union[WorkerHandle, _Mapping]] = ...) -> None: ...

class LeaveConsumerGroupResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ListConsumerGroupsRequest(_message.Message):
    __slots__ = ["stream_arn", "stream_id", "stream_name"]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    stream_arn: str
    stream_id: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., stream_id: _Optional[str] = ...) -> None: ...

class ListConsumerGroupsResponse(_message.Message):
    __slots__ = ["groups"]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    groups: _containers.RepeatedCompositeFieldContainer[ConsumerGroupSummary]
    def __init__(self, groups: _Optional[_Iterable[_Union[ConsumerGroupSummary, _Mapping]]] = ...) -> None: ...

class ReleaseLeasesRequest(_message.Message):
    __slots__ = ["leases", "worker"]
    LEASES_FIELD_NUMBER: _ClassVar[int]
    WORKER_FIELD_NUMBER: _ClassVar[int]
    leases: _containers.RepeatedCompositeFieldContainer[LeaseRef]
    worker: WorkerHandle
    def __init__(self, worker: _Optional[_Union[WorkerHandle, _Mapping]] = ..., leases: _Optional[_Iterable[_Union[LeaseRef, _Mapping]]] = ...) -> None: ...

class ReleaseLeasesResponse(_message.Message):
    __slots__ = ["results"]
    RESULTS_FIELD_NUMBER: _ClassVar[int]
    results: _containers.RepeatedCompositeFieldContainer[LeaseResult]
    def __init__(self, results: _Optional[_Iterable[_Union[LeaseResult, _Mapping]]] = ...) -> None: ...

class ResetConsumerGroupRequest(_message.Message):
    __slots__ = ["group_name", "starting_position", "stream_arn", "stream_id", "stream_name"]
    GROUP_NAME_FIELD_NUMBER: _ClassVar[int]
    STARTING_POSITION_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    group_name: str
    starting_position: _records_pb2.StartingPosition
    stream_arn: str
    stream_id: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., stream_id: _Optional[str] = ..., group_name: _Optional[str] = ..., starting_position: _Optional[_Union[_records_pb2.StartingPosition, _Mapping]] = ...) -> None: ...

class ResetConsumerGroupResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ResetConsumerGroupShardRequest(_message.Message):
    __slots__ = ["group_name", "include_children", "shard_id", "starting_position", "stream_arn", "stream_id", "stream_name", "sub_sequence_number"]
    GROUP_NAME_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_CHILDREN_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    STARTING_POSITION_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    SUB_SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    group_name: str
    include_children: bool
    shard_id: str
    starting_position: _records_pb2.StartingPosition
    stream_arn: str
    stream_id: str
    stream_name: str
    sub_sequence_number: int
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., stream_id: _Optional[str] = ..., group_name: _Optional[str] = ..., shard_id: _Optional[str] = ..., starting_position: _Optional[_Union[_records_pb2.StartingPosition, _Mapping]] = ..., sub_sequence_number: _Optional[int] = ..., include_children: bool = ...) -> None: ...

class ResetConsumerGroupShardResponse(_message.Message):
    __slots__ = ["checkpoint", "child_shard_ids", "previous_checkpoint", "shard_id"]
    CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    CHILD_SHARD_IDS_FIELD_NUMBER: _ClassVar[int]
    PREVIOUS_CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    checkpoint: ShardPosition
    child_shard_ids: _containers.RepeatedScalarFieldContainer[str]
    previous_checkpoint: ShardPosition
    shard_id: str
    def __init__(self, shard_id: _Optional[str] = ..., checkpoint: _Optional[_Union[ShardPosition, _Mapping]] = ..., previous_checkpoint: _Optional[_Union[ShardPosition, _Mapping]] = ..., child_shard_ids: _Optional[_Iterable[str]] = ...) -> None: ...

class ShardCheckpoint(_message.Message):
    __slots__ = ["checkpoint", "lease_counter", "pending", "pending_state", "shard_id"]
    CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    LEASE_COUNTER_FIELD_NUMBER: _ClassVar[int]
    PENDING_FIELD_NUMBER: _ClassVar[int]
    PENDING_STATE_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    checkpoint: ShardPosition
    lease_counter: int
    pending: bool
    pending_state: bytes
    shard_id: str
    def __init__(self, shard_id: _Optional[str] = ..., lease_counter: _Optional[int] = ..., checkpoint: _Optional[_Union[ShardPosition, _Mapping]] = ..., pending: bool = ..., pending_state: _Optional[bytes] = ...) -> None: ...

class ShardPosition(_message.Message):
    __slots__ = ["kind", "sequence_number", "sub_sequence_number", "timestamp"]
    class Kind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    AT_TIMESTAMP: ShardPosition.Kind
    KIND_FIELD_NUMBER: _ClassVar[int]
    KIND_UNSPECIFIED: ShardPosition.Kind
    LATEST: ShardPosition.Kind
    SEQUENCE_NUMBER: ShardPosition.Kind
    SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    SHARD_END: ShardPosition.Kind
    SUB_SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    TRIM_HORIZON: ShardPosition.Kind
    kind: ShardPosition.Kind
    sequence_number: str
    sub_sequence_number: int
    timestamp: _timestamp_pb2.Timestamp
    def __init__(self, kind: _Optional[_Union[ShardPosition.Kind, str]] = ..., timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., sequence_number: _Optional[str] = ..., sub_sequence_number: _Optional[int] = ...) -> None: ...

class SkipRecordRequest(_message.Message):
    __slots__ = ["group_name", "sequence_number", "stream_arn", "stream_id", "stream_name", "sub_sequence_number"]
    GROUP_NAME_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    SUB_SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    group_name: str
    sequence_number: str
    stream_arn: str
    stream_id: str
    stream_name: str
    sub_sequence_number: int
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., stream_id: _Optional[str] = ..., group_name: _Optional[str] = ..., sequence_number: _Optional[str] = ..., sub_sequence_number: _Optional[int] = ...) -> None: ...

class SkipRecordResponse(_message.Message):
    __slots__ = ["shard_id"]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    shard_id: str
    def __init__(self, shard_id: _Optional[str] = ...) -> None: ...

class WorkerDescription(_message.Message):
    __slots__ = ["bytes_per_second", "lease_count", "stalled_ms", "stalled_shard_id", "worker_id"]
    BYTES_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    LEASE_COUNT_FIELD_NUMBER: _ClassVar[int]
    STALLED_MS_FIELD_NUMBER: _ClassVar[int]
    STALLED_SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    WORKER_ID_FIELD_NUMBER: _ClassVar[int]
    bytes_per_second: int
    lease_count: int
    stalled_ms: int
    stalled_shard_id: str
    worker_id: str
    def __init__(self, worker_id: _Optional[str] = ..., lease_count: _Optional[int] = ..., bytes_per_second: _Optional[int] = ..., stalled_shard_id: _Optional[str] = ..., stalled_ms: _Optional[int] = ...) -> None: ...

class WorkerHandle(_message.Message):
    __slots__ = ["group_number", "stream_number", "worker_id", "worker_number"]
    GROUP_NUMBER_FIELD_NUMBER: _ClassVar[int]
    STREAM_NUMBER_FIELD_NUMBER: _ClassVar[int]
    WORKER_ID_FIELD_NUMBER: _ClassVar[int]
    WORKER_NUMBER_FIELD_NUMBER: _ClassVar[int]
    group_number: int
    stream_number: int
    worker_id: str
    worker_number: int
    def __init__(self, stream_number: _Optional[int] = ..., group_number: _Optional[int] = ..., worker_number: _Optional[int] = ..., worker_id: _Optional[str] = ...) -> None: ...

class WorkerLease(_message.Message):
    __slots__ = ["details", "hand_off", "lease_counter", "shard_id"]
    DETAILS_FIELD_NUMBER: _ClassVar[int]
    HAND_OFF_FIELD_NUMBER: _ClassVar[int]
    LEASE_COUNTER_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    details: LeaseDetails
    hand_off: bool
    lease_counter: int
    shard_id: str
    def __init__(self, shard_id: _Optional[str] = ..., lease_counter: _Optional[int] = ..., hand_off: bool = ..., details: _Optional[_Union[LeaseDetails, _Mapping]] = ...) -> None: ...
