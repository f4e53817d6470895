// The notices above the page. They stay until the user navigates.

import { $, element } from './dom.js';

export function showNotice(...content) {
  $('#missed').append(element('div', {}, ...content));
  $('#missed').hidden = false;
  window.scrollTo(0, 0);
}

export function clearNotices() {
  $('#missed').replaceChildren();
  $('#missed').hidden = true;
}
