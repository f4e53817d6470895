# A worker dies during the payment. The step is retried, not compensated.
#> h-1 create holiday {cents: 900} -> ROOM_DUE
#> h-1 start -> BOOKING
#> h-1 done {room: r-1} -> CHARGE_DUE
#> h-1 start -> CHARGING
#> wait 1m
#> h-1 = CHARGE_DUE
machine: holiday
version: 1
initial: ROOM_DUE
attributes:
  cents: {type: integer, required: true, immutable: true}
  room:  {type: string}
states:
  ROOM_DUE:   {}
  BOOKING:    {timeout: {after: 1m, event: retry}}
  CHARGE_DUE: {has: [room]}
  CHARGING:   {has: [room], timeout: {after: 1m, event: retry}}
  UNDO_DUE:   {has: [room]}
  UNDOING:    {has: [room], timeout: {after: 1m, event: retry}}
  CONFIRMED:  {final: true}
  FAILED:     {final: true}
events:
  start:
    - {from: ROOM_DUE, to: BOOKING}
    - {from: CHARGE_DUE, to: CHARGING}
    - {from: UNDO_DUE, to: UNDOING}
  done:
    - {from: BOOKING, to: CHARGE_DUE, requires: [room]}
    - {from: CHARGING, to: CONFIRMED}
    - {from: UNDOING, to: FAILED}
  declined:
    - {from: BOOKING, to: FAILED}
    - {from: CHARGING, to: UNDO_DUE}
  retry:
    - {from: BOOKING, to: ROOM_DUE}
    - {from: CHARGING, to: CHARGE_DUE}
    - {from: UNDOING, to: UNDO_DUE}
