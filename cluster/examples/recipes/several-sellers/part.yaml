# A part that is not shipped within a week is refunded.
#> put stock/north.mug 1
#> b-1 create basket -> OPEN
#> b-1.north create part {basket: b-1, seller: north, goods: {north.mug: 1}, prices: {north.mug: 950}} -> RESERVED
#> b-1 pay {paid: 950} -> PAID
#> never b-1.north = SHIPPED and b-1.north where refund != nil
#> never b-1 = PAID and b-1.north = CANCELLED and b-1.north where refund = nil
#> wait 7d
#> b-1.north.refund.3 = DUE {cents: 950}
machine: part
version: 1
initial: RESERVED
attributes:
  basket: {type: string, required: true, immutable: true, indexed: true}
  seller: {type: string, required: true, immutable: true, indexed: true}
  goods:  {type: counts, required: true, immutable: true}
  prices: {type: amounts, required: true, immutable: true}
  refund: {type: string}     # receives the id of the refund
resources: {stock: goods}
states:
  RESERVED:  {holds: [stock]}
  CONFIRMED: {holds: [stock], timeout: {after: 7d, event: lapse}}
  SHIPPED:   {final: true}
  CANCELLED: {final: true}
events:
  create:  {accepts: [], then: [{order: basket, event: add, with: {part: id, cents: sum(goods * prices)}}]}
  confirm: {from: RESERVED, to: CONFIRMED, roles: []}
  release: {from: RESERVED, to: CANCELLED, roles: []}
  ship:    {from: CONFIRMED, to: SHIPPED, spends: [stock]}
  reject:
    from: CONFIRMED
    to: CANCELLED
    then: [{create: part-refund, id: refund, with: {basket: basket, part: id, cents: sum(goods * prices)}}]
  lapse:
    from: CONFIRMED
    to: CANCELLED
    roles: []
    then: [{create: part-refund, id: refund, with: {basket: basket, part: id, cents: sum(goods * prices)}, optional: true}]
