# A winter and a summer start keep their local day and time.
#> s-1 create subscription {cents: 900, started_at: 2026-01-31T00:00:00+01:00} -> ACTIVE
#> s-2 create subscription {cents: 900, started_at: 2026-07-01T00:00:00+02:00} -> ACTIVE
#> wait 2026-07-15
#> s-1 = ACTIVE {periods: 6, renews_at: 2026-07-31T00:00:00+02:00}
#> wait 2026-12-15
#> s-2 = ACTIVE {periods: 6, renews_at: 2027-01-01T00:00:00+01:00}
machine: subscription
version: 3
initial: ACTIVE
calendars: {shop: {zone: Europe/Berlin}}
attributes:
  cents:       {type: integer, required: true, min: 0}
  started_at:  {type: timestamp}
  periods:     {type: integer}      # billed since `started_at`
  billed_from: {type: timestamp}    # the start of the last billed period
  renews_at:   {type: timestamp}    # its end
  invoice:     {type: string}       # the id of its invoice
states:
  ACTIVE:    {has: [started_at, renews_at], timeouts: [{at: renews_at, event: renew}]}
  PAUSED:    {has: [started_at, renews_at]}
  DEAD:      {}                     # amend it to ACTIVE, with the right `renews_at`
  CANCELLED: {final: true}
events:
  create:
    - {when: started_at = nil, accepts: [], set: {started_at: now, periods: 0, renews_at: now}}
    - {when: started_at > now - 1d, requires: [started_at], accepts: [], set: {periods: 0, renews_at: started_at}}
  renew:
    # A date that is far too early, such as milliseconds given for microseconds, stops the billing.
    - from: ACTIVE
      to: DEAD
      roles: [billing]
      when: renews_at < billed_from + 1d or renews_at < started_at - 1d or renews_at < now - 3650d
    # The date is on the billing day. An average month has 2629746 seconds.
    - from: ACTIVE
      roles: [billing]
      when: at_time(renews_at, 12:00, shop) =
        at_time(add_months(started_at, (renews_at - started_at + 15d) / 2629746s, shop), 12:00, shop)
      set:
        periods: periods + 1
        billed_from: renews_at
        renews_at: add_months(started_at, (renews_at - started_at + 15d) / 2629746s + 1, shop)
        invoice: nil                # makes the effect generate a new id
      then:
        - {create: invoice, id: invoice, with: {subscription: id, starts_at: renews_at, cents: cents}, optional: true}
    # An import or an amendment has set another day, so the months count from that one.
    - from: ACTIVE
      roles: [billing]
      set:
        started_at: renews_at
        periods: 1
        billed_from: renews_at
        renews_at: add_months(renews_at, 1, shop)
        invoice: nil
      then:
        - {create: invoice, id: invoice, with: {subscription: id, starts_at: renews_at, cents: cents}, optional: true}
  pause: {from: ACTIVE, to: PAUSED, when: now < renews_at}
  resume:
    - {from: PAUSED, to: ACTIVE, when: now < renews_at or renews_at < billed_from + 1d}
    - {from: PAUSED, to: ACTIVE, set: {started_at: now, periods: 0, renews_at: now}}
  cancel:
    - {from: ACTIVE, to: CANCELLED, when: now < renews_at}
    - {from: [PAUSED, DEAD], to: CANCELLED}
