# Has each type of attribute, formulas, two timeouts and `forget`.
machine: kit.basket
version: 1
initial: OPEN
keep: 400d
forget: 90d

attributes:
  customer:  {type: string, required: true, indexed: loose, personal: true}
  shop:      {type: enum, values: [NORTH, SOUTH], required: true, indexed: true}
  goods:     {type: counts}
  prices:    {type: amounts}
  cents:     {type: integer}
  reminders: {type: integer}
  payment:   {type: string}
  payments:  {type: list, indexed: true}
  due:       {type: timestamp}
  gift:      {type: boolean}
  kg:        {type: number}
  address:   {type: map, personal: true}
  note:      {type: string}

resources: {ware: goods}

states:
  OPEN:   {holds: [ware], timeouts: [{after: 1h, event: remind}, {after: 2h, event: lapse}]}
  PAID:   {holds: [ware], has: [payment]}
  SENT:   {final: true}
  LAPSED: {final: true}

events:
  create:  {accepts: [goods, prices, due, gift, kg, address, note], set: {cents: sum(goods * prices)}}
  remind:  {from: OPEN, set: {reminders: reminders + 1}, roles: []}
  lapse:   {from: OPEN, to: LAPSED, roles: []}
  pay:     {from: OPEN, to: PAID, requires: [payment], accepts: [note], set: {payments: payments + payment}}
  inspect: {from: [OPEN, PAID], roles: [inspector]}
  send:    {from: PAID, to: SENT, spends: [ware]}
