# A meal, from the order to the door, with everything that must happen in the same step.
#
# - A meal is accepted only if its payment is authorised (charge.yaml) and the guest has not used up the
#   quota (guest.yaml).
# - A kitchen has a capacity, set with `quorderctl resource put kitchen/r-1 20`. If it cooks that many meals,
#   new ones are refused until one is ready. Without it the capacity is 1; with 0 the restaurant is closed.
# - `accept` looks for a driver (trip.yaml). The driver's `pick_up` captures the money, and `deliver` ends the
#   meal. A meal that is cancelled releases the money and the driver.
# - Guests receive a message about each of these steps (notice.yaml).
#
# New in version 3: only the trip can send `pick_up` and `deliver`. A meal can be cancelled even if its charge
# was voided or its trip was stopped before, which only access control prevents.
#
# From the order to the door.
#> card create provider -> UP
#> c-1 create guest -> ACTIVE
#> p-1 create charge {provider: card, cents: 900} -> DUE
#> m-1 create meal {guest: c-1, restaurant_id: r-1, charge: p-1, dishes: {soup: 1}} !! invalid_transition {from: DUE}
#> p-1 call -> CALLING
#> p-1 done {reference: A-17} -> AUTHORISED
#> m-1 create meal {guest: c-1, restaurant_id: r-1, charge: p-1, dishes: {soup: 1}} -> PLACED
#> m-1 accept {minutes: 20} -> COOKING {trip: m-1.trip.2}
#> m-1.notice.2 = DUE {to: c-1, text: accepted}
#> m-1.trip.2 offer {driver_id: d-7} -> OFFERED
#> m-1.trip.2 accept {answer_of: d-7} -> ACCEPTED
#> m-1.trip.2 pick_up !! invalid_transition {order: m-1}
#> m-1 ready -> READY
#> m-1.trip.2 pick_up -> CARRYING
#> m-1 = ON_THE_WAY
#> p-1 = DUE {task: CAPTURE}
#> m-1.trip.2 deliver -> OVER
#> m-1 = DELIVERED
#> m-1.notice.5 = DUE {to: c-1, text: delivered}
#> driver/d-7 = 1 free
#
# The kitchen is full. A restaurant that does not answer loses the meal, and the money is released.
#> card create provider -> UP
#> c-1 create guest -> ACTIVE
#> p-1 create charge {provider: card, cents: 900} -> DUE
#> p-1 call -> CALLING
#> p-1 done {reference: A-17} -> AUTHORISED
#> p-2 create charge {provider: card, cents: 900} -> DUE
#> p-2 call -> CALLING
#> p-2 done {reference: A-18} -> AUTHORISED
#> put kitchen/r-1 1
#> m-1 create meal {guest: c-1, restaurant_id: r-1, charge: p-1, dishes: {soup: 1}} -> PLACED
#> m-2 create meal {guest: c-1, restaurant_id: r-1, charge: p-2, dishes: {soup: 1}} !! resource_taken {resource: kitchen/r-1}
#> c-1 = ACTIVE {meals: 1}
#> wait 2m
#> m-1.notice.2 = DUE {to: r-1, text: waiting}
#> wait 3m
#> m-1 = CANCELLED
#> p-1 = DUE {task: VOID}
#> m-2 create meal {guest: c-1, restaurant_id: r-1, charge: p-2, dishes: {soup: 1}} -> PLACED
#
# The driver has an accident. Another one takes over, and the money is captured once. The soup is spilled, so
# the guest gets the money back.
#> card create provider -> UP
#> c-1 create guest -> ACTIVE
#> p-1 create charge {provider: card, cents: 900} -> DUE
#> p-1 call -> CALLING
#> p-1 done {reference: A-17} -> AUTHORISED
#> m-1 create meal {guest: c-1, restaurant_id: r-1, charge: p-1, dishes: {soup: 1}} -> PLACED
#> m-1 accept {minutes: 20} -> COOKING
#> m-1 ready -> READY
#> m-1.trip.2 offer {driver_id: d-7} -> OFFERED
#> m-1.trip.2 accept {answer_of: d-7} -> ACCEPTED
#> m-1.trip.2 pick_up -> CARRYING
#> m-1.trip.2 replace -> WANTED
#> m-1.trip.2 offer {driver_id: d-3} -> OFFERED
#> m-1.trip.2 accept {answer_of: d-3} -> ACCEPTED
#> m-1.trip.2 pick_up -> CARRYING
#> p-1 = DUE {task: CAPTURE}
#> p-1 call -> CALLING
#> p-1 done -> CAPTURED
#> m-1 cancel {reason: spilled, refund_cents: 900} -> CANCELLED
#> p-1 = DUE {task: REFUND, refund_cents: 900}
#> m-1.trip.2 = OVER
#> wait 90d
#> m-1 = CANCELLED {reason: nil, refund_cents: 900}
#
# A meal that is cancelled on its way is refunded, and frees its driver. The search stops at its bound.
#> card create provider -> UP
#> c-1 create guest -> ACTIVE
#> p-1 create charge {provider: card, cents: 900} -> DUE
#> p-1 call -> CALLING
#> p-1 done {reference: A-17} -> AUTHORISED
#> m-1 create meal {guest: c-1, restaurant_id: r-1, charge: p-1, dishes: {soup: 1}} -> PLACED
#> m-1 accept {minutes: 20} -> COOKING
#> m-1 ready -> READY
#> m-1.trip.2 offer {driver_id: d-7} -> OFFERED
#> m-1.trip.2 accept {answer_of: d-7} -> ACCEPTED
#> m-1.trip.2 pick_up -> CARRYING
#> never m-1 = CANCELLED and p-1 where task != REFUND or refund_cents > cents
#> never m-1 = CANCELLED and m-1.trip.2 = CARRYING
#> explore 500 m-1 p-1 m-1.trip.2
#
# A charge is captured exactly if a driver has picked the meal up. This search covers only the first steps.
#> card create provider -> UP
#> c-1 create guest -> ACTIVE
#> p-1 create charge {provider: card, cents: 900} -> DUE
#> p-1 call -> CALLING
#> p-1 done {reference: A-17} -> AUTHORISED
#> m-1 create meal {guest: c-1, restaurant_id: r-1, charge: p-1, dishes: {soup: 1}} -> PLACED
#> never m-1 = CANCELLED and p-1 = USED
#> never m-1 = CANCELLED and p-1 where task = CAPTURE
#> never m-1 = DELIVERED and p-1 where not task in [CAPTURE, REFUND]
#> never m-1 = READY and m-1.trip.2 = CARRYING
#> explore 2000 m-1 p-1 m-1.trip.2
machine: meal
version: 3
description: A meal, from the order to the door
initial: PLACED
forget: 90d

attributes:
  guest:         {type: string, required: true, immutable: true, indexed: true}
  restaurant_id: {type: string, required: true, immutable: true, indexed: true}
  charge:        {type: string, required: true, immutable: true}
  dishes:        {type: counts, required: true, immutable: true}     # {soup: 2}
  address:       {type: map, personal: true}
  minutes:       {type: integer, min: 0}     # until the meal is ready
  reason:        {type: string, personal: true}     # free text
  refund_cents:  {type: integer}
  trip:          {type: string}              # ids of the orders that this one has created
  notice:        {type: string}

resources:
  kitchen: restaurant_id

states:
  PLACED:     {holds: [kitchen], timeouts: [{after: 2m, event: remind}, {after: 5m, event: no_answer}]}
  COOKING:    {holds: [kitchen], has: [minutes, trip]}
  READY:      {has: [trip]}
  ON_THE_WAY: {has: [trip]}
  DELIVERED:  {final: true}
  CANCELLED:  {final: true}

# `set: {notice: nil}` makes the cluster choose a new id for the next notice.
events:
  create:
    then:
      - {order: guest, event: order_meal}
      - {order: charge, event: use, with: {meal: id}}
  accept:
    from: PLACED
    to: COOKING
    requires: [minutes]
    set: {notice: nil}
    then:
      - {create: trip, id: trip, with: {meal: id}}
      - {create: notice, id: notice, with: {about: id, to: guest, text: '"accepted"'}}
  ready: {from: COOKING, to: READY}
  pick_up:
    - from: READY
      to: ON_THE_WAY
      roles: []
      set: {notice: nil}
      then:
        - {order: charge, event: capture}
        - {create: notice, id: notice, with: {about: id, to: guest, text: '"on its way"'}}
    - {from: ON_THE_WAY, roles: []}     # by a second driver
  deliver:
    from: ON_THE_WAY
    to: DELIVERED
    roles: []
    set: {notice: nil}
    then: [{create: notice, id: notice, with: {about: id, to: guest, text: '"delivered"'}}]
  remind:
    from: PLACED
    set: {notice: nil}
    then: [{create: notice, id: notice, with: {about: id, to: restaurant_id, text: '"waiting"'}, optional: true}]
  no_answer:
    from: PLACED
    to: CANCELLED
    set: {notice: nil}
    then:
      - {order: charge, event: void, optional: true}
      - {create: notice, id: notice, with: {about: id, to: guest, text: '"cancelled"'}, optional: true}
  cancel:
    - from: [PLACED, COOKING, READY]
      to: CANCELLED
      requires: [reason]
      set: {notice: nil}
      then:
        - {order: charge, event: void, optional: true}
        - {order: trip, event: stop, optional: true}
        - {create: notice, id: notice, with: {about: id, to: guest, text: '"cancelled"'}}
    - from: ON_THE_WAY
      to: CANCELLED
      requires: [reason, refund_cents]
      set: {notice: nil}
      then:
        - {order: charge, event: refund, with: [refund_cents]}
        - {order: trip, event: stop, optional: true}
        - {create: notice, id: notice, with: {about: id, to: guest, text: '"cancelled"'}}
