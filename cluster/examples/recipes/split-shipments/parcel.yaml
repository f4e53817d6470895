machine: parcel
version: 1
initial: SENT
attributes:
  sale:  {type: string, required: true, immutable: true, indexed: true}
  goods: {type: counts, required: true, immutable: true}
states: {SENT: {}, DELIVERED: {final: true}}
events:
  create:  {then: [{order: sale, event: ship, with: {part: goods}}]}
  deliver: {from: SENT, to: DELIVERED}
