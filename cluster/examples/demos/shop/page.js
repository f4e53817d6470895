import { listen, logIn, settings } from './web/owner.js';
import { visitor, watchStage } from './web/stage.js';
import { $, actions, button, card, clock, draw, euros, goods, h, note, product, row, select, words } from './web/view.js';

const ERRORS = { CARD_DECLINED: 'Your card was declined.', CART_CHANGED: 'Your cart has changed or expired.' };
const ORDER_EVENTS = { cancel: 'Cancel', send_back: 'Return' };
const customer = logIn('customer', visitor);
const histories = new Map();
let cart, checkout, orders = [];

const lines = () => Object.entries(cart?.attributes.goods ?? {})
  .map(([article, count]) => ({ article, count, cents: count * cart.attributes.prices[article] }));
const total = () => lines().reduce((sum, { cents }) => sum + cents, 0);

function checkoutStep() {
  const send = (event, attributes) => customer.send(checkout, event, attributes);
  const back = button('Back', () => send(checkout.state === 'SHIPPING' ? 'leave' : 'back'), 'plain');
  const { address = { street: 'Hill Road 1' }, error } = checkout.attributes;
  switch (checkout.state) {
    case 'SHIPPING':
      return [h('label', 'Address', Object.assign(h('input'), { value: address.street, maxLength: 100, required: true })),
        actions(button('To payment', () =>
          $('input').reportValidity() && send('enter_shipping', { address: { street: $('input').value } })), back)];
    case 'PAYMENT':
      return [select('Card', { valid: 'A valid card', declined: 'A card that is declined' }),
        actions(button('To review', () => send('enter_payment', { card: $('select').value })), back)];
    case 'REVIEW':
      return [note(`${euros(total())}, to ${address.street}`),
        actions(button('Place order', () => send('place', { agreed_cents: total() })), back)];
    case 'FAILED':
      return [h('p.problem', ERRORS[error]), actions(button('Try again', () => send('retry')))];
    default:
      return [note('Checking your card…')];
  }
}

function drawCart() {
  draw('#cart', cart?.state === 'FILLED' && [
    ...lines().map(({ article, count, cents }) => row(goods({ [article]: count }), h('span', euros(cents)))),
    row(h('b', 'Total'), h('b', euros(total()))),
    note(`Reserved until ${clock(cart.deadline.at)}`),
    !checkout && actions(button('Check out', () => customer.post('/checkouts')),
      button('Empty', () => customer.send(cart, 'clear'), 'plain'))]);
  draw('#checkout', checkout && card(checkout, 'Checkout', checkoutStep()));
}

function drawOrders() {
  draw('#orders', orders.map((order) => {
    const { total_cents: cents, refund_cents: refund, tracking } = order.attributes;
    return card(order, euros(cents),
      note(goods(order.attributes.goods), refund && `; refund of ${euros(refund)}`),
      h('div.history', histories.get(tracking)?.map(({ to, at }) => row(words(to), h('small', clock(at))))),
      actions(order.allowed.map((event) =>
        event in ORDER_EVENTS && button(ORDER_EVENTS[event], () => customer.send(order, event), 'plain'))));
  }));
}

draw('#products', Object.entries(settings.catalogue).map(([article, cents]) =>
  product(article, words(article), cents, h(`p.note.${article}`, '…'),
    button('Add to cart', () => customer.post('/cart', { article, count: 1 }), 'plain'))));

listen(async () => `/resources/stock?watch=${Object.keys(settings.catalogue)}`, ({ event, data }) => {
  if (event === 'level') draw(`.${data.name}`, `${data.available} left`);
});
customer.follow('cart', (carts) => {
  [cart] = carts;
  drawCart();
});
customer.follow('checkout', (checkouts) => {
  checkout = checkouts.find((one) => !one.final);
  drawCart();
});
customer.follow('order', (newest) => {
  orders = newest;
  drawOrders();
});
customer.follow('order-tracking', async (trackings) => {
  for (const { id, version } of trackings) {
    if (histories.get(id)?.length !== version) histories.set(id, await customer.history(id));
  }
  drawOrders();
});
watchStage();
