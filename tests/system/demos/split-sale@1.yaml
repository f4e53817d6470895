# Version 1 of the recipe, as in release 0.8.0.
machine: split-sale
version: 1
initial: OPEN
attributes:
  goods:  {type: counts, required: true, immutable: true}
  prices: {type: amounts, required: true, immutable: true}
  open:   {type: counts}       # not shipped yet
  kept:   {type: counts}       # shipped, and not returned
  part:   {type: counts}       # the goods of the latest parcel or return
  total:  {type: integer}      # the price of all goods that were not returned
resources: {stock: open}
states:
  OPEN:    {holds: [stock]}
  SHIPPED: {timeout: {after: 30d, event: close}}
  CLOSED:  {final: true}
events:
  create: {accepts: [], set: {open: goods, total: sum(goods * prices)}}
  ship:
    - {from: OPEN, to: SHIPPED, when: part = open, requires: [part], spends: [stock],
       set: {open: open - part, kept: kept + part}}
    - {from: OPEN, when: part <= open, requires: [part], spends: [stock],
       set: {open: open - part, kept: kept + part}}
  take_back:
    from: [OPEN, SHIPPED]
    requires: [part]
    when: part <= kept
    set: {kept: kept - part, total: total - sum(part * prices)}
  close: {from: SHIPPED, to: CLOSED}
