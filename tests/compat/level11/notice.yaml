machine: kit.notice
version: 1
initial: OPEN

states:
  OPEN:    {}
  SENT:    {final: true}
  DROPPED: {final: true}

events:
  send: {from: OPEN, to: SENT}
  drop: {from: OPEN, to: DROPPED}
