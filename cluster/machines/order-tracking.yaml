# Superseded by order-tracking@2.yaml. For a new cluster, use the latest version.
# The status of an order as the customer sees it, from the click to the door.
#
# An order must be PACKED before it is SHIPPED, and can be cancelled until it is shipped.
#
# The customer is absent at the first attempt.
#> o-1 create order-tracking {customer_id: c-1, order_number: A-1} -> CREATED
#> o-1 confirm -> CONFIRMED
#> o-1 ship {carrier: POST, tracking_number: T-1} !! invalid_transition {from: CONFIRMED, allowed: [cancel, pack]}
#> o-1 pack -> PACKED
#> o-1 ship {carrier: POST, tracking_number: T-1} -> SHIPPED
#> o-1 locate {location: Linz} -> SHIPPED
#> o-1 out_for_delivery -> OUT_FOR_DELIVERY
#> o-1 attempt_failed {failed_attempts: 1} -> SHIPPED
#> o-1 out_for_delivery -> OUT_FOR_DELIVERY
#> o-1 deliver {received_by: neighbour} -> DELIVERED {location: Linz, failed_attempts: 1}
#
# An order can be cancelled before it is shipped, but not after.
#> o-1 create order-tracking {customer_id: c-1, order_number: A-1} -> CREATED
#> o-2 create order-tracking {customer_id: c-1, order_number: A-1} !! not_unique {held_by: o-1}
#> o-1 cancel {cancel_reason: OUT_OF_STOCK} -> CANCELLED
#> o-2 create order-tracking {customer_id: c-1, order_number: A-1} -> CREATED
#> o-2 confirm -> CONFIRMED
#> o-2 pack -> PACKED
#> o-2 ship {carrier: POST, tracking_number: T-1} -> SHIPPED
#> o-2 cancel {cancel_reason: CUSTOMER} !! invalid_transition {from: SHIPPED}
machine: order-tracking
version: 1
description: An order on its way from the shop to the customer's door
initial: CREATED

attributes:
  customer_id:     {type: string, required: true, immutable: true}
  order_number:    {type: string, required: true, immutable: true, unique: true}
  total_cents:     {type: integer}
  carrier:         {type: enum, values: [POST, COURIER, FREIGHT]}
  tracking_number: {type: string}
  location:        {type: string}    # last known place of the parcel
  failed_attempts: {type: integer}
  received_by:     {type: string}
  cancel_reason:   {type: enum, values: [CUSTOMER, OUT_OF_STOCK, PAYMENT, FRAUD]}

states:
  CREATED:          {}
  CONFIRMED:        {}
  PACKED:           {}
  SHIPPED:          {has: [carrier, tracking_number]}
  OUT_FOR_DELIVERY: {has: [carrier, tracking_number]}
  DELIVERED:        {final: true}
  CANCELLED:        {final: true, has: [cancel_reason]}

events:
  confirm:          {from: CREATED, to: CONFIRMED, roles: [shop]}
  pack:             {from: CONFIRMED, to: PACKED, roles: [warehouse]}
  ship:             {from: PACKED, to: SHIPPED, requires: [carrier, tracking_number], roles: [warehouse]}
  # A scan on the way: the order stays in its state and gets the new place.
  locate:           {from: [SHIPPED, OUT_FOR_DELIVERY], requires: [location], roles: [carrier]}
  out_for_delivery: {from: SHIPPED, to: OUT_FOR_DELIVERY, roles: [carrier]}
  # The customer was absent: the parcel returns to the depot for the next attempt.
  attempt_failed:   {from: OUT_FOR_DELIVERY, to: SHIPPED, accepts: [failed_attempts, location], roles: [carrier]}
  deliver:          {from: OUT_FOR_DELIVERY, to: DELIVERED, accepts: [received_by], roles: [carrier]}
  cancel:           {from: [CREATED, CONFIRMED, PACKED], to: CANCELLED, requires: [cancel_reason], roles: [shop, customer]}
