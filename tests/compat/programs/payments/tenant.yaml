# For erasures and lost effects.
machine: kit.tenant
version: 1
initial: LIVING

attributes:
  mail: {type: string, required: true, personal: true}
  rent: {type: string}

states:
  LIVING: {}
  GONE:   {final: true}

events:
  leave:  {from: LIVING, to: GONE}
  evict:  {from: LIVING, to: GONE, requires: [rent], then: [{order: rent, event: close, optional: true}]}
