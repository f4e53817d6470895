// Helpers for all parts of the page: they create elements, call the gateway and format values.
'use strict';

const ID_BYTES_MAX = 128; // The longest id of an order.
const WINDOW = 4;         // Concurrent requests about many orders. A browser has only six connections.
const PROGRESS_MS = 250;  // The pause between two displays of their progress.
const RATE_RETRY_MS = [1000, 1000, 2000, 4000]; // The backoff at the gateway's rate limit.

const $ = (selector) => document.querySelector(selector);

/* Creates an element. Strings become text, never markup. */
function element(tag, properties, ...children) {
  const created = document.createElement(tag);
  for (const [name, value] of Object.entries(properties || {})) {
    if (name in created && typeof value !== 'string') created[name] = value;
    else created.setAttribute(name === 'className' ? 'class' : name, value);
  }
  created.append(...children.filter((child) => child !== null && child !== undefined && child !== false));
  return created;
}

/* JavaScript does not distinguish 2.0 from 2, but the cluster does. This maps each list or map that has such numbers
 * to their JSON, by key. */
const wholeFloats = new WeakMap();

/* A reviver for JSON.parse() that keeps integers beyond 2^53 exact, and fills `wholeFloats`. */
function parseExact(key, value, context) {
  if (typeof value !== 'number' || !context) return value;
  if (/^-?\d+$/.test(context.source)) return Number.isSafeInteger(value) ? value : BigInt(context.source);
  if (Number.isInteger(value)) wholeFloats.set(this, (wholeFloats.get(this) || new Map()).set(key, context.source));
  return value;
}

class Problem extends Error {
  constructor(status, body) {
    super(body.detail || 'The gateway does not respond.');
    Object.assign(this, { status, body });
  }
}

async function sendRequest(path, options) {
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

const sleep = (ms) => new Promise((resolve) => { setTimeout(resolve, ms); });

/* Statuses 401 and 429 mean that nothing was executed, so the request is safe to retry, with a renewed session or later. */
function callGateway(path, options, retries = 0) {
  return sendRequest(path, options).catch((error) => (error.status === 429 && error.body.applied === false && retries < RATE_RETRY_MS.length
    ? sleep(RATE_RETRY_MS[retries]).then(() => callGateway(path, options, retries + 1))
    : renewAndRepeat(error, () => sendRequest(path, options))));
}

/* Calls `action` for each item, WINDOW at a time, while `isWanted()`. After an error, it awaits the running calls and throws. */
async function forEachInWindow(items, action, isWanted) {
  const errors = [];
  let next = 0;
  await Promise.all(Array.from({ length: WINDOW }, async () => {
    while (next < items.length && errors.length === 0 && isWanted()) await action(items[next++]).catch((error) => errors.push(error));
  }));
  if (errors.length > 0) throw errors[0];
}

/* Returns pairs of a key and its items, largest group first. */
function groupBy(items, keyOf) {
  const groups = new Map(items.map((item) => [keyOf(item), []]));
  for (const item of items) groups.get(keyOf(item)).push(item);
  return [...groups].sort(([, a], [, b]) => b.length - a.length);
}

const number = (value) => value.toLocaleString('en');
const count = (value, one) => `${number(value)} ${one}${value === 1 ? '' : 's'}`;
const path = (...parts) => parts.map(encodeURIComponent).join('/');

const isNumber = (value) => typeof value === 'number' || typeof value === 'bigint';
const isMap = (value) => value !== null && typeof value === 'object' && !Array.isArray(value);

/* A replacer for JSON.stringify() that reverses parseExact(). */
function printExact(key, value) {
  const source = typeof value === 'bigint' ? String(value) : wholeFloats.get(this)?.get(key);
  return source ? JSON.rawJSON(source) : value;
}

/* Returns the JSON of `holder[key]`. */
const jsonOf = (holder, key) => JSON.stringify(printExact.call(holder, key, holder[key]), printExact);
const formatValue = (value) => (typeof value === 'string' ? value : JSON.stringify(value, printExact));

const attributeOf = (outline, name) => outline?.attributes.find((attribute) => attribute.name === name);
const typeOf = (outline, name) => attributeOf(outline, name)?.type;
const ownValue = (map, key) => (Object.hasOwn(map, key) ? map[key] : null);

/* Formats a value for people: the counts {"mug": 2} become `2 mug`, ["a", "b"] becomes `a, b`, and {"city": "Leeds"}
 * becomes `city: Leeds`. `type` is the type of the attribute, if it is known. */
function describeValue(value, type) {
  if (type === 'timestamp' && isNumber(value)) return new Date(Number(value) / 1000).toLocaleString();
  const parts = value !== null && typeof value === 'object' ? Object.entries(value) : [];
  if (parts.length === 0) return value !== null && typeof value === 'object' ? '(empty)' : formatValue(value);
  if (Array.isArray(value) && value.every(isMap)) return value.map((item) => describeValue(item)).join('; ');
  if (parts.some(([, part]) => part !== null && typeof part === 'object')) return formatValue(value);
  if (Array.isArray(value)) return value.map(String).join(', ');
  return parts.map(([name, part]) => (type === 'counts' ? `${part} ${name}` : `${name}: ${part}`)).join(', ');
}

function formatDuration(seconds) {
  const [unit, name] = seconds < 60 ? [1, 's'] : seconds < 3600 ? [60, 'min'] : seconds < 86400 ? [3600, 'h'] : [86400, 'd'];
  return `${Math.floor(seconds / unit)} ${name}`;
}

/* Formats the time since or until a date. With `plain`, returns only the duration, without "in" or "ago". */
function formatAge(date, plain) {
  const ago = (Date.now() - date) / 1000;
  const text = formatDuration(Math.abs(ago));
  return plain ? text : ago < -1 ? `in ${text}` : ago < 1 ? 'now' : `${text} ago`;
}

function timeElement(us, plain) {
  const date = new Date(us / 1000);
  return element('time', { dateTime: date.toISOString(), title: date.toLocaleString(), 'aria-live': 'off', ...(plain && { 'data-plain': '' }) },
    formatAge(date, plain));
}

/* Updates all relative times on the page. */
function refreshAges() {
  for (const time of document.querySelectorAll('time')) {
    const text = formatAge(new Date(time.dateTime), 'plain' in time.dataset);
    if (text !== time.textContent) time.firstChild.data = text; // A new text node would restyle a long list.
  }
}

/* Returns a function that calls `action` after a pause, unless the page is hidden by then. Further calls during the
 * pause have no effect. */
function throttle(action, pauseMs) {
  let waiting = false;
  return () => {
    if (waiting) return;
    waiting = true;
    setTimeout(async () => {
      waiting = false;
      if (!document.hidden) await action().catch(showError);
    }, pauseMs);
  };
}

/* Lets the user save text as a file. */
function saveFile(name, type, text) {
  const url = URL.createObjectURL(new Blob([text], { type }));
  element('a', { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60000); // The browser still reads the URL after the click.
}

/* Shows the dialog, or replaces its content. Returns its form. */
function showDialog(title, ...content) {
  const dialog = $('#ask');
  const form = dialog.querySelector('form');
  form.replaceChildren(element('h2', { id: 'ask-title', className: 'whole' }, title), ...content);
  form.onsubmit = null;
  if (dialog.open) form.querySelector('button').focus(); else dialog.showModal();
  return form;
}

const problemElement = () => element('p', { className: 'say bad whole', role: 'alert', hidden: true });

function showProblem(problem, text) {
  Object.assign(problem, { hidden: false, textContent: text });
  problem.scrollIntoView({ block: 'nearest' });
}

/* Returns the last row of a dialog. */
const closeButtons = (...others) => element('div', { className: 'buttons' },
  element('button', { type: 'button', onclick: () => $('#ask').close() }, 'Close'), ...others);

// -- Keyboard: the tab key stops once per list, arrow keys move inside it -----------------------

/* Returns the visible items of a list. Each item has a `data-key`, which identifies it when the list is drawn again. */
const itemsOf = (list) => [...list.querySelectorAll('[data-key]')].filter((one) => !one.hidden);

function setTabStop(list) {
  const items = itemsOf(list);
  const selected = '[aria-current=true], [aria-pressed=true], .chosen';
  const stop = items.find((one) => one === document.activeElement) || items.find((one) => one.matches(selected)) || items[0];
  for (const one of items) {
    one.setAttribute('tabindex', one === stop ? '0' : '-1');
    one.closest('li, tr')?.querySelector('[type=checkbox]')?.setAttribute('tabindex', one.tabIndex);
  }
}

const pageTitle = () => $('.page:not([hidden]) h1');

/* Replaces the content of a part of the page. The focus stays on the link or button that had it, or else moves
 * to the page's title. */
function replaceContent(part, ...content) {
  const nameOf = (one) => one.dataset.key || one.getAttribute('href') || one.textContent || one.ariaLabel;
  const focus = part.contains(document.activeElement) && document.activeElement;
  const alike = () => [...part.querySelectorAll('a, button, input, [data-key]')].filter((one) => nameOf(one) === name);
  const name = focus && nameOf(focus);
  const place = focus && alike().indexOf(focus);
  part.replaceChildren(...content.filter(Boolean));
  if (focus) (alike()[place] ?? pageTitle())?.focus({ preventScroll: true });
}

function replaceItems(list, ...content) {
  replaceContent(list, ...content);
  setTabStop(list);
}

function useArrowKeys(list) {
  const steps = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1, Home: -Infinity, End: Infinity };
  list.addEventListener('keydown', (event) => {
    const items = itemsOf(list);
    const place = items.indexOf(document.activeElement);
    if (place < 0 || !(event.key in steps) || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    items[Math.min(items.length - 1, Math.max(0, place + steps[event.key]))].focus();
    setTabStop(list);
  });
}
