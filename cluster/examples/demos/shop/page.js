import { logIn, settings } from './web/owner.js';
import { markOrder } from './web/rules.js';
import { visitor, watchStage } from './web/stage.js';
import {
  $, actions, button, card, clock, draw, euros, field, goods, h, note, product, row, select, showLive, words,
} from './web/view.js';

const ERRORS = {
  CARD_DECLINED: 'Your card was declined.',
  CART_CHANGED: 'Your cart has changed or expired.',
  SOLD_OUT: 'We no longer have all goods in your cart. Please remove some.',
  NO_ANSWER: 'We could not check your card in time.',
};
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
      return [field('Address', address.street),
        actions(button('To payment', () =>
          $('input').reportValidity() && send('enter_shipping', { address: { street: $('input').value } })), back)];
    case 'PAYMENT':
      return [select('Card', { valid: 'A valid card', declined: 'A card that is declined' }),
        actions(button('To review', () => send('enter_payment', { card: $('select').value })), back)];
    case 'REVIEW':
      if (lines().length === 0) return [note('Add an item to place your order.'), actions(back)];
      return [note(`${euros(total())}, to ${address.street}`),
        actions(button('Place order', () => send('place', { agreed_cents: total() })), back)];
    case 'FAILED':
      return [h('p.problem', ERRORS[error]), actions(button('Try again', () => send('retry')),
        button('Leave', () => send('leave'), 'plain'))];
    default:
      return [note('Checking your card…')];
  }
}

function drawCart() {
  draw('#cart', cart?.state === 'FILLED' && [
    ...lines().map(({ article, count, cents }) => row(goods({ [article]: count }), h('span', euros(cents), ' ',
      button('Remove one', () => customer.post('/cart/removals', { article, count: 1 }), 'small')))),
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

customer.stock('stock', Object.keys(settings.catalogue), ({ levels, live }) => {
  showLive('stock', live);
  for (const [name, count] of Object.entries(levels)) draw(`.${name}`, `${count} left`);
});
customer.follow({ machine: 'cart' }, (carts) => {
  [cart] = carts;
  markOrder(cart);
  drawCart();
});
customer.follow({ machine: 'checkout', limit: 1 }, ([newest]) => {
  checkout = newest?.final ? undefined : newest;
  markOrder(newest);
  drawCart();
});
customer.follow({ machine: 'order' }, (newest) => {
  orders = newest;
  markOrder(...orders);
  drawOrders();
});
customer.follow({ machine: 'order-tracking' }, async (trackings) => {
  markOrder(...trackings);
  for (const { id, version } of trackings) {
    if (histories.get(id)?.length === version) continue;
    const events = await customer.history(id);
    if (events.length > (histories.get(id)?.length ?? 0)) histories.set(id, events); // Answers can overtake.
  }
  drawOrders();
});
watchStage();
