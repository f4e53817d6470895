# Superseded by food-delivery@2.yaml. For a new cluster, use the latest version.
# A meal from a restaurant to a door.
#
# The restaurant has five minutes to confirm; otherwise the order is REJECTED. Before pick-up, an order
# can be CANCELLED without costs. After pick-up, the meal is lost, so that cancelling requires a reason
# and the refund, and the order ends as REFUNDED.
#
# From the kitchen to the door. The first driver gives up.
#> f-1 create food-delivery {customer_id: c-1, restaurant_id: r-1, payment_id: p-1, items: [soup], total_cents: 900} -> PLACED
#> f-1 confirm {prep_minutes: 20} -> CONFIRMED
#> f-1 prepare -> PREPARING
#> f-1 delay {prep_minutes: 30} -> PREPARING {prep_minutes: 30}
#> f-1 ready -> READY
#> f-1 assign_driver {driver_id: d-7} -> DRIVER_ASSIGNED
#> f-1 unassign_driver {driver_id: nil} -> READY {driver_id: nil}
#> f-1 assign_driver {driver_id: d-3, distance_km: 2.5} -> DRIVER_ASSIGNED
#> f-1 pick_up -> PICKED_UP
#> f-1 deliver {left_at_the_door: true} -> DELIVERED
#
# The restaurant does not answer. Later versions then void a payment, which this flow does not have.
#> f-1 create food-delivery@1 {customer_id: c-1, restaurant_id: r-1, payment_id: p-1, items: [soup], total_cents: 900} -> PLACED
#> wait 5m
#> f-1 = REJECTED
#
# Cancelling after pick-up requires a reason and the refund.
#> f-1 create food-delivery {customer_id: c-1, restaurant_id: r-1, payment_id: p-1, items: [soup], total_cents: 900} -> PLACED
#> f-1 confirm {prep_minutes: 20} -> CONFIRMED
#> f-1 prepare -> PREPARING
#> f-1 ready -> READY
#> f-1 assign_driver {driver_id: d-7} -> DRIVER_ASSIGNED
#> f-1 pick_up -> PICKED_UP
#> f-1 cancel !! invalid_attribute {attribute: cancel_reason, why: missing}
#> f-1 cancel {cancel_reason: spilled, refund_cents: 450} -> REFUNDED
machine: food-delivery
version: 1
description: A meal from a restaurant to a door
initial: PLACED

attributes:
  customer_id:      {type: string, required: true, immutable: true}
  restaurant_id:    {type: string, required: true, immutable: true}
  payment_id:       {type: string, required: true, immutable: true, unique: true}
  items:            {type: list, required: true, immutable: true}
  total_cents:      {type: integer, required: true, immutable: true}
  prep_minutes:     {type: integer}
  driver_id:        {type: string}
  reject_reason:    {type: enum, values: [CLOSED, TOO_BUSY, OUT_OF_STOCK]}
  cancel_reason:    {type: string}
  refund_cents:     {type: integer}
  distance_km:      {type: number}
  left_at_the_door: {type: boolean}

states:
  PLACED:          {timeout: {after: 5m, event: no_answer}}
  CONFIRMED:       {has: [prep_minutes]}
  PREPARING:       {}
  READY:           {}
  DRIVER_ASSIGNED: {has: [driver_id]}
  PICKED_UP:       {has: [driver_id]}
  DELIVERED:       {final: true, has: [driver_id]}
  REJECTED:        {final: true}
  CANCELLED:       {final: true}
  REFUNDED:        {final: true, has: [refund_cents]}

events:
  confirm:   {from: PLACED, to: CONFIRMED, requires: [prep_minutes], roles: [restaurant]}
  reject:    {from: PLACED, to: REJECTED, requires: [reject_reason], roles: [restaurant]}
  no_answer: {from: PLACED, to: REJECTED, roles: [operator]}
  prepare:   {from: CONFIRMED, to: PREPARING, roles: [restaurant]}
  delay:     {from: [CONFIRMED, PREPARING], requires: [prep_minutes], roles: [restaurant]}
  ready:     {from: PREPARING, to: READY, roles: [restaurant]}
  assign_driver:                     # the first driver, or another one before pick-up
    - {from: READY, to: DRIVER_ASSIGNED, requires: [driver_id], accepts: [distance_km], roles: [dispatch]}
    - {from: DRIVER_ASSIGNED, requires: [driver_id], accepts: [distance_km], roles: [dispatch]}
  # The driver gave up, and no other one is known yet.
  unassign_driver: {from: DRIVER_ASSIGNED, to: READY, accepts: [driver_id], roles: [dispatch]}
  pick_up:   {from: DRIVER_ASSIGNED, to: PICKED_UP, roles: [driver]}
  deliver:   {from: PICKED_UP, to: DELIVERED, accepts: [left_at_the_door], roles: [driver]}
  cancel:
    - {from: [PLACED, CONFIRMED, PREPARING, READY, DRIVER_ASSIGNED], to: CANCELLED, accepts: [cancel_reason], roles: [customer, operator]}
    - {from: PICKED_UP, to: REFUNDED, requires: [cancel_reason, refund_cents], roles: [operator]}
