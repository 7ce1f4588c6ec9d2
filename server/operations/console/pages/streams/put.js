// Puts one record of text.
import {textToBase64} from '/data/bytes.js';
import {call} from '/data/client.js';
import {action} from '/ui/dialog.js';

/** @param {string} text One NAME=VALUE on each line. */
const headersOf = (text) => text.split(/\r?\n/).flatMap((line, index) => {
  if (line.trim() === '') return [];
  const at = line.indexOf('=');
  if (at < 1) {
    throw new Error(`Write line ${index + 1} of the headers as NAME=VALUE.`);
  }
  return [{name: line.slice(0, at), value: textToBase64(line.slice(at + 1))}];
});

/** @param {string} stream_name */
export const putButton = (stream_name) => action('Put record', () => ({
  title: `Put a record into ${stream_name}`,
  fields: [
    {name: 'key', label: 'Partition key'},
    {name: 'data', label: 'Data', type: 'textarea', optional: true,
     hint: 'It is stored as UTF-8, exactly as you type it.'},
    {name: 'headers', label: 'Headers', type: 'textarea', optional: true,
     attributes: {rows: 2}, hint: 'Write one NAME=VALUE on each line.'},
  ],
  submit: 'Put',
  async run({key, data, headers}) {
    const put = await call('Records/PutRecord', {
      stream_name,
      partition_key: key,
      data: textToBase64(data),
      headers: headersOf(headers),
    });
    dispatchEvent(new Event('recordput'));
    return `Written to ${put.shard_id} with sequence number ` +
           `${put.sequence_number}.`;
  },
}));
