// Injects a bug into the Node.js client, to check that tests/clients/scenarios_test.py detects it. With the
// bug, the client treats every refusal as final, even if a node may still execute an earlier copy of the
// request. That test runs the faulty client like this:
//     node --import ./test/believing.js test/player.js ...

import { register } from 'node:module';

const hooks = `
export async function load(url, context, next) {
  const loaded = await next(url, context);
  if (!url.endsWith('/lib/judge.js')) return loaded;
  const source = String(loaded.source).replace("isWrite && live ? 'again late' : 'final'", "'final'");
  if (source === String(loaded.source)) throw new Error('judge.js has no such rule');
  return { ...loaded, source };
}`;
register(`data:text/javascript,${encodeURIComponent(hooks)}`);
