// Connects a page to the gateway for owners, and to its own backend.
import { owner } from 'quorder/browser';
import { showLive } from './view.js';

export const settings = await (await fetch('/settings')).json();

const unanswered = new Map(); // The idempotency keys of requests whose outcome is unknown.

/* If the outcome is unknown and the visitor tries again, the request has the same idempotency key. */
export async function post(url, content = {}, jwt = '') {
  const body = JSON.stringify(content);
  const key = unanswered.get(url + body) ?? crypto.randomUUID();
  const headers = { 'Content-Type': 'application/json', 'Idempotency-Key': key, Authorization: `Bearer ${jwt}` };
  const response = await fetch(url, { method: 'POST', headers, body }).catch(() => null);
  if (!response || response.status >= 500) {
    unanswered.set(url + body, key);
    throw new Error('The service does not respond. Please try again: the step will happen only once.');
  }
  unanswered.delete(url + body);
  if (!response.ok) throw new Error((await response.json()).detail);
  return response.json();
}

export function logIn(role, person) {
  const getJwt = () => post(`${settings.outside}/login`, { role, person }); // Your login.
  const me = owner(settings.gateway, getJwt);
  return {
    ...me,
    post: async (path, content) => post(path, content, await getJwt()),
    follow: (query, show) => me.orders(query, ({ orders, live }) => {
      showLive(query, live);
      if (orders) show(orders);
    }),
  };
}
