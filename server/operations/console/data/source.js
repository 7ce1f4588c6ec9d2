// A Source loads one piece of data again and again while its page is visible.
// Each source fails by itself, so one denied call never empties a page.
import {Client, hasStatus} from '/data/client.js';

// A large response is loaded less often, so that an idle tab stays quiet.
const BYTES_PER_SECOND = 1800;
const RETRY_MS = 3000;

/**
 * Resolves after `ms`, but not while the tab is hidden.
 * @param {number} ms
 */
export async function pause(ms) {
  await new Promise((resolve) => setTimeout(resolve, ms));
  if (!document.hidden) return;
  await new Promise((resolve) => document.addEventListener(
    'visibilitychange', resolve, {once: true}));
}

/** @template Value */
export class Source {
  /** @type {Value|undefined} The last one that was loaded. */
  value;
  /** @type {Error|undefined} Set until a load succeeds. */
  error;
  loadedAt = 0;
  waitMs = 0;

  /** @type {(() => void)[]} */
  #listeners = [];
  #turn = 0;

  /**
   * @param {AbortSignal} signal
   * @param {(client: Client) => Promise<Value>} load
   * @param {number} periodMs With Infinity, only refresh() loads it again.
   */
  constructor(signal, load, periodMs = 5000) {
    this.signal = signal;
    this.load = load;
    this.periodMs = periodMs;
    // The page first finishes its own set-up, which `load` may use.
    queueMicrotask(() => this.#turn > 0 || this.refresh());
  }

  /**
   * Calls `listener` now if there is a result, and after each load.
   * @param {() => void} listener
   */
  watch(listener) {
    this.#listeners.push(listener);
    if (this.value !== undefined || this.error !== undefined) listener();
  }

  /** @param {(value: Value) => void} listener */
  onValue(listener) {
    this.watch(() => this.value === undefined || listener(this.value));
  }

  async refresh() {
    const turn = ++this.#turn;
    const isCurrent = () => turn === this.#turn && !this.signal.aborted;
    const client = new Client(this.signal);
    try {
      const value = await this.load(client);
      if (!isCurrent()) return;
      this.value = value;
      this.error = undefined;
      this.loadedAt = Date.now();
      this.waitMs =
        Math.max(this.periodMs, 1000 * client.bytes / BYTES_PER_SECOND);
    } catch (error) {
      if (!isCurrent()) return;
      this.error = /** @type {Error} */ (error);
      if (hasStatus(error, 401, 403, 404)) this.value = undefined;
      // Repeating a denied call would only fill the audit log.
      this.waitMs = hasStatus(error, 401, 403) ? Infinity : RETRY_MS;
      // Polling faster than usual would use up the rate that programs need.
      if (hasStatus(error, 429) && this.periodMs < Infinity) {
        this.waitMs = Math.max(this.periodMs, RETRY_MS);
      }
    }
    if (this.waitMs < Infinity) {
      pause(this.waitMs).then(() => isCurrent() ? this.refresh() : undefined);
    }
    for (const listener of this.#listeners) listener();
  }
}

/**
 * What the user may describe, of one stream or of all.
 * @param {AbortSignal} signal
 * @param {'streams'|'readers'|'queues'|'channels'} kind
 * @param {string} stream_name
 */
export const accessible = (signal, kind, stream_name = '') =>
  new Source(signal, (client) => client.call(
    'Inspection/ListAccessibleResources',
    {stream_name, [`include_${kind}`]: true}));

/**
 * Loads details for the rows that a table shows, whenever those change.
 * @template Value
 * @extends {Source<Value>}
 */
export class VisibleSource extends Source {
  /** @type {string[]} */
  ids = [];

  /**
   * @param {AbortSignal} signal
   * @param {(client: Client, ids: string[]) => Promise<Value>} load
   * @param {number} [periodMs]
   */
  constructor(signal, load, periodMs) {
    super(signal, (client) => load(client, this.ids), periodMs);
  }

  /** @param {string[]} ids */
  show(ids) {
    const sorted = [...ids].sort();
    if (sorted.join() === this.ids.join()) return;
    this.ids = sorted;
    if (!hasStatus(this.error, 401, 403)) this.refresh();
  }
}
