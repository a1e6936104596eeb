// Sends requests to the node that served the page.

const TIMEOUT_MILLIS = 30_000;

// Leaves out any credentials in the page's URL, which fetch would reject.
const base = `${location.origin}${location.pathname}ui/`;

const failure = (message, status) => Object.assign(new Error(message), {status});
const inDoubt = (message, {method}) =>
  method ? `${message} The change may or may not have been applied.` : message;

/**
 * Pending while the browser asks for a password, and false if the user has declined. Nothing is
 * sent in either case, because the node counts each use of an old password as a guess.
 */
let authenticated = Promise.resolve(true);

/** Only a request without the console's header makes the browser ask for a password. */
export function authenticate() {
  authenticated = fetch(`${base}members`).then(response => response.status !== 401, () => true);
}

async function send(path, parameters, {timeout = TIMEOUT_MILLIS, ...options}) {
  try {
    const response = await fetch(`${base}${path}?${new URLSearchParams(parameters)}`,
      {...options, headers: {'X-Dengine-Console': '1'}, signal: AbortSignal.timeout(timeout)});
    return {response, text: await response.text()};
  } catch {
    throw failure(inDoubt('The node did not respond.', options));
  }
}

/** An error has the node's message, and the HTTP `status` if there was a response. */
async function request(path, parameters, options = {}, isRepeated = false) {
  const attempt = authenticated;
  if (!await attempt) {
    throw failure('The node needs your name and password.', 401);
  }
  const {response, text} = await send(path, parameters, options);
  if (response.status === 401 && !isRepeated) {
    if (attempt === authenticated) { // Otherwise another request has asked already.
      authenticate();
    }
    return request(path, parameters, options, true);
  }
  if (!response.ok) {
    throw failure(explain(response, text.trim(), options), response.status);
  }
  return parse(text);
}

/** A proxy may respond with a page of HTML instead of a message, even after the node has acted. */
function explain({status, statusText, headers}, text, options) {
  const isMessage = text && !headers.get('Content-Type')?.startsWith('text/html');
  const message = isMessage ? text : `HTTP ${status} ${statusText}`.trim();
  const sentence = message[0].toUpperCase() + message.slice(1).replace(/\.?$/, '.');
  const isRejection = status < 500 || (status === 503 && isMessage);
  return isRejection ? sentence : inDoubt(sentence, options);
}

/** An integer that JavaScript would round becomes a string. */
const parse = json => JSON.parse(json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g,
  token => /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token)) ? `"${token}"` : token));

export const get = (path, parameters, options) => request(path, parameters, options);

/** Asks again for a password that the user has declined, because a dialog covers the banner. */
export async function post(path, parameters, body) {
  if (!await authenticated) {
    authenticate();
  }
  return request(path, parameters, {method: 'POST', body});
}

/** Whether the same request may succeed later, without a change by the user. */
export const isTransient = ({status}) => !status || status >= 500 || [401, 429].includes(status);
