# Renames an attribute, changes the rule of `pay`, and ends shipped sales.
machine: kit.sale
version: 2
initial: OPEN

migrate: {attributes: {cents: price}}

attributes:
  lane:   {type: string, indexed: true}
  goods:  {type: counts}
  price:  {type: integer}
  paid:   {type: integer}
  mail:   {type: string, personal: true}
  refund: {type: string}

resources: {kit.ware: goods}

states:
  OPEN:      {}
  PACKING:   {holds: [kit.ware], timeouts: [{after: 3000d, event: fail}]}
  PAID:      {}
  SHIPPED:   {final: true}
  DONE:      {final: true}
  CANCELLED: {final: true}

events:
  create: {accepts: [lane, goods, mail]}
  pack:   {from: OPEN, to: PACKING}
  fail:   {from: PACKING, to: OPEN}
  pay:    {from: [OPEN, PAID], to: PAID, requires: [price], when: price > 0, set: {paid: paid + price}}
  ship:   {from: [PACKING, PAID], to: SHIPPED}
  close:  {from: OPEN, to: DONE}
  cancel: {from: [PACKING, PAID], to: CANCELLED, then: [{create: kit.refund, id: refund}]}
