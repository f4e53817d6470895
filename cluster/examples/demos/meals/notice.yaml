# A message that a meal creates in the same step as its own change. Workers take it from DUE.
#
# A notice returns to the queue if its worker dies, and is given up after exactly five failures.
#> n-1 create notice {about: m-1, to: c-1, text: accepted} -> DUE
#> n-1 take -> SENDING
#> wait 11s
#> n-1 = DUE {tries: 1}
#> never n-1 = DEAD and n-1 where tries != 5
#> explore
machine: notice
version: 1
description: A message to a customer, with repeated attempts
initial: DUE
keep: 90d

attributes:
  about:    {type: string, required: true, immutable: true, indexed: true}    # the id of an order
  to:       {type: string, required: true, immutable: true, indexed: true}
  text:     {type: string, required: true, immutable: true}
  tries:    {type: integer}      # failed attempts
  pause:    {type: integer}      # microseconds before the next attempt
  again_at: {type: timestamp}

states:
  DUE:     {timeout: {after: 1d, event: drop}}
  SENDING: {timeout: {after: 10s, event: failed}}
  WAITING: {timeout: {at: again_at, event: again}}
  DEAD:    {timeout: {after: 30d, event: drop}}
  SENT:    {final: true}
  DROPPED: {final: true}

events:
  take:       {from: DUE, to: SENDING}
  sent:       {from: SENDING, to: SENT}
  failed:
    - {from: SENDING, to: DEAD, when: tries >= 4, set: {tries: tries + 1}}
    - {from: SENDING, to: WAITING, set: {tries: tries + 1, pause: pause + pause + 1s, again_at: now + pause + pause + 1s}}
  again:      {from: WAITING, to: DUE}
  send_again: {from: DEAD, to: DUE, set: {tries: nil, pause: nil}}
  drop:       {from: [DUE, DEAD], to: DROPPED}
