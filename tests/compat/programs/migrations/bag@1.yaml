# bag@2.yaml is its next version.
machine: kit.bag
version: 1
initial: PACKED

attributes:
  customer: {type: string, indexed: true}
  mail:     {type: string, indexed: true, personal: true}
  label:    {type: string, unique: true}
  goods:    {type: counts}
  due:      {type: timestamp}
  note:     {type: string}
  size:     {type: integer}
  cents:    {type: integer}

owners:
  customer: {is: customer, sees: [goods]}

resources: {kit.stock: goods}

states:
  PACKED: {holds: [kit.stock], timeouts: [{at: due, event: remind}]}
  ASIDE:  {}
  DONE:   {final: true}

events:
  remind:  {from: PACKED}
  edit:    {from: [PACKED, ASIDE], accepts: [customer]}
  unpack:  {from: PACKED, to: ASIDE}
  pack:    {from: ASIDE, to: PACKED}
  collect: {from: PACKED, to: DONE, spends: [kit.stock]}
