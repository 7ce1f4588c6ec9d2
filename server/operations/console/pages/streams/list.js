// The streams that the user may describe.
import {call} from '/data/client.js';
import {accessible, Source} from '/data/source.js';
import {go} from '/ui/address.js';
import {action} from '/ui/dialog.js';
import {between} from '/ui/form.js';
import {byteRate, bytes, count, numberOf, period} from '/ui/format.js';
import {live, panel} from '/ui/panel.js';
import {tableOf} from '/ui/table.js';
import {
  badge, lag, pageHeader, stats, statusBadge, streamLink,
} from '/ui/widgets.js';

const NAME_RULE =
  'Use up to 128 letters, digits, underscores, periods and hyphens.';

/** @type {Column<v1.AccessibleStream>[]} */
const COLUMNS = [
  {title: 'Name', value: (one) => one.stream_name, cell: (one) =>
    [streamLink(one.stream_name), one.on_demand && badge('On-demand')]},
  {title: 'Status', value: (one) => one.status,
   cell: (one) => statusBadge(one.status)},
  {title: 'Shards', numeric: true, value: (one) => one.open_shard_count,
   cell: (one) => count(one.open_shard_count)},
  {title: 'Records/s', numeric: true, value: (one) => one.records_per_second,
   cell: (one) => count(one.records_per_second)},
  {title: 'Write rate', numeric: true, value: (one) => one.bytes_per_second,
   cell: (one) => byteRate(one.bytes_per_second)},
  {title: 'Highest lag', numeric: true,
   value: (one) => numberOf(one.millis_behind),
   cell: (one) => lag(one.millis_behind)},
  {title: 'Retention', numeric: true,
   value: (one) => one.retention_period_seconds,
   cell: (one) => period(one.retention_period_seconds)},
];

/** @returns {DialogOptions} */
const createDialog = () => ({
  title: 'Create a stream',
  fields: [
    {name: 'name', label: 'Name', hint: NAME_RULE},
    {name: 'mode', label: 'Capacity mode',
     options: [['PROVISIONED', 'Provisioned'], ['ON_DEMAND', 'On-demand']]},
    {name: 'shards', label: 'Shards', value: 4, ...between(1, 10000),
     hint: 'An on-demand stream ignores this. It starts with 4, and scales.'},
    {name: 'encryption', label: 'Encryption at rest',
     options: [['default', "The node's default"], ['on', 'On']]},
  ],
  submit: 'Create',
  async run({name, mode, shards, encryption}) {
    if (!/^[\w.-]{1,128}$/.test(name)) {
      throw new Error(`"${name}" is not a valid name. ${NAME_RULE}`);
    }
    const method = encryption === 'on'
      ? 'Streams/CreateEncryptedStream' : 'Streams/CreateStream';
    await call(method, {
      stream_name: name,
      shard_count: mode === 'ON_DEMAND' ? 0 : Number(shards),
      stream_mode_details: {stream_mode: mode},
    });
    go('stream', name);
    return `Created stream ${name}.`;
  },
});

/** @param {v1.AccessibleStream[]} streams */
function totals(streams) {
  /** @param {'open_shard_count'|'records_per_second'|'bytes_per_second'} key */
  const sum = (key) => streams.some((one) => one[key] !== undefined)
    ? streams.reduce((all, one) => all + (one[key] ?? 0), 0) : undefined;
  return streams.length > 0 && stats([
    ['Streams', count(streams.length)],
    ['Open shards', count(sum('open_shard_count'))],
    ['Records/s', count(sum('records_per_second'))],
    ['Write rate', byteRate(sum('bytes_per_second'))],
  ]);
}

/**
 * The bytes on disk, by stream name. This needs more permissions than the list
 * does, so an error only leaves the sizes unknown.
 * @param {AbortSignal} signal
 */
const diskUsage = (signal) => new Source(signal, async (client) => new Map(
  (await client.pages('Streams/ListStreams', {include_usage: true}))
    .flatMap((page) => page.stream_summaries)
    .map((one) => [one.stream_name, numberOf(one.disk_bytes)])), 30_000);

/** @type {Page} */
export function streamsPage(signal) {
  const source = accessible(signal, 'streams');
  const usage = diskUsage(signal);
  /** @param {v1.AccessibleStream} one */
  const onDisk = (one) => usage.value?.get(one.stream_name);
  const table = tableOf(source, (all) => all.streams, {
    id: 'streams', label: 'Streams', sort: 'Name',
    columns: [...COLUMNS, {title: 'On disk', numeric: true, value: onDisk,
                           cell: (one) => bytes(onDisk(one))}],
    empty: 'There are no streams, or none that you may describe.',
  });
  usage.onValue(() => source.value && table.show());
  return [
    pageHeader('Streams', {
      actions: action('Create stream', createDialog, {class: 'primary'}),
    }),
    live(source, (all) => totals(all.streams)),
    panel('All streams', source, table.element),
  ];
}
