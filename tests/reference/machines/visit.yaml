# The events of this machine are removed after a second.
machine: visit
version: 1
keep: 1s
initial: OPEN
states: {OPEN: {}, OVER: {final: true}}
events: {leave: {from: OPEN, to: OVER}}
