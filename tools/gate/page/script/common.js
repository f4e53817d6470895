// Helpers for all parts of the page: they create elements, call the gateway and format values.
'use strict';

const ID_BYTES_MAX = 128; // The longest id of an order.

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

/* A reviver for JSON.parse() that keeps integers beyond 2^53 exact. */
const parseExact = (key, value, context) =>
  typeof value === 'number' && !Number.isSafeInteger(value) && context && /^-?\d+$/.test(context.source)
    ? BigInt(context.source) : value;

class Problem extends Error {
  constructor(status, body) {
    super(body.detail || 'The gateway does not respond.');
    Object.assign(this, { status, body });
  }
}

async function callGateway(path, options) {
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

const number = (value) => value.toLocaleString('en');
const count = (value, one) => `${number(value)} ${one}${value === 1 ? '' : 's'}`;
const path = (...parts) => parts.map(encodeURIComponent).join('/');

function formatValue(value) {
  if (typeof value === 'string') return value;
  return JSON.stringify(value, (key, inner) => (typeof inner === 'bigint' ? JSON.rawJSON(String(inner)) : inner));
}

/* Formats a value for people: {"mug": 2} becomes `2 mug`, ["a", "b"] becomes `a, b`, and {"city": "Leeds"} becomes
 * `city: Leeds`. */
function describeValue(value) {
  const parts = value !== null && typeof value === 'object' ? Object.entries(value) : [];
  const isNumber = (part) => typeof part === 'number' || typeof part === 'bigint';
  if (parts.length === 0 || parts.some(([, part]) => !isNumber(part) && typeof part !== 'string')) return formatValue(value);
  if (Array.isArray(value)) return value.join(', ');
  return parts.map(([name, part]) => (parts.every(([, one]) => isNumber(one)) ? `${part} ${name}` : `${name}: ${part}`)).join(', ');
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
    if (text !== time.textContent) time.textContent = text;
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

// -- Keyboard: the tab key stops once per list, arrow keys move inside it -----------------------

/* Returns the visible items of a list. Each item has a `data-key`, which identifies it when the list is drawn again. */
const itemsOf = (list) => [...list.querySelectorAll('[data-key]')].filter((one) => !one.hidden);

function setTabStop(list) {
  const items = itemsOf(list);
  const selected = '[aria-current=true], [aria-pressed=true], [aria-selected=true], .here, .chosen';
  const stop = items.find((one) => one === document.activeElement) || items.find((one) => one.matches(selected)) || items[0];
  for (const one of items) one.setAttribute('tabindex', one === stop ? '0' : '-1');
}

/* Replaces the content of a part of the page. The focus stays on the link or button that had it. */
function replaceContent(part, ...content) {
  const nameOf = (one) => one.dataset.key || one.getAttribute('href') || one.textContent;
  const focus = part.contains(document.activeElement) && document.activeElement;
  const alike = () => [...part.querySelectorAll('a, button, [data-key]')].filter((one) => nameOf(one) === name);
  const name = focus && nameOf(focus);
  const place = focus && alike().indexOf(focus);
  part.replaceChildren(...content.filter(Boolean));
  if (focus) alike()[place]?.focus({ preventScroll: true });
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
