from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

ACCESS_MODE_UNSPECIFIED: AccessMode
CLOSED: AccessMode
DESCRIPTOR: _descriptor.FileDescriptor
OPEN: AccessMode

class AccessKey(_message.Message):
    __slots__ = ["access_key_id", "created", "disabled"]
    ACCESS_KEY_ID_FIELD_NUMBER: _ClassVar[int]
    CREATED_FIELD_NUMBER: _ClassVar[int]
    DISABLED_FIELD_NUMBER: _ClassVar[int]
    access_key_id: str
    created: _timestamp_pb2.Timestamp
    disabled: bool
    def __init__(self, access_key_id: _Optional[str] = ..., disabled: bool = ..., created: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ...) -> None: ...

class CreateAccessKeyRequest(_message.Message):
    __slots__ = ["user_name"]
    USER_NAME_FIELD_NUMBER: _ClassVar[int]
    user_name: str
    def __init__(self, user_name: _Optional[str] = ...) -> None: ...

class CreateAccessKeyResponse(_message.Message):
    __slots__ = ["access_key_id", "secret_access_key"]
    ACCESS_KEY_ID_FIELD_NUMBER: _ClassVar[int]
    SECRET_ACCESS_KEY_FIELD_NUMBER: _ClassVar[int]
    access_key_id: str
    secret_access_key: str
    def __init__(self, access_key_id: _Optional[str] = ..., secret_access_key: _Optional[str] = ...) -> None: ...

class DeleteAccessKeyRequest(_message.Message):
    __slots__ = ["access_key_id"]
    ACCESS_KEY_ID_FIELD_NUMBER: _ClassVar[int]
    access_key_id: str
    def __init__(self, access_key_id: _Optional[str] = ...) -> None: ...

class DeleteAccessKeyResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DeleteUserRequest(_message.Message):
    __slots__ = ["user_name"]
    USER_NAME_FIELD_NUMBER: _ClassVar[int]
    user_name: str
    def __init__(self, user_name: _Optional[str] = ...) -> None: ...

class DeleteUserResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class GetCallerIdentityRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class GetCallerIdentityResponse(_message.Message):
    __slots__ = ["access_key_id", "arn", "user_name"]
    ACCESS_KEY_ID_FIELD_NUMBER: _ClassVar[int]
    ARN_FIELD_NUMBER: _ClassVar[int]
    USER_NAME_FIELD_NUMBER: _ClassVar[int]
    access_key_id: str
    arn: str
    user_name: str
    def __init__(self, arn: _Optional[str] = ..., user_name: _Optional[str] = ..., access_key_id: _Optional[str] = ...) -> None: ...

class ListUsersRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ListUsersResponse(_message.Message):
    __slots__ = ["mode", "users"]
    MODE_FIELD_NUMBER: _ClassVar[int]
    USERS_FIELD_NUMBER: _ClassVar[int]
    mode: AccessMode
    users: _containers.RepeatedCompositeFieldContainer[User]
    def __init__(self, users: _Optional[_Iterable[_Union[User, _Mapping]]] = ..., mode: _Optional[_Union[AccessMode, str]] = ...) -> None: ...

class PutRoleRequest(_message.Message):
    __slots__ = ["max_session_duration_seconds", "policy", "trust_rules", "user_name"]
    MAX_SESSION_DURATION_SECONDS_FIELD_NUMBER: _ClassVar[int]
    POLICY_FIELD_NUMBER: _ClassVar[int]
    TRUST_RULES_FIELD_NUMBER: _ClassVar[int]
    USER_NAME_FIELD_NUMBER: _ClassVar[int]
    max_session_duration_seconds: int
    policy: str
    trust_rules: _containers.RepeatedCompositeFieldContainer[TrustRule]
    user_name: str
    def __init__(self, user_name: _Optional[str] = ..., policy: _Optional[str] = ..., trust_rules: _Optional[_Iterable[_Union[TrustRule, _Mapping]]] = ..., max_session_duration_seconds: _Optional[int] = ...) -> None: ...

class PutRoleResponse(_message.Message):
    __slots__ = ["role_arn", "warnings"]
    ROLE_ARN_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    role_arn: str
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, role_arn: _Optional[str] = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class PutUserRequest(_message.Message):
    __slots__ = ["policy", "user_name"]
    POLICY_FIELD_NUMBER: _ClassVar[int]
    USER_NAME_FIELD_NUMBER: _ClassVar[int]
    policy: str
    user_name: str
    def __init__(self, user_name: _Optional[str] = ..., policy: _Optional[str] = ...) -> None: ...

class PutUserResponse(_message.Message):
    __slots__ = ["created", "warnings"]
    CREATED_FIELD_NUMBER: _ClassVar[int]
    WARNINGS_FIELD_NUMBER: _ClassVar[int]
    created: bool
    warnings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, created: bool = ..., warnings: _Optional[_Iterable[str]] = ...) -> None: ...

class SimulateAccessRequest(_message.Message):
    __slots__ = ["action", "plaintext", "request_tags", "resource", "source_ip", "stream_name", "user_name"]
    class RequestTagsEntry(_message.Message):
        __slots__ = ["key", "value"]
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    ACTION_FIELD_NUMBER: _ClassVar[int]
    PLAINTEXT_FIELD_NUMBER: _ClassVar[int]
    REQUEST_TAGS_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    SOURCE_IP_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    USER_NAME_FIELD_NUMBER: _ClassVar[int]
    action: str
    plaintext: bool
    request_tags: _containers.ScalarMap[str, str]
    resource: str
    source_ip: str
    stream_name: str
    user_name: str
    def __init__(self, user_name: _Optional[str] = ..., action: _Optional[str] = ..., resource: _Optional[str] = ..., source_ip: _Optional[str] = ..., plaintext: bool = ..., request_tags: _Optional[_Mapping[str, str]] = ..., stream_name: _Optional[str] = ...) -> None: ...

class SimulateAccessResponse(_message.Message):
    __slots__ = ["action", "decision", "policy_of", "resource", "statement", "statement_index"]
    class Decision(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
        __slots__ = []
    ACTION_FIELD_NUMBER: _ClassVar[int]
    ALLOW: SimulateAccessResponse.Decision
    DECISION_FIELD_NUMBER: _ClassVar[int]
    DECISION_UNSPECIFIED: SimulateAccessResponse.Decision
    EXPLICIT_DENY: SimulateAccessResponse.Decision
    IMPLICIT_DENY: SimulateAccessResponse.Decision
    POLICY_OF_FIELD_NUMBER: _ClassVar[int]
    RESOURCE_FIELD_NUMBER: _ClassVar[int]
    STATEMENT_FIELD_NUMBER: _ClassVar[int]
    STATEMENT_INDEX_FIELD_NUMBER: _ClassVar[int]
    UNREADABLE_POLICY: SimulateAccessResponse.Decision
    action: str
    decision: SimulateAccessResponse.Decision
    policy_of: str
    resource: str
    statement: str
    statement_index: int
    def __init__(self, decision: _Optional[_Union[SimulateAccessResponse.Decision, str]] = ..., action: _Optional[str] = ..., resource: _Optional[str] = ..., policy_of: _Optional[str] = ..., statement_index: _Optional[int] = ..., statement: _Optional[str] = ...) -> None: ...

class TrustRule(_message.Message):
    __slots__ = ["audience", "issuer", "subject"]
    AUDIENCE_FIELD_NUMBER: _ClassVar[int]
    ISSUER_FIELD_NUMBER: _ClassVar[int]
    SUBJECT_FIELD_NUMBER: _ClassVar[int]
    audience: str
    issuer: str
    subject: str
    def __init__(self, issuer: _Optional[str] = ..., audience: _Optional[str] = ..., subject: _Optional[str] = ...) -> None: ...

class UpdateAccessKeyRequest(_message.Message):
    __slots__ = ["access_key_id", "disabled"]
    ACCESS_KEY_ID_FIELD_NUMBER: _ClassVar[int]
    DISABLED_FIELD_NUMBER: _ClassVar[int]
    access_key_id: str
    disabled: bool
    def __init__(self, access_key_id: _Optional[str] = ..., disabled: bool = ...) -> None: ...

class UpdateAccessKeyResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class UpdateAccessModeRequest(_message.Message):
    __slots__ = ["mode"]
    MODE_FIELD_NUMBER: _ClassVar[int]
    mode: AccessMode
    def __init__(self, mode: _Optional[_Union[AccessMode, str]] = ...) -> None: ...

class UpdateAccessModeResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class User(_message.Message):
    __slots__ = ["access_keys", "arn", "created", "is_root", "max_session_duration_seconds", "policy", "trust_rules", "user_name"]
    ACCESS_KEYS_FIELD_NUMBER: _ClassVar[int]
    ARN_FIELD_NUMBER: _ClassVar[int]
    CREATED_FIELD_NUMBER: _ClassVar[int]
    IS_ROOT_FIELD_NUMBER: _ClassVar[int]
    MAX_SESSION_DURATION_SECONDS_FIELD_NUMBER: _ClassVar[int]
    POLICY_FIELD_NUMBER: _ClassVar[int]
    TRUST_RULES_FIELD_NUMBER: _ClassVar[int]
    USER_NAME_FIELD_NUMBER: _ClassVar[int]
    access_keys: _containers.RepeatedCompositeFieldContainer[AccessKey]
    arn: str
    created: _timestamp_pb2.Timestamp
    is_root: bool
    max_session_duration_seconds: int
    policy: str
    trust_rules: _containers.RepeatedCompositeFieldContainer[TrustRule]
    user_name: str
    def __init__(self, user_name: _Optional[str] = ..., arn: _Optional[str] = ..., policy: _Optional[str] = ..., created: _Optional[_Union[_timestamp_pb2.Timestamp, _Mapping]] = ..., access_keys: _Optional[_Iterable[_Union[AccessKey, _Mapping]]] = ..., is_root: bool = ..., trust_rules: _Optional[_Iterable[_Union[TrustRule, _Mapping]]] = ..., max_session_duration_seconds: _Optional[int] = ...) -> None: ...

class AccessMode(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
