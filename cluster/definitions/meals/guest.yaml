# A quota: a guest may order five meals an hour.
#
# New in version 2: only a meal can send `order_meal`.
#
#> c-1 create guest -> ACTIVE
#> c-1 order_meal -> ACTIVE {meals: 1}
#> c-1 order_meal -> ACTIVE
#> c-1 order_meal -> ACTIVE
#> c-1 order_meal -> ACTIVE
#> c-1 order_meal -> ACTIVE {meals: 5}
#> c-1 order_meal !! invalid_transition {when: meals < 5}
#> wait 1h
#> c-1 order_meal -> ACTIVE {meals: 1}
#
# A guest can always leave, and blocking does not renew the quota.
#> c-1 create guest -> ACTIVE
#> c-1 order_meal -> ACTIVE {meals: 1}
#> never c-1 where meals != 1
#> explore
machine: guest
version: 2
description: A person who orders meals, at most five an hour
initial: ACTIVE
keep: 400d                         # removes older events, but never the guest
attributes:
  name:      {type: string, personal: true}
  meals:     {type: integer}       # ordered in this hour
  hour_ends: {type: timestamp}
states:
  ACTIVE:  {}
  BLOCKED: {}
  LEFT:    {final: true}
events:
  order_meal:
    - {from: ACTIVE, when: hour_ends = nil or now >= hour_ends, set: {meals: 1, hour_ends: now + 1h}, roles: []}
    - {from: ACTIVE, when: meals < 5, set: {meals: meals + 1}, roles: []}
  block:   {from: ACTIVE, to: BLOCKED}
  unblock: {from: BLOCKED, to: ACTIVE}
  leave:   {from: [ACTIVE, BLOCKED], to: LEFT}
