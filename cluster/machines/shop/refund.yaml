# Superseded by refund@2.yaml. For a new cluster, use the latest version.
# Money that a shop owes a customer. A worker takes the refund and calls the payment provider. If that
# fails, the timeout returns the refund to the queue.
#
#> r-1 create refund {payment_id: p-1, about: o-1} -> DUE
#> r-1 take -> PAYING
#> wait 1m
#> r-1 = DUE
#> r-1 take -> PAYING
#> r-1 paid -> PAID
#
# A refund can always be paid, and keeps the payment to which it belongs.
#> r-1 create refund {payment_id: p-1, about: o-1} -> DUE
#> never r-1 where payment_id != "p-1"
#> explore
machine: refund
version: 1
description: Money that a shop owes a customer
initial: DUE
attributes:
  payment_id: {type: string, required: true, immutable: true, indexed: true}
  about:      {type: string, required: true, immutable: true, indexed: true}    # the id of an order
states:
  DUE:    {}
  PAYING: {timeout: {after: 1m, event: give_back}}
  PAID:   {final: true}
events:
  take:      {from: DUE, to: PAYING}
  paid:      {from: PAYING, to: PAID}
  give_back: {from: PAYING, to: DUE}
