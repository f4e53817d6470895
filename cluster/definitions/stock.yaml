# One booking in a warehouse: a delivery, a loss, or the result of a count.
#
# A booking is an order, so it has a request id, an actor and a reason, and consumers see it.
# `quorderctl resource history stock/mug` lists it together with the sales. There is no `keep`,
# because the history of an article ends at the first removed event.
#
# Ten mugs arrive, and one breaks.
#> b-1 create stock {received: {mug: 10, tea: 5}} -> BOOKED
#> b-2 create stock {lost: {mug: 1}} -> BOOKED
#> stock/mug = 9 free
#> b-3 create stock {lost: {mug: 10}} !! insufficient {resource: stock/mug, available: 9}
#
# A count replaces the number, and may find nothing.
#> put stock/tea 5
#> b-1 create stock {counted: {mug: 7, tea: 0}} -> BOOKED
#> stock/mug = 7 free
#> stock/tea = 0 free
#
# A booking is of one sort only, and no event changes it.
#> never b-1 where received != nil and (lost != nil or counted != nil)
#> b-1 create stock {received: {mug: 1}, lost: {tea: 1}} !! invalid_attribute {attribute: lost}
#> b-1 create stock !! invalid_attribute {attribute: counted, why: missing}
#> b-1 create stock {received: {mug: 1}} -> BOOKED
#> explore
machine: stock
version: 1
description: A delivery, a loss or a count of articles
initial: BOOKED

attributes:
  received: {type: counts}
  lost:     {type: counts}
  counted:  {type: amounts}    # all pieces on the shelf, also reserved ones; may be 0

states:
  BOOKED: {final: true}

events:
  create:
    - {when: received != nil, accepts: [received], supplies: {stock: received}, roles: [warehouse]}
    - {when: lost != nil, accepts: [lost], removes: {stock: lost}, roles: [warehouse]}
    - {requires: [counted], accepts: [], sets: {stock: counted}, roles: [warehouse]}
