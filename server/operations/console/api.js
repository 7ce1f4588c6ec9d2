// The node's API in JSON, with the access key of this tab, if there is one.

const KEY = 'trireme-access-key';

export const signedIn = () => sessionStorage.getItem(KEY) !== null;
export const signOut = () => sessionStorage.removeItem(KEY);
/**
 * @param {string} id
 * @param {string} secret
 */
export function signIn(id, secret) {
  const bytes = new TextEncoder().encode(`${id}:${secret}`);
  sessionStorage.setItem(KEY, btoa(String.fromCharCode(...bytes)));
}

/** @param {Record<string, string>} more */
function headers(more) {
  const key = sessionStorage.getItem(KEY);
  return key === null ? more : {...more, authorization: `Basic ${key}`};
}

/**
 * @template {keyof Responses} Method
 * @param {Method} method
 * @param {object} request
 * @returns {Promise<Responses[Method]>}
 */
export async function call(method, request = {}) {
  const answer = await fetch(`/api/trireme.v1.${method}`, {
    method: 'POST',
    headers: headers({'content-type': 'application/json'}),
    body: JSON.stringify(request),
  });
  const message = await answer.json();
  if (!answer.ok) throw new Error(`${message.error}: ${message.message}`);
  return message;
}

/**
 * @param {string} path
 * @param {string} [stream]
 */
async function get(path, stream) {
  const query = stream === undefined
    ? '' : `?stream=${encodeURIComponent(stream)}`;
  const answer = await fetch(path + query, {headers: headers({})});
  if (!answer.ok) throw new Error(await answer.text());
  return answer.json();
}
// What is written to its shards now.
/** @type {(stream: string) => Promise<Loads>} */
export const loadsOf = (stream) => get('/loads', stream);

// The nodes measure every ten seconds, so a response is used for a while.
const ASKED_MS = 5000;
const asked = new Map();
/** @param {string} [stream] */
function measurementsOf(stream) {
  const known = asked.get(stream);
  if (known !== undefined && Date.now() - known.at < ASKED_MS) {
    return known.history;
  }
  const history = get('/history', stream);
  asked.clear();
  asked.set(stream, {history, at: Date.now()});
  history.catch(() => asked.clear());
  return history;
}
// The last hour of one stream.
/** @type {(stream: string) => Promise<StreamHistory>} */
export const historyOf = (stream) => measurementsOf(stream);
/** @type {() => Promise<NewestValues>} */
export const newestValues = () => measurementsOf();

/**
 * @template {keyof Pages} Method
 * @param {Method} method
 * @param {object} request
 * @returns {AsyncGenerator<Responses[Method]>}
 */
export async function* pagesOf(method, request) {
  for (let token = ''; ;) {
    const page = await call(method, token === '' ? request
                                                 : {...request, next_token: token});
    yield page;
    token = page.next_token;
    if (!token) return;
  }
}
// What all pages have in a field.
/**
 * @template {keyof Pages} Method
 * @template Item
 * @param {Method} method
 * @param {object} request
 * @param {(page: Responses[Method]) => Item[]} field
 */
export async function listAll(method, request, field) {
  const items = [];
  for await (const page of pagesOf(method, request)) items.push(...field(page));
  return items;
}
