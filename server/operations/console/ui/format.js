// Numbers, sizes and times as text. An unknown value is a dash.

/** @typedef {number|string|undefined} Numeric */

export const UNKNOWN = '–';

/** @param {Numeric} value */
export const numberOf = (value) =>
  value === undefined || Number.isNaN(Number(value)) ? undefined
                                                     : Number(value);

/** @type {(format: Format) => (value: Numeric) => string} */
const orUnknown = (format) => (value) => {
  const number = numberOf(value);
  return number === undefined ? UNKNOWN : format(number);
};

export const count = orUnknown((value) => value.toLocaleString(
  'en', {maximumFractionDigits: value < 100 ? 1 : 0}));

/** @type {(value: number|string, noun: string) => string} */
export const counted = (value, noun) =>
  `${count(value)} ${noun}${Number(value) === 1 ? '' : 's'}`;

export const bytes = orUnknown((value) => {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let unit = 0;
  for (; value >= 1024 && unit < units.length - 1; ++unit) value /= 1024;
  return `${value.toFixed(unit === 0 || value >= 100 ? 0 : 1)} ${units[unit]}`;
});

export const byteRate = orUnknown((value) => `${bytes(value)}/s`);

export const percent = orUnknown((share) =>
  `${(100 * share).toFixed(share >= 0.1 ? 0 : share >= 0.001 ? 1 : 2)} %`);

export const duration = orUnknown((ms) => {
  const seconds = ms / 1000;
  if (seconds < 1) return `${Math.round(ms)} ms`;
  if (seconds < 120) return `${seconds.toFixed(seconds < 10 ? 1 : 0)} s`;
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`;
  if (seconds < 172800) return `${Math.round(seconds / 3600)} h`;
  return `${Math.round(seconds / 86400)} days`;
});

/** @param {number} seconds */
export const hoursMinutesSeconds = (seconds) =>
  [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60];

/** Formats seconds without rounding, such as "1 h 30 min". */
export const period = orUnknown((seconds) =>
  seconds > 86400 && seconds % 86400 === 0
    ? `${seconds / 86400} days`
    : hoursMinutesSeconds(seconds).flatMap((part, i) =>
      part > 0 ? `${part} ${['h', 'min', 's'][i]}` : []).join(' '));

/**
 * The local time in ISO form, without a zone.
 * @param {Date} date
 */
export const localIso = (date) =>
  new Date(date.getTime() - date.getTimezoneOffset() * 60000)
    .toISOString().slice(0, -1);

/** @param {string|number|undefined} when An ISO time, or Unix milliseconds. */
export const preciseTime = (when) =>
  when === undefined ? UNKNOWN : localIso(new Date(when)).replace('T', ' ');

/** @param {string|number|undefined} when */
export const time = (when) => preciseTime(when).slice(0, 19);

/** @param {string} name An enum value, such as CATCHING_UP. */
export const words = (name) =>
  name.charAt(0) + name.slice(1).toLowerCase().replaceAll('_', ' ');
