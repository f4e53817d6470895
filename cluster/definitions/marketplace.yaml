# Orders of a marketplace as its sellers report them: few events, and not every step is reported.
#
# New in version 3: an order may have its total, for reports on revenue.
#
# The total cannot change, and only the seller can ship.
#> m-1 create marketplace {customer_id: c-1, seller_id: ann, total_cents: 1999} -> created
#> m-1 approve {approved_at: in 1h, total_cents: 1} !! invalid_attribute {attribute: total_cents}
#> m-1 approve {approved_at: in 1h} -> approved
#> m-1 ship {carrier_at: in 1d} by bob !! invalid_transition
#> m-1 ship {carrier_at: in 1d} by ann -> shipped
#> m-1 deliver {delivered_at: in 3d} -> delivered
#
# An order that a seller could not deliver has not been given to a carrier.
#> m-1 create marketplace {customer_id: c-1, seller_id: ann} -> created
#> never m-1 = unavailable and m-1 where carrier_at != nil
#> explore
machine: marketplace
version: 3
description: Orders of a marketplace as its sellers report them
initial: created
acyclic: true

attributes:
  customer_id:  {type: string, required: true, immutable: true, indexed: true}
  seller_id:    {type: string, immutable: true, indexed: true}
  goods:        {type: counts, immutable: true}      # {ann.mug: 2}: each seller has a separate stock
  total_cents:  {type: integer, immutable: true, min: 0}
  purchased_at: {type: timestamp, immutable: true}   # sent at creation
  approved_at:  {type: timestamp, immutable: true}
  carrier_at:   {type: timestamp, immutable: true}
  delivered_at: {type: timestamp, immutable: true}
  estimated_at: {type: timestamp}                    # promised to the customer; may change until the end

resources:
  stock: goods

states:
  created:     {holds: [stock]}
  approved:    {holds: [stock], has: [approved_at]}
  invoiced:    {holds: [stock], has: [approved_at]}
  processing:  {holds: [stock], has: [approved_at]}
  shipped:     {has: [approved_at, carrier_at]}
  delivered:   {final: true, has: [approved_at, carrier_at, delivered_at]}
  canceled:    {final: true}    # possible until the order is delivered
  unavailable: {final: true}    # the seller cannot deliver what was sold

events:
  approve:          {from: created, to: approved, requires: [approved_at], accepts: [estimated_at]}
  invoice:          {from: approved, to: invoiced, accepts: [estimated_at]}
  process:          {from: [approved, invoiced], to: processing, accepts: [estimated_at]}
  ship:
    from: [approved, invoiced, processing]
    to: shipped
    when: seller_id = nil or actor = seller_id
    requires: [carrier_at]
    accepts: [estimated_at]
    spends: [stock]
  deliver:          {from: shipped, to: delivered, requires: [delivered_at]}
  cancel:           {from: [created, approved, invoiced, processing, shipped], to: canceled}
  mark_unavailable: {from: [created, approved, invoiced, processing], to: unavailable}
