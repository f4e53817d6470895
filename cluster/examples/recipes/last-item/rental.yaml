# With two cars, a third rental must avoid 2 March.
#> put day/* 2
#> r-1 create rental {days: {car@2027-03-01: 1, car@2027-03-02: 1}} -> BOOKED
#> r-2 create rental {days: {car@2027-03-02: 1, car@2027-03-03: 1}} -> BOOKED
#> r-3 create rental {days: {car@2027-03-01: 1, car@2027-03-02: 1}} !! insufficient {resource: day/car@2027-03-02}
#> day/car@2027-03-01 = 1 free
#> r-2 change {days: {car@2027-03-03: 1, car@2027-03-04: 1}} -> BOOKED
#> r-3 create rental {days: {car@2027-03-01: 1, car@2027-03-02: 1}} -> BOOKED
machine: rental
version: 1
initial: BOOKED
attributes:
  days: {type: counts, required: true, indexed: true}
resources: {day: days}
states:
  BOOKED:    {holds: [day]}
  RETURNED:  {final: true}
  CANCELLED: {final: true}
events:
  change: {from: BOOKED, requires: [days]}
  return: {from: BOOKED, to: RETURNED}
  cancel: {from: BOOKED, to: CANCELLED}
