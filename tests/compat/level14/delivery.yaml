# The compatibility tests of level 14 use this machine for indexed names, arithmetic per line and calendars.
# story.py derives its later versions.
machine: kit.delivery
version: 1
initial: OPEN

calendars:
  BER: {zone: Europe/Berlin, closed: [sat, sun, 2024-03-29, 2024-04-01, 2400-01-03]}
  NYC: {zone: America/New_York, closed: [sat, sun]}

attributes:
  city:        {type: enum, values: [BER, NYC], required: true}
  goods:       {type: counts, indexed: true}
  prices:      {type: amounts}
  lines:       {type: amounts}
  fee:         {type: integer}
  delivers_at: {type: timestamp}
  cutoff_at:   {type: timestamp}
  bill_at:     {type: timestamp}
  renews_at:   {type: timestamp}

states:
  OPEN: {}
  DONE: {final: true}

events:
  weigh: {from: OPEN, requires: [goods, prices], set: {lines: (goods * prices + 500) / 1000}}
  plan:
    from: OPEN
    requires: [delivers_at]
    set:
      cutoff_at: at_time(add_days(delivers_at, -1, city), 20:00, city)
      bill_at: add_open_days(delivers_at, 1, city)
      renews_at: add_months(delivers_at, 1, BER)
  end: {from: OPEN, to: DONE}
