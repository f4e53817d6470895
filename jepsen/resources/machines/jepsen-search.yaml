# An order that is found by its tag and its state, which both change often.
machine: jepsen-search
version: 1
initial: A
attributes:
  note: {type: string}
  padding: {type: string}
  tag: {type: string, indexed: true}
states:
  A: {}
  B: {}
  C: {}
events:
  go:
    - {from: A, to: B, accepts: [note, tag, padding]}
    - {from: B, to: C, accepts: [note, tag, padding]}
    - {from: C, to: A, accepts: [note, tag, padding]}
