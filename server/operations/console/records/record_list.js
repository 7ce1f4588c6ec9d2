// The results of a search. Each row opens to show the whole record.
import {dataView, excerpt} from '/records/data_view.js';
import {download} from '/records/download.js';
import {headersView} from '/records/headers_view.js';
import {wholeRecord} from '/records/search.js';
import {recordHref} from '/ui/address.js';
import {html, replace} from '/ui/dom.js';
import {bytes, counted, preciseTime} from '/ui/format.js';
import {errorCallout} from '/ui/panel.js';
import {badge, callout, code, facts, link, note} from '/ui/widgets.js';

const TAIL_ROWS_MAX = 500;

/**
 * @param {string} stream
 * @param {v1.FoundRecord} record
 */
function details(stream, record) {
  const {sequence_number, sub_sequence_number: member, schema_name} = record;
  /** @type {[string, Child][]} */
  const items = [
    ['Partition key', code(record.partition_key)],
    ['Shard', record.shard_id],
    ['Size', counted(record.data_bytes, 'byte')],
    ['Sequence number', code(sequence_number)],
  ];
  if (member !== undefined) items.push(['Sub-sequence number', String(member)]);
  if (schema_name) {
    items.push(['Schema', link(
      `${schema_name}, version ${record.schema_version}`, 'schema',
      record.registry_name, schema_name, String(record.schema_version))]);
  }
  const suffix = member === undefined ? '' : `-${member}`;
  return [
    facts(items),
    headersView(record.headers),
    record.decode_error &&
      callout(`Cannot decode the record: ${record.decode_error}.`, 'warn'),
    dataView(`${stream}-${sequence_number}${suffix}`, record,
             html('a', {href: recordHref(stream, record)}, 'Link')),
  ];
}

export class RecordList {
  /** @type {v1.FoundRecord[]} In the order shown. */
  records = [];
  #rows = html('div');

  /** @param {string} stream */
  constructor(stream) {
    this.stream = stream;
    this.element = html('div', {class: 'records', hidden: true},
      html('div', {class: 'record-header', 'aria-hidden': 'true'},
        ['Arrival', 'Shard', 'Key', 'Data', 'Size']
          .map((title) => html('span', {}, title))),
      this.#rows);
  }

  /**
   * @param {v1.FoundRecord[]} records
   * @param {(record: v1.FoundRecord) => boolean} isOpen
   */
  append(records, isOpen) {
    this.records.push(...records);
    this.#rows.append(...records.map((one) => this.#row(one, isOpen(one))));
    this.element.hidden = this.records.length === 0;
  }

  /**
   * For a live tail, which shows the newest on top.
   * @param {v1.FoundRecord[]} records Oldest first.
   */
  prepend(records) {
    for (const record of records) {
      this.records.unshift(record);
      this.#rows.prepend(this.#row(record, false));
    }
    for (; this.records.length > TAIL_ROWS_MAX; this.records.pop()) {
      this.#rows.lastElementChild?.remove();
    }
    this.element.hidden = this.records.length === 0;
  }

  /** Saves the rows as JSON Lines, with the bytes that were put in Base64. */
  async export() {
    const lines = [];
    for (const shown of [...this.records]) {
      const record = await wholeRecord(this.stream, shown);
      lines.push(JSON.stringify({
        ShardId: record.shard_id,
        SequenceNumber: record.sequence_number,
        SubSequenceNumber: record.sub_sequence_number,
        ApproximateArrivalTimestamp: record.approximate_arrival_timestamp,
        PartitionKey: record.partition_key,
        Data: record.data,
        Headers: record.headers.length === 0 ? undefined
          : record.headers.map(({name, value}) => ({Name: name, Value: value})),
      }), '\n');
    }
    download(`${this.stream}.jsonl`, lines);
  }

  /**
   * @param {v1.FoundRecord} record
   * @param {boolean} open
   */
  #row(record, open) {
    const body = html('div', {class: 'record-body'}, note('Loading…'));
    let isLoaded = false;
    const ontoggle = async () => {
      if (isLoaded || !row.open) return;
      try {
        const whole = await wholeRecord(this.stream, record);
        replace(body, details(this.stream, whole));
        isLoaded = true;
      } catch (error) {
        replace(body, errorCallout(/** @type {Error} */ (error)));
      }
    };
    const arrival = record.approximate_arrival_timestamp;
    const row = html('details', {class: 'record', open, ontoggle},
      html('summary', {},
        html('time', {datetime: arrival, title: arrival}, preciseTime(arrival)),
        html('span', {}, record.shard_id.replace(/^shardId-0*(?=\d)/, '')),
        html('span', {class: 'record-key'}, code(record.partition_key)),
        html('span', {class: 'record-data'},
          record.encodings.map((name) => badge(name)),
          record.decode_error && badge('not decoded', 'warn'),
          excerpt(record.decoded ?? record.data)),
        html('span', {class: 'quiet'}, bytes(record.data_bytes))),
      body);
    return row;
  }
}
