// Sends requests to the gateway, retries those that were not executed, and renews the session.

import { sleep } from './common.js';
import { parseExact } from './json.js';

const RATE_RETRY_MS = [1000, 1000, 2000, 4000]; // The backoff at the gateway's rate limit.

export const path = (...parts) => parts.map(encodeURIComponent).join('/');

// The gateway describes these errors for programmers, with addresses, system errors and positions in JSON.
const NO_RESPONSE = 'The cluster does not respond. Try again later, or ask an operator.';
const PLAIN_MESSAGES = new Map([
  ...['unreachable', 'timeout', 'closed', 'wrong_cluster', 'protocol'].map((code) => [code, NO_RESPONSE]),
  ['not_leader', 'The cluster has no leader at the moment. Try again shortly.'],
  ['unknown_outcome', 'The cluster has not confirmed the change, so its outcome is unknown.']]);
const UNREADABLE_INPUT = 'A value cannot be stored. Check for numbers that are too large, repeated names and unusual characters.';

export class Problem extends Error {
  constructor(status, body) {
    super(body.field === 'body' && status === 400 ? UNREADABLE_INPUT : PLAIN_MESSAGES.get(body.code) ?? (body.detail || 'The gateway does not respond.'));
    Object.assign(this, { status, body });
  }
}

export async function sendRequest(path, options) {
  let response;
  let text;
  try {
    response = await fetch(path, options);
    text = await response.text();
  } catch {
    throw new Problem(0, {});
  }
  const body = response.headers.get('content-type')?.includes('json') ? JSON.parse(text, parseExact) : text;
  if (!response.ok) throw new Problem(response.status, body);
  return body;
}

/* Statuses 401 and 429 mean that nothing was executed, so the request is safe to retry, with a renewed session or later. */
export function callGateway(path, options, retries = 0) {
  return sendRequest(path, options).catch((error) => (error.status === 429 && error.body.applied === false && retries < RATE_RETRY_MS.length
    ? sleep(RATE_RETRY_MS[retries]).then(() => callGateway(path, options, retries + 1))
    : renewAndRepeat(error, () => sendRequest(path, options))));
}

/* Every dialog has its own request id, so that repeats of a request are executed once. */
export function newRequestId() {
  return [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, '0')).join('');
}

export const changeHeaders = () => ({ 'Content-Type': 'application/json', ...(!loggedIn() && { 'Quorder-Actor': 'web page' }) });

// -- The session, whose token is in a cookie that this script cannot read -----------------------

export let login = { provider: false, session: false }; // The answer of GET /login.

const loggedIn = () => login.session;

export async function fetchLogin() {
  login = await callGateway('/login');
}

let renewal = null;     // The pending renewal, which all requests share.
let isRenewable = true; // False after a renewal has not helped, so that the page does not keep calling the provider.

export function allowRenewal() {
  isRenewable = true;
}

/* Tabs take turns, because a provider may end the session if a refresh token is used twice. Browsers offer locks only
 * with HTTPS and on loopback. */
export function changeSession(path) {
  const send = () => sendRequest(path, { method: 'POST' });
  return navigator.locks ? navigator.locks.request('quorder-session', send) : send();
}

/* Returns the result of `repeat()` if a new JWT may avoid `error`. Otherwise throws `error`. */
async function renewAndRepeat(error, repeat) {
  if (error.status !== 401 || !login.provider || !login.session || !isRenewable) throw error;
  try {
    renewal ??= changeSession('/login/renew').finally(() => { renewal = null; });
    await renewal;
    return await repeat();
  } catch (second) {
    if (second.status !== 401) throw second;
    isRenewable = false;
    throw error;
  }
}
