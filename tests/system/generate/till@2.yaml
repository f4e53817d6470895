machine: till
version: 2
migrate:
  attributes: {cents: amount, kg: grams}
  values: {size: {S: SMALL}}
  set: {grams: grams * 1000}
initial: OPEN
attributes:
  amount: {type: integer, required: true}
  grams:  {type: integer}
  size:   {type: enum, values: [SMALL, L]}
states: {OPEN: {}, DONE: {final: true}}
events: {end: {from: OPEN, to: DONE}}
