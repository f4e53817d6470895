# Superseded by checkout@2.yaml. For a new cluster, use the latest version.
# The steps between a basket and an order.
#
# The inventory reserves the goods for 30 minutes. Each step forward or back, and `renew`, starts this
# time again and sends the new end of the reservation. After the 30 minutes, the checkout is FAILED and
# the reservation has ended. `retry` reserves the goods again and continues at the payment, with
# everything that was entered before.
#
# From the basket to the order, with one step back.
#> c-1 create checkout {customer_id: u-1, basket: [mug], reserved_until: in 30m} -> SHIPPING
#> c-1 enter_shipping {shipping_address: {city: Graz}, reserved_until: in 30m} -> PAYMENT
#> c-1 back {reserved_until: in 30m} -> SHIPPING
#> c-1 enter_shipping {shipping_address: {city: Linz}, reserved_until: in 30m} -> PAYMENT
#> c-1 enter_payment {payment_method: CARD, reserved_until: in 30m} -> REVIEW
#> c-1 place {reserved_until: in 30m} -> PLACING
#> c-1 confirm {order_id: o-1} -> CONFIRMED {shipping_address: {city: Linz}}
#
# `renew` extends the reservation by half an hour. When that has ended, the customer tries again.
#> c-1 create checkout {customer_id: u-1, basket: [mug], reserved_until: in 30m} -> SHIPPING
#> wait 20m
#> c-1 renew {reserved_until: in 30m} -> SHIPPING
#> wait 20m
#> c-1 = SHIPPING
#> wait 10m
#> c-1 = FAILED
#> c-1 retry {shipping_address: {city: Graz}, reserved_until: in 30m} -> PAYMENT
#
# The order was created, but the answer arrived too late.
#> c-1 create checkout {customer_id: u-1, basket: [mug], reserved_until: in 30m} -> SHIPPING
#> c-1 enter_shipping {shipping_address: {city: Graz}, reserved_until: in 30m} -> PAYMENT
#> c-1 enter_payment {payment_method: CARD, reserved_until: in 30m} -> REVIEW
#> c-1 place {reserved_until: in 30m} -> PLACING
#> wait 2m
#> c-1 = FAILED
#> c-1 confirm {order_id: o-1} -> CONFIRMED
machine: checkout
version: 1
description: The steps between a basket and an order
initial: SHIPPING

attributes:
  customer_id:      {type: string, required: true, immutable: true}
  basket:           {type: list, required: true, immutable: true}
  reserved_until:   {type: timestamp, required: true}
  shipping_address: {type: map}
  shipping_method:  {type: enum, values: [STANDARD, EXPRESS, COLLECT]}
  payment_method:   {type: enum, values: [CARD, INVOICE, WALLET]}
  order_id:         {type: string}
  error:            {type: string}

states:
  SHIPPING:  {timeout: {after: 30m, event: expire}}
  PAYMENT:   {timeout: {after: 30m, event: expire}, has: [reserved_until, shipping_address]}
  REVIEW:    {timeout: {after: 30m, event: expire}, has: [payment_method, shipping_address]}
  # Another system creates the order; no answer within two minutes counts as a failure.
  PLACING:   {timeout: {after: 2m, event: no_answer}, has: [payment_method, shipping_address]}
  CONFIRMED: {final: true, has: [order_id]}
  FAILED:    {}

events:
  enter_shipping: {from: SHIPPING, to: PAYMENT, requires: [shipping_address, reserved_until], accepts: [shipping_method]}
  enter_payment:  {from: PAYMENT, to: REVIEW, requires: [payment_method, reserved_until]}
  back:                              # one step back from any step
    - {from: PAYMENT, to: SHIPPING, requires: [reserved_until]}
    - {from: REVIEW, to: PAYMENT, requires: [reserved_until]}
  # Starts the half hour again and stays in the step.
  renew:          {from: [SHIPPING, PAYMENT, REVIEW], restart: true, requires: [reserved_until]}
  place:          {from: REVIEW, to: PLACING, requires: [reserved_until]}
  # Also from FAILED: the order may exist although the answer arrived too late.
  confirm:        {from: [PLACING, FAILED], to: CONFIRMED, requires: [order_id]}
  fail:           {from: PLACING, to: FAILED, requires: [error]}
  no_answer:      {from: PLACING, to: FAILED}
  expire:         {from: [SHIPPING, PAYMENT, REVIEW], to: FAILED}
  # After an early failure, the missing parts are entered in the next steps.
  retry:          {from: FAILED, to: PAYMENT, requires: [shipping_address, reserved_until], accepts: [error]}
