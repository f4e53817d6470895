# Every second transition reserves the same article, and the next one releases it.
# tests/bench/reservations compares this machine with cluster/machines/bench.yaml.
machine: reserve
version: 1
description: Orders that reserve the same article, for load tests
initial: A

attributes:
  note:    {type: string}
  article: {type: string}

resources:
  article: article

states:
  A: {}
  B: {holds: [article]}

events:
  create: {set: {article: '"cup"'}}
  go:     {from: A, to: B, accepts: [note]}
  back:   {from: B, to: A, accepts: [note]}
