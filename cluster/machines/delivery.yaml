# Superseded by delivery@2.yaml. For a new cluster, use the latest version.
# Delivery of one parcel by a third-party partner.
#
# A delivery never returns to an earlier state. If it fails, an operator takes over, and the next attempt
# is a new delivery for the same ordering_id. Only one live delivery can have a payment_id. When it
# reaches a final state, the next attempt can use the payment.
#
# Confirmed after three days without a complaint.
#> d-1 create delivery {ordering_id: o-1, customer_id: c-1, payment_id: p-1} -> CREATED
#> d-1 pick_up {delivery_order_number: X-1} -> PICKED_UP
#> d-1 deliver -> DELIVERED
#> wait 71h
#> d-1 = DELIVERED
#> wait 1h
#> d-1 = DELIVERY_CONFIRMED
#
# The second attempt can use the payment only when the first has ended.
#> d-1 create delivery {ordering_id: o-1, customer_id: c-1, payment_id: p-1} -> CREATED
#> d-1 pick_up {delivery_order_number: X-1} -> PICKED_UP
#> d-1 fail !! invalid_attribute {attribute: failure_reason, why: missing}
#> d-1 fail {failure_reason: CUSTOMER_ABSENT} -> DELIVERY_FAILED
#> d-2 create delivery {ordering_id: o-1, customer_id: c-1, payment_id: p-1} !! not_unique {held_by: d-1}
#> d-1 escalate -> PENDING_BY_OPERATOR
#> d-2 create delivery {ordering_id: o-1, customer_id: c-1, payment_id: p-1} -> CREATED
machine: delivery
version: 1
description: Delivery of one parcel by a third-party partner
initial: CREATED
acyclic: true                 # rejects definitions in which a delivery could return to a state

attributes:
  ordering_id:           {type: string, required: true, immutable: true}
  customer_id:           {type: string, required: true, immutable: true}
  payment_id:            {type: string, required: true, immutable: true, unique: true}
  delivery_order_number: {type: string}   # the partner's number, known after pick-up
  failure_reason:        {type: enum, values: [WRONG_ADDRESS, CUSTOMER_ABSENT, DAMAGED, LOST]}

states:
  CREATED:             {}
  PICKED_UP:           {}
  # After three days without a complaint, the parcel counts as received.
  DELIVERED:           {timeout: {after: 72h, event: confirm}}
  DELIVERY_CONFIRMED:  {final: true}
  DELIVERY_FAILED:     {has: [failure_reason]}   # every order in this state has it
  PENDING_BY_OPERATOR: {final: true}

events:
  pick_up:  {from: CREATED,         to: PICKED_UP, requires: [delivery_order_number], roles: [partner]}
  deliver:  {from: PICKED_UP,       to: DELIVERED, roles: [partner]}
  confirm:  {from: DELIVERED,       to: DELIVERY_CONFIRMED, roles: [customer]}
  fail:     {from: PICKED_UP,       to: DELIVERY_FAILED, requires: [failure_reason], roles: [partner]}
  escalate: {from: DELIVERY_FAILED, to: PENDING_BY_OPERATOR, roles: [operator]}
