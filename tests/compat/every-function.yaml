# Uses each operation that compiled format 5 has added, so that the checksum covers its stored number.
machine: every.function
version: 1
initial: OPEN

attributes:
  goods:    {type: counts, required: true}
  prices:   {type: amounts, required: true}
  country:  {type: string, required: true}
  payment:  {type: string}
  payments: {type: list}
  fee:      {type: integer}

states:
  OPEN: {}
  PAID: {final: true}

events:
  add:
    from: OPEN
    requires: [payment]
    when: not payment in payments and size(payments) < 4
    set: {payments: payments + payment}
  close:
    from: OPEN
    to: PAID
    when: country in ["AT", "DE"]
    set:
      fee: max(min(sum(goods * prices) * 3 / 100, 500), 30)
