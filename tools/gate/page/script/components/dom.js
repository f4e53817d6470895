// Finds and creates elements.

import { formatAge, formatTime, toDate } from '../base/format.js';

export const $ = (selector) => document.querySelector(selector);

/* Creates an element. Strings become text, never markup. */
export function element(tag, properties, ...children) {
  const created = document.createElement(tag);
  for (const [name, value] of Object.entries(properties || {})) {
    if (name in created && typeof value !== 'string') created[name] = value;
    else created.setAttribute(name === 'className' ? 'class' : name, value);
  }
  created.append(...children.filter((child) => child !== null && child !== undefined && child !== false));
  return created;
}

/* Shows a date and time, with its zone. */
export const dateElement = (us) => element('time', { dateTime: toDate(us).toJSON() ?? '', className: 'number' }, formatTime(us));

/* Shows the time since or until a date, and keeps it current. See formatAge() for `plain`. */
export function timeElement(us, plain) {
  const ms = Number(us) / 1000;
  return element('time', { dateTime: toDate(us).toJSON() ?? '', title: formatTime(us), 'aria-live': 'off', 'data-age': plain ? 'plain' : '', 'data-ms': ms },
    formatAge(ms, plain));
}

/* Updates all relative times on the page. */
export function refreshAges() {
  for (const time of document.querySelectorAll('time[data-age]')) {
    const text = formatAge(Number(time.dataset.ms), time.dataset.age === 'plain');
    if (text !== time.textContent) time.firstChild.data = text; // A new text node would restyle a long list.
  }
}

/* Lets the user save text as a file. */
export function saveFile(name, type, text) {
  const url = URL.createObjectURL(new Blob([text], { type }));
  element('a', { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60000); // The browser still reads the URL after the click.
}
