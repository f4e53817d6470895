import { logIn, settings } from './web/owner.js';
import { markOrder } from './web/rules.js';
import { staffLink, visitor, watchStage } from './web/stage.js';
import { $, actions, button, card, draw, euros, field, note, product, words } from './web/view.js';

const REASONS = ['CUSTOMER_ABSENT', 'WRONG_ADDRESS', 'DAMAGED', 'LOST'];
const customer = logIn('customer', visitor);
// The visitor also plays two systems, whose messages would come from their servers.
const payments = logIn('payments', visitor);
const partner = logIn('partner', visitor);
let deliveries = [], basket;

const titles = (books) => Object.entries(books).map(([title, count]) => `${count} × ${title}`).join(', ');
const price = (books) =>
  Object.entries(books).reduce((sum, [title, count]) => sum + count * settings.catalogue[title], 0);

/* Each content of the basket is one purchase, however often its payment is reported. */
function fillBasket(books) {
  basket = { books, purchase: crypto.randomUUID().slice(-12), cents: price(books) };
  draw('#basket', basket.cents ? `${titles(books)}: ${euros(basket.cents)}` : 'Your basket is empty.');
}

async function buy(format) {
  if (!basket.cents) throw new Error('Add a book first.');
  if (!$('input').reportValidity()) return;
  await payments.post('/payments', { ...basket, customer: visitor, address: $('input').value, format });
  draw('#receipt', note(`Paid: ${titles(basket.books)}. `, format === 'ebook' && 'An e-book needs no delivery.'));
  fillBasket({});
}

function deliveryCard(delivery) {
  const { books, address, delivery_order_number: parcel, failure_reason: reason } = delivery.attributes;
  const operate = (label) => staffLink(`${label} as the operator`, `delivery//${delivery.id}`);
  return card(delivery, titles(books),
    note(`To ${address}`),
    parcel && note(`Parcel ${parcel}`),
    reason && note(`Failed: ${words(reason)}`),
    ['CREATED', 'PICKED_UP'].includes(delivery.state) && operate('Correct the address'),
    delivery.state === 'PENDING_BY_OPERATOR' && actions(operate('Correct the address'), operate('Try again')),
    delivery.allowed.includes('confirm') && actions(button('Confirm', () => customer.send(delivery, 'confirm'))));
}

/* `records` are the partner's, newest first. */
function parcelCard({ about, reference }, records) {
  const delivery = deliveries.find(({ id }) => id === about);
  const text = `To ${records.find((record) => record.about === about).text}`;
  const report = (message, body) => () => partner.post(`/parcels/${reference}/${message}`, body);
  switch (delivery?.state) {
    case 'CREATED':
      return card(delivery, text, actions(button('Pick up', report('picked-up', { delivery: about }))));
    case 'PICKED_UP':
      return card(delivery, text, actions(button('Deliver', report('delivered'))), note('Or report a failure:'),
        actions(REASONS.map((reason) => button(words(reason), report('failed', { reason }), 'plain'))));
    default:
      return null;
  }
}

draw('#products', Object.entries(settings.catalogue).map(([title, cents]) => product(title, title, cents,
  button('Add to basket', () => fillBasket({ ...basket.books, [title]: (basket.books[title] ?? 0) + 1 }), 'plain'))));
draw('#purchase', actions(field('Address', 'Hill Road 1'), button('Buy in print', () => buy('print')),
  button('Buy as e-books', () => buy('ebook'), 'plain'), button('Empty', () => fillBasket({}), 'plain')));
fillBasket({});

customer.follow({ machine: 'delivery' }, (newest) => {
  deliveries = newest;
  markOrder(...deliveries);
  draw('#customer', deliveries.map(deliveryCard));
});
watchStage((records) => draw('#partner',
  records.filter(({ service }) => service === 'parcel').map((parcel) => parcelCard(parcel, records))));
