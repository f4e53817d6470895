// Shows errors, logs the user in and out, and checks the user's rights.

const ANSWER_MS = 10000; // Without a response for this time, the connection counts as lost.
const ERROR_MS = 8000;   // How long the error of a failed request is shown.
let errorUntil = 0;

function showError(error) {
  if (!(error instanceof Problem)) throw error;
  if (error.status === 401) {
    logIn(login.session ? error.message : null);
    return;
  }
  errorUntil = error.status ? Date.now() + ERROR_MS : 0;
  $('#away').hidden = false;
  $('#away').textContent = error.status ? error.message
    : 'Connection to the gateway lost. The data may be outdated. The page reconnects automatically.';
  if (!error.status) {
    $('#members').classList.add('unknown');
    drawHealth('over', 'Unknown');
    $('#pace b').textContent = '–';
  }
}

// -- The token, which the gateway keeps in a cookie that this script cannot read ----------------

let login = { provider: false, session: false }; // The answer of GET /login.

const loggedIn = () => login.session;

async function readLogin() {
  login = await callGateway('/login');
  $('#leave').hidden = !login.session;
  $('#enter').hidden = login.session || !login.provider;
}

function goToProvider() {
  location.assign(`/login/start?${new URLSearchParams({ view: location.hash.slice(1) })}`);
}

/* Offers the company's login if the gateway has one, and otherwise asks for a token. `reason` says why an earlier
 * session has ended. */
function logIn(reason) {
  const dialog = $('#ask');
  if (dialog.open) {
    offerLoginInNewTab();
    return;
  }
  if (!login.provider) {
    askForToken();
    return;
  }
  const form = dialog.querySelector('form');
  form.replaceChildren(element('h2', { id: 'ask-title', className: 'login' }, 'Log in'),
    element('p', { className: 'soft' }, reason ? `Your session has ended. ${reason}` : 'Use single sign-on (SSO) with your company account.'),
    element('div', { className: 'buttons' }, element('button', { type: 'button', onclick: askForToken }, 'Use a token'),
      element('button', { className: 'main', autofocus: true }, 'Log in')));
  form.onsubmit = (event) => {
    event.preventDefault();
    goToProvider();
  };
  dialog.showModal();
}

/* A login in this tab would lose what the user has typed into the open dialog. All tabs share the cookie. */
function offerLoginInNewTab() {
  if ($('#ask .login') || $('#ended')) return;
  const link = element('a', { href: login.provider ? '/login/start' : '/', target: '_blank' }, 'Log in again in a new tab');
  $('#ask-title').after(element('p', { id: 'ended', className: 'say bad', role: 'alert' },
    'Your session has ended. ', link, ', and then continue here.'));
}

function askForToken() {
  const dialog = $('#ask');
  const form = dialog.querySelector('form');
  const problem = element('p', { className: 'say bad', role: 'alert', hidden: true });
  const token = element('input', { type: 'password', required: true, autocomplete: 'current-password' });
  form.replaceChildren(element('h2', { id: 'ask-title', className: 'login' }, 'Log in'),
    element('p', { className: 'soft' }, 'You need an access token to see the orders of this cluster.'),
    element('label', {}, element('span', {}, 'Token'), token), problem,
    element('div', { className: 'buttons' }, element('button', { className: 'main' }, 'Log in')));
  form.onsubmit = async (event) => {
    event.preventDefault();
    try {
      await sendRequest('/login', { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ token: token.value }) });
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

async function logOut() {
  await changeSession('/logout');
  location.reload();
}

// -- Renewing a session at the company's provider -----------------------------------------------

let renewal = null;     // The pending renewal, which all requests share.
let isRenewable = true; // False after a renewal has not helped, so that the page does not keep calling the provider.

/* Tabs take turns, because a provider may end the session if a refresh token is used twice. Browsers offer locks only
 * with HTTPS and on loopback. */
function changeSession(path) {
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

function noteValidSession() {
  isRenewable = true;
  $('#ended')?.remove();
}

// -- Rights -------------------------------------------------------------------------------------

let rights = { may: null, roles: null, machines: null }; // All three fields are null while access control is off.

async function readRights() {
  const current = await callGateway('/principal');
  // After a login in another tab, the new user must not inherit the loaded orders and the selection.
  if (rights.principal && (current.principal !== rights.principal || current.actor !== rights.actor)) {
    location.reload();
    return;
  }
  rights = current;
  const name = rights.name ?? rights.principal;
  $('#user').hidden = !name;
  $('#user').replaceChildren(element('b', {}, name), element('br'),
    element('span', { className: 'soft small' }, rights.actor ? [rights.actor === name ? null : rights.actor, rights.principal].filter(Boolean).join(' · ') : 'token'));
}

const can = (right) => rights.may === null || rights.may.includes(right);
const covers = (machine) => !rights.machines?.length || rights.machines.includes(machine);
/* Reports whether the user has one of the roles that an event or a creation requires. */
const hasRole = ({ roles }) => !roles || rights.roles === null || roles.some((role) => rights.roles.includes(role));
