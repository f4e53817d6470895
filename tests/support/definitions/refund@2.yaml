# Money that a shop owes a customer. A worker takes the refund and calls the payment provider. If that
# fails, or the worker dies, the refund returns to the queue.
#
# New in version 2: after 25 failed attempts, a refund waits in DEAD, which raises an alert. The money is
# still owed, so the attempts resume a day later, unless an operator has settled the refund. The
# provider may have expired the idempotency key by then, so look the refund up before you pay it.
#
#> r-1 create refund {payment_id: p-1, about: o-1} -> DUE
#> r-1 take -> PAYING
#> wait 1m
#> r-1 = DUE
#> r-1 take -> PAYING
#> r-1 paid -> PAID
#
# A refund that is not owed ends in VOID, as after `quorderctl order undo --end refund=VOID`.
#> r-1 create refund {payment_id: p-1, about: o-1} -> DUE
#> r-1 void -> VOID
#
# The last attempt fails.
#> r-1 create refund {payment_id: p-1, about: o-1, failures: 24} -> DUE
#> r-1 take -> PAYING
#> wait 1m
#> r-1 = DEAD
#> wait 1d
#> r-1 = DUE {failures: nil}
#
# A refund can always be paid, and keeps the payment to which it belongs.
#> r-1 create refund {payment_id: p-1, about: o-1} -> DUE
#> never r-1 where payment_id != "p-1"
#> explore
machine: refund
version: 2
description: Money that a shop owes a customer
initial: DUE
attributes:
  payment_id: {type: string, required: true, immutable: true, indexed: true}
  about:      {type: string, required: true, immutable: true, indexed: true}    # the id of an order
  failures:   {type: integer}
states:
  DUE:    {}
  PAYING: {timeout: {after: 1m, event: give_back}}
  DEAD:   {timeout: {after: 1d, event: redrive}}
  PAID:   {final: true}
  VOID:   {final: true}
events:
  take:      {from: DUE, to: PAYING}
  paid:      {from: PAYING, to: PAID}
  give_back:
    - {from: PAYING, to: DEAD, when: failures >= 24}
    - {from: PAYING, to: DUE, set: {failures: failures + 1}}
  redrive:   {from: DEAD, to: DUE, set: {failures: nil}}
  settle:    {from: DEAD, to: PAID}      # paid in another way, such as a bank transfer
  void:      {from: DUE, to: VOID}
