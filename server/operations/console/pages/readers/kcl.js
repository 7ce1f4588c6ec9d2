// A KCL application, as its lease table shows it.
import {Source} from '/data/source.js';
import {checkpointCell, lagSummary, lagViews} from '/pages/readers/lag.js';
import {UNKNOWN} from '/ui/format.js';
import {live, panel} from '/ui/panel.js';
import {callout, link, pageHeader, streamLink} from '/ui/widgets.js';

/** @type {Page} */
export function kclPage(signal, stream_name, name) {
  const reader = {stream_name, name, kind: 'KCL_APPLICATION'};
  const source = new Source(signal, (client) => client.call(
    'Inspection/GetReaderLag', {...reader, include_leases: true}));
  /** @type {Column<v1.LeaseLag>[]} */
  const columns = [
    {title: 'Owner', value: (one) => one.owner || UNKNOWN},
    {title: 'Checkpoint', cell: (one) => one.checkpoint === ''
      ? 'Waits for its parents' : checkpointCell(stream_name, one.checkpoint)},
  ];
  const {table, chart} = lagViews(signal, reader, columns);
  source.onValue(({leases}) => table.show(leases));
  return [
    pageHeader(name, {
      trail: [link('Consumer groups', 'groups'), streamLink(stream_name)],
    }),
    live(source, ({stream_is_uncertain}) => stream_is_uncertain && callout(
      'The lease table does not name its stream, and fits other streams ' +
      'too. Its first checkpoint will usually settle that.', 'warn')),
    lagSummary(
      signal, reader, {kind: 'KCL application', workers: 'Lease owners'}),
    chart,
    panel('Shards', source, table.element),
  ];
}
