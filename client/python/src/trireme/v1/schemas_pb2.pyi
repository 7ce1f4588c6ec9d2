from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class CreateSchemaRequest(_message.Message):
    __slots__ = ["compatibility", "data_format", "description", "registry_name", "schema_definition", "schema_name"]
    COMPATIBILITY_FIELD_NUMBER: _ClassVar[int]
    DATA_FORMAT_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    REGISTRY_NAME_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_DEFINITION_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_NAME_FIELD_NUMBER: _ClassVar[int]
    compatibility: str
    data_format: str
    description: str
    registry_name: str
    schema_definition: str
    schema_name: str
    def __init__(self, registry_name: _Optional[str] = ..., schema_name: _Optional[str] = ..., data_format: _Optional[str] = ..., compatibility: _Optional[str] = ..., description: _Optional[str] = ..., schema_definition: _Optional[str] = ...) -> None: ...

class CreateSchemaResponse(_message.Message):
    __slots__ = ["version"]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    version: SchemaVersion
    def __init__(self, version: _Optional[_Union[SchemaVersion, _Mapping]] = ...) -> None: ...

class DeleteSchemaRequest(_message.Message):
    __slots__ = ["registry_name", "schema_name"]
    REGISTRY_NAME_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_NAME_FIELD_NUMBER: _ClassVar[int]
    registry_name: str
    schema_name: str
    def __init__(self, registry_name: _Optional[str] = ..., schema_name: _Optional[str] = ...) -> None: ...

class DeleteSchemaResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class GetSchemaVersionRequest(_message.Message):
    __slots__ = ["registry_name", "schema_name", "schema_version_id", "version_number"]
    REGISTRY_NAME_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_NAME_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_VERSION_ID_FIELD_NUMBER: _ClassVar[int]
    VERSION_NUMBER_FIELD_NUMBER: _ClassVar[int]
    registry_name: str
    schema_name: str
    schema_version_id: str
    version_number: int
    def __init__(self, schema_version_id: _Optional[str] = ..., registry_name: _Optional[str] = ..., schema_name: _Optional[str] = ..., version_number: _Optional[int] = ...) -> None: ...

class GetSchemaVersionResponse(_message.Message):
    __slots__ = ["version"]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    version: SchemaVersion
    def __init__(self, version: _Optional[_Union[SchemaVersion, _Mapping]] = ...) -> None: ...

class ListSchemasRequest(_message.Message):
    __slots__ = ["next_token", "registry_name"]
    NEXT_TOKEN_FIELD_NUMBER: _ClassVar[int]
    REGISTRY_NAME_FIELD_NUMBER: _ClassVar[int]
    next_token: str
    registry_name: str
    def __init__(self, registry_name: _Optional[str] = ..., next_token: _Optional[str] = ...) -> None: ...

class ListSchemasResponse(_message.Message):
    __slots__ = ["next_token", "schemas"]
    NEXT_TOKEN_FIELD_NUMBER: _ClassVar[int]
    SCHEMAS_FIELD_NUMBER: _ClassVar[int]
    next_token: str
    schemas: _containers.RepeatedCompositeFieldContainer[Schema]
    def __init__(self, schemas: _Optional[_Iterable[_Union[Schema, _Mapping]]] = ..., next_token: _Optional[str] = ...) -> None: ...

class RegisterSchemaVersionRequest(_message.Message):
    __slots__ = ["registry_name", "schema_definition", "schema_name"]
    REGISTRY_NAME_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_DEFINITION_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_NAME_FIELD_NUMBER: _ClassVar[int]
    registry_name: str
    schema_definition: str
    schema_name: str
    def __init__(self, registry_name: _Optional[str] = ..., schema_name: _Optional[str] = ..., schema_definition: _Optional[str] = ...) -> None: ...

class RegisterSchemaVersionResponse(_message.Message):
    __slots__ = ["version"]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    version: SchemaVersion
    def __init__(self, version: _Optional[_Union[SchemaVersion, _Mapping]] = ...) -> None: ...

class Schema(_message.Message):
    __slots__ = ["compatibility", "created", "data_format", "description", "latest_version", "registry_name", "schema_name"]
    COMPATIBILITY_FIELD_NUMBER: _ClassVar[int]
    CREATED_FIELD_NUMBER: _ClassVar[int]
    DATA_FORMAT_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    LATEST_VERSION_FIELD_NUMBER: _ClassVar[int]
    REGISTRY_NAME_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_NAME_FIELD_NUMBER: _ClassVar[int]
    compatibility: str
    created: _timestamp_pb2.Timestamp
    data_format: str
    description: str
    latest_version: int
    registry_name: str
    schema_name: str
    def __init__(self, registry_name: _Optional[str] = ..., schema_name: _Optional[str] = ..., data_format: _Optional[str] = ..., compatibility: _Optional[str] = ..., description: _Optional[str] = ..., latest_version: _Optional[int] = ..., created: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class SchemaVersion(_message.Message):
    __slots__ = ["created", "data_format", "registry_name", "schema_definition", "schema_name", "schema_version_id", "version_number"]
    CREATED_FIELD_NUMBER: _ClassVar[int]
    DATA_FORMAT_FIELD_NUMBER: _ClassVar[int]
    REGISTRY_NAME_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_DEFINITION_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_NAME_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_VERSION_ID_FIELD_NUMBER: _ClassVar[int]
    VERSION_NUMBER_FIELD_NUMBER: _ClassVar[int]
    created: _timestamp_pb2.Timestamp
    data_format: str
    registry_name: str
    schema_definition: str
    schema_name: str
    schema_version_id: str
    version_number: int
    def __init__(self, schema_version_id: _Optional[str] = ..., registry_name: _Optional[str] = ..., schema_name: _Optional[str] = ..., version_number: _Optional[int] = ..., data_format: _Optional[str] = ..., schema_definition: _Optional[str] = ..., created: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class UpdateSchemaRequest(_message.Message):
    __slots__ = ["compatibility", "description", "registry_name", "schema_name"]
    COMPATIBILITY_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    REGISTRY_NAME_FIELD_NUMBER: _ClassVar[int]
    SCHEMA_NAME_FIELD_NUMBER: _ClassVar[int]
    compatibility: str
    description: str
    registry_name: str
    schema_name: str
    def __init__(self, registry_name: _Optional[str] = ..., schema_name: _Optional[str] = ..., compatibility: _Optional[str] = ..., description: _Optional[str] = ...) -> None: ...

class UpdateSchemaResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...
