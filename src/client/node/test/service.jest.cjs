// Goal: a service can test itself with Jest, which loads modules with require(), gives each test file its own
// built-in classes, and fakes clocks. Method: testing.test.js runs this file with fake timers enabled in the
// configuration, so they are active before the client is loaded. Any use of a fake timer would hang.

const { runInNewContext } = require('node:vm');
const { afterEach, expect, jest: mocks, test } = require('@jest/globals');

const ORDER = `${__dirname}/../../../../cluster/definitions/order.yaml`;
const attributes = { customer_id: 'c', total_cents: 1, currency: 'EUR' };
const RealDate = runInNewContext('Date');

/** @type {import('quorder/testing').TestNode} */
let node;
afterEach(() => node.stop());

test.each([
  ['from the configuration', () => mocks.setSystemTime(0), () => {}],
  ['enabled after loading', () => mocks.useRealTimers(), () => mocks.useFakeTimers({ now: 2e12 })],
  ['of the legacy kind', () => mocks.useFakeTimers({ legacyFakeTimers: true }), () => {}],
])('the client works with fake timers %s', async (_, beforeLoading, afterLoading) => {
  mocks.resetModules();
  beforeLoading();
  const { InvalidTransition } = require('quorder');
  const { startNode } = require('quorder/testing');
  afterLoading();
  node = await startNode(ORDER);
  const { client } = node;
  await client.putConsumer('mail');
  await node.fault('lost_answer');
  expect((await client.create('o-1', 'order', attributes)).replayed).toBe(true);
  await node.fault('unavailable');
  await client.create('o-2', 'order', attributes);
  await expect(client.send('o-1', 'deliver')).rejects.toBeInstanceOf(InvalidTransition);

  await node.advance(new RealDate('2040-01-01'));
  expect(await node.now()).toEqual(new Date('2040-01-01'));
  const before = await client.get('o-1', { asOf: new Date('2039-01-01') });
  expect([before.state, before.attributes]).toStrictEqual(['CLOSED', expect.objectContaining(attributes)]);
  const handler = mocks.fn();
  await client.consume('mail', handler, { waitMs: 50 });
  expect(handler).toHaveBeenCalledTimes(6);
  const feed = client.feed({ fromSeq: 1 });
  expect((await feed.next()).value?.attributes).toStrictEqual(attributes);
  expect(mocks.getTimerCount()).toBe(0);
});
