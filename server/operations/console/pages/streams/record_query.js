// The form of a search, and how it maps to the address and to a request.
import {textToBase64} from '/data/bytes.js';
import {html} from '/ui/dom.js';
import {
  fieldOf, form, submitButton, timeField, timestampOf, valuesOf,
} from '/ui/form.js';
import {localIso} from '/ui/format.js';

/** @typedef {Record<string, string|undefined>} RecordQuery */

const DEFAULTS = {from: 'newest', bound: '1000000'};
const FIELDS_OF_START = {
  time: ['after', 'before'], sequence: ['sequence'], member: ['sequence'],
  bound: ['newest', 'oldest', 'after', 'before', 'sequence'],
};

/** @param {string|undefined} iso */
function localTime(iso) {
  const date = new Date(iso ?? Math.floor(Date.now() / 1000 - 300) * 1000);
  return Number.isNaN(date.getTime()) ? '' : localIso(date);
}

/**
 * @param {RecordQuery} saved
 * @returns {Field[]}
 */
function fieldsFor(saved) {
  /** @type {(name: string, label: string, placeholder?: string) => Field} */
  const text = (name, label, placeholder) =>
    ({name, label, value: saved[name], optional: true,
      attributes: {placeholder}});
  return [
    {name: 'from', label: 'Start', value: saved.from, options: [
      ['newest', 'Newest first'], ['oldest', 'Oldest first'],
      ['after', 'After a time'], ['before', 'Before a time'],
      ['sequence', 'At a sequence number'], ['live', 'Live tail']]},
    timeField('time', 'Local time', localTime(saved.time)),
    text('sequence', 'Sequence number'),
    text('member', 'Sub-sequence number'),
    text('shard', 'Shard', 'All'),
    text('key', 'Partition key', 'Any'),
    text('text', 'Contains text'),
    text('field', 'JSON field', 'order.status'),
    text('value', 'Field value', 'Any'),
    text('header', 'Header'),
    text('header_value', 'Header value', 'Any'),
    {name: 'bound', label: 'Scan at most', value: saved.bound ?? DEFAULTS.bound,
     options: [['10000', '10,000 records'], ['100000', '100,000 records'],
               ['1000000', '1 million records'],
               ['100000000', '100 million records']]},
  ];
}

/**
 * @param {RecordQuery} saved
 * @param {(query: RecordQuery) => void} onSearch It gets no default values.
 */
export function queryForm(saved, onSearch) {
  const fields = html('div', {class: 'query', onchange: showRelevant},
                      fieldsFor(saved).map(fieldOf));
  const element = form(fields, submitButton('Search'), async (values) => {
    const query = Object.fromEntries(Object.entries(values).filter(
      ([name, value]) => value !== Reflect.get(DEFAULTS, name) &&
        Reflect.get(FIELDS_OF_START, name)?.includes(values.from) !== false));
    if (query.value && !query.field.trim()) {
      throw new Error('Enter the JSON field that must have this value.');
    }
    if (query.header_value && !query.header) {
      throw new Error('Enter the header that must have this value.');
    }
    if ('time' in query) query.time = timestampOf(query.time);
    onSearch(query);
  });
  function showRelevant() {
    const {from} = valuesOf(element);
    for (const [name, starts] of Object.entries(FIELDS_OF_START)) {
      fields.querySelector(`[data-field=${name}]`)
        ?.toggleAttribute('hidden', !starts.includes(from));
    }
  }
  showRelevant();
  element.className = 'query-form';
  return element;
}

/** @param {RecordQuery} query */
export const boundOf = (query) => Number(query.bound) || Number(DEFAULTS.bound);

/**
 * @param {string} stream_name
 * @param {RecordQuery} query
 */
export function requestOf(stream_name, query) {
  const {from = DEFAULTS.from, key} = query;
  const isAtNumber = from === 'sequence';
  return {
    stream_name,
    newest_first: from === 'newest' || from === 'before',
    now: from === 'live' || undefined,
    timestamp: FIELDS_OF_START.time.includes(from) ? query.time : undefined,
    sequence_number: isAtNumber ? query.sequence?.trim() ?? '' : undefined,
    sub_sequence_number: (isAtNumber && query.member?.trim()) || undefined,
    shard_id: query.shard?.trim(),
    partition_key: key,
    key_shards_only: Boolean(key) && !query.shard && !query.everywhere,
    text: query.text,
    json_field: query.field?.trim(),
    json_value: query.value || undefined,
    header_name: query.header,
    header_value:
      query.header_value ? textToBase64(query.header_value) : undefined,
  };
}
