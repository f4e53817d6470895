# HELD is a queue, and `bill` has an effect on another loan.
machine: kit.loan
version: 1
initial: HELD

attributes:
  reader: {type: string, indexed: true}
  size:   {type: enum, values: [S, L], indexed: true}
  cents:  {type: integer}
  place:  {type: string}
  due:    {type: timestamp}
  other:  {type: string}

owners:
  customer: {is: reader, sees: [cents]}

states:
  HELD: {}
  LENT: {timeouts: [{at: due, event: fine}, {after: 3000d, event: hold}]}
  BACK: {final: true}

events:
  lend:  {from: HELD, to: LENT, accepts: [place]}
  hold:  {from: LENT, to: HELD}
  fine:  {from: LENT}
  renew: {from: LENT, restart: true}
  bill:  {from: LENT, accepts: [other], then: [{order: other, event: give, with: [cents]}]}
  give:  {from: LENT, to: BACK, accepts: [cents], roles: [customer, seller]}
