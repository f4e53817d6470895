# An order that holds seats for at most two seconds, and can change their number in the meantime.
machine: jepsen-seats
version: 1
initial: IDLE
attributes:
  note: {type: string}
  padding: {type: string}
  seats: {type: counts}
resources:
  seat: seats
states:
  IDLE: {}
  HOLDING: {holds: [seat], has: [seats], timeout: {after: 2s, event: release}}
events:
  hold: {from: [IDLE, HOLDING], to: HOLDING, requires: [seats], accepts: [note, padding]}
  release: {from: HOLDING, to: IDLE, accepts: [note, padding]}
