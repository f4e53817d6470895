# Has an index of each type that `by` can sort.
machine: kit.invoice
version: 1
initial: OPEN

attributes:
  due_at: {type: timestamp, indexed: true}
  cents:  {type: integer, indexed: true}
  name:   {type: string, indexed: loose, personal: true}
  words:  {type: list, indexed: true}
  goods:  {type: counts}
  note:   {type: string}

resources:
  kit.ware: goods

states:
  OPEN: {}
  HELD: {holds: [kit.ware]}
  DONE: {final: true}

events:
  hold:  {from: OPEN, to: HELD}
  close: {from: [OPEN, HELD], to: DONE}
