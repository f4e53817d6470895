// Goal: the token can come from a file in any encoding that editors use, and an empty file is
// reported.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import test from 'node:test';
import { Client } from 'quorder';
import { Security } from '../lib/security.js';
import { root, TestCluster } from './cluster.js';

test('an empty token file is named as the cause of `unauthorized`', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorder-token-'));
  const [tokenFile, secretFile] = [join(directory, 'token'), join(directory, 'secret')];
  writeFileSync(tokenFile, '\n');
  writeFileSync(secretFile, randomBytes(32).toString('hex'), { mode: 0o600 });
  const cluster = new TestCluster();
  await cluster.start('--secret-file', secretFile);
  const client = new Client(cluster.addresses, { tokenFile });
  try {
    await assert.rejects(client.get('o-1'), { code: 'not_found' }); // No token is needed yet.
    execFileSync(`${resolve(root, process.env.QUORDER_BUILD ?? 'build/release')}/tools/ctl/quorderctl`,
      ['--endpoints', cluster.addresses.join(), '--timeout', '60s', '--secret-file', secretFile, 'access', 'on']);
    await assert.rejects(client.get('o-1'), { code: 'unauthorized', message: /token file .* is empty/ });
  } finally {
    await client.close();
    await cluster.end();
    rmSync(directory, { recursive: true });
  }
});

test('a token file can be UTF-8 or UTF-16', () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorder-token-'));
  const tokenFile = join(directory, 'token');
  try {
    for (const [text, encoding] of /** @type {[string, BufferEncoding][]} */ ([
      ['right\n', 'utf8'], ['\ufeffright\r\n', 'utf8'], ['\ufeffright\r\n', 'utf16le']])) {
      writeFileSync(tokenFile, text, encoding);
      assert.equal(new Security({ tokenFile }).token(), 'right', encoding);
    }
  } finally {
    rmSync(directory, { recursive: true });
  }
});
