# The way of a meal to the guest, from the driver's side.
#
# A driver has one trip at a time. An offer ends after 30 seconds. Answers contain the driver, so that a late
# answer to an old offer has no effect. If no driver accepts within five minutes, a dispatcher sees the trip
# in LATE.
#
# New in version 2: only its meal can stop a trip.
#
# The first free driver gets the offer. An offer without an answer goes to another driver.
#> t-1 create trip {meal: m-1} -> WANTED
#> t-1 offer first_of {driver_id: [d-7, d-3]} -> OFFERED {driver_id: d-7}
#> t-2 create trip {meal: m-2} -> WANTED
#> t-2 offer first_of {driver_id: [d-7, d-3]} -> OFFERED {driver_id: d-3}
#> t-2 decline {answer_of: d-3} -> WANTED {driver_id: nil}
#> wait 30s
#> t-1 = WANTED
#> t-1 offer {driver_id: d-3} -> OFFERED
#> t-1 accept {answer_of: d-7} !! invalid_transition {when: answer_of = driver_id}
#> t-1 accept {answer_of: d-3} -> ACCEPTED
#
# No driver is free.
#> t-1 create trip {meal: m-1} -> WANTED
#> wait 5m
#> t-1 = LATE
#> t-1 offer {driver_id: d-3} -> OFFERED
#
# Only the driver who has the offer can accept it. Without a meal, nothing ends the trip.
#> t-1 create trip {meal: m-1} -> WANTED
#> never t-1 = ACCEPTED and t-1 where answer_of != driver_id
#> explore allow-traps
machine: trip
version: 2
description: The way of a meal to the guest
initial: WANTED
attributes:
  meal:      {type: string, required: true, immutable: true, indexed: true}
  driver_id: {type: string, indexed: true}
  answer_of: {type: string}       # the driver who answers an offer
resources:
  driver: driver_id
states:
  WANTED:   {timeout: {after: 5m, event: no_driver}}
  LATE:     {}
  OFFERED:  {holds: [driver], has: [driver_id], timeout: {after: 30s, event: no_answer}}
  ACCEPTED: {holds: [driver], has: [driver_id]}
  CARRYING: {holds: [driver], has: [driver_id]}
  OVER:     {final: true}
events:
  offer:     {from: [WANTED, LATE], to: OFFERED, requires: [driver_id]}
  accept:    {from: OFFERED, to: ACCEPTED, when: answer_of = driver_id, requires: [answer_of]}
  decline:   {from: [OFFERED, ACCEPTED], to: WANTED, when: answer_of = driver_id, requires: [answer_of], set: {driver_id: nil}}
  no_answer: {from: OFFERED, to: WANTED, set: {driver_id: nil}}
  no_driver: {from: WANTED, to: LATE}
  pick_up:   {from: ACCEPTED, to: CARRYING, then: [{order: meal, event: pick_up}]}
  deliver:   {from: CARRYING, to: OVER, then: [{order: meal, event: deliver}]}
  # The driver had an accident: another one takes over the meal.
  replace:   {from: [ACCEPTED, CARRYING], to: WANTED, set: {driver_id: nil}}
  stop:      {from: [WANTED, LATE, OFFERED, ACCEPTED, CARRYING], to: OVER, roles: []}
