machine: invoice
version: 1
keep: 60h
initial: WRITTEN
attributes: {cents: {type: integer, required: true}}
states: {WRITTEN: {final: true}}
events: {}
