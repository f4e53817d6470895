// A simulated node on a free local port. The test provides its answers.

import { createServer } from 'node:net';
import { decodeMultiStream, encode } from '@msgpack/msgpack';

/**
 * Returns the answer to a request: an error or a result. If it calls `lose()`, the connection is closed and
 * the client gets no answer.
 * @typedef {(params: any, request: { method: string, lose: () => void }) => Said | Promise<Said>} Answer
 * @typedef {{ error?: [number, string, object], result?: object }} Said
 */

export class Peer {
  /** @type {{ method: string, params: any }[]} */
  requests = []; // All requests except hello.
  hellos = 0;
  isLeader = true;
  epoch = 1;
  advertised = ''; // If set, replaces its own address as that of the leader.
  /** @type {Set<import('node:net').Socket>} */
  #sockets = new Set();
  #server;

  /** @param {Answer} answer */
  constructor(answer) {
    this.#server = createServer((socket) => void this.#serve(socket, answer));
  }

  /** @param {number} [port] a free one by default */
  async listen(port = 0) {
    await /** @type {Promise<void>} */ (
      new Promise((resolve) => this.#server.listen(port, '127.0.0.1', resolve))
    );
    return this;
  }

  get address() {
    const { port } = /** @type {import('node:net').AddressInfo} */ (this.#server.address());
    return `127.0.0.1:${port}`;
  }

  close() {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  /**
   * @param {import('node:net').Socket} socket
   * @param {Answer} answer
   */
  async #serve(socket, answer) {
    this.#sockets.add(socket);
    socket.on('error', () => {});
    const lose = () => socket.resetAndDestroy();
    try {
      for await (const message of decodeMultiStream(socket)) {
        const [, msgid, method, [params] = [{}]] = /** @type {any} */ (message);
        if (method === 'hello') this.hellos += 1;
        else this.requests.push({ method, params });
        const leader = this.isLeader ? this.advertised || this.address : null;
        const hello = { protocol: 1, cluster_id: 'c', leader, epoch: this.epoch };
        const said = method === 'hello' ? { result: hello } : answer(params, { method, lose });
        void Promise.resolve(said).then(({ error = null, result = null }) => {
          if (!socket.destroyed) socket.write(encode([1, msgid, error, result]));
        });
      }
    } catch {
      // The connection has ended.
    }
    this.#sockets.delete(socket);
  }
}
