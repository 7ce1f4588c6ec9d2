// The responses of the JSON API, with the fields that the console uses. As in
// Protobuf's JSON mapping, 64-bit integers, bytes, times and enums are strings.
declare namespace v1 {
  interface Responses {
    'Access/CreateAccessKey': CreateAccessKeyResponse;
    'Access/DeleteAccessKey': object;
    'Access/DeleteUser': object;
    'Access/GetCallerIdentity': GetCallerIdentityResponse;
    'Access/ListUsers': ListUsersResponse;
    'Access/PutRole': PutRoleResponse;
    'Access/PutUser': PutUserResponse;
    'Access/SimulateAccess': SimulateAccessResponse;
    'Access/UpdateAccessKey': object;
    'Channels/DescribeChannel': DescribeChannelResponse;
    'Channels/RedeliverChannel': RedeliverChannelResponse;
    'Cluster/GetClusterStatus': GetClusterStatusResponse;
    'ConsumerGroups/DeleteConsumerGroup': object;
    'ConsumerGroups/DescribeConsumerGroup': DescribeConsumerGroupResponse;
    'ConsumerGroups/ResetConsumerGroup': object;
    'ConsumerGroups/ResetConsumerGroupShard': ResetConsumerGroupShardResponse;
    'Inspection/GetChannelLag': GetChannelLagResponse;
    'Inspection/GetReaderLag': GetReaderLagResponse;
    'Inspection/GetStreamMetrics': GetStreamMetricsResponse;
    'Inspection/ListAccessibleResources': ListAccessibleResourcesResponse;
    'Inspection/ReadRejectedRecords': ReadRejectedRecordsResponse;
    'Inspection/SampleHotKeys': SampleHotKeysResponse;
    'Inspection/SearchRecords': SearchRecordsResponse;
    'Queues/AcknowledgeDeadLetterQueueRecords': SettleQueueRecordsResponse;
    'Queues/DescribeQueue': DescribeQueueResponse;
    'Queues/ReceiveDeadLetterQueueRecords': ReceiveQueueRecordsResponse;
    'Queues/RestoreDeadLetterQueueRecords': SettleQueueRecordsResponse;
    'Queues/UpdateDeadLetterQueueRecordsVisibility': SettleQueueRecordsResponse;
    'Queues/UpdateQueue': UpdateQueueResponse;
    'Records/PutRecord': PutRecordResponse;
    'Schemas/CreateSchema': CreateSchemaResponse;
    'Schemas/GetSchemaVersion': GetSchemaVersionResponse;
    'Schemas/ListSchemas': ListSchemasResponse;
    'Schemas/RegisterSchemaVersion': RegisterSchemaVersionResponse;
    'Schemas/UpdateSchema': object;
    'Streams/AddTagsToStream': object;
    'Streams/CreateEncryptedStream': object;
    'Streams/CreateStream': object;
    'Streams/DecreaseStreamRetentionPeriod': object;
    'Streams/DeleteStream': object;
    'Streams/DescribeStreamSummary': DescribeStreamSummaryResponse;
    'Streams/IncreaseStreamRetentionPeriod': object;
    'Streams/ListScalingDecisions': ListScalingDecisionsResponse;
    'Streams/ListShards': ListShardsResponse;
    'Streams/ListStreams': ListStreamsResponse;
    'Streams/ListTagsForStream': ListTagsForStreamResponse;
    'Streams/MergeShards': object;
    'Streams/RemoveTagsFromStream': object;
    'Streams/SplitShard': object;
    'Streams/TrimStream': TrimStreamResponse;
    'Streams/UpdateShardCount': UpdateShardCountResponse;
    'Streams/UpdateStreamMode': object;
    'Streams/UpdateStreamRetention': object;
  }

  interface AccessKey {
    access_key_id: string;
    disabled: boolean;
    created?: string;
  }

  interface AccessibleOutlet {
    name: string;
    stream_name: string;
  }

  interface AccessibleReader {
    stream_name: string;
    name: string;
    kind: string;
    millis_behind?: string;
    worker_count: number;
    unmeasured_shard_count: number;
  }

  interface AccessibleStream {
    stream_name: string;
    status: string;
    on_demand: boolean;
    open_shard_count: number;
    retention_period_seconds: number;
    records_per_second?: number;
    bytes_per_second?: number;
    millis_behind?: string;
  }

  interface CellStatus {
    cell: number;
    drained: boolean;
    open_shard_count: number;
    leaving: boolean;
  }

  interface CertificateStatus {
    name: string;
    expires_ms: string;
  }

  interface Channel {
    channel_arn: string;
    channel_status: string;
    channel_status_reason: string;
    channel_creation_timestamp: string;
    stream_name: string;
    settings: ChannelSettings;
    delivered_records: string;
    rejected_records: string;
    expired_records: string;
    columns: string;
    redelivery?: ChannelRedelivery;
  }

  interface ChannelRedelivery {
    running: boolean;
    error_objects: string;
    processed_objects: string;
    delivered_records: string;
    rejected_records: string;
    problem: string;
  }

  interface ChannelSettings {
    bucket: string;
    record_format: string;
    transformer: string;
    parquet: boolean;
    compression: string;
    freshness_seconds?: number;
    error_bucket: string;
  }

  interface ConsumerGroupSettings {
    starting_position: StartingPosition;
  }

  interface CreateAccessKeyResponse {
    access_key_id: string;
    secret_access_key: string;
  }

  interface CreateSchemaResponse {
    version: SchemaVersion;
  }

  interface DescribeChannelResponse {
    channel: Channel;
  }

  interface DescribeConsumerGroupResponse {
    group_name: string;
    stream_name: string;
    settings: ConsumerGroupSettings;
    workers: WorkerDescription[];
    leases: LeaseDescription[];
    next_token: string;
    owners: string[];
  }

  interface DescribeQueueResponse {
    queue: Queue;
    backlog?: QueueBacklog;
    backlog_error: string;
  }

  interface DescribeStreamSummaryResponse {
    stream_description_summary: StreamDescriptionSummary;
  }

  interface FailedReceipt {
    receipt_handle: string;
    error_message: string;
  }

  interface FoundRecord {
    shard_id: string;
    sequence_number: string;
    sub_sequence_number?: number;
    approximate_arrival_timestamp: string;
    partition_key: string;
    data: string;
    data_bytes: number;
    decoded?: string;
    decoded_bytes: number;
    encodings: string[];
    registry_name: string;
    schema_name: string;
    schema_version: number;
    decode_error: string;
    headers: RecordHeader[];
  }

  interface GetCallerIdentityResponse {
    arn: string;
    user_name: string;
    access_key_id: string;
  }

  interface GetChannelLagResponse {
    millis_behind?: string;
    shard_id: string;
  }

  interface GetClusterStatusResponse {
    nodes: NodeStatus[];
    groups: GroupStatus[];
    stream_count: number;
    open_shard_count: string;
    answered_by: number;
    lets_strangers_in: boolean;
    cluster_name: string;
    waiting_nodes: WaitingNodeStatus[];
    cells: CellStatus[];
    moved_shards: MovedShard[];
    last_backup?: LastBackup;
    problems: {items: {warning: boolean, message: string}[]};
  }

  interface GetReaderLagResponse {
    millis_behind: Series;
    shards: Record<string, Series>;
    leases: LeaseLag[];
    stream_is_uncertain: boolean;
    lag?: {millis?: string, records?: string, is_lower_bound: boolean};
    worker_count: number;
    unowned_lease_count: number;
    unmeasured_shard_count: number;
  }

  interface GetSchemaVersionResponse {
    version: SchemaVersion;
  }

  interface GetStreamMetricsResponse {
    records_per_second: Series;
    bytes_per_second: Series;
    millis_behind: Series;
    load_seconds: number;
    ranges: RangeLoad[];
    shards: RangeLoad[];
    key_histogram: number[];
  }

  interface GroupStatus {
    group_id: number;
    leader: number;
    term: string;
    commit_index: string;
    replicas: ReplicaStatus[];
  }

  interface HashKeyRange {
    starting_hash_key: string;
    ending_hash_key: string;
  }

  interface HotKey {
    shard_id: string;
    partition_key: string;
    records: string;
    bytes: string;
    shard_bytes: string;
  }

  interface LastBackup {
    run_name: string;
    finished_ms: string;
  }

  interface LeaseDescription {
    shard_id: string;
    state: string;
    worker_id: string;
    checkpoint?: ShardPosition;
    millis_behind?: string;
    bytes_per_second: string;
  }

  interface LeaseLag {
    shard_id: string;
    owner: string;
    checkpoint: string;
    millis_behind?: string;
  }

  interface ListAccessibleResourcesResponse {
    streams: AccessibleStream[];
    readers: AccessibleReader[];
    queues: AccessibleOutlet[];
    channels: AccessibleOutlet[];
  }

  interface ListScalingDecisionsResponse {
    scaling_decisions: ScalingDecision[];
  }

  interface ListSchemasResponse {
    schemas: Schema[];
    next_token: string;
  }

  interface ListShardsResponse {
    shards: Shard[];
    next_token: string;
  }

  interface ListStreamsResponse {
    next_token: string;
    stream_summaries: StreamSummary[];
  }

  interface ListTagsForStreamResponse {
    tags: Tag[];
  }

  interface ListUsersResponse {
    users: User[];
    mode: string;
  }

  interface MovedShard {
    stream_name: string;
    shard_id: string;
    from_group_id: number;
    to_group_id: number;
    load: string;
    moved_at_ms: string;
  }

  interface NodeStatus {
    node_id: number;
    zone: string;
    address: string;
    health: string;
    uptime_ms: string;
    disk_free_bytes: string;
    disk_used_bytes: string;
    groups_led: number;
    version: string;
    disk_full: boolean;
    unreachable_peers: UnreachablePeer[];
    drained: boolean;
    cell: number;
    certificates: CertificateStatus[];
    locked_secret_count: string;
    clock_offset_ms?: string;
    tier?: TierStatus;
  }

  interface TierStatus {
    upload_lag_ms?: string;
    stored_bytes: string;
  }

  interface PutRecordResponse {
    shard_id: string;
    sequence_number: string;
    duplicate: boolean;
  }

  interface PutRoleResponse {
    warnings: string[];
  }

  interface PutUserResponse {
    created: boolean;
    warnings: string[];
  }

  interface Queue {
    queue_name: string;
    queue_arn: string;
    queue_status: string;
    queue_creation_timestamp: string;
    stream_name: string;
    visibility_timeout_seconds: number;
    max_receive_count: number;
  }

  interface QueueBacklog {
    waiting_records: string;
    waiting_is_lower_bound: boolean;
    in_flight_records: string;
    dead_letter_records: string;
    oldest_record_age_millis: string;
    missed_records: string;
  }

  interface QueueRecord {
    receipt_handle: string;
    sequence_number: string;
    partition_key: string;
    data: string;
    approximate_arrival_timestamp: string;
    headers: RecordHeader[];
  }

  interface RangeLoad {
    shard_id: string;
    shard_count: number;
    start: number;
    end: number;
    records_per_second: number;
    bytes_per_second: number;
  }

  interface ReadRejectedRecordsResponse {
    records: RejectedRecordPreview[];
    cursor: string;
  }

  interface ReceiveQueueRecordsResponse {
    records: QueueRecord[];
    replication_group: number;
  }

  interface RecordHeader {
    name: string;
    value: string;
  }

  interface RedeliverChannelResponse {
    channel: Channel;
  }

  interface RegisterSchemaVersionResponse {
    version: SchemaVersion;
  }

  interface RejectedRecordPreview {
    reason: string;
    partition_key: string;
    sequence_number: string;
    sub_sequence_number?: number;
    approximate_arrival_timestamp: string;
    data: string;
    data_bytes: number;
    object_key: string;
  }

  interface ReplicaStatus {
    node_id: number;
    match_index: string;
    recovering: boolean;
  }

  interface ResetConsumerGroupShardResponse {
    shard_id: string;
    checkpoint?: ShardPosition;
  }

  interface SampleHotKeysResponse {
    keys: HotKey[];
    sampled_records: string;
    sampled_bytes: string;
    timed_out: boolean;
  }

  interface ScalingDecision {
    decided_at: string;
    action: string;
    shard_ids: string[];
    reason: string;
  }

  interface Schema {
    registry_name: string;
    schema_name: string;
    data_format: string;
    compatibility: string;
    description: string;
    latest_version: number;
    created: string;
  }

  interface SchemaVersion {
    schema_version_id: string;
    registry_name: string;
    schema_name: string;
    version_number: number;
    data_format: string;
    schema_definition: string;
    created: string;
  }

  interface SearchRecordsResponse {
    records: FoundRecord[];
    cursor: string;
    complete: boolean;
    scanned_records: string;
    scanned_bytes: string;
    scanned_until: string;
    unreadable_records: string;
    unreadable_reason: string;
  }

  interface SequenceNumberRange {
    ending_sequence_number: string;
  }

  interface Series {
    values: (number|'NaN')[];
    period_seconds: number;
  }

  interface SettleQueueRecordsResponse {
    failed: FailedReceipt[];
  }

  interface Shard {
    shard_id: string;
    hash_key_range: HashKeyRange;
    sequence_number_range: SequenceNumberRange;
    parent_shard_id: string;
    adjacent_parent_shard_id: string;
    replication_group: number;
  }

  interface ShardPosition {
    kind: string;
    timestamp: string;
    sequence_number: string;
    sub_sequence_number: string;
  }

  interface SimulateAccessResponse {
    decision: string;
    action: string;
    resource: string;
    policy_of: string;
    statement: string;
  }

  interface StartingPosition {
    type: string;
    sequence_number: string;
    timestamp: string;
  }

  interface StreamDescriptionSummary {
    stream_name: string;
    stream_arn: string;
    stream_status: string;
    stream_creation_timestamp: string;
    open_shard_count: number;
    max_record_size_in_kib: number;
    encryption_type: string;
    key_id: string;
    stream_mode_details: StreamModeDetails;
    retention: StreamRetention;
    size_bytes?: string;
    disk_bytes?: string;
  }

  interface StreamModeDetails {
    stream_mode: string;
  }

  interface StreamRetention {
    period_seconds: number;
    size_limit_bytes: string;
    when_full: string;
  }

  interface StreamSummary {
    stream_name: string;
    disk_bytes?: string;
  }

  interface Tag {
    key: string;
    value: string;
  }

  interface TrimStreamResponse {
    trimmed_before: string;
  }

  interface TrustRule {
    issuer: string;
    audience: string;
    subject: string;
  }

  interface UnreachablePeer {
    node_id: number;
    why: string;
  }

  interface UpdateQueueResponse {
    queue: Queue;
  }

  interface UpdateShardCountResponse {
    stream_name: string;
    stream_arn: string;
    target_shard_count: number;
  }

  interface User {
    user_name: string;
    arn: string;
    policy: string;
    created: string;
    access_keys: AccessKey[];
    is_root: boolean;
    trust_rules: TrustRule[];
  }

  interface WaitingNodeStatus {
    node_id: number;
    zone: string;
  }

  interface WorkerDescription {
    worker_id: string;
    lease_count: number;
    bytes_per_second: string;
  }
}
