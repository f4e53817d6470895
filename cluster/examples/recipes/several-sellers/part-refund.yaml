machine: part-refund
version: 1
initial: DUE
attributes:
  basket: {type: string, required: true, immutable: true, indexed: true}
  part:   {type: string, required: true, immutable: true}
  cents:  {type: integer, required: true, immutable: true}
states:
  DUE:    {}
  PAYING: {timeout: {after: 1m, event: give_back}}
  PAID:   {final: true}
  VOID:   {final: true}
events:
  create:    {roles: []}
  take:      {from: DUE, to: PAYING}
  paid:      {from: PAYING, to: PAID}
  give_back: {from: PAYING, to: DUE}
  void:      {from: DUE, to: VOID, roles: [support]}
