// A consumer group: its lag, its workers and its checkpoints.
import {call} from '/data/client.js';
import {Source} from '/data/source.js';
import {checkpointCell, lagSummary, lagViews} from '/pages/readers/lag.js';
import {resetDialog} from '/pages/readers/reset.js';
import {go} from '/ui/address.js';
import {action} from '/ui/dialog.js';
import {byteRate, UNKNOWN} from '/ui/format.js';
import {live, panel} from '/ui/panel.js';
import {tableOf} from '/ui/table.js';
import {link, note, pageHeader, statusBadge, streamLink} from '/ui/widgets.js';

/** @type {Column<v1.WorkerDescription>[]} */
const WORKER_COLUMNS = [
  {title: 'Worker', value: (one) => one.worker_id},
  {title: 'Leases', numeric: true, value: (one) => one.lease_count},
  {title: 'Read rate', numeric: true,
   value: (one) => Number(one.bytes_per_second),
   cell: (one) => byteRate(one.bytes_per_second)},
];

/**
 * @param {{stream_name: string, group_name: string}} group
 * @returns {DialogOptions}
 */
const deleteDialog = (group) => ({
  title: `Delete ${group.group_name}`,
  text: 'This deletes the group\'s checkpoints. Stop its workers first.',
  confirm: group.group_name,
  submit: 'Delete',
  danger: true,
  async run() {
    await call('ConsumerGroups/DeleteConsumerGroup', group);
    go('groups');
    return `Deleted consumer group ${group.group_name}.`;
  },
});

/** @type {Page} */
export function groupPage(signal, stream_name, name) {
  const group = {stream_name, group_name: name};
  const source = new Source(signal, async (client) => {
    const pages =
      await client.pages('ConsumerGroups/DescribeConsumerGroup', group);
    return {
      workers: pages[0].workers, leases: pages.flatMap((page) => page.leases),
      owners: pages[0].owners,
    };
  });
  /** @type {(label: string, shard: string) => HTMLElement} */
  const reset = (label, shard) =>
    action(label, () => resetDialog(group, shard, () => source.refresh()));
  /** @type {Column<v1.LeaseDescription>[]} */
  const columns = [
    {title: 'State', value: (one) => one.state,
     cell: (one) => statusBadge(one.state)},
    {title: 'Worker', value: (one) => one.worker_id || UNKNOWN},
    {title: 'Checkpoint', cell: ({checkpoint}) => checkpointCell(
      stream_name, checkpoint?.sequence_number || (checkpoint?.kind ?? ''))},
    {title: 'Actions', cell: (one) => reset('Reset', one.shard_id)},
  ];
  const reader = {stream_name, name, kind: 'CONSUMER_GROUP'};
  const {table, chart} = lagViews(signal, reader, columns);
  source.onValue(({leases}) => table.show(leases));
  return [
    pageHeader(name, {
      trail: [link('Consumer groups', 'groups'), streamLink(stream_name)],
      actions: [
        reset('Reset checkpoints', ''),
        action('Delete group', () => deleteDialog(group), {class: 'danger'}),
      ],
    }),
    live(source, ({owners}) =>
      owners.length > 0 && note(`Owned by ${owners.join(', ')}.`)),
    lagSummary(signal, reader, {kind: 'Consumer group', workers: 'Workers'}),
    chart,
    panel('Shards', source, table.element),
    panel('Workers', source, tableOf(source, (all) => all.workers, {
      id: 'workers', label: 'Workers', columns: WORKER_COLUMNS, sort: 'Worker',
      empty: 'No worker is running.',
    }).element),
  ];
}
