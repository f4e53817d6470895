// The dialog that creates an order.

import { choose, chosen } from '../../base/address.js';
import { callGateway, path } from '../../base/gateway.js';
import { confirmChange } from '../../components/forms/changes.js';
import { STOCK_MACHINE, bookingsOf, showBookingHelp } from '../inventory/stock.js';

export async function confirmNewOrder() {
  const machine = chosen.machine;
  const { outline } = await callGateway(`/machines/${path(machine)}`); // The machine may have a new version since the page was opened.
  if (!outline) return;
  if (machine === STOCK_MACHINE && bookingsOf(outline, 'stock').length > 0) {
    showBookingHelp();
    return;
  }
  const needed = outline.attributes.filter((attribute) => attribute.required);
  const currencies = outline.attributes.filter(({ name, required }) => !required && needed.some(({ money }) => money?.attribute === name));
  const field = (attribute) => ({ attribute, needed: attribute.required, ...(['counts', 'amounts'].includes(attribute.type) && { map: {} }) });
  const own = { name: 'order id', type: 'string', own: true };
  confirmChange({
    title: `Create an order of “${machine}”?`,
    text: `Its first state is ${outline.initial}.`,
    fields: [{ attribute: own, needed: false }, ...[...currencies, ...needed].map(field)],
    verb: 'Create order',
    send: async (attributes, headers, form) => {
      const id = form.elements[own.name].value;
      const receipt = await callGateway('/orders', { method: 'POST', headers,
        body: `{"machine":${JSON.stringify(machine)},${id && `"id":${JSON.stringify(id)},`}"attributes":${attributes}}` });
      choose({ order: receipt.id, show: null });
    },
  });
}
