// A real cluster in run/, started by cluster/local.

import { execFile } from 'node:child_process';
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
  #port = Number(process.env.QO_TEST_PORT ?? 20_000 + (process.pid % 500) * 20);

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
    for (const last = this.#port + 200; ; this.#port += 20) {
      const error = await this.#local('start', '--base-port', `${this.#port}`, ...more).catch((why) => why);
      if (!error) break;
      if (this.#port > last || !/is taken/.test(error.message)) throw error;
    }
    const client = new Client(this.addresses);
    await client.putMachine(TOGGLE);
    await client.close();
  }

  async end() {
    await this.#local('stop');
    await rm(this.directory, { recursive: true, force: true });
  }
}
