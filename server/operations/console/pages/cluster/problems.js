// The cluster's current problems, as the server lists them.
import {hasStatus} from '/data/client.js';
import {Source} from '/data/source.js';
import {html, update} from '/ui/dom.js';
import {callout, link} from '/ui/widgets.js';

/** @typedef {{tone: 'bad'|'warn', text: string}} Problem */

/** @type {(text: string) => Problem} */
const bad = (text) => ({tone: 'bad', text});

/**
 * The worst come first.
 * @param {v1.GetClusterStatusResponse} status
 * @returns {Problem[]}
 */
export function problemsOf({problems}) {
  return problems.items.map(({warning, message}) => ({
    tone: warning ? 'warn' : 'bad',
    text: `${message[0].toUpperCase()}${message.slice(1)}.`,
  }));
}

/**
 * One line above every page. The cluster's own page lists all problems.
 * @param {AbortSignal} signal
 */
export function problemBanner(signal) {
  const source = new Source(signal, (client) =>
    client.call('Cluster/GetClusterStatus', {without_placement: true}));
  const place = html('div');
  source.watch(() => {
    const {error, value} = source;
    const problems = error
      ? hasStatus(error, 403) ? [] : [bad(error.message)]
      : value ? problemsOf(value) : [];
    place.className = error ? '' : 'of-cluster';
    update(place, problems.length > 0 && callout([
      problems[0].text, ' ',
      !error && link(problems.length === 1
        ? 'Details' : `See all ${problems.length} problems`, 'cluster'),
    ], problems[0].tone));
  });
  return place;
}
