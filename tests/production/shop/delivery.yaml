machine: delivery
version: 1
keep: 60h
initial: BOOKED
attributes: {goods: {type: counts, required: true}}
states: {BOOKED: {final: true}}
events: {create: {supplies: {stock: goods}}}
