# Bills monthly without add_months, in UTC. subscriptions_test.py compares the recipe with it.
# The arithmetic is valid until January 2100.
machine: arithmetic
version: 1
initial: STARTING
attributes:
  cents:       {type: integer, required: true}
  renews_at:   {type: timestamp}    # the start of the next period
  month:       {type: integer}      # the month of `renews_at`, counted from March 1968
  day:         {type: integer}      # the day of the month on which the subscription started
  billed_from: {type: timestamp}    # the start of the last billed period
  invoice:     {type: string}       # the id of the last invoice
  invoices:    {type: integer}
states:
  STARTING:  {timeout: {at: renews_at, event: start}}
  ACTIVE:    {timeouts: [{at: renews_at, event: renew}]}
  PAUSED:    {}
  CANCELLED: {final: true}
# Counted from March, each year ends with February, so leap days come last.
# Month m begins on day (367 * m + 7) / 12 - m / 12 * 2 + m / 48 - 671 after 1 January 1970.
events:
  create:
    accepts: []
    set:
      renews_at: now
      month: (12 * (now / 1d + (now / 1d * 4 + 2687) / 1461 * 2 - (now / 1d + 671) / 1461) + 8056) / 367
  start:
    from: STARTING
    to: ACTIVE
    roles: []
    set:
      day: renews_at / 1d - ((367 * month + 7) / 12 - month / 12 * 2 + month / 48 - 671) + 1
  renew:
    from: ACTIVE
    roles: []
    set:
      # The same day of the next month, but at most its last day. The time of day stays.
      renews_at: >-
        renews_at + 1d * (min(
        (367 * (month + 1) + 7) / 12 - (month + 1) / 12 * 2 + (month + 1) / 48 + day,
        (367 * (month + 2) + 7) / 12 - (month + 2) / 12 * 2 + (month + 2) / 48
        ) - 672 - renews_at / 1d)
      month: month + 1
      billed_from: renews_at
      invoices: invoices + 1
      invoice: nil                  # without this, every invoice but the first is lost
    then:
      - {create: invoice, id: invoice, optional: true, with: {subscription: id, starts_at: renews_at, cents: cents}}
  # After an outage, commands run before overdue timeouts. The conditions refuse them until all periods are billed.
  pause:  {from: ACTIVE, to: PAUSED, when: now < renews_at}
  cancel:
    - {from: ACTIVE, to: CANCELLED, when: now < renews_at}
    - {from: PAUSED, to: CANCELLED}
  resume:
    - {from: PAUSED, to: ACTIVE, when: now < renews_at}
    - from: PAUSED
      to: STARTING
      set:
        renews_at: now
        month: (12 * (now / 1d + (now / 1d * 4 + 2687) / 1461 * 2 - (now / 1d + 671) / 1461) + 8056) / 367
