from google.protobuf import timestamp_pb2 as _timestamp_pb2
from trireme.v1 import records_pb2 as _records_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

CONSUMER_GROUP: ReaderKind
DESCRIPTOR: _descriptor.FileDescriptor
KCL_APPLICATION: ReaderKind
READER_KIND_UNSPECIFIED: ReaderKind
REGISTERED_CONSUMER: ReaderKind

class AccessibleOutlet(_message.Message):
    __slots__ = ["lag", "name", "stream_name"]
    LAG_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    lag: Lag
    name: str
    stream_name: str
    def __init__(self, name: _Optional[str] = ..., stream_name: _Optional[str] = ..., lag: _Optional[_Union[Lag, _Mapping]] = ...) -> None: ...

class AccessibleReader(_message.Message):
    __slots__ = ["kind", "lag", "millis_behind", "name", "stream_name", "unmeasured_shard_count", "worker_count"]
    KIND_FIELD_NUMBER: _ClassVar[int]
    LAG_FIELD_NUMBER: _ClassVar[int]
    MILLIS_BEHIND_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    UNMEASURED_SHARD_COUNT_FIELD_NUMBER: _ClassVar[int]
    WORKER_COUNT_FIELD_NUMBER: _ClassVar[int]
    kind: ReaderKind
    lag: Lag
    millis_behind: int
    name: str
    stream_name: str
    unmeasured_shard_count: int
    worker_count: int
    def __init__(self, stream_name: _Optional[str] = ..., name: _Optional[str] = ..., kind: _Optional[_Union[ReaderKind, str]] = ..., millis_behind: _Optional[int] = ..., worker_count: _Optional[int] = ..., unmeasured_shard_count: _Optional[int] = ..., lag: _Optional[_Union[Lag, _Mapping]] = ...) -> None: ...

class AccessibleStream(_message.Message):
    __slots__ = ["bytes_per_second", "millis_behind", "on_demand", "open_shard_count", "records_per_second", "retention_period_hours", "retention_period_seconds", "status", "stream_name"]
    BYTES_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    MILLIS_BEHIND_FIELD_NUMBER: _ClassVar[int]
    ON_DEMAND_FIELD_NUMBER: _ClassVar[int]
    OPEN_SHARD_COUNT_FIELD_NUMBER: _ClassVar[int]
    RECORDS_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    RETENTION_PERIOD_HOURS_FIELD_NUMBER: _ClassVar[int]
    RETENTION_PERIOD_SECONDS_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    bytes_per_second: float
    millis_behind: int
    on_demand: bool
    open_shard_count: int
    records_per_second: float
    retention_period_hours: int
    retention_period_seconds: int
    status: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., status: _Optional[str] = ..., on_demand: bool = ..., open_shard_count: _Optional[int] = ..., retention_period_hours: _Optional[int] = ..., records_per_second: _Optional[float] = ..., bytes_per_second: _Optional[float] = ..., millis_behind: _Optional[int] = ..., retention_period_seconds: _Optional[int] = ...) -> None: ...

class FoundRecord(_message.Message):
    __slots__ = ["approximate_arrival_timestamp", "data", "data_bytes", "decode_error", "decoded", "decoded_bytes", "encodings", "headers", "partition_key", "registry_name", "schema_name", "schema_version", "sequence_number", "shard_id", "sub_sequence_number"]
    APPROXIMATE_ARRIVAL_TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    DATA_BYTES_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    DECODED_BYTES_FIELD_NUMBER: _ClassVar[int]
    DECODED_FIELD_NUMBER: _ClassVar[int]
    DECODE_ERROR_FIELD_NUMBER: _ClassVar[int]
    ENCODINGS_FIELD_NUMBER: _ClassVar[int]
    HEADERS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_KEY_FIELD_NUMBER: _ClassVar[int]
    REGISTRY_NAME_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_NAME_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_VERSION_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    SUB_SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    approximate_arrival_timestamp: _timestamp_pb2.Timestamp
    data: bytes
    data_bytes: int
    decode_error: str
    decoded: bytes
    decoded_bytes: int
    encodings: _containers.RepeatedScalarFieldContainer[str]
    headers: _containers.RepeatedCompositeFieldContainer[_records_pb2.RecordHeader]
    partition_key: str
    registry_name: str
    schema_name: str
    schema_version: int
    sequence_number: str
    shard_id: str
    sub_sequence_number: int
    def __init__(self, shard_id: _Optional[str] = ..., sequence_number: _Optional[str] = ..., sub_sequence_number: _Optional[int] = ..., approximate_arrival_timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., partition_key: _Optional[str] = ..., data: _Optional[bytes] = ..., data_bytes: _Optional[int] = ..., decoded: _Optional[bytes] = ..., decoded_bytes: _Optional[int] = ..., encodings: _Optional[_Iterable[str]] = ..., registry_name: _Optional[str] = ..., schema_name: _Optional[str] = ..., schema_version: _Optional[int] = ..., decode_error: _Optional[str] = ..., headers: _Optional[_Iterable[_Union[_records_pb2.RecordHeader, _Mapping]]] = ...) -> None: ...

class GetChannelLagRequest(_message.Message):
    __slots__ = ["channel"]
    CHANNEL_FIELD_NUMBER: _ClassVar[int]
    channel: str
    def __init__(self, channel: _Optional[str] = ...) -> None: ...

class GetChannelLagResponse(_message.Message):
    __slots__ = ["millis_behind", "shard_id"]
    MILLIS_BEHIND_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    millis_behind: int
    shard_id: str
    def __init__(self, millis_behind: _Optional[int] = ..., shard_id: _Optional[str] = ...) -> None: ...

class GetReaderLagRequest(_message.Message):
    __slots__ = ["include_leases", "kind", "name", "shard_ids", "stream_name", "summary_only"]
    INCLUDE_LEASES_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    SHARD_IDS_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    SUMMARY_ONLY_FIELD_NUMBER: _ClassVar[int]
    include_leases: bool
    kind: ReaderKind
    name: str
    shard_ids: _containers.RepeatedScalarFieldContainer[str]
    stream_name: str
    summary_only: bool
    def __init__(self, stream_name: _Optional[str] = ..., name: _Optional[str] = ..., kind: _Optional[_Union[ReaderKind, str]] = ..., shard_ids: _Optional[_Iterable[str]] = ..., include_leases: bool = ..., summary_only: bool = ...) -> None: ...

class GetReaderLagResponse(_message.Message):
    __slots__ = ["lag", "leases", "millis_behind", "shards", "stream_is_uncertain", "unmeasured_shard_count", "unowned_lease_count", "worker_count"]
    class ShardsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: Series
        def __init__(self, key: _Optional[str] = ..., value: _Optional[_Union[Series, _Mapping]] = ...) -> None: ...
    LAG_FIELD_NUMBER: _ClassVar[int]
    LEASES_FIELD_NUMBER: _ClassVar[int]
    MILLIS_BEHIND_FIELD_NUMBER: _ClassVar[int]
    SHARDS_FIELD_NUMBER: _ClassVar[int]
    STREAM_IS_UNCERTAIN_FIELD_NUMBER: _ClassVar[int]
    UNMEASURED_SHARD_COUNT_FIELD_NUMBER: _ClassVar[int]
    UNOWNED_LEASE_COUNT_FIELD_NUMBER: _ClassVar[int]
    WORKER_COUNT_FIELD_NUMBER: _ClassVar[int]
    lag: Lag
    leases: _containers.RepeatedCompositeFieldContainer[LeaseLag]
    millis_behind: Series
    shards: _containers.MessageMap[str, Series]
    stream_is_uncertain: bool
    unmeasured_shard_count: int
    unowned_lease_count: int
    worker_count: int
    def __init__(self, millis_behind: _Optional[_Union[Series, _Mapping]] = ..., shards: _Optional[_Mapping[str, Series]] = ..., leases: _Optional[_Iterable[_Union[LeaseLag, _Mapping]]] = ..., stream_is_uncertain: bool = ..., unmeasured_shard_count: _Optional[int] = ..., lag: _Optional[_Union[Lag, _Mapping]] = ..., worker_count: _Optional[int] = ..., unowned_lease_count: _Optional[int] = ...) -> None: ...

class GetStreamMetricsRequest(_message.Message):
    __slots__ = ["include_history", "include_load", "shard_ids", "stream_name"]
    INCLUDE_HISTORY_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_LOAD_FIELD_NUMBER: _ClassVar[int]
    SHARD_IDS_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    include_history: bool
    include_load: bool
    shard_ids: _containers.RepeatedScalarFieldContainer[str]
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., include_history: bool = ..., include_load: bool = ..., shard_ids: _Optional[_Iterable[str]] = ...) -> None: ...

class GetStreamMetricsResponse(_message.Message):
    __slots__ = ["bytes_per_second", "key_histogram", "load_seconds", "millis_behind", "ranges", "records_per_second", "shards"]
    BYTES_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    KEY_HISTOGRAM_FIELD_NUMBER: _ClassVar[int]
    LOAD_SECONDS_FIELD_NUMBER: _ClassVar[int]
    MILLIS_BEHIND_FIELD_NUMBER: _ClassVar[int]
    RANGES_FIELD_NUMBER: _ClassVar[int]
    RECORDS_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    SHARDS_FIELD_NUMBER: _ClassVar[int]
    bytes_per_second: Series
    key_histogram: _containers.RepeatedScalarFieldContainer[int]
    load_seconds: float
    millis_behind: Series
    ranges: _containers.RepeatedCompositeFieldContainer[RangeLoad]
    records_per_second: Series
    shards: _containers.RepeatedCompositeFieldContainer[RangeLoad]
    def __init__(self, records_per_second: _Optional[_Union[Series, _Mapping]] = ..., bytes_per_second: _Optional[_Union[Series, _Mapping]] = ..., millis_behind: _Optional[_Union[Series, _Mapping]] = ..., load_seconds: _Optional[float] = ..., ranges: _Optional[_Iterable[_Union[RangeLoad, _Mapping]]] = ..., shards: _Optional[_Iterable[_Union[RangeLoad, _Mapping]]] = ..., key_histogram: _Optional[_Iterable[int]] = ...) -> None: ...

class HotKey(_message.Message):
    __slots__ = ["bytes", "partition_key", "records", "shard_bytes", "shard_id"]
    BYTES_FIELD_NUMBER: _ClassVar[int]
    PARTITION_KEY_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    SHARD_BYTES_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    bytes: int
    partition_key: str
    records: int
    shard_bytes: int
    shard_id: str
    def __init__(self, shard_id: _Optional[str] = ..., partition_key: _Optional[str] = ..., records: _Optional[int] = ..., bytes: _Optional[int] = ..., shard_bytes: _Optional[int] = ...) -> None: ...

class Lag(_message.Message):
    __slots__ = ["is_lower_bound", "millis", "records"]
    IS_LOWER_BOUND_FIELD_NUMBER: _ClassVar[int]
    MILLIS_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    is_lower_bound: bool
    millis: int
    records: int
    def __init__(self, millis: _Optional[int] = ..., records: _Optional[int] = ..., is_lower_bound: bool = ...) -> None: ...

class LeaseLag(_message.Message):
    __slots__ = ["checkpoint", "millis_behind", "owner", "shard_id"]
    CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    MILLIS_BEHIND_FIELD_NUMBER: _ClassVar[int]
    OWNER_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    checkpoint: str
    millis_behind: int
    owner: str
    shard_id: str
    def __init__(self, shard_id: _Optional[str] = ..., owner: _Optional[str] = ..., checkpoint: _Optional[str] = ..., millis_behind: _Optional[int] = ...) -> None: ...

class ListAccessibleResourcesRequest(_message.Message):
    __slots__ = ["include_channels", "include_queues", "include_readers", "include_streams", "stream_name"]
    INCLUDE_CHANNELS_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_QUEUES_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_READERS_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_STREAMS_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    include_channels: bool
    include_queues: bool
    include_readers: bool
    include_streams: bool
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., include_streams: bool = ..., include_readers: bool = ..., include_queues: bool = ..., include_channels: bool = ...) -> None: ...

class ListAccessibleResourcesResponse(_message.Message):
    __slots__ = ["channels", "queues", "readers", "streams"]
    CHANNELS_FIELD_NUMBER: _ClassVar[int]
    QUEUES_FIELD_NUMBER: _ClassVar[int]
    READERS_FIELD_NUMBER: _ClassVar[int]
    STREAMS_FIELD_NUMBER: _ClassVar[int]
    channels: _containers.RepeatedCompositeFieldContainer[AccessibleOutlet]
    queues: _containers.RepeatedCompositeFieldContainer[AccessibleOutlet]
    readers: _containers.RepeatedCompositeFieldContainer[AccessibleReader]
    streams: _containers.RepeatedCompositeFieldContainer[AccessibleStream]
    def __init__(self, streams: _Optional[_Iterable[_Union[AccessibleStream, _Mapping]]] = ..., readers: _Optional[_Iterable[_Union[AccessibleReader, _Mapping]]] = ..., queues: _Optional[_Iterable[_Union[AccessibleOutlet, _Mapping]]] = ..., channels: _Optional[_Iterable[_Union[AccessibleOutlet, _Mapping]]] = ...) -> None: ...

class RangeLoad(_message.Message):
    __slots__ = ["bytes_per_second", "end", "records_per_second", "shard_count", "shard_id", "start"]
    BYTES_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    END_FIELD_NUMBER: _ClassVar[int]
    RECORDS_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    SHARD_COUNT_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    bytes_per_second: float
    end: float
    records_per_second: float
    shard_count: int
    shard_id: str
    start: float
    def __init__(self, shard_id: _Optional[str] = ..., shard_count: _Optional[int] = ..., start: _Optional[float] = ..., end: _Optional[float] = ..., records_per_second: _Optional[float] = ..., bytes_per_second: _Optional[float] = ...) -> None: ...

class ReadRejectedRecordsRequest(_message.Message):
    __slots__ = ["channel", "cursor", "limit"]
    CHANNEL_FIELD_NUMBER: _ClassVar[int]
    CURSOR_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    channel: str
    cursor: str
    limit: int
    def __init__(self, channel: _Optional[str] = ..., limit: _Optional[int] = ..., cursor: _Optional[str] = ...) -> None: ...

class ReadRejectedRecordsResponse(_message.Message):
    __slots__ = ["cursor", "records"]
    CURSOR_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    cursor: str
    records: _containers.RepeatedCompositeFieldContainer[RejectedRecordPreview]
    def __init__(self, records: _Optional[_Iterable[_Union[RejectedRecordPreview, _Mapping]]] = ..., cursor: _Optional[str] = ...) -> None: ...

class RejectedRecordPreview(_message.Message):
    __slots__ = ["approximate_arrival_timestamp", "data", "data_bytes", "object_key", "partition_key", "reason", "sequence_number", "sub_sequence_number"]
    APPROXIMATE_ARRIVAL_TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    DATA_BYTES_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    OBJECT_KEY_FIELD_NUMBER: _ClassVar[int]
    PARTITION_KEY_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    SUB_SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    approximate_arrival_timestamp: _timestamp_pb2.Timestamp
    data: bytes
    data_bytes: int
    object_key: str
    partition_key: str
    reason: str
    sequence_number: str
    sub_sequence_number: int
    def __init__(self, reason: _Optional[str] = ..., partition_key: _Optional[str] = ..., sequence_number: _Optional[str] = ..., sub_sequence_number: _Optional[int] = ..., approximate_arrival_timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., data: _Optional[bytes] = ..., data_bytes: _Optional[int] = ..., object_key: _Optional[str] = ...) -> None: ...

class SampleHotKeysRequest(_message.Message):
    __slots__ = ["shard_ids", "stream_name"]
    SHARD_IDS_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    shard_ids: _containers.RepeatedScalarFieldContainer[str]
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., shard_ids: _Optional[_Iterable[str]] = ...) -> None: ...

class SampleHotKeysResponse(_message.Message):
    __slots__ = ["keys", "sampled_bytes", "sampled_records", "timed_out"]
    KEYS_FIELD_NUMBER: _ClassVar[int]
    SAMPLED_BYTES_FIELD_NUMBER: _ClassVar[int]
    SAMPLED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    TIMED_OUT_FIELD_NUMBER: _ClassVar[int]
    keys: _containers.RepeatedCompositeFieldContainer[HotKey]
    sampled_bytes: int
    sampled_records: int
    timed_out: bool
    def __init__(self, keys: _Optional[_Iterable[_Union[HotKey, _Mapping]]] = ..., sampled_records: _Optional[int] = ..., sampled_bytes: _Optional[int] = ..., timed_out: bool = ...) -> None: ...

class SearchRecordsRequest(_message.Message):
    __slots__ = ["cursor", "header_name", "header_value", "json_field", "json_value", "key_shards_only", "limit", "newest_first", "now", "partition_key", "preview_bytes", "scan_limit", "sequence_number", "shard_id", "stream_name", "sub_sequence_number", "text", "timestamp"]
    CURSOR_FIELD_NUMBER: _ClassVar[int]
    HEADER_NAME_FIELD_NUMBER: _ClassVar[int]
    HEADER_VALUE_FIELD_NUMBER: _ClassVar[int]
    JSON_FIELD_FIELD_NUMBER: _ClassVar[int]
    JSON_VALUE_FIELD_NUMBER: _ClassVar[int]
    KEY_SHARDS_ONLY_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    NEWEST_FIRST_FIELD_NUMBER: _ClassVar[int]
    NOW_FIELD_NUMBER: _ClassVar[int]
    PARTITION_KEY_FIELD_NUMBER: _ClassVar[int]
    PREVIEW_BYTES_FIELD_NUMBER: _ClassVar[int]
    SCAN_LIMIT_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    SUB_SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    cursor: str
    header_name: str
    header_value: bytes
    json_field: str
    json_value: str
    key_shards_only: bool
    limit: int
    newest_first: bool
    now: bool
    partition_key: str
    preview_bytes: int
    scan_limit: int
    sequence_number: str
    shard_id: str
    stream_name: str
    sub_sequence_number: int
    text: str
    timestamp: _timestamp_pb2.Timestamp
    def __init__(self, stream_name: _Optional[str] = ..., newest_first: bool = ..., timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., sequence_number: _Optional[str] = ..., now: bool = ..., sub_sequence_number: _Optional[int] = ..., shard_id: _Optional[str] = ..., partition_key: _Optional[str] = ..., key_shards_only: bool = ..., text: _Optional[str] = ..., json_field: _Optional[str] = ..., json_value: _Optional[str] = ..., limit: _Optional[int] = ..., preview_bytes: _Optional[int] = ..., cursor: _Optional[str] = ..., scan_limit: _Optional[int] = ..., header_name: _Optional[str] = ..., header_value: _Optional[bytes] = ...) -> None: ...

class SearchRecordsResponse(_message.Message):
    __slots__ = ["complete", "cursor", "records", "scanned_bytes", "scanned_records", "scanned_until", "unreadable_reason", "unreadable_records"]
    COMPLETE_FIELD_NUMBER: _ClassVar[int]
    CURSOR_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    SCANNED_BYTES_FIELD_NUMBER: _ClassVar[int]
    SCANNED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    SCANNED_UNTIL_FIELD_NUMBER: _ClassVar[int]
    UNREADABLE_REASON_FIELD_NUMBER: _ClassVar[int]
    UNREADABLE_RECORDS_FIELD_NUMBER: _ClassVar[int]
    complete: bool
    cursor: str
    records: _containers.RepeatedCompositeFieldContainer[FoundRecord]
    scanned_bytes: int
    scanned_records: int
    scanned_until: _timestamp_pb2.Timestamp
    unreadable_reason: str
    unreadable_records: int
    def __init__(self, records: _Optional[_Iterable[_Union[FoundRecord, _Mapping]]] = ..., cursor: _Optional[str] = ..., complete: bool = ..., scanned_records: _Optional[int] = ..., scanned_bytes: _Optional[int] = ..., scanned_until: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., unreadable_records: _Optional[int] = ..., unreadable_reason: _Optional[str] = ...) -> None: ...

class Series(_message.Message):
    __slots__ = ["period_seconds", "values"]
    PERIOD_SECONDS_FIELD_NUMBER: _ClassVar[int]
    VALUES_FIELD_NUMBER: _ClassVar[int]
    period_seconds: int
    values: _containers.RepeatedScalarFieldContainer[float]
    def __init__(self, values: _Optional[_Iterable[float]] = ..., period_seconds: _Optional[int] = ...) -> None: ...

class ReaderKind(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
