machine: refund
version: 1
keep: 60h
initial: DUE
attributes: {sale: {type: string, required: true}}
states: {DUE: {}, PAID: {final: true}, VOID: {final: true}}
events: {pay: {from: DUE, to: PAID}, void: {from: DUE, to: VOID}}
