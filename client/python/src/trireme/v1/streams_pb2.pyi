from google.protobuf import timestamp_pb2 as _timestamp_pb2
from trireme.v1 import records_pb2 as _records_pb2
from trireme.v1 import settings_pb2 as _settings_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

ACTIVE: StreamStatus
CREATING: StreamStatus
DELETING: StreamStatus
DESCRIPTOR: _descriptor.FileDescriptor
DROP_OLDEST: SizeLimitAction
MERGE_SHARDS: ScalingAction
REJECT_PUTS: SizeLimitAction
SCALING_ACTION_UNSPECIFIED: ScalingAction
SCALING_TYPE_UNSPECIFIED: ScalingType
SIZE_LIMIT_ACTION_UNSPECIFIED: SizeLimitAction
SPLIT_SHARD: ScalingAction
STREAM_STATUS_UNSPECIFIED: StreamStatus
UNIFORM_SCALING: ScalingType
UPDATE_SHARD_COUNT: ScalingAction
UPDATING: StreamStatus

class AddTagsToStreamRequest(_message.Message):
    __slots__ = ["stream_arn", "stream_name", "tags"]
    class TagsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    TAGS_FIELD_NUMBER: _ClassVar[int]
    stream_arn: str
    stream_name: str
    tags: _containers.ScalarMap[str, str]
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., tags: _Optional[_Mapping[str, str]] = ...) -> None: ...

class AddTagsToStreamResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class Consumer(_message.Message):
    __slots__ = ["consumer_arn", "consumer_creation_timestamp", "consumer_name", "consumer_status"]
    class Status(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    ACTIVE: Consumer.Status
    CONSUMER_ARN_FIELD_NUMBER: _ClassVar[int]
    CONSUMER_CREATION_TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    CONSUMER_NAME_FIELD_NUMBER: _ClassVar[int]
    CONSUMER_STATUS_FIELD_NUMBER: _ClassVar[int]
    CREATING: Consumer.Status
    DELETING: Consumer.Status
    STATUS_UNSPECIFIED: Consumer.Status
    consumer_arn: str
    consumer_creation_timestamp: _timestamp_pb2.Timestamp
    consumer_name: str
    consumer_status: Consumer.Status
    def __init__(self, consumer_name: _Optional[str] = ..., consumer_arn: _Optional[str] = ..., consumer_status: _Optional[_Union[Consumer.Status, str]] = ..., consumer_creation_timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class ConsumerDescription(_message.Message):
    __slots__ = ["consumer_arn", "consumer_creation_timestamp", "consumer_name", "consumer_status", "stream_arn"]
    CONSUMER_ARN_FIELD_NUMBER: _ClassVar[int]
    CONSUMER_CREATION_TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    CONSUMER_NAME_FIELD_NUMBER: _ClassVar[int]
    CONSUMER_STATUS_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    consumer_arn: str
    consumer_creation_timestamp: _timestamp_pb2.Timestamp
    consumer_name: str
    consumer_status: Consumer.Status
    stream_arn: str
    def __init__(self, consumer_name: _Optional[str] = ..., consumer_arn: _Optional[str] = ..., consumer_status: _Optional[_Union[Consumer.Status, str]] = ..., consumer_creation_timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., stream_arn: _Optional[str] = ...) -> None: ...

class CreateStreamRequest(_message.Message):
    __slots__ = ["max_record_size_in_kib", "record_distribution_strategy", "shard_count", "stream_mode_details", "stream_name", "tags", "warm_throughput_mibps"]
    class TagsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    MAX_RECORD_SIZE_IN_KIB_FIELD_NUMBER: _ClassVar[int]
    RECORD_DISTRIBUTION_STRATEGY_FIELD_NUMBER: _ClassVar[int]
    SHARD_COUNT_FIELD_NUMBER: _ClassVar[int]
    STREAM_MODE_DETAILS_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    TAGS_FIELD_NUMBER: _ClassVar[int]
    WARM_THROUGHPUT_MIBPS_FIELD_NUMBER: _ClassVar[int]
    max_record_size_in_kib: int
    record_distribution_strategy: _settings_pb2.RecordDistributionStrategy
    shard_count: int
    stream_mode_details: _settings_pb2.StreamModeDetails
    stream_name: str
    tags: _containers.ScalarMap[str, str]
    warm_throughput_mibps: int
    def __init__(self, stream_name: _Optional[str] = ..., shard_count: _Optional[int] = ..., max_record_size_in_kib: _Optional[int] = ..., tags: _Optional[_Mapping[str, str]] = ..., stream_mode_details: _Optional[_Union[_settings_pb2.StreamModeDetails, _Mapping]] = ..., warm_throughput_mibps: _Optional[int] = ..., record_distribution_strategy: _Optional[_Union[_settings_pb2.RecordDistributionStrategy, str]] = ...) -> None: ...

class CreateStreamResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DecreaseStreamRetentionPeriodRequest(_message.Message):
    __slots__ = ["retention_period_hours", "stream_arn", "stream_name"]
    RETENTION_PERIOD_HOURS_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    retention_period_hours: int
    stream_arn: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., retention_period_hours: _Optional[int] = ...) -> None: ...

class DecreaseStreamRetentionPeriodResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DeleteStreamRequest(_message.Message):
    __slots__ = ["enforce_consumer_deletion", "stream_arn", "stream_id", "stream_name"]
    ENFORCE_CONSUMER_DELETION_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    enforce_consumer_deletion: bool
    stream_arn: str
    stream_id: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., enforce_consumer_deletion: bool = ..., stream_id: _Optional[str] = ...) -> None: ...

class DeleteStreamResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DeregisterStreamConsumerRequest(_message.Message):
    __slots__ = ["consumer_arn", "consumer_name", "stream_arn", "stream_name"]
    CONSUMER_ARN_FIELD_NUMBER: _ClassVar[int]
    CONSUMER_NAME_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    consumer_arn: str
    consumer_name: str
    stream_arn: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., consumer_name: _Optional[str] = ..., consumer_arn: _Optional[str] = ...) -> None: ...

class DeregisterStreamConsumerResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DescribeLimitsRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DescribeLimitsResponse(_message.Message):
    __slots__ = ["on_demand_stream_count", "on_demand_stream_count_limit", "open_shard_count", "shard_limit"]
    ON_DEMAND_STREAM_COUNT_FIELD_NUMBER: _ClassVar[int]
    ON_DEMAND_STREAM_COUNT_LIMIT_FIELD_NUMBER: _ClassVar[int]
    OPEN_SHARD_COUNT_FIELD_NUMBER: _ClassVar[int]
    SHARD_LIMIT_FIELD_NUMBER: _ClassVar[int]
    on_demand_stream_count: int
    on_demand_stream_count_limit: int
    open_shard_count: int
    shard_limit: int
    def __init__(self, shard_limit: _Optional[int] = ..., open_shard_count: _Optional[int] = ..., on_demand_stream_count: _Optional[int] = ..., on_demand_stream_count_limit: _Optional[int] = ...) -> None: ...

class DescribeStreamConsumerRequest(_message.Message):
    __slots__ = ["consumer_arn", "consumer_name", "stream_arn", "stream_name"]
    CONSUMER_ARN_FIELD_NUMBER: _ClassVar[int]
    CONSUMER_NAME_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    consumer_arn: str
    consumer_name: str
    stream_arn: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., consumer_name: _Optional[str] = ..., consumer_arn: _Optional[str] = ...) -> None: ...

class DescribeStreamConsumerResponse(_message.Message):
    __slots__ = ["consumer_description"]
    CONSUMER_DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    consumer_description: ConsumerDescription
    def __init__(self, consumer_description: _Optional[_Union[ConsumerDescription, _Mapping]] = ...) -> None: ...

class DescribeStreamRequest(_message.Message):
    __slots__ = ["exclusive_start_shard_id", "limit", "stream_arn", "stream_id", "stream_name"]
    EXCLUSIVE_START_SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    exclusive_start_shard_id: str
    limit: int
    stream_arn: str
    stream_id: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., limit: _Optional[int] = ..., exclusive_start_shard_id: _Optional[str] = ..., stream_id: _Optional[str] = ...) -> None: ...

class DescribeStreamResponse(_message.Message):
    __slots__ = ["stream_description"]
    STREAM_DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    stream_description: StreamDescription
    def __init__(self, stream_description: _Optional[_Union[StreamDescription, _Mapping]] = ...) -> None: ...

class DescribeStreamSummaryRequest(_message.Message):
    __slots__ = ["include_usage", "stream_arn", "stream_id", "stream_name"]
    INCLUDE_USAGE_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    include_usage: bool
    stream_arn: str
    stream_id: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., stream_id: _Optional[str] = ..., include_usage: bool = ...) -> None: ...

class DescribeStreamSummaryResponse(_message.Message):
    __slots__ = ["stream_description_summary"]
    STREAM_DESCRIPTION_SUMMARY_FIELD_NUMBER: _ClassVar[int]
    stream_description_summary: StreamDescriptionSummary
    def __init__(self, stream_description_summary: _Optional[_Union[StreamDescriptionSummary, _Mapping]] = ...) -> None: ...

class IncreaseStreamRetentionPeriodRequest(_message.Message):
    __slots__ = ["retention_period_hours", "stream_arn", "stream_name"]
    RETENTION_PERIOD_HOURS_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    retention_period_hours: int
    stream_arn: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., retention_period_hours: _Optional[int] = ...) -> None: ...

class IncreaseStreamRetentionPeriodResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ListScalingDecisionsRequest(_message.Message):
    __slots__ = ["stream_arn", "stream_name"]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    stream_arn: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ...) -> None: ...

class ListScalingDecisionsResponse(_message.Message):
    __slots__ = ["scaling_decisions"]
    SCALING_DECISIONS_FIELD_NUMBER: _ClassVar[int]
    scaling_decisions: _containers.RepeatedCompositeFieldContainer[ScalingDecision]
    def __init__(self, scaling_decisions: _Optional[_Iterable[_Union[ScalingDecision, _Mapping]]] = ...) -> None: ...

class ListShardsRequest(_message.Message):
    __slots__ = ["exclusive_start_shard_id", "max_results", "next_token", "shard_filter", "stream_arn", "stream_creation_timestamp", "stream_id", "stream_name"]
    EXCLUSIVE_START_SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    MAX_RESULTS_FIELD_NUMBER: _ClassVar[int]
    NEXT_TOKEN_FIELD_NUMBER: _ClassVar[int]
    SHARD_FILTER_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_CREATION_TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    exclusive_start_shard_id: str
    max_results: int
    next_token: str
    shard_filter: ShardFilter
    stream_arn: str
    stream_creation_timestamp: _timestamp_pb2.Timestamp
    stream_id: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., next_token: _Optional[str] = ..., max_results: _Optional[int] = ..., exclusive_start_shard_id: _Optional[str] = ..., shard_filter: _Optional[_Union[ShardFilter, _Mapping]] = ..., stream_creation_timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., stream_id: _Optional[str] = ...) -> None: ...

class ListShardsResponse(_message.Message):
    __slots__ = ["next_token", "shards", "stream_id"]
    NEXT_TOKEN_FIELD_NUMBER: _ClassVar[int]
    SHARDS_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    next_token: str
    shards: _containers.RepeatedCompositeFieldContainer[Shard]
    stream_id: str
    def __init__(self, shards: _Optional[_Iterable[_Union[Shard, _Mapping]]] = ..., next_token: _Optional[str] = ..., stream_id: _Optional[str] = ...) -> None: ...

class ListStreamConsumersRequest(_message.Message):
    __slots__ = ["max_results", "next_token", "stream_arn", "stream_creation_timestamp", "stream_name"]
    MAX_RESULTS_FIELD_NUMBER: _ClassVar[int]
    NEXT_TOKEN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_CREATION_TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    max_results: int
    next_token: str
    stream_arn: str
    stream_creation_timestamp: _timestamp_pb2.Timestamp
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., next_token: _Optional[str] = ..., max_results: _Optional[int] = ..., stream_creation_timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class ListStreamConsumersResponse(_message.Message):
    __slots__ = ["consumers", "next_token"]
    CONSUMERS_FIELD_NUMBER: _ClassVar[int]
    NEXT_TOKEN_FIELD_NUMBER: _ClassVar[int]
    consumers: _containers.RepeatedCompositeFieldContainer[Consumer]
    next_token: str
    def __init__(self, consumers: _Optional[_Iterable[_Union[Consumer, _Mapping]]] = ..., next_token: _Optional[str] = ...) -> None: ...

class ListStreamsRequest(_message.Message):
    __slots__ = ["exclusive_start_stream_name", "include_usage", "limit", "next_token"]
    EXCLUSIVE_START_STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    INCLUDE_USAGE_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    NEXT_TOKEN_FIELD_NUMBER: _ClassVar[int]
    exclusive_start_stream_name: str
    include_usage: bool
    limit: int
    next_token: str
    def __init__(self, limit: _Optional[int] = ..., exclusive_start_stream_name: _Optional[str] = ..., next_token: _Optional[str] = ..., include_usage: bool = ...) -> None: ...

class ListStreamsResponse(_message.Message):
    __slots__ = ["has_more_streams", "next_token", "stream_names", "stream_summaries"]
    HAS_MORE_STREAMS_FIELD_NUMBER: _ClassVar[int]
    NEXT_TOKEN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAMES_FIELD_NUMBER: _ClassVar[int]
    STREAM_SUMMARIES_FIELD_NUMBER: _ClassVar[int]
    has_more_streams: bool
    next_token: str
    stream_names: _containers.RepeatedScalarFieldContainer[str]
    stream_summaries: _containers.RepeatedCompositeFieldContainer[StreamSummary]
    def __init__(self, stream_names: _Optional[_Iterable[str]] = ..., has_more_streams: bool = ..., next_token: _Optional[str] = ..., stream_summaries: _Optional[_Iterable[_Union[StreamSummary, _Mapping]]] = ...) -> None: ...

class ListTagsForResourceRequest(_message.Message):
    __slots__ = ["resource_arn"]
    RESOURCE_ARN_FIELD_NUMBER: _ClassVar[int]
    resource_arn: str
    def __init__(self, resource_arn: _Optional[str] = ...) -> None: ...

class ListTagsForResourceResponse(_message.Message):
    __slots__ = ["tags"]
    TAGS_FIELD_NUMBER: _ClassVar[int]
    tags: _containers.RepeatedCompositeFieldContainer[Tag]
    def __init__(self, tags: _Optional[_Iterable[_Union[Tag, _Mapping]]] = ...) -> None: ...

class ListTagsForStreamRequest(_message.Message):
    __slots__ = ["exclusive_start_tag_key", "limit", "stream_arn", "stream_name"]
    EXCLUSIVE_START_TAG_KEY_FIELD_NUMBER: _ClassVar[int]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    exclusive_start_tag_key: str
    limit: int
    stream_arn: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., exclusive_start_tag_key: _Optional[str] = ..., limit: _Optional[int] = ...) -> None: ...

class ListTagsForStreamResponse(_message.Message):
    __slots__ = ["has_more_tags", "tags"]
    HAS_MORE_TAGS_FIELD_NUMBER: _ClassVar[int]
    TAGS_FIELD_NUMBER: _ClassVar[int]
    has_more_tags: bool
    tags: _containers.RepeatedCompositeFieldContainer[Tag]
    def __init__(self, tags: _Optional[_Iterable[_Union[Tag, _Mapping]]] = ..., has_more_tags: bool = ...) -> None: ...

class MergeShardsRequest(_message.Message):
    __slots__ = ["adjacent_shard_to_merge", "shard_to_merge", "stream_arn", "stream_name"]
    ADJACENT_SHARD_TO_MERGE_FIELD_NUMBER: _ClassVar[int]
    SHARD_TO_MERGE_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    adjacent_shard_to_merge: str
    shard_to_merge: str
    stream_arn: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., shard_to_merge: _Optional[str] = ..., adjacent_shard_to_merge: _Optional[str] = ...) -> None: ...

class MergeShardsResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class RegisterStreamConsumerRequest(_message.Message):
    __slots__ = ["consumer_name", "stream_arn", "stream_name", "tags"]
    class TagsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    CONSUMER_NAME_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    TAGS_FIELD_NUMBER: _ClassVar[int]
    consumer_name: str
    stream_arn: str
    stream_name: str
    tags: _containers.ScalarMap[str, str]
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., consumer_name: _Optional[str] = ..., tags: _Optional[_Mapping[str, str]] = ...) -> None: ...

class RegisterStreamConsumerResponse(_message.Message):
    __slots__ = ["consumer"]
    CONSUMER_FIELD_NUMBER: _ClassVar[int]
    consumer: Consumer
    def __init__(self, consumer: _Optional[_Union[Consumer, _Mapping]] = ...) -> None: ...

class RemoveTagsFromStreamRequest(_message.Message):
    __slots__ = ["stream_arn", "stream_name", "tag_keys"]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    TAG_KEYS_FIELD_NUMBER: _ClassVar[int]
    stream_arn: str
    stream_name: str
    tag_keys: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., tag_keys: _Optional[_Iterable[str]] = ...) -> None: ...

class RemoveTagsFromStreamResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ScalingDecision(_message.Message):
    __slots__ = ["action", "decided_at", "reason", "shard_ids"]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    DECIDED_AT_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    SHARD_IDS_FIELD_NUMBER: _ClassVar[int]
    action: ScalingAction
    decided_at: _timestamp_pb2.Timestamp
    reason: str
    shard_ids: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, decided_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., action: _Optional[_Union[ScalingAction, str]] = ..., shard_ids: _Optional[_Iterable[str]] = ..., reason: _Optional[str] = ...) -> None: ...

class SequenceNumberRange(_message.Message):
    __slots__ = ["ending_sequence_number", "starting_sequence_number"]
    ENDING_SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    STARTING_SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    ending_sequence_number: str
    starting_sequence_number: str
    def __init__(self, starting_sequence_number: _Optional[str] = ..., ending_sequence_number: _Optional[str] = ...) -> None: ...

class Shard(_message.Message):
    __slots__ = ["adjacent_parent_shard_id", "hash_key_range", "parent_shard_id", "range_digest", "replication_group", "sequence_number_range", "shard_id"]
    ADJACENT_PARENT_SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    HASH_KEY_RANGE_FIELD_NUMBER: _ClassVar[int]
    PARENT_SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    RANGE_DIGEST_FIELD_NUMBER: _ClassVar[int]
    REPLICATION_GROUP_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_NUMBER_RANGE_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    adjacent_parent_shard_id: str
    hash_key_range: _records_pb2.HashKeyRange
    parent_shard_id: str
    range_digest: int
    replication_group: int
    sequence_number_range: SequenceNumberRange
    shard_id: str
    def __init__(self, shard_id: _Optional[str] = ..., hash_key_range: _Optional[_Union[_records_pb2.HashKeyRange, _Mapping]] = ..., sequence_number_range: _Optional[_Union[SequenceNumberRange, _Mapping]] = ..., parent_shard_id: _Optional[str] = ..., adjacent_parent_shard_id: _Optional[str] = ..., replication_group: _Optional[int] = ..., range_digest: _Optional[int] = ...) -> None: ...

class ShardFilter(_message.Message):
    __slots__ = ["shard_id", "timestamp", "type"]
    class Type(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    AFTER_SHARD_ID: ShardFilter.Type
    AT_LATEST: ShardFilter.Type
    AT_TIMESTAMP: ShardFilter.Type
    AT_TRIM_HORIZON: ShardFilter.Type
    FROM_TIMESTAMP: ShardFilter.Type
    FROM_TRIM_HORIZON: ShardFilter.Type
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    TYPE_FIELD_NUMBER: _ClassVar[int]
    TYPE_UNSPECIFIED: ShardFilter.Type
    shard_id: str
    timestamp: _timestamp_pb2.Timestamp
    type: ShardFilter.Type
    def __init__(self, type: _Optional[_Union[ShardFilter.Type, str]] = ..., shard_id: _Optional[str] = ..., timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class SplitShardRequest(_message.Message):
    __slots__ = ["new_starting_hash_key", "shard_to_split", "stream_arn", "stream_name"]
    NEW_STARTING_HASH_KEY_FIELD_NUMBER: _ClassVar[int]
    SHARD_TO_SPLIT_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    new_starting_hash_key: str
    shard_to_split: str
    stream_arn: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., shard_to_split: _Optional[str] = ..., new_starting_hash_key: _Optional[str] = ...) -> None: ...

class SplitShardResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class StreamDescription(_message.Message):
    __slots__ = ["compresses_before_encryption", "encryption_type", "enhanced_monitoring", "has_more_shards", "key_id", "retention", "retention_period_hours", "shards", "stream_arn", "stream_creation_timestamp", "stream_mode_details", "stream_name", "stream_status"]
    COMPRESSES_BEFORE_ENCRYPTION_FIELD_NUMBER: _ClassVar[int]
    ENCRYPTION_TYPE_FIELD_NUMBER: _ClassVar[int]
    ENHANCED_MONITORING_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_SHARDS_FIELD_NUMBER: _ClassVar[int]
    KEY_ID_FIELD_NUMBER: _ClassVar[int]
    RETENTION_FIELD_NUMBER: _ClassVar[int]
    RETENTION_PERIOD_HOURS_FIELD_NUMBER: _ClassVar[int]
    SHARDS_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_CREATION_TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    STREAM_MODE_DETAILS_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    STREAM_STATUS_FIELD_NUMBER: _ClassVar[int]
    compresses_before_encryption: bool
    encryption_type: _settings_pb2.EncryptionType
    enhanced_monitoring: _containers.RepeatedCompositeFieldContainer[_settings_pb2.EnhancedMetrics]
    has_more_shards: bool
    key_id: str
    retention: StreamRetention
    retention_period_hours: int
    shards: _containers.RepeatedCompositeFieldContainer[Shard]
    stream_arn: str
    stream_creation_timestamp: _timestamp_pb2.Timestamp
    stream_mode_details: _settings_pb2.StreamModeDetails
    stream_name: str
    stream_status: StreamStatus
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., stream_status: _Optional[_Union[StreamStatus, str]] = ..., shards: _Optional[_Iterable[_Union[Shard, _Mapping]]] = ..., has_more_shards: bool = ..., retention_period_hours: _Optional[int] = ..., stream_creation_timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., enhanced_monitoring: _Optional[_Iterable[_Union[_settings_pb2.EnhancedMetrics, _Mapping]]] = ..., encryption_type: _Optional[_Union[_settings_pb2.EncryptionType, str]] = ..., key_id: _Optional[str] = ..., stream_mode_details: _Optional[_Union[_settings_pb2.StreamModeDetails, _Mapping]] = ..., retention: _Optional[_Union[StreamRetention, _Mapping]] = ..., compresses_before_encryption: bool = ...) -> None: ...

class StreamDescriptionSummary(_message.Message):
    __slots__ = ["compresses_before_encryption", "consumer_count", "disk_bytes", "encryption_type", "enhanced_monitoring", "key_id", "max_record_size_in_kib", "open_shard_count", "record_distribution_strategy", "retention", "retention_period_hours", "size_bytes", "stream_arn", "stream_creation_timestamp", "stream_id", "stream_mode_details", "stream_name", "stream_status", "warm_throughput"]
    COMPRESSES_BEFORE_ENCRYPTION_FIELD_NUMBER: _ClassVar[int]
    CONSUMER_COUNT_FIELD_NUMBER: _ClassVar[int]
    DISK_BYTES_FIELD_NUMBER: _ClassVar[int]
    ENCRYPTION_TYPE_FIELD_NUMBER: _ClassVar[int]
    ENHANCED_MONITORING_FIELD_NUMBER: _ClassVar[int]
    KEY_ID_FIELD_NUMBER: _ClassVar[int]
    MAX_RECORD_SIZE_IN_KIB_FIELD_NUMBER: _ClassVar[int]
    OPEN_SHARD_COUNT_FIELD_NUMBER: _ClassVar[int]
    RECORD_DISTRIBUTION_STRATEGY_FIELD_NUMBER: _ClassVar[int]
    RETENTION_FIELD_NUMBER: _ClassVar[int]
    RETENTION_PERIOD_HOURS_FIELD_NUMBER: _ClassVar[int]
    SIZE_BYTES_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_CREATION_TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_MODE_DETAILS_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    STREAM_STATUS_FIELD_NUMBER: _ClassVar[int]
    WARM_THROUGHPUT_FIELD_NUMBER: _ClassVar[int]
    compresses_before_encryption: bool
    consumer_count: int
    disk_bytes: int
    encryption_type: _settings_pb2.EncryptionType
    enhanced_monitoring: _containers.RepeatedCompositeFieldContainer[_settings_pb2.EnhancedMetrics]
    key_id: str
    max_record_size_in_kib: int
    open_shard_count: int
    record_distribution_strategy: _settings_pb2.RecordDistributionStrategy
    retention: StreamRetention
    retention_period_hours: int
    size_bytes: int
    stream_arn: str
    stream_creation_timestamp: _timestamp_pb2.Timestamp
    stream_id: str
    stream_mode_details: _settings_pb2.StreamModeDetails
    stream_name: str
    stream_status: StreamStatus
    warm_throughput: _settings_pb2.WarmThroughput
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., stream_status: _Optional[_Union[StreamStatus, str]] = ..., retention_period_hours: _Optional[int] = ..., stream_creation_timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., open_shard_count: _Optional[int] = ..., max_record_size_in_kib: _Optional[int] = ..., enhanced_monitoring: _Optional[_Iterable[_Union[_settings_pb2.EnhancedMetrics, _Mapping]]] = ..., encryption_type: _Optional[_Union[_settings_pb2.EncryptionType, str]] = ..., key_id: _Optional[str] = ..., consumer_count: _Optional[int] = ..., stream_mode_details: _Optional[_Union[_settings_pb2.StreamModeDetails, _Mapping]] = ..., stream_id: _Optional[str] = ..., warm_throughput: _Optional[_Union[_settings_pb2.WarmThroughput, _Mapping]] = ..., record_distribution_strategy: _Optional[_Union[_settings_pb2.RecordDistributionStrategy, str]] = ..., retention: _Optional[_Union[StreamRetention, _Mapping]] = ..., size_bytes: _Optional[int] = ..., disk_bytes: _Optional[int] = ..., compresses_before_encryption: bool = ...) -> None: ...

class StreamRetention(_message.Message):
    __slots__ = ["period_seconds", "size_limit_bytes", "trimmed_before", "when_full"]
    PERIOD_SECONDS_FIELD_NUMBER: _ClassVar[int]
    SIZE_LIMIT_BYTES_FIELD_NUMBER: _ClassVar[int]
    TRIMMED_BEFORE_FIELD_NUMBER: _ClassVar[int]
    WHEN_FULL_FIELD_NUMBER: _ClassVar[int]
    period_seconds: int
    size_limit_bytes: int
    trimmed_before: _timestamp_pb2.Timestamp
    when_full: SizeLimitAction
    def __init__(self, period_seconds: _Optional[int] = ..., size_limit_bytes: _Optional[int] = ..., when_full: _Optional[_Union[SizeLimitAction, str]] = ..., trimmed_before: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class StreamSummary(_message.Message):
    __slots__ = ["disk_bytes", "size_bytes", "stream_arn", "stream_creation_timestamp", "stream_mode_details", "stream_name", "stream_status", "write_bytes_per_second", "write_records_per_second"]
    DISK_BYTES_FIELD_NUMBER: _ClassVar[int]
    SIZE_BYTES_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_CREATION_TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    STREAM_MODE_DETAILS_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    STREAM_STATUS_FIELD_NUMBER: _ClassVar[int]
    WRITE_BYTES_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    WRITE_RECORDS_PER_SECOND_FIELD_NUMBER: _ClassVar[int]
    disk_bytes: int
    size_bytes: int
    stream_arn: str
    stream_creation_timestamp: _timestamp_pb2.Timestamp
    stream_mode_details: _settings_pb2.StreamModeDetails
    stream_name: str
    stream_status: StreamStatus
    write_bytes_per_second: float
    write_records_per_second: float
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., stream_status: _Optional[_Union[StreamStatus, str]] = ..., stream_creation_timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., stream_mode_details: _Optional[_Union[_settings_pb2.StreamModeDetails, _Mapping]] = ..., size_bytes: _Optional[int] = ..., write_bytes_per_second: _Optional[float] = ..., write_records_per_second: _Optional[float] = ..., disk_bytes: _Optional[int] = ...) -> None: ...

class Tag(_message.Message):
    __slots__ = ["key", "value"]
    KEY_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    key: str
    value: str
    def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...

class TagResourceRequest(_message.Message):
    __slots__ = ["resource_arn", "tags"]
    class TagsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    RESOURCE_ARN_FIELD_NUMBER: _ClassVar[int]
    TAGS_FIELD_NUMBER: _ClassVar[int]
    resource_arn: str
    tags: _containers.ScalarMap[str, str]
    def __init__(self, resource_arn: _Optional[str] = ..., tags: _Optional[_Mapping[str, str]] = ...) -> None: ...

class TagResourceResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class TrimStreamRequest(_message.Message):
    __slots__ = ["before", "stream_arn", "stream_name"]
    BEFORE_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    before: _timestamp_pb2.Timestamp
    stream_arn: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., before: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class TrimStreamResponse(_message.Message):
    __slots__ = ["trimmed_before"]
    TRIMMED_BEFORE_FIELD_NUMBER: _ClassVar[int]
    trimmed_before: _timestamp_pb2.Timestamp
    def __init__(self, trimmed_before: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class UntagResourceRequest(_message.Message):
    __slots__ = ["resource_arn", "tag_keys"]
    RESOURCE_ARN_FIELD_NUMBER: _ClassVar[int]
    TAG_KEYS_FIELD_NUMBER: _ClassVar[int]
    resource_arn: str
    tag_keys: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, resource_arn: _Optional[str] = ..., tag_keys: _Optional[_Iterable[str]] = ...) -> None: ...

class UntagResourceResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class UpdateMaxRecordSizeRequest(_message.Message):
    __slots__ = ["max_record_size_in_kib", "stream_arn", "stream_name"]
    MAX_RECORD_SIZE_IN_KIB_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    max_record_size_in_kib: int
    stream_arn: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., max_record_size_in_kib: _Optional[int] = ...) -> None: ...

class UpdateMaxRecordSizeResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class UpdateShardCountRequest(_message.Message):
    __slots__ = ["scaling_type", "stream_arn", "stream_name", "target_shard_count"]
    SCALING_TYPE_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    TARGET_SHARD_COUNT_FIELD_NUMBER: _ClassVar[int]
    scaling_type: ScalingType
    stream_arn: str
    stream_name: str
    target_shard_count: int
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., target_shard_count: _Optional[int] = ..., scaling_type: _Optional[_Union[ScalingType, str]] = ...) -> None: ...

class UpdateShardCountResponse(_message.Message):
    __slots__ = ["current_shard_count", "stream_arn", "stream_name", "target_shard_count"]
    CURRENT_SHARD_COUNT_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    TARGET_SHARD_COUNT_FIELD_NUMBER: _ClassVar[int]
    current_shard_count: int
    stream_arn: str
    stream_name: str
    target_shard_count: int
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., current_shard_count: _Optional[int] = ..., target_shard_count: _Optional[int] = ...) -> None: ...

class UpdateStreamRetentionRequest(_message.Message):
    __slots__ = ["period_seconds", "size_limit_bytes", "stream_arn", "stream_name", "when_full"]
    PERIOD_SECONDS_FIELD_NUMBER: _ClassVar[int]
    SIZE_LIMIT_BYTES_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    WHEN_FULL_FIELD_NUMBER: _ClassVar[int]
    period_seconds: int
    size_limit_bytes: int
    stream_arn: str
    stream_name: str
    when_full: SizeLimitAction
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., period_seconds: _Optional[int] = ..., size_limit_bytes: _Optional[int] = ..., when_full: _Optional[_Union[SizeLimitAction, str]] = ...) -> None: ...

class UpdateStreamRetentionResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class StreamStatus(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class SizeLimitAction(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class ScalingType(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class ScalingAction(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
