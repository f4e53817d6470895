machine: till
version: 3
migrate:
  states: {DONE: CLOSED}
  attributes: {amount: total}
initial: OPEN
attributes:
  total: {type: integer, required: true}
  grams: {type: integer}
  size:  {type: enum, values: [SMALL, L]}
states: {OPEN: {}, CLOSED: {final: true}}
events: {end: {from: OPEN, to: CLOSED}}
