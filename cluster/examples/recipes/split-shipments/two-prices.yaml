# Of three cups, the third is free.
#> put stock/cup 5
#> t-1 create two-prices {goods: {cup: 2}, prices: {cup: 900}, specials: {cup: 1}, special_prices: {cup: 0}} -> PAID {total: 1800}
#> t-1 refund {special_part: {cup: 2}} !! invalid_transition
#> t-1 refund {special_part: {cup: 1}} -> PAID {refunded: 0}
#> t-1 refund {part: {cup: 1}} -> PAID {refunded: 900}
#> t-1 ship -> SHIPPED
#> stock/cup = 4 free
#
#> put stock/cup 3
#> t-1 create two-prices {goods: {cup: 1}, prices: {cup: 900}, specials: {cup: 2}, special_prices: {cup: 500}} -> PAID
#> never t-1 = PAID and t-1 where open != goods + specials
#> never t-1 = PAID and t-1 where refunded + sum(goods * prices) + sum(specials * special_prices) != total
#> explore
machine: two-prices
version: 1
initial: PAID
attributes:
  goods:          {type: counts}    # at the list price, and not refunded
  prices:         {type: amounts, immutable: true}
  specials:       {type: counts}    # at the second price, and not refunded
  special_prices: {type: amounts, immutable: true}
  open:           {type: counts}    # both together
  part:           {type: counts}
  special_part:   {type: counts}
  total:          {type: integer}
  refunded:       {type: integer}
resources: {stock: open}
states:
  PAID:      {has: [open, total], holds: [stock]}
  SHIPPED:   {final: true}
  CANCELLED: {final: true}
events:
  create:
    accepts: [goods, prices, specials, special_prices]
    set: {open: goods + specials, total: sum(goods * prices) + sum(specials * special_prices), refunded: 0}
  refund:
    from: PAID
    accepts: [part, special_part]
    when: part <= goods and special_part <= specials and part + special_part != open
    set: {goods: goods - part, specials: specials - special_part, open: open - part - special_part, part: nil, special_part: nil,
          refunded: refunded + sum(part * prices) + sum(special_part * special_prices)}
  cancel: {from: PAID, to: CANCELLED, set: {refunded: total}}
  ship:   {from: PAID, to: SHIPPED, spends: [stock]}
