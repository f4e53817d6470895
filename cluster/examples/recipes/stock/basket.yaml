# The units are grams, cents for a kilogram, and percent.
#> b-1 create basket {prices: {cod: 1999, leek: 349}, rates: {cod: 7, leek: 19}} -> OPEN
#> b-1 weigh {picked: {cod: 412, leek: 730}} -> PICKED {lines: {cod: 824, leek: 255}, tax: {cod: 58, leek: 48}}
machine: basket
version: 1
initial: OPEN
attributes:
  prices: {type: amounts, required: true, immutable: true}
  rates:  {type: amounts, required: true, immutable: true}
  picked: {type: counts, indexed: true}
  lines:  {type: amounts}
  tax:    {type: amounts}
states: {OPEN: {}, PICKED: {}, DELIVERED: {final: true}}
events:
  create: {accepts: []}
  weigh:
    from: OPEN
    to: PICKED
    requires: [picked]
    set:
      lines: (picked * prices + 500) / 1000
      tax: ((picked * prices + 500) / 1000 * rates + 50) / 100
  deliver: {from: PICKED, to: DELIVERED}
