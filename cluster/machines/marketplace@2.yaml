# Superseded by marketplace@3.yaml. For a new cluster, use the latest version.
# Orders of a marketplace as its sellers report them: few events, and not every step is reported.
#
# New in version 2: an order may name its seller, so that only that seller can ship it, and reserve the
# goods until it is shipped or ends.
#
# Only the seller can ship. Goods that cannot be delivered are free again.
#> put stock/ann.mug 2
#> m-1 create marketplace {customer_id: c-1, seller_id: ann, goods: {ann.mug: 1}} -> created
#> m-2 create marketplace {customer_id: c-2, seller_id: ann, goods: {ann.mug: 1}} -> created
#> m-1 approve {approved_at: in 1h} -> approved
#> m-1 ship {carrier_at: in 1d} by bob !! invalid_transition {when: seller_id = nil or actor = seller_id}
#> m-1 ship {carrier_at: in 1d} by ann -> shipped
#> m-1 deliver {delivered_at: in 3d} -> delivered
#> m-2 mark_unavailable -> unavailable
#> stock/ann.mug = 1 free
machine: marketplace
version: 2
description: Orders of a marketplace as its sellers report them
initial: created
acyclic: true

attributes:
  customer_id:  {type: string, required: true, immutable: true, indexed: true}
  seller_id:    {type: string, immutable: true, indexed: true}
  goods:        {type: counts, immutable: true}      # {ann.mug: 2}: each seller has a separate stock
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
