# One attempt to deliver a book. After a failure, an operator starts a new delivery for the same purchase.
#
#> d-1 create delivery {ordering_id: b-1, customer_id: c-1, title: Emma, cents: 900} -> CREATED
#> d-2 create delivery {ordering_id: b-1, customer_id: c-1, title: Emma, cents: 900} !! not_unique
#> d-1 pick_up {delivery_order_number: X-1} -> PICKED_UP
#> d-1 fail {failure_reason: RAIN} !! invalid_attribute {why: enum}
#> d-1 fail {failure_reason: LOST} -> DELIVERY_FAILED
#> wait 1s
#> d-1 = PENDING_BY_OPERATOR
#> d-1 try_again by c-1 as customer !! forbidden
#> d-1 try_again -> REPLACED
#> d-1.next.5 pick_up {delivery_order_number: X-2} -> PICKED_UP {ordering_id: b-1}
#> d-1.next.5 deliver -> DELIVERED
#> d-1.next.5 confirm by c-2 as customer !! forbidden
#> d-1.next.5 confirm by c-1 as customer -> DELIVERY_CONFIRMED
#
# Only a failed delivery is repeated.
#> d-1 create delivery {ordering_id: b-1, customer_id: c-1, title: Emma, cents: 900} -> CREATED
#> never d-1 where next != nil and failure_reason = nil
#> never d-1 = DELIVERY_CONFIRMED and d-1 where failure_reason != nil
#> explore d-1
machine: delivery
version: 1
description: Delivery of one book by a partner
initial: CREATED
acyclic: true
attributes:
  ordering_id:           {type: string, required: true, immutable: true, indexed: true, unique: true}
  customer_id:           {type: string, required: true, immutable: true, indexed: true}
  title:                 {type: string, required: true, immutable: true}
  cents:                 {type: integer, required: true, immutable: true, min: 0, money: EUR}
  delivery_order_number: {type: string, indexed: true, unique: true}    # the partner's number
  failure_reason:        {type: enum, values: [WRONG_ADDRESS, CUSTOMER_ABSENT, DAMAGED, LOST]}
  previous:              {type: string, immutable: true}
  next:                  {type: string, immutable: true}
owners:
  customer: {is: customer_id, sees: [title, delivery_order_number, failure_reason]}
states:
  CREATED:             {}
  PICKED_UP:           {has: [delivery_order_number]}
  DELIVERED:           {}
  DELIVERY_CONFIRMED:  {final: true}
  DELIVERY_FAILED:     {has: [failure_reason], timeout: {after: 1s, event: escalate}}
  PENDING_BY_OPERATOR: {}
  REPLACED:            {final: true}
events:
  create:   {accepts: [previous], roles: [payments]}
  pick_up:  {from: CREATED, to: PICKED_UP, requires: [delivery_order_number], roles: [partner]}
  deliver:  {from: PICKED_UP, to: DELIVERED, roles: [partner]}
  confirm:  {from: DELIVERED, to: DELIVERY_CONFIRMED, roles: [customer]}
  fail:     {from: PICKED_UP, to: DELIVERY_FAILED, requires: [failure_reason], roles: [partner]}
  escalate: {from: DELIVERY_FAILED, to: PENDING_BY_OPERATOR, roles: []}
  try_again:
    from: PENDING_BY_OPERATOR
    to: REPLACED
    roles: [operator]
    then:
      - create: delivery
        id: next
        with: {ordering_id: ordering_id, customer_id: customer_id, title: title, cents: cents, previous: id}
