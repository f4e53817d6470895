// Shows errors, logs the user in and out with a token, and checks the user's rights.

const ANSWER_MS = 10000; // Without a response for this time, the connection counts as lost.
const ERROR_MS = 8000;   // How long the error of a failed request is shown.
let errorUntil = 0;

function showError(error) {
  if (!(error instanceof Problem)) throw error;
  if (error.status === 401) {
    logIn();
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

const loggedIn = () => localStorage.getItem('logged-in') !== null;

/* Asks for a token. */
function logIn() {
  const dialog = $('#ask');
  if (dialog.open) return;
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
      localStorage.setItem('logged-in', '');
      location.reload();
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      problem.hidden = false;
      problem.textContent = error.message;
    }
  };
  dialog.showModal();
}

async function logOut() {
  await callGateway('/logout', { method: 'POST' });
  localStorage.removeItem('logged-in');
  location.reload();
}

// -- Rights -------------------------------------------------------------------------------------

let rights = { may: null, roles: null, machines: null }; // All three fields are null while access control is off.

async function readRights() {
  rights = await callGateway('/principal');
}

const can = (right) => rights.may === null || rights.may.includes(right);
const covers = (machine) => !rights.machines?.length || rights.machines.includes(machine);
/* Reports whether the user has one of the roles that an event or a creation requires. */
const hasRole = ({ roles }) => !roles || rights.roles === null || roles.some((role) => rights.roles.includes(role));
