machine: payment
version: 1
initial: OPEN
states: {OPEN: {}, TAKEN: {final: true}, VOID: {final: true}}
events: {capture: {from: OPEN, to: TAKEN}, void: {from: OPEN, to: VOID}}
