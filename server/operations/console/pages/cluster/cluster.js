// The cluster: problems, zones, cells, disks, certificates and backups.
import {Source} from '/data/source.js';
import {zonesView} from '/pages/cluster/nodes.js';
import {problemsOf} from '/pages/cluster/problems.js';
import {html, update} from '/ui/dom.js';
import {byteRate, count, duration, time} from '/ui/format.js';
import {errorOf, live, panel} from '/ui/panel.js';
import {plainTable, tableOf} from '/ui/table.js';
import {
  badge, callout, columns, facts, note, pageHeader, stats, streamLink, tabs,
} from '/ui/widgets.js';

/** @typedef {Source<v1.GetClusterStatusResponse>} Status */

/** @param {v1.GetClusterStatusResponse} status */
function summary(status) {
  const problems = problemsOf(status);
  const healthy = status.nodes.filter((node) => node.health === 'HEALTHY');
  return [
    html('section', {'aria-label': 'Problems'},
      problems.length === 0 && callout('The cluster has no problems.', 'good'),
      problems.map(({text, tone}) => callout(text, tone))),
    stats([
      ['Name', status.cluster_name],
      ['Healthy nodes', `${healthy.length} of ${status.nodes.length}`],
      ['Streams', count(status.stream_count)],
      ['Open shards', count(status.open_shard_count)],
      ['You are on', `Node ${status.answered_by}`],
    ]),
  ];
}

/**
 * @param {AbortSignal} signal
 * @param {Status} status
 */
function cellsPanel(signal, status) {
  /** @type {Source<Record<string, {bytes_per_second: number}|undefined>>} */
  const rates = new Source(
    signal, async (client) => (await client.fetch('/history')).cells, 10_000);
  const place = html('div');
  const draw = () => update(place, status.value && [
    plainTable('Cells', [
      {title: 'Cell', value: (one) => one.cell},
      {title: 'State', cell: (one) => one.leaving || one.drained
        ? badge(one.leaving ? 'Leaving' : 'Drained', 'warn')
        : badge('Active', 'good')},
      {title: 'Open shards', numeric: true,
       cell: (one) => count(one.open_shard_count)},
      {title: 'Write rate', numeric: true,
       cell: (one) => byteRate(rates.value?.[one.cell]?.bytes_per_second)},
    ], status.value.cells),
    status.value.waiting_nodes.map((node) =>
      note(`Node ${node.node_id} in ${node.zone} is waiting to join.`)),
  ]);
  status.watch(draw);
  rates.watch(draw);
  return panel('Cells', status, [place, errorOf(rates)]);
}

/** @param {v1.GetClusterStatusResponse} status */
const backups = ({last_backup: last}) => last === undefined
  ? note('No backup has been recorded. Create one with "trireme backup ' +
         'create".')
  : facts([
    ['Last run', last.run_name],
    ['Finished', time(Number(last.finished_ms))],
    ['Age', duration(Math.max(0, Date.now() - Number(last.finished_ms)))],
  ]);

/** @param {Status} status */
const certificatesTable = (status) => tableOf(status, ({nodes}) =>
  nodes.flatMap(({node_id, certificates}) => certificates.map((one) =>
    ({node_id, name: one.name, expires: Number(one.expires_ms)}))), {
  id: 'certificates', label: 'Certificates', sort: 'Time left',
  empty: 'The nodes do not use TLS.',
  columns: [
    {title: 'Node', value: (one) => one.node_id},
    {title: 'Certificate', value: (one) => one.name},
    {title: 'Expires', value: (one) => time(one.expires)},
    {title: 'Time left', numeric: true, value: (one) => one.expires,
     cell({expires}) {
       const left = expires - Date.now();
       return left <= 0 ? badge('Expired', 'bad') : duration(left);
     }},
  ],
});

/** @param {Status} status */
const replicationTab = (status) => [
  panel('Replication groups', status, tableOf(status, (all) => all.groups, {
    id: 'groups', label: 'Replication groups', empty: 'None.', sort: 'Group',
    columns: [
      {title: 'Group', value: (one) => one.group_id,
       cell: (one) => one.group_id === 0 ? '0 (meta)' : String(one.group_id)},
      {title: 'Leader', value: (one) => `Node ${one.leader}`,
       cell: (one) => one.leader ? `Node ${one.leader}` : badge('None', 'bad')},
      {title: 'Replicas', cell: (one) => one.replicas.map(
        ({node_id, recovering}) =>
          badge(`Node ${node_id}`, recovering ? 'warn' : 'plain'))},
      {title: 'Term', numeric: true, value: (one) => Number(one.term)},
      {title: 'Commit index', numeric: true,
       value: (one) => Number(one.commit_index),
       cell: (one) => count(one.commit_index)},
    ],
  }).element),
  panel('Recently moved shards', status, tableOf(
    status, (all) => all.moved_shards, {
      id: 'moves', label: 'Moved shards', sort: '-Time',
      empty: 'No shard has been moved.',
      columns: [
        {title: 'Time', value: (one) => time(Number(one.moved_at_ms))},
        {title: 'Stream', value: (one) => one.stream_name,
         cell: (one) => streamLink(one.stream_name)},
        {title: 'Shard', value: (one) => one.shard_id},
        {title: 'From group', numeric: true, value: (one) => one.from_group_id},
        {title: 'To group', numeric: true, value: (one) => one.to_group_id},
      ],
    }).element),
];

/** @type {Page} */
export function clusterPage(signal, tab = '') {
  const status = new Source(
    signal, (client) => client.call('Cluster/GetClusterStatus'), 3000);
  const content = () => {
    if (tab === 'replication') return replicationTab(status);
    if (tab === 'certificates') {
      return panel('Certificates', status, certificatesTable(status).element);
    }
    return [
      panel('Zones', status, zonesView),
      columns(cellsPanel(signal, status), panel('Backups', status, backups)),
    ];
  };
  return html('div', {class: 'cluster'},
    pageHeader('Cluster'),
    live(status, summary),
    tabs(['cluster'], [['', 'Nodes'], ['replication', 'Replication'],
                       ['certificates', 'Certificates']], tab),
    content());
}
