// The headers of one record, in their order.
import {fromBase64, hexOf, textOf} from '/data/bytes.js';
import {html} from '/ui/dom.js';
import {plainTable} from '/ui/table.js';
import {badge, code} from '/ui/widgets.js';

/** @param {v1.RecordHeader} header */
function valueView(header) {
  const value = fromBase64(header.value);
  if (value.length === 0) return html('span', {class: 'quiet'}, 'empty');
  const text = textOf(value);
  if (text !== null) return code(text);
  return [badge('hex'), ' ', html('code', {class: 'quiet'}, hexOf(value))];
}

/** @param {v1.RecordHeader[]} headers */
export const headersView = (headers) => headers.length > 0 &&
  html('div', {class: 'headers'}, plainTable('Headers', [
    {title: 'Header', cell: (one) => code(one.name)},
    {title: 'Value', cell: valueView},
  ], headers));
