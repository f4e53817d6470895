# Has owners, money, and effects that are lost, because the
# machine `kit.none` does not exist. Its flow needs stock.yaml.
#> b-1 create kit.stock {counted: {mug: 2}} -> BOOKED
#> s-1 create kit.sale {customer: eva, goods: {mug: 2}, prices: {mug: 3}} -> OPEN
#> s-1 assign {driver: a b} as seller -> OPEN
#> s-1 deliver by eva as driver !! forbidden
#> {id: s-1} assign {driver: max} by {actor: a b} -> OPEN
#> never s-1 = DELIVERED and s-1 where cents != 6
#> explore 5000 s-1 allow-traps
machine: kit.sale
version: 1
initial: OPEN

attributes:
  customer: {type: string, required: true, indexed: true}
  driver:   {type: string, indexed: true}
  mail:     {type: string, indexed: loose, personal: true}
  goods:    {type: counts}
  currency: {type: enum, values: [EUR, JPY]}
  prices:   {type: amounts, money: currency}
  cents:    {type: integer, money: EUR}
  due:      {type: timestamp}
  kg:       {type: number}
  final:    {type: boolean}
  refund:   {type: string}

owners:
  customer: {is: customer, sees: [cents, mail]}
  driver:   {is: driver, sees: [goods]}
  guest:    {is: id}

resources: {kit.stock: goods}

states:
  OPEN:      {holds: [kit.stock], timeout: {at: due, event: cancel}}
  DELIVERED: {final: true}
  CANCELLED: {final: true}

events:
  create:  {set: {cents: sum(goods * prices)}}
  assign:  {from: OPEN, requires: [driver], accepts: [], roles: [seller]}
  note:    {from: OPEN, accepts: [mail], roles: [customer]}
  deliver: {from: OPEN, to: DELIVERED, accepts: [], spends: [kit.stock], roles: [driver]}
  cancel:  {from: OPEN, to: CANCELLED, accepts: [], then: [{create: kit.none, id: refund, optional: true}]}
