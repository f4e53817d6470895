machine: kit.refund
version: 1
initial: DUE

states:
  DUE:  {}
  SENT: {final: true}
  VOID: {final: true}

events:
  send: {from: DUE, to: SENT}
  void: {from: DUE, to: VOID}
