# An unpaid reservation ends after 15 minutes.
#> put stock/mug 1
#> s-1 create claim {goods: {mug: 1}} -> RESERVED
#> stock/mug = 0 free
#> wait 15m
#> s-1 = CANCELLED
#> stock/mug = 1 free
machine: claim
version: 1
initial: RESERVED
attributes:
  goods:     {type: counts, required: true, immutable: true}
  backorder: {type: boolean}
  customer:  {type: string}    # is notified when a backorder is reserved
  notice:    {type: string}
resources: {stock: goods}
states:
  WAITING:   {timeout: {after: 30d, event: cancel}}
  RESERVED:  {holds: [stock], timeout: {after: 15m, event: cancel}}
  PAID:      {holds: [stock]}
  SHIPPED:   {final: true}
  CANCELLED: {final: true}
events:
  create:
    - {to: WAITING, when: backorder = true}
    - {to: RESERVED}
  reserve:
    - from: WAITING
      to: RESERVED
      when: customer != nil
      then: [{create: notice, id: notice, with: {about: id, to: customer, text: '"reserved"'}}]
    - {from: WAITING, to: RESERVED}
  pay:     {from: RESERVED, to: PAID}
  ship:    {from: PAID, to: SHIPPED, spends: [stock]}
  cancel:  {from: [WAITING, RESERVED], to: CANCELLED}
