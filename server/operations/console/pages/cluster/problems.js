// The cluster's current problems, by the rules of `trireme cluster status`. It
// also warns of certificates and backups as early as the alerts do.
import {hasStatus} from '/data/client.js';
import {Source} from '/data/source.js';
import {html, update} from '/ui/dom.js';
import {bytes, count, counted, duration} from '/ui/format.js';
import {callout, link} from '/ui/widgets.js';

const REPLICA_LAG_MAX = 100_000;
const CLOCK_OFFSET_MAX_MS = 30_000;
export const CERTIFICATE_WARNING_MS = 14 * 86_400_000;
const BACKUP_AGE_MAX_MS = 26 * 3_600_000;

/** @typedef {{tone: 'bad'|'warn', text: string}} Problem */

/** @type {(text: string) => Problem} */
const bad = (text) => ({tone: 'bad', text});
/** @type {(text: string) => Problem} */
const warn = (text) => ({tone: 'warn', text});

/**
 * The highest number of entries by which a node's replicas lag.
 * @param {v1.GetClusterStatusResponse} status
 * @param {v1.NodeStatus} node
 */
export function replicaLag({groups}, {node_id, health}) {
  if (health === 'UNREACHABLE') return undefined;
  return Math.max(0, ...groups
    .filter(({leader}) => leader !== 0 && leader !== node_id)
    .flatMap((group) => group.replicas.filter((one) => one.node_id === node_id)
      .map((one) => Number(group.commit_index) - Number(one.match_index))));
}

/**
 * @param {v1.GetClusterStatusResponse} status
 * @param {v1.NodeStatus} node
 * @returns {Generator<Problem>}
 */
function* problemsOfNode(status, node) {
  const name = `Node ${node.node_id} in ${node.zone}`;
  if (node.health === 'UNREACHABLE') {
    yield bad(`${name} is unreachable.`);
    return;
  }
  if (node.health !== 'HEALTHY') yield warn(`${name} is catching up.`);
  if (node.disk_full) {
    yield bad(`${name} has only ${bytes(node.disk_free_bytes)} of free disk ` +
              'space, and cannot lead groups.');
  }
  if (Number(node.locked_secret_count) > 0) {
    yield bad(`${name} lacks the master key of ` +
              `${counted(node.locked_secret_count, 'access key')}.`);
  }
  const lag = replicaLag(status, node) ?? 0;
  if (lag > REPLICA_LAG_MAX) {
    yield warn(`${name} is ${count(lag)} entries behind a leader.`);
  }
  const offset = Number(node.clock_offset_ms ?? 0);
  if (Math.abs(offset) > CLOCK_OFFSET_MAX_MS) {
    yield warn(`${name} has a clock that is ${duration(Math.abs(offset))} ` +
               `${offset > 0 ? 'ahead of' : 'behind'} the cluster's time. ` +
               'Check NTP on all nodes.');
  }
  for (const peer of node.unreachable_peers) {
    const other = status.nodes.find((one) => one.node_id === peer.node_id);
    if (other?.health === 'UNREACHABLE') continue;
    yield bad(`${name} cannot reach node ${peer.node_id}: ${peer.why}`);
  }
  for (const certificate of node.certificates) {
    const left = Number(certificate.expires_ms) - Date.now();
    const which = `${name} has a certificate, ${certificate.name}, that`;
    if (left <= 0) yield bad(`${which} has expired.`);
    else if (left < CERTIFICATE_WARNING_MS) {
      yield warn(`${which} expires in ${duration(left)}.`);
    }
  }
}

/**
 * The worst come first.
 * @param {v1.GetClusterStatusResponse} status
 */
export function problemsOf(status) {
  const problems =
    status.nodes.flatMap((node) => [...problemsOfNode(status, node)]);
  const leaderless = status.groups.filter((group) => group.leader === 0);
  if (leaderless.length > 0) {
    const groups = counted(status.groups.length, 'replication group');
    problems.unshift(bad(
      `Writes and reads are failing: there is no leader for ` +
      `${leaderless.length} of ${groups}. An election needs a quorum.`));
  }
  if (status.lets_strangers_in) {
    problems.push(warn(
      'Authentication is disabled, and other machines can reach this node.'));
  }
  const backupAge = Date.now() - Number(status.last_backup?.finished_ms);
  if (backupAge > BACKUP_AGE_MAX_MS) {
    problems.push(warn(`The last backup is ${duration(backupAge)} old.`));
  }
  return problems.sort((a, b) => a.tone.localeCompare(b.tone));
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
