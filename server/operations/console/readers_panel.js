// Who reads a stream, and how far behind: consumer groups, registered
// consumers, and all together, over the last hour.
import {call} from '/api.js';
import {curvesOf} from '/curves.js';
import {count, duration, make, table, time} from '/dom.js';

/** @param {Series|undefined} values */
const tellBehind = (values) => duration(values?.at(-1) ?? null);

/** @type {(stream: string, group: string) => string} */
export const groupPath = (stream, group) =>
  `#/stream/${encodeURIComponent(stream)}/group/${encodeURIComponent(group)}`;

/**
 * @param {StreamSummary} about
 * @param {StreamHistory} history
 */
export async function readersOf(about, history) {
  const stream = about.stream_name;
  const [{groups}, {consumers}] = await Promise.all([
    call('ConsumerGroups/ListConsumerGroups', {stream_name: stream}),
    call('Streams/ListStreamConsumers', {stream_arn: about.stream_arn}),
  ]);
  const {title, draw} = curvesOf(history);
  /** @param {Series} values */
  const past = (values) => draw(values, (ms) => `${duration(ms)} behind`);
  /** @param {ConsumerGroup} one */
  const lagOf = (one) => history.consumer_groups[one.group_name];
  /** @param {Consumer} one */
  const consumerLagOf = (one) => history.consumers[one.consumer_name];
  return [
    table('Consumer groups', [
      ['Group', (one) => make('a', {href: groupPath(stream, one.group_name)},
                              one.group_name)],
      ['Workers', (one) => count(one.worker_count), true],
      ['Leases', (one) => `${one.lease_count}, ${one.free_lease_count} free`,
       true],
      ['Lag', (one) => tellBehind(lagOf(one)), true],
      [title, (one) => past(lagOf(one))],
    ], groups, 'No consumer groups.'),
    table('Registered consumers', [
      ['Consumer', (one) => one.consumer_name],
      ['Status', (one) => one.consumer_status],
      ['Registered', (one) => time(one.consumer_creation_timestamp)],
      ['Lag', (one) => tellBehind(consumerLagOf(one)), true],
      [title, (one) => past(consumerLagOf(one))],
    ], consumers, 'No registered consumers.'),
    table('All readers', [
      ['Readers', () => 'All of the above, and unregistered readers'],
      ['Lag', () => tellBehind(history.millis_behind), true],
      [title, () => past(history.millis_behind)],
    ], history.millis_behind.length > 0 ? [history] : [],
          'No recent reads.'),
  ];
}
