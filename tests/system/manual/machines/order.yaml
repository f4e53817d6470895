# The machine of the examples in the reference of methods.
machine: order
version: 1
keep: 400d
initial: CREATED
attributes:
  customer: {type: string, required: true, indexed: true, personal: true}
  goods:    {type: counts}
  coupon:   {type: string, unique: true}
  payment:  {type: string}
  driver:   {type: string}
resources: {stock: goods, driver: driver}
states:
  CREATED:   {holds: [stock, driver], timeout: {after: 30m, event: cancel}}
  PAID:      {holds: [stock]}
  PACKED:    {holds: [stock, driver]}
  CANCELLED: {final: true}
events:
  create: {when: customer != "banned", accepts: [goods, coupon, driver]}
  change: {from: CREATED, accepts: [goods, coupon, driver]}
  charge: {from: CREATED, accepts: [payment], then: [{create: payment, id: payment}]}
  pay:    {from: CREATED, to: PAID, requires: [payment], then: [{order: payment, event: capture}]}
  pack:   {from: PAID, to: PACKED}
  assign: {from: PACKED, requires: [driver]}
  cancel: {from: [CREATED, PAID, PACKED], to: CANCELLED, then: [{order: payment, event: void, optional: true}]}
