// The test driver ("player") of the Node.js client. It reads instructions ("questions") from standard input,
// executes each with the client, and prints the result. src/client/scenarios.md describes the format.
//     node player.js ENDPOINTS COPY_MS CALL_MS

import { appendFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { Client } from 'quorder';

const [endpoints, timeoutMs, deadlineMs] = process.argv.slice(2);
const client = new Client(endpoints, {
  timeoutMs: Number(timeoutMs),
  deadlineMs: Number(deadlineMs),
});

/** @param {string} key */
const snakeCase = (key) => key.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);

/**
 * Converts the keys of an answer to the protocol's names. Names of attributes stay unchanged.
 * @param {object} answer
 */
function protocolKeys(answer) {
  return Object.fromEntries(Object.entries(answer).map(([key, value]) => [snakeCase(key), value]));
}

/**
 * Converts the keys of a question to this client's names.
 * @param {object} question
 */
function ownKeys(question) {
  const camelCase = (/** @type {string} */ key) => key.replace(/_(\w)/g, (_, letter) => letter.toUpperCase());
  return Object.fromEntries(Object.entries(question).map(([key, value]) => [camelCase(key), value]));
}

/** @param {any} error */
function failure({ outcome, code, message, ...details }) {
  return { outcome, code, message, ...protocolKeys(details), cause: undefined, results: undefined };
}

/** @param {import('quorder').OperationResult} result */
function resultOf({ receipt, error }) {
  return receipt ? { outcome: 'ok', ...protocolKeys(receipt) } : failure(error);
}

/**
 * @template T
 * @param {AsyncIterable<T>} items
 * @param {number} [count]
 */
async function collect(items, count = Infinity) {
  const all = [];
  for await (const item of items) {
    all.push(item);
    if (all.length === count) break;
  }
  return all;
}

/**
 * @typedef {import('quorder').Job} Job
 * @typedef {{ job: Job, resolve: (attributes: any) => void, reject: (error: Error) => void }} Blocked
 * @type {Map<string, { jobs: Blocked[], stop: AbortController }>}
 */
const workers = new Map();

/** @param {string} name */
function workerOf(name) {
  const worker = workers.get(name) ?? { jobs: [], stop: new AbortController() };
  workers.set(name, worker);
  return worker;
}

/** @type {Record<string, (question: any) => object | Promise<object>>} */
const actions = {
  create: ({ id, machine, attributes, ...options }) => client.create(id, machine, attributes, options),
  send: ({ id, event, attributes, ...options }) => client.send(id, event, attributes, options),
  amend: ({ id, reason, attributes, ...options }) => client.amend(id, reason, attributes, options),
  get: ({ id, ...options }) => client.get(id, options),
  async batch({ operations, ...options }) {
    return { results: (await client.batch(operations.map(ownKeys), options)).map(resultOf) };
  },
  async history({ id, ...options }) {
    const found = client.history(id, options);
    return { events: (await collect(found)).map(protocolKeys), complete: found.complete };
  },
  async resource_history({ kind, name }) {
    const found = client.resourceHistory(kind, name);
    return { count: (await collect(found)).length, complete: found.complete };
  },
  async orders({ machine, ...options }) {
    const found = client.list(machine, options);
    return { orders: await collect(found), complete: found.complete };
  },
  count: ({ machine, ...options }) => client.count(machine, options),
  async take({ machine, state, event, attributes, ...options }) {
    return { orders: await client.take(machine, state, event, attributes, options) };
  },
  async refusals(options) {
    return { refusals: (await collect(client.listRefusals(options))).map(protocolKeys) };
  },
  put_resource: ({ kind, name, capacity, ...options }) => client.putResource(kind, name, capacity, options),
  async get_resources({ kind, names }) {
    return { resources: (await client.getResources(kind, names)).map(protocolKeys) };
  },
  async feed({ count, ...options }) {
    return { events: (await collect(client.feed(options), count)).map(protocolKeys) };
  },
  async consume({ name, file, fail, operate, waitFor, ...options }) {
    /** @type {number[]} */
    const seqs = [];
    const handle = async (/** @type {import('quorder').ConsumerEvent} */ event) => {
      seqs.push(event.seq);
      appendFileSync(file, `${event.seq} ${event.id} ${event.version} ${event.attempt}\n`);
      if (waitFor) await readFile(waitFor);
      if (event.event === fail && event.attempt === 1) throw new Error('no address\x07\r\n');
      return operate && [{ op: 'transition', id: operate, event: 'count' }];
    };
    await client.consume(name, handle, options);
    return { seqs };
  },
  async work({ worker, machine, state, event, failFirst = 0, ...options }) {
    const { jobs, stop } = workerOf(worker);
    /** @type {import('quorder').JobHandler} */
    const block = (job) =>
      new Promise((resolve, reject) => {
        if (jobs.push({ job, resolve, reject }) <= failFirst) reject(new Error('no gas'));
      });
    await client.work(machine, state, event, block, { ...options, signal: stop.signal });
    return {};
  },
  jobs: ({ worker }) => ({
    jobs: workerOf(worker).jobs.map(({ job }) => ({
      ...job.order, attempt: job.attempt, lost: job.signal.aborted,
    })),
  }),
  job_send: ({ worker, job, event, attributes, ...options }) =>
    workerOf(worker).jobs[job].job.send(event, attributes, options),
  job_end({ worker, job, attributes, error }) {
    const { resolve, reject } = workerOf(worker).jobs[job];
    if (error === undefined) resolve(attributes);
    else reject(new Error(error));
    return {};
  },
  stop({ worker }) {
    workerOf(worker).stop.abort();
    return {};
  },
};

/** @param {any} question */
async function answer({ n, do: what, call_ms: deadlineMs, ...question }) {
  const options = deadlineMs === undefined ? {} : { deadlineMs };
  const told = await Promise.resolve(actions[what]({ ...ownKeys(question), ...options })).then(
    (result) => ({ outcome: 'ok', ...protocolKeys(result) }),
    failure,
  );
  process.stdout.write(`${JSON.stringify({ n, ...told })}\n`);
}

const input = createInterface({ input: process.stdin });
input.on('line', (line) => void answer(JSON.parse(line)));
input.on('close', () => void client.close());
