from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

AFTER_SEQUENCE_NUMBER: ShardIteratorType
AT_SEQUENCE_NUMBER: ShardIteratorType
AT_TIMESTAMP: ShardIteratorType
COMPRESSION_UNSPECIFIED: Compression
COMPRESSION_ZSTD: Compression
DESCRIPTOR: _descriptor.FileDescriptor
LATEST: ShardIteratorType
SHARD_ITERATOR_TYPE_UNSPECIFIED: ShardIteratorType
TRIM_HORIZON: ShardIteratorType

class ChildShard(_message.Message):
    __slots__ = ["hash_key_range", "parent_shards", "shard_id"]
    HASH_KEY_RANGE_FIELD_NUMBER: _ClassVar[int]
    PARENT_SHARDS_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    hash_key_range: HashKeyRange
    parent_shards: _containers.RepeatedScalarFieldContainer[str]
    shard_id: str
    def __init__(self, shard_id: _Optional[str] = ..., parent_shards: _Optional[_Iterable[str]] = ..., hash_key_range: _Optional[_Union[HashKeyRange, _Mapping]] = ...) -> None: ...

class GetRecordsRequest(_message.Message):
    __slots__ = ["accepts_blocks", "bytes_max", "dry_run", "limit", "shard_iterator", "stream_arn", "stream_id", "with_log_time"]
    ACCEPTS_BLOCKS_FIELD_NUMBER: _ClassVar[int]
    BYTES_MAX_FIELD_NUMBER: _ClassVar[int]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    SHARD_ITERATOR_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    WITH_LOG_TIME_FIELD_NUMBER: _ClassVar[int]
    accepts_blocks: bool
    bytes_max: int
    dry_run: bool
    limit: int
    shard_iterator: str
    stream_arn: str
    stream_id: str
    with_log_time: bool
    def __init__(self, shard_iterator: _Optional[str] = ..., limit: _Optional[int] = ..., stream_arn: _Optional[str] = ..., stream_id: _Optional[str] = ..., dry_run: bool = ..., bytes_max: _Optional[int] = ..., with_log_time: bool = ..., accepts_blocks: bool = ...) -> None: ...

class GetRecordsResponse(_message.Message):
    __slots__ = ["blocks", "child_shards", "continuation_sequence_number", "log_time", "millis_behind_latest", "next_shard_iterator", "records", "skipped_expired_records"]
    BLOCKS_FIELD_NUMBER: _ClassVar[int]
    CHILD_SHARDS_FIELD_NUMBER: _ClassVar[int]
    CONTINUATION_SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    LOG_TIME_FIELD_NUMBER: _ClassVar[int]
    MILLIS_BEHIND_LATEST_FIELD_NUMBER: _ClassVar[int]
    NEXT_SHARD_ITERATOR_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    SKIPPED_EXPIRED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    blocks: _containers.RepeatedCompositeFieldContainer[RecordBlock]
    child_shards: _containers.RepeatedCompositeFieldContainer[ChildShard]
    continuation_sequence_number: str
    log_time: _timestamp_pb2.Timestamp
    millis_behind_latest: int
    next_shard_iterator: str
    records: _containers.RepeatedCompositeFieldContainer[Record]
    skipped_expired_records: bool
    def __init__(self, records: _Optional[_Iterable[_Union[Record, _Mapping]]] = ..., next_shard_iterator: _Optional[str] = ..., millis_behind_latest: _Optional[int] = ..., child_shards: _Optional[_Iterable[_Union[ChildShard, _Mapping]]] = ..., skipped_expired_records: bool = ..., continuation_sequence_number: _Optional[str] = ..., log_time: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., blocks: _Optional[_Iterable[_Union[RecordBlock, _Mapping]]] = ...) -> None: ...

class GetShardIteratorRequest(_message.Message):
    __slots__ = ["dry_run", "is_checkpoint", "shard_id", "shard_iterator_type", "starting_sequence_number", "stream_arn", "stream_id", "stream_name", "timestamp"]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    IS_CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    SHARD_ITERATOR_TYPE_FIELD_NUMBER: _ClassVar[int]
    STARTING_SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    dry_run: bool
    is_checkpoint: bool
    shard_id: str
    shard_iterator_type: ShardIteratorType
    starting_sequence_number: str
    stream_arn: str
    stream_id: str
    stream_name: str
    timestamp: _timestamp_pb2.Timestamp
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., shard_id: _Optional[str] = ..., shard_iterator_type: _Optional[_Union[ShardIteratorType, str]] = ..., starting_sequence_number: _Optional[str] = ..., timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., stream_id: _Optional[str] = ..., dry_run: bool = ..., is_checkpoint: bool = ...) -> None: ...

class GetShardIteratorResponse(_message.Message):
    __slots__ = ["shard_iterator"]
    SHARD_ITERATOR_FIELD_NUMBER: _ClassVar[int]
    shard_iterator: str
    def __init__(self, shard_iterator: _Optional[str] = ...) -> None: ...

class HashKeyRange(_message.Message):
    __slots__ = ["ending_hash_key", "starting_hash_key"]
    ENDING_HASH_KEY_FIELD_NUMBER: _ClassVar[int]
    STARTING_HASH_KEY_FIELD_NUMBER: _ClassVar[int]
    ending_hash_key: str
    starting_hash_key: str
    def __init__(self, starting_hash_key: _Optional[str] = ..., ending_hash_key: _Optional[str] = ...) -> None: ...

class Producer(_message.Message):
    __slots__ = ["epoch", "is_transient", "keep_first_copy", "oldest_number", "producer_id", "reject_reused_numbers"]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    IS_TRANSIENT_FIELD_NUMBER: _ClassVar[int]
    KEEP_FIRST_COPY_FIELD_NUMBER: _ClassVar[int]
    OLDEST_NUMBER_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_ID_FIELD_NUMBER: _ClassVar[int]
    REJECT_REUSED_NUMBERS_FIELD_NUMBER: _ClassVar[int]
    epoch: int
    is_transient: bool
    keep_first_copy: bool
    oldest_number: int
    producer_id: str
    reject_reused_numbers: bool
    def __init__(self, producer_id: _Optional[str] = ..., epoch: _Optional[int] = ..., oldest_number: _Optional[int] = ..., reject_reused_numbers: bool = ..., keep_first_copy: bool = ..., is_transient: bool = ...) -> None: ...

class PutRecordRequest(_message.Message):
    __slots__ = ["after_number", "data", "dry_run", "explicit_hash_key", "headers", "number", "partition_key", "producer", "sequence_number_for_ordering", "stream_arn", "stream_id", "stream_name"]
    AFTER_NUMBER_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    EXPLICIT_HASH_KEY_FIELD_NUMBER: _ClassVar[int]
    HEADERS_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    PARTITION_KEY_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_NUMBER_FOR_ORDERING_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    after_number: int
    data: bytes
    dry_run: bool
    explicit_hash_key: str
    headers: _containers.RepeatedCompositeFieldContainer[RecordHeader]
    number: int
    partition_key: str
    producer: Producer
    sequence_number_for_ordering: str
    stream_arn: str
    stream_id: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., data: _Optional[bytes] = ..., partition_key: _Optional[str] = ..., explicit_hash_key: _Optional[str] = ..., sequence_number_for_ordering: _Optional[str] = ..., stream_id: _Optional[str] = ..., dry_run: bool = ..., producer: _Optional[_Union[Producer, _Mapping]] = ..., number: _Optional[int] = ..., after_number: _Optional[int] = ..., headers: _Optional[_Iterable[_Union[RecordHeader, _Mapping]]] = ...) -> None: ...

class PutRecordResponse(_message.Message):
    __slots__ = ["content_differs", "duplicate", "sequence_number", "shard_id"]
    CONTENT_DIFFERS_FIELD_NUMBER: _ClassVar[int]
    DUPLICATE_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    content_differs: bool
    duplicate: bool
    sequence_number: str
    shard_id: str
    def __init__(self, shard_id: _Optional[str] = ..., sequence_number: _Optional[str] = ..., duplicate: bool = ..., content_differs: bool = ...) -> None: ...

class PutRecordsEntry(_message.Message):
    __slots__ = ["after_number", "data", "explicit_hash_key", "headers", "number", "partition_key", "range_digest", "shard_id"]
    AFTER_NUMBER_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    EXPLICIT_HASH_KEY_FIELD_NUMBER: _ClassVar[int]
    HEADERS_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    PARTITION_KEY_FIELD_NUMBER: _ClassVar[int]
    RANGE_DIGEST_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    after_number: int
    data: bytes
    explicit_hash_key: str
    headers: _containers.RepeatedCompositeFieldContainer[RecordHeader]
    number: int
    partition_key: str
    range_digest: int
    shard_id: str
    def __init__(self, data: _Optional[bytes] = ..., partition_key: _Optional[str] = ..., explicit_hash_key: _Optional[str] = ..., number: _Optional[int] = ..., after_number: _Optional[int] = ..., shard_id: _Optional[str] = ..., range_digest: _Optional[int] = ..., headers: _Optional[_Iterable[_Union[RecordHeader, _Mapping]]] = ...) -> None: ...

class PutRecordsRequest(_message.Message):
    __slots__ = ["batches", "batches_stream_id", "dry_run", "producer", "records", "stream_arn", "stream_id", "stream_name"]
    BATCHES_FIELD_NUMBER: _ClassVar[int]
    BATCHES_STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    batches: _containers.RepeatedCompositeFieldContainer[RecordBatch]
    batches_stream_id: str
    dry_run: bool
    producer: Producer
    records: _containers.RepeatedCompositeFieldContainer[PutRecordsEntry]
    stream_arn: str
    stream_id: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., records: _Optional[_Iterable[_Union[PutRecordsEntry, _Mapping]]] = ..., stream_id: _Optional[str] = ..., dry_run: bool = ..., producer: _Optional[_Union[Producer, _Mapping]] = ..., batches: _Optional[_Iterable[_Union[RecordBatch, _Mapping]]] = ..., batches_stream_id: _Optional[str] = ...) -> None: ...

class PutRecordsResponse(_message.Message):
    __slots__ = ["batches", "enforces_order", "failed_record_count", "records"]
    BATCHES_FIELD_NUMBER: _ClassVar[int]
    ENFORCES_ORDER_FIELD_NUMBER: _ClassVar[int]
    FAILED_RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    batches: _containers.RepeatedCompositeFieldContainer[RecordBatchResult]
    enforces_order: bool
    failed_record_count: int
    records: _containers.RepeatedCompositeFieldContainer[PutRecordsResult]
    def __init__(self, records: _Optional[_Iterable[_Union[PutRecordsResult, _Mapping]]] = ..., failed_record_count: _Optional[int] = ..., batches: _Optional[_Iterable[_Union[RecordBatchResult, _Mapping]]] = ..., enforces_order: bool = ...) -> None: ...

class PutRecordsResult(_message.Message):
    __slots__ = ["content_differs", "duplicate", "error_code", "error_message", "sequence_number", "shard_id"]
    CONTENT_DIFFERS_FIELD_NUMBER: _ClassVar[int]
    DUPLICATE_FIELD_NUMBER: _ClassVar[int]
    ERROR_CODE_FIELD_NUMBER: _ClassVar[int]
    ERROR_MESSAGE_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    content_differs: bool
    duplicate: bool
    error_code: str
    error_message: str
    sequence_number: str
    shard_id: str
    def __init__(self, shard_id: _Optional[str] = ..., sequence_number: _Optional[str] = ..., error_code: _Optional[str] = ..., error_message: _Optional[str] = ..., duplicate: bool = ..., content_differs: bool = ...) -> None: ...

class Record(_message.Message):
    __slots__ = ["approximate_arrival_timestamp", "data", "headers", "partition_key", "sequence_number"]
    APPROXIMATE_ARRIVAL_TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    HEADERS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_KEY_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    approximate_arrival_timestamp: _timestamp_pb2.Timestamp
    data: bytes
    headers: _containers.RepeatedCompositeFieldContainer[RecordHeader]
    partition_key: str
    sequence_number: str
    def __init__(self, sequence_number: _Optional[str] = ..., approximate_arrival_timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., partition_key: _Optional[str] = ..., data: _Optional[bytes] = ..., headers: _Optional[_Iterable[_Union[RecordHeader, _Mapping]]] = ...) -> None: ...

class RecordBatch(_message.Message):
    __slots__ = ["after_number", "compression", "data", "data_bytes", "encoded_records", "numbers", "partition_key_bytes", "partition_keys", "range_digest", "record_count", "shard_id"]
    AFTER_NUMBER_FIELD_NUMBER: _ClassVar[int]
    COMPRESSION_FIELD_NUMBER: _ClassVar[int]
    DATA_BYTES_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    ENCODED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    NUMBERS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_KEYS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_KEY_BYTES_FIELD_NUMBER: _ClassVar[int]
    RANGE_DIGEST_FIELD_NUMBER: _ClassVar[int]
    RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    after_number: int
    compression: Compression
    data: bytes
    data_bytes: _containers.RepeatedScalarFieldContainer[int]
    encoded_records: bytes
    numbers: _containers.RepeatedScalarFieldContainer[int]
    partition_key_bytes: _containers.RepeatedScalarFieldContainer[int]
    partition_keys: str
    range_digest: int
    record_count: int
    shard_id: str
    def __init__(self, shard_id: _Optional[str] = ..., partition_keys: _Optional[str] = ..., partition_key_bytes: _Optional[_Iterable[int]] = ..., data: _Optional[bytes] = ..., data_bytes: _Optional[_Iterable[int]] = ..., numbers: _Optional[_Iterable[int]] = ..., after_number: _Optional[int] = ..., range_digest: _Optional[int] = ..., encoded_records: _Optional[bytes] = ..., record_count: _Optional[int] = ..., compression: _Optional[_Union[Compression, str]] = ...) -> None: ...

class RecordBatchResult(_message.Message):
    __slots__ = ["first_sequence_number", "records", "shard_id"]
    FIRST_SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    first_sequence_number: str
    records: _containers.RepeatedCompositeFieldContainer[PutRecordsResult]
    shard_id: str
    def __init__(self, shard_id: _Optional[str] = ..., first_sequence_number: _Optional[str] = ..., records: _Optional[_Iterable[_Union[PutRecordsResult, _Mapping]]] = ...) -> None: ...

class RecordBlock(_message.Message):
    __slots__ = ["arrival_ms", "compression", "encoded_records", "first_sequence_number", "record_count"]
    ARRIVAL_MS_FIELD_NUMBER: _ClassVar[int]
    COMPRESSION_FIELD_NUMBER: _ClassVar[int]
    ENCODED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    FIRST_SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    arrival_ms: int
    compression: Compression
    encoded_records: bytes
    first_sequence_number: str
    record_count: int
    def __init__(self, first_sequence_number: _Optional[str] = ..., arrival_ms: _Optional[int] = ..., record_count: _Optional[int] = ..., compression: _Optional[_Union[Compression, str]] = ..., encoded_records: _Optional[bytes] = ...) -> None: ...

class RecordHeader(_message.Message):
    __slots__ = ["name", "value"]
    NAME_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    name: str
    value: bytes
    def __init__(self, name: _Optional[str] = ..., value: _Optional[bytes] = ...) -> None: ...

class ReleaseProducerRequest(_message.Message):
    __slots__ = ["epoch", "producer_id", "stream_arn", "stream_id", "stream_name"]
    EPOCH_FIELD_NUMBER: _ClassVar[int]
    PRODUCER_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    epoch: int
    producer_id: str
    stream_arn: str
    stream_id: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., stream_id: _Optional[str] = ..., producer_id: _Optional[str] = ..., epoch: _Optional[int] = ...) -> None: ...

class ReleaseProducerResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class StartingPosition(_message.Message):
    __slots__ = ["is_checkpoint", "sequence_number", "timestamp", "type"]
    IS_CHECKPOINT_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    is_checkpoint: bool
    sequence_number: str
    timestamp: _timestamp_pb2.Timestamp
    type: ShardIteratorType
    def __init__(self, type: _Optional[_Union[ShardIteratorType, str]] = ..., sequence_number: _Optional[str] = ..., timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., is_checkpoint: bool = ...) -> None: ...

class SubscribeToShardEvent(_message.Message):
    __slots__ = ["blocks", "child_shards", "continuation_sequence_number", "millis_behind_latest", "records", "skipped_expired_records"]
    BLOCKS_FIELD_NUMBER: _ClassVar[int]
    CHILD_SHARDS_FIELD_NUMBER: _ClassVar[int]
    CONTINUATION_SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    MILLIS_BEHIND_LATEST_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    SKIPPED_EXPIRED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    blocks: _containers.RepeatedCompositeFieldContainer[RecordBlock]
    child_shards: _containers.RepeatedCompositeFieldContainer[ChildShard]
    continuation_sequence_number: str
    millis_behind_latest: int
    records: _containers.RepeatedCompositeFieldContainer[Record]
    skipped_expired_records: bool
    def __init__(self, records: _Optional[_Iterable[_Union[Record, _Mapping]]] = ..., continuation_sequence_number: _Optional[str] = ..., millis_behind_latest: _Optional[int] = ..., child_shards: _Optional[_Iterable[_Union[ChildShard, _Mapping]]] = ..., skipped_expired_records: bool = ..., blocks: _Optional[_Iterable[_Union[RecordBlock, _Mapping]]] = ...) -> None: ...

class SubscribeToShardRequest(_message.Message):
    __slots__ = ["accepts_blocks", "consumer_arn", "dry_run", "gather_ms", "shard_id", "starting_position", "stream_arn", "stream_id", "stream_name"]
    ACCEPTS_BLOCKS_FIELD_NUMBER: _ClassVar[int]
    CONSUMER_ARN_FIELD_NUMBER: _ClassVar[int]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    GATHER_MS_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    STARTING_POSITION_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    accepts_blocks: bool
    consumer_arn: str
    dry_run: bool
    gather_ms: int
    shard_id: str
    starting_position: StartingPosition
    stream_arn: str
    stream_id: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., shard_id: _Optional[str] = ..., starting_position: _Optional[_Union[StartingPosition, _Mapping]] = ..., consumer_arn: _Optional[str] = ..., stream_id: _Optional[str] = ..., dry_run: bool = ..., gather_ms: _Optional[int] = ..., accepts_blocks: bool = ...) -> None: ...

class Compression(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class ShardIteratorType(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
