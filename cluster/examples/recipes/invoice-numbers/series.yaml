machine: series
version: 1
initial: OPEN
attributes:
  next: {type: integer, required: true}
  bill: {type: string}                    # the id of the latest invoice
states: {OPEN: {}, CLOSED: {final: true}}
events:
  issue:
    from: OPEN
    requires: [bill]
    set: {next: next + 1}
    then: [{order: bill, event: issue, with: {series: id, number: next}}]
  close: {from: OPEN, to: CLOSED}
