# Three mugs are on the shelf, and four more are announced.
#> b-1 create intake {received: {mug: 3}} -> BOOKED
#> b-2 create intake {announced: {mug: 4}} -> BOOKED
#> p-1 create presale {goods: {mug: 5}} -> NEW
#> p-2 create presale {goods: {mug: 3}} !! insufficient {resource: sellable/mug, available: 2}
#> p-1 pay -> WAITING
#> p-1 allocate !! insufficient {resource: shelf/mug, available: 3}
#> b-3 create intake {arrived: {mug: 4}} -> BOOKED
#> p-1 allocate -> READY
#> p-1 ship -> SHIPPED
#> shelf/mug = 2 free
#> sellable/mug = 2 free
machine: presale
version: 1
initial: NEW
attributes:
  goods: {type: counts, required: true, immutable: true}
resources: {sellable: goods, shelf: goods}
states:
  NEW:       {holds: [sellable], timeout: {after: 30m, event: cancel}}
  WAITING:   {holds: [sellable]}
  READY:     {holds: [sellable, shelf]}
  SHIPPED:   {final: true}
  CANCELLED: {final: true}
events:
  pay:      {from: NEW, to: WAITING}
  allocate: {from: WAITING, to: READY}     # taken by a worker with an empty handler
  ship:     {from: READY, to: SHIPPED, spends: [sellable, shelf]}
  cancel:   {from: [NEW, WAITING, READY], to: CANCELLED}
