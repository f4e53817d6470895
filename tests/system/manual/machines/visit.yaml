# The events of this machine are removed after a second.
machine: visit
version: 1
keep: 1s
initial: OPEN
attributes: {guest: {type: string, personal: true, indexed: loose}}
states: {OPEN: {}, OVER: {final: true}}
events: {leave: {from: OPEN, to: OVER}}
