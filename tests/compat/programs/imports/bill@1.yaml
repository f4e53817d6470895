# `pay` adds up payments, and `cancel` creates a notice.
machine: kit.bill
version: 1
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
  SENT:      {}
  DONE:      {final: true}
  CANCELLED: {final: true}

events:
  create: {accepts: [shop, currency, due, mail]}
  pay:    {from: OPEN, requires: [cents], accepts: [currency], set: {paid: paid + cents}}
  remind: {from: OPEN}
  send:   {from: OPEN, to: SENT}
  close:  {from: [OPEN, SENT], to: DONE}
  cancel: {from: OPEN, to: CANCELLED, then: [{create: kit.notice, id: notice}]}
