# Has personal data, lists of resources, a role and `keep`.
machine: kit.visit
version: 2
initial: ASKED
keep: 400d

attributes:
  guest:  {type: string, indexed: true, personal: true}
  rooms:  {type: list}
  towels: {type: counts}
  cents:  {type: integer}
  kg:     {type: number}
  note:   {type: string}

resources: {room: rooms, towel: towels}

states:
  ASKED: {}
  IN:    {holds: [room, towel]}
  OUT:   {final: true}

events:
  enter:   {from: ASKED, to: IN, accepts: [rooms, towels, note]}
  inspect: {from: [ASKED, IN], roles: [inspector]}
  leave:   {from: IN, to: OUT, spends: [towel]}
