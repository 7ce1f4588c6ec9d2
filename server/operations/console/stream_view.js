// One stream: its shards as they share the hash range, what is written where,
// who reads it and how far behind, and the records themselves.
import {call, historyOf, loadsOf} from '/api.js';
import {curvesOf} from '/curves.js';
import {bytes, count, counted, draw, make, show, table, time} from '/dom.js';
import {readersOf} from '/readers_panel.js';
import {putPanel, readPanel} from '/records_panel.js';

/** @param {Loads} loads */
function rangePicture(loads) {
  const busiest = Math.max(1, ...loads.shards.map((one) => one.bytes_per_second));
  /** @param {number} place */
  const x = (place) => place * 1000;
  return draw('svg', {viewBox: '0 0 1000 74', role: 'img', 'aria-label':
      `${loads.shards.length} open shards over the hash range; the table ` +
      'below has their rates'},
    loads.shards.map((shard) => draw('g', {},
      draw('rect', {class: 'shard', x: x(shard.from), y: 4, height: 44,
                    width: Math.max(1, x(shard.to - shard.from)),
                    'fill-opacity':
                      0.08 + 0.8 * (shard.bytes_per_second / busiest)}),
      draw('title', {}, `${shard.shard_id}: ` +
                        `${bytes(shard.bytes_per_second)}/s`))),
    loads.shards.flatMap((shard) => shard.samples).map((place) =>
      draw('line', {class: 'sample', x1: x(place), x2: x(place), y1: 50,
                    y2: 60})),
    draw('text', {x: 0, y: 72}, '0'),
    draw('text', {x: 1000, y: 72, 'text-anchor': 'end'}, '2¹²⁸'));
}

// How much of what is written to a shard has one and the same key, by samples.
const SAMPLES_MIN = 10;
/** @param {{samples: number[]}} shard */
function hottestKey({samples}) {
  if (samples.length < SAMPLES_MIN) return '–';
  const times = new Map();
  for (const place of samples) times.set(place, (times.get(place) ?? 0) + 1);
  const share = Math.max(...times.values()) / samples.length;
  return `${Math.round(share * 100)} %`;
}

/** @param {Loads} loads */
function shardTable(loads) {
  const seconds = Math.round(loads.seconds);
  return table(seconds === 0 ? 'Measuring…'
                             : `Write throughput over the last ${seconds} s`, [
    ['Shard', (one) => one.shard_id],
    ['Share of hash range', (one) => `${((one.to - one.from) * 100).toFixed(1)} %`,
     true],
    ['Records/s', (one) => count(one.records_per_second.toFixed(1)), true],
    ['Bytes/s', (one) => bytes(one.bytes_per_second), true],
    ['Share of hottest key', hottestKey, true],
  ], loads.shards, 'No open shards.');
}

/** @param {StreamHistory} history */
function writtenTable(history) {
  const {title, draw} = curvesOf(history);
  /** @type {[string, Series, Format][]} */
  const rows = [['Records/s', history.records_per_second, count],
                ['Bytes/s', history.bytes_per_second, bytes]];
  return table('Write throughput of all shards', [
    ['Metric', ([name]) => name],
    ['Now', ([, values, tell]) => tell(values.at(-1) ?? 0), true],
    [title, ([, values, tell]) => draw(values, tell)],
  ], rows);
}

/** @param {ScalingDecision[]} decisions */
const decisionTable = (decisions) => table('Autoscaling decisions', [
  ['Time', (one) => time(one.decided_at)],
  ['Action', (one) => one.action],
  ['Reason', (one) => one.reason],
], decisions, 'No scaling decisions yet.');

/**
 * @param {string} name
 * @returns {View}
 */
export function streamView(name) {
  const facts = make('p', {class: 'quiet'});
  const shards = make('div');
  const readers = make('div');
  const scaling = make('div');
  const records = readPanel(name);
  const put = putPanel(name);
  const request = {stream_name: name};
  return {
    title: name,
    element: make('div', {},
      make('h2', {}, `Stream ${name}`), facts,
      make('h2', {}, 'Shards'), shards,
      make('h2', {}, 'Readers'), readers,
      make('h2', {}, 'Records'), records.element,
      make('h2', {}, 'Put a record'), put.element,
      make('h2', {}, 'Scaling'), scaling),
    async refresh() {
      put.allow();
      const [{stream_description_summary: about}, loads, history] =
        await Promise.all([call('Streams/DescribeStreamSummary', request),
                           loadsOf(name), historyOf(name)]);
      facts.textContent = [
        about.stream_status, about.stream_mode_details?.stream_mode,
        counted(about.open_shard_count, 'open shard'),
        `retention ${about.retention_period_hours} h`,
        about.encryption_type === 'KMS' ? 'encrypted' : 'not encrypted',
      ].join(' · ');
      show(shards, rangePicture(loads), shardTable(loads),
           writtenTable(history));
      await records.setShards(about.open_shard_count);
      show(readers, ...await readersOf(about, history));
      const {scaling_decisions: decisions} =
        await call('Streams/ListScalingDecisions', request);
      show(scaling, decisionTable(decisions));
    },
  };
}
