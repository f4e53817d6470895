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
  if (dialog.open) return;
  if (!login.provider) {
    askForToken();
    return;
  }
  const form = dialog.querySelector('form');
  form.replaceChildren(element('h2', { id: 'ask-title' }, 'Log in'),
    element('p', { className: 'soft' }, reason ? `Your session has ended. ${reason}` : 'Use the account of your company.'),
    element('div', { className: 'buttons' }, element('button', { type: 'button', onclick: askForToken }, 'Use a token'),
      element('button', { className: 'main', autofocus: true }, 'Log in')));
  form.onsubmit = (event) => {
    event.preventDefault();
    goToProvider();
  };
  dialog.showModal();
}

function askForToken() {
  const dialog = $('#ask');
  const form = dialog.querySelector('form');
  const problem = element('p', { className: 'say bad', role: 'alert', hidden: true });
  const token = element('input', { type: 'password', required: true, autocomplete: 'current-password' });
  form.replaceChildren(element('h2', { id: 'ask-title' }, 'Log in'),
    element('p', { className: 'soft' }, 'Only principals of this cluster may see its orders.'),
    element('label', {}, element('span', {}, 'Token'), token), problem,
    element('div', { className: 'buttons' }, element('button', { className: 'main' }, 'Log in')));
  form.onsubmit = async (event) => {
    event.preventDefault();
    try {
      await callGateway('/login', { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ token: token.value }) });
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
  await callGateway('/logout', { method: 'POST' });
  location.reload();
}

// -- Rights -------------------------------------------------------------------------------------

let rights = { may: null, roles: null, machines: null }; // All three fields are null while access control is off.

async function readRights() {
  rights = await callGateway('/principal');
  const name = rights.name ?? rights.principal;
  $('#user').hidden = !name;
  $('#user').replaceChildren(element('b', {}, name), element('br'),
    element('span', { className: 'soft small' }, rights.actor ? [rights.actor === name ? null : rights.actor, rights.principal].filter(Boolean).join(' · ') : 'token'));
}

const can = (right) => rights.may === null || rights.may.includes(right);
const covers = (machine) => !rights.machines?.length || rights.machines.includes(machine);
/* Reports whether the user has one of the roles that an event or a creation requires. */
const hasRole = ({ roles }) => !roles || rights.roles === null || roles.some((role) => rights.roles.includes(role));
