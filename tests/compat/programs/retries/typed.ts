// Does what program.py does. It also compiles a page with the types for owners.

import { owner, type Stop } from 'quorder/browser';
import { startNode } from 'quorder/testing';
import * as loan from './machines/kit-loan.js';

export async function page(show: (total?: number | bigint) => void): Promise<Stop> {
  const loans = loan.forOwner(owner('', () => ''));
  await loans.send(await loans.get('l-1'), 'give', { total: 1 });
  return loans.orders({ states: ['KEPT'] }, ({ orders }) => show(orders?.[0].attributes.total));
}

async function handle(job: loan.Job<'lend'>): Promise<loan.Events['give']> {
  if (job.attempt === 1) throw new Error('torn');
  await job.send('renew');
  return { total: Number(job.order.attributes.total) + Number(job.attempt) };
}

const node = await startNode('loan@1.yaml', 'loan@2.yaml', 'loan@3.yaml');
const q = node.client;
await q.create('l-1', 'kit.loan', { total: 950 }, { machineVersion: 2 });
await loan.workThenGive(q, 'KEPT', 'lend', handle, { failed: 'hold', retryMs: [1], waitMs: 0, waitForRetries: true });
const found = await q.get('l-1');
await node.stop();
console.log(found.version === 6 && found.attributes.total === 952 ? '1 checks, 0 faults' : found);
