machine: takeaway
version: 1
initial: QUEUED
attributes:
  kitchen: {type: string, required: true, immutable: true, indexed: true}
resources: {backlog: kitchen}
states:
  QUEUED:    {holds: [backlog], timeout: {after: 1h, event: cancel}}
  COOKING:   {holds: [backlog], timeout: {after: 20m, event: give_back}}
  READY:     {final: true}
  CANCELLED: {final: true}
events:
  cook:      {from: QUEUED, to: COOKING}
  give_back: {from: COOKING, to: QUEUED}
  finish:    {from: COOKING, to: READY}
  cancel:    {from: QUEUED, to: CANCELLED}
