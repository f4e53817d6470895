# The steps between a basket and an order.
#
# New in version 4: `order forget` erases the shipping address, and the error, which may quote it.
#
#> put stock/mug 1
#> c-1 create checkout {customer_id: u-1, basket: [mug], goods: {mug: 1}} -> SHIPPING
#> wait 30m
#> c-1 = FAILED
#> wait 29d
#> c-1 retry {shipping_address: {city: Graz}} -> PAYMENT
#> wait 30m
#> wait 30d
#> c-1 = LEFT
#
# No order is placed without an address and a way to pay.
#> put stock/mug 1
#> c-1 create checkout {customer_id: u-1, basket: [mug], goods: {mug: 1}} -> SHIPPING
#> never c-1 = PLACING and c-1 where shipping_address = nil or payment_method = nil
#> explore c-1
machine: checkout
version: 4
description: The steps between a basket and an order
initial: SHIPPING
keep: 90d

attributes:
  customer_id:      {type: string, required: true, immutable: true, indexed: true}
  basket:           {type: list, required: true, immutable: true}
  goods:            {type: counts, immutable: true}    # reserved from the stock: {mug: 2}
  reserved_until:   {type: timestamp}                  # still accepted from clients of version 1
  shipping_address: {type: map, personal: true}
  shipping_method:  {type: enum, values: [STANDARD, EXPRESS, COLLECT]}
  payment_method:   {type: enum, values: [CARD, INVOICE, WALLET]}
  total_cents:      {type: integer}
  currency:         {type: enum, values: [BRL, CHF, EUR, GBP, USD]}
  order_id:         {type: string}
  error:            {type: string, personal: true}

resources:
  stock: goods

states:
  SHIPPING:  {holds: [stock], timeout: {after: 30m, event: expire}}
  PAYMENT:   {holds: [stock], timeout: {after: 30m, event: expire}, has: [shipping_address]}
  REVIEW:    {holds: [stock], timeout: {after: 30m, event: expire}, has: [payment_method, shipping_address]}
  PLACING:   {timeout: {after: 2m, event: no_answer}, has: [payment_method, shipping_address]}
  CONFIRMED: {final: true, has: [order_id]}
  FAILED:    {timeout: {after: 30d, event: give_up}}
  LEFT:      {final: true}

events:
  enter_shipping: {from: SHIPPING, to: PAYMENT, requires: [shipping_address], accepts: [shipping_method, reserved_until]}
  enter_payment:  {from: PAYMENT, to: REVIEW, requires: [payment_method], accepts: [reserved_until]}
  back:                              # one step back from any step
    - {from: PAYMENT, to: SHIPPING, accepts: [reserved_until]}
    - {from: REVIEW, to: PAYMENT, accepts: [reserved_until]}
  # Starts the half hour again and stays in the step.
  renew:          {from: [SHIPPING, PAYMENT, REVIEW], restart: true, accepts: [reserved_until]}
  place:
    - from: REVIEW
      to: CONFIRMED
      when: total_cents != nil
      requires: [order_id, total_cents, currency]
      then:
        - create: order
          id: order_id
          with: {customer_id: customer_id, items: basket, goods: goods, address: shipping_address, total_cents: total_cents, currency: currency}
    # Without a price, another system creates the order; no answer within two minutes counts as a failure.
    - {from: REVIEW, to: PLACING, accepts: [reserved_until]}
  # Also from FAILED: the order may exist although the answer arrived too late.
  confirm:        {from: [PLACING, FAILED], to: CONFIRMED, requires: [order_id]}
  fail:           {from: PLACING, to: FAILED, requires: [error]}
  no_answer:      {from: PLACING, to: FAILED}
  expire:         {from: [SHIPPING, PAYMENT, REVIEW], to: FAILED}
  give_up:        {from: FAILED, to: LEFT}
  # After an early failure, the missing parts are entered in the next steps.
  retry:          {from: FAILED, to: PAYMENT, requires: [shipping_address], accepts: [error, reserved_until]}
