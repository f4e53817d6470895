machine: return
version: 1
initial: ANNOUNCED
attributes:
  sale:  {type: string, required: true, immutable: true, indexed: true}
  goods: {type: counts, required: true, immutable: true}
states: {ANNOUNCED: {}, RESTOCKED: {final: true}, SCRAPPED: {final: true}}
events:
  create:  {then: [{order: sale, event: take_back, with: {part: goods}}]}
  restock: {from: ANNOUNCED, to: RESTOCKED, supplies: {stock: goods}}
  scrap:   {from: ANNOUNCED, to: SCRAPPED}
