// The dialog that creates an order.

import { choose, chosen, watchAddress } from '../../base/address.js';
import { callGateway, path } from '../../base/gateway.js';
import { confirmChange } from '../../components/forms/changes.js';
import { linkTo } from '../../components/links.js';
import { showNotice } from '../../components/notices.js';
import { STOCK_MACHINE, bookingsOf, showBookingHelp } from '../inventory/stock.js';

export async function confirmNewOrder() {
  const machine = chosen.machine;
  const isWanted = watchAddress();
  const { outline } = await callGateway(`/machines/${path(machine)}`); // The machine may have a new version since the page was opened.
  if (!outline || !isWanted()) return;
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
      if (isWanted()) choose({ order: receipt.id, show: null });
      else showNotice('Created the order ', linkTo(receipt.id, machine), '.');
    },
  });
}
