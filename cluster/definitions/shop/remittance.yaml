# A payment that a provider has reported by webhook, broker or file. Its id is the provider's payment id.
#
# A payment that no sale accepts waits in DEAD, which raises an alert. It is refunded only if a person
# decides so, or its sale is cancelled. docs/recipes/payment-webhook.md has the handlers and the workers.
#
# A report that the payment cannot record, such as a dispute or a failed refund, waits in CONFLICT_DEAD and
# stops the parcel. docs/operate/runbooks/payments.md has the decisions.
#
# New in version 3: a report can name the sale that it stops, in case the payment is missing or unmatched.
#
# A sale accepts one payment, with the right amount and currency.
#> put stock/mug 1
#> o-1 create purchase {customer_id: c-1, goods: {mug: 1}, total_cents: 1999} -> PLACED
#> p-1 create remittance {sale: o-1, cents: 1, currency: EUR} -> RECEIVED
#> p-1 apply !! invalid_transition
#> p-2 create remittance {sale: o-1, cents: 1999, currency: JPY} -> RECEIVED
#> p-2 apply !! invalid_transition
#> p-3 create remittance {cents: 1999, currency: EUR} -> RECEIVED
#> p-3 apply !! invalid_transition
#> wait 10m
#> p-3 = DEAD
#> p-3 apply {sale: o-1} -> APPLIED
#> o-1 = PAID {payment_id: p-3}
#> p-1 refund -> REFUNDING {refund: p-1.refund.3}
#> p-2 record_refund {refund_id: r-1, refund_cents: 1999} -> REFUNDED_DEAD
#> p-2 confirm_refund -> REFUNDED
#
# A full refund at the provider stops the packing, and the cancellation refunds nothing more.
#> put stock/mug 1
#> o-1 create purchase {customer_id: c-1, goods: {mug: 1}, total_cents: 1999} -> PLACED
#> p-1 create remittance {sale: o-1, cents: 1999, currency: EUR} -> RECEIVED
#> p-1 apply -> APPLIED
#> o-1 pack -> PACKING
#> p-1 record_refund {refund_id: r-1, refund_cents: 999} -> APPLIED
#> p-1 record_refund {refund_id: r-1, refund_cents: 999} -> APPLIED {refunded_cents: 999}
#> p-1 record_refund {refund_id: r-2, refund_cents: 1000} -> REFUNDED_DEAD
#> o-1 = SUSPENDED
#> o-1 redrive !! invalid_transition
#> o-1 cancel -> CANCELLED {refund: nil}
#> p-1 = REFUNDED {refund: nil}
#
# It also stops a dead letter from being redriven.
#> put stock/mug 1
#> o-1 create purchase {customer_id: c-1, goods: {mug: 1}, total_cents: 1999, failures: 24} -> PLACED
#> p-1 create remittance {sale: o-1, cents: 1999, currency: EUR} -> RECEIVED
#> p-1 apply -> APPLIED
#> o-1 pack -> PACKING
#> o-1 give_back -> DEAD
#> p-1 record_refund {refund_id: r-1, refund_cents: 1999} -> REFUNDED_DEAD
#> o-1 redrive !! invalid_transition
#
# A queued refund is voided if the provider has already made it. A further refund raises the alert.
#> put stock/mug 1
#> o-1 create purchase {customer_id: c-1, goods: {mug: 1}, total_cents: 1999} -> PLACED
#> p-1 create remittance {sale: o-1, cents: 1999, currency: EUR} -> RECEIVED
#> p-1 apply -> APPLIED
#> o-1 cancel -> CANCELLED
#> p-1.refund.3 = DUE {about: o-1, payment_id: p-1}
#> p-1 record_refund {refund_id: r-1, refund_cents: 1999} -> REFUNDED
#> p-1.refund.3 = VOID
#> p-1 record_refund {refund_id: r-2, refund_cents: 1999} -> REFUNDED_DEAD
#
# A conflicting report can be neither applied nor refunded.
#> c-1 create remittance {sale: o-1, cents: 1999, currency: EUR, conflicts_with: p-1} -> CONFLICT_DEAD
#> c-1 apply !! invalid_transition
#> c-1 refund !! invalid_transition
#
# A dispute stops the parcel, whatever its amount. That of a second payment stops only this payment.
#> put stock/mug 1
#> o-1 create purchase {customer_id: c-1, goods: {mug: 1}, total_cents: 1999} -> PLACED
#> p-1 create remittance {sale: o-1, cents: 1999, currency: EUR} -> RECEIVED
#> p-1 apply -> APPLIED
#> p-2 create remittance {sale: o-1, cents: 1999, currency: EUR} -> RECEIVED
#> e-2 create remittance {cents: 1999, currency: EUR, conflicts_with: p-2, report: dispute} -> CONFLICT_DEAD
#> p-2 = DEAD
#> o-1 = PAID
#> e-1 create remittance {cents: 1985, currency: EUR, conflicts_with: p-1, report: dispute} -> CONFLICT_DEAD
#> o-1 = SUSPENDED
#
# It also stops a sale whose payment an import has missed.
#> put stock/mug 1
#> o-1 create purchase {customer_id: c-1, goods: {mug: 1}, total_cents: 1999} -> PLACED
#> o-1 pay {payment_id: p-1} -> PAID
#> e-1 create remittance {cents: 1999, currency: EUR, conflicts_with: p-1, report: dispute, suspends: o-1} -> CONFLICT_DEAD
#> o-1 = SUSPENDED
#
# A full return raises no alert. If its refund fails, a person decides again.
#> put stock/mug 1
#> o-1 create purchase {customer_id: c-1, goods: {mug: 1}, total_cents: 1999} -> PLACED
#> p-1 create remittance {sale: o-1, cents: 1999, currency: EUR} -> RECEIVED
#> p-1 apply -> APPLIED
#> o-1 pack -> PACKING
#> o-1 ship {tracking_id: t-1} -> SHIPPED
#> p-1 refund -> REFUNDING
#> p-1 record_refund {refund_id: r-1, refund_cents: 1999} -> REFUNDED
#> p-1 reverse_refund {refund_id: r-1, refund_cents: 1999} -> DEAD {refunded_cents: 0}
#> p-1 record_refund {refund_id: r-1, refund_cents: 1999} -> DEAD {refunded_cents: 0}
#> p-1 refund -> REFUNDING
#
# A refund is reversed only once. That ends the queued refund, and the suspended sale can still be cancelled.
#> put stock/mug 1
#> o-1 create purchase {customer_id: c-1, goods: {mug: 1}, total_cents: 1999} -> PLACED
#> p-1 create remittance {sale: o-1, cents: 1999, currency: EUR} -> RECEIVED
#> p-1 apply -> APPLIED
#> p-1 record_refund {refund_id: r-1, refund_cents: 500} -> APPLIED
#> p-1 record_refund {refund_id: r-2, refund_cents: 500} -> APPLIED
#> p-1 refund -> REFUNDING
#> o-1 = SUSPENDED
#> p-1.refund.5 take -> PAYING
#> p-1 reverse_refund {refund_id: r-1, refund_cents: 500} -> DEAD {refunded_cents: 500}
#> p-1.refund.5 = VOID
#> p-1 reverse_refund {refund_id: r-1, refund_cents: 500} !! invalid_transition
#> o-1 cancel -> CANCELLED
machine: remittance
version: 3
description: A payment that a provider has reported
initial: RECEIVED

attributes:
  sale:           {type: string, indexed: true}    # the id of the order that it pays for
  cents:          {type: integer, required: true, immutable: true, min: 1, money: currency}
  currency:       {type: string, required: true, immutable: true}
  refund_id:      {type: string}                   # the latest refund that the provider has reported
  refund_cents:   {type: integer, min: 1, money: currency}
  refund_ids:     {type: list}                     # all of them
  reversed_ids:   {type: list}                     # those that have failed since
  refunded_cents: {type: integer, min: 0, money: currency}
  refund:         {type: string}                   # the id of the refund that this order has queued
  reopened:       {type: boolean}                  # A failed refund has led back to DEAD.
  conflicts_with: {type: string, immutable: true, indexed: true}
  report:         {type: string, immutable: true}  # such as a dispute, or a failed refund
  suspends:       {type: string, immutable: true}  # the sale that has the reported payment

states:
  RECEIVED:      {timeout: {after: 10m, event: escalate}}
  APPLIED:       {timeout: {after: 400d, event: close}}
  REFUNDING:     {}    # until the provider reports the refund
  REFUNDED:      {timeout: {after: 400d, event: close}}
  DEAD:          {}    # No sale has accepted it, or its refund has failed.
  REFUNDED_DEAD: {}    # The provider has refunded all of it without a request, or too much.
  CONFLICT_DEAD: {}    # A report that the order in `conflicts_with` cannot record.
  VOID:          {final: true}
  CLOSED:        {final: true}

events:
  create:
    - to: CONFLICT_DEAD
      when: conflicts_with != nil and report != nil and suspends != nil
      accepts: [sale, conflicts_with, report, suspends]
      then: [{order: conflicts_with, event: hold, optional: true}, {order: suspends, event: suspend, optional: true}]
    - to: CONFLICT_DEAD
      when: conflicts_with != nil and report != nil
      accepts: [sale, conflicts_with, report]
      then: [{order: conflicts_with, event: hold, optional: true}]
    - {to: CONFLICT_DEAD, when: conflicts_with != nil, accepts: [sale, conflicts_with]}
    - {accepts: [sale]}
  apply:
    from: [RECEIVED, DEAD]
    to: APPLIED
    accepts: [sale]
    when: sale != nil and reopened = nil    # A reopened payment may still have a suspended sale.
    then: [{order: sale, event: pay, with: {payment_id: id, paid_cents: cents, paid_currency: currency}}]
  escalate: {from: RECEIVED, to: DEAD}
  close:    {from: [APPLIED, REFUNDED], to: CLOSED, roles: []}
  hold:
    - {from: RECEIVED, to: DEAD, roles: []}
    - {from: APPLIED, roles: [], then: [{order: sale, event: suspend, optional: true}]}

  # A person's decisions, besides `apply`.
  refund:
    - from: DEAD
      to: REFUNDING
      set: {refund: nil}    # A voided refund keeps its id.
      then: [{create: refund, id: refund, with: {about: id, payment_id: id}}]
    - from: APPLIED         # a full return
      to: REFUNDING
      set: {refund: nil}
      then: [{create: refund, id: refund, with: {about: sale, payment_id: id}}, {order: sale, event: suspend, optional: true}]
  void:           {from: [DEAD, CONFLICT_DEAD], to: VOID, when: reopened = nil}
  confirm_refund: {from: REFUNDED_DEAD, to: REFUNDED}
  # The sale already has this payment. No effect can check that, because an ended sale accepts no events.
  dismiss_as_booked: {from: DEAD, to: APPLIED, requires: [sale]}
  # The id stays in `refund_ids`, so that a late webhook or an old file cannot record the refund again.
  reverse_refund:
    - from: [RECEIVED, DEAD, APPLIED, REFUNDED, REFUNDED_DEAD]    # It was not fully refunded, or it still is.
      when: refund_id in refund_ids and not refund_id in reversed_ids and (refunded_cents < cents or refunded_cents - refund_cents >= cents)
      requires: [refund_id, refund_cents]
      set: {reversed_ids: reversed_ids + refund_id, refunded_cents: refunded_cents - refund_cents}
    - from: [REFUNDING, REFUNDED, REFUNDED_DEAD]
      to: DEAD
      when: refund_id in refund_ids and not refund_id in reversed_ids
      requires: [refund_id, refund_cents]
      set: {reversed_ids: reversed_ids + refund_id, refunded_cents: refunded_cents - refund_cents, reopened: true}
      then: [{order: refund, event: withdraw, optional: true}]

  # The sale sends this when it is cancelled.
  release:
    - from: APPLIED
      to: REFUNDING
      roles: []
      set: {refund: nil}
      then: [{create: refund, id: refund, with: {about: sale, payment_id: id}}, {order: sale, event: suspend, optional: true}]
    - {from: [REFUNDED, REFUNDED_DEAD], to: REFUNDED, roles: []}
    - {from: [DEAD, REFUNDING], roles: []}

  # The provider reports every refund, including those that the shop has requested.
  record_refund:
    - from: [RECEIVED, DEAD, APPLIED, REFUNDING, REFUNDED, REFUNDED_DEAD]
      when: refund_id in refund_ids    # Request ids do not survive an import, or retention.
      requires: [refund_id, refund_cents]
    - from: [RECEIVED, DEAD, APPLIED, REFUNDING]
      when: refunded_cents + refund_cents < cents
      requires: [refund_id, refund_cents]
      set: {refund_ids: refund_ids + refund_id, refunded_cents: refunded_cents + refund_cents}
    - from: REFUNDING
      to: REFUNDED
      when: refunded_cents + refund_cents = cents
      requires: [refund_id, refund_cents]
      set: {refund_ids: refund_ids + refund_id, refunded_cents: refunded_cents + refund_cents}
      then: [{order: refund, event: void, optional: true}]
    - from: APPLIED
      to: REFUNDED_DEAD
      requires: [refund_id, refund_cents]
      set: {refund_ids: refund_ids + refund_id, refunded_cents: refunded_cents + refund_cents}
      then: [{order: sale, event: suspend, optional: true}]
    - from: [RECEIVED, DEAD, REFUNDING, REFUNDED, REFUNDED_DEAD]
      to: REFUNDED_DEAD    # After an import or a restore, even an unmatched payment may have bought goods.
      requires: [refund_id, refund_cents]
      set: {refund_ids: refund_ids + refund_id, refunded_cents: refunded_cents + refund_cents}
