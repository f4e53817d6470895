# For months, payment files and size limits.
machine: kit.rent
version: 1
initial: OPEN

attributes:
  contract: {type: string, immutable: true}
  deposit:  {type: string, immutable: true}
  start:    {type: timestamp}
  months:   {type: integer}
  due:      {type: timestamp}
  cents:    {type: integer}
  paid:     {type: integer}
  goods:    {type: counts}
  prices:   {type: amounts}
  note:     {type: string}
  remark:   {type: string}

states:
  OPEN: {}
  DONE: {final: true}

events:
  extend: {from: OPEN, requires: [months], set: {due: 'add_months(start, months)'}}
  pay:    {from: OPEN, requires: [cents], accepts: [contract, deposit], set: {paid: paid + cents}}
  change: {from: OPEN, accepts: [goods, prices, remark]}
  close:  {from: OPEN, to: DONE}
