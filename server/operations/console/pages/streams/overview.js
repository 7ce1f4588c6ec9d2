// The first view of a stream. Its size does not depend on the number of shards.
import {Source} from '/data/source.js';
import {hashRangePicture} from '/pages/streams/hash_range.js';
import {href} from '/ui/address.js';
import {chart} from '/ui/chart.js';
import {html} from '/ui/dom.js';
import {
  byteRate, count, counted, duration, period, time,
} from '/ui/format.js';
import {errorOf, live, panel} from '/ui/panel.js';
import {plainTable} from '/ui/table.js';
import {code, meter, note, stats, statusBadge} from '/ui/widgets.js';

/** @param {v1.StreamDescriptionSummary} about */
const summaryStats = (about) => stats([
  ['Status', statusBadge(about.stream_status)],
  ['Open shards', count(about.open_shard_count)],
  ['Capacity mode', about.stream_mode_details.stream_mode === 'ON_DEMAND'
    ? 'On-demand' : 'Provisioned'],
  ['Retention', period(about.retention.period_seconds)],
  ['Encryption', about.encryption_type === 'KMS' ? 'On' : 'Off'],
  ['Created', time(about.stream_creation_timestamp).slice(0, 10)],
]);

/**
 * @param {string} stream
 * @param {v1.HotKey} key
 */
export const hotKeyLink = (stream, key) => html('a', {
  class: 'clipped',
  href: href(['stream', stream, 'records'],
             {key: key.partition_key, shard: key.shard_id}),
}, code(key.partition_key || '(no key)'));

/** @param {v1.HotKey} key */
export const shareOfShard = (key) =>
  Number(key.bytes) / Math.max(1, Number(key.shard_bytes));

/**
 * @param {string} stream
 * @param {v1.SampleHotKeysResponse} sample
 */
function hotKeys(stream, {keys, sampled_records, sampled_bytes, timed_out}) {
  if (keys.length === 0) {
    return note(timed_out
      ? 'The node ran out of time before it could sample a record.'
      : 'The open shards got no records in the last five minutes.');
  }
  return [
    plainTable('Hot keys', [
      {title: 'Partition key', cell: (key) => hotKeyLink(stream, key)},
      {title: 'Shard', value: (key) => key.shard_id},
      {title: 'Share of the stream', cell: (key) =>
        meter(Number(key.bytes) / Math.max(1, Number(sampled_bytes)))},
      {title: 'Share of its shard',
       cell: (key) => meter(shareOfShard(key), shareOfShard(key) > 0.5)},
    ], keys.slice(0, 5)),
    note(`By bytes, among the newest ${counted(sampled_records, 'record')}.`),
  ];
}

/** @type {import('/pages/streams/stream.js').Tab} */
export function overviewTab(signal, stream_name, summary) {
  const history = new Source(signal, (client) => client.call(
    'Inspection/GetStreamMetrics', {stream_name, include_history: true}));
  const load = new Source(signal, (client) => client.call(
    'Inspection/GetStreamMetrics', {stream_name, include_load: true}), 3000);
  const keys = new Source(signal, (client) => client.call(
    'Inspection/SampleHotKeys', {stream_name}), 10_000);
  // The first response only starts the measurement.
  load.onValue(({load_seconds}) => {
    if (load_seconds === 0) setTimeout(() => load.refresh(), 2000);
  });
  return [
    errorOf(summary),
    live(summary, summaryStats),
    panel('Throughput and lag', history, (all) => html('div', {class: 'charts'},
      chart('Records/s', all.records_per_second, count),
      chart('Write rate', all.bytes_per_second, byteRate),
      chart('Highest lag of any reader', all.millis_behind, duration))),
    panel('Load over the hash range', load, hashRangePicture),
    panel('Hot keys', keys, (sample) => hotKeys(stream_name, sample)),
  ];
}
