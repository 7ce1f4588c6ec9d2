// One stream, with a tab for each aspect of it.
import {Source} from '/data/source.js';
import {groupPage} from '/pages/readers/group.js';
import {kclPage} from '/pages/readers/kcl.js';
import {readersTab} from '/pages/readers/list.js';
import {overviewTab} from '/pages/streams/overview.js';
import {putButton} from '/pages/streams/put.js';
import {recordsTab} from '/pages/streams/records.js';
import {settingsTab} from '/pages/streams/settings.js';
import {shardsTab} from '/pages/streams/shards.js';
import {link, note, pageHeader, tabs} from '/ui/widgets.js';

/**
 * @typedef {Source<v1.StreamDescriptionSummary>} Summary
 * @typedef {(signal: AbortSignal, name: string, summary: Summary) => Child} Tab
 */

/** @type {[part: string, label: string, tab: Tab][]} */
const TABS = [
  ['', 'Overview', overviewTab],
  ['records', 'Records', recordsTab],
  ['shards', 'Shards', shardsTab],
  ['consumers', 'Consumers', readersTab],
  ['settings', 'Settings', settingsTab],
];

/** @type {Page} */
export function streamPage(signal, name, current = '', reader = '') {
  if (current === 'group') return groupPage(signal, name, reader);
  if (current === 'kcl') return kclPage(signal, name, reader);
  // Measuring the size involves every cell, and only the settings show it.
  const request = {stream_name: name, include_usage: current === 'settings'};
  const summary = new Source(signal, async (client) =>
    (await client.call('Streams/DescribeStreamSummary', request))
      .stream_description_summary, 3000);
  const tab = TABS.find(([part]) => part === current)?.[2];
  return [
    pageHeader(name,
               {trail: [link('Streams', 'streams')], actions: putButton(name)}),
    tabs(['stream', name], TABS.map(([part, label]) => [part, label]), current),
    tab ? tab(signal, name, summary) : note('A stream has no such tab.'),
  ];
}
