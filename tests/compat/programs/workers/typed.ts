// Does what program.py does. It also compiles a page with the types of `quorder/browser`.

import type { Job } from 'quorder';
import { owner, type OrdersView, type Stop } from 'quorder/browser';
import { startNode } from 'quorder/testing';
import * as loan from './machines/kit-loan.js';

export const page = (show: (view: OrdersView<{ total: number }>) => void): Stop =>
  owner('', async ({ refresh }) => String(refresh)).orders({ machine: 'kit.loan' }, show);

async function handle(job: Job) {
  if (job.order.id === 'l-1') await job.send('give', { cents: 1 });
  else if (job.order.version === 2 || job.signal.aborted) throw new Error('torn');
  return { cents: 2 };
}

const node = await startNode('loan@1.yaml', 'loan@2.yaml', 'loan@3.yaml');
const [q, ids] = [node.client, ['l-1', 'l-2']];
for (const id of ids) await q.create(id, 'kit.loan', { reader: 'eva', size: 'S' }, { machineVersion: 1 });
await q.work('kit.loan', 'HELD', 'lend', handle, {
  done: 'give', failed: 'hold', heartbeat: 'renew', concurrency: 2, match: { reader: 'eva' },
  attributes: { place: 'top' }, actor: 'ann', waitMs: 0, signal: new AbortController().signal,
});
const found = (await Promise.all(ids.map((id) => loan.getOrder(q, id))))
  .map((one) => one.state === 'HOME' && [one.version, one.attributes.total, one.attributes.size, one.attributes.shelf])
  .join();
await node.stop();
console.log(found === '3,1,SMALL,top,5,2,SMALL,top' ? '1 checks, 0 faults' : found);
