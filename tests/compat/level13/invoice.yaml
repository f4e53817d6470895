# The compatibility tests of level 13 use this machine for large orders, erased amendments and sorted lists.
machine: kit.invoice
version: 1
initial: OPEN

attributes:
  mail:   {type: string, required: true, personal: true}
  number: {type: string, indexed: true}
  cents:  {type: integer, indexed: true}
  note:   {type: string}
  remark: {type: string}
  goods:  {type: counts}
  prices: {type: amounts}

resources:
  kit.item: goods

states:
  OPEN:     {}
  RESERVED: {holds: [kit.item]}
  PAID:     {final: true}
  VOID:     {final: true}

events:
  change:  {from: OPEN, accepts: [goods, prices, remark]}
  reserve: {from: OPEN, to: RESERVED}
  pay:     {from: [OPEN, RESERVED], to: PAID}
  void:    {from: OPEN, to: VOID}
