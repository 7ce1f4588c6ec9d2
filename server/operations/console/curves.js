// Curves of what the nodes have measured of a stream.
import {draw, make} from '/dom.js';

const SPAN_MIN = 60;  // Values: a node that has just started has few.
const HEIGHT = 30;

// Values over time, the newest on the right; null: not known. `tell` says one in
// words.
/**
 * @param {Series} values
 * @param {number} span
 * @param {Format} tell
 */
function curve(values, span, tell) {
  const known = values.filter((value) => value !== null);
  if (known.length === 0) return make('span', {class: 'quiet'}, 'no data yet');
  const top = Math.max(1, ...known);
  const now = values.at(-1) ?? null;
  const label = `Up to ${tell(Math.max(...known))}, ` +
                `now ${now === null ? 'unknown' : tell(now)}`;
  let path = '';
  values.forEach((value, i) => {
    if (value === null) return;
    const x = span - values.length + i;
    const y = (HEIGHT - 1 - (value / top) * (HEIGHT - 2)).toFixed(1);
    const goes_on = i > 0 && values[i - 1] !== null;
    path += goes_on ? `L${x} ${y}` : `M${x} ${y}h.1`;
  });
  return draw('svg', {viewBox: `0 0 ${span} ${HEIGHT}`, class: 'curve',
                      preserveAspectRatio: 'none', role: 'img',
                      'aria-label': label},
              draw('title', {}, label), draw('path', {d: path}));
}

// All of a stream's cover the same time, which `title` names.
/** @param {StreamHistory} history */
export function curvesOf(history) {
  const all = [history.records_per_second, history.millis_behind,
               ...Object.values(history.consumers),
               ...Object.values(history.consumer_groups)];
  const span = Math.max(SPAN_MIN, ...all.map((values) => values.length));
  return {
    title: `Last ${Math.round(span * history.period_seconds / 60)} min`,
    /** @type {(values: Series|undefined, tell: Format) => Element} */
    draw: (values, tell) => curve(values ?? [], span, tell),
  };
}
