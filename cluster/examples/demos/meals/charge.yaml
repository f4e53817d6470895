# The payment of a meal. `task` is the next call to the provider, which workers take from DUE. A failed call
# is repeated after 1, 3, 7 and 15 seconds; after the fifth failure, the charge waits for support in REVIEW.
# Money is never given up: unless support settles the charge, the calls begin again a day later.
#
# A refund waits for a capture that is in progress.
#> card create provider -> UP
#> p-1 create charge {provider: card, card: valid, cents: 900} -> DUE
#> p-1 call -> CALLING
#> p-1 done {reference: A-17} -> AUTHORISED
#> p-1 use {meal: m-1} -> USED
#> p-1 capture -> DUE
#> p-1 call -> CALLING
#> p-1 refund {percent: 50} -> CALLING {task: CAPTURE}
#> p-1 done {reference: A-18} -> DUE {task: REFUND, refund_cents: 450}
#> wait 1h
#> p-1 = REVIEW
#> wait 1d
#> p-1 = DUE {task: REFUND}
#
# Without a meal, no money is taken.
#> card create provider -> UP
#> p-1 create charge {provider: card, card: valid, cents: 900} -> DUE
#> p-1 call -> CALLING
#> p-1 done {reference: A-17} -> AUTHORISED
#> never p-1 where task in [CAPTURE, REFUND]
#> explore 300 p-1
machine: charge
version: 1
description: The payment of a meal, with calls to a payment provider
initial: DUE

attributes:
  provider:     {type: string, required: true, immutable: true}    # the id of a provider
  card:         {type: string, required: true, immutable: true}    # the provider's token
  cents:        {type: integer, required: true, immutable: true, min: 1, money: EUR}
  task:         {type: enum, values: [AUTHORISE, CAPTURE, VOID, REFUND]}
  reference:    {type: string, indexed: true}                      # of the provider's last answer
  meal:         {type: string}
  percent:      {type: integer, min: 1, max: 100}                  # the share that is refunded
  refund_cents: {type: integer, money: EUR}
  tries:        {type: integer}       # failed calls
  pause:        {type: integer}       # microseconds before the next call
  again_at:     {type: timestamp}

states:
  DUE:        {timeout: {after: 1h, event: escalate}}
  CALLING:    {timeout: {after: 10s, event: lost}}
  WAITING:    {timeout: {at: again_at, event: again}}
  REVIEW:     {timeout: {after: 1d, event: retry}}
  AUTHORISED: {has: [reference], timeout: {after: 30m, event: void}}
  USED:       {has: [reference]}      # the meal captures or voids it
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
      to: DUE
      when: task = CAPTURE and refund_cents != nil
      requires: [reference]
      set: {task: REFUND, tries: nil, pause: nil}
      then: [{order: provider, event: good, optional: true}]
    - from: CALLING
      to: CAPTURED
      when: task = CAPTURE
      requires: [reference]
      set: {tries: nil, pause: nil}
      then: [{order: provider, event: good, optional: true}]
    - {from: CALLING, to: CLOSED, requires: [reference], then: [{order: provider, event: good, optional: true}]}
  declined:
    - {from: CALLING, to: DECLINED, when: task = AUTHORISE, then: [{order: provider, event: good, optional: true}]}
    - {from: CALLING, to: REVIEW, then: [{order: provider, event: good, optional: true}]}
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
  lost:     {from: CALLING, to: DUE}              # the worker died: another one repeats the call
  again:    {from: WAITING, to: DUE}
  escalate: {from: DUE, to: REVIEW, roles: []}
  retry:    {from: REVIEW, to: DUE, set: {tries: nil, pause: nil}}
  # People have settled it by hand, for example because its provider is retired and takes no more calls.
  settle:   {from: [DUE, REVIEW], to: CLOSED, roles: [support]}
  use:      {from: AUTHORISED, to: USED, requires: [meal], roles: []}
  capture:  {from: USED, to: DUE, set: {task: CAPTURE}, roles: []}
  void:
    - {from: AUTHORISED, to: DUE, set: {task: VOID}}
    - {from: USED, to: DUE, set: {task: VOID}, roles: []}
  refund:
    - {from: CAPTURED, to: DUE, requires: [percent], set: {task: REFUND, refund_cents: cents * percent / 100}, roles: []}
    - from: [DUE, CALLING, WAITING, REVIEW]
      when: task = CAPTURE
      requires: [percent]
      set: {refund_cents: cents * percent / 100}
      roles: []
  close:    {from: CAPTURED, to: CLOSED, roles: []}
