// Logs the user in and out, and shows who is logged in.

import { Problem, allowRenewal, callGateway, changeSession, fetchLogin, login, sendRequest } from '../base/gateway.js';
import { rights, setRights } from '../base/rights.js';
import { $, element } from './dom.js';

export async function readLogin() {
  await fetchLogin();
  $('#leave').hidden = !login.session;
  $('#enter').hidden = login.session || !login.provider;
}

export function goToProvider() {
  location.assign(`/login/start?${new URLSearchParams({ view: location.hash.slice(1) })}`);
}

/* Offers the company's login if the gateway has one, and otherwise asks for a token. `rejection` is the
 * message of the request that has failed. */
export function logIn(rejection) {
  const dialog = $('#ask');
  // After a logout in another tab, the cookie is gone, but the page still knows its user.
  const ended = (login.session || rights.principal) && `Your session has ended. ${login.session && login.provider ? rejection : 'Log in again.'}`;
  if (dialog.open) {
    offerLoginInNewTab();
    return;
  }
  if (!login.provider) {
    askForToken(ended);
    return;
  }
  const form = dialog.querySelector('form');
  form.replaceChildren(element('h2', { id: 'ask-title', className: 'login' }, 'Log in'),
    element('p', { className: 'soft' }, ended || 'Use single sign-on (SSO) with your company account.'),
    element('div', { className: 'buttons' }, element('button', { type: 'button', onclick: () => askForToken() }, 'Use a token'),
      element('button', { className: 'main', autofocus: true }, 'Log in')));
  form.onsubmit = (event) => {
    event.preventDefault();
    goToProvider();
  };
  dialog.showModal();
}

/* A login in this tab would lose what the user has typed into the open dialog. All tabs share the cookie. */
export function offerLoginInNewTab() {
  if ($('#ask .login') || $('#ended')) return;
  const link = element('a', { href: login.provider ? '/login/start' : '/', target: '_blank' }, 'Log in again in a new tab');
  $('#ask-title').after(element('p', { id: 'ended', className: 'say bad', role: 'alert' },
    'Your session has ended. ', link, ', and then continue here.'));
}

function askForToken(ended) {
  const dialog = $('#ask');
  const form = dialog.querySelector('form');
  const problem = element('p', { className: 'say bad', role: 'alert', hidden: true });
  const token = element('input', { type: 'password', required: true, autocomplete: 'current-password' });
  form.replaceChildren(element('h2', { id: 'ask-title', className: 'login' }, 'Log in'),
    element('p', { className: 'soft' }, ended || 'You need an access token to see the orders of this cluster.'),
    element('label', {}, element('span', {}, 'Token'), token), problem,
    element('div', { className: 'buttons' }, element('button', { className: 'main' }, 'Log in')));
  form.onsubmit = async (event) => {
    event.preventDefault();
    try {
      await sendRequest('/login', { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ token: token.value.trim() }) });
      location.reload();
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      problem.hidden = false;
      problem.textContent = error.message;
    }
  };
  if (!dialog.open) dialog.showModal();
  token.focus();
}

export async function logOut() {
  await changeSession('/logout');
  location.reload();
}

export function noteValidSession() {
  allowRenewal();
  $('#ended')?.remove();
}

export async function readRights() {
  const current = await callGateway('/principal');
  // After a login in another tab, the new user must not inherit the loaded orders and the selection.
  if (rights.principal && (current.principal !== rights.principal || current.actor !== rights.actor)) {
    location.reload();
    return;
  }
  setRights(current);
  const name = rights.name ?? rights.principal;
  $('#user').hidden = !name;
  $('#user').replaceChildren(element('b', {}, name), element('br'),
    element('span', { className: 'soft small' }, rights.actor ? [rights.actor === name ? null : rights.actor, rights.principal].filter(Boolean).join(' · ') : 'token'));
}
