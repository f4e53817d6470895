# An account with 0 to 100 units of money. If the payee is full, the payer's debit must be rolled back.
machine: jepsen-account
version: 1
initial: OPEN
attributes:
  amount: {type: integer}
  balance: {type: integer}
  payee: {type: string}
states:
  OPEN: {}
  CLOSED: {final: true}
events:
  create: {accepts: [], set: {balance: 50}}
  pay:
    from: OPEN
    requires: [amount, payee]
    when: amount <= balance
    set: {balance: balance - amount}
    then: [{order: payee, event: receive, with: [amount]}]
  receive: {from: OPEN, requires: [amount], when: balance + amount <= 100, set: {balance: balance + amount}}
  close: {from: OPEN, to: CLOSED}
