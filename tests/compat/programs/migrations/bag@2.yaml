# Has every step of `migrate`. Its flow needs bag@1.yaml.
#> b-1 create kit.bag@1 {customer: eva, cents: -5} -> PACKED
#> b-1 @migrate -> READY {account: eva, size: 1, cents: 0}
machine: kit.bag
version: 2
initial: READY

migrate:
  states:     {PACKED: READY, ASIDE: DONE}
  attributes: {customer: account, mail: contact, label: code}
  drop:       [note]
  default:    {size: 1}
  set:        {cents: "max(cents, 0)"}

attributes:
  account: {type: string, indexed: true}
  contact: {type: string, indexed: true, personal: true}
  code:    {type: string, unique: true}
  goods:   {type: counts}
  due:     {type: timestamp}
  size:    {type: integer, max: 9}
  cents:   {type: integer}

owners:
  customer: {is: account, sees: [goods]}

resources: {kit.stock: goods}

states:
  READY: {holds: [kit.stock], timeouts: [{at: due, event: remind}]}
  DONE:  {final: true}

events:
  remind:  {from: READY}
  edit:    {from: READY, accepts: [account]}
  collect: {from: READY, to: DONE, spends: [kit.stock]}
