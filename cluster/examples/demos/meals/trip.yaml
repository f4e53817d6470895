# A driver's part of a meal. Each nearby driver gets one offer. If none accepts, the meal is cancelled.
#
# One driver declines, and the other does not answer.
#> card create provider -> UP
#> p-1 create charge {provider: card, card: valid, cents: 900} -> DUE
#> p-1 call -> CALLING
#> p-1 done {reference: A-17} -> AUTHORISED
#> c-1 create guest -> ACTIVE
#> m-1 create meal {guest: c-1, restaurant_id: r-1, charge: p-1, dishes: {soup: 1}, address: Hill Road 1, drivers: [d-1, d-2]} -> PLACED
#> m-1 accept {minutes: 20} -> COOKING
#> m-1.trip.2 offer {driver_id: d-1} -> OFFERED
#> m-1.trip.2 decline by d-1 as driver -> WANTED
#> m-1.trip.2 offer {driver_id: d-1} !! invalid_transition
#> m-1.trip.2 offer {driver_id: d-2} -> OFFERED
#> m-1.trip.2 accept by d-1 as driver !! forbidden
#> wait 20s
#> m-1 = CANCELLED
#> p-1 = DUE {task: VOID}
#> driver/d-2 = 1 free
#
# One driver never comes, and the other vanishes with the meal.
#> card create provider -> UP
#> p-1 create charge {provider: card, card: valid, cents: 900} -> DUE
#> p-1 call -> CALLING
#> p-1 done {reference: A-17} -> AUTHORISED
#> c-1 create guest -> ACTIVE
#> m-1 create meal {guest: c-1, restaurant_id: r-1, charge: p-1, dishes: {soup: 1}, address: Hill Road 1, drivers: [d-1, d-2]} -> PLACED
#> m-1 accept {minutes: 20} -> COOKING
#> m-1.trip.2 offer {driver_id: d-1} -> OFFERED
#> m-1.trip.2 accept -> ACCEPTED
#> m-1 ready -> READY
#> wait 15m
#> m-1.trip.2 = WANTED {drivers: [d-2]}
#> m-1.trip.2 offer {driver_id: d-2} -> OFFERED
#> m-1.trip.2 accept -> ACCEPTED
#> m-1.trip.2 pick_up -> CARRYING
#> wait 2h
#> m-1 = CANCELLED
#> p-1 = REVIEW {refund_cents: 900}
#> driver/d-2 = 1 free
#
# No driver has two trips.
#> t-1 create trip {meal: m-1, drivers: [d-1]} -> WANTED
#> t-2 create trip {meal: m-2, drivers: [d-1]} -> WANTED
#> never t-1 = ACCEPTED and t-2 = ACCEPTED
#> explore 1000
machine: trip
version: 1
description: The way of a meal to the guest
initial: WANTED
attributes:
  meal:      {type: string, required: true, immutable: true, indexed: true}
  dishes:    {type: counts}
  address:   {type: string, personal: true}
  drivers:   {type: list, required: true}    # those who have not declined
  driver_id: {type: string, indexed: true}
  is_ready:  {type: boolean}
  fetch_by:  {type: timestamp}               # absent until the meal is ready
  freed:     {type: string}                  # shows the dispatcher which driver an event has released
owners:
  driver: {is: driver_id, sees: [dishes, address, is_ready]}
resources: {driver: driver_id}
states:
  WANTED:   {timeout: {after: 5m, event: give_up}}
  OFFERED:  {holds: [driver], has: [driver_id], timeout: {after: 20s, event: decline}}
  ACCEPTED: {holds: [driver], has: [driver_id], timeout: {at: fetch_by, event: decline}}
  CARRYING: {holds: [driver], has: [driver_id]}    # the timeout of the meal ends it
  OVER:     {final: true}
events:
  create:  {accepts: [dishes, address], roles: []}
  offer:   {from: WANTED, to: OFFERED, when: driver_id in drivers, requires: [driver_id], roles: [service]}
  accept:
    - {from: OFFERED, to: ACCEPTED, when: is_ready = true, set: {fetch_by: now + 15m}, roles: [driver]}
    - {from: OFFERED, to: ACCEPTED, roles: [driver]}
  decline:
    - from: [OFFERED, ACCEPTED]
      to: WANTED
      when: size(drivers) > 1
      set: {drivers: drivers - driver_id, driver_id: nil, freed: driver_id}
      roles: [driver]
    - from: [OFFERED, ACCEPTED]
      to: OVER
      set: {driver_id: nil, freed: driver_id}
      roles: [driver]
      then: [{order: meal, event: no_driver, optional: true}]
  give_up: {from: WANTED, to: OVER, roles: [], then: [{order: meal, event: no_driver, optional: true}]}
  ready:   {from: [WANTED, OFFERED, ACCEPTED], set: {is_ready: true, fetch_by: now + 15m}, roles: []}
  pick_up: {from: ACCEPTED, to: CARRYING, roles: [driver], then: [{order: meal, event: pick_up}]}
  deliver: {from: CARRYING, to: OVER, set: {freed: driver_id}, roles: [driver], then: [{order: meal, event: deliver}]}
  correct_address: {from: [WANTED, OFFERED, ACCEPTED, CARRYING], requires: [address], roles: []}
  stop:    {from: [WANTED, OFFERED, ACCEPTED, CARRYING], to: OVER, set: {freed: driver_id}, roles: []}
