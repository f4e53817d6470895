# A meal from a restaurant to a door, with its driver and its payment.
#
# New in version 4: a price cannot be negative, and a refund is from 0 to the price.
#
# From the kitchen to the door. The first free driver gets the meal.
#> p-1 create payment {customer_id: c-1, amount_cents: 900, currency: EUR} -> AUTHORISED
#> f-1 create food-delivery {customer_id: c-1, restaurant_id: r-1, payment_id: p-1, items: [soup], total_cents: 900} -> PLACED
#> f-1 confirm {prep_minutes: 20} -> CONFIRMED
#> f-1 prepare -> PREPARING
#> f-1 ready -> READY
#> f-1 assign_driver first_of {driver_id: [d-7, d-3]} -> DRIVER_ASSIGNED {driver_id: d-7}
#> f-1 pick_up -> PICKED_UP
#> p-1 = CAPTURED
#> driver/d-7 = 0 free
#> f-1 deliver -> DELIVERED
#> driver/d-7 = 1 free
#
# The restaurant does not answer: the payment is voided.
#> p-1 create payment {customer_id: c-1, amount_cents: 900, currency: EUR} -> AUTHORISED
#> f-1 create food-delivery {customer_id: c-1, restaurant_id: r-1, payment_id: p-1, items: [soup], total_cents: 900} -> PLACED
#> wait 5m
#> f-1 = REJECTED
#> p-1 = VOIDED
#
# The restaurant stops answering while the driver waits: the driver is free, and the payment is voided.
#> p-1 create payment {customer_id: c-1, amount_cents: 900, currency: EUR} -> AUTHORISED
#> f-1 create food-delivery {customer_id: c-1, restaurant_id: r-1, payment_id: p-1, items: [soup], total_cents: 900} -> PLACED
#> f-1 confirm {prep_minutes: 20} -> CONFIRMED
#> f-1 prepare -> PREPARING
#> f-1 ready -> READY
#> f-1 assign_driver {driver_id: d-7} -> DRIVER_ASSIGNED
#> wait 1h
#> f-1 = REJECTED
#> driver/d-7 = 1 free
#> p-1 = VOIDED
#
# Spilled on the way: half of the payment is refunded.
#> p-1 create payment {customer_id: c-1, amount_cents: 900, currency: EUR} -> AUTHORISED
#> f-1 create food-delivery {customer_id: c-1, restaurant_id: r-1, payment_id: p-1, items: [soup], total_cents: 900} -> PLACED
#> f-1 confirm {prep_minutes: 20} -> CONFIRMED
#> f-1 prepare -> PREPARING
#> f-1 ready -> READY
#> f-1 assign_driver {driver_id: d-7} -> DRIVER_ASSIGNED
#> f-1 pick_up -> PICKED_UP
#> f-1 cancel {cancel_reason: spilled, refund_cents: 450} -> REFUNDED
#> p-1 = CAPTURED {refunded_cents: 450}
#
# A meal that is not cooked or not picked up is not charged, and no refund exceeds the price.
#> p-1 create payment {customer_id: c-1, amount_cents: 900, currency: EUR} -> AUTHORISED
#> f-1 create food-delivery {customer_id: c-1, restaurant_id: r-1, payment_id: p-1, items: [soup], total_cents: 900} -> PLACED
#> never f-1 = CANCELLED and p-1 = CAPTURED
#> never f-1 = REJECTED and p-1 = CAPTURED
#> never f-1 where refund_cents > total_cents
#> explore f-1
machine: food-delivery
version: 4
description: A meal from a restaurant to a door
initial: PLACED

attributes:
  customer_id:      {type: string, required: true, immutable: true, indexed: true}
  restaurant_id:    {type: string, required: true, immutable: true, indexed: true}
  payment_id:       {type: string, required: true, immutable: true, unique: true}
  items:            {type: list, required: true, immutable: true}
  total_cents:      {type: integer, required: true, immutable: true, min: 0}
  prep_minutes:     {type: integer}
  driver_id:        {type: string}
  reject_reason:    {type: enum, values: [CLOSED, TOO_BUSY, OUT_OF_STOCK]}
  cancel_reason:    {type: string, personal: true}
  refund_cents:     {type: integer, min: 0, max: total_cents}
  distance_km:      {type: number}
  left_at_the_door: {type: boolean}

resources:
  driver: driver_id

states:
  PLACED:          {timeout: {after: 5m, event: no_answer}}
  CONFIRMED:       {has: [prep_minutes]}
  PREPARING:       {}
  READY:           {}
  DRIVER_ASSIGNED: {holds: [driver], has: [driver_id], timeout: {after: 1h, event: no_answer}}
  PICKED_UP:       {holds: [driver], has: [driver_id]}
  DELIVERED:       {final: true, has: [driver_id]}
  REJECTED:        {final: true}
  CANCELLED:       {final: true}
  REFUNDED:        {final: true, has: [refund_cents]}

# The payment may be in another system: then an `optional` effect is skipped.
events:
  confirm: {from: PLACED, to: CONFIRMED, requires: [prep_minutes], roles: [restaurant]}
  reject:
    from: PLACED
    to: REJECTED
    requires: [reject_reason]
    roles: [restaurant]
    then: [{order: payment_id, event: void, optional: true}]
  no_answer:
    from: [PLACED, DRIVER_ASSIGNED]
    to: REJECTED
    roles: [operator]
    then: [{order: payment_id, event: void, optional: true}]
  prepare: {from: CONFIRMED, to: PREPARING, roles: [restaurant]}
  delay:   {from: [CONFIRMED, PREPARING], requires: [prep_minutes], roles: [restaurant]}
  ready:   {from: PREPARING, to: READY, roles: [restaurant]}
  assign_driver:                     # the first driver, or another one before pick-up
    - {from: READY, to: DRIVER_ASSIGNED, requires: [driver_id], accepts: [distance_km], roles: [dispatch]}
    - {from: DRIVER_ASSIGNED, restart: true, requires: [driver_id], accepts: [distance_km], roles: [dispatch]}
  # The driver gave up, and no other one is known yet.
  unassign_driver: {from: DRIVER_ASSIGNED, to: READY, accepts: [driver_id], roles: [dispatch]}
  pick_up:
    from: DRIVER_ASSIGNED
    to: PICKED_UP
    roles: [driver]
    then: [{order: payment_id, event: capture, optional: true}]
  deliver: {from: PICKED_UP, to: DELIVERED, accepts: [left_at_the_door], roles: [driver]}
  cancel:
    - from: [PLACED, CONFIRMED, PREPARING, READY, DRIVER_ASSIGNED]
      to: CANCELLED
      accepts: [cancel_reason]
      roles: [customer, operator]
      then: [{order: payment_id, event: void, optional: true}]
    - from: PICKED_UP
      to: REFUNDED
      requires: [cancel_reason, refund_cents]
      roles: [operator]
      then: [{order: payment_id, event: refund, with: [refund_cents], optional: true}]
