# Delivery of one parcel by a third-party partner, and of the next one if it fails.
#
# New in version 2: one step ends a failed delivery and creates the next one with the same payment; and a
# delivery tells its order (order.yaml) that the parcel has arrived.
#
# The customer was absent. The second attempt succeeds, and the order is delivered too.
#> o-1 create order {customer_id: c-1, total_cents: 1999, currency: EUR} -> CREATED
#> o-1 pay {payment_id: p-1} -> PAID
#> o-1 ship {tracking_id: t-1} -> SHIPPED
#> d-1 create delivery {ordering_id: o-1, customer_id: c-1, payment_id: p-1} -> CREATED
#> d-1 pick_up {delivery_order_number: X-1} -> PICKED_UP
#> d-1 fail {failure_reason: CUSTOMER_ABSENT} -> DELIVERY_FAILED
#> d-1 try_again {next_id: d-2} -> REPLACED
#> d-2 = CREATED {ordering_id: o-1, payment_id: p-1, previous_id: d-1}
#> d-2 pick_up {delivery_order_number: X-2} -> PICKED_UP
#> d-2 deliver -> DELIVERED
#> o-1 = DELIVERED
#
# A lost parcel gets no second attempt.
#> d-1 create delivery {ordering_id: o-1, customer_id: c-1, payment_id: p-1} -> CREATED
#> d-1 pick_up {delivery_order_number: X-1} -> PICKED_UP
#> d-1 fail {failure_reason: LOST} -> DELIVERY_FAILED
#> d-1 try_again {next_id: d-2} !! invalid_transition {when: failure_reason != LOST}
#> d-1 escalate -> PENDING_BY_OPERATOR
#
# A lost parcel is not sent again.
#> d-1 create delivery {ordering_id: o-1, customer_id: c-1, payment_id: p-1} -> CREATED
#> never d-1 = REPLACED and d-1 where failure_reason = LOST
#> explore d-1
machine: delivery
version: 2
description: Delivery of one parcel by a third-party partner
initial: CREATED
acyclic: true                 # rejects definitions in which a delivery could return to a state

attributes:
  ordering_id:           {type: string, required: true, immutable: true, indexed: true}
  customer_id:           {type: string, required: true, immutable: true, indexed: true}
  payment_id:            {type: string, required: true, immutable: true, unique: true}
  delivery_order_number: {type: string, indexed: true}   # the partner's number, known after pick-up
  failure_reason:        {type: enum, values: [WRONG_ADDRESS, CUSTOMER_ABSENT, DAMAGED, LOST]}
  previous_id:           {type: string, immutable: true}
  next_id:               {type: string, immutable: true}

states:
  CREATED:             {}
  PICKED_UP:           {}
  # After three days without a complaint, the parcel counts as received.
  DELIVERED:           {timeout: {after: 72h, event: confirm}}
  DELIVERY_CONFIRMED:  {final: true}
  DELIVERY_FAILED:     {has: [failure_reason]}   # every order in this state has it
  REPLACED:            {final: true}
  PENDING_BY_OPERATOR: {final: true}

events:
  pick_up:  {from: CREATED, to: PICKED_UP, requires: [delivery_order_number], roles: [partner]}
  deliver:
    from: PICKED_UP
    to: DELIVERED
    roles: [partner]
    then: [{order: ordering_id, event: deliver, optional: true}]   # the order may be in another system
  confirm:  {from: DELIVERED, to: DELIVERY_CONFIRMED, roles: [customer]}
  fail:     {from: PICKED_UP, to: DELIVERY_FAILED, requires: [failure_reason], roles: [partner]}
  try_again:
    from: DELIVERY_FAILED
    to: REPLACED
    when: failure_reason != LOST
    accepts: [next_id]               # if absent, the cluster makes an id
    roles: [operator]
    then:
      - create: delivery
        id: next_id
        with: {ordering_id: ordering_id, customer_id: customer_id, payment_id: payment_id, previous_id: id}
  escalate: {from: DELIVERY_FAILED, to: PENDING_BY_OPERATOR, roles: [operator]}
