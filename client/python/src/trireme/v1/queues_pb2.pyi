from google.protobuf import timestamp_pb2 as _timestamp_pb2
from trireme.v1 import records_pb2 as _records_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class CreateQueueRequest(_message.Message):
    __slots__ = ["max_receive_count", "queue_name", "start", "stream_name", "tags", "timestamp", "visibility_timeout_seconds"]
    class Start(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    class TagsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    AT_TIMESTAMP: CreateQueueRequest.Start
    LATEST: CreateQueueRequest.Start
    MAX_RECEIVE_COUNT_FIELD_NUMBER: _ClassVar[int]
    QUEUE_NAME_FIELD_NUMBER: _ClassVar[int]
    START_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    TAGS_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    TRIM_HORIZON: CreateQueueRequest.Start
    VISIBILITY_TIMEOUT_SECONDS_FIELD_NUMBER: _ClassVar[int]
    max_receive_count: int
    queue_name: str
    start: CreateQueueRequest.Start
    stream_name: str
    tags: _containers.ScalarMap[str, str]
    timestamp: _timestamp_pb2.Timestamp
    visibility_timeout_seconds: int
    def __init__(self, queue_name: _Optional[str] = ..., stream_name: _Optional[str] = ..., start: _Optional[_Union[CreateQueueRequest.Start, str]] = ..., timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., visibility_timeout_seconds: _Optional[int] = ..., max_receive_count: _Optional[int] = ..., tags: _Optional[_Mapping[str, str]] = ...) -> None: ...

class CreateQueueResponse(_message.Message):
    __slots__ = ["queue"]
    QUEUE_FIELD_NUMBER: _ClassVar[int]
    queue: Queue
    def __init__(self, queue: _Optional[_Union[Queue, _Mapping]] = ...) -> None: ...

class DeleteQueueRequest(_message.Message):
    __slots__ = ["queue"]
    QUEUE_FIELD_NUMBER: _ClassVar[int]
    queue: str
    def __init__(self, queue: _Optional[str] = ...) -> None: ...

class DeleteQueueResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DescribeQueueRequest(_message.Message):
    __slots__ = ["include_backlog", "queue"]
    INCLUDE_BACKLOG_FIELD_NUMBER: _ClassVar[int]
    QUEUE_FIELD_NUMBER: _ClassVar[int]
    include_backlog: bool
    queue: str
    def __init__(self, queue: _Optional[str] = ..., include_backlog: bool = ...) -> None: ...

class DescribeQueueResponse(_message.Message):
    __slots__ = ["backlog", "backlog_error", "queue"]
    BACKLOG_ERROR_FIELD_NUMBER: _ClassVar[int]
    BACKLOG_FIELD_NUMBER: _ClassVar[int]
    QUEUE_FIELD_NUMBER: _ClassVar[int]
    backlog: QueueBacklog
    backlog_error: str
    queue: Queue
    def __init__(self, queue: _Optional[_Union[Queue, _Mapping]] = ..., backlog: _Optional[_Union[QueueBacklog, _Mapping]] = ..., backlog_error: _Optional[str] = ...) -> None: ...

class FailedReceipt(_message.Message):
    __slots__ = ["error_code", "error_message", "receipt_handle"]
    ERROR_CODE_FIELD_NUMBER: _ClassVar[int]
    ERROR_MESSAGE_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_HANDLE_FIELD_NUMBER: _ClassVar[int]
    error_code: str
    error_message: str
    receipt_handle: str
    def __init__(self, receipt_handle: _Optional[str] = ..., error_code: _Optional[str] = ..., error_message: _Optional[str] = ...) -> None: ...

class ListQueuesRequest(_message.Message):
    __slots__ = ["next_token", "stream_name"]
    NEXT_TOKEN_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    next_token: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., next_token: _Optional[str] = ...) -> None: ...

class ListQueuesResponse(_message.Message):
    __slots__ = ["next_token", "queues"]
    NEXT_TOKEN_FIELD_NUMBER: _ClassVar[int]
    QUEUES_FIELD_NUMBER: _ClassVar[int]
    next_token: str
    queues: _containers.RepeatedCompositeFieldContainer[Queue]
    def __init__(self, queues: _Optional[_Iterable[_Union[Queue, _Mapping]]] = ..., next_token: _Optional[str] = ...) -> None: ...

class Queue(_message.Message):
    __slots__ = ["max_receive_count", "queue_arn", "queue_creation_timestamp", "queue_name", "queue_status", "starts_at", "stream_name", "visibility_timeout_seconds"]
    class Status(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    ACTIVE: Queue.Status
    CREATING: Queue.Status
    DELETING: Queue.Status
    MAX_RECEIVE_COUNT_FIELD_NUMBER: _ClassVar[int]
    QUEUE_ARN_FIELD_NUMBER: _ClassVar[int]
    QUEUE_CREATION_TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    QUEUE_NAME_FIELD_NUMBER: _ClassVar[int]
    QUEUE_STATUS_FIELD_NUMBER: _ClassVar[int]
    STARTS_AT_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    UPDATING: Queue.Status
    VISIBILITY_TIMEOUT_SECONDS_FIELD_NUMBER: _ClassVar[int]
    max_receive_count: int
    queue_arn: str
    queue_creation_timestamp: _timestamp_pb2.Timestamp
    queue_name: str
    queue_status: Queue.Status
    starts_at: _timestamp_pb2.Timestamp
    stream_name: str
    visibility_timeout_seconds: int
    def __init__(self, queue_name: _Optional[str] = ..., queue_arn: _Optional[str] = ..., queue_status: _Optional[_Union[Queue.Status, str]] = ..., queue_creation_timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., stream_name: _Optional[str] = ..., starts_at: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., visibility_timeout_seconds: _Optional[int] = ..., max_receive_count: _Optional[int] = ...) -> None: ...

class QueueBacklog(_message.Message):
    __slots__ = ["dead_letter_records", "in_flight_records", "missed_records", "oldest_record_age_millis", "waiting_is_lower_bound", "waiting_records"]
    DEAD_LETTER_RECORDS_FIELD_NUMBER: _ClassVar[int]
    IN_FLIGHT_RECORDS_FIELD_NUMBER: _ClassVar[int]
    MISSED_RECORDS_FIELD_NUMBER: _ClassVar[int]
    OLDEST_RECORD_AGE_MILLIS_FIELD_NUMBER: _ClassVar[int]
    WAITING_IS_LOWER_BOUND_FIELD_NUMBER: _ClassVar[int]
    WAITING_RECORDS_FIELD_NUMBER: _ClassVar[int]
    dead_letter_records: int
    in_flight_records: int
    missed_records: int
    oldest_record_age_millis: int
    waiting_is_lower_bound: bool
    waiting_records: int
    def __init__(self, waiting_records: _Optional[int] = ..., waiting_is_lower_bound: bool = ..., in_flight_records: _Optional[int] = ..., dead_letter_records: _Optional[int] = ..., oldest_record_age_millis: _Optional[int] = ..., missed_records: _Optional[int] = ...) -> None: ...

class QueueRecord(_message.Message):
    __slots__ = ["approximate_arrival_timestamp", "data", "first_receive_timestamp", "headers", "partition_key", "receipt_handle", "receive_count", "sequence_number"]
    APPROXIMATE_ARRIVAL_TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    FIRST_RECEIVE_TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    HEADERS_FIELD_NUMBER: _ClassVar[int]
    PARTITION_KEY_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_HANDLE_FIELD_NUMBER: _ClassVar[int]
    RECEIVE_COUNT_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_NUMBER_FIELD_NUMBER: _ClassVar[int]
    approximate_arrival_timestamp: _timestamp_pb2.Timestamp
    data: bytes
    first_receive_timestamp: _timestamp_pb2.Timestamp
    headers: _containers.RepeatedCompositeFieldContainer[_records_pb2.RecordHeader]
    partition_key: str
    receipt_handle: str
    receive_count: int
    sequence_number: str
    def __init__(self, receipt_handle: _Optional[str] = ..., sequence_number: _Optional[str] = ..., partition_key: _Optional[str] = ..., data: _Optional[bytes] = ..., approximate_arrival_timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., first_receive_timestamp: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., receive_count: _Optional[int] = ..., headers: _Optional[_Iterable[_Union[_records_pb2.RecordHeader, _Mapping]]] = ...) -> None: ...

class ReceiveQueueRecordsRequest(_message.Message):
    __slots__ = ["limit", "queue", "visibility_timeout_seconds", "wait_time_seconds"]
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    QUEUE_FIELD_NUMBER: _ClassVar[int]
    VISIBILITY_TIMEOUT_SECONDS_FIELD_NUMBER: _ClassVar[int]
    WAIT_TIME_SECONDS_FIELD_NUMBER: _ClassVar[int]
    limit: int
    queue: str
    visibility_timeout_seconds: int
    wait_time_seconds: int
    def __init__(self, queue: _Optional[str] = ..., limit: _Optional[int] = ..., wait_time_seconds: _Optional[int] = ..., visibility_timeout_seconds: _Optional[int] = ...) -> None: ...

class ReceiveQueueRecordsResponse(_message.Message):
    __slots__ = ["records", "replication_group"]
    RECORDS_FIELD_NUMBER: _ClassVar[int]
    REPLICATION_GROUP_FIELD_NUMBER: _ClassVar[int]
    records: _containers.RepeatedCompositeFieldContainer[QueueRecord]
    replication_group: int
    def __init__(self, records: _Optional[_Iterable[_Union[QueueRecord, _Mapping]]] = ..., replication_group: _Optional[int] = ...) -> None: ...

class SettleQueueRecordsRequest(_message.Message):
    __slots__ = ["queue", "receipt_handles", "visibility_timeout_seconds"]
    QUEUE_FIELD_NUMBER: _ClassVar[int]
    RECEIPT_HANDLES_FIELD_NUMBER: _ClassVar[int]
    VISIBILITY_TIMEOUT_SECONDS_FIELD_NUMBER: _ClassVar[int]
    queue: str
    receipt_handles: _containers.RepeatedScalarFieldContainer[str]
    visibility_timeout_seconds: int
    def __init__(self, queue: _Optional[str] = ..., receipt_handles: _Optional[_Iterable[str]] = ..., visibility_timeout_seconds: _Optional[int] = ...) -> None: ...

class SettleQueueRecordsResponse(_message.Message):
    __slots__ = ["failed"]
    FAILED_FIELD_NUMBER: _ClassVar[int]
    failed: _containers.RepeatedCompositeFieldContainer[FailedReceipt]
    def __init__(self, failed: _Optional[_Iterable[_Union[FailedReceipt, _Mapping]]] = ...) -> None: ...

class UpdateQueueRequest(_message.Message):
    __slots__ = ["max_receive_count", "queue", "visibility_timeout_seconds"]
    MAX_RECEIVE_COUNT_FIELD_NUMBER: _ClassVar[int]
    QUEUE_FIELD_NUMBER: _ClassVar[int]
    VISIBILITY_TIMEOUT_SECONDS_FIELD_NUMBER: _ClassVar[int]
    max_receive_count: int
    queue: str
    visibility_timeout_seconds: int
    def __init__(self, queue: _Optional[str] = ..., visibility_timeout_seconds: _Optional[int] = ..., max_receive_count: _Optional[int] = ...) -> None: ...

class UpdateQueueResponse(_message.Message):
    __slots__ = ["queue"]
    QUEUE_FIELD_NUMBER: _ClassVar[int]
    queue: Queue
    def __init__(self, queue: _Optional[_Union[Queue, _Mapping]] = ...) -> None: ...
