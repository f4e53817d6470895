# A customer's cart. It reserves its goods for 30 minutes after the last addition.
#
#> put stock/mug 3
#> k-1 create cart {customer_id: c-1} -> EMPTY
#> k-1 add {items: {mug: 4}, prices: {mug: 900}} !! insufficient {available: 3}
#> k-1 add {items: {mug: 2}, prices: {mug: 900}} -> FILLED
#> k-1 clear by c-2 as customer !! forbidden
#> k-1 remove {items: {mug: 1}} -> FILLED {goods: {mug: 1}}
#> wait 29m
#> stock/mug = 2 free
#> wait 1m
#> stock/mug = 3 free
#> never k-1 = EMPTY and k-1 where sum(goods) > 0
#> never k-1 = FILLED and k-1 where sum(goods) = 0
#> explore 500
machine: cart
version: 1
description: The goods that a customer has reserved
initial: EMPTY
attributes:
  customer_id:  {type: string, required: true, immutable: true, indexed: true}
  goods:        {type: counts}
  items:        {type: counts}     # the last addition or removal
  prices:       {type: amounts, money: EUR}
  agreed_cents: {type: integer}
  address:      {type: map, personal: true}
  order:        {type: string}
owners:
  customer: {is: customer_id, sees: [goods, prices]}
resources: {stock: goods}
states:
  EMPTY:  {}
  FILLED: {holds: [stock], timeout: {after: 30m, event: clear}}
  CLOSED: {final: true}
events:
  create: {accepts: [], roles: [shop]}
  add:
    - {from: EMPTY, to: FILLED, when: sum(items) > 0, requires: [items, prices], set: {goods: items}, roles: [shop]}
    - {from: FILLED, restart: true, requires: [items, prices], set: {goods: goods + items}, roles: [shop]}
  remove:
    - {from: FILLED, to: EMPTY, when: goods <= items, requires: [items], set: {goods: nil}, roles: [shop]}
    - {from: FILLED, requires: [items], set: {goods: goods - items}, roles: [shop]}
  clear:  {from: FILLED, to: EMPTY, set: {goods: nil}, roles: [customer]}
  close:  {from: EMPTY, to: CLOSED, roles: [support]}
  # The reservation moves to the order in one step, so no other cart can take the goods.
  check_out:
    from: FILLED
    to: EMPTY
    when: agreed_cents = sum(goods * prices)
    requires: [order, address, agreed_cents]
    set: {goods: nil, address: nil}
    roles: []
    then:
      - create: order
        id: order
        with: {customer_id: customer_id, goods: goods, address: address, total_cents: sum(goods * prices)}
