# A later version, which the programs read with the types of version 1. It has a new state, a new
# attribute, a new value of an enum, and another type for `weight`. SENT no longer has `tracking`.
machine: parcel
version: 2
initial: NEW
attributes:
  recipient: {type: string, required: true, personal: true}
  cents:     {type: integer, required: true}
  size:      {type: enum, values: [SMALL, x-large, HUGE]}
  weight:    {type: string}
  colour:    {type: string}
states: {NEW: {}, SENT: {}, LOST: {final: true}}
events:
  ship: {from: NEW, to: SENT}
  lose: {from: [NEW, SENT], to: LOST}
