# Has a queue, indexed attributes, bounds and a warning: `remark` should be personal.
machine: kit.meal
version: 1
initial: ORDERED

attributes:
  customer: {type: string, required: true, indexed: true}
  table:    {type: integer, min: 1, max: 9, indexed: true}
  code:     {type: string, unique: true}
  cook:     {type: string}
  guests:   {type: list}
  diet:     {type: string, personal: true}
  remark:   {type: string}

states:
  ORDERED: {}
  COOKING: {timeout: {after: 30m, event: give_back}}
  SERVED:  {final: true}

events:
  cook:      {from: ORDERED, to: COOKING, accepts: [cook]}
  seat:      {from: ORDERED, accepts: [table, code, guests]}
  serve:     {from: COOKING, to: SERVED, then: [{order: guests, event: serve}]}
  give_back: {from: COOKING, to: ORDERED, set: {remark: diet}}
