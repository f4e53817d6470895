# Version 1 of the recipe, as in release 0.8.0.
machine: subscription
version: 1
initial: ACTIVE
attributes:
  cents:       {type: integer, required: true, min: 0}
  started_at:  {type: timestamp}
  periods:     {type: integer}      # billed since `started_at`
  billed_from: {type: timestamp}    # the start of the last billed period
  renews_at:   {type: timestamp}    # its end
  invoice:     {type: string}       # the id of its invoice
states:
  ACTIVE:    {has: [started_at, periods, renews_at], timeouts: [{at: renews_at, event: renew}]}
  PAUSED:    {has: [started_at, periods, renews_at]}
  CANCELLED: {final: true}
events:
  create: {accepts: [], set: {started_at: now, periods: 0, renews_at: now}}
  renew:
    - from: ACTIVE
      roles: [billing]
      when: renews_at = add_months(started_at, periods)
      set:
        periods: periods + 1
        billed_from: renews_at
        renews_at: add_months(started_at, periods + 1)
        invoice: nil                # makes the effect generate a new id
      then:
        - create: invoice
          id: invoice
          with: {subscription: id, starts_at: renews_at, cents: cents}
          optional: true
    # An import or an amendment has set another date, so the months count from that one.
    - from: ACTIVE
      roles: [billing]
      set:
        started_at: renews_at
        periods: 1
        billed_from: renews_at
        renews_at: add_months(renews_at, 1)
        invoice: nil
      then:
        - create: invoice
          id: invoice
          with: {subscription: id, starts_at: renews_at, cents: cents}
          optional: true
  pause: {from: ACTIVE, to: PAUSED, when: now < renews_at}
  resume:
    - {from: PAUSED, to: ACTIVE, when: now < renews_at}
    - {from: PAUSED, to: ACTIVE, set: {started_at: now, periods: 0, renews_at: now}}
  cancel:
    - {from: ACTIVE, to: CANCELLED, when: now < renews_at}
    - {from: PAUSED, to: CANCELLED}
