# The machine of `quorder-bench --workload shop` and of tests/bench: version 2 of the example `order`.
# Do not change its rules, or new figures cannot be compared with the published ones.
#
# An order in a shop, from the basket to the money, with the goods that it reserves.
#
# New in version 2: the goods are reserved until they are shipped, and a late payment is not lost.
#
# The last mug cannot be ordered twice, and is sold once.
#> put stock/mug 1
#> o-1 create order {customer_id: c-7, total_cents: 1999, currency: EUR, goods: {mug: 1}} -> CREATED
#> o-2 create order {customer_id: c-8, total_cents: 1999, currency: EUR, goods: {mug: 1}} !! insufficient {resource: stock/mug, available: 0}
#> o-1 pay {payment_id: p-1} -> PAID
#> o-1 ship {tracking_id: t-1} -> SHIPPED
#> o-1 deliver -> DELIVERED
#> stock/mug = 0 free
#> o-1 return {return_reason: CHANGED_MIND, refund_cents: 1999} -> RETURNED
#> stock/mug = 1 free
#
# The payment arrives after more than half an hour. The shop ships the goods if it still has them.
#> put stock/mug 1
#> o-1 create order {customer_id: c-7, total_cents: 1999, currency: EUR, goods: {mug: 1}} -> CREATED
#> wait 30m
#> o-1 = CANCELLED
#> stock/mug = 1 free
#> o-1 pay {payment_id: p-1} -> PAID_LATE
#> o-1 reopen -> PAID
#> stock/mug = 0 free
#
# The payment arrives after another customer has bought the goods. The money is refunded.
#> put stock/mug 1
#> o-1 create order {customer_id: c-7, total_cents: 1999, currency: EUR, goods: {mug: 1}} -> CREATED
#> wait 30m
#> o-2 create order {customer_id: c-8, total_cents: 1999, currency: EUR, goods: {mug: 1}} -> CREATED
#> o-1 pay {payment_id: p-1} -> PAID_LATE
#> o-1 reopen !! insufficient {resource: stock/mug, available: 0}
#> o-1 refund {refund_cents: 1999} -> CLOSED
machine: order
version: 2
description: An order in a shop with stock, payment, shipping and return
initial: CREATED

attributes:
  customer_id:   {type: string, required: true, immutable: true, indexed: true}
  total_cents:   {type: integer, required: true, immutable: true}
  currency:      {type: enum, values: [BRL, CHF, EUR, GBP, USD], required: true, immutable: true}
  items:         {type: list}                       # lines of the shop, not interpreted here
  goods:         {type: counts, immutable: true}    # reserved from the stock: {mug: 2}
  address:       {type: map}
  payment_id:    {type: string, indexed: true}      # sent with `pay` only
  tracking_id:   {type: string, indexed: true}
  cancel_reason: {type: string}
  return_reason: {type: enum, values: [DAMAGED, WRONG_ITEM, NOT_AS_DESCRIBED, CHANGED_MIND]}
  refund_cents:  {type: integer}

resources:
  stock: goods

states:
  CREATED:   {holds: [stock], timeout: {after: 30m, event: expire}}
  PAID:      {holds: [stock], has: [payment_id]}
  SHIPPED:   {has: [payment_id, tracking_id]}
  DELIVERED: {has: [payment_id, tracking_id]}
  CANCELLED: {timeout: {after: 30d, event: close}}    # a payment may still arrive
  PAID_LATE: {has: [payment_id]}                      # ship the goods, or refund the money
  CLOSED:    {final: true}
  RETURNED:  {final: true, has: [return_reason]}

events:
  pay:
    - {from: CREATED, to: PAID, requires: [payment_id], roles: [payments]}
    # Not for an order that was paid and refunded before.
    - {from: CANCELLED, to: PAID_LATE, when: refund_cents = nil, requires: [payment_id], roles: [payments]}
  reopen:  {from: PAID_LATE, to: PAID, roles: [support]}
  refund:  {from: PAID_LATE, to: CLOSED, requires: [refund_cents], roles: [support]}
  # The address can be corrected, but that does not restart the half hour.
  correct: {from: [CREATED, PAID], requires: [address], roles: [customer, support]}
  ship:    {from: PAID, to: SHIPPED, requires: [tracking_id], roles: [warehouse], spends: [stock]}
  deliver: {from: SHIPPED, to: DELIVERED, roles: [carrier]}
  cancel:                            # free before the payment, with a refund after it
    - {from: CREATED, to: CANCELLED, accepts: [cancel_reason], roles: [customer, support]}
    - {from: PAID, to: CANCELLED, requires: [cancel_reason, refund_cents], roles: [support]}
  expire:  {from: CREATED, to: CANCELLED, roles: [support]}
  close:   {from: CANCELLED, to: CLOSED}
  # Rejected at the door, or sent back later. Undamaged goods return to the stock.
  return:
    - {from: [SHIPPED, DELIVERED], to: RETURNED, when: return_reason = DAMAGED, requires: [return_reason], accepts: [refund_cents], roles: [support]}
    - {from: [SHIPPED, DELIVERED], to: RETURNED, requires: [return_reason], accepts: [refund_cents], roles: [support], supplies: {stock: goods}}
