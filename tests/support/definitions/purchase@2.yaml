# An order in a small shop: reserved goods, a payment within half an hour, and a worker that packs.
#
# PAID is the queue of the workers. If a worker dies, the timeout of PACKING returns the order to the queue.
# Shipping removes the goods from the stock and creates the message to the customer (notice.yaml).
#
# New in version 2: after 25 failed attempts, a purchase waits in DEAD until an operator redrives or cancels it.
#
# The last mug is sold once.
#> put stock/mug 1
#> o-1 create purchase {customer_id: c-1, goods: {mug: 1}, total_cents: 1999} -> PLACED
#> o-2 create purchase {customer_id: c-2, goods: {mug: 1}, total_cents: 1999} !! insufficient {resource: stock/mug, available: 0}
#> o-1 pay {payment_id: p-1} -> PAID
#> o-1 pack -> PACKING
#> wait 1m
#> o-1 = PAID
#> o-1 pack -> PACKING
#> o-1 ship {tracking_id: t-1} -> SHIPPED {notice: o-1.notice.6}
#> o-1.notice.6 = DUE {about: o-1, to: c-1, text: shipped}
#> stock/mug = 0 free
#
# Not paid in time: another customer can have the mug.
#> put stock/mug 1
#> o-1 create purchase {customer_id: c-1, goods: {mug: 1}, total_cents: 1999} -> PLACED
#> wait 30m
#> o-1 = CANCELLED
#> stock/mug = 1 free
#> o-1 pay {payment_id: p-1} !! invalid_transition {from: CANCELLED}
#
# Cancelled after the payment: the same step creates the refund (refund.yaml).
#> put stock/mug 1
#> o-1 create purchase {customer_id: c-1, goods: {mug: 1}, total_cents: 1999} -> PLACED
#> o-1 pay {payment_id: p-1} -> PAID
#> o-1 cancel -> CANCELLED {refund: o-1.refund.3}
#> o-1.refund.3 = DUE {payment_id: p-1}
#> stock/mug = 1 free
#
# A dead letter keeps its goods, and its cancellation creates the refund.
#> put stock/mug 1
#> o-1 create purchase {customer_id: c-1, goods: {mug: 1}, total_cents: 1999, failures: 24} -> PLACED
#> o-1 pay {payment_id: p-1} -> PAID
#> o-1 pack -> PACKING
#> o-1 give_back -> DEAD
#> stock/mug = 0 free
#> o-1 cancel -> CANCELLED {refund: o-1.refund.5}
#> stock/mug = 1 free
#
# A cancelled purchase that was paid has a refund, and a shipped one has none.
#> put stock/mug 1
#> o-1 create purchase {customer_id: c-1, goods: {mug: 1}, total_cents: 1999} -> PLACED
#> never o-1 = CANCELLED and o-1 where payment_id != nil and refund = nil
#> never o-1 = SHIPPED and o-1 where refund != nil or notice = nil
#> never o-1 = DEAD and o-1 where failures != 24
#> explore
machine: purchase
version: 2
description: An order in a small shop
initial: PLACED

attributes:
  customer_id: {type: string, required: true, immutable: true, indexed: true}
  goods:       {type: counts, required: true, immutable: true}     # {mug: 2}
  total_cents: {type: integer, required: true, immutable: true, min: 1}
  payment_id:  {type: string, indexed: true}
  tracking_id: {type: string, indexed: true}
  failures:    {type: integer}      # failed attempts to pack
  notice:      {type: string}       # ids of the orders that this one has created
  refund:      {type: string}

resources:
  stock: goods

states:
  PLACED:    {holds: [stock], timeout: {after: 30m, event: cancel}}
  PAID:      {holds: [stock], has: [payment_id]}
  PACKING:   {holds: [stock], has: [payment_id], timeout: {after: 1m, event: give_back}}
  DEAD:      {holds: [stock], has: [payment_id]}
  SHIPPED:   {final: true, has: [payment_id, tracking_id]}
  CANCELLED: {final: true}

events:
  pay:       {from: PLACED, to: PAID, requires: [payment_id]}
  pack:      {from: PAID, to: PACKING}
  give_back:
    - {from: PACKING, to: DEAD, when: failures >= 24}
    - {from: PACKING, to: PAID, set: {failures: failures + 1}}
  redrive:   {from: DEAD, to: PAID, set: {failures: nil}}
  ship:
    from: PACKING
    to: SHIPPED
    requires: [tracking_id]
    spends: [stock]
    then: [{create: notice, id: notice, with: {about: id, to: customer_id, text: '"shipped"'}}]
  cancel:
    - {from: PLACED, to: CANCELLED}
    - {from: [PAID, DEAD], to: CANCELLED, then: [{create: refund, id: refund, with: {about: id, payment_id: payment_id}}]}
