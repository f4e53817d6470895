# The money for an order, from the customer's card to the shop.
#
# Quorder moves no money. A service follows the feed and passes each decision to the payment provider.
# Other orders capture or void a payment in the same step in which they need it: see food-delivery.
#
# Captured when the goods leave, and partly refunded.
#> p-1 create payment {customer_id: c-1, amount_cents: 900, currency: EUR} -> AUTHORISED
#> p-1 refund {refund_cents: 100} !! invalid_transition {from: AUTHORISED}
#> p-1 capture -> CAPTURED
#> p-1 void !! invalid_transition {from: CAPTURED}
#> p-1 refund {refund_cents: 500} -> CAPTURED {refunded_cents: 500}
#> p-1 refund {refund_cents: 500} !! invalid_attribute {attribute: refunded_cents, why: max}
#> p-1 refund {refund_cents: 400} -> CAPTURED {refunded_cents: 900}
#
# Not captured within a week: the authorisation expires.
#> p-1 create payment {customer_id: c-1, amount_cents: 900, currency: EUR} -> AUTHORISED
#> wait 7d
#> p-1 = VOIDED
#
# The refunds together never exceed the amount, and a voided payment has none.
#> p-1 create payment {customer_id: c-1, amount_cents: 5, currency: EUR} -> AUTHORISED
#> never p-1 where refunded_cents > amount_cents
#> never p-1 = VOIDED and p-1 where refunded_cents > 0
#> explore
machine: payment
version: 1
description: The money for an order
initial: AUTHORISED

attributes:
  customer_id:    {type: string, required: true, immutable: true, indexed: true}
  amount_cents:   {type: integer, required: true, immutable: true, min: 1}
  currency:       {type: enum, values: [BRL, CHF, EUR, GBP, USD], required: true, immutable: true}
  refund_cents:   {type: integer, min: 1}               # of this refund
  refunded_cents: {type: integer, max: amount_cents}    # of all refunds

states:
  AUTHORISED: {timeout: {after: 7d, event: void}}
  CAPTURED:   {timeout: {after: 180d, event: close}}    # refunds are possible until then
  VOIDED:     {final: true}
  CLOSED:     {final: true}

events:
  capture: {from: AUTHORISED, to: CAPTURED}
  void:    {from: AUTHORISED, to: VOIDED}
  refund:  {from: CAPTURED, requires: [refund_cents], set: {refunded_cents: refunded_cents + refund_cents}}
  close:   {from: CAPTURED, to: CLOSED}
