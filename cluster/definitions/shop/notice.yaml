# A message to a customer, from the step that causes it until it is sent.
#
# Orders create notices in the same step as their own change, so that no message is forgotten and none is
# about something that did not happen. Workers take them from DUE. After a failure, a notice waits for 1, 3,
# 7 and 15 seconds, or for the worker's backoff if that is longer. After the fifth failure it stays in DEAD,
# where people can look at it and send it again.
# The reason of each failure is in the history of the notice, not in an attribute.
#
# Sent at the second attempt.
#> n-1 create notice {about: o-1, to: c-1, text: shipped} -> DUE
#> n-1 take -> SENDING
#> n-1 failed -> WAITING {tries: 1}
#> wait 1s
#> n-1 = DUE
#> n-1 take -> SENDING
#> n-1 sent -> SENT
#
# The worker died: the notice returns to the queue.
#> n-1 create notice {about: o-1, to: c-1, text: shipped} -> DUE
#> n-1 take -> SENDING
#> wait 1m
#> n-1 = WAITING {tries: 1}
#> wait 1s
#> n-1 = DUE
#
# The address is wrong. A month later, the notice is dropped.
#> n-1 create notice {about: o-1, to: c-1, text: shipped} -> DUE
#> n-1 take -> SENDING
#> n-1 failed -> WAITING
#> wait 1s
#> n-1 take -> SENDING
#> n-1 failed -> WAITING
#> wait 3s
#> n-1 take -> SENDING
#> n-1 failed -> WAITING
#> wait 7s
#> n-1 take -> SENDING
#> n-1 failed -> WAITING
#> wait 15s
#> n-1 take -> SENDING
#> n-1 failed -> DEAD {tries: 5}
#> n-1 send_again -> DUE {tries: nil}
#> n-1 take -> SENDING
#> n-1 failed -> WAITING {tries: 1}
#
# A notice is given up after exactly five failures.
#> n-1 create notice {about: o-1, to: c-1, text: shipped} -> DUE
#> never n-1 = DEAD and n-1 where tries != 5
#> never n-1 = SENDING and n-1 where tries >= 5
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
  DUE:     {}
  SENDING: {timeout: {after: 1m, event: failed}}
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
  drop:       {from: DEAD, to: DROPPED}
