# A meal, from the order to the door. Its payment, its trip and its messages change in the same step.
#
# A meal needs an authorised payment of its own. The restaurant has five minutes to answer.
#> card create provider -> UP
#> p-1 create charge {provider: card, card: valid, cents: 900} -> DUE
#> p-1 call -> CALLING
#> p-1 done {reference: A-17} -> AUTHORISED
#> c-1 create guest -> ACTIVE
#> m-1 create meal {guest: c-1, restaurant_id: r-1, charge: p-1, dishes: {soup: 1}, address: Hill Road 1, drivers: [d-1, d-2]} -> PLACED
#> m-2 create meal {guest: c-1, restaurant_id: r-2, charge: p-1, dishes: {soup: 1}, address: Hill Road 1, drivers: [d-1, d-2]} !! invalid_transition {order: p-1}
#> m-1 accept {minutes: 20} by r-2 as restaurant !! forbidden
#> wait 5m
#> m-1 = CANCELLED
#> p-1 = DUE {task: VOID}
#> m-1.notice.2 = DUE {to: c-1}
#
# The restaurant never finishes the meal.
#> card create provider -> UP
#> p-1 create charge {provider: card, card: valid, cents: 900} -> DUE
#> p-1 call -> CALLING
#> p-1 done {reference: A-17} -> AUTHORISED
#> c-1 create guest -> ACTIVE
#> m-1 create meal {guest: c-1, restaurant_id: r-1, charge: p-1, dishes: {soup: 1}, address: Hill Road 1, drivers: [d-1, d-2]} -> PLACED
#> m-1 accept {minutes: 20} -> COOKING
#> m-1.trip.2 offer {driver_id: d-1} -> OFFERED
#> m-1.trip.2 accept -> ACCEPTED
#> wait 3h
#> m-1 = CANCELLED
#> p-1 = DUE {task: VOID}
#> driver/d-1 = 1 free
#
# A cancelled meal is refunded or voided, and occupies no driver.
#> card create provider -> UP
#> p-1 create charge {provider: card, card: valid, cents: 900} -> DUE
#> p-1 call -> CALLING
#> p-1 done {reference: A-17} -> AUTHORISED
#> c-1 create guest -> ACTIVE
#> m-1 create meal {guest: c-1, restaurant_id: r-1, charge: p-1, dishes: {soup: 1}, address: Hill Road 1, drivers: [d-1, d-2]} -> PLACED
#> never m-1 = CANCELLED and p-1 = USED
#> never m-1 = CANCELLED and p-1 = CAPTURED
#> never m-1 = CANCELLED and m-1.trip.2 = ACCEPTED
#> never m-1 = CANCELLED and m-1.trip.2 = CARRYING
#> never m-1 = DELIVERED and p-1 where task != CAPTURE
#> explore 3000 m-1 p-1 m-1.trip.2
machine: meal
version: 1
description: A meal, from the order to the door
initial: PLACED
attributes:
  guest:         {type: string, required: true, immutable: true, indexed: true}
  restaurant_id: {type: string, required: true, immutable: true, indexed: true}
  charge:        {type: string, required: true, immutable: true}
  dishes:        {type: counts, required: true, immutable: true}
  address:       {type: string, required: true, personal: true}
  drivers:       {type: list, required: true}         # those near the restaurant
  minutes:       {type: integer, min: 1, max: 120}    # the preparation time
  trip:          {type: string}
  notice:        {type: string}
owners:
  customer:   {is: guest, sees: [dishes, minutes, address]}
  restaurant: {is: restaurant_id, sees: [dishes, minutes]}
resources: {kitchen: restaurant_id}
states:
  PLACED:     {holds: [kitchen], timeout: {after: 5m, event: reject}}
  COOKING:    {holds: [kitchen], has: [minutes, trip], timeout: {after: 3h, event: reject}}
  READY:      {}                                      # the timeouts of the trip end it
  ON_THE_WAY: {timeout: {after: 2h, event: lose}}
  DELIVERED:  {final: true}
  CANCELLED:  {final: true}

# `set: {notice: nil}` makes the cluster choose a new id for the next notice.
events:
  create:
    accepts: []
    roles: [service]
    then:
      - {order: guest, event: order_meal}
      - {order: charge, event: use, with: {meal: id}}
  accept:
    from: PLACED
    to: COOKING
    requires: [minutes]
    roles: [restaurant]
    then:
      - {create: trip, id: trip, with: {meal: id, dishes: dishes, address: address, drivers: drivers}}
      - {create: notice, id: notice, with: {about: id, to: guest, text: '"Your meal is being cooked."'}}
  ready: {from: COOKING, to: READY, roles: [restaurant], then: [{order: trip, event: ready}]}
  correct_address:
    from: [PLACED, COOKING, READY, ON_THE_WAY]
    requires: [address]
    roles: [support]
    then: [{order: trip, event: correct_address, with: [address]}]
  pick_up:
    from: READY
    to: ON_THE_WAY
    set: {notice: nil}
    roles: []
    then:
      - {order: charge, event: capture}
      - {create: notice, id: notice, with: {about: id, to: guest, text: '"Your meal is on its way."'}}
  deliver:
    from: ON_THE_WAY
    to: DELIVERED
    set: {notice: nil}
    roles: []
    then: [{create: notice, id: notice, with: {about: id, to: guest, text: '"Enjoy your meal!"'}}]
  reject:
    from: [PLACED, COOKING, READY]
    to: CANCELLED
    set: {notice: nil}
    roles: [restaurant]
    then:
      - {order: charge, event: void, optional: true}
      - {order: trip, event: stop, optional: true}
      - {create: notice, id: notice, with: {about: id, to: guest, text: '"The restaurant cannot cook. You pay nothing."'}, optional: true}
  no_driver:
    from: [COOKING, READY]
    to: CANCELLED
    set: {notice: nil}
    roles: []
    then:
      - {order: charge, event: void}
      - {create: notice, id: notice, with: {about: id, to: guest, text: '"We found no driver. You pay nothing."'}}
  lose:
    from: ON_THE_WAY
    to: CANCELLED
    set: {notice: nil}
    roles: [support]
    then:
      - {order: charge, event: refund, with: {percent: 100}, optional: true}
      - {order: trip, event: stop, optional: true}
      - {create: notice, id: notice, with: {about: id, to: guest, text: '"Your meal is lost. You get a full refund."'}, optional: true}
  cancel:
    - from: [PLACED, COOKING, READY]
      to: CANCELLED
      set: {notice: nil}
      roles: [customer, support]
      then:
        - {order: charge, event: void}
        - {order: trip, event: stop}
        - {create: notice, id: notice, with: {about: id, to: guest, text: '"Cancelled. You pay nothing."'}}
    - from: ON_THE_WAY
      to: CANCELLED
      set: {notice: nil}
      roles: [customer, support]
      then:
        - {order: charge, event: refund, with: {percent: 50}}
        - {order: trip, event: stop}
        - {create: notice, id: notice, with: {about: id, to: guest, text: '"Cancelled. You get half of the price back."'}}
