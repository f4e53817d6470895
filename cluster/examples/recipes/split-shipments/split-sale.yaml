machine: split-sale
version: 2
initial: OPEN
attributes:
  goods:  {type: counts, required: true}    # ordered, and not returned
  prices: {type: amounts, required: true, immutable: true}
  open:   {type: counts}       # not shipped yet
  part:   {type: counts}       # the goods of a parcel or return; never stored
  total:  {type: integer}      # the price of `goods`
resources: {stock: open}
states:
  OPEN:    {has: [open, total], holds: [stock]}
  SHIPPED: {has: [open, total], timeout: {after: 30d, event: close}}
  CLOSED:  {final: true}
events:
  create: {accepts: [], set: {open: goods, total: sum(goods * prices)}}
  ship:
    - {from: OPEN, to: SHIPPED, when: part = open, requires: [part], spends: [stock], set: {open: open - part, part: nil}}
    - {from: OPEN, when: part <= open, requires: [part], spends: [stock], set: {open: open - part, part: nil}}
  take_back:
    from: [OPEN, SHIPPED]
    requires: [part]
    when: part + open <= goods
    set: {goods: goods - part, total: total - sum(part * prices), part: nil}
  close: {from: SHIPPED, to: CLOSED}
