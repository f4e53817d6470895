// The parts of Node.js that the client uses.
//
// Tests of services replace the global timers, `performance`, `queueMicrotask` and `process.nextTick` with
// fakes. The client must keep real time to talk to a real node, so it uses none of these.
'use strict';

// A bundle that is an ES module has no `require`. From Node.js 20.16 on, this function replaces it.
/** @type {(name: string) => undefined} */
const builtin = (name) => /** @type {any} */ (process).getBuiltinModule?.(name);

const { spawn } = builtin('node:child_process') ?? require('node:child_process');
const { randomUUID } = builtin('node:crypto') ?? require('node:crypto');
const { readFileSync } = builtin('node:fs') ?? require('node:fs');
const net = builtin('node:net') ?? require('node:net');
const { performance } = builtin('node:perf_hooks') ?? require('node:perf_hooks');
const timers = builtin('node:timers') ?? require('node:timers');
const tls = builtin('node:tls') ?? require('node:tls');
const { types } = builtin('node:util') ?? require('node:util');

const { clearInterval, clearTimeout, setImmediate, setInterval, setTimeout } = timers;
/** Returns milliseconds of a clock that never jumps. */
const monotonic = performance.now.bind(performance);
/** @param {number} ms */
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

module.exports = {
  clearInterval, clearTimeout, monotonic, net, pause, randomUUID, readFileSync, setImmediate, setInterval,
  setTimeout, spawn, tls, types,
};
