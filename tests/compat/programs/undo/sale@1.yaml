# OPEN is a queue, and `cancel` creates a refund.
machine: kit.sale
version: 1
initial: OPEN

attributes:
  lane:   {type: string, indexed: true}
  goods:  {type: counts}
  cents:  {type: integer}
  paid:   {type: integer}
  mail:   {type: string, personal: true}
  refund: {type: string}

resources: {kit.ware: goods}

states:
  OPEN:      {}
  PACKING:   {holds: [kit.ware], timeouts: [{after: 3000d, event: fail}]}
  PAID:      {}
  SHIPPED:   {}
  DONE:      {final: true}
  CANCELLED: {final: true}

events:
  create: {accepts: [lane, goods, mail]}
  pack:   {from: OPEN, to: PACKING}
  fail:   {from: PACKING, to: OPEN}
  pay:    {from: [OPEN, PAID], to: PAID, requires: [cents], set: {paid: paid + cents}}
  ship:   {from: [PACKING, PAID], to: SHIPPED}
  close:  {from: [OPEN, SHIPPED], to: DONE}
  cancel: {from: [PACKING, PAID], to: CANCELLED, then: [{create: kit.refund, id: refund}]}
