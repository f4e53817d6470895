# An unpaid basket frees the goods of its parts.
#> put stock/north.mug 1
#> b-1 create basket -> OPEN
#> b-1.north create part {basket: b-1, seller: north, goods: {north.mug: 1}, prices: {north.mug: 950}} -> RESERVED
#> b-1 pay {paid: 900} !! invalid_transition
#> wait 30m
#> b-1.north = CANCELLED
#> stock/north.mug = 1 free
machine: basket
version: 1
initial: OPEN
attributes:
  parts: {type: list}
  total: {type: integer}
  paid:  {type: integer}
  part:  {type: string}      # the latest part that was added
  cents: {type: integer}     # its price
states:
  OPEN:   {timeout: {after: 30m, event: expire}}
  PAID:   {timeout: {after: 90d, event: close}}
  CLOSED: {final: true}
events:
  create: {accepts: []}
  add:    {from: OPEN, roles: [], requires: [part, cents], when: size(parts) < 16,
           set: {parts: parts + part, total: total + cents}}
  pay:    {from: OPEN, to: PAID, requires: [paid], when: paid = total, then: [{order: parts, event: confirm}]}
  expire: {from: OPEN, to: CLOSED, then: [{order: parts, event: release, optional: true}]}
  close:  {from: PAID, to: CLOSED, roles: []}
