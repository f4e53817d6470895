# A circuit breaker: it protects a payment provider that has problems from more calls.
#
# All workers share it. After three failures in a row, calls are refused for 30 seconds. Then one worker may
# try, and its result decides.
#
# New in version 2: only charges can send `call`, `good` and `bad`.
#
#> card create provider -> UP
#> card bad -> UP
#> card bad -> UP
#> card bad -> DOWN
#> card call !! invalid_transition {from: DOWN}
#> wait 30s
#> card call -> TRYING
#> card call !! invalid_transition {from: TRYING}
#> card good -> UP
#> card call -> UP
#
# The breaker does not stay closed after the third failure in a row.
#> card create provider -> UP
#> p-1 create charge {provider: card, cents: 900} -> DUE
#> never card = UP and card where failures >= 3
#> explore 1000
machine: provider
version: 2
description: A circuit breaker for a payment provider
initial: UP
keep: 30d                          # the provider stays, its old events do not
attributes: {failures: {type: integer}}
states:
  UP:      {}
  DOWN:    {timeout: {after: 30s, event: probe}}
  PROBE:   {}                                         # the next call is a trial
  TRYING:  {timeout: {after: 1m, event: probe}}       # the worker may have died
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
