// The dialogs for a stream's retention period, its size limit, and trimming.
import {call} from '/data/client.js';
import {between, timeField, timestampOf} from '/ui/form.js';
import {bytes, hoursMinutesSeconds, period} from '/ui/format.js';

/** @import {Summary} from '/pages/streams/stream.js' */

const MIB = 2 ** 20;

/**
 * Uses the operations of Kinesis whenever they accept the period, because a
 * policy that was written for AWS allows only those.
 * @param {v1.StreamDescriptionSummary} about
 * @param {number} period_seconds
 */
function setPeriod({stream_name, retention}, period_seconds) {
  const hours = period_seconds / 3600;
  if (hours < 24 || !Number.isInteger(hours)) {
    return call('Streams/UpdateStreamRetention', {stream_name, period_seconds});
  }
  return call(period_seconds < retention.period_seconds
    ? 'Streams/DecreaseStreamRetentionPeriod'
    : 'Streams/IncreaseStreamRetentionPeriod',
  {stream_name, retention_period_hours: hours});
}

/**
 * @param {v1.StreamDescriptionSummary} about
 * @param {Summary} summary
 * @returns {DialogOptions}
 */
export function retentionDialog(about, summary) {
  const current = hoursMinutesSeconds(about.retention.period_seconds);
  return {
    title: 'Change the retention',
    text: 'A shorter retention removes older records immediately and for good.',
    fields: [
      {name: 'hours', label: 'Hours', value: current[0], ...between(0, 8760),
       hint: 'The total can be from one minute to 8,760 hours, which is a year.'},
      {name: 'minutes', label: 'Minutes', value: current[1], ...between(0, 59)},
      {name: 'seconds', label: 'Seconds', value: current[2], ...between(0, 59)},
    ],
    submit: 'Save',
    async run({hours, minutes, seconds}) {
      const total = 3600 * Number(hours) + 60 * Number(minutes) + Number(seconds);
      await setPeriod(about, total);
      summary.refresh();
      return `The retention of ${about.stream_name} is now ${period(total)}.`;
    },
  };
}

/** @param {v1.StreamRetention} retention */
export function sizeLimitText({size_limit_bytes, when_full}) {
  if (Number(size_limit_bytes) === 0) return 'None';
  return `${bytes(size_limit_bytes)}, then ` +
    (when_full === 'REJECT_PUTS' ? 'reject puts' : 'drop the oldest records');
}

/**
 * @param {v1.StreamDescriptionSummary} about
 * @param {Summary} summary
 * @returns {DialogOptions}
 */
export const sizeLimitDialog = ({stream_name, retention}, summary) => ({
  title: 'Change the size limit',
  text: 'The limit applies to the size of the records before compression. ' +
        'Records that it drops cannot be restored.',
  fields: [
    {name: 'mib', label: 'Limit in MiB', type: 'number',
     value: Number(retention.size_limit_bytes) / MIB,
     attributes: {min: 0, step: 'any'}, hint: 'At least 1, or 0 for no limit.'},
    {name: 'when_full', label: 'At the limit', value: retention.when_full,
     options: [['DROP_OLDEST', 'Drop the oldest records'],
               ['REJECT_PUTS', 'Reject puts']]},
  ],
  submit: 'Save',
  async run({mib, when_full}) {
    await call('Streams/UpdateStreamRetention', {
      stream_name, when_full, size_limit_bytes: Math.ceil(Number(mib) * MIB),
    });
    summary.refresh();
    return `Changed the size limit of ${stream_name}.`;
  },
});

/**
 * @param {string} stream_name
 * @param {Summary} summary
 * @returns {DialogOptions}
 */
export const trimDialog = (stream_name, summary) => ({
  title: `Trim ${stream_name}`,
  text: 'This removes records even if no consumer has read them. It cannot be ' +
        'undone.',
  fields: [
    {name: 'before', label: 'Remove the records that arrived before',
     options: [['time', 'A time'], ['now', "Now, by this computer's clock"]]},
    {...timeField('time', 'Local time ' +
                  `(${Intl.DateTimeFormat().resolvedOptions().timeZone})`),
     hint: 'Only for "A time".'},
  ],
  confirm: stream_name,
  submit: 'Trim',
  danger: true,
  async run({before, time}) {
    if (time && before === 'now') {
      throw new Error('You entered a time. Choose "A time", or clear it.');
    }
    const {trimmed_before} = await call('Streams/TrimStream', {
      stream_name,
      before: before === 'now' ? new Date().toISOString() : timestampOf(time),
    });
    summary.refresh();
    return `Trimmed ${stream_name} before ${trimmed_before} (UTC).`;
  },
});
