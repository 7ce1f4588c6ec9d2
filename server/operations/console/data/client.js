// Calls the node's public JSON API with the user's own key.
import {credentials} from '/data/session.js';

// About what the headers of a request and its response add.
const OVERHEAD_BYTES = 600;
const KEEPALIVE_BYTES_MAX = 4096;

export class ApiError extends Error {
  /**
   * @param {number} status The HTTP status, or 0 if there was no response.
   * @param {string} message
   */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** @type {(error: unknown, ...statuses: number[]) => boolean} */
export const hasStatus = (error, ...statuses) =>
  error instanceof ApiError && statuses.includes(error.status);

/** @param {string} body */
function messageIn(body) {
  try {
    return JSON.parse(body).message ?? body;
  } catch {
    return body;
  }
}

export class Client {
  /** The traffic of its calls so far. */
  bytes = 0;

  /**
   * @param {AbortSignal} [signal]
   * @param {string|null} authorization
   */
  constructor(signal, authorization = credentials()) {
    this.signal = signal;
    this.authorization = authorization;
  }

  /**
   * @param {string} path
   * @param {string} [body] With a body, the request is a POST.
   */
  async fetch(path, body) {
    const {authorization, signal} = this;
    let response;
    let text;
    try {
      response = await fetch(path, {
        method: body === undefined ? 'GET' : 'POST',
        headers: authorization === null ? {} : {authorization},
        credentials: 'omit',  // The browser must not ask for a password itself.
        body,
        signal,
        // A small change goes on even if the tab closes.
        keepalive: !signal && (body?.length ?? 0) < KEEPALIVE_BYTES_MAX,
      });
      text = await response.text();
    } catch {
      throw new ApiError(
        0, `Cannot reach ${location.host}. Check that the node is running, ` +
           'or open the console on another node.');
    }
    this.bytes += OVERHEAD_BYTES + (body?.length ?? 0) + text.length;
    if (!response.ok) throw new ApiError(response.status, messageIn(text));
    return JSON.parse(text);
  }

  /**
   * @template {keyof v1.Responses} Method
   * @param {Method} method
   * @param {object} request
   * @returns {Promise<v1.Responses[Method]>}
   */
  call(method, request = {}) {
    return this.fetch(`/api/trireme.v1.${method}`, JSON.stringify(request));
  }

  /**
   * Follows `next_token`, and returns all pages.
   * @template {'Streams/ListShards'|'Streams/ListStreams'|'Schemas/ListSchemas'|
   *            'ConsumerGroups/DescribeConsumerGroup'} Method
   * @param {Method} method
   * @param {object} first
   * @param {object} later The fields that go with a token.
   */
  async pages(method, first, later = first) {
    const pages = [await this.call(method, first)];
    for (let next_token; (next_token = pages.at(-1)?.next_token);) {
      pages.push(await this.call(method, {...later, next_token}));
    }
    return pages;
  }
}

/**
 * For a change, which must go on even if the user leaves the page.
 * @template {keyof v1.Responses} Method
 * @param {Method} method
 * @param {object} request
 */
export const call = (method, request) => new Client().call(method, request);
