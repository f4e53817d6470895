// Starts a node for the tests of a service. testing.d.ts describes the interface.
'use strict';

const { Client } = require('./client.js');
const { clearTimeout, readFileSync, setTimeout, spawn } = require('./system.js');
const { isDate, isTime } = require('./values.js');

/** @typedef {import('../testing.js').TestNode} TestNode */
/** @typedef {import('../testing.js').NodeOptions} NodeOptions */

const WAIT_MS_MAX = 60_000; // For the start, and for one advance.
const LOG_CHARACTERS_MAX = 4096;
const PLAIN = { cluster: '', token: '', caFile: '', certFile: '', keyFile: '', serverName: '' };

/**
 * Resolves with the address that the node prints once it is ready.
 * @param {import('node:child_process').ChildProcessWithoutNullStreams} child
 * @returns {Promise<string>}
 */
function readAddress(child) {
  let output = '';
  let log = '';
  /** @type {NodeJS.Timeout} */
  let timer;
  return new Promise((resolve, reject) => {
    timer = setTimeout(() => reject(new Error(`quorderd did not start in time: ${log.trim()}`)), WAIT_MS_MAX);
    child.stderr.setEncoding('utf8').on('data', (text) => (log = (log + text).slice(-LOG_CHARACTERS_MAX)));
    child.stdout.setEncoding('utf8').on('data', (text) => {
      output += text;
      const address = /^listening (\S+)\n/.exec(output)?.[1];
      if (address) resolve(address);
    });
    child.on('error', (cause) => {
      const remedy = 'Install quorderd on the PATH, or set QUORDERD to its path.';
      reject(new Error(`Cannot run ${child.spawnfile}. ${remedy}`, { cause }));
    });
    child.on('close', () => reject(new Error(`quorderd did not start: ${log.trim()}`)));
  }).finally(() => clearTimeout(timer));
}

/** @param {import('../index.js').Time} time */
function formatTime(time) {
  if (isDate(time)) return time.toISOString();
  return new Temporal.Instant(time.epochNanoseconds).toString({ smallestUnit: 'microsecond' });
}

/** @param {Client} client @param {string | URL} file */
async function putFile(client, file) {
  try {
    await client.putMachine(readFileSync(file, 'utf8'));
  } catch (error) {
    if (error instanceof Error && error.name === 'InvalidMachine') {
      error.message = `${String(file)}: ${error.message}`;
    }
    throw error;
  }
}

/**
 * @param {(string | URL | NodeOptions)[]} parameters
 * @returns {Promise<TestNode>}
 */
async function startNode(...parameters) {
  const [first] = parameters;
  const hasOptions = typeof first === 'object' && !('href' in first);
  // A fake `Date` often starts at 0, which the node rejects.
  const clock = (hasOptions && first.clock) || new Date(Math.max(1, Math.floor(Date.now() / 1000)) * 1000);
  const files = /** @type {(string | URL)[]} */ (parameters.slice(hasOptions ? 1 : 0));
  const words = ['--dev', '--temporary', '--listen', '127.0.0.1:0', '--clock', formatTime(clock)];
  const child = spawn(process.env.QUORDERD || 'quorderd', [...words, '--log-level', 'warn']);
  const ended = new Promise((resolve) => child.on('close', resolve));
  /** @type {Client[]} */
  const clients = [];
  const stop = async () => {
    await Promise.all(clients.map((one) => one.close()));
    child.stdin.destroy();
    await ended;
  };
  try {
    const address = await readAddress(child);
    const client = new Client(address, PLAIN);
    // A fault closes the connection of `client`, and the code under test may close `client` itself.
    const control = new Client(address, { ...PLAIN, timeoutMs: WAIT_MS_MAX, deadlineMs: WAIT_MS_MAX });
    clients.push(client, control);
    for (const file of files) await putFile(control, file);
    return {
      client,
      address,
      advance: (time) => control.call('clock.advance', isTime(time) ? { to: time } : { byMs: time }),
      now: async () => new Date(Number((await control.call('ping')).at) / 1000),
      fault: async (next) => void (await control.call('test.fault', { next })),
      stop,
      [Symbol.asyncDispose]: stop,
    };
  } catch (error) {
    child.kill();
    await stop();
    throw error;
  }
}

module.exports = { startNode };
