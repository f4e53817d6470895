import { logIn, settings } from './web/owner.js';
import { visitor, watchStage } from './web/stage.js';
import { $, actions, button, card, clock, draw, note, product, select, words } from './web/view.js';

const RESTAURANT = 'visitor-restaurant';
const customer = logIn('customer', visitor);
const restaurant = logIn('restaurant', RESTAURANT);
const driver = logIn('driver', 'visitor-driver');

/* Shows an owner's orders, with a button for each of `choices` that the cluster allows. */
function pane(selector, owner, machine, choices) {
  owner.follow(machine, (orders) => draw(selector, orders.map((order) => {
    const { dishes, minutes, is_ready: isReady } = order.attributes;
    const isEarly = order.state === 'ACCEPTED' && !isReady;
    return card(order, Object.keys(dishes).map(words).join(', '),
      order.deadline && note(`An answer is due by ${clock(order.deadline.at)}.`),
      order.state === 'COOKING' && note(`The preparation takes ${minutes} minutes.`),
      isEarly ? note('The meal is not ready yet.') : actions(choices.map(([label, event, style, attributes]) =>
        order.allowed.includes(event) && button(label, () => owner.send(order, event, attributes), style))));
  })));
}

const orderMeal = (dish) => customer.post('/meals', { restaurant: RESTAURANT, dish, card: $('select').value });
draw('#products', Object.entries(settings.catalogue).map(([dish, cents]) =>
  product(dish, words(dish), cents, button('Order', () => orderMeal(dish), 'plain'))));
draw('#card', actions(select('Pay with', { valid: 'A valid card', declined: 'A card that is declined' })));

pane('#customer', customer, 'meal', [['Cancel', 'cancel', 'plain']]);
pane('#restaurant', restaurant, 'meal', [
  ...[15, 30].map((minutes) => [`Confirm: ${minutes} min`, 'accept', 'main', { minutes }]),
  ['Ready', 'ready'], ['Reject', 'reject', 'plain']]);
pane('#driver', driver, 'trip', [
  ['Accept', 'accept'], ['Decline', 'decline', 'plain'], ['Pick up', 'pick_up'], ['Deliver', 'deliver']]);
watchStage();
