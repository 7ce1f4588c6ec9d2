// Types for the type checker; browsers never load this file. Messages list the
// fields that the console reads. Protobuf's JSON has 64-bit integers as strings.

type Int64 = string;
type Child = Node|string|null|undefined|Child[];
type Attributes = Record<string, string|number|boolean|undefined|
                                 ((event: SubmitEvent) => unknown)>;
/** A title, the cell of a row, and whether the cell is a number. */
type Column<Row> = [string, (row: Row) => Child, boolean?];
/** Formats a value for people. */
type Format = (value: number) => string;

interface View {
  title: string;
  element: HTMLElement;
  refresh(status: Promise<ClusterStatus>): Promise<void>;
}

interface NodeStatus {
  node_id: number;
  zone: string;
  address: string;
  health: string;
  uptime_ms: Int64;
  disk_free_bytes: Int64;
  disk_used_bytes: Int64;
  disk_full: boolean;
  groups_led: number;
  version: string;
  unreachable_peers: {node_id: number, why: string}[];
  cell: number;
}
interface CellStatus {
  cell: number;
  open_shard_count: number;
  drained: boolean;
  leaving: boolean;
}
interface ClusterStatus {
  nodes: NodeStatus[];
  groups: {
    group_id: number,
    leader: number,
    commit_index: Int64,
    replicas: {node_id: number, match_index: Int64}[],
  }[];
  cells: CellStatus[];
  moved_shards: {
    moved_at_ms: Int64,
    stream_name: string,
    shard_id: string,
    from_group_id: number,
    to_group_id: number,
  }[];
  stream_count: number;
}

interface StreamSummary {
  stream_name: string;
  stream_arn: string;
  stream_status: string;
  stream_creation_timestamp: string;
  stream_mode_details?: {stream_mode: string};
}
interface Shard {
  shard_id: string;
  sequence_number_range: {ending_sequence_number: string};
}
interface ScalingDecision {
  decided_at: string;
  action: string;
  reason: string;
}
interface StoredRecord {
  sequence_number: string;
  approximate_arrival_timestamp: string;
  partition_key: string;
  data: string;
}
/** A stored record, or one of those that are aggregated in it. */
interface UserRecord {
  key: string;
  bytes: Uint8Array;
}

interface Consumer {
  consumer_name: string;
  consumer_status: string;
  consumer_creation_timestamp: string;
}
interface ConsumerGroup {
  group_name: string;
  worker_count: number;
  lease_count: number;
  free_lease_count: number;
}
interface GroupWorker {
  worker_id: string;
  lease_count: number;
  bytes_per_second: Int64;
}
interface Lease {
  shard_id: string;
  state: string;
  worker_id: string;
  millis_behind?: Int64;
  checkpoint?: {kind: string, sequence_number: string};
}

/** The response of each method that returns pages. */
interface Pages {
  'ConsumerGroups/DescribeConsumerGroup':
      {workers: GroupWorker[], leases: Lease[], next_token: string};
  'Streams/ListShards': {shards: Shard[], next_token: string};
  'Streams/ListStreams':
      {stream_summaries: StreamSummary[], next_token: string};
}
interface Responses extends Pages {
  'Access/GetCallerIdentity': object;
  'Cluster/GetClusterStatus': ClusterStatus;
  'ConsumerGroups/ListConsumerGroups': {groups: ConsumerGroup[]};
  'Records/GetRecords': {records: StoredRecord[], next_shard_iterator: string};
  'Records/GetShardIterator': {shard_iterator: string};
  'Records/PutRecord': {shard_id: string, sequence_number: string};
  'Streams/DescribeStreamSummary': {
    stream_description_summary: StreamSummary&{
      open_shard_count: number,
      retention_period_hours: number,
      encryption_type: string,
    },
  };
  'Streams/ListScalingDecisions': {scaling_decisions: ScalingDecision[]};
  'Streams/ListStreamConsumers': {consumers: Consumer[]};
}

interface Rates {
  records_per_second: number;
  bytes_per_second: number;
}
/** The response of /loads. Positions are fractions of the hash range. */
interface Loads {
  seconds: number;
  shards: (Rates&
           {shard_id: string, from: number, to: number, samples: number[]})[];
}
/** One value for each period, the newest last; null where it is unknown. */
type Series = (number|null)[];
/** The response of /history?stream=NAME. */
interface StreamHistory {
  period_seconds: number;
  records_per_second: Series;
  bytes_per_second: Series;
  millis_behind: Series;
  consumers: Record<string, Series>;
  consumer_groups: Record<string, Series>;
}
/** The response of /history. */
interface NewestValues {
  streams: Record<string, Partial<Rates&{millis_behind: number}>>;
  cells: Record<number, Rates>;
}
