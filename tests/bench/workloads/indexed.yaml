# Orders with two indexed attributes, for tests/bench/indexes.
machine: indexed
version: 1
description: Orders with two indexed attributes, for load tests
initial: A

attributes:
  note:     {type: string}
  customer: {type: string, indexed: true}
  place:    {type: string, indexed: true}

states:
  A: {}
  B: {}

events:
  create: {set: {customer: id, place: '"market"'}}
  go:     {from: A, to: B, accepts: [note]}
  back:   {from: B, to: A, accepts: [note]}
