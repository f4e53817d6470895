# A bank starts transfers between accounts, and books their events. `entry` is the seq of the booked event.
machine: jepsen-bank
version: 1
initial: OPEN
attributes:
  amount: {type: integer}
  entry: {type: integer}
  note: {type: string}
  padding: {type: string}
  payee: {type: string}
  payer: {type: string}
states:
  OPEN: {}
  CLOSED: {final: true}
events:
  transfer:
    from: OPEN
    requires: [amount, payer, payee, note, padding]
    then: [{order: payer, event: pay, with: [amount, payee]}]
  try_transfer:
    from: OPEN
    requires: [amount, payer, payee, note, padding]
    then: [{order: payer, event: pay, with: [amount, payee], optional: true}]
  book: {from: OPEN, requires: [entry, note]}
  close: {from: OPEN, to: CLOSED}
