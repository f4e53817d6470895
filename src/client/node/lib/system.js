// The parts of Node.js that the client uses.
//
// Tests of services replace the global timers, `performance`, `queueMicrotask` and `process.nextTick` with
// fakes. The client must keep real time to talk to a real node, so it uses none of these.
'use strict';

// A bundle that is an ES module cannot `require` these.
const { spawn } = process.getBuiltinModule('node:child_process');
const { randomUUID } = process.getBuiltinModule('node:crypto');
const dns = process.getBuiltinModule('node:dns');
const { readFileSync } = process.getBuiltinModule('node:fs');
const net = process.getBuiltinModule('node:net');
const { performance } = process.getBuiltinModule('node:perf_hooks');
const timers = process.getBuiltinModule('node:timers');
const tls = process.getBuiltinModule('node:tls');
const { isDeepStrictEqual, types } = process.getBuiltinModule('node:util');

const { clearInterval, clearTimeout, setImmediate, setInterval, setTimeout } = timers;
/** Returns milliseconds of a clock that never jumps. */
const monotonic = performance.now.bind(performance);
/** @param {number} ms */
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

module.exports = {
  clearInterval, clearTimeout, dns, isDeepStrictEqual, monotonic, net, pause, randomUUID, readFileSync,
  setImmediate, setInterval, setTimeout, spawn, tls, types,
};
