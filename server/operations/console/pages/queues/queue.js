// One queue: its backlog, its settings and its dead letters.
import {call} from '/data/client.js';
import {Source} from '/data/source.js';
import {deadLettersPanel} from '/pages/queues/dead_letters.js';
import {deadLetterCount, waitingText} from '/pages/queues/list.js';
import {action} from '/ui/dialog.js';
import {between} from '/ui/form.js';
import {count, time} from '/ui/format.js';
import {live, panel} from '/ui/panel.js';
import {
  callout, code, facts, lag, link, pageHeader, stats, statusBadge, streamLink,
} from '/ui/widgets.js';

/**
 * @param {v1.Queue} queue
 * @param {() => unknown} onDone
 * @returns {DialogOptions}
 */
const settingsDialog = (queue, onDone) => ({
  title: `Change ${queue.queue_name}`,
  fields: [
    {name: 'timeout', label: 'Visibility timeout in seconds',
     value: queue.visibility_timeout_seconds, ...between(0, 43200)},
    {name: 'receives', label: 'Receives before a dead letter',
     value: queue.max_receive_count, ...between(0, 1000),
     hint: '0 disables dead letters.'},
  ],
  submit: 'Save',
  async run({timeout, receives}) {
    await call('Queues/UpdateQueue', {
      queue: queue.queue_arn,
      visibility_timeout_seconds: Number(timeout),
      max_receive_count: Number(receives),
    });
    onDone();
    return `Changed queue ${queue.queue_name}.`;
  },
});

/** @type {Page} */
export function queuePage(signal, name) {
  const source = new Source(signal, (client) => client.call(
    'Queues/DescribeQueue', {queue: name, include_backlog: true}), 2000);
  const change = live(source, ({queue}) =>
    action('Change', () => settingsDialog(queue, () => source.refresh())));
  return [
    pageHeader(name, {trail: [link('Queues', 'queues')]}),
    live(source, ({backlog, backlog_error}) => [
      backlog_error && callout(`The backlog is unknown: ${backlog_error}`, 'warn'),
      stats([
        ['Waiting', waitingText(backlog)],
        ['In flight', count(backlog?.in_flight_records)],
        ['Dead letters', deadLetterCount(backlog)],
        ['Missed', count(backlog?.missed_records)],
        ['Oldest record', lag(backlog?.oldest_record_age_millis)],
      ]),
    ]),
    panel('Settings', source, ({queue}) => facts([
      ['Status', statusBadge(queue.queue_status)],
      ['Stream', streamLink(queue.stream_name)],
      ['Visibility timeout', `${count(queue.visibility_timeout_seconds)} s`],
      ['Receives before a dead letter',
       queue.max_receive_count ? count(queue.max_receive_count) : 'No limit'],
      ['Created', time(queue.queue_creation_timestamp)],
      ['ARN', code(queue.queue_arn)],
    ]), change),
    deadLettersPanel(signal, name, source),
  ];
}
