# The definition in the manual of 0.9.0, which counts in UTC.
machine: subscription
version: 2
initial: ACTIVE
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
      when: renews_at / 1d = add_months(started_at, (renews_at - started_at + 15d) / 2629746s) / 1d
      set:
        periods: periods + 1
        billed_from: renews_at
        renews_at: add_months(started_at, (renews_at - started_at + 15d) / 2629746s + 1)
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
        renews_at: add_months(renews_at, 1)
        invoice: nil
      then:
        - {create: invoice, id: invoice, with: {subscription: id, starts_at: renews_at, cents: cents}, optional: true}
  pause: {from: ACTIVE, to: PAUSED, when: now < renews_at}
  resume:
    - {from: PAUSED, to: ACTIVE, when: now < renews_at or renews_at < billed_from + 1d}
    - {from: PAUSED, to: ACTIVE, set: {started_at: now / 1d * 1d + 12h, periods: 0, renews_at: now}}
  cancel:
    - {from: ACTIVE, to: CANCELLED, when: now < renews_at}
    - {from: [PAUSED, DEAD], to: CANCELLED}
