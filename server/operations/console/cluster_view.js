// Zones, their nodes, and all streams.
import {listAll, newestValues} from '/api.js';
import {bytes, count, counted, duration, make, show, table, time} from '/dom.js';

/**
 * @param {ClusterStatus} status
 * @param {NodeStatus} node
 */
function lagOf(status, node) {
  let lag = 0;
  for (const group of status.groups) {
    if (group.leader === 0 || group.leader === node.node_id) continue;
    const replica = group.replicas.find((one) => one.node_id === node.node_id);
    if (replica === undefined) continue;
    lag = Math.max(lag,
                   Number(group.commit_index) - Number(replica.match_index));
  }
  return lag;
}

/**
 * @param {ClusterStatus} status
 * @param {NodeStatus} node
 * @param {'h3'|'h4'} heading The element that names the node.
 */
function nodeCard(status, node, heading) {
  const used = Number(node.disk_used_bytes);
  const free = Number(node.disk_free_bytes);
  const healthy = node.health === 'HEALTHY';
  const groups = status.groups.filter(
      (group) => group.replicas.some((one) => one.node_id === node.node_id));
  const facts = [
    ['Leader of', `${node.groups_led} of ${groups.length} groups`],
    ['Lag', `${count(lagOf(status, node))} entries`],
    ['Uptime', duration(node.uptime_ms)],
    ['Disk used', bytes(used)],
    ['Disk free', node.disk_full ? `${bytes(free)} (too low)` : bytes(free)],
    ['Version', node.version],
  ];
  return make(
      'section', {class: 'card', 'aria-label': node.zone},
      make(
          heading, {}, `${node.zone} · node ${node.node_id} `,
          make(
              'span', {class: healthy ? 'good' : 'bad'},
              node.health.toLowerCase().replace('_', ' '))),
      make('p', {class: 'quiet'}, node.address),
      make(
          'dl', {},
          facts.map(
              ([name,
                value]) => [make('dt', {}, name), make('dd', {}, value)])),
      node.unreachable_peers.map(
          (peer) => make(
              'p', {class: 'bad'},
              `Cannot reach node ${peer.node_id}: ${peer.why}`)));
}

// What a cell is and takes; `written`: its newest rates, if it has told them.
/**
 * @param {CellStatus} cell
 * @param {Rates|undefined} written
 */
function cellFacts(cell, written) {
  const facts = [counted(cell.open_shard_count, 'open shard')];
  if (written !== undefined) {
    facts.push(
        `${bytes(written.bytes_per_second)}/s`,
        `${count(written.records_per_second)} records/s`);
  }
  if (cell.leaving) {
    facts.push('being removed: its data is moving to the first cell');
  } else if (cell.drained) {
    facts.push('drained: its shards move to other cells');
  }
  return facts.join(' · ');
}

// All nodes; by cell where there are several.
/**
 * @param {ClusterStatus} status
 * @param {NewestValues['cells']} written
 */
function nodeCards(status, written) {
  /** @type {(nodes: NodeStatus[], heading: 'h3'|'h4') => HTMLElement} */
  const cards = (nodes, heading) => make(
      'div', {class: 'cards'},
      nodes.map((node) => nodeCard(status, node, heading)));
  if (status.cells.length < 2) return [cards(status.nodes, 'h3')];
  return status.cells.map(
      (cell) => make(
          'section', {class: 'cell'},
          make(
              'h3', {}, `Cell ${cell.cell} `,
              make(
                  'span', {class: 'quiet'},
                  cellFacts(cell, written[cell.cell]))),
          cards(status.nodes.filter((node) => node.cell === cell.cell), 'h4')));
}

// A group, and its cell where there are several.
/**
 * @param {ClusterStatus} status
 * @param {number} group_id
 */
function placeOf(status, group_id) {
  if (status.cells.length < 2) return `group ${group_id}`;
  const group = status.groups.find((one) => one.group_id === group_id);
  const node =
      status.nodes.find((one) => one.node_id === group?.replicas[0]?.node_id);
  return node === undefined ? `group ${group_id}` :
                              `group ${group_id}, cell ${node.cell}`;
}

/** @param {ClusterStatus} status */
const moveTable = (status) => table(
    'Recently moved shards',
    [
      ['Time', (one) => time(Number(one.moved_at_ms))],
      ['Stream', (one) => one.stream_name],
      ['Shard', (one) => one.shard_id],
      ['From', (one) => placeOf(status, one.from_group_id)],
      ['To', (one) => placeOf(status, one.to_group_id)],
    ],
    status.moved_shards, '');

/** @returns {View} */
export function clusterView() {
  const nodes = make('div');
  const moves = make('div');
  const streams = make('div');
  const filter = make('input', {type: 'search', 'aria-label': 'Filter streams',
                                placeholder: 'Filter', oninput: () => list()});
  /** @type {StreamSummary[]} */
  let all = [];
  /** @type {NewestValues['streams']} */
  let newest = {};
  /** @type {NewestValues['cells']} */
  let cells = {};
  /**
   * @param {StreamSummary} one
   * @param {keyof Rates|'millis_behind'} name
   * @param {Format} tell
   */
  const of = (one, name, tell) => {
    const value = newest[one.stream_name]?.[name];
    return value === undefined ? '–' : tell(value);
  };
  function list() {
    const wanted = all.filter((one) => one.stream_name.includes(filter.value));
    show(streams, table(counted(wanted.length, 'stream'), [
      ['Name', (one) => make('a', {
        href: `#/stream/${encodeURIComponent(one.stream_name)}`,
      }, one.stream_name)],
      ['Status', (one) => one.stream_status],
      ['Mode', (one) => one.stream_mode_details?.stream_mode ?? ''],
      ['Records/s', (one) => of(one, 'records_per_second', count), true],
      ['Bytes/s', (one) => of(one, 'bytes_per_second', bytes), true],
      ['Reader lag', (one) => of(one, 'millis_behind', duration), true],
      ['Created', (one) => time(one.stream_creation_timestamp)],
    ], wanted, 'No streams. Create one with `trireme stream create NAME`.'));
  }
  return {
    title: 'Cluster',
    element: make(
        'div', {}, make('h2', {}, 'Nodes'), nodes, make('h2', {}, 'Streams'),
        filter, streams, moves),
    // `asked`: the promise of the cluster's status.
    async refresh(asked) {
      const status = await asked;
      show(nodes, ...nodeCards(status, cells));
      show(
          moves,
          ...(status.moved_shards.length > 0 ? [moveTable(status)] : []));
      [all, {streams: newest, cells}] = await Promise.all([
        listAll('Streams/ListStreams', {}, (page) => page.stream_summaries),
        newestValues(),
      ]);
      list();
    },
  };
}
