from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class AggregatedRecord(_message.Message):
    __slots__ = ["explicit_hash_key_table", "partition_key_table", "records"]
    class Record(_message.Message):
        __slots__ = ["data", "explicit_hash_key_index", "partition_key_index", "tags"]
        DATA_FIELD_NUMBER: _ClassVar[int]
        EXPLICIT_HASH_KEY_INDEX_FIELD_NUMBER: _ClassVar[int]
        PARTITION_KEY_INDEX_FIELD_NUMBER: _ClassVar[int]
        TAGS_FIELD_NUMBER: _ClassVar[int]
        data: bytes
        explicit_hash_key_index: int
        partition_key_index: int
        tags: _containers.RepeatedCompositeFieldContainer[AggregatedRecord.Tag]
        def __init__(self, partition_key_index: _Optional[int] = ..., explicit_hash_key_index: _Optional[int] = ..., data: _Optional[bytes] = ..., tags: _Optional[_Iterable[_Union[AggregatedRecord.Tag, _Mapping]]] = ...) -> None: ...
    class Tag(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    EXPLICIT_HASH_KEY_TABLE_FIELD_NUMBER: _ClassVar[int]
    PARTITION_KEY_TABLE_FIELD_NUMBER: _ClassVar[int]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    explicit_hash_key_table: _containers.RepeatedScalarFieldContainer[str]
    partition_key_table: _containers.RepeatedScalarFieldContainer[str]
    records: _containers.RepeatedCompositeFieldContainer[AggregatedRecord.Record]
    def __init__(self, partition_key_table: _Optional[_Iterable[str]] = ..., explicit_hash_key_table: _Optional[_Iterable[str]] = ..., records: _Optional[_Iterable[_Union[AggregatedRecord.Record, _Mapping]]] = ...) -> None: ...
