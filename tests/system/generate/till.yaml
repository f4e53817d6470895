# The programs read an ended order of this version with the types of version 3.
machine: till
version: 1
initial: OPEN
attributes:
  cents: {type: integer, required: true}
  kg:    {type: integer}
  size:  {type: enum, values: [S, L]}
states: {OPEN: {}, DONE: {final: true}}
events: {end: {from: OPEN, to: DONE}}
