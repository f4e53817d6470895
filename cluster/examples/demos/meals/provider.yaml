# A circuit breaker that all workers share. After three failures in a row, it refuses calls to the payment
# provider for five seconds. Then one worker may try, and its result decides.
#
#> card create provider -> UP
#> p-1 create charge {provider: card, card: valid, cents: 900} -> DUE
#> card bad -> UP
#> card bad -> UP
#> card bad -> DOWN
#> p-1 call !! invalid_transition {from: DOWN}
#> wait 5s
#> p-1 call -> CALLING
#> never card = UP and card where failures >= 3
#> explore 1000
machine: provider
version: 1
description: A circuit breaker for a payment provider
initial: UP
keep: 30d                          # the provider stays, its old events do not
attributes: {failures: {type: integer}}
states:
  UP:      {}
  DOWN:    {timeout: {after: 5s, event: probe}}
  PROBE:   {}                                         # the next call is a trial
  TRYING:  {timeout: {after: 10s, event: probe}}      # the worker may have died
  RETIRED: {final: true}
events:
  call:   [{from: UP, roles: []}, {from: PROBE, to: TRYING, roles: []}]
  good:   {from: [UP, DOWN, PROBE, TRYING], to: UP, set: {failures: nil}, roles: []}
  bad:
    - {from: UP, to: DOWN, when: failures >= 2, set: {failures: nil}, roles: []}
    - {from: UP, set: {failures: failures + 1}, roles: []}
    - {from: [DOWN, PROBE, TRYING], to: DOWN, roles: []}
  probe:  {from: [DOWN, TRYING], to: PROBE}
  retire: {from: [UP, DOWN, PROBE], to: RETIRED}
