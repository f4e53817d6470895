# An order that waits for a worker. It returns to the queue if the worker does not finish it in a second.
machine: jepsen-queue
version: 1
initial: WAITING
attributes:
  lane: {type: string, required: true, immutable: true}
  held: {type: boolean}
  note: {type: string}
  padding: {type: string}
states:
  WAITING: {}
  TAKEN: {timeout: {after: 1s, event: give_back}}
  DONE: {final: true}
events:
  take: {from: WAITING, to: TAKEN, when: not held, accepts: [note, padding]}
  release: {from: WAITING, set: {held: false}}
  give_back: {from: TAKEN, to: WAITING}
  finish: {from: TAKEN, to: DONE}
