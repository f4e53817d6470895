import childProcess from 'node:child_process';
import crypto from 'node:crypto';
import dns from 'node:dns';
import fs from 'node:fs';
import net from 'node:net';
import perfHooks from 'node:perf_hooks';
import timers from 'node:timers';
import tls from 'node:tls';
import util from 'node:util';
import imported from '../imported.js';

Object.assign(imported, { childProcess, crypto, dns, fs, net, perfHooks, timers, tls, util });
