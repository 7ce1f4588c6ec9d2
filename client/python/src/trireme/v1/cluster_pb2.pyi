from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from typing import ClassVar as _ClassVar, Iterable as _Iterable, Mapping as _Mapping, Optional as _Optional, Union as _Union

ALL_DIFFER: VerificationResult
CATCHING_UP: NodeHealth
DESCRIPTOR: _descriptor.FileDescriptor
HEALTHY: NodeHealth
NODE_HEALTH_UNSPECIFIED: NodeHealth
NOT_COMPARED: VerificationResult
ONE_DIFFERS: VerificationResult
SAME: VerificationResult
UNREACHABLE: NodeHealth
VERIFICATION_RESULT_UNSPECIFIED: VerificationResult

class AddCellRequest(_message.Message):
    __slots__ = ["group_count"]
    GROUP_COUNT_FIELD_NUMBER: _ClassVar[int]
    group_count: int
    def __init__(self, group_count: _Optional[int] = ...) -> None: ...

class AddCellResponse(_message.Message):
    __slots__ = ["group_count"]
    GROUP_COUNT_FIELD_NUMBER: _ClassVar[int]
    group_count: int
    def __init__(self, group_count: _Optional[int] = ...) -> None: ...

class AddGroupsRequest(_message.Message):
    __slots__ = ["count"]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    count: int
    def __init__(self, count: _Optional[int] = ...) -> None: ...

class AddGroupsResponse(_message.Message):
    __slots__ = ["group_count"]
    GROUP_COUNT_FIELD_NUMBER: _ClassVar[int]
    group_count: int
    def __init__(self, group_count: _Optional[int] = ...) -> None: ...

class BackupGroupRequest(_message.Message):
    __slots__ = ["format_level", "group_id", "held"]
    FORMAT_LEVEL_FIELD_NUMBER: _ClassVar[int]
    GROUP_ID_FIELD_NUMBER: _ClassVar[int]
    HELD_FIELD_NUMBER: _ClassVar[int]
    format_level: int
    group_id: int
    held: bytes
    def __init__(self, group_id: _Optional[int] = ..., held: _Optional[bytes] = ..., format_level: _Optional[int] = ...) -> None: ...

class BackupGroupResponse(_message.Message):
    __slots__ = ["chunk", "end"]
    CHUNK_FIELD_NUMBER: _ClassVar[int]
    END_FIELD_NUMBER: _ClassVar[int]
    chunk: bytes
    end: GroupPosition
    def __init__(self, chunk: _Optional[bytes] = ..., end: _Optional[_Union[GroupPosition, _Mapping]] = ...) -> None: ...

class BalanceGroupsRequest(_message.Message):
    __slots__ = ["dry_run", "placements"]
    DRY_RUN_FIELD_NUMBER: _ClassVar[int]
    PLACEMENTS_FIELD_NUMBER: _ClassVar[int]
    dry_run: bool
    placements: _containers.RepeatedCompositeFieldContainer[ShardPlacement]
    def __init__(self, dry_run: bool = ..., placements: _Optional[_Iterable[_Union[ShardPlacement, _Mapping]]] = ...) -> None: ...

class BalanceGroupsResponse(_message.Message):
    __slots__ = ["groups", "moved_shards"]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    MOVED_SHARDS_FIELD_NUMBER: _ClassVar[int]
    groups: _containers.RepeatedCompositeFieldContainer[GroupLoad]
    moved_shards: _containers.RepeatedCompositeFieldContainer[MovedShard]
    def __init__(self, groups: _Optional[_Iterable[_Union[GroupLoad, _Mapping]]] = ..., moved_shards: _Optional[_Iterable[_Union[MovedShard, _Mapping]]] = ...) -> None: ...

class CellStatus(_message.Message):
    __slots__ = ["cell", "closed_log_count", "closed_until_ms", "drained", "leaving", "open_shard_count"]
    CELL_FIELD_NUMBER: _ClassVar[int]
    CLOSED_LOG_COUNT_FIELD_NUMBER: _ClassVar[int]
    CLOSED_UNTIL_MS_FIELD_NUMBER: _ClassVar[int]
    DRAINED_FIELD_NUMBER: _ClassVar[int]
    LEAVING_FIELD_NUMBER: _ClassVar[int]
    OPEN_SHARD_COUNT_FIELD_NUMBER: _ClassVar[int]
    cell: int
    closed_log_count: int
    closed_until_ms: int
    drained: bool
    leaving: bool
    open_shard_count: int
    def __init__(self, cell: _Optional[int] = ..., drained: bool = ..., open_shard_count: _Optional[int] = ..., closed_log_count: _Optional[int] = ..., closed_until_ms: _Optional[int] = ..., leaving: bool = ...) -> None: ...

class CertificateStatus(_message.Message):
    __slots__ = ["expires_ms", "name"]
    EXPIRES_MS_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    expires_ms: int
    name: str
    def __init__(self, name: _Optional[str] = ..., expires_ms: _Optional[int] = ...) -> None: ...

class DrainCellRequest(_message.Message):
    __slots__ = ["cell", "undo"]
    CELL_FIELD_NUMBER: _ClassVar[int]
    UNDO_FIELD_NUMBER: _ClassVar[int]
    cell: int
    undo: bool
    def __init__(self, cell: _Optional[int] = ..., undo: bool = ...) -> None: ...

class DrainCellResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class DrainNodeRequest(_message.Message):
    __slots__ = ["node_id", "undo"]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    UNDO_FIELD_NUMBER: _ClassVar[int]
    node_id: int
    undo: bool
    def __init__(self, node_id: _Optional[int] = ..., undo: bool = ...) -> None: ...

class DrainNodeResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class FinalizeUpgradeRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class FinalizeUpgradeResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class GetClusterStatusRequest(_message.Message):
    __slots__ = ["without_placement"]
    WITHOUT_PLACEMENT_FIELD_NUMBER: _ClassVar[int]
    without_placement: bool
    def __init__(self, without_placement: bool = ...) -> None: ...

class GetClusterStatusResponse(_message.Message):
    __slots__ = ["answered_by", "cells", "cluster_id", "cluster_name", "groups", "last_backup", "lets_strangers_in", "master_keys", "moved_shards", "nodes", "open_shard_count", "problems", "stalled_workers", "stream_count", "unprotected_streams", "waiting_nodes"]
    ANSWERED_BY_FIELD_NUMBER: _ClassVar[int]
    CELLS_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    CLUSTER_NAME_FIELD_NUMBER: _ClassVar[int]
    GROUPS_FIELD_NUMBER: _ClassVar[int]
    LAST_BACKUP_FIELD_NUMBER: _ClassVar[int]
    LETS_STRANGERS_IN_FIELD_NUMBER: _ClassVar[int]
    MASTER_KEYS_FIELD_NUMBER: _ClassVar[int]
    MOVED_SHARDS_FIELD_NUMBER: _ClassVar[int]
    NODES_FIELD_NUMBER: _ClassVar[int]
    OPEN_SHARD_COUNT_FIELD_NUMBER: _ClassVar[int]
    PROBLEMS_FIELD_NUMBER: _ClassVar[int]
    STALLED_WORKERS_FIELD_NUMBER: _ClassVar[int]
    STREAM_COUNT_FIELD_NUMBER: _ClassVar[int]
    UNPROTECTED_STREAMS_FIELD_NUMBER: _ClassVar[int]
    WAITING_NODES_FIELD_NUMBER: _ClassVar[int]
    answered_by: int
    cells: _containers.RepeatedCompositeFieldContainer[CellStatus]
    cluster_id: str
    cluster_name: str
    groups: _containers.RepeatedCompositeFieldContainer[GroupStatus]
    last_backup: LastBackup
    lets_strangers_in: bool
    master_keys: MasterKeyIds
    moved_shards: _containers.RepeatedCompositeFieldContainer[MovedShard]
    nodes: _containers.RepeatedCompositeFieldContainer[NodeStatus]
    open_shard_count: int
    problems: ProblemList
    stalled_workers: _containers.RepeatedCompositeFieldContainer[StalledWorker]
    stream_count: int
    unprotected_streams: _containers.RepeatedScalarFieldContainer[str]
    waiting_nodes: _containers.RepeatedCompositeFieldContainer[WaitingNodeStatus]
    def __init__(self, nodes: _Optional[_Iterable[_Union[NodeStatus, _Mapping]]] = ..., groups: _Optional[_Iterable[_Union[GroupStatus, _Mapping]]] = ..., stream_count: _Optional[int] = ..., open_shard_count: _Optional[int] = ..., answered_by: _Optional[int] = ..., lets_strangers_in: bool = ..., cluster_name: _Optional[str] = ..., cluster_id: _Optional[str] = ..., waiting_nodes: _Optional[_Iterable[_Union[WaitingNodeStatus, _Mapping]]] = ..., cells: _Optional[_Iterable[_Union[CellStatus, _Mapping]]] = ..., moved_shards: _Optional[_Iterable[_Union[MovedShard, _Mapping]]] = ..., last_backup: _Optional[_Union[LastBackup, _Mapping]] = ..., master_keys: _Optional[_Union[MasterKeyIds, _Mapping]] = ..., problems: _Optional[_Union[ProblemList, _Mapping]] = ..., unprotected_streams: _Optional[_Iterable[str]] = ..., stalled_workers: _Optional[_Iterable[_Union[StalledWorker, _Mapping]]] = ...) -> None: ...

class GroupLoad(_message.Message):
    __slots__ = ["group_id", "load_after", "load_before"]
    GROUP_ID_FIELD_NUMBER: _ClassVar[int]
    LOAD_AFTER_FIELD_NUMBER: _ClassVar[int]
    LOAD_BEFORE_FIELD_NUMBER: _ClassVar[int]
    group_id: int
    load_after: int
    load_before: int
    def __init__(self, group_id: _Optional[int] = ..., load_before: _Optional[int] = ..., load_after: _Optional[int] = ...) -> None: ...

class GroupPosition(_message.Message):
    __slots__ = ["fingerprint", "held", "index", "membership", "stamp_ms", "term"]
    FINGERPRINT_FIELD_NUMBER: _ClassVar[int]
    HELD_FIELD_NUMBER: _ClassVar[int]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    MEMBERSHIP_FIELD_NUMBER: _ClassVar[int]
    STAMP_MS_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    fingerprint: str
    held: bytes
    index: int
    membership: bytes
    stamp_ms: int
    term: int
    def __init__(self, index: _Optional[int] = ..., term: _Optional[int] = ..., stamp_ms: _Optional[int] = ..., membership: _Optional[bytes] = ..., held: _Optional[bytes] = ..., fingerprint: _Optional[str] = ...) -> None: ...

class GroupStatus(_message.Message):
    __slots__ = ["commit_index", "group_id", "leader", "replicas", "term"]
    COMMIT_INDEX_FIELD_NUMBER: _ClassVar[int]
    GROUP_ID_FIELD_NUMBER: _ClassVar[int]
    LEADER_FIELD_NUMBER: _ClassVar[int]
    REPLICAS_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    commit_index: int
    group_id: int
    leader: int
    replicas: _containers.RepeatedCompositeFieldContainer[ReplicaStatus]
    term: int
    def __init__(self, group_id: _Optional[int] = ..., leader: _Optional[int] = ..., term: _Optional[int] = ..., commit_index: _Optional[int] = ..., replicas: _Optional[_Iterable[_Union[ReplicaStatus, _Mapping]]] = ...) -> None: ...

class GroupVerification(_message.Message):
    __slots__ = ["byte_count", "difference_count", "differences", "differing_node", "group_id", "index", "reason", "record_count", "result"]
    BYTE_COUNT_FIELD_NUMBER: _ClassVar[int]
    DIFFERENCES_FIELD_NUMBER: _ClassVar[int]
    DIFFERENCE_COUNT_FIELD_NUMBER: _ClassVar[int]
    DIFFERING_NODE_FIELD_NUMBER: _ClassVar[int]
    GROUP_ID_FIELD_NUMBER: _ClassVar[int]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    REASON_FIELD_NUMBER: _ClassVar[int]
    RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    RESULT_FIELD_NUMBER: _ClassVar[int]
    byte_count: int
    difference_count: int
    differences: _containers.RepeatedCompositeFieldContainer[StateDifference]
    differing_node: int
    group_id: int
    index: int
    reason: str
    record_count: int
    result: VerificationResult
    def __init__(self, group_id: _Optional[int] = ..., result: _Optional[_Union[VerificationResult, str]] = ..., index: _Optional[int] = ..., record_count: _Optional[int] = ..., byte_count: _Optional[int] = ..., differing_node: _Optional[int] = ..., differences: _Optional[_Iterable[_Union[StateDifference, _Mapping]]] = ..., difference_count: _Optional[int] = ..., reason: _Optional[str] = ...) -> None: ...

class LastBackup(_message.Message):
    __slots__ = ["finished_ms", "run_name"]
    FINISHED_MS_FIELD_NUMBER: _ClassVar[int]
    RUN_NAME_FIELD_NUMBER: _ClassVar[int]
    finished_ms: int
    run_name: str
    def __init__(self, run_name: _Optional[str] = ..., finished_ms: _Optional[int] = ...) -> None: ...

class MasterKeyIds(_message.Message):
    __slots__ = ["ids"]
    IDS_FIELD_NUMBER: _ClassVar[int]
    ids: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, ids: _Optional[_Iterable[str]] = ...) -> None: ...

class MovedShard(_message.Message):
    __slots__ = ["from_group_id", "load", "moved_at_ms", "shard_id", "stream_name", "to_group_id"]
    FROM_GROUP_ID_FIELD_NUMBER: _ClassVar[int]
    LOAD_FIELD_NUMBER: _ClassVar[int]
    MOVED_AT_MS_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    TO_GROUP_ID_FIELD_NUMBER: _ClassVar[int]
    from_group_id: int
    load: int
    moved_at_ms: int
    shard_id: str
    stream_name: str
    to_group_id: int
    def __init__(self, stream_name: _Optional[str] = ..., shard_id: _Optional[str] = ..., from_group_id: _Optional[int] = ..., to_group_id: _Optional[int] = ..., load: _Optional[int] = ..., moved_at_ms: _Optional[int] = ...) -> None: ...

class NodeStatus(_message.Message):
    __slots__ = ["address", "cell", "certificates", "clock_offset_ms", "disk_free_bytes", "disk_full", "disk_used_bytes", "drained", "groups_led", "health", "last_report_age_ms", "locked_data_key_count", "locked_secret_count", "log_write_pending_ms", "node_id", "reclaim_blocked_ms", "rejects_producers_of", "repair_obstacle", "stale_replica_count", "tier", "unreachable_peers", "uptime_ms", "version", "zone"]
    ADDRESS_FIELD_NUMBER: _ClassVar[int]
    CELL_FIELD_NUMBER: _ClassVar[int]
    CERTIFICATES_FIELD_NUMBER: _ClassVar[int]
    CLOCK_OFFSET_MS_FIELD_NUMBER: _ClassVar[int]
    DISK_FREE_BYTES_FIELD_NUMBER: _ClassVar[int]
    DISK_FULL_FIELD_NUMBER: _ClassVar[int]
    DISK_USED_BYTES_FIELD_NUMBER: _ClassVar[int]
    DRAINED_FIELD_NUMBER: _ClassVar[int]
    GROUPS_LED_FIELD_NUMBER: _ClassVar[int]
    HEALTH_FIELD_NUMBER: _ClassVar[int]
    LAST_REPORT_AGE_MS_FIELD_NUMBER: _ClassVar[int]
    LOCKED_DATA_KEY_COUNT_FIELD_NUMBER: _ClassVar[int]
    LOCKED_SECRET_COUNT_FIELD_NUMBER: _ClassVar[int]
    LOG_WRITE_PENDING_MS_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    RECLAIM_BLOCKED_MS_FIELD_NUMBER: _ClassVar[int]
    REJECTS_PRODUCERS_OF_FIELD_NUMBER: _ClassVar[int]
    REPAIR_OBSTACLE_FIELD_NUMBER: _ClassVar[int]
    STALE_REPLICA_COUNT_FIELD_NUMBER: _ClassVar[int]
    TIER_FIELD_NUMBER: _ClassVar[int]
    UNREACHABLE_PEERS_FIELD_NUMBER: _ClassVar[int]
    UPTIME_MS_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    ZONE_FIELD_NUMBER: _ClassVar[int]
    address: str
    cell: int
    certificates: _containers.RepeatedCompositeFieldContainer[CertificateStatus]
    clock_offset_ms: int
    disk_free_bytes: int
    disk_full: bool
    disk_used_bytes: int
    drained: bool
    groups_led: int
    health: NodeHealth
    last_report_age_ms: int
    locked_data_key_count: int
    locked_secret_count: int
    log_write_pending_ms: int
    node_id: int
    reclaim_blocked_ms: int
    rejects_producers_of: str
    repair_obstacle: str
    stale_replica_count: int
    tier: TierStatus
    unreachable_peers: _containers.RepeatedCompositeFieldContainer[UnreachablePeer]
    uptime_ms: int
    version: str
    zone: str
    def __init__(self, node_id: _Optional[int] = ..., zone: _Optional[str] = ..., address: _Optional[str] = ..., health: _Optional[_Union[NodeHealth, str]] = ..., last_report_age_ms: _Optional[int] = ..., uptime_ms: _Optional[int] = ..., disk_free_bytes: _Optional[int] = ..., disk_used_bytes: _Optional[int] = ..., groups_led: _Optional[int] = ..., version: _Optional[str] = ..., disk_full: bool = ..., unreachable_peers: _Optional[_Iterable[_Union[UnreachablePeer, _Mapping]]] = ..., drained: bool = ..., cell: _Optional[int] = ..., certificates: _Optional[_Iterable[_Union[CertificateStatus, _Mapping]]] = ..., locked_secret_count: _Optional[int] = ..., clock_offset_ms: _Optional[int] = ..., stale_replica_count: _Optional[int] = ..., log_write_pending_ms: _Optional[int] = ..., repair_obstacle: _Optional[str] = ..., reclaim_blocked_ms: _Optional[int] = ..., rejects_producers_of: _Optional[str] = ..., locked_data_key_count: _Optional[int] = ..., tier: _Optional[_Union[TierStatus, _Mapping]] = ...) -> None: ...

class Problem(_message.Message):
    __slots__ = ["count", "kind", "message", "node_id", "warning"]
    COUNT_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    WARNING_FIELD_NUMBER: _ClassVar[int]
    count: int
    kind: str
    message: str
    node_id: int
    warning: bool
    def __init__(self, kind: _Optional[str] = ..., warning: bool = ..., node_id: _Optional[int] = ..., message: _Optional[str] = ..., count: _Optional[int] = ...) -> None: ...

class ProblemList(_message.Message):
    __slots__ = ["items"]
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[Problem]
    def __init__(self, items: _Optional[_Iterable[_Union[Problem, _Mapping]]] = ...) -> None: ...

class RecordBackupRequest(_message.Message):
    __slots__ = ["run_name"]
    RUN_NAME_FIELD_NUMBER: _ClassVar[int]
    run_name: str
    def __init__(self, run_name: _Optional[str] = ...) -> None: ...

class RecordBackupResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class RemoveCellRequest(_message.Message):
    __slots__ = ["cell", "move_data"]
    CELL_FIELD_NUMBER: _ClassVar[int]
    MOVE_DATA_FIELD_NUMBER: _ClassVar[int]
    cell: int
    move_data: bool
    def __init__(self, cell: _Optional[int] = ..., move_data: bool = ...) -> None: ...

class RemoveCellResponse(_message.Message):
    __slots__ = ["groups_left"]
    GROUPS_LEFT_FIELD_NUMBER: _ClassVar[int]
    groups_left: int
    def __init__(self, groups_left: _Optional[int] = ...) -> None: ...

class RepairOutcome(_message.Message):
    __slots__ = ["message", "node_id"]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    message: str
    node_id: int
    def __init__(self, node_id: _Optional[int] = ..., message: _Optional[str] = ...) -> None: ...

class ReplaceNodeRequest(_message.Message):
    __slots__ = ["node_id", "peer_address"]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    PEER_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    node_id: int
    peer_address: str
    def __init__(self, node_id: _Optional[int] = ..., peer_address: _Optional[str] = ...) -> None: ...

class ReplaceNodeResponse(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class ReplicaStatus(_message.Message):
    __slots__ = ["match_index", "node_id", "recovering"]
    MATCH_INDEX_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    RECOVERING_FIELD_NUMBER: _ClassVar[int]
    match_index: int
    node_id: int
    recovering: bool
    def __init__(self, node_id: _Optional[int] = ..., match_index: _Optional[int] = ..., recovering: bool = ...) -> None: ...

class RestoreStreamRequest(_message.Message):
    __slots__ = ["backup_stream_name", "chunk", "retention_period_hours", "stream_name"]
    BACKUP_STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    CHUNK_FIELD_NUMBER: _ClassVar[int]
    RETENTION_PERIOD_HOURS_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    backup_stream_name: str
    chunk: bytes
    retention_period_hours: int
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., backup_stream_name: _Optional[str] = ..., retention_period_hours: _Optional[int] = ..., chunk: _Optional[bytes] = ...) -> None: ...

class RestoreStreamResponse(_message.Message):
    __slots__ = ["restored", "wanted_group_id"]
    RESTORED_FIELD_NUMBER: _ClassVar[int]
    WANTED_GROUP_ID_FIELD_NUMBER: _ClassVar[int]
    restored: RestoredStream
    wanted_group_id: int
    def __init__(self, wanted_group_id: _Optional[int] = ..., restored: _Optional[_Union[RestoredStream, _Mapping]] = ...) -> None: ...

class RestoredReader(_message.Message):
    __slots__ = ["error", "name"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    error: str
    name: str
    def __init__(self, name: _Optional[str] = ..., error: _Optional[str] = ...) -> None: ...

class RestoredStream(_message.Message):
    __slots__ = ["channels", "expired_record_count", "queues", "record_count"]
    CHANNELS_FIELD_NUMBER: _ClassVar[int]
    EXPIRED_RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    QUEUES_FIELD_NUMBER: _ClassVar[int]
    RECORD_COUNT_FIELD_NUMBER: _ClassVar[int]
    channels: _containers.RepeatedCompositeFieldContainer[RestoredReader]
    expired_record_count: int
    queues: _containers.RepeatedCompositeFieldContainer[RestoredReader]
    record_count: int
    def __init__(self, record_count: _Optional[int] = ..., expired_record_count: _Optional[int] = ..., queues: _Optional[_Iterable[_Union[RestoredReader, _Mapping]]] = ..., channels: _Optional[_Iterable[_Union[RestoredReader, _Mapping]]] = ...) -> None: ...

class RewrapDataKeysRequest(_message.Message):
    __slots__ = []
    def __init__(self) -> None: ...

class RewrapDataKeysResponse(_message.Message):
    __slots__ = ["master_key_id", "rewrapped_count", "rewrapped_secret_count"]
    MASTER_KEY_ID_FIELD_NUMBER: _ClassVar[int]
    REWRAPPED_COUNT_FIELD_NUMBER: _ClassVar[int]
    REWRAPPED_SECRET_COUNT_FIELD_NUMBER: _ClassVar[int]
    master_key_id: str
    rewrapped_count: int
    rewrapped_secret_count: int
    def __init__(self, rewrapped_count: _Optional[int] = ..., master_key_id: _Optional[str] = ..., rewrapped_secret_count: _Optional[int] = ...) -> None: ...

class ShardPlacement(_message.Message):
    __slots__ = ["group_id", "shard_id", "stream_name"]
    GROUP_ID_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    group_id: int
    shard_id: str
    stream_name: str
    def __init__(self, stream_name: _Optional[str] = ..., shard_id: _Optional[str] = ..., group_id: _Optional[int] = ...) -> None: ...

class StalledWorker(_message.Message):
    __slots__ = ["group_name", "shard_id", "stalled_ms", "stream_name", "worker_id"]
    GROUP_NAME_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    STALLED_MS_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    WORKER_ID_FIELD_NUMBER: _ClassVar[int]
    group_name: str
    shard_id: str
    stalled_ms: int
    stream_name: str
    worker_id: str
    def __init__(self, stream_name: _Optional[str] = ..., group_name: _Optional[str] = ..., worker_id: _Optional[str] = ..., shard_id: _Optional[str] = ..., stalled_ms: _Optional[int] = ...) -> None: ...

class StateDifference(_message.Message):
    __slots__ = ["part", "shard_id", "stream_id", "stream_name"]
    PART_FIELD_NUMBER: _ClassVar[int]
    SHARD_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_ID_FIELD_NUMBER: _ClassVar[int]
    STREAM_NAME_FIELD_NUMBER: _ClassVar[int]
    part: str
    shard_id: str
    stream_id: int
    stream_name: str
    def __init__(self, part: _Optional[str] = ..., stream_id: _Optional[int] = ..., stream_name: _Optional[str] = ..., shard_id: _Optional[str] = ...) -> None: ...

class TierStatus(_message.Message):
    __slots__ = ["error", "failing_ms", "object_count", "stored_bytes", "unreadable", "upload_lag_ms"]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    FAILING_MS_FIELD_NUMBER: _ClassVar[int]
    OBJECT_COUNT_FIELD_NUMBER: _ClassVar[int]
    STORED_BYTES_FIELD_NUMBER: _ClassVar[int]
    UNREADABLE_FIELD_NUMBER: _ClassVar[int]
    UPLOAD_LAG_MS_FIELD_NUMBER: _ClassVar[int]
    error: str
    failing_ms: int
    object_count: int
    stored_bytes: int
    unreadable: str
    upload_lag_ms: int
    def __init__(self, upload_lag_ms: _Optional[int] = ..., error: _Optional[str] = ..., failing_ms: _Optional[int] = ..., unreadable: _Optional[str] = ..., object_count: _Optional[int] = ..., stored_bytes: _Optional[int] = ...) -> None: ...

class UnreachablePeer(_message.Message):
    __slots__ = ["node_id", "why"]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    WHY_FIELD_NUMBER: _ClassVar[int]
    node_id: int
    why: str
    def __init__(self, node_id: _Optional[int] = ..., why: _Optional[str] = ...) -> None: ...

class VerifyGroupsRequest(_message.Message):
    __slots__ = ["group_ids", "repair"]
    GROUP_IDS_FIELD_NUMBER: _ClassVar[int]
    REPAIR_FIELD_NUMBER: _ClassVar[int]
    group_ids: _containers.RepeatedScalarFieldContainer[int]
    repair: bool
    def __init__(self, group_ids: _Optional[_Iterable[int]] = ..., repair: bool = ...) -> None: ...

class VerifyGroupsResponse(_message.Message):
    __slots__ = ["group", "progress", "repair"]
    GROUP_FIELD_NUMBER: _ClassVar[int]
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    REPAIR_FIELD_NUMBER: _ClassVar[int]
    group: GroupVerification
    progress: VerifyProgress
    repair: RepairOutcome
    def __init__(self, progress: _Optional[_Union[VerifyProgress, _Mapping]] = ..., group: _Optional[_Union[GroupVerification, _Mapping]] = ..., repair: _Optional[_Union[RepairOutcome, _Mapping]] = ...) -> None: ...

class VerifyProgress(_message.Message):
    __slots__ = ["bytes_read", "group_id", "groups_done", "groups_total"]
    BYTES_READ_FIELD_NUMBER: _ClassVar[int]
    GROUPS_DONE_FIELD_NUMBER: _ClassVar[int]
    GROUPS_TOTAL_FIELD_NUMBER: _ClassVar[int]
    GROUP_ID_FIELD_NUMBER: _ClassVar[int]
    bytes_read: int
    group_id: int
    groups_done: int
    groups_total: int
    def __init__(self, group_id: _Optional[int] = ..., bytes_read: _Optional[int] = ..., groups_done: _Optional[int] = ..., groups_total: _Optional[int] = ...) -> None: ...

class WaitingNodeStatus(_message.Message):
    __slots__ = ["node_id", "peer_address", "zone"]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    PEER_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    ZONE_FIELD_NUMBER: _ClassVar[int]
    node_id: int
    peer_address: str
    zone: str
    def __init__(self, node_id: _Optional[int] = ..., zone: _Optional[str] = ..., peer_address: _Optional[str] = ...) -> None: ...

class NodeHealth(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []

class VerificationResult(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = []
