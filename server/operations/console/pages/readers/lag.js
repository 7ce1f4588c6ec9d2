// The lag of a reader over time, in total and for each shard.
import {Source, VisibleSource} from '/data/source.js';
import {recordHref} from '/ui/address.js';
import {chart, sparkline} from '/ui/chart.js';
import {html} from '/ui/dom.js';
import {
  count, counted, duration, numberOf, UNKNOWN, words,
} from '/ui/format.js';
import {live, panel} from '/ui/panel.js';
import {Table} from '/ui/table.js';
import {callout, code, lag, stats} from '/ui/widgets.js';

/**
 * @param {string} stream
 * @param {string} checkpoint A sequence number, or a name such as LATEST.
 */
export function checkpointCell(stream, checkpoint) {
  if (!/^\d+$/.test(checkpoint)) return words(checkpoint) || UNKNOWN;
  return html('a', {
    href: recordHref(stream, {sequence_number: checkpoint}), title: checkpoint,
  }, code(`${checkpoint.slice(0, 8)}…${checkpoint.slice(-8)}`));
}

/**
 * @template {{shard_id: string, millis_behind?: string}} Lease
 * @param {AbortSignal} signal
 * @param {{stream_name: string, name: string, kind: string}} reader
 * @param {Column<Lease>[]} columns
 */
export function lagViews(signal, reader, columns) {
  const history = new VisibleSource(signal, (client, shard_ids) =>
    client.call('Inspection/GetReaderLag', {...reader, shard_ids}), 10_000);
  /** @type {Table<Lease>} */
  const table = new Table({
    id: 'shards', label: 'Shards', sort: '-Lag', empty: 'There are no leases.',
    columns: [
      {title: 'Shard', value: (one) => one.shard_id},
      {title: 'Lag', numeric: true, value: (one) => numberOf(one.millis_behind),
       cell: (one) => lag(one.millis_behind)},
      {title: 'Over time',
       cell: (one) => sparkline(history.value?.shards[one.shard_id], duration)},
      ...columns,
    ],
    onVisible: (rows) => history.show(rows.map((one) => one.shard_id)),
  });
  history.watch(() => table.show());
  return {
    table,
    chart: panel('Lag', history, (all) => [
      all.unmeasured_shard_count > 0 && callout(
        'The lag may be higher than shown, because this node cannot read ' +
        `${counted(all.unmeasured_shard_count, 'shard')}. See the Cluster ` +
        'page for nodes that are down.', 'warn'),
      chart('Highest lag of any shard', all.millis_behind, duration),
    ]),
  };
}

/**
 * The figures at the top of a reader's page. They have a small call of their
 * own, because the leases of a large stream are loaded only every few minutes.
 * @param {AbortSignal} signal
 * @param {{stream_name: string, name: string, kind: string}} reader
 * @param {{kind: string, workers: string}} labels
 */
export function lagSummary(signal, reader, labels) {
  const source = new Source(signal, (client) => client.call(
    'Inspection/GetReaderLag', {...reader, summary_only: true}), 3000);
  return live(source, (last) => {
    const now = source.error ? undefined : last;
    const {millis, records, is_lower_bound} = now?.lag ?? {};
    return stats([
      ['Kind', labels.kind],
      ['Highest lag', lag(millis)],
      ['Records behind',
       `${records && is_lower_bound ? 'At least ' : ''}${count(records)}`],
      [labels.workers, count(now?.worker_count)],
      ['Shards without a worker', count(now?.unowned_lease_count)],
    ]);
  });
}
