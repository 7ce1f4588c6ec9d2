// The console of a node: what the address says is shown, and shown anew every
// two seconds while somebody looks.
import {call, signedIn, signIn, signOut} from '/api.js';
import {clusterView} from '/cluster_view.js';
import {counted, find} from '/dom.js';
import {groupView} from '/group_view.js';
import {streamView} from '/stream_view.js';

const PERIOD_MS = 2000;

const main = find('#main', HTMLElement);
const trouble = find('#trouble', HTMLElement);
const health = find('#health', HTMLElement);
const button = find('#sign-in', HTMLButtonElement);
const dialog = find('#sign-in-dialog', HTMLDialogElement);
/** @type {View} */
let view;

/** @param {Error|null} error */
function tell(error) {
  trouble.hidden = error === null;
  const message = error?.message ?? '';
  if (trouble.textContent !== message) trouble.textContent = message;
}

/** @param {ClusterStatus} status */
function showHealth(status) {
  const ill = status.nodes.filter((node) => node.health !== 'HEALTHY');
  const text = ill.length === 0
    ? `${counted(status.nodes.length, 'node')} healthy, ` +
      counted(status.stream_count, 'stream')
    : ill.map((node) => `node ${node.node_id} in ${node.zone} is ` +
                        node.health.toLowerCase().replace('_', ' ')).join(', ');
  if (health.textContent !== text) health.textContent = text;
  health.className = ill.length === 0 ? 'good' : 'bad';
}

async function refresh() {
  const shown = view;
  try {
    const asked = call('Cluster/GetClusterStatus');
    await Promise.all([asked.then(showHealth), shown.refresh(asked)]);
    if (shown === view) tell(null);
  } catch (error) {
    if (shown === view) tell(/** @type {Error} */ (error));
  }
}

/**
 * @param {string} address
 * @returns {View}
 */
function viewOf(address) {
  const [, stream, name, group, of_it] =
    address.split('/').map(decodeURIComponent);
  if (stream !== 'stream') return clusterView();
  return group === 'group' ? groupView(name, of_it) : streamView(name);
}

function open() {
  view = viewOf(location.hash);
  document.title = `${view.title} · Trireme`;
  main.replaceChildren(view.element);
  main.focus();
  refresh();
}

function showIdentity() {
  button.textContent = signedIn() ? 'Sign out' : 'Sign in';
}

button.addEventListener('click', () => {
  if (!signedIn()) {
    dialog.returnValue = '';
    return dialog.showModal();
  }
  signOut();
  showIdentity();
  refresh();
});
find('#sign-in-cancel', HTMLButtonElement)
    .addEventListener('click', () => dialog.close('cancel'));
dialog.addEventListener('close', async () => {
  if (dialog.returnValue === 'ok') {
    signIn(find('[name=key-id]', HTMLInputElement).value,
           find('[name=secret]', HTMLInputElement).value);
    await call('Access/GetCallerIdentity').catch((error) => {
      signOut();
      tell(error);
    });
  }
  find('#sign-in-dialog form', HTMLFormElement).reset();
  showIdentity();
  refresh();
});
addEventListener('unhandledrejection', (event) => tell(event.reason));
addEventListener('hashchange', open);
setInterval(() => document.hidden || refresh(), PERIOD_MS);
showIdentity();
open();
