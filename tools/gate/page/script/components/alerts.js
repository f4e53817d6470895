// Shows failed requests and errors of the script in the banner of all pages, also those of background updates.

import { Problem } from '../base/gateway.js';
import { $ } from './dom.js';
import { logIn } from './session.js';

const ERROR_MS = 8000; // How long the error of a failed request is shown.

export let errorUntil = 0;

/* Without a leader or a response, the data on the page may be outdated, and must not be shown as healthy. */
export const isClusterVerified = () => ['good', 'warn'].includes($('#health').dataset.tone);

/* Shows an error that the script has not expected. It stays until the user navigates. */
export function showScriptError(error) {
  $('#broken').textContent = `The web UI has failed, so this page may be incomplete. Reload it, and report this error if it returns: ${error}`;
  $('#broken').hidden = false;
}

export function showError(error) {
  if (!(error instanceof Problem)) {
    window.reportError(error); // Logs the stack, and reaches showScriptError() through the event `error`.
    return;
  }
  if (error.status === 401) {
    logIn(error.message);
    return;
  }
  errorUntil = error.status ? Date.now() + ERROR_MS : 0;
  $('#away').hidden = false;
  $('#away').textContent = error.status ? error.message
    : 'Connection to the gateway lost. The data may be outdated. The page reconnects automatically.';
}

/* Returns a function that calls `action` after a pause, unless the page is hidden by then. Further calls during the
 * pause have no effect. */
export function throttle(action, pauseMs) {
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
