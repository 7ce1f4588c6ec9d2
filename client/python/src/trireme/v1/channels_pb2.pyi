from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class Channel(_message.Message):
    __slots__ = ["channel_arn", "channel_creation_timestamp", "channel_name", "channel_status", "channel_status_reason", "columns", "delivered_records", "expired_records", "redelivery", "rejected_records", "settings", "stream_name"]
    class Status(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    ACTIVE: Channel.Status
    CHANNEL_ARN_FIELD_NUMBER: _ClassVar[int]
    CHANNEL_CREATION_TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    CHANNEL_NAME_FIELD_NUMBER: _ClassVar[int]
    CHANNEL_STATUS_FIELD_NUMBER: _ClassVar[int]
    CHANNEL_STATUS_REASON_FIELD_NUMBER: _ClassVar[int]
    COLUMNS_FIELD_NUMBER: _ClassVar[int]
    CREATING: Channel.Status
    DELETING: Channel.Status
    DELIVERED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    EXPIRED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    REDELIVERY_FIELD_NUMBER: _ClassVar[int]
    REJECTED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    SETTINGS_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    UPDATING: Channel.Status
    channel_arn: str
    channel_creation_timestamp: _timestamp_pb2.Timestamp
    channel_name: str
    channel_status: Channel.Status
    channel_status_reason: str
    columns: str
    delivered_records: int
    expired_records: int
    redelivery: ChannelRedelivery
    rejected_records: int
    settings: ChannelSettings
    stream_name: str
    def __init__(self, channel_name: _Optional[str] = ..., channel_arn: _Optional[str] = ..., channel_status: _Optional[_Union[Channel.Status, str]] = ..., channel_status_reason: _Optional[str] = ..., channel_creation_timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., stream_name: _Optional[str] = ..., settings: _Optional[_Union[ChannelSettings, _Mapping]] = ..., delivered_records: _Optional[int] = ..., rejected_records: _Optional[int] = ..., expired_records: _Optional[int] = ..., columns: _Optional[str] = ..., redelivery: _Optional[_Union[ChannelRedelivery, _Mapping]] = ...) -> None: ...

class ChannelRedelivery(_message.Message):
    __slots__ = ["delivered_records", "error_objects", "problem", "processed_objects", "rejected_records", "running"]
    DELIVERED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    ERROR_OBJECTS_FIELD_NUMBER: _ClassVar[int]
    PROBLEM_FIELD_NUMBER: _ClassVar[int]
    PROCESSED_OBJECTS_FIELD_NUMBER: _ClassVar[int]
    REJECTED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    RUNNING_FIELD_NUMBER: _ClassVar[int]
    delivered_records: int
    error_objects: int
    problem: str
    processed_objects: int
    rejected_records: int
    running: bool
    def __init__(self, running: bool = ..., error_objects: _Optional[int] = ..., processed_objects: _Optional[int] = ..., delivered_records: _Optional[int] = ..., rejected_records: _Optional[int] = ..., problem: _Optional[str] = ...) -> None: ...

class ChannelSchema(_message.Message):
    __slots__ = ["definition"]
    DEFINITION_FIELD_NUMBER: _ClassVar[int]
    definition: str
    def __init__(self, definition: _Optional[str] = ...) -> None: ...

class ChannelSettings(_message.Message):
    __slots__ = ["bucket", "compression", "decompression", "error_bucket", "error_prefix", "freshness_seconds", "key_template", "parquet", "record_format", "transformer", "with_metadata"]
    class Compression(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    class Decompression(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    class RecordFormat(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    BUCKET_FIELD_NUMBER: _ClassVar[int]
    BYTE_ARRAY: ChannelSettings.RecordFormat
    COMPRESSION_FIELD_NUMBER: _ClassVar[int]
    DECOMPRESSION_FIELD_NUMBER: _ClassVar[int]
    DECOMPRESS_GZIP: ChannelSettings.Decompression
    DECOMPRESS_NONE: ChannelSettings.Decompression
    DECOMPRESS_ZSTD: ChannelSettings.Decompression
    ERROR_BUCKET_FIELD_NUMBER: _ClassVar[int]
    ERROR_PREFIX_FIELD_NUMBER: _ClassVar[int]
    FRESHNESS_SECONDS_FIELD_NUMBER: _ClassVar[int]
    GZIP: ChannelSettings.Compression
    JSON: ChannelSettings.RecordFormat
    KEY_TEMPLATE_FIELD_NUMBER: _ClassVar[int]
    NONE: ChannelSettings.Compression
    PARQUET_FIELD_NUMBER: _ClassVar[int]
    RECORD_FORMAT_FIELD_NUMBER: _ClassVar[int]
    STRING: ChannelSettings.RecordFormat
    TRANSFORMER_FIELD_NUMBER: _ClassVar[int]
    WITH_METADATA_FIELD_NUMBER: _ClassVar[int]
    ZSTD: ChannelSettings.Compression
    bucket: str
    compression: ChannelSettings.Compression
    decompression: ChannelSettings.Decompression
    error_bucket: str
    error_prefix: str
    freshness_seconds: int
    key_template: str
    parquet: bool
    record_format: ChannelSettings.RecordFormat
    transformer: str
    with_metadata: bool
    def __init__(self, bucket: _Optional[str] = ..., record_format: _Optional[_Union[ChannelSettings.RecordFormat, str]] = ..., with_metadata: bool = ..., transformer: _Optional[str] = ..., parquet: bool = ..., compression: _Optional[_Union[ChannelSettings.Compression, str]] = ..., key_template: _Optional[str] = ..., freshness_seconds: _Optional[int] = ..., error_bucket: _Optional[str] = ..., error_prefix: _Optional[str] = ..., decompression: _Optional[_Union[ChannelSettings.Decompression, str]] = ...) -> None: ...

class CreateChannelRequest(_message.Message):
    __slots__ = ["channel_name", "from_timestamp", "from_trim_horizon", "schema", "settings", "stream_name", "tags"]
    class TagsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    CHANNEL_NAME_FIELD_NUMBER: _ClassVar[int]
    FROM_TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    FROM_TRIM_HORIZON_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_FIELD_NUMBER: _ClassVar[int]
    SETTINGS_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    TAGS_FIELD_NUMBER: _ClassVar[int]
    channel_name: str
    from_timestamp: _timestamp_pb2.Timestamp
    from_trim_horizon: bool
    schema: ChannelSchema
    settings: ChannelSettings
    stream_name: str
    tags: _containers.ScalarMap[str, str]
    def __init__(self, channel_name: _Optional[str] = ..., stream_name: _Optional[str] = ..., settings: _Optional[_Union[ChannelSettings, _Mapping]] = ..., tags: _Optional[_Mapping[str, str]] = ..., from_trim_horizon: bool = ..., from_timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., schema: _Optional[_Union[ChannelSchema, _Mapping]] = ...) -> None: ...

class CreateChannelResponse(_message.Message):
    __slots__ = ["channel"]
    CHANNEL_FIELD_NUMBER: _ClassVar[int]
    channel: Channel
    def __init__(self, channel: _Optional[_Union[Channel, _Mapping]] = ...) -> None: ...

class DeleteChannelRequest(_message.Message):
    __slots__ = ["channel"]
    CHANNEL_FIELD_NUMBER: _ClassVar[int]
    channel: str
    def __init__(self, channel: _Optional[str] = ...) -> None: ...

class DeleteChannelResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DescribeChannelRequest(_message.Message):
    __slots__ = ["channel"]
    CHANNEL_FIELD_NUMBER: _ClassVar[int]
    channel: str
    def __init__(self, channel: _Optional[str] = ...) -> None: ...

class DescribeChannelResponse(_message.Message):
    __slots__ = ["channel"]
    CHANNEL_FIELD_NUMBER: _ClassVar[int]
    channel: Channel
    def __init__(self, channel: _Optional[_Union[Channel, _Mapping]] = ...) -> None: ...

class ListChannelsRequest(_message.Message):
    __slots__ = ["next_token", "stream_name"]
    NEXT_TOKEN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    next_token: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., next_token: _Optional[str] = ...) -> None: ...

class ListChannelsResponse(_message.Message):
    __slots__ = ["channels", "next_token"]
    CHANNELS_FIELD_NUMBER: _ClassVar[int]
    NEXT_TOKEN_FIELD_NUMBER: _ClassVar[int]
    channels: _containers.RepeatedCompositeFieldContainer[Channel]
    next_token: str
    def __init__(self, channels: _Optional[_Iterable[_Union[Channel, _Mapping]]] = ..., next_token: _Optional[str] = ...) -> None: ...

class RedeliverChannelRequest(_message.Message):
    __slots__ = ["channel"]
    CHANNEL_FIELD_NUMBER: _ClassVar[int]
    channel: str
    def __init__(self, channel: _Optional[str] = ...) -> None: ...

class RedeliverChannelResponse(_message.Message):
    __slots__ = ["channel"]
    CHANNEL_FIELD_NUMBER: _ClassVar[int]
    channel: Channel
    def __init__(self, channel: _Optional[_Union[Channel, _Mapping]] = ...) -> None: ...

class UpdateChannelRequest(_message.Message):
    __slots__ = ["channel", "freshness_seconds", "key_template", "schema"]
    CHANNEL_FIELD_NUMBER: _ClassVar[int]
    FRESHNESS_SECONDS_FIELD_NUMBER: _ClassVar[int]
    KEY_TEMPLATE_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_FIELD_NUMBER: _ClassVar[int]
    channel: str
    freshness_seconds: int
    key_template: str
    schema: ChannelSchema
    def __init__(self, channel: _Optional[str] = ..., freshness_seconds: _Optional[int] = ..., schema: _Optional[_Union[ChannelSchema, _Mapping]] = ..., key_template: _Optional[str] = ...) -> None: ...

class UpdateChannelResponse(_message.Message):
    __slots__ = ["channel"]
    CHANNEL_FIELD_NUMBER: _ClassVar[int]
    channel: Channel
    def __init__(self, channel: _Optional[_Union[Channel, _Mapping]] = ...) -> None: ...
