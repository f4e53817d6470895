# The machine of resource_calls.c: resources, a condition, and an effect on another order.
machine: kit.trip
version: 1
initial: NEW

attributes:
  driver: {type: string, indexed: true}
  seats:  {type: counts}
  fare:   {type: integer, min: 0, max: 90}
  next:   {type: string}

resources: {trip.driver: driver, trip.seat: seats}

states:
  NEW:  {}
  GOES: {holds: [trip.driver, trip.seat]}
  DONE: {final: true}

events:
  go:   {from: NEW, to: GOES, requires: [driver], accepts: [seats, next]}
  pay:  {from: GOES, when: 'actor = "me"', accepts: [fare]}
  stop: {from: GOES, to: DONE, then: [{order: next, event: go, with: [driver]}]}
