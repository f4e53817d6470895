import { logIn, settings } from './web/owner.js';
import { markOrder } from './web/rules.js';
import { staffLink, visitor, watchStage } from './web/stage.js';
import { $, actions, button, card, clock, draw, field, note, product, select, words } from './web/view.js';

const RESTAURANT = 'visitor-restaurant';
const customer = logIn('customer', visitor);
const restaurant = logIn('restaurant', RESTAURANT);
const driver = logIn('driver', 'visitor-driver');
const DEADLINES = { PLACED: 'An answer is due', OFFERED: 'An answer is due', ACCEPTED: 'The pick-up is due' };

/* Shows an order, with a button for each of `choices` that the cluster allows. */
function orderCard(owner, order, choices, ...children) {
  const { dishes, minutes, address } = order.attributes;
  return card(order, Object.keys(dishes).map(words).join(', '),
    address && note(`To ${address}`),
    order.deadline && order.state in DEADLINES && note(`${DEADLINES[order.state]} by ${clock(order.deadline.at)}.`),
    order.state === 'COOKING' && note(`The preparation takes ${minutes} minutes.`),
    ...children,
    actions(choices.map(([label, event, style, attributes]) =>
      order.allowed.includes(event) && button(label, () => owner.send(order, event, attributes), style))));
}

const orderMeal = (dish) => $('input').reportValidity() &&
  customer.post('/meals', { restaurant: RESTAURANT, dish, address: $('input').value, card: $('select').value });
draw('#products', Object.entries(settings.catalogue).map(([dish, cents]) =>
  product(dish, words(dish), cents, button('Order', () => orderMeal(dish), 'plain'))));
draw('#card', actions(field('Address', 'Hill Road 1'),
  select('Pay with', { valid: 'A valid card', declined: 'A card that is declined' })));

customer.follow({ machine: 'meal' }, (meals) => {
  markOrder(...meals);
  draw('#customer', meals.map((meal) => orderCard(customer, meal,
    [[meal.state === 'ON_THE_WAY' ? 'Cancel, for half of the price' : 'Cancel', 'cancel', 'plain']],
    !meal.final && staffLink('Correct the address as support', `meal//${meal.id}`))));
});
// Without `states`, meals that have ended would push the waiting ones out of the list.
restaurant.follow({ machine: 'meal', states: ['PLACED', 'COOKING', 'READY'], limit: Infinity }, (meals) =>
  draw('#restaurant', meals.toReversed().map((meal) => orderCard(restaurant, meal, [
    ...[15, 30].map((minutes) => [`Confirm: ${minutes} min`, 'accept', 'main', { minutes }]),
    ['Ready', 'ready'], ['Reject', 'reject', 'plain']]))));
driver.follow({ machine: 'trip' }, (trips) => {
  markOrder(...trips);
  draw('#driver', trips.filter((trip) => !trip.final).map((trip) => orderCard(driver, trip,
    [['Accept', 'accept'], ...(trip.attributes.is_ready ? [['Pick up', 'pick_up']] : []), ['Deliver', 'deliver'],
      ['Decline', 'decline', 'plain']],
    !trip.attributes.is_ready && note('The meal is not ready yet.'))));
});
watchStage();
