// Keys and values may be binary, so they are held as byte strings: one character for each byte.

export const fromWire = encoded => atob(encoded.replaceAll('-', '+').replaceAll('_', '/'));
export const toWire = bytes => btoa(bytes).replaceAll('+', '-').replaceAll('/', '_');
export const toArray = bytes => Uint8Array.from(bytes, byte => byte.charCodeAt(0));
export const hex = byte => byte.charCodeAt(0).toString(16).padStart(2, '0');
export const fromText = text =>
  Array.from(new TextEncoder().encode(text), byte => String.fromCharCode(byte)).join('');
export const decodeText = (bytes = '') => new TextDecoder('utf-8', {ignoreBOM: true}).decode(toArray(bytes));

/** Returns null for binary data. Keeps a byte order mark. */
export function toText(bytes) {
  if (/[\x00-\x08\x0e-\x1f]/.test(bytes)) {
    return null;
  }
  try {
    return new TextDecoder('utf-8', {fatal: true, ignoreBOM: true}).decode(toArray(bytes));
  } catch {
    return null;
  }
}

/** Characters that are invisible, look like a space, or reorder their neighbors. */
const HIDDEN = /(?![ \n\t])[\p{Cc}\p{Cf}\p{Cs}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]/gu;

/** Combining marks count too, if the text looks the same as its composed form. */
function replaceHidden(text, escape) {
  const visible = text.replace(HIDDEN, escape);
  return visible === visible.normalize() ? visible : visible.replace(/\p{M}/gu, escape);
}

/** Text with hidden characters as `\uNNNN`, so that JSON keeps its meaning. */
export const reveal = text => replaceHidden(text,
  hidden => hidden.replace(/./gs, unit => `\\u${hex(unit).padStart(4, '0')}`));

/** A key for display. Binary and hidden characters become `\xNN`, as does a backslash before `xNN`. */
export function label(bytes) {
  const escape = part => part.replace(/./gs, byte => `\\x${hex(byte)}`);
  const plain = bytes.replace(/\\(?=x[\da-f]{2})|[\n\t]|^ | $/g, escape);
  return toText(bytes) === null ? plain.replace(/[^ -~]/g, escape)
    : replaceHidden(toText(plain), hidden => escape(fromText(hidden)));
}
