# Superseded by provider@2.yaml. For a new cluster, use the latest version.
# A circuit breaker: it protects a payment provider that has problems from more calls.
#
# All workers share it. After three failures in a row, calls are refused for 30 seconds. Then one worker may
# try, and its result decides.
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
machine: provider
version: 1
description: A circuit breaker for a payment provider
initial: UP
keep: 30d                          # needs cluster level 5; the provider stays, its old events do not
attributes: {failures: {type: integer}}
states:
  UP:      {}
  DOWN:    {timeout: {after: 30s, event: probe}}
  PROBE:   {}                                         # the next call is a trial
  TRYING:  {timeout: {after: 1m, event: probe}}       # the worker may have died
  RETIRED: {final: true}
events:
  call:   [{from: UP}, {from: PROBE, to: TRYING}]
  good:   {from: [UP, DOWN, PROBE, TRYING], to: UP, set: {failures: nil}}
  bad:
    - {from: UP, to: DOWN, when: failures >= 2, set: {failures: nil}}
    - {from: UP, set: {failures: failures + 1}}
    - {from: [DOWN, PROBE, TRYING], to: DOWN}
  probe:  {from: [DOWN, TRYING], to: PROBE}
  retire: {from: [UP, DOWN, PROBE], to: RETIRED}
