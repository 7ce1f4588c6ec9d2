// The records of a stream: looked into, and put.
import {call, listAll, signedIn} from '/api.js';
import {counted, make, table, time} from '/dom.js';
import {textOf, unpack} from '/records.js';

const PAGE = 100;
const RECENT_MS = 300000;
const KEYS_SHOWN = 5;

/** @param {UserRecord[]} records */
function busiestKeys(records) {
  const times = new Map();
  for (const {key} of records) times.set(key, (times.get(key) ?? 0) + 1);
  const keys = [...times].sort((a, b) => b[1] - a[1]).slice(0, KEYS_SHOWN);
  return make('p', {class: 'quiet'}, 'Most frequent keys on this page: ',
              keys.map(([key, n]) => `${key || '(none)'} ×${n}`).join(', '));
}

/** @param {(UserRecord & {at: string, number: string})[]} records */
const recordTable = (records) => table(counted(records.length, 'record'), [
  ['Arrived', (one) => time(one.at)],
  ['Partition key', (one) => one.key],
  ['Data', (one) => make('pre', {}, textOf(one.bytes))],
  ['Sequence number', (one) => make('code', {}, one.number)],
], records, 'No records at this position.');

// As GetShardIterator wants it.
/**
 * @param {string} from
 * @param {string} moment
 */
function startOf(from, moment) {
  /** @param {number} ms */
  const at = (ms) => ({shard_iterator_type: 'AT_TIMESTAMP',
                       timestamp: new Date(ms).toISOString()});
  switch (from) {
    case 'RECENT': return at(Date.now() - RECENT_MS);
    case 'TIME': return at(new Date(moment).getTime());
    default: return {shard_iterator_type: 'TRIM_HORIZON'};
  }
}

/** @param {string} stream */
export function readPanel(stream) {
  const shard = make('select', {name: 'shard'});
  const moment = make('input', {type: 'datetime-local', name: 'time', step: 1});
  const when = make('label', {hidden: true}, 'Time', moment);
  const from = make('select', {name: 'from', onchange() {
    when.hidden = from.value !== 'TIME';
    moment.required = !when.hidden;
  }}, make('option', {value: 'RECENT'}, 'Five minutes ago'),
      make('option', {value: 'TRIM_HORIZON'}, 'The oldest record'),
      make('option', {value: 'TIME'}, 'A specific time'));
  const found = make('div', {'aria-live': 'polite'});
  const more = make('button', {type: 'button', hidden: true, onclick: next},
                    'Next records');
  let iterator = '';
  async function next() {
    const page = await call('Records/GetRecords',
                            {shard_iterator: iterator, limit: PAGE});
    const records = page.records.flatMap((record) =>
      unpack(record).map((member) => ({
        ...member, at: record.approximate_arrival_timestamp,
        number: record.sequence_number})));
    iterator = page.next_shard_iterator;
    more.hidden = !iterator;
    found.replaceChildren(recordTable(records));
    if (records.length > 0) found.prepend(busiestKeys(records));
  }
  /** @param {Event} event */
  async function read(event) {
    event.preventDefault();
    const begun = await call('Records/GetShardIterator', {
      stream_name: stream, shard_id: shard.value,
      ...startOf(from.value, moment.value)});
    iterator = begun.shard_iterator;
    await next();
  }
  /** @type {number|null} */
  let open = null;
  return {
    element: make('div', {}, make('form', {class: 'row', onsubmit: read},
      make('label', {}, 'Shard', shard), make('label', {}, 'From', from), when,
      make('button', {class: 'primary'}, 'Read')), found, more),
    // Closed shards have records too, until they expire. `count`: of open ones.
    /** @param {number} count */
    async setShards(count) {
      if (open === count) return;
      open = count;
      const shards = await listAll('Streams/ListShards', {stream_name: stream},
                                   (page) => page.shards);
      /** @param {Shard} one */
      const isOpen = (one) => !one.sequence_number_range.ending_sequence_number;
      /** @param {Shard} one */
      const option = (one) => make('option', {value: one.shard_id},
        isOpen(one) ? one.shard_id : `${one.shard_id} (closed)`);
      const chosen = shard.value;
      shard.replaceChildren(...shards.filter(isOpen).map(option),
                            ...shards.filter((one) => !isOpen(one)).map(option));
      if (shards.some((one) => one.shard_id === chosen)) shard.value = chosen;
    },
  };
}

/** @param {string} stream */
export function putPanel(stream) {
  const key = make('input', {name: 'key', required: true, maxlength: 256});
  const data = make('textarea', {name: 'data', rows: 2, cols: 40});
  const done = make('p', {role: 'status'});
  /** @param {Event} event */
  async function put(event) {
    event.preventDefault();
    const raw = new TextEncoder().encode(data.value);
    const at = await call('Records/PutRecord', {
      stream_name: stream, partition_key: key.value,
      data: btoa(Array.from(raw, (byte) => String.fromCharCode(byte)).join('')),
    });
    done.replaceChildren(
      `Written to ${at.shard_id} with sequence number ${at.sequence_number}`);
  }
  const button = make('button', {class: 'primary'}, 'Put');
  const why = make('span', {class: 'quiet'}, 'Sign in to put records.');
  return {
    element: make('form', {class: 'row', onsubmit: put},
      make('label', {}, 'Partition key', key),
      make('label', {}, 'Data', data), button, why, done),
    allow() {
      button.disabled = !signedIn();
      why.hidden = signedIn();
    },
  };
}
