// Keeps the focus and scroll positions through redraws. The tab key stops once per list, and the arrow keys move inside it.

import { $ } from './dom.js';

/* Returns the visible items of a list. Each item has a `data-key`, which identifies it when the list is drawn again. */
const itemsOf = (list) => [...list.querySelectorAll('[data-key]')].filter((one) => !one.hidden);

export function setTabStop(list) {
  const items = itemsOf(list);
  const selected = '[aria-current=true], [aria-pressed=true], .chosen';
  const stop = items.find((one) => one === document.activeElement) || items.find((one) => one.matches(selected)) || items[0];
  for (const one of items) {
    one.setAttribute('tabindex', one === stop ? '0' : '-1');
    one.closest('li, tr')?.querySelector('[type=checkbox]')?.setAttribute('tabindex', one.tabIndex);
  }
}

export const pageTitle = () => $('.page:not([hidden]) h1');

/* Replaces the content of a part of the page. The focus stays on the link or button that had it, or else moves
 * to the page's title. Elements of the class `scrolls` need an id, and keep their positions. */
export function replaceContent(part, ...content) {
  const nameOf = (one) => one.dataset.key || one.getAttribute('href') || one.textContent || one.ariaLabel;
  const focus = part.contains(document.activeElement) && document.activeElement;
  const alike = () => [...part.querySelectorAll('a, button, input, [data-key]')].filter((one) => nameOf(one) === name);
  const name = focus && nameOf(focus);
  const place = focus && alike().indexOf(focus);
  const positions = [...part.querySelectorAll('.scrolls')].map(({ id, scrollLeft, scrollTop }) => [id, scrollLeft, scrollTop]);
  part.replaceChildren(...content.filter(Boolean));
  for (const [id, left, top] of positions) document.getElementById(id)?.scrollTo(left, top);
  if (focus) (alike()[place] ?? pageTitle())?.focus({ preventScroll: true });
}

export function replaceItems(list, ...content) {
  replaceContent(list, ...content);
  setTabStop(list);
}

export function useArrowKeys(list) {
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
