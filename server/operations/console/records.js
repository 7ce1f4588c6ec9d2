// What records hold: JSON and text are shown as such, aggregated records of
// Kinesis's producer library as the records in them.

const MAGIC = [0xf3, 0x89, 0x9a, 0xc2];
const DIGEST_BYTES = 16;
const SHOWN_MAX = 4096;

/** @param {string} base64 */
const bytesOf = (base64) =>
  Uint8Array.from(atob(base64), (char) => char.charCodeAt(0));

// The fields of a protobuf message: [number, bytes or integer].
/**
 * @param {Uint8Array} bytes
 * @returns {Generator<[number, number|Uint8Array]>}
 */
function* fields(bytes) {
  let at = 0;
  const integer = () => {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      if (at >= bytes.length) throw new RangeError('cut short');
      const byte = bytes[at++];
      value += (byte & 127) * scale;
      if (byte < 128) return value;
    }
  };
  while (at < bytes.length) {
    const tag = integer();
    const wire = tag & 7;
    if (wire === 0) {
      yield [tag >> 3, integer()];
    } else if (wire === 2) {
      const size = integer();
      if (at + size > bytes.length) throw new RangeError('cut short');
      yield [tag >> 3, bytes.subarray(at, at += size)];
    } else {
      throw new RangeError('of another kind');
    }
  }
}

/**
 * @param {Uint8Array} bytes
 * @returns {UserRecord[]}
 */
function members(bytes) {
  /** @type {string[]} */
  const keys = [];
  const records = [];
  for (const [field, value] of fields(bytes)) {
    if (typeof value === 'number') continue;
    if (field === 1) keys.push(new TextDecoder().decode(value));
    if (field === 3) records.push(Object.fromEntries(fields(value)));
  }
  return records.map(({1: key = 0, 3: data}) => ({
    key: typeof key === 'number' ? keys[key] ?? '' : '',
    bytes: data instanceof Uint8Array ? data : new Uint8Array(),
  }));
}

// One or more of {key, bytes} for a record of GetRecords.
/**
 * @param {StoredRecord} record
 * @returns {UserRecord[]}
 */
export function unpack(record) {
  const bytes = bytesOf(record.data);
  const whole = [{key: record.partition_key, bytes}];
  if (!MAGIC.every((byte, i) => bytes[i] === byte)) return whole;
  try {
    return members(bytes.subarray(MAGIC.length, -DIGEST_BYTES));
  } catch {
    return whole;
  }
}

/** @param {Uint8Array} bytes */
export function textOf(bytes) {
  let text;
  try {
    text = new TextDecoder('utf-8', {fatal: true}).decode(bytes);
  } catch {
    const shown = Array.from(bytes.subarray(0, 64),
                             (byte) => byte.toString(16).padStart(2, '0'));
    return `${bytes.length} bytes: ${shown.join(' ')}`;
  }
  try {
    text = JSON.stringify(JSON.parse(text), null, 2);
  } catch {
    // Any other text.
  }
  return text.length > SHOWN_MAX ? `${text.slice(0, SHOWN_MAX)}…` : text;
}
