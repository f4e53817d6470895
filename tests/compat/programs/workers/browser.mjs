// Uses `quorder/browser`: browser.mjs URL JWT. The gateway has the data of wire.py.

import { owner, QuorderError } from 'quorder/browser';

const [url, fresh] = process.argv.slice(2);
let jwt = 'expired';
const me = owner(url, ({ refresh }) => (jwt = refresh ? fresh : jwt));
const order = await me.get('w-2');
const found = [order.allowed];
const give = (key) => me.send(order, 'give', { cents: 5 }, { key });

await new Promise((resolve) => {
  const stop = me.orders({ machine: 'kit.loan', states: ['LENT'], limit: 9 }, (view) => {
    if (view.live && view.orders.length > 0) give('first');
    else if (view.live) resolve([found.push(view.more, view.error === null), stop()]);
  });
});
await new Promise((resolve) => {
  const stop = owner(url).stock('kit.stock', ['mug'], (view) => {
    if (view.live) resolve([found.push(view.levels.mug), stop()]);
  });
});
const error = await give('second').catch((thrown) => thrown);
found.push((await give('first')).replayed, (await me.history('w-2')).at(-1).attributes.cents,
  error instanceof QuorderError, error.code, error.outcome, error.status, error.key);
const wanted = 'give,false,true,9,true,5,true,version_conflict,refused,409,second';
console.log(found.join() === wanted ? '1 checks, 0 faults' : found.join());
