# An invoice that is issued on the evening of 1 March in Chicago is due until the end of 15 March.
#> wait 2027-03-01T22:00:00-06:00
#> R create series {next: 1} -> OPEN
#> b-1 create bill {cents: 1999} -> DRAFT
#> R issue {bill: b-1} -> OPEN
#> b-1 = ISSUED {number: 1, due_at: 2027-03-15T23:59:00-05:00}
machine: bill
version: 2
initial: DRAFT
calendars: {office: {zone: America/Chicago}}
attributes:
  cents:  {type: integer, required: true, immutable: true}
  due_at: {type: timestamp, indexed: true}
  series: {type: string, indexed: true}
  number: {type: integer, indexed: true}
states:
  DRAFT:     {}
  ISSUED:    {has: [series, number]}
  PAID:      {final: true}
  DISCARDED: {final: true}
events:
  create:  {accepts: []}
  issue:
    from: DRAFT
    to: ISSUED
    requires: [series, number]
    roles: []
    set: {due_at: 'at_time(add_days(now, 14, office), 23:59, office)'}
  pay:     {from: ISSUED, to: PAID}
  discard: {from: DRAFT, to: DISCARDED}
