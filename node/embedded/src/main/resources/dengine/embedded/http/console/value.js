// Displays a value as formatted JSON, as text, or as a hex dump.

import {fromWire, hex, toArray, toText} from './bytes.js';
import {badge, button, fill, h} from './dom.js';
import {size} from './format.js';

const MAX_HEX_BYTES = 4096;
const MAX_INDENT = 32;
const MAX_COLORED_TOKENS = 10_000;

export function isJson(text) {
  try {
    JSON.parse(text);
    return /^\s*[[{]/.test(text);
  } catch {
    return false;
  }
}

/** Indents the original tokens, because parsing would round large numbers and reorder members. */
function formatJson(text) {
  const tokens = text.match(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*}|\[\s*]|[{}[\],:]|[^\s{}[\],:]+/g);
  const colored = tokens.length <= MAX_COLORED_TOKENS;
  let depth = 0;
  const newline = step => '\n' + '  '.repeat(Math.min(depth += step, MAX_INDENT));
  const parts = tokens.map((token, i) => {
    switch (token) {
      case '{': case '[': return token + newline(1);
      case '}': case ']': return newline(-1) + token;
      case ',': return token + newline(0);
      case ':': return ': ';
      default: return colored && token.startsWith('"')
        ? h(tokens[i + 1] === ':' ? 'span.accent' : 'span.good', token) : token;
    }
  });
  return colored ? parts : parts.join('');
}

const hexDump = bytes => bytes.slice(0, MAX_HEX_BYTES).match(/.{1,16}/gs)
  .map(line => [...line].map(hex).join(' ')).join('\n');

function download(bytes, name) {
  const href = URL.createObjectURL(new Blob([toArray(bytes)], {type: 'application/octet-stream'}));
  h('a', {href, download: name}).click();
  URL.revokeObjectURL(href);
}

export function valueView(entry) {
  if (entry.value === undefined) {
    return h('p.quiet', `This value is too large to show (${size(entry.size)}). Use dengine get.`);
  }
  const bytes = fromWire(entry.value);
  const text = toText(bytes);
  const json = isJson(text);
  const content = h('pre', {tabindex: 0}, json ? formatJson(text) : new Text(text ?? hexDump(bytes)));
  const onchange = event => fill(content, event.target.checked ? new Text(text) : formatJson(text));
  return [
    h('div.bar',
      h('span.quiet', badge(json ? 'JSON' : text === null ? 'binary' : 'text'), size(entry.size),
        text === null && entry.size > MAX_HEX_BYTES && `, first ${size(MAX_HEX_BYTES)} shown`),
      json && h('label', h('input', {type: 'checkbox', onchange}), ' Raw'),
      button('Download', () => download(bytes, `value-${entry.modRevision}`))),
    content,
  ];
}
