// Shows, restores and deletes dead letters. Showing one receives it, which
// hides it from other receivers until it is released or its timeout ends.
import {call} from '/data/client.js';
import {dataView, excerpt} from '/records/data_view.js';
import {headersView} from '/records/headers_view.js';
import {recordHref} from '/ui/address.js';
import {action, changeButton, showDialog} from '/ui/dialog.js';
import {html, update} from '/ui/dom.js';
import {count, counted, time} from '/ui/format.js';
import {notify} from '/ui/notices.js';
import {card} from '/ui/panel.js';
import {plainTable} from '/ui/table.js';
import {button, code, note} from '/ui/widgets.js';

const HOLD_SECONDS = 120;
const BATCH_RECORDS = 10;

class DeadLetters {
  /** @type {v1.QueueRecord[]} Those that this page has received. */
  held = [];

  /** @param {string} queue */
  constructor(queue) {
    this.queue = queue;
  }

  async receive() {
    const {records} = await call('Queues/ReceiveDeadLetterQueueRecords', {
      queue: this.queue, visibility_timeout_seconds: HOLD_SECONDS,
    });
    const numbers = new Set(records.map((one) => one.sequence_number));
    this.held = [
      ...this.held.filter((one) => !numbers.has(one.sequence_number)),
      ...records,
    ];
    return records;
  }

  /**
   * @param {'Queues/RestoreDeadLetterQueueRecords'|
   *         'Queues/AcknowledgeDeadLetterQueueRecords'|
   *         'Queues/UpdateDeadLetterQueueRecordsVisibility'} method
   * @param {v1.QueueRecord[]} records
   */
  async #send(method, records) {
    // All calls start immediately, because the page may be closing.
    const calls = [];
    for (let at = 0; at < records.length; at += BATCH_RECORDS) {
      const batch = records.slice(at, at + BATCH_RECORDS);
      calls.push(call(method, {
        queue: this.queue,
        receipt_handles: batch.map((one) => one.receipt_handle),
      }));
    }
    const failed = (await Promise.all(calls)).flatMap((one) => one.failed);
    this.held = this.held.filter((one) => !records.includes(one));
    return failed;
  }

  /**
   * @param {'Queues/RestoreDeadLetterQueueRecords'|
   *         'Queues/AcknowledgeDeadLetterQueueRecords'} method
   * @param {v1.QueueRecord[]} records
   */
  async settle(method, records) {
    const failed = await this.#send(method, records);
    if (failed.length === 0) return;
    throw new Error(`${counted(failed.length, 'dead letter')} must be ` +
                    `received again: ${failed[0].error_message}`);
  }

  /** Those whose timeout has ended fail, and are released already. */
  release() {
    return this.#send('Queues/UpdateDeadLetterQueueRecordsVisibility',
                      this.held);
  }

  /**
   * The limit ends it even if the restored records die again immediately.
   * @param {number} limit
   * @param {(restored: number) => boolean} goesOn
   */
  async restoreAll(limit, goesOn) {
    await this.release();
    let restored = 0;
    while (restored < limit && goesOn(restored)) {
      const records = await this.receive();
      if (records.length === 0) break;
      await this.settle('Queues/RestoreDeadLetterQueueRecords', records);
      restored += records.length;
    }
    return restored;
  }
}

/**
 * @param {number} restored
 * @param {number} total
 */
function reportRestored(restored, total) {
  if (restored >= total) return `Restored ${counted(restored, 'dead letter')}.`;
  notify(`Restored only ${count(restored)} of ${counted(total, 'dead letter')}. ` +
         'If you did not cancel, another receiver has the rest. Try again ' +
         'when its visibility timeout has ended.', 'warn');
  return '';
}

/**
 * @param {string} stream
 * @param {v1.QueueRecord} record
 */
const showRecord = (stream, record) => showDialog('Dead letter', (close) => [
  headersView(record.headers),
  dataView(record.sequence_number, record, html(
    'a', {href: recordHref(stream, record)}, 'Decode it in the stream')),
  html('div', {class: 'actions'}, button('Close', close)),
]);

/**
 * @param {AbortSignal} signal
 * @param {string} queue
 * @param {import('/data/source.js').Source<v1.DescribeQueueResponse>} source
 */
export function deadLettersPanel(signal, queue, source) {
  const letters = new DeadLetters(queue);
  const place = html('div');
  /** @param {Promise<string>} work */
  const show = (work) => work.finally(() => {
    draw();
    source.refresh();
  });
  /** @param {v1.QueueRecord} record */
  const actions = (record) => html('div', {class: 'row-actions'},
    button('View', () =>
      showRecord(source.value?.queue.stream_name ?? '', record)),
    button('Restore', async () => notify(await show(
      letters.settle('Queues/RestoreDeadLetterQueueRecords', [record])
        .then(() => 'Restored 1 dead letter.')))),
    action('Delete', () => ({
      title: 'Delete a dead letter',
      text: 'The queue will not deliver it again. It stays in the stream.',
      submit: 'Delete',
      danger: true,
      run: () => show(
        letters.settle('Queues/AcknowledgeDeadLetterQueueRecords', [record])
          .then(() => 'Deleted 1 dead letter.')),
    })));
  const draw = () => update(place, letters.held.length === 0
    ? note('Receive dead letters to see them, ten at a time. They are then ' +
           'hidden from other receivers for up to two minutes.')
    : plainTable('Dead letters', [
      {title: 'Arrival', value: (one) => time(one.approximate_arrival_timestamp)},
      {title: 'Key', cell: (one) =>
        html('span', {class: 'clipped'}, code(one.partition_key))},
      {title: 'Data', cell: (one) =>
        html('span', {class: 'clipped wide'}, excerpt(one.data))},
      {title: 'Actions', cell: actions},
    ], letters.held));
  const receive = changeButton('Receive', async () => {
    if ((await letters.receive()).length === 0) {
      notify('No further dead letters are available.');
    }
    draw();
  });
  const restoreAll = action('Restore all', () => {
    const total = Number(source.value?.backlog?.dead_letter_records ?? 0);
    const progress = html('span', {role: 'status'});
    return {
      title: 'Restore all dead letters',
      text: [`The queue will deliver ${counted(total, 'record')} again. `,
             progress],
      submit: 'Restore',
      run: () => show(letters.restoreAll(total, (restored) => {
        update(progress, `${count(restored)} restored…`);
        return progress.isConnected;  // Closing the dialog cancels it.
      }).then((restored) => reportRestored(restored, total))),
    };
  });
  // If this fails, their visibility timeout releases them.
  const release = () => letters.release().catch(() => {});
  signal.addEventListener('abort', release);
  addEventListener('pagehide', release, {signal});
  draw();
  return card('Dead letters', place, [receive, restoreAll]);
}
