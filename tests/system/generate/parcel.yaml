# The machine of the programs in programs/.
machine: parcel
version: 1
initial: NEW
attributes:
  recipient: {type: string, required: true, personal: true}
  cents:     {type: integer, required: true, immutable: true}
  size:      {type: enum, values: [SMALL, x-large]}
  due:       {type: timestamp}
  weight:    {type: number}
  fragile:   {type: boolean}
  goods:     {type: counts}
  prices:    {type: amounts}
  labels:    {type: list}
  address:   {type: map}
  tracking:  {type: string}
  reason:    {type: string}
  reminders: {type: integer}
states:
  NEW:     {timeouts: [{after: 20m, event: remind}, {after: 30m, event: expire}]}
  SENT:    {has: [tracking]}
  EXPIRED: {final: true}
events:
  create: {accepts: [size, due, weight, fragile, goods, prices, labels, address, reason]}
  note:   {from: NEW, accepts: [reason, weight]}
  ship:   {from: NEW, to: SENT, requires: [tracking]}
  remind: {from: NEW, set: {reminders: reminders + 1}, roles: []}
  expire:
    - {from: NEW, to: EXPIRED}
    - {from: SENT, to: EXPIRED, requires: [reason]}
