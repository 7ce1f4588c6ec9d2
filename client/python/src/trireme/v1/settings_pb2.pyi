from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

AUTO: RecordDistributionStrategy
DESCRIPTOR: _descriptor.FileDescriptor
ENCRYPTION_TYPE_UNSPECIFIED: EncryptionType
KMS: EncryptionType
NONE: EncryptionType
ON_DEMAND: StreamMode
PROVISIONED: StreamMode
RECORD_DISTRIBUTION_STRATEGY_UNSPECIFIED: RecordDistributionStrategy
STREAM_MODE_UNSPECIFIED: StreamMode
USER_PARTITION_KEY: RecordDistributionStrategy

class CreateEncryptedStreamRequest(_message.Message):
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
    record_distribution_strategy: RecordDistributionStrategy
    shard_count: int
    stream_mode_details: StreamModeDetails
    stream_name: str
    tags: _containers.ScalarMap[str, str]
    warm_throughput_mibps: int
    def __init__(self, stream_name: _Optional[str] = ..., shard_count: _Optional[int] = ..., max_record_size_in_kib: _Optional[int] = ..., tags: _Optional[_Mapping[str, str]] = ..., stream_mode_details: _Optional[_Union[StreamModeDetails, _Mapping]] = ..., warm_throughput_mibps: _Optional[int] = ..., record_distribution_strategy: _Optional[_Union[RecordDistributionStrategy, str]] = ...) -> None: ...

class CreateEncryptedStreamResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DeleteResourcePolicyRequest(_message.Message):
    __slots__ = ["resource_arn"]
    RESOURCE_ARN_FIELD_NUMBER: _ClassVar[int]
    resource_arn: str
    def __init__(self, resource_arn: _Optional[str] = ...) -> None: ...

class DeleteResourcePolicyResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DescribeAccountSettingsRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DescribeAccountSettingsResponse(_message.Message):
    __slots__ = ["minimum_throughput_billing_commitment"]
    MINIMUM_THROUGHPUT_BILLING_COMMITMENT_FIELD_NUMBER: _ClassVar[int]
    minimum_throughput_billing_commitment: MinimumThroughputBillingCommitment
    def __init__(self, minimum_throughput_billing_commitment: _Optional[_Union[MinimumThroughputBillingCommitment, _Mapping]] = ...) -> None: ...

class DisableEnhancedMonitoringRequest(_message.Message):
    __slots__ = ["shard_level_metrics", "stream_arn", "stream_name"]
    SHARD_LEVEL_METRICS_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    shard_level_metrics: _containers.RepeatedScalarFieldContainer[str]
    stream_arn: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., shard_level_metrics: _Optional[_Iterable[str]] = ...) -> None: ...

class DisableEnhancedMonitoringResponse(_message.Message):
    __slots__ = ["current_shard_level_metrics", "desired_shard_level_metrics", "stream_arn", "stream_name"]
    CURRENT_SHARD_LEVEL_METRICS_FIELD_NUMBER: _ClassVar[int]
    DESIRED_SHARD_LEVEL_METRICS_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    current_shard_level_metrics: _containers.RepeatedScalarFieldContainer[str]
    desired_shard_level_metrics: _containers.RepeatedScalarFieldContainer[str]
    stream_arn: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., current_shard_level_metrics: _Optional[_Iterable[str]] = ..., desired_shard_level_metrics: _Optional[_Iterable[str]] = ...) -> None: ...

class EnableEnhancedMonitoringRequest(_message.Message):
    __slots__ = ["shard_level_metrics", "stream_arn", "stream_name"]
    SHARD_LEVEL_METRICS_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    shard_level_metrics: _containers.RepeatedScalarFieldContainer[str]
    stream_arn: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., shard_level_metrics: _Optional[_Iterable[str]] = ...) -> None: ...

class EnableEnhancedMonitoringResponse(_message.Message):
    __slots__ = ["current_shard_level_metrics", "desired_shard_level_metrics", "stream_arn", "stream_name"]
    CURRENT_SHARD_LEVEL_METRICS_FIELD_NUMBER: _ClassVar[int]
    DESIRED_SHARD_LEVEL_METRICS_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    current_shard_level_metrics: _containers.RepeatedScalarFieldContainer[str]
    desired_shard_level_metrics: _containers.RepeatedScalarFieldContainer[str]
    stream_arn: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., current_shard_level_metrics: _Optional[_Iterable[str]] = ..., desired_shard_level_metrics: _Optional[_Iterable[str]] = ...) -> None: ...

class EnhancedMetrics(_message.Message):
    __slots__ = ["shard_level_metrics"]
    SHARD_LEVEL_METRICS_FIELD_NUMBER: _ClassVar[int]
    shard_level_metrics: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, shard_level_metrics: _Optional[_Iterable[str]] = ...) -> None: ...

class GetResourcePolicyRequest(_message.Message):
    __slots__ = ["resource_arn"]
    RESOURCE_ARN_FIELD_NUMBER: _ClassVar[int]
    resource_arn: str
    def __init__(self, resource_arn: _Optional[str] = ...) -> None: ...

class GetResourcePolicyResponse(_message.Message):
    __slots__ = ["policy"]
    POLICY_FIELD_NUMBER: _ClassVar[int]
    policy: str
    def __init__(self, policy: _Optional[str] = ...) -> None: ...

class MinimumThroughputBillingCommitment(_message.Message):
    __slots__ = ["earliest_allowed_end_at", "ended_at", "started_at", "status"]
    class Status(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    DISABLED: MinimumThroughputBillingCommitment.Status
    EARLIEST_ALLOWED_END_AT_FIELD_NUMBER: _ClassVar[int]
    ENABLED: MinimumThroughputBillingCommitment.Status
    ENABLED_UNTIL_EARLIEST_ALLOWED_END: MinimumThroughputBillingCommitment.Status
    ENDED_AT_FIELD_NUMBER: _ClassVar[int]
    STARTED_AT_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    STATUS_UNSPECIFIED: MinimumThroughputBillingCommitment.Status
    earliest_allowed_end_at: _timestamp_pb2.Timestamp
    ended_at: _timestamp_pb2.Timestamp
    started_at: _timestamp_pb2.Timestamp
    status: MinimumThroughputBillingCommitment.Status
    def __init__(self, status: _Optional[_Union[MinimumThroughputBillingCommitment.Status, str]] = ..., started_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., ended_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., earliest_allowed_end_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class PutResourcePolicyRequest(_message.Message):
    __slots__ = ["policy", "resource_arn"]
    POLICY_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_ARN_FIELD_NUMBER: _ClassVar[int]
    policy: str
    resource_arn: str
    def __init__(self, resource_arn: _Optional[str] = ..., policy: _Optional[str] = ...) -> None: ...

class PutResourcePolicyResponse(_message.Message):
    __slots__ = ["warnings"]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class StartStreamEncryptionRequest(_message.Message):
    __slots__ = ["compress", "encryption_type", "key_id", "stream_arn", "stream_name"]
    COMPRESS_FIELD_NUMBER: _ClassVar[int]
    ENCRYPTION_TYPE_FIELD_NUMBER: _ClassVar[int]
    KEY_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    compress: bool
    encryption_type: EncryptionType
    key_id: str
    stream_arn: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., encryption_type: _Optional[_Union[EncryptionType, str]] = ..., key_id: _Optional[str] = ..., compress: bool = ...) -> None: ...

class StartStreamEncryptionResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class StopStreamEncryptionRequest(_message.Message):
    __slots__ = ["encryption_type", "key_id", "stream_arn", "stream_name"]
    ENCRYPTION_TYPE_FIELD_NUMBER: _ClassVar[int]
    KEY_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    encryption_type: EncryptionType
    key_id: str
    stream_arn: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., encryption_type: _Optional[_Union[EncryptionType, str]] = ..., key_id: _Optional[str] = ...) -> None: ...

class StopStreamEncryptionResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class StreamModeDetails(_message.Message):
    __slots__ = ["stream_mode"]
    STREAM_MODE_FIELD_NUMBER: _ClassVar[int]
    stream_mode: StreamMode
    def __init__(self, stream_mode: _Optional[_Union[StreamMode, str]] = ...) -> None: ...

class UpdateAccountSettingsRequest(_message.Message):
    __slots__ = ["minimum_throughput_billing_commitment"]
    MINIMUM_THROUGHPUT_BILLING_COMMITMENT_FIELD_NUMBER: _ClassVar[int]
    minimum_throughput_billing_commitment: MinimumThroughputBillingCommitment
    def __init__(self, minimum_throughput_billing_commitment: _Optional[_Union[MinimumThroughputBillingCommitment, _Mapping]] = ...) -> None: ...

class UpdateAccountSettingsResponse(_message.Message):
    __slots__ = ["minimum_throughput_billing_commitment"]
    MINIMUM_THROUGHPUT_BILLING_COMMITMENT_FIELD_NUMBER: _ClassVar[int]
    minimum_throughput_billing_commitment: MinimumThroughputBillingCommitment
    def __init__(self, minimum_throughput_billing_commitment: _Optional[_Union[MinimumThroughputBillingCommitment, _Mapping]] = ...) -> None: ...

class UpdateStreamModeRequest(_message.Message):
    __slots__ = ["stream_arn", "stream_id", "stream_mode_details", "stream_name", "warm_throughput_mibps"]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_MODE_DETAILS_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    WARM_THROUGHPUT_MIBPS_FIELD_NUMBER: _ClassVar[int]
    stream_arn: str
    stream_id: str
    stream_mode_details: StreamModeDetails
    stream_name: str
    warm_throughput_mibps: int
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., stream_id: _Optional[str] = ..., stream_mode_details: _Optional[_Union[StreamModeDetails, _Mapping]] = ..., warm_throughput_mibps: _Optional[int] = ...) -> None: ...

class UpdateStreamModeResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class UpdateStreamRecordDistributionStrategyRequest(_message.Message):
    __slots__ = ["record_distribution_strategy", "stream_arn", "stream_name"]
    RECORD_DISTRIBUTION_STRATEGY_FIELD_NUMBER: _ClassVar[int]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    record_distribution_strategy: RecordDistributionStrategy
    stream_arn: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., record_distribution_strategy: _Optional[_Union[RecordDistributionStrategy, str]] = ...) -> None: ...

class UpdateStreamRecordDistributionStrategyResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class UpdateStreamWarmThroughputRequest(_message.Message):
    __slots__ = ["stream_arn", "stream_name", "warm_throughput_mibps"]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    WARM_THROUGHPUT_MIBPS_FIELD_NUMBER: _ClassVar[int]
    stream_arn: str
    stream_name: str
    warm_throughput_mibps: int
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., warm_throughput_mibps: _Optional[int] = ...) -> None: ...

class UpdateStreamWarmThroughputResponse(_message.Message):
    __slots__ = ["stream_arn", "stream_name", "warm_throughput"]
    STREAM_ARN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    WARM_THROUGHPUT_FIELD_NUMBER: _ClassVar[int]
    stream_arn: str
    stream_name: str
    warm_throughput: WarmThroughput
    def __init__(self, stream_name: _Optional[str] = ..., stream_arn: _Optional[str] = ..., warm_throughput: _Optional[_Union[WarmThroughput, _Mapping]] = ...) -> None: ...

class WarmThroughput(_message.Message):
    __slots__ = ["current_mibps", "target_mibps"]
    CURRENT_MIBPS_FIELD_NUMBER: _ClassVar[int]
    TARGET_MIBPS_FIELD_NUMBER: _ClassVar[int]
    current_mibps: int
    target_mibps: int
    def __init__(self, target_mibps: _Optional[int] = ..., current_mibps: _Optional[int] = ...) -> None: ...

class EncryptionType(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class StreamMode(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class RecordDistributionStrategy(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
