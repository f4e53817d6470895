# The payment of a meal: calls to a payment provider that must happen, though the provider may fail.
#
# `task` is the next call to the provider. Workers take charges from DUE, make the call with the id of the
# charge and the task as the key for repeats, and report `done`, `declined` or `failed`. A failed call is
# retried after 1, 3, 7 and 15 seconds, or after the worker's backoff if that is longer. After the fifth
# failure, people look at it in REVIEW. That state has no timeout, because the reason may forbid a retry.
#
# New in version 3: an expired lease counts as a failure. If it is the fifth, the charge waits in DEAD,
# which raises an alert. The calls resume a day later, unless support has settled the charge.
#
# From the card to the restaurant.
#> card create provider -> UP
#> p-1 create charge {provider: card, cents: 900} -> DUE {task: AUTHORISE}
#> p-1 call -> CALLING
#> p-1 done {reference: A-17} -> AUTHORISED
#> p-1 use {meal: m-1} -> USED
#> p-1 use {meal: m-2} !! invalid_transition {from: USED}
#> p-1 capture -> DUE {task: CAPTURE}
#> p-1 call -> CALLING
#> p-1 failed -> WAITING
#> wait 1s
#> p-1 call -> CALLING
#> p-1 done -> CAPTURED {tries: nil}
#> p-1 refund {refund_cents: 901} !! invalid_attribute {attribute: refund_cents, why: max}
#> p-1 refund {refund_cents: 450} -> DUE {task: REFUND}
#> p-1 call -> CALLING
#> p-1 done -> CLOSED
#
# The guest pays and does not order: after half an hour, the money is released.
#> card create provider -> UP
#> p-1 create charge {provider: card, cents: 900} -> DUE
#> p-1 call -> CALLING
#> p-1 done {reference: A-17} -> AUTHORISED
#> wait 30m
#> p-1 = DUE {task: VOID}
#> p-1 call -> CALLING
#> p-1 done -> CLOSED
#
# The provider is down. After three failures, no worker calls it for 30 seconds, for any charge.
#> card create provider -> UP
#> p-1 create charge {provider: card, cents: 900} -> DUE
#> p-2 create charge {provider: card, cents: 500} -> DUE
#> p-1 call -> CALLING
#> p-1 failed -> WAITING
#> wait 1s
#> p-1 call -> CALLING
#> p-1 failed -> WAITING
#> wait 3s
#> p-1 call -> CALLING
#> p-1 failed -> WAITING
#> p-2 call !! invalid_transition {from: DOWN}
#> wait 30s
#> p-1 call -> CALLING
#> p-2 call !! invalid_transition {from: TRYING}
#> p-1 failed -> WAITING
#> wait 30s
#> p-1 call -> CALLING
#> p-1 failed -> REVIEW {tries: 5}
#> p-1 retry -> DUE {tries: nil}
#
# A charge that crashes its workers becomes a dead letter.
#> card create provider -> UP
#> p-1 create charge {provider: card, cents: 900} -> DUE
#> p-1 call -> CALLING
#> wait 2m
#> p-1 call -> CALLING
#> wait 2m
#> p-1 call -> CALLING
#> wait 2m
#> p-1 call -> CALLING
#> wait 2m
#> p-1 call -> CALLING
#> wait 2m
#> p-1 = DEAD {tries: 5}
#> wait 1d
#> p-1 = DUE {task: AUTHORISE, tries: nil}
#
# Without a meal, no money is taken.
#> card create provider -> UP
#> p-1 create charge {provider: card, cents: 900} -> DUE
#> never p-1 where task in [CAPTURE, REFUND]
#> explore 1000 p-1
machine: charge
version: 3
description: The payment of a meal, with calls to a payment provider
initial: DUE

attributes:
  provider:     {type: string, required: true, immutable: true}    # the id of a provider
  cents:        {type: integer, required: true, immutable: true, min: 1}
  task:         {type: enum, values: [AUTHORISE, CAPTURE, VOID, REFUND]}
  reference:    {type: string, indexed: true}                      # of the provider
  meal:         {type: string}
  refund_cents: {type: integer, min: 1, max: cents}
  tries:        {type: integer}       # failed calls
  pause:        {type: integer}       # microseconds before the next call
  again_at:     {type: timestamp}

states:
  DUE:        {}
  CALLING:    {timeout: {after: 1m, event: lost}}
  WAITING:    {timeout: {at: again_at, event: again}}
  REVIEW:     {}
  DEAD:       {timeout: {after: 1d, event: retry}}
  AUTHORISED: {has: [reference], timeout: {after: 30m, event: void}}
  USED:       {has: [reference]}
  CAPTURED:   {timeout: {after: 180d, event: close}}
  DECLINED:   {final: true}
  CLOSED:     {final: true}

events:
  create:   {accepts: [], set: {task: AUTHORISE}}
  # Refused while the circuit breaker is open.
  call:     {from: DUE, to: CALLING, then: [{order: provider, event: call}]}
  done:
    - from: CALLING
      to: AUTHORISED
      when: task = AUTHORISE
      requires: [reference]
      set: {tries: nil, pause: nil}
      then: [{order: provider, event: good, optional: true}]
    - from: CALLING
      to: CAPTURED
      when: task = CAPTURE
      set: {tries: nil, pause: nil}
      then: [{order: provider, event: good, optional: true}]
    - {from: CALLING, to: CLOSED, then: [{order: provider, event: good, optional: true}]}
  declined: {from: CALLING, to: DECLINED, when: task = AUTHORISE, then: [{order: provider, event: good, optional: true}]}
  failed:
    - from: CALLING
      to: REVIEW
      when: tries >= 4
      set: {tries: tries + 1}
      then: [{order: provider, event: bad, optional: true}]
    - from: CALLING
      to: WAITING
      set: {tries: tries + 1, pause: pause + pause + 1s, again_at: now + pause + pause + 1s}
      then: [{order: provider, event: bad, optional: true}]
  # The worker died, which does not count against the provider.
  lost:
    - {from: CALLING, to: DEAD, when: tries >= 4, set: {tries: tries + 1}}
    - {from: CALLING, to: WAITING, set: {tries: tries + 1, pause: pause + pause + 1s, again_at: now + pause + pause + 1s}}
  again:    {from: WAITING, to: DUE}
  retry:    {from: [REVIEW, DEAD], to: DUE, set: {tries: nil, pause: nil}}
  # People have settled it by hand, for example because its provider is retired and takes no more calls.
  settle:   {from: [DUE, REVIEW, DEAD], to: CLOSED, roles: [support]}
  use:      {from: AUTHORISED, to: USED, requires: [meal], roles: []}
  capture:  {from: USED, to: DUE, set: {task: CAPTURE}, roles: []}
  void:
    - {from: AUTHORISED, to: DUE, set: {task: VOID}}
    - {from: USED, to: DUE, set: {task: VOID}, roles: []}
  refund:   {from: CAPTURED, to: DUE, requires: [refund_cents], set: {task: REFUND}}
  close:    {from: CAPTURED, to: CLOSED}
