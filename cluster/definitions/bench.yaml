# The smallest machine with the costs of a real one, for load tests: each transition moves the order to
# another list, sets or clears a timer, and may set an attribute. An order alternates between the two
# states forever.
#
# `go` leads to B, `back` returns to A, and the timeout leads to B again. The note stays.
#> b-1 create bench -> A
#> b-1 go {note: x} -> B {note: x}
#> never b-1 where note = nil
#> b-1 back -> A
#> wait 72h
#> b-1 = B
#
# The timeout is never refused.
#> b-1 create bench -> A
#> explore
machine: bench
version: 1
description: Two states that lead to each other, for load tests
initial: A

attributes:
  note: {type: string}

states:
  A: {timeout: {after: 72h, event: go}}   # never expires during a load test
  B: {}

events:
  go:   {from: A, to: B, accepts: [note]}
  back: {from: B, to: A, accepts: [note]}
