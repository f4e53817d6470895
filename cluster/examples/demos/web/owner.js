// The browser's side of an owner: requests with a JWT, and lists that stay current.
export const settings = await (await fetch('/settings')).json();

const ATTEMPTS_MAX = 60;
const RETRY_MS = 500;
const ORDERS_SHOWN = 5;

export const pause = () => new Promise((resolve) => setTimeout(resolve, RETRY_MS * (0.5 + Math.random())));

/* Sends a GET, or a POST if there is a body. Repeats it with the same key until the answer is final. */
export async function request(url, { jwt, body } = {}) {
  const headers = {
    ...(jwt && { Authorization: `Bearer ${jwt}` }),
    ...(body && { 'Content-Type': 'application/json', 'Idempotency-Key': crypto.randomUUID() }),
  };
  const options = { method: body ? 'POST' : 'GET', headers, body: JSON.stringify(body) };
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const response = await fetch(url, options).catch(() => null);
    if (response?.ok) return response.json();
    if (response?.status < 500 && response.status !== 429) throw new Error((await response.json()).detail);
    await pause();
  }
  throw new Error('The service does not answer. Your last step may or may not have happened.');
}

/* Passes the messages of a WebSocket to `handle`, one at a time. Reconnects after any failure. */
export async function listen(getPath, handle) {
  for (;; await pause()) {
    const path = await getPath().catch(() => null);
    if (!path) continue;
    const socket = new WebSocket(settings.gateway.replace('http', 'ws') + path);
    let handled = Promise.resolve();
    socket.onmessage = ({ data }) => {
      handled = handled.then(() => handle(JSON.parse(data))).catch((error) => {
        socket.close();
        console.error(error);
      });
    };
    await new Promise((resolve) => { socket.onclose = resolve; });
    await handled;
  }
}

export function logIn(role, person) {
  const getJwt = () => request(`${settings.outside}/login`, { body: { role, person } }); // Your login.
  const post = async (url, body = {}) => request(url, { jwt: await getJwt(), body });
  const get = async (path) => request(settings.gateway + path, { jwt: await getJwt() });
  const path = (id) => `/orders/${encodeURIComponent(id)}`;
  return {
    post,
    history: async (id) => (await get(`${path(id)}/history`)).events,
    send: (order, event, attributes = {}) =>
      post(`${settings.gateway}${path(order.id)}/events/${event}`, { attributes, expect_state: order.state }),
    /* Calls `show` with the owner's newest orders, and again after each change. */
    follow: (machine, show) => listen(
      async () => `/feed?machine=${machine}&access_token=${await getJwt()}`,
      async ({ event }) => {
        if (event === 'position') return;
        await show((await get(`/orders?machine=${machine}&descending=true&limit=${ORDERS_SHOWN}`)).orders);
      }),
  };
}
