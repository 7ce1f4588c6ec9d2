// Conversions between bytes, Base64 and text that alter nothing.

/** @param {string} base64 */
export function fromBase64(base64) {
  const binary = atob(base64);
  const bytes = new Uint8Array(binary.length);
  for (let i = 0; i < binary.length; ++i) bytes[i] = binary.charCodeAt(i);
  return bytes;
}

/** @param {Uint8Array} bytes */
export const toBase64 = (bytes) =>
  btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));

/** @param {string} text It is encoded as UTF-8. */
export const textToBase64 = (text) => toBase64(new TextEncoder().encode(text));

/**
 * Returns null if the bytes are not UTF-8. A byte order mark is kept.
 * @param {Uint8Array} bytes
 * @param {boolean} isCut The last character may be incomplete.
 */
export function textOf(bytes, isCut = false) {
  try {
    return new TextDecoder('utf-8', {fatal: true, ignoreBOM: true})
      .decode(bytes, {stream: isCut});
  } catch {
    return null;
  }
}

/** @param {Uint8Array} bytes */
export const hexOf = (bytes) =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ');

/**
 * Lines of an offset, 16 bytes in hexadecimal, and the same bytes in ASCII.
 * @param {Uint8Array} bytes
 */
export function hexDump(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const row = bytes.subarray(at, at + 16);
    const ascii = String.fromCharCode(...row).replace(/[^ -~]/g, '.');
    lines.push(`${at.toString(16).padStart(8, '0')}  ` +
               `${hexOf(row).padEnd(47)}  ${ascii}`);
  }
  return lines.join('\n');
}
