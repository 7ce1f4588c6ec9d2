// The nodes, side by side in their zones.
import {html} from '/ui/dom.js';
import {bytes, count, duration, UNKNOWN} from '/ui/format.js';
import {badge, code, facts, meter, statusBadge} from '/ui/widgets.js';

/**
 * The highest number of entries by which a node's replicas lag.
 * @param {v1.GetClusterStatusResponse} status
 * @param {v1.NodeStatus} node
 */
function replicaLag({groups}, {node_id, health}) {
  if (health === 'UNREACHABLE') return undefined;
  return Math.max(0, ...groups
    .filter(({leader}) => leader !== 0 && leader !== node_id)
    .flatMap((group) => group.replicas.filter((one) => one.node_id === node_id)
      .map((one) => Number(group.commit_index) - Number(one.match_index))));
}

/**
 * @param {v1.NodeStatus} node
 * @param {boolean} isUp
 * @returns {[string, string][]}
 */
function tierFacts({tier}, isUp) {
  if (!tier) return [];
  const lag = isUp ? tier.upload_lag_ms : undefined;
  return [
    ['In the tier', isUp ? bytes(tier.stored_bytes) : UNKNOWN],
    ['Upload lag', lag === undefined ? UNKNOWN : duration(lag)],
  ];
}

/**
 * @param {v1.GetClusterStatusResponse} status
 * @param {v1.NodeStatus} node
 */
function nodeCard(status, node) {
  const used = Number(node.disk_used_bytes);
  const free = Number(node.disk_free_bytes);
  const isUp = node.health !== 'UNREACHABLE';
  return html('section', {class: 'node', 'aria-label': `Node ${node.node_id}`},
    html('h4', {}, `Node ${node.node_id}`, statusBadge(node.health),
      node.drained && badge('Drained', 'warn'),
      status.cells.length > 1 && badge(`Cell ${node.cell}`)),
    facts([
      ['Address', code(node.address)],
      ['Version', node.version],
      ['Uptime', isUp ? duration(node.uptime_ms) : UNKNOWN],
      ['Groups led', isUp ? count(node.groups_led) : UNKNOWN],
      ['Replica lag', count(replicaLag(status, node))],
      ['Disk', used + free === 0
        ? UNKNOWN : meter(used / (used + free), node.disk_full)],
      ['Used, free', `${bytes(used)}, ${bytes(free)}`],
      ...tierFacts(node, isUp),
    ]));
}

/** @param {v1.GetClusterStatusResponse} status */
export function zonesView(status) {
  const zones = [...new Set(status.nodes.map((node) => node.zone))].sort();
  return html('div', {class: 'zones'}, zones.map((zone) => html('div', {},
    html('h3', {}, zone),
    status.nodes.filter((node) => node.zone === zone)
      .map((node) => nodeCard(status, node)))));
}
