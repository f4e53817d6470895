machine: invoice
version: 1
initial: OPEN
attributes:
  subscription: {type: string, required: true, immutable: true, indexed: true}
  starts_at:    {type: timestamp, required: true, immutable: true}
  cents:        {type: integer, required: true, immutable: true}
states:
  OPEN: {}
  PAID: {final: true}
  VOID: {final: true}
events:
  create: {roles: []}
  pay:    {from: OPEN, to: PAID}
  void:   {from: OPEN, to: VOID}
