machine: sale
version: 1
keep: 60h
forget: 12h
initial: NEW
attributes:
  customer_id: {type: string, required: true, indexed: true}
  address:     {type: string, personal: true}
  goods:       {type: counts, required: true}
  prices:      {type: amounts}
  cents_1:     {type: integer, required: true}
  invoice:     {type: string}
  refund:      {type: string}
  preorder:    {type: boolean}
owners:
  customer: {is: customer_id, sees: [goods, address]}
resources: {stock: goods}
states:
  NEW:       {holds: [stock], timeout: {after: 25s, event: expire}}
  WAITING:   {holds: [stock]}
  PAID:      {holds: [stock]}
  PACKING:   {holds: [stock], timeout: {after: 10s, event: give_back}}
  SHIPPED:   {final: true}
  CANCELLED: {final: true}
  EXPIRED:   {final: true}
  WITHDRAWN: {final: true}
events:
  pay:
    - {from: NEW, to: WAITING, when: preorder = true, then: [{create: invoice, id: invoice, with: {cents: cents_1}}]}
    - {from: NEW, to: PAID, then: [{create: invoice, id: invoice, with: {cents: cents_1}}]}
  release:   {from: WAITING, to: PAID}
  withdraw:  {from: WAITING, to: WITHDRAWN, then: [{create: refund, id: refund, with: {sale: id}}]}
  cancel:    {from: NEW, to: CANCELLED, roles: [customer]}
  expire:    {from: NEW, to: EXPIRED}
  pack:      {from: PAID, to: PACKING}
  give_back: {from: PACKING, to: PAID}
  ship:      {from: PACKING, to: SHIPPED, spends: [stock]}
