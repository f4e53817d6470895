machine: sale
version: 1
initial: NEW
attributes:
  email:         {type: string, indexed: true, personal: true}
  cents:         {type: integer, required: true, immutable: true}
  gift:          {type: boolean}
  tags:          {type: list}
  note:          {type: string, personal: true}
  items:         {type: list, immutable: true}      # [{sku: mug, quantity: 2, cents: 950}]
  goods:         {type: counts, immutable: true}    # {mug: 2}
  payment_id:    {type: string, indexed: true}
  paid_cents:    {type: integer}
  paid_currency: {type: string}
resources: {stock: goods}
states:
  NEW:       {holds: [stock], timeout: {after: 7d, event: cancel}}
  PAID:      {holds: [stock], has: [payment_id]}
  SUSPENDED: {holds: [stock], has: [payment_id]}    # A payment is refunded or disputed.
  SHIPPED:   {final: true, has: [payment_id]}
  CANCELLED: {final: true}
events:
  pay:     {from: NEW, to: PAID, requires: [payment_id, paid_cents, paid_currency], roles: [],
            when: 'paid_cents = cents and paid_currency in ["EUR", "eur"]'}
  ship:    {from: PAID, to: SHIPPED, spends: [stock]}
  suspend: {from: PAID, to: SUSPENDED, roles: []}
  cancel:
    - {from: NEW, to: CANCELLED}
    - {from: SUSPENDED, to: CANCELLED, then: [{order: payment_id, event: release}]}
