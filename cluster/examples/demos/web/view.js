// Elements that the three pages share.
const ERROR_MS = 8000;
const TONES = {
  good: ['DELIVERED', 'COMPLETED', 'DELIVERY_CONFIRMED'],
  bad: ['CANCELLED', 'RETURNED', 'DELIVERY_FAILED', 'PENDING_BY_OPERATOR', 'LOST', 'GIVEN_UP'],
  over: ['OVER', 'REPLACED', 'CLOSED'],
};

export const $ = (selector) => document.querySelector(selector);
export const euros = (cents) => (cents / 100).toLocaleString('en', { style: 'currency', currency: 'EUR' });
export const clock = (microseconds) => new Date(microseconds / 1000).toLocaleTimeString('en-GB');
export const words = (name) => name[0].toUpperCase() + name.slice(1).toLowerCase().replaceAll('_', ' ');
export const goods = (counts) => Object.entries(counts).map(([name, n]) => `${n} × ${words(name)}`).join(', ');

/* Creates an element such as 'p.note'. Strings become text, never markup. Empty children are omitted. */
export function h(kind, ...children) {
  const [tag, ...classes] = kind.split('.');
  const element = document.createElement(tag);
  element.classList.add(...classes);
  element.append(...children.flat().filter(Boolean));
  return element;
}

export const row = (...children) => h('div.row', ...children);
export const note = (...children) => h('p.note', ...children);
/* Shows the whole id, because support staff search for it in the web UI. */
export const orderId = (id) => h('small.id', id);
export const actions = (...children) => h('div.actions', ...children);
export const card = (order, title, ...children) =>
  h('article', row(h('h3', title), badge(order.state)), orderId(order.id), ...children);

export function badge(state) {
  return h(`span.badge.${Object.keys(TONES).find((tone) => TONES[tone].includes(state)) ?? 'busy'}`, words(state));
}

let errorTimer;
export function button(label, action, style = 'main') {
  const element = h(`button.${style}`, label);
  element.onclick = async () => {
    element.disabled = true;
    clearTimeout(errorTimer);
    $('#error').textContent = '';
    try {
      await action();
    } catch (error) {
      $('#error').textContent = error.message;
      errorTimer = setTimeout(() => { $('#error').textContent = ''; }, ERROR_MS);
    }
    element.disabled = false;
  };
  return element;
}

/* Replaces the content of an element. Unchanged content stays, with its focus and typed text. */
export function draw(selector, ...children) {
  const next = h('div', ...children);
  if (next.innerHTML !== $(selector).innerHTML) $(selector).replaceChildren(...next.childNodes);
}

/* Shows an article with its drawing from the page's template. */
export function product(name, title, cents, ...children) {
  const drawing = $('template').content.querySelector(`[data-name="${name}"]`).cloneNode(true);
  return h('div.product', drawing, row(h('h3', title), h('span', euros(cents))), ...children);
}

export function field(label, value) {
  return h('label', label, Object.assign(h('input'),
    { value, maxLength: 100, required: true, pattern: '.*\\S.*', title: 'Enter more than spaces.' }));
}

const stale = new Set();
/* Warns the visitor while any source of the page is not current. */
export function showLive(source, isLive) {
  if (isLive) stale.delete(source);
  else stale.add(source);
  draw('#stale', stale.size > 0 && 'Connecting. This page may be out of date.');
}

export function select(label, options) {
  return h('label', label, h('select', Object.entries(options).map(([value, text]) => new Option(text, value))));
}
