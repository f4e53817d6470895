// Goal: the package can be installed outside the checkout as its README describes, and the first example of
// the README runs there, twice. The files in examples/ run when they are copied into such a project.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { Client } from 'quorder';
import { root, TestCluster } from './cluster.js';

const run = promisify(execFile);
const git = ['-c', 'user.name=test', '-c', 'user.email=test@localhost', '-c', 'commit.gpgsign=false'];

/** Copies the package into a new git repository. @param {string} copy */
async function copyPackage(copy) {
  const listed = ['ls-files', '--cached', '--others', '--exclude-standard', 'package.json', 'src/client/node'];
  const { stdout } = await run('git', ['-C', root, ...listed]);
  for (const name of stdout.trim().split('\n')) {
    await mkdir(dirname(join(copy, name)), { recursive: true });
    await cp(join(root, name), join(copy, name));
  }
  await run('git', ['init', '--quiet', copy]);
  await run('git', ['-C', copy, 'add', '.']);
  await run('git', ['-C', copy, ...git, 'commit', '--quiet', '--message', 'copy']);
}

/**
 * Runs examples in a project that does not use ES modules by default, like one from `npm init`.
 * @param {string} project @param {string} endpoints
 */
async function checkCopiedExamples(project, endpoints) {
  await run('npm', ['pkg', 'set', 'type=commonjs'], { cwd: project });
  const examples = join(project, 'node_modules/quorder/examples');
  await cp(examples, project, { recursive: true });
  const names = await readdir(examples);
  for (const name of names) await run(process.execPath, ['--check', name], { cwd: project });

  const client = new Client(endpoints);
  const service = createServer((_, response) => response.end()).listen(0, '127.0.0.1');
  await once(service, 'listening');
  try {
    await client.putConsumer('notify', { machines: ['order'], fromSeq: 1 });
    const { port } = /** @type {import('node:net').AddressInfo} */ (service.address());
    const words = ['notify.mjs', endpoints, `http://127.0.0.1:${port}/messages`];
    const worker = run(process.execPath, words, { cwd: project });
    const received = await Promise.race([once(service, 'request').then(() => true), worker.then(() => false)]);
    assert.ok(received, 'the worker ended before it sent a message');
    worker.child.kill('SIGTERM');
    await worker;
  } finally {
    service.close();
    await client.close();
  }
}

/** Checks that the declarations serve both module systems. @param {string} project */
async function checkTypes(project) {
  const program = `import { Client, type Order } from 'quorder';
    import { startNode } from 'quorder/testing';
    export const order: Promise<Order> = startNode().then(({ client }) => client.get('o-1'));
    // @ts-expect-error
    new Client(7401);`;
  const files = ['required.cts', 'imported.mts'];
  for (const name of files) await writeFile(join(project, name), program);
  const page = `import { owner, type Order } from 'quorder/browser';
    const me = owner('https://api.shop.example', async ({ refresh }) => String(refresh));
    export const order: Promise<Order<{ address: string }>> = me.get('o-1');
    // @ts-expect-error
    me.orders({ machine: 'order' }, ({ orders }) => orders.length);`;
  await writeFile(join(project, 'page.mts'), page);
  const modules = join(root, 'src/client/node/node_modules');
  const options = ['--strict', '--noEmit', '--module', 'node16', '--target', 'es2022', '--skipDefaultLibCheck'];
  await run(process.execPath, [join(modules, 'typescript/bin/tsc'), ...options, ...files, 'page.mts'], { cwd: project });
}

test('npm installs it from a package file, a folder and a git address', async (t) => {
  const cluster = new TestCluster();
  t.after(() => cluster.end());
  await cluster.start();
  const client = new Client(cluster.addresses);
  await client.putMachine(await readFile(join(root, 'cluster/definitions/order.yaml')));
  await client.close();
  const place = await mkdtemp(join(tmpdir(), 'quorder-install-'));
  t.after(() => rm(place, { recursive: true, force: true }));
  const copy = join(place, 'quorder');
  await copyPackage(copy);

  const page = await readFile(join(root, 'src/client/node/README.md'), 'utf8');
  const example = /```js\n(.*?)```/s.exec(page)?.[1] ?? '';
  const folder = join(copy, 'src/client/node');
  const packed = await run('npm', ['pack', '--silent', folder], { cwd: place });
  const version = await run('npm', ['--version']);
  const ways = {
    packed: [join(place, packed.stdout.trim())],
    // By default, npm 12 runs no `prepare` script in a linked folder, and fetches nothing from git.
    ...(parseInt(version.stdout) < 12 && { linked: [folder], git: [`git+file://${copy}`] }),
  };
  for (const [id, words] of Object.entries(ways)) {
    const project = join(place, id);
    await mkdir(project);
    await writeFile(join(project, 'package.json'), '{}');
    await run('npm', ['install', '--no-audit', '--no-fund', ...words], { cwd: project });
    const program = example.replace(/127[^']*/, cluster.addresses.join()).replaceAll('o-9', id);
    await writeFile(join(project, 'pay.mjs'), program);
    for (const time of ['first', 'second']) {
      const { stdout } = await run(process.execPath, ['pay.mjs'], { cwd: project });
      assert.equal(stdout, 'paid, at version 2\nis PAID now and accepts cancel, correct, ship\n', time);
    }
    await run(process.execPath, ['--no-require-module', '-e', 'require("quorder/testing")'], { cwd: project });
    await run(process.execPath, ['--input-type=module', '-e', 'import { owner } from "quorder/browser"'], { cwd: project });
  }
  await checkTypes(join(place, 'packed'));
  await checkCopiedExamples(join(place, 'packed'), cluster.addresses.join());
});

test('both package.json agree, and the lock file names no registry', async () => {
  const read = async (/** @type {string} */ name) => JSON.parse(await readFile(join(root, name), 'utf8'));
  const [top, own] = [await read('package.json'), await read('src/client/node/package.json')];
  for (const key of ['name', 'version', 'license', 'type', 'engines', 'dependencies']) {
    assert.deepEqual(top[key], own[key], key);
  }
  assert.equal(JSON.stringify(top.exports).replaceAll('src/client/node/', ''), JSON.stringify(own.exports));
  const lock = await readFile(join(root, 'src/client/node/package-lock.json'), 'utf8');
  assert.ok(!lock.includes('"resolved"'));
});
