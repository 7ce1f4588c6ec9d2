// One consumer group: its workers, and who has which shard and how far behind.
import {historyOf, pagesOf} from '/api.js';
import {curvesOf} from '/curves.js';
import {bytes, count, duration, make, show, table} from '/dom.js';

/** @param {GroupWorker[]} workers */
const workerTable = (workers) => table('Workers', [
  ['Worker', (one) => one.worker_id],
  ['Leases', (one) => count(one.lease_count), true],
  ['Bytes/s', (one) => bytes(one.bytes_per_second), true],
], workers, 'This consumer group has no active workers.');

/** @param {Lease[]} leases */
const leaseTable = (leases) => table('Shards, by highest lag', [
  ['Shard', (one) => one.shard_id],
  ['State', (one) => one.state.toLowerCase().replace('_', ' ')],
  ['Worker', (one) => one.worker_id],
  ['Lag', (one) => duration(one.millis_behind), true],
  ['Checkpoint', (one) => one.checkpoint?.sequence_number ||
                          (one.checkpoint?.kind ?? '')],
], leases, 'No shards.');

/** @param {object} request */
async function describe(request) {
  const leases = [];
  const workers = [];  // The first page has them.
  for await (const page of pagesOf('ConsumerGroups/DescribeConsumerGroup',
                                   request)) {
    workers.push(...page.workers);
    leases.push(...page.leases);
  }
  /** @param {Lease} one */
  const lag = (one) => Number(one.millis_behind ?? -1);
  return {workers, leases: leases.sort((a, b) => lag(b) - lag(a))};
}

/**
 * @param {string} stream
 * @param {string} group
 * @returns {View}
 */
export function groupView(stream, group) {
  const past = make('div');
  const members = make('div');
  return {
    title: group,
    element: make('div', {},
      make('h2', {}, `Consumer group ${group}`),
      make('p', {}, 'Stream: ', make('a', {
        href: `#/stream/${encodeURIComponent(stream)}`}, stream)),
      past, members),
    async refresh() {
      const {workers, leases} =
        await describe({stream_name: stream, group_name: group});
      show(members, workerTable(workers), leaseTable(leases));
      const history = await historyOf(stream);
      const {title, draw} = curvesOf(history);
      const values = history.consumer_groups[group];
      show(past, table('Lag', [
        ['Measure', () => 'Highest lag of any shard'],
        ['Now', () => duration(values?.at(-1)), true],
        [title, () => draw(values, (ms) => `${duration(ms)} behind`)],
      ], [history]));
    },
  };
}
