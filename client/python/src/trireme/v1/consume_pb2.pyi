from google.protobuf import timestamp_pb2 as _timestamp_pb2
from trireme.v1 import consumer_groups_pb2 as _consumer_groups_pb2
from trireme.v1 import records_pb2 as _records_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class ConsumeBatch(_message.Message):
    __slots__ = ["blocks", "filtered_count", "millis_behind_latest", "number", "position", "records", "shard_id", "skipped_expired_records", "user_records", "wants_progress"]
    BLOCKS_FIELD_NUMBER: _ClassVar[int]
    FILTERED_COUNT_FIELD_NUMBER: _ClassVar[int]
    MILLIS_BEHIND_LATEST_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    SKIPPED_EXPIRED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    USER_RECORDS_FIELD_NUMBER: _ClassVar[int]
    WANTS_PROGRESS_FIELD_NUMBER: _ClassVar[int]
    blocks: _containers.RepeatedCompositeFieldContainer[_records_pb2.RecordBlock]
    filtered_count: int
    millis_behind_latest: int
    number: int
    position: str
    records: _containers.RepeatedCompositeFieldContainer[_records_pb2.Record]
    shard_id: str
    skipped_expired_records: bool
    user_records: _containers.RepeatedCompositeFieldContainer[UnpackedRecord]
    wants_progress: bool
    def __init__(self, records: _Optional[_Iterable[_Union[_records_pb2.Record, _Mapping]]] = ..., shard_id: _Optional[str] = ..., number: _Optional[int] = ..., position: _Optional[str] = ..., millis_behind_latest: _Optional[int] = ..., skipped_expired_records: bool = ..., wants_progress: bool = ..., blocks: _Optional[_Iterable[_Union[_records_pb2.RecordBlock, _Mapping]]] = ..., user_records: _Optional[_Iterable[_Union[UnpackedRecord, _Mapping]]] = ..., filtered_count: _Optional[int] = ...) -> None: ...

class ConsumeConfirmed(_message.Message):
    __slots__ = ["committed", "valid_until_ms"]
    COMMITTED_FIELD_NUMBER: _ClassVar[int]
    VALID_UNTIL_MS_FIELD_NUMBER: _ClassVar[int]
    committed: int
    valid_until_ms: int
    def __init__(self, committed: _Optional[int] = ..., valid_until_ms: _Optional[int] = ...) -> None: ...

class ConsumeOpen(_message.Message):
    __slots__ = ["accepts_blocks", "checkpoint_interval_ms", "chooses_positions", "consumer_arn", "dead_letter_stream_name", "decompress_all", "filter", "group_name", "instance", "manual_checkpoints", "output_stream_name", "poll_interval_ms", "positions", "raw", "settings", "shard_id", "shards", "stall_timeout_ms", "stall_warning_ms", "state", "stream_name", "until", "until_end", "window_bytes", "worker_id"]
    class PositionsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    ACCEPTS_BLOCKS_FIELD_NUMBER: _ClassVar[int]
    CHECKPOINT_INTERVAL_MS_FIELD_NUMBER: _ClassVar[int]
    CHOOSES_POSITIONS_FIELD_NUMBER: _ClassVar[int]
    CONSUMER_ARN_FIELD_NUMBER: _ClassVar[int]
    DEAD_LETTER_STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    DECOMPRESS_ALL_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    GROUP_NAME_FIELD_NUMBER: _ClassVar[int]
    INSTANCE_FIELD_NUMBER: _ClassVar[int]
    MANUAL_CHECKPOINTS_FIELD_NUMBER: _ClassVar[int]
    OUTPUT_STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    POLL_INTERVAL_MS_FIELD_NUMBER: _ClassVar[int]
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    RAW_FIELD_NUMBER: _ClassVar[int]
    SETTINGS_FIELD_NUMBER: _ClassVar[int]
    SHARDS_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    STALL_TIMEOUT_MS_FIELD_NUMBER: _ClassVar[int]
    STALL_WARNING_MS_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    UNTIL_END_FIELD_NUMBER: _ClassVar[int]
    UNTIL_FIELD_NUMBER: _ClassVar[int]
    WINDOW_BYTES_FIELD_NUMBER: _ClassVar[int]
    WORKER_ID_FIELD_NUMBER: _ClassVar[int]
    accepts_blocks: bool
    checkpoint_interval_ms: int
    chooses_positions: bool
    consumer_arn: str
    dead_letter_stream_name: str
    decompress_all: bool
    filter: RecordFilter
    group_name: str
    instance: int
    manual_checkpoints: bool
    output_stream_name: str
    poll_interval_ms: int
    positions: _containers.ScalarMap[str, str]
    raw: bool
    settings: _consumer_groups_pb2.ConsumerGroupSettings
    shard_id: str
    shards: _containers.RepeatedCompositeFieldContainer[ShardProgress]
    stall_timeout_ms: int
    stall_warning_ms: int
    state: ConsumeState
    stream_name: str
    until: _timestamp_pb2.Timestamp
    until_end: bool
    window_bytes: int
    worker_id: str
    def __init__(self, stream_name: _Optional[str] = ..., group_name: _Optional[str] = ..., worker_id: _Optional[str] = ..., instance: _Optional[int] = ..., settings: _Optional[_Union[_consumer_groups_pb2.ConsumerGroupSettings, _Mapping]] = ..., state: _Optional[_Union[ConsumeState, _Mapping]] = ..., shards: _Optional[_Iterable[_Union[ShardProgress, _Mapping]]] = ..., positions: _Optional[_Mapping[str, str]] = ..., accepts_blocks: bool = ..., raw: bool = ..., decompress_all: bool = ..., filter: _Optional[_Union[RecordFilter, _Mapping]] = ..., until: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., until_end: bool = ..., window_bytes: _Optional[int] = ..., checkpoint_interval_ms: _Optional[int] = ..., manual_checkpoints: bool = ..., chooses_positions: bool = ..., stall_warning_ms: _Optional[int] = ..., stall_timeout_ms: _Optional[int] = ..., output_stream_name: _Optional[str] = ..., dead_letter_stream_name: _Optional[str] = ..., shard_id: _Optional[str] = ..., consumer_arn: _Optional[str] = ..., poll_interval_ms: _Optional[int] = ...) -> None: ...

class ConsumeOpened(_message.Message):
    __slots__ = ["positions", "progress_interval_ms", "settings", "skipped_shard_ids", "state"]
    class PositionsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    POSITIONS_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_INTERVAL_MS_FIELD_NUMBER: _ClassVar[int]
    SETTINGS_FIELD_NUMBER: _ClassVar[int]
    SKIPPED_SHARD_IDS_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    positions: _containers.ScalarMap[str, str]
    progress_interval_ms: int
    settings: _consumer_groups_pb2.ConsumerGroupSettings
    skipped_shard_ids: _containers.RepeatedScalarFieldContainer[str]
    state: ConsumeState
    def __init__(self, state: _Optional[_Union[ConsumeState, _Mapping]] = ..., settings: _Optional[_Union[_consumer_groups_pb2.ConsumerGroupSettings, _Mapping]] = ..., progress_interval_ms: _Optional[int] = ..., positions: _Optional[_Mapping[str, str]] = ..., skipped_shard_ids: _Optional[_Iterable[str]] = ...) -> None: ...

class ConsumeProgress(_message.Message):
    __slots__ = ["check_caught_up", "commit", "draining", "leave", "number", "received", "shards"]
    CHECK_CAUGHT_UP_FIELD_NUMBER: _ClassVar[int]
    COMMIT_FIELD_NUMBER: _ClassVar[int]
    DRAINING_FIELD_NUMBER: _ClassVar[int]
    LEAVE_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    RECEIVED_FIELD_NUMBER: _ClassVar[int]
    SHARDS_FIELD_NUMBER: _ClassVar[int]
    check_caught_up: bool
    commit: bool
    draining: bool
    leave: bool
    number: int
    received: int
    shards: _containers.RepeatedCompositeFieldContainer[ShardProgress]
    def __init__(self, number: _Optional[int] = ..., received: _Optional[int] = ..., shards: _Optional[_Iterable[_Union[ShardProgress, _Mapping]]] = ..., commit: bool = ..., draining: bool = ..., leave: bool = ..., check_caught_up: bool = ...) -> None: ...

class ConsumeRequest(_message.Message):
    __slots__ = ["clock_ms", "open", "progress"]
    CLOCK_MS_FIELD_NUMBER: _ClassVar[int]
    OPEN_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    clock_ms: int
    open: ConsumeOpen
    progress: ConsumeProgress
    def __init__(self, clock_ms: _Optional[int] = ..., open: _Optional[_Union[ConsumeOpen, _Mapping]] = ..., progress: _Optional[_Union[ConsumeProgress, _Mapping]] = ...) -> None: ...

class ConsumeResponse(_message.Message):
    __slots__ = ["assigned", "batch", "caught_up", "confirmed", "end", "lost", "opened", "revoked", "stalled"]
    ASSIGNED_FIELD_NUMBER: _ClassVar[int]
    BATCH_FIELD_NUMBER: _ClassVar[int]
    CAUGHT_UP_FIELD_NUMBER: _ClassVar[int]
    CONFIRMED_FIELD_NUMBER: _ClassVar[int]
    END_FIELD_NUMBER: _ClassVar[int]
    LOST_FIELD_NUMBER: _ClassVar[int]
    OPENED_FIELD_NUMBER: _ClassVar[int]
    REVOKED_FIELD_NUMBER: _ClassVar[int]
    STALLED_FIELD_NUMBER: _ClassVar[int]
    assigned: ShardAssigned
    batch: ConsumeBatch
    caught_up: int
    confirmed: ConsumeConfirmed
    end: bool
    lost: ShardLost
    opened: ConsumeOpened
    revoked: ShardRevoked
    stalled: ShardStalled
    def __init__(self, opened: _Optional[_Union[ConsumeOpened, _Mapping]] = ..., batch: _Optional[_Union[ConsumeBatch, _Mapping]] = ..., assigned: _Optional[_Union[ShardAssigned, _Mapping]] = ..., revoked: _Optional[_Union[ShardRevoked, _Mapping]] = ..., lost: _Optional[_Union[ShardLost, _Mapping]] = ..., confirmed: _Optional[_Union[ConsumeConfirmed, _Mapping]] = ..., stalled: _Optional[_Union[ShardStalled, _Mapping]] = ..., caught_up: _Optional[int] = ..., end: bool = ...) -> None: ...

class ConsumeState(_message.Message):
    __slots__ = ["until", "worker"]
    UNTIL_FIELD_NUMBER: _ClassVar[int]
    WORKER_FIELD_NUMBER: _ClassVar[int]
    until: _timestamp_pb2.Timestamp
    worker: _consumer_groups_pb2.WorkerHandle
    def __init__(self, worker: _Optional[_Union[_consumer_groups_pb2.WorkerHandle, _Mapping]] = ..., until: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class Output(_message.Message):
    __slots__ = ["attempts", "data", "error", "explicit_hash_key", "headers", "partition_key", "sequence_number", "sub_sequence_number"]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    EXPLICIT_HASH_KEY_FIELD_NUMBER: _ClassVar[int]
    HEADERS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_KEY_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    SUB_SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    attempts: int
    data: bytes
    error: str
    explicit_hash_key: str
    headers: _containers.RepeatedCompositeFieldContainer[_records_pb2.RecordHeader]
    partition_key: str
    sequence_number: str
    sub_sequence_number: int
    def __init__(self, sequence_number: _Optional[str] = ..., sub_sequence_number: _Optional[int] = ..., partition_key: _Optional[str] = ..., data: _Optional[bytes] = ..., headers: _Optional[_Iterable[_Union[_records_pb2.RecordHeader, _Mapping]]] = ..., explicit_hash_key: _Optional[str] = ..., error: _Optional[str] = ..., attempts: _Optional[int] = ...) -> None: ...

class RecordFilter(_message.Message):
    __slots__ = ["headers", "partition_keys", "patterns"]
    HEADERS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_KEYS_FIELD_NUMBER: _ClassVar[int]
    PATTERNS_FIELD_NUMBER: _ClassVar[int]
    headers: _containers.RepeatedCompositeFieldContainer[_records_pb2.RecordHeader]
    partition_keys: _containers.RepeatedScalarFieldContainer[str]
    patterns: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, partition_keys: _Optional[_Iterable[str]] = ..., headers: _Optional[_Iterable[_Union[_records_pb2.RecordHeader, _Mapping]]] = ..., patterns: _Optional[_Iterable[str]] = ...) -> None: ...

class ShardAssigned(_message.Message):
    __slots__ = ["hash_key_range", "lease_counter", "pending_position", "pending_state", "position", "shard_id"]
    HASH_KEY_RANGE_FIELD_NUMBER: _ClassVar[int]
    LEASE_COUNTER_FIELD_NUMBER: _ClassVar[int]
    PENDING_POSITION_FIELD_NUMBER: _ClassVar[int]
    PENDING_STATE_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    hash_key_range: _records_pb2.HashKeyRange
    lease_counter: int
    pending_position: str
    pending_state: bytes
    position: str
    shard_id: str
    def __init__(self, shard_id: _Optional[str] = ..., lease_counter: _Optional[int] = ..., position: _Optional[str] = ..., hash_key_range: _Optional[_Union[_records_pb2.HashKeyRange, _Mapping]] = ..., pending_position: _Optional[str] = ..., pending_state: _Optional[bytes] = ...) -> None: ...

class ShardLost(_message.Message):
    __slots__ = ["reason", "shard_id"]
    REASON_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    reason: str
    shard_id: str
    def __init__(self, shard_id: _Optional[str] = ..., reason: _Optional[str] = ...) -> None: ...

class ShardProgress(_message.Message):
    __slots__ = ["checkpoint", "lease_counter", "outputs", "position", "release", "shard_id", "stalled_ms"]
    CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    LEASE_COUNTER_FIELD_NUMBER: _ClassVar[int]
    OUTPUTS_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    RELEASE_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    STALLED_MS_FIELD_NUMBER: _ClassVar[int]
    checkpoint: str
    lease_counter: int
    outputs: _containers.RepeatedCompositeFieldContainer[Output]
    position: str
    release: bool
    shard_id: str
    stalled_ms: int
    def __init__(self, shard_id: _Optional[str] = ..., lease_counter: _Optional[int] = ..., position: _Optional[str] = ..., checkpoint: _Optional[str] = ..., release: bool = ..., stalled_ms: _Optional[int] = ..., outputs: _Optional[_Iterable[_Union[Output, _Mapping]]] = ...) -> None: ...

class ShardRevoked(_message.Message):
    __slots__ = ["deadline_ms", "shard_id"]
    DEADLINE_MS_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    deadline_ms: int
    shard_id: str
    def __init__(self, shard_id: _Optional[str] = ..., deadline_ms: _Optional[int] = ...) -> None: ...

class ShardStalled(_message.Message):
    __slots__ = ["message", "shard_id"]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    message: str
    shard_id: str
    def __init__(self, shard_id: _Optional[str] = ..., message: _Optional[str] = ...) -> None: ...

class UnpackedRecord(_message.Message):
    __slots__ = ["approximate_arrival_timestamp", "data", "explicit_hash_key", "headers", "partition_key", "sequence_number", "sub_sequence_number"]
    APPROXIMATE_ARRIVAL_TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    EXPLICIT_HASH_KEY_FIELD_NUMBER: _ClassVar[int]
    HEADERS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_KEY_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    SUB_SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    approximate_arrival_timestamp: _timestamp_pb2.Timestamp
    data: bytes
    explicit_hash_key: str
    headers: _containers.RepeatedCompositeFieldContainer[_records_pb2.RecordHeader]
    partition_key: str
    sequence_number: str
    sub_sequence_number: int
    def __init__(self, sequence_number: _Optional[str] = ..., approximate_arrival_timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., partition_key: _Optional[str] = ..., data: _Optional[bytes] = ..., headers: _Optional[_Iterable[_Union[_records_pb2.RecordHeader, _Mapping]]] = ..., sub_sequence_number: _Optional[int] = ..., explicit_hash_key: _Optional[str] = ...) -> None: ...
