# An order in a shop, from the basket to the money.
#
# It waits 30 minutes for its payment. A paid order can be cancelled until it is shipped, and returned
# after that. The event `pay` requires the id of the payment, so that no order is ever PAID without one.
#
# Paid, shipped and returned.
#> o-1 create order {customer_id: c-7, total_cents: 1999, currency: EUR} -> CREATED
#> o-1 ship {tracking_id: t-1} !! invalid_transition {from: CREATED}
#> o-1 pay {payment_id: p-1} -> PAID
#> o-1 correct {address: {city: Graz}} -> PAID
#> o-1 ship {tracking_id: t-1} -> SHIPPED
#> o-1 deliver -> DELIVERED
#> o-1 return {return_reason: DAMAGED, refund_cents: 1999} -> RETURNED
#
# Cancelled after half an hour without a payment. Correcting the address does not extend it.
#> o-1 create order {customer_id: c-7, total_cents: 1999, currency: EUR} -> CREATED
#> wait 20m
#> o-1 correct {address: {city: Graz}} -> CREATED
#> wait 10m
#> o-1 = CANCELLED
#
# Cancelling a paid order requires a reason and the refund.
#> o-1 create order {customer_id: c-7, total_cents: 1999, currency: EUR} -> CREATED
#> o-1 pay {payment_id: p-1} -> PAID
#> o-1 cancel !! invalid_attribute {attribute: cancel_reason, why: missing}
#> o-1 cancel {cancel_reason: too late, refund_cents: 1999} -> CANCELLED
machine: order
version: 1
description: An order in a shop with payment, shipping and return
initial: CREATED

attributes:
  customer_id:   {type: string, required: true, immutable: true}
  total_cents:   {type: integer, required: true, immutable: true}
  currency:      {type: enum, values: [BRL, CHF, EUR, GBP, USD], required: true, immutable: true}
  items:         {type: list}                       # lines of the shop, not interpreted here
  address:       {type: map}
  payment_id:    {type: string, immutable: true}    # set once, by `pay`
  tracking_id:   {type: string}
  cancel_reason: {type: string}
  return_reason: {type: enum, values: [DAMAGED, WRONG_ITEM, NOT_AS_DESCRIBED, CHANGED_MIND]}
  refund_cents:  {type: integer}

states:
  CREATED:   {timeout: {after: 30m, event: expire}}
  PAID:      {has: [payment_id]}
  SHIPPED:   {has: [payment_id, tracking_id]}
  DELIVERED: {has: [payment_id, tracking_id]}
  CANCELLED: {final: true}
  RETURNED:  {final: true, has: [return_reason]}

events:
  pay:     {from: CREATED, to: PAID, requires: [payment_id], roles: [payments]}
  # The address can be corrected, but that does not restart the half hour.
  correct: {from: [CREATED, PAID], requires: [address], roles: [customer, support]}
  ship:    {from: PAID, to: SHIPPED, requires: [tracking_id], roles: [warehouse]}
  deliver: {from: SHIPPED, to: DELIVERED, roles: [carrier]}
  cancel:                            # free before the payment, with a refund after it
    - {from: CREATED, to: CANCELLED, accepts: [cancel_reason], roles: [customer, support]}
    - {from: PAID, to: CANCELLED, requires: [cancel_reason, refund_cents], roles: [support]}
  expire:  {from: CREATED, to: CANCELLED, roles: [support]}
  # Rejected at the door, or sent back later.
  return:  {from: [SHIPPED, DELIVERED], to: RETURNED, requires: [return_reason], accepts: [refund_cents], roles: [support]}
