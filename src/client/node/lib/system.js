// The parts of Node.js that the client uses.
//
// Tests of services replace the global timers, `performance`, `queueMicrotask` and `process.nextTick` with
// fakes. The client must keep real time to talk to a real node, so it uses none of these.
'use strict';

const imported = require('./imported.js');

const { spawn } = imported.childProcess ?? require('node:child_process');
const { randomUUID } = imported.crypto ?? require('node:crypto');
const dns = imported.dns ?? require('node:dns');
const { readFileSync } = imported.fs ?? require('node:fs');
const net = imported.net ?? require('node:net');
const { performance } = imported.perfHooks ?? require('node:perf_hooks');
const timers = imported.timers ?? require('node:timers');
const tls = imported.tls ?? require('node:tls');
const { isDeepStrictEqual, types } = imported.util ?? require('node:util');

const { clearInterval, clearTimeout, setImmediate, setInterval, setTimeout } = timers;
/** Returns milliseconds of a clock that never jumps. */
const monotonic = performance.now.bind(performance);
/** @param {number} ms */
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

module.exports = {
  clearInterval, clearTimeout, dns, isDeepStrictEqual, monotonic, net, pause, randomUUID, readFileSync,
  setImmediate, setInterval, setTimeout, spawn, tls, types,
};
