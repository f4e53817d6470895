// A real cluster in run/, started by cluster/local.

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { promisify } from 'node:util';
import { Client } from 'quorder';

export const root = new URL('../../../../', import.meta.url).pathname;
const run = promisify(execFile);

// Two states that lead to each other, so that orders never end.
export const TOGGLE = `
machine: toggle
version: 1
initial: A
attributes:
  note: {type: string}
  count: {type: integer}
  weight: {type: number}
  due: {type: timestamp}
  extra: {type: map}
  many: {type: list}
  __proto__: {type: string}
states:
  A: {}
  B: {}
events:
  go:   {from: A, to: B, accepts: [note, count, weight, due, extra, many, __proto__]}
  back: {from: B, to: A, accepts: [note]}
`;

export class TestCluster {
  directory = `${root}run/test-node-${process.pid}`;
  #port = 0;
  /** @type {import('node:stream').Readable | undefined} */
  #reservation;

  get addresses() {
    return [1, 2, 3].map((n) => `127.0.0.1:${this.#port + n}`);
  }

  /** @param {string[]} words */
  async #local(...words) {
    const [command, ...more] = words;
    const env = { ...process.env, QUORDER_POINTER: `${this.directory}/pointer` };
    await run(`${root}cluster/local`, [command, '--data', this.directory, ...more], { env });
  }

  /** @param {string[]} flags options for the nodes */
  async start(...flags) {
    const more = flags.length > 0 ? ['--', ...flags] : [];
    this.#reservation = spawn(`${root}tests/harness/ports.py`).stdout;
    const [line] = await once(this.#reservation, 'data');
    this.#port = Number(line);
    await this.#local('start', '--base-port', `${this.#port}`, ...more);
    const client = new Client(this.addresses);
    await client.putMachine(TOGGLE);
    await client.close();
  }

  async end() {
    await this.#local('stop').finally(() => this.#reservation?.destroy());
    await rm(this.directory, { recursive: true, force: true });
  }
}
