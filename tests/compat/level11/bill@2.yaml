# Changes the rule of `pay`, and ends sent bills.
machine: kit.bill
version: 2
initial: OPEN

attributes:
  shop:     {type: string}
  currency: {type: string, immutable: true}
  cents:    {type: integer}
  paid:     {type: integer}
  due:      {type: timestamp}
  mail:     {type: string, personal: true}
  notice:   {type: string}

states:
  OPEN:      {timeouts: [{at: due, event: remind}]}
  SENT:      {final: true}
  DONE:      {final: true}
  CANCELLED: {final: true}

events:
  create: {accepts: [shop, currency, due, mail]}
  pay:    {from: OPEN, requires: [cents], accepts: [currency], when: cents > 0, set: {paid: paid + cents}}
  remind: {from: OPEN}
  send:   {from: OPEN, to: SENT}
  close:  {from: OPEN, to: DONE}
  cancel: {from: OPEN, to: CANCELLED, then: [{create: kit.notice, id: notice}]}
