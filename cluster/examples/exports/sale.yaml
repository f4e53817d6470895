# The machine into which docs/recipes/from-shops.md imports the files of this folder.
machine: sale
version: 1
initial: OPEN
attributes:
  email:       {type: string, indexed: true}
  zip:         {type: string}
  note:        {type: string}
  currency:    {type: enum, values: [EUR, USD]}
  goods:       {type: counts}
  prices:      {type: amounts}
  total_cents: {type: integer}
states:
  OPEN: {}
  PAID: {}
  SHIPPED: {final: true}
  CANCELLED: {final: true}
events:
  pay:    {from: OPEN, to: PAID}
  ship:   {from: PAID, to: SHIPPED}
  cancel: {from: [OPEN, PAID], to: CANCELLED}
