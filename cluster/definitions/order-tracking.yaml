# The status of an order as the customer sees it, from the click to the door.
#
# New in version 4: support finds an order by its number or its tracking number as the customer spells it,
# in any case and with or without spaces and hyphens.
#
# The customer is absent three times.
#> o-1 create order-tracking {customer_id: c-1, order_number: A-1} -> CREATED
#> o-1 confirm -> CONFIRMED
#> o-1 pack -> PACKED
#> o-1 ship {carrier: POST, tracking_number: T-1} -> SHIPPED
#> o-1 out_for_delivery -> OUT_FOR_DELIVERY
#> o-1 attempt_failed {location: Linz} -> SHIPPED {attempts: 1}
#> o-1 out_for_delivery -> OUT_FOR_DELIVERY
#> o-1 attempt_failed -> SHIPPED {attempts: 2}
#> o-1 out_for_delivery -> OUT_FOR_DELIVERY
#> o-1 attempt_failed -> RETURNED {attempts: 3}
#
# There is no fourth attempt, and a parcel does not return before the third.
#> o-1 create order-tracking {customer_id: c-1, order_number: A-1} -> CREATED
#> never o-1 = OUT_FOR_DELIVERY and o-1 where attempts >= 3
#> never o-1 = RETURNED and o-1 where attempts < 3
#> explore
machine: order-tracking
version: 4
description: An order on its way from the shop to the customer's door
initial: CREATED

attributes:
  customer_id:     {type: string, required: true, immutable: true, indexed: true}
  order_number:    {type: string, required: true, immutable: true, unique: true, indexed: loose}
  total_cents:     {type: integer}
  carrier:         {type: enum, values: [POST, COURIER, FREIGHT]}
  tracking_number: {type: string, indexed: loose}
  location:        {type: string, personal: true}    # last known place of the parcel
  attempts:        {type: integer}    # failed attempts
  failed_attempts: {type: integer}    # as counted by the carrier
  received_by:     {type: string, personal: true}
  cancel_reason:   {type: enum, values: [CUSTOMER, OUT_OF_STOCK, PAYMENT, FRAUD]}

states:
  CREATED:          {}
  CONFIRMED:        {}
  PACKED:           {}
  SHIPPED:          {has: [carrier, tracking_number]}
  OUT_FOR_DELIVERY: {has: [carrier, tracking_number]}
  DELIVERED:        {final: true}
  RETURNED:         {final: true}
  CANCELLED:        {final: true, has: [cancel_reason]}

events:
  confirm:          {from: CREATED, to: CONFIRMED, roles: [shop]}
  pack:             {from: CONFIRMED, to: PACKED, roles: [warehouse]}
  ship:             {from: PACKED, to: SHIPPED, requires: [carrier, tracking_number], roles: [warehouse]}
  # A scan on the way: the order stays in its state and gets the new place.
  locate:           {from: [SHIPPED, OUT_FOR_DELIVERY], requires: [location], roles: [carrier]}
  out_for_delivery: {from: SHIPPED, to: OUT_FOR_DELIVERY, roles: [carrier]}
  # The customer was absent: the parcel returns to the depot, or to the shop after the third attempt.
  attempt_failed:
    - {from: OUT_FOR_DELIVERY, to: SHIPPED, when: attempts < 2, set: {attempts: attempts + 1}, accepts: [failed_attempts, location], roles: [carrier]}
    - {from: OUT_FOR_DELIVERY, to: RETURNED, set: {attempts: attempts + 1}, accepts: [failed_attempts, location], roles: [carrier]}
  deliver:          {from: OUT_FOR_DELIVERY, to: DELIVERED, accepts: [received_by], roles: [carrier]}
  cancel:           {from: [CREATED, CONFIRMED, PACKED], to: CANCELLED, requires: [cancel_reason], roles: [shop, customer]}
