# A meal, from the order to the door. Its payment, its trip and its messages change in the same step.
#
# A meal needs an authorised payment of its own. The restaurant has five minutes to answer.
#> card create provider -> UP
#> p-1 create charge {provider: card, card: valid, cents: 900} -> DUE
#> p-1 call -> CALLING
#> p-1 done {reference: A-17} -> AUTHORISED
#> c-1 create guest -> ACTIVE
#> m-1 create meal {guest: c-1, restaurant_id: r-1, charge: p-1, dishes: {soup: 1}, drivers: [d-1, d-2]} -> PLACED
#> m-2 create meal {guest: c-1, restaurant_id: r-2, charge: p-1, dishes: {soup: 1}, drivers: [d-1, d-2]} !! invalid_transition {order: p-1}
#> m-1 accept {minutes: 20} by r-2 as restaurant !! forbidden
#> wait 5m
#> m-1 = CANCELLED
#> p-1 = DUE {task: VOID}
#> m-1.notice.2 = DUE {to: c-1}
#
# A cancelled meal costs nothing and occupies no driver.
#> card create provider -> UP
#> p-1 create charge {provider: card, card: valid, cents: 900} -> DUE
#> p-1 call -> CALLING
#> p-1 done {reference: A-17} -> AUTHORISED
#> c-1 create guest -> ACTIVE
#> m-1 create meal {guest: c-1, restaurant_id: r-1, charge: p-1, dishes: {soup: 1}, drivers: [d-1, d-2]} -> PLACED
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
  drivers:       {type: list, required: true}         # those near the restaurant
  minutes:       {type: integer, min: 1, max: 120}    # the preparation time
  trip:          {type: string}
  notice:        {type: string}
owners:
  customer:   {is: guest, sees: [dishes, minutes]}
  restaurant: {is: restaurant_id, sees: [dishes, minutes]}
resources: {kitchen: restaurant_id}
states:
  PLACED:     {holds: [kitchen], timeout: {after: 5m, event: reject}}
  COOKING:    {holds: [kitchen], has: [minutes, trip]}
  READY:      {}
  ON_THE_WAY: {}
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
      - {create: trip, id: trip, with: {meal: id, dishes: dishes, drivers: drivers}}
      - {create: notice, id: notice, with: {about: id, to: guest, text: '"Your meal is being cooked."'}}
  ready: {from: COOKING, to: READY, roles: [restaurant], then: [{order: trip, event: ready}]}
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
        - {order: charge, event: refund}
        - {order: trip, event: stop}
        - {create: notice, id: notice, with: {about: id, to: guest, text: '"Cancelled. You get a refund."'}}
