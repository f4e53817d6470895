import { logIn, settings } from './web/owner.js';
import { staffLink, visitor, watchStage } from './web/stage.js';
import { actions, button, card, draw, note, product, words } from './web/view.js';

const REASONS = ['CUSTOMER_ABSENT', 'WRONG_ADDRESS', 'DAMAGED', 'LOST'];
const customer = logIn('customer', visitor);
// The visitor also plays two systems, whose messages would come from their servers.
const payments = logIn('payments', visitor);
const partner = logIn('partner', visitor);
let deliveries = [];

async function buy(title, format, cents) {
  const purchase = crypto.randomUUID().slice(-12);
  await payments.post('/payments', { purchase, customer: visitor, title, format, cents });
  draw('#receipt', note(`${title} is paid. `, format === 'ebook' && 'An e-book needs no delivery.'));
}

function deliveryCard(delivery) {
  const { title, delivery_order_number: parcel, failure_reason: reason } = delivery.attributes;
  return card(delivery, title,
    parcel && note(`Parcel ${parcel}`, reason && `: ${words(reason)}`),
    delivery.state === 'PENDING_BY_OPERATOR' && staffLink('Try again as the operator', `delivery//${delivery.id}`),
    delivery.allowed.includes('confirm') && actions(button('Confirm', () => customer.send(delivery, 'confirm'))));
}

function parcelCard({ about, reference, text }) {
  const delivery = deliveries.find(({ id }) => id === about);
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
  actions(button('Buy in print', () => buy(title, 'print', cents), 'plain'),
    button('E-book', () => buy(title, 'ebook', cents), 'plain')))));

customer.follow('delivery', (newest) => {
  deliveries = newest;
  draw('#customer', deliveries.map(deliveryCard));
});
watchStage((records) => draw('#partner', records.filter(({ service }) => service === 'parcel').map(parcelCard)));
