# An offer without an answer frees the driver, whose late answer is refused.
#> r-1 create ride -> WANTED
#> r-1 offer {driver: ana} -> OFFERED
#> wait 30s
#> r-1 = WANTED {passed: ana}
#> driver/ana = 1 free
#> r-1 offer first_of {driver: [ana, ben]} -> OFFERED {driver: ben}
#> r-1 accept by ana !! invalid_transition
#> r-1 accept by ben -> ACCEPTED
machine: ride
version: 1
initial: WANTED
attributes:
  driver: {type: string, indexed: true}
  passed: {type: string}       # the last driver who did not want this ride
resources: {driver: driver}
states:
  WANTED:    {timeout: {after: 5m, event: give_up}}
  OFFERED:   {holds: [driver], has: [driver], timeout: {after: 30s, event: no_answer}}
  ACCEPTED:  {holds: [driver], has: [driver]}
  DONE:      {final: true}
  NO_DRIVER: {final: true}
events:
  offer:     {from: WANTED, to: OFFERED, requires: [driver], when: passed = nil or driver != passed}
  accept:    {from: OFFERED, to: ACCEPTED, when: actor = driver}
  decline:   {from: OFFERED, to: WANTED, when: actor = driver, set: {passed: driver, driver: nil}}
  no_answer: {from: OFFERED, to: WANTED, set: {passed: driver, driver: nil}}
  finish:    {from: ACCEPTED, to: DONE}
  give_up:   {from: WANTED, to: NO_DRIVER}
