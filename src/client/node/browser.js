// `quorder/browser`: live orders and stock from a gateway for owners. browser.d.ts describes the API.
// A page loads this file directly, so it imports nothing. It measures time only with timers, because the
// user can change the clock.

/** @import * as api from './browser.js' */

const REQUEST_MS = 15_000; // For the JWT and the answer, or for the first message of a connection.
const SILENCE_MS = 25_000; // An idle connection gets a message every 10 s while the cluster answers.
const SEND_MS = 30_000; // After this time, send() starts no further attempt.
const LOGIN_CHECK_MS = 10_000; // A login in another tab causes no message, so lists poll for it.
const FIRST_PAUSE_MS = 500;
const PAUSE_MS_MAX = 10_000;
const RETRY_AFTER_MS_MAX = 3_600_000; // A timer with a huge delay would fire at once.
const LIST_MS = 500; // Between the starts of two lists. An owner has 600 requests a minute.
const PAGE_MS = 200; // Each further page of a list delays the next list by this time.
const PAGE_ORDERS_MAX = 1000;
const SORTING = ['by', 'atLeast', 'below', 'prefix']; // Options of list() in the Node.js client.
const DEFAULT_LIMIT = 100;
const STOCK_NAMES_MAX = 256;
const STOCK_QUERY_BYTES_MAX = 30_500; // The gateway has 32 KiB for a connection, and headers need the rest.
const PARAMETER_BYTES = 64; // Each parameter of a query also takes this much of the 32 KiB.
const CLOSE_UNAUTHORIZED = 4401;

export class QuorderError extends Error {
  /** @param {string} message @param {Partial<api.QuorderError>} details */
  constructor(message, details) {
    super(message);
    this.name = 'QuorderError';
    this.code = 'unreachable';
    this.outcome = 'failed';
    Object.assign(this, details);
  }
}

/** @param {string} message */
const badRequest = (message) => new QuorderError(message, { code: 'bad_request', outcome: 'refused' });

// -- Time -------------------------------------------------------------------------------------------------

/** Resolves after `ms`, or as soon as `signal` is aborted. @param {number} ms @param {AbortSignal} [signal] */
function sleep(ms, signal) {
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', end);
      resolve(undefined);
    };
    const timer = setTimeout(end, ms);
    signal?.addEventListener('abort', end);
    if (signal?.aborted) end();
  });
}

/**
 * Returns the pause after a failure. It is random, so that the pages of all customers do not return together.
 * @param {number} earlier the number of failures directly before this one @param {number} [retryAfterMs]
 */
function pauseMs(earlier, retryAfterMs) {
  if (retryAfterMs) return retryAfterMs + (Math.random() * FIRST_PAUSE_MS) / 2;
  return (Math.min(FIRST_PAUSE_MS * 2 ** earlier, PAUSE_MS_MAX) * (1 + Math.random())) / 2;
}

/** Spaces out the lists of one owner, in the order of their arrival. */
class Pacer {
  #free = Promise.resolve();

  /**
   * Resolves at the caller's turn, which lasts `ms`. A caller that has stopped by then delays no other.
   * @param {number} ms @param {AbortSignal} signal
   */
  turn(ms, signal) {
    const turn = this.#free;
    this.#free = turn.then(() => (signal.aborted ? undefined : sleep(ms)));
    return turn;
  }
}

// -- The login --------------------------------------------------------------------------------------------

/** Standard claims that describe the token, not its user. */
const TOKEN_CLAIMS = ['exp', 'iat', 'nbf', 'jti', 'auth_time', 'nonce', 'at_hash', 'c_hash', 'sid'];

/**
 * @typedef {object} Token
 * @property {string} jwt
 * @property {string} user The issuer and the subject. Empty if `jwt` is empty or malformed.
 * @property {string} claims All but TOKEN_CLAIMS. The gateway may take the owner's id or role from any of them,
 *   but an issuer may also change some with each JWT. So other claims may or may not mean another owner.
 */

/** @param {string} jwt @returns {Token} */
function parseToken(jwt) {
  try {
    const payload = JSON.parse(atob(jwt.split('.')[1].replace(/-/g, '+').replace(/_/g, '/')));
    const names = Object.keys(payload).filter((name) => !TOKEN_CLAIMS.includes(name));
    const claims = JSON.stringify(names.sort().map((name) => [name, payload[name]]));
    return { jwt, user: JSON.stringify([payload.iss, payload.sub]), claims };
  } catch {
    return { jwt, user: '', claims: '' };
  }
}

/** Gets JWTs from the application, and detects when their user changes. */
class Login {
  /** @type {string | undefined} */
  #user;
  #lastStarted = 0;
  #lastAccepted = 0;
  #getJwt;
  #onChange;

  /** @param {api.GetJwt | undefined} getJwt @param {() => void} onChange */
  constructor(getJwt, onChange) {
    this.#getJwt = getJwt;
    this.#onChange = onChange;
  }

  /** @param {boolean} refresh */
  async token(refresh) {
    const number = ++this.#lastStarted;
    let token;
    try {
      token = parseToken((await this.#getJwt?.({ refresh })) ?? '');
    } catch (cause) {
      // Not `unauthorized`: a login also fails while the network is down, and the user is still logged in.
      throw new QuorderError('cannot get a JWT from the login', { cause });
    }
    // A slow call must not bring back the previous user. Without `refresh`, an empty JWT may be a cache miss.
    if (number > this.#lastAccepted && (token.user || refresh)) {
      const previous = this.#user ?? token.user;
      this.#lastAccepted = number;
      this.#user = token.user;
      if (token.user !== previous) this.#onChange();
    }
    this.checkUser(token);
    return token;
  }

  /** Throws if the token's user is no longer logged in. @param {Token | undefined} token */
  checkUser(token) {
    if (token?.user && token.user !== this.#user) {
      throw new QuorderError('the user is no longer logged in', { code: 'unauthorized', outcome: 'refused' });
    }
  }
}

// -- Requests ---------------------------------------------------------------------------------------------

/** @param {Record<string, string | number | string[] | null | undefined>} params */
function queryOf(params) {
  return Object.entries(params)
    .flatMap(([name, values]) => [values ?? []].flat().map((value) => `${name}=${encodeURIComponent(value)}`))
    .join('&');
}

/** @param {string} id */
const pathOf = (id) => `/orders/${encodeURIComponent(id)}`;

/** @param {Response} response @param {any} problem its body; null if a proxy has answered without JSON */
function errorOf({ status, headers }, problem) {
  const retryAfterMs = Math.min(Number(headers.get('Retry-After')) * 1000, RETRY_AFTER_MS_MAX);
  return new QuorderError(problem?.detail ?? `unexpected response with status ${status}`, {
    code: problem?.code ?? { 401: 'unauthorized', 429: 'overloaded' }[status] ?? 'unreachable',
    outcome: status === 429 || status >= 500 ? 'failed' : 'refused',
    status,
    attribute: problem?.attribute,
    retryAfterMs: retryAfterMs > 0 ? retryAfterMs : undefined,
  });
}

/**
 * @typedef {object} Call A request with its retries and further pages, which must all be for one owner.
 * @property {string} path
 * @property {Token} [token] Identifies that owner. By default, the first attempt sets it.
 * @property {AbortSignal} [signal]
 * @property {{key: string, body: string}} [post]
 * @property {number} [doubts] Attempts that were sent and did not end with `applied: false`.
 */

/** Sends requests with the owner's JWT. */
class Gateway {
  #url;

  /** @param {string} url @param {Login} login */
  constructor(url, login) {
    this.#url = String(url).replace(/\/+$/, '');
    this.login = login;
  }

  /** @param {string} path */
  socketUrl(path) {
    return this.#url.replace(/^http/i, 'ws') + path;
  }

  /** Returns the JWT for a call's next attempt. @param {Call} call @param {Token} latest @param {boolean} refresh */
  #chooseJwt(call, latest, refresh) {
    if (!latest.user) return latest.jwt; // The gateway will reject it.
    this.login.checkUser(call.token);
    if (!call.token || refresh || call.token.claims === latest.claims) call.token = latest;
    return call.token.jwt;
  }

  /** Returns the body of the answer, or throws a QuorderError. @param {Call} call @returns {Promise<any>} */
  async request(call) {
    const { token } = call;
    try {
      return await this.#attempt(call, false);
    } catch (error) {
      if (/** @type {api.QuorderError} */ (error).status !== 401) throw error;
      if (!call.post) call.token = token; // A read that has no data yet may continue as the next user.
      return this.#attempt(call, true);
    }
  }

  /** @param {Call} call @param {boolean} refresh */
  async #attempt(call, refresh) {
    const attempt = new AbortController();
    const end = () => attempt.abort();
    call.signal?.addEventListener('abort', end);
    if (call.signal?.aborted) end();
    const timeout = sleep(REQUEST_MS, attempt.signal).then(() => {
      throw new QuorderError(`no response within ${REQUEST_MS / 1000} s`, {});
    });
    try {
      const jwt = this.#chooseJwt(call, await Promise.race([timeout, this.login.token(refresh)]), refresh);
      const body = await Promise.race([timeout, this.#fetch(call, jwt, attempt.signal)]);
      if (!call.post) this.login.checkUser(call.token);
      return body;
    } finally {
      call.signal?.removeEventListener('abort', end);
      end();
    }
  }

  /** @param {Call} call @param {string} jwt @param {AbortSignal} signal */
  async #fetch(call, jwt, signal) {
    const { path, post } = call;
    const headers = {
      Authorization: `Bearer ${jwt}`,
      ...(post && { 'Content-Type': 'application/json', 'Idempotency-Key': post.key }),
    };
    call.doubts = (call.doubts ?? 0) + 1;
    const method = post ? 'POST' : 'GET';
    let response;
    try {
      // A restore reuses versions, so a cached order with the same ETag can be wrong.
      response = await fetch(this.#url + path, { method, headers, body: post?.body, cache: 'no-store', signal });
    } catch (cause) {
      throw new QuorderError('cannot reach the gateway', { cause });
    }
    const body = await response.json().catch(() => null);
    if (response.ok && body) return body;
    if (response.ok) throw new QuorderError('the response is incomplete, or is not from the gateway', {});
    if (body?.applied === false) call.doubts--;
    throw errorOf(response, body);
  }
}

function randomKey() {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}

/** Repeats a command until it has a final answer, or its time is over. @param {Gateway} gateway @param {Call} call */
async function command(gateway, call) {
  const over = new AbortController();
  const timer = setTimeout(() => over.abort(), SEND_MS);
  try {
    for (let failures = 0; ; failures++) {
      try {
        return await gateway.request(call);
      } catch (thrown) {
        const error = /** @type {api.QuorderError} */ (thrown);
        const pause = pauseMs(failures, error.retryAfterMs);
        const repeats = error.outcome === 'failed' && pause < SEND_MS;
        if (repeats) await sleep(pause, over.signal);
        if (repeats && !over.signal.aborted) continue;
        throw Object.assign(error, { key: call.post?.key, outcome: call.doubts ? 'unknown' : error.outcome });
      }
    }
  } finally {
    clearTimeout(timer);
  }
}

/** @param {Gateway} gateway @param {string} id */
async function readHistory(gateway, id) {
  /** @type {api.OrderEvent[]} */
  const events = [];
  const call = { path: '' };
  for (let query = ''; ; query = `?from_version=${events[events.length - 1].version + 1}`) {
    call.path = `${pathOf(id)}/history${query}`;
    const page = await gateway.request(call);
    events.push(...page.events);
    if (!page.more) return events;
  }
}

// -- Connections ------------------------------------------------------------------------------------------

/**
 * @typedef {object} Stream
 * @property {(refresh: boolean) => string | Promise<string>} url
 * @property {(event: string, data: any) => void} receive Gets each message but `position`.
 * @property {(hasExpired: boolean) => void} lose Called when a connection has failed or ended.
 */

/**
 * Runs one connection until it closes, stops responding, or `signal` is aborted. Resolves to its close code, if any.
 * @param {() => string | Promise<string>} url @param {Stream['receive']} receive @param {AbortSignal} signal
 * @returns {Promise<number | undefined>}
 */
function connect(url, receive, signal) {
  return new Promise((resolve) => {
    /** @type {WebSocket | undefined} */
    let socket;
    let hasEnded = false;
    // On a dead network, the event `close` comes minutes after close(), so this does not wait for it.
    const end = (/** @type {number | undefined} */ code) => {
      if (hasEnded) return;
      hasEnded = true;
      clearTimeout(timer);
      signal.removeEventListener('abort', giveUp);
      socket?.close();
      resolve(code);
    };
    const giveUp = () => end(undefined);
    let timer = setTimeout(giveUp, REQUEST_MS);
    signal.addEventListener('abort', giveUp);

    const open = async () => {
      const address = await url();
      if (hasEnded) return;
      socket = new WebSocket(address);
      socket.onclose = (event) => end(event?.code);
      socket.onerror = giveUp;
      socket.onmessage = (message) => {
        if (hasEnded) return;
        clearTimeout(timer);
        timer = setTimeout(giveUp, SILENCE_MS);
        const { event, data } = JSON.parse(message.data);
        if (event !== 'position') receive(event, data);
      };
    };
    open().catch(giveUp);
  });
}

/** Keeps a stream connected until `signal` is aborted. @param {Stream} stream @param {AbortSignal} signal */
async function stayConnected(stream, signal) {
  let failures = 0;
  let hasExpired = false;
  /** @type {Stream['receive']} */
  const receive = (event, data) => {
    failures = 0;
    stream.receive(event, data);
  };
  while (!signal.aborted) {
    hasExpired = (await connect(() => stream.url(hasExpired), receive, signal)) === CLOSE_UNAUTHORIZED;
    if (!signal.aborted) stream.lose(hasExpired);
    await sleep(pauseMs(failures++), signal);
  }
}

/**
 * Calls the application, unless it has stopped. Its exceptions are only logged.
 * @template View @param {(view: View) => unknown} callback @param {View} view @param {AbortSignal} signal
 */
async function notify(callback, view, signal) {
  try {
    if (!signal.aborted) await callback({ ...view });
  } catch (error) {
    globalThis.console?.error(error);
  }
}

// -- Lists of orders --------------------------------------------------------------------------------------

/** The connection that the lists of one machine share. Its messages only cause new lists. */
class Feed {
  /** @type {Set<List>} */
  lists = new Set();
  /** @type {Token | null} The token of the connection, from its `ready` to its end. */
  session = null;
  /** False until the first `ready` or failure. Both cause a list, so an earlier one would be wasted. */
  hasStarted = false;
  #connection = new AbortController();
  #gateway;
  #machine;

  /** @param {Gateway} gateway @param {string} machine */
  constructor(gateway, machine) {
    this.#gateway = gateway;
    this.#machine = machine;
    void this.#run(this.#connection.signal);
  }

  close() {
    this.#connection.abort();
  }

  /** Replaces the connection with one that has the latest JWT. Its `ready` or its failure causes new lists. */
  reconnect() {
    this.close();
    this.session = null;
    const { signal } = (this.#connection = new AbortController());
    void sleep(pauseMs(0), signal).then(() => this.#run(signal));
  }

  /** @param {AbortSignal} signal */
  #run(signal) {
    /** @type {{token: Token | null}} An abandoned attempt can still get its token, so each has its own. */
    let latest;
    /** @type {Stream} */
    const stream = {
      url: async (refresh) => {
        latest = { token: null };
        const attempt = latest;
        attempt.token = await this.#gateway.login.token(refresh);
        return this.#gateway.socketUrl(`/feed?${queryOf({ machine: this.#machine, access_token: attempt.token.jwt })}`);
      },
      receive: (event) => {
        this.hasStarted = true;
        if (event === 'ready') this.session = latest.token;
        for (const list of this.lists) list.refresh(event === 'ready');
      },
      // Browsers hide why a connection has failed. A list reports the cause, and works without WebSockets.
      lose: (hasExpired) => {
        this.hasStarted = true;
        this.session = null;
        for (const list of this.lists) {
          list.disconnect();
          if (!hasExpired) list.refresh(false);
        }
      },
    };
    return stayConnected(stream, signal);
  }
}

/**
 * Reconnects the feeds whose claims are no longer those of the login, until `signal` is aborted.
 * @param {Login} login @param {Map<string, Feed>} feeds @param {AbortSignal} signal
 */
async function watchLogin(login, feeds, signal) {
  for (;;) {
    await sleep(LOGIN_CHECK_MS, signal);
    if (signal.aborted) return;
    const token = await Promise.race([login.token(false).catch(() => null), sleep(REQUEST_MS, signal)]);
    for (const feed of feeds.values()) {
      if (token && feed.session && feed.session.claims !== token.claims) feed.reconnect();
    }
  }
}

/** One call of orders(). */
class List {
  /** @type {api.OrdersView} */
  #view = { orders: null, more: false, live: false, error: null };
  #stopped = new AbortController();
  #isOutdated = false;
  #isReading = false;
  /** @type {Call | undefined} The latest read, unless clear() has discarded it. */
  #call;
  /** @type {string | undefined} The claims with which the orders in the view were read. */
  #claims;
  /** @type {AbortController | undefined} Ends the pause after a failed list, unless it is a `Retry-After`. */
  #pause;
  #source;
  #filter;
  #callback;

  /**
   * @param {{gateway: Gateway, pacer: Pacer, feed: Feed}} source
   * @param {api.Filter} filter @param {(view: api.OrdersView) => unknown} callback
   */
  constructor(source, { machine, states, limit }, callback) {
    this.#source = source;
    this.#filter = { machine, states: states?.join(',') || undefined, limit: limit ?? DEFAULT_LIMIT };
    this.#callback = callback;
  }

  /** Requests a list that begins after this call. @param {boolean} isReady the gateway has just proved to work */
  refresh(isReady) {
    this.#isOutdated = true;
    if (isReady) this.#pause?.abort();
    if (!this.#isReading) void this.#readUntilCurrent();
  }

  disconnect() {
    if (this.#view.live) this.#show({ live: false });
  }

  /** Removes the previous user's orders. The list becomes empty, not null, because pages do not render null. */
  clear() {
    this.#call = undefined;
    if (this.#view.orders) this.#show({ orders: [], more: false, live: false, error: null });
  }

  stop() {
    this.#stopped.abort();
    this.#pause?.abort();
  }

  /** @param {Partial<api.OrdersView>} changes */
  #show(changes) {
    void notify(this.#callback, Object.assign(this.#view, changes), this.#stopped.signal);
  }

  async #readUntilCurrent() {
    const { pacer, feed } = this.#source;
    const { signal } = this.#stopped;
    this.#isReading = true;
    for (let failures = 0; this.#isOutdated && !signal.aborted; ) {
      await pacer.turn(LIST_MS, signal);
      if (signal.aborted) break;
      const { session } = feed;
      const pause = (this.#pause = new AbortController());
      this.#isOutdated = false;
      /** @type {Call} */
      const call = (this.#call = { path: '', signal, token: session ?? undefined });
      try {
        const list = await this.#readPages(call);
        if (call !== this.#call) continue;
        failures = 0;
        this.#claims = call.token?.claims;
        const live = session !== null && session === feed.session && session.claims === (this.#claims ?? '');
        this.#show({ ...list, live, error: null });
      } catch (thrown) {
        const error = /** @type {api.QuorderError} */ (thrown);
        this.#isOutdated = true;
        if (call !== this.#call) continue;
        if (error.status === 403 && call.token?.claims !== this.#claims) this.clear();
        this.#show({ live: false, error });
        await sleep(pauseMs(failures++, error.retryAfterMs), error.retryAfterMs ? signal : pause.signal);
      }
    }
    this.#isReading = false;
  }

  /** @param {Call} call */
  async #readPages(call) {
    const { gateway, pacer } = this.#source;
    const { signal } = this.#stopped;
    /** @type {api.Order[]} */
    const orders = [];
    for (let cursor = null; ; void pacer.turn(PAGE_MS, signal)) {
      const limit = Math.min(this.#filter.limit - orders.length, PAGE_ORDERS_MAX);
      call.path = `/orders?${queryOf({ ...this.#filter, descending: 'true', new_names: 'true', limit, cursor })}`;
      /** @type {{orders: api.Order[], cursor: string | null}} */
      const page = await gateway.request(call);
      orders.push(...page.orders);
      cursor = page.cursor;
      if (!cursor || orders.length >= this.#filter.limit) return { orders, more: Boolean(cursor) };
    }
  }
}

// -- Stock ------------------------------------------------------------------------------------------------

/**
 * @param {Gateway} gateway @param {string} kind @param {string[]} names without duplicates
 * @param {(view: api.StockView) => unknown} callback
 */
function watchStock(gateway, kind, names, callback) {
  if (names.length > STOCK_NAMES_MAX) throw badRequest(`stock() can watch at most ${STOCK_NAMES_MAX} names`);
  const stopped = new AbortController();
  /** @type {Map<string, number>} */
  const levels = new Map();
  let missing = new Set(names); // Names without a level from the present connection.
  const show = () => notify(callback, { levels: Object.fromEntries(levels), live: missing.size === 0 }, stopped.signal);
  // `watch` would split a name at a comma.
  const query = queryOf(names.some((name) => name.includes(',')) ? { watch_name: names } : { watch: names });
  if (query.length + names.length * PARAMETER_BYTES > STOCK_QUERY_BYTES_MAX) {
    throw badRequest('the names are too long for one request; divide them among several calls of stock()');
  }
  /** @type {Stream} */
  const stream = {
    url: () => gateway.socketUrl(`/resources/${encodeURIComponent(kind)}?${query}`),
    receive: (event, data) => {
      if (event !== 'level') return;
      levels.set(data.name, data.available);
      missing.delete(data.name);
      void show();
    },
    lose: () => {
      const wasLive = missing.size === 0;
      missing = new Set(names);
      if (wasLive) void show();
    },
  };
  void (names.length > 0 ? stayConnected(stream, stopped.signal) : Promise.resolve().then(show));
  return () => stopped.abort();
}

// -- The API ----------------------------------------------------------------------------------------------

/** @type {typeof api.owner} */
export function owner(url, getJwt) {
  const pacer = new Pacer();
  /** @type {Map<string, Feed>} */
  const feeds = new Map();
  const login = new Login(getJwt, () => {
    for (const feed of feeds.values()) feed.reconnect();
    for (const feed of feeds.values()) feed.lists.forEach((list) => list.clear());
  });
  const gateway = new Gateway(url, login);
  /** @type {AbortController} */
  let loginWatch;
  return {
    orders(filter, callback) {
      const { machine } = filter;
      if (!Array.isArray(filter.states ?? [])) throw badRequest('`states` must be an array');
      const sorting = SORTING.find((key) => /** @type {any} */ (filter)[key] !== undefined);
      if (sorting) throw badRequest(`a live list is sorted by time, and has no option \`${sorting}\``);
      const feed = feeds.get(machine) ?? new Feed(gateway, machine);
      const list = new List({ gateway, pacer, feed }, filter, /** @type {any} */ (callback));
      if (feeds.size === 0) {
        loginWatch = new AbortController();
        void watchLogin(login, feeds, loginWatch.signal);
      }
      feeds.set(machine, feed);
      feed.lists.add(list);
      if (feed.hasStarted) list.refresh(false);
      return () => {
        list.stop();
        if (feed.lists.delete(list) && feed.lists.size === 0) {
          feeds.delete(machine);
          feed.close();
          if (feeds.size === 0) loginWatch.abort();
        }
      };
    },
    stock: (kind, names, callback) => watchStock(gateway, kind, [...new Set(names)], callback),
    async send(order, event, attributes, options) {
      if (!order?.state) throw badRequest('send() needs an order with its `state`');
      const key = options?.key ?? randomKey();
      // fetch() reports an invalid header in the same way as a network failure.
      if (!/^[ -~]+$/.test(key)) throw badRequest('`key` must consist of printable ASCII characters');
      const body = JSON.stringify({ attributes: attributes ?? undefined, expect_state: order.state });
      const path = `${pathOf(order.id)}/events/${encodeURIComponent(event)}`;
      return command(gateway, { path, post: { key, body } });
    },
    get: async (id) => gateway.request({ path: pathOf(id) }),
    history: (id) => readHistory(gateway, id),
  };
}
