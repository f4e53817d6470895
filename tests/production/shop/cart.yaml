# An abandoned cart. Its periods are so short that some cart is erased or removed every second, as in a shop
# that is years old. They exceed the minute after which the relay moves its hold.
machine: cart
version: 1
keep: 75s
forget: 65s
initial: OPEN
attributes: {site: {type: string, indexed: true}, visitor: {type: string, personal: true}}
states: {OPEN: {timeout: {after: 2s, event: close}}, CLOSED: {final: true}}
events: {close: {from: OPEN, to: CLOSED}}
