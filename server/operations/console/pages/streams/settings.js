// The settings and the tags of a stream, and its deletion.
import {call} from '/data/client.js';
import {Source} from '/data/source.js';
import {
  retentionDialog, sizeLimitDialog, sizeLimitText, trimDialog,
} from '/pages/streams/retention.js';
import {go} from '/ui/address.js';
import {action} from '/ui/dialog.js';
import {bytes, period, time} from '/ui/format.js';
import {card, panel} from '/ui/panel.js';
import {tableOf} from '/ui/table.js';
import {code, facts, note, statusBadge} from '/ui/widgets.js';

/** @import {Summary, Tab} from '/pages/streams/stream.js' */

/**
 * @param {v1.StreamDescriptionSummary} about
 * @param {Summary} summary
 * @returns {DialogOptions}
 */
const modeDialog = ({stream_name, stream_mode_details}, summary) => ({
  title: 'Change the capacity mode',
  text: 'An on-demand stream splits and merges its shards automatically.',
  fields: [{
    name: 'mode', label: 'Capacity mode', value: stream_mode_details.stream_mode,
    options: [['PROVISIONED', 'Provisioned'], ['ON_DEMAND', 'On-demand']]}],
  submit: 'Save',
  async run({mode}) {
    await call('Streams/UpdateStreamMode',
               {stream_name, stream_mode_details: {stream_mode: mode}});
    summary.refresh();
    return `Changed the capacity mode of ${stream_name}.`;
  },
});

/**
 * @param {string} stream_name
 * @returns {DialogOptions}
 */
const deleteDialog = (stream_name) => ({
  title: `Delete ${stream_name}`,
  text: 'This deletes the stream with all of its records and consumer groups. ' +
        'It cannot be undone.',
  fields: [{name: 'consumers', type: 'checkbox',
            label: 'Also delete its registered consumers'}],
  confirm: stream_name,
  submit: 'Delete',
  danger: true,
  async run({consumers}) {
    await call('Streams/DeleteStream',
               {stream_name, enforce_consumer_deletion: Boolean(consumers)});
    go('streams');
    return `Deleting stream ${stream_name}.`;
  },
});

/**
 * @param {AbortSignal} signal
 * @param {string} stream_name
 */
function tagsPanel(signal, stream_name) {
  const source = new Source(signal, (client) =>
    client.call('Streams/ListTagsForStream', {stream_name}), 15_000);
  /** @param {v1.Tag} tag */
  const remove = ({key}) => action('Remove', () => ({
    title: 'Remove a tag',
    text: ['Policies that depend on ', code(key), ' will no longer match.'],
    submit: 'Remove',
    danger: true,
    async run() {
      await call('Streams/RemoveTagsFromStream', {stream_name, tag_keys: [key]});
      await source.refresh();
    },
  }));
  const add = action('Add tag', () => ({
    title: 'Add or change a tag',
    fields: [{name: 'key', label: 'Key'},
             {name: 'value', label: 'Value', optional: true}],
    submit: 'Save',
    async run({key, value}) {
      await call('Streams/AddTagsToStream', {stream_name, tags: {[key]: value}});
      await source.refresh();
    },
  }));
  return panel('Tags', source, tableOf(source, (all) => all.tags, {
    id: 'tags', label: 'Tags', empty: 'The stream has no tags.', sort: 'Key',
    columns: [
      {title: 'Key', value: (tag) => tag.key},
      {title: 'Value', value: (tag) => tag.value},
      {title: 'Actions', cell: remove},
    ],
  }).element, add);
}

/** @type {Tab} */
export const settingsTab = (signal, name, summary) => [
  panel('Settings', summary, (about) => facts([
    ['Status', statusBadge(about.stream_status)],
    ['Retention', [period(about.retention.period_seconds), action(
      'Change', () => retentionDialog(about, summary),
      {'aria-label': 'Change the retention'})]],
    ['Size limit', [sizeLimitText(about.retention), action(
      'Change', () => sizeLimitDialog(about, summary),
      {'aria-label': 'Change the size limit'})]],
    ['Size', bytes(about.size_bytes)],
    ['On disk', bytes(about.disk_bytes)],
    ['Capacity mode', [
      about.stream_mode_details.stream_mode === 'ON_DEMAND'
        ? 'On-demand' : 'Provisioned',
      action('Change', () => modeDialog(about, summary),
             {'aria-label': 'Change the capacity mode'})]],
    ['Largest record', bytes(about.max_record_size_in_kib * 1024)],
    ['Encryption', about.encryption_type === 'KMS' ? code(about.key_id) : 'Off'],
    ['Created', time(about.stream_creation_timestamp)],
    ['ARN', code(about.stream_arn)],
  ])),
  tagsPanel(signal, name),
  card('Trim the stream', note('Remove old records before they expire.'),
       action('Trim', () => trimDialog(name, summary), {class: 'danger'})),
  card('Delete the stream', note('Delete its queues and channels first.'),
       action('Delete stream', () => deleteDialog(name), {class: 'danger'})),
];
