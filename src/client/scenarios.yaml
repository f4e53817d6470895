# Tests that every client must pass. A *question* is an instruction to the client under test, and the *answer*
# is the client's report of the result; scenarios.md describes both.
#
# A scenario has a name and `steps`, which are executed one after the other. It can set the client's timeouts:
# `copy_ms` (default 5,000) for one copy, or transmission, of a request, and `call_ms` (default 30,000) for a
# whole call. All scenarios share one cluster, whose nodes are reached through a network that can delay
# messages. `$` in a string is the number of the run, so that a scenario can be repeated. The value `$seq` is
# the last `seq` in any answer.
#
# `endpoints` selects the client's addresses: `own` (the default), `second` (a node of a second cluster) and
# `hanging` (that node, which does not answer until `leader: mend`). `cluster` is the value of
# QUORDER_CLUSTER. `$second` is the address of that node, and `$own_id` and `$second_id` are the ids of the
# clusters. A scenario with `tries: N` must pass with one of N new clients. The steps:
#
#   ask: {do: …}      sends a question to the client and waits for the answer
#   start: {do: …}    with `as: NAME`: sends a question to the client without waiting
#   end: NAME         waits for the answer to that question
#   other: {do: …}    sends a question as another client, which bypasses the delayed network
#   gives: {…}        next to `ask`, `end` and `other`: the expected answer. The actual answer may have extra
#                     keys in maps, but no extra elements in lists. By default the outcome must be `ok`.
#                     `{contains: […]}` matches a string that contains all these strings
#   network: hold     delays everything that the client sends on its present connections. New connections
#                     are not affected
#   network: lose     closes the client's side of these connections. Their delayed messages can still be
#                     delivered
#   network: deliver  delivers the delayed messages, and waits until the nodes have received them
#   held: TEXT        waits until a delayed message contains this string
#   told: TEXT        waits until a node has sent an answer with this string since the client's last
#                     question
#   unsent: TEXT      the second cluster has received no message with this string
#   leader: kill      kills the leader, and waits for a new one. In place of `kill`, `halt` suspends its
#                     process, `cut` disconnects it from nodes and clients, and `part` disconnects it only
#                     from the other nodes
#   leader: mend      restarts and reconnects all nodes
#   load: begin, end  between these steps the client sends events to 20 orders, each with one command at a
#                     time, and follows the feed. Each command must succeed once, with the right version. Each
#                     event must arrive once, in order. `end` compares the commands and the feed with the
#                     histories of the orders. A `leader` step waits for 100 commands before and after it
#
# The `token_scenarios` run with access control. The client has QUORDER_TOKEN_FILE, and with `fixed_token` also
# QUORDER_TOKEN. They have further steps:
#
#   token: write      creates another token, and writes it to the file
#   token: empty      empties the file
#   token: revoke     revokes all tokens except the one in the file
#   token: spoil      writes an invalid token to the file
#   outlast: MS       waits until this time has passed on the leader

machines:
  - |
    machine: switch
    version: 1
    initial: A
    attributes:
      note: {type: string}
    states:
      A: {}
      B: {}
    events:
      go:   {from: A, to: B, accepts: [note]}
      back: {from: B, to: A, accepts: [note]}
  - |
    machine: box
    version: 1
    initial: NEW
    attributes:
      owner: {type: string, required: true, immutable: true}
      code:  {type: string, required: true, immutable: true, unique: true}
      size:  {type: integer}
    states:
      NEW:  {}
      GONE: {final: true}
    events:
      mark:  {from: NEW, accepts: [size]}
      leave: {from: NEW, to: GONE, requires: [size]}

  - |
    machine: trip
    version: 1
    initial: WANTED
    attributes:
      city:      {type: string, required: true, immutable: true, indexed: true}
      driver_id: {type: string}
      seats:     {type: integer}
    resources: {driver: driver_id}
    states:
      WANTED:  {}
      OFFERED: {holds: [driver], timeout: {after: 1h, event: refuse}}
      GONE:    {final: true}
    events:
      offer:  {from: WANTED, to: OFFERED, requires: [driver_id], accepts: [seats]}
      refuse: {from: OFFERED, to: WANTED, set: {driver_id: nil}}
      leave:  {from: OFFERED, to: GONE, when: actor = driver_id}

  - |
    machine: ticket
    version: 1
    initial: HELD
    attributes:
      seats: {type: counts, max: 4}
      class: {type: enum, values: [FIRST, SECOND, SLEEPER]}
      price: {type: integer, min: 1, max: 500}
      paid:  {type: number, min: 0.5}
    resources: {seat: seats}
    states:
      HELD: {holds: [seat]}
      USED: {final: true}
    events:
      use:    {from: HELD, to: USED}
      change: {from: HELD, accepts: [class, price, paid]}

  - |
    machine: refund
    version: 1
    initial: OPEN
    attributes:
      paid: {type: integer, required: true}
      sum:  {type: integer, required: true, max: paid}
    states: {OPEN: {}, DONE: {final: true}}
    events: {pay: {from: OPEN, to: DONE}}

  - |
    machine: bill
    version: 1
    initial: OPEN
    attributes:
      shop:  {type: string, indexed: true}
      cents: {type: integer, indexed: true}
    states: {OPEN: {}, PAID: {final: true}}
    events: {pay: {from: OPEN, to: PAID}}

scenarios:

  # -- When a refusal is final ---------------------------------------------------------------------

  # The first copy is delayed and its connection lost. The second copy is refused. Then the first copy
  # arrives and is accepted. A client that reports the refusal as final is wrong.
  - name: late copy is accepted after a refusal
    copy_ms: 4000
    steps:
      - other: {do: create, id: late-$, machine: switch}
      - ask: {do: get, id: late-$}
      - network: hold
      - start: {do: send, id: late-$, event: back, request_id: late-copy-$}
        as: back
      - held: late-copy-$
      - network: lose
      - told: invalid_transition
      - other: {do: send, id: late-$, event: go}
      - network: deliver
      - end: back
        gives: {outcome: ok, to: A, version: 3, replayed: true}

  # Like the previous scenario, but the first call has ended before the second copy is sent. A second call
  # with the same request id is a repeat of the first, unless it is for other orders. Their refusals are final
  # at once: `call_ms` is too short to wait for the late copy.
  - name: late copy of an earlier call is accepted after a refusal
    steps:
      - other: {do: create, id: again-$, machine: switch}
      - ask: {do: get, id: again-$}
      - network: hold
      - ask: {do: send, id: again-$, event: back, request_id: again-copy-$, call_ms: 4000}
        gives: {outcome: unknown}
      - network: lose
      - ask: {do: send, id: none-$, event: back, request_id: again-copy-$, call_ms: 3000}
        gives: {outcome: refused, code: not_found}
      - ask: {do: batch, atomic: true, request_id: again-copy-$, call_ms: 3000,
              operations: [{op: transition, id: none-$, event: back}]}
        gives: {outcome: refused, code: not_found}
      - ask: {do: batch, atomic: false, call_ms: 3000,
              operations: [{op: transition, id: none-$, event: back, request_id: again-copy-$}]}
        gives: {results: [{outcome: refused, code: not_found}]}
      - start: {do: send, id: again-$, event: back, request_id: again-copy-$}
        as: back
      - told: invalid_transition
      - other: {do: send, id: again-$, event: go}
      - network: deliver
      - end: back
        gives: {outcome: ok, to: A, version: 3, replayed: true}

  # An atomic batch has its request id in each of its orders.
  - name: late copy of an earlier batch is accepted after a refusal
    steps:
      - other: {do: create, id: all-$, machine: switch}
      - ask: {do: get, id: all-$}
      - network: hold
      - ask: {do: batch, atomic: true, request_id: all-copy-$, call_ms: 4000,
              operations: &both [{op: create, id: new-$, machine: switch},
                                 {op: transition, id: all-$, event: back}]}
        gives: {outcome: unknown}
      - network: lose
      - start: {do: batch, atomic: true, request_id: all-copy-$, operations: *both}
        as: batch
      - told: invalid_transition
      - other: {do: send, id: all-$, event: go}
      - network: deliver
      - end: batch
        gives: {results: [{replayed: true}, {to: A, replayed: true}]}

  # The lost copy never arrives. The refusal is final when that copy's timeout has passed.
  - name: refusal after a lost copy is final in the end
    copy_ms: 1000
    steps:
      - other: {do: create, id: never-$, machine: switch}
      - ask: {do: get, id: never-$}
      - network: hold
      - start: {do: send, id: never-$, event: back, request_id: never-copy-$}
        as: back
      - held: never-copy-$
      - network: lose
      - end: back
        gives: {outcome: refused, code: invalid_transition, allowed: [go]}

  # -- Leaders that fail ---------------------------------------------------------------------------

  - name: leader is killed under load
    steps:
      - load: begin
      - leader: kill
      - leader: mend
      - leader: kill
      - leader: mend
      - load: end

  - name: leader is halted under load
    steps:
      - load: begin
      - leader: halt
      - leader: mend
      - load: end

  - name: leader is cut off under load
    steps:
      - load: begin
      - leader: cut
      - leader: mend
      - load: end

  - name: leader is cut off from the other nodes but still answers clients
    steps:
      - load: begin
      - leader: part
      - leader: mend
      - load: end

  # -- Answers -------------------------------------------------------------------------------------

  - name: one request id has one effect
    steps:
      - ask: {do: create, id: once-$, machine: switch, request_id: c}
        gives: {outcome: ok, event: create, to: A, version: 1, replayed: false}
      - ask: {do: create, id: once-$, machine: switch, request_id: c}
        gives: {outcome: ok, event: create, to: A, version: 1, replayed: true}
      - ask: {do: send, id: once-$, event: go, request_id: g, attributes: {note: first}, actor: a, reason: r, trace: t}
        gives: {outcome: ok, event: go, to: B, version: 2, replayed: false}
      - ask: {do: send, id: once-$, event: back}
        gives: {outcome: ok, version: 3}
      - ask: {do: send, id: once-$, event: go, request_id: g, attributes: {note: first}, actor: a, reason: r}
        gives: {outcome: ok, event: go, to: B, version: 2, replayed: true}
      - ask: {do: send, id: once-$, event: go, request_id: g, attributes: {note: second}}
        gives: {outcome: refused, code: request_id_reused}
      - ask: {do: get, id: once-$}
        gives: {outcome: ok, id: once-$, state: A, version: 3, attributes: {note: first}}
      - ask: {do: history, id: once-$}
        gives:
          outcome: ok
          events:
            - {version: 1, event: create, to: A, request_id: c}
            - {version: 2, event: go, to: B, request_id: g, actor: a, reason: r, trace: t}
            - {version: 3, event: back, to: A, actor: null, reason: null, trace: null}

  - name: refusals contain the reason
    steps:
      - ask: {do: get, id: nobody-$}
        gives: {outcome: refused, code: not_found, what: order}
      - ask: {do: create, id: box-$, machine: box, attributes: {owner: o, code: code-$}}
      - ask: {do: create, id: box-$, machine: box, attributes: {owner: o, code: code-$}}
        gives: {outcome: refused, code: already_exists, version: 1, state: NEW}
      - ask: {do: create, id: box-b-$, machine: box, attributes: {owner: o, code: code-$}}
        gives: {outcome: refused, code: not_unique, attribute: code, held_by: box-$}
      - ask: {do: send, id: box-$, event: leave}
        gives: {outcome: refused, code: invalid_attribute, attribute: size, why: missing}
      - ask: {do: send, id: box-$, event: mark, attributes: {size: 1}, expect_version: 7}
        gives: {outcome: refused, code: version_conflict, version: 1, state: NEW}
      - ask: {do: send, id: box-$, event: leave, attributes: {size: 1}, expect_state: GONE}
        gives: {outcome: refused, code: version_conflict, version: 1, state: NEW}
      - ask: {do: send, id: box-$, event: leave, attributes: {size: 1}, expect_state: NEW, expect_version: 1}
      - ask: {do: send, id: box-$, event: mark}
        gives: {outcome: refused, code: invalid_transition, allowed: []}
      - ask: {do: get, id: ""}
        gives: {outcome: refused, code: bad_request, field: id}

  - name: batches are atomic or have separate operations
    steps:
      - ask:
          do: batch
          atomic: true
          request_id: whole-$
          operations:
            - {op: create, id: batch-a-$, machine: switch}
            - {op: transition, id: batch-a-$, event: go}
        gives:
          outcome: ok
          results: [{outcome: ok, version: 1}, {outcome: ok, version: 2, to: B}]
      - ask:
          do: batch
          atomic: true
          operations:
            - {op: transition, id: batch-a-$, event: back}
            - {op: transition, id: batch-a-$, event: back}
        gives: {outcome: refused, code: invalid_transition, index: 1}
      - ask:
          do: batch
          atomic: false
          operations:
            - {op: transition, id: batch-a-$, event: back, request_id: b}
            - {op: transition, id: batch-a-$, event: back}
            - {op: transition, id: batch-a-$, event: back, request_id: b}
        gives:
          outcome: ok
          results:
            - {outcome: ok, version: 3, replayed: false}
            - {outcome: refused, code: invalid_transition, allowed: [go]}
            - {outcome: ok, version: 3, replayed: true}

  - name: an order is amended once, after a dry run
    steps:
      - ask: {do: create, id: amend-$, machine: switch}
      - ask: {do: amend, id: amend-$, reason: test, state: B, attributes: {note: n}, dry_run: true}
        gives: {outcome: ok, state: B, attributes: {note: n}}
      - ask: {do: get, id: amend-$}
        gives: {outcome: ok, state: A, version: 1}
      - ask: {do: amend, id: amend-$, reason: test, state: B, attributes: {note: n}, request_id: r-$}
        gives: {outcome: ok, event: "@amend", to: B, version: 2, replayed: false}
      - ask: {do: amend, id: amend-$, reason: test, state: B, attributes: {note: n}, request_id: r-$}
        gives: {outcome: ok, event: "@amend", to: B, version: 2, replayed: true}
      - ask: {do: amend, id: amend-$, reason: test, attributes: {weight: 1}}
        gives: {outcome: refused, code: invalid_attribute, attribute: weight, why: undeclared}

  - name: own writes are read from any node
    steps:
      - ask: {do: create, id: read-$, machine: switch}
      - ask: {do: get, id: read-$, consistency: local, min_seq: $seq}
        gives: {outcome: ok, state: A}

  - name: orders are listed by their state
    steps:
      - ask: {do: create, id: list-$, machine: box, attributes: {owner: o, code: list-$}}
      - ask: {do: orders, machine: box, state: NEW}
        gives: {outcome: ok, orders: [{id: list-$, state: NEW, version: 1}]}
      - ask: {do: send, id: list-$, event: leave, attributes: {size: 1}}
      - ask: {do: orders, machine: box, state: NEW}
        gives: {outcome: ok, orders: []}

  - name: orders are found, counted and taken
    steps:
      - ask: {do: create, id: a-$, machine: trip, attributes: {city: c-$}}
      - ask: {do: create, id: b-$, machine: trip, attributes: {city: c-$}}
      - ask: {do: create, id: other-$, machine: trip, attributes: {city: d-$}}
      - ask: {do: orders, machine: trip, match: {city: c-$}, states: [WANTED, GONE]}
        gives: {outcome: ok, complete: true, orders: [{id: a-$}, {id: b-$}]}
      - ask: {do: orders, machine: trip, match: {city: c-$}, descending: true}
        gives: {outcome: ok, complete: true, orders: [{id: b-$}, {id: a-$}]}
      - ask: {do: take, machine: trip, state: WANTED, event: offer, match: {city: c-$}, attributes: {driver_id: d-1-$, seats: 2}, actor: desk}
        gives: {outcome: ok, orders: [{id: a-$, state: OFFERED, version: 2, attributes: {city: c-$, driver_id: d-1-$, seats: 2}}]}
      - ask: {do: count, machine: trip, match: {city: c-$}}
        gives: {outcome: ok, states: {OFFERED: 1, WANTED: 1}, total: 2, complete: true}
      - ask: {do: orders, machine: trip, match: {town: c-$}}
        gives: {outcome: refused, code: not_found, what: attribute}

  - name: orders are sorted by an attribute
    steps:
      - ask: {do: create, id: high-$, machine: bill, attributes: {shop: s-$, cents: 5000000000}}
      - ask: {do: create, id: low-$, machine: bill, attributes: {shop: s-$, cents: -5000000000}}
      - ask: {do: create, id: zero-$, machine: bill, attributes: {shop: s-$, cents: 0}}
      - ask: {do: create, id: none-$, machine: bill, attributes: {shop: s-$-branch}}
      - ask: {do: orders, machine: bill, match: {shop: s-$}, by: cents, at_least: -5000000000}
        gives: {outcome: ok, complete: true, orders: [{id: low-$}, {id: zero-$}, {id: high-$}]}
      - ask: {do: orders, machine: bill, match: {shop: s-$}, by: cents, at_least: 0, descending: true}
        gives: {outcome: ok, orders: [{id: high-$}, {id: zero-$}]}
      - ask: {do: orders, machine: bill, match: {shop: s-$}, by: cents, below: 0, states: [OPEN]}
        gives: {outcome: ok, orders: [{id: low-$}]}
      - ask: {do: orders, machine: bill, by: shop, prefix: s-$-b}
        gives: {outcome: ok, orders: [{id: none-$}]}
      - ask: {do: orders, machine: bill, by: shop, prefix: ""}
        gives: {outcome: refused, code: bad_request, field: prefix}
      - ask: {do: orders, machine: bill, below: 0}
        gives: {outcome: refused, code: bad_request, field: by}

  - name: a waiting worker gets the next order
    steps:
      - start: {do: take, machine: trip, state: WANTED, event: offer, match: {city: w-$}, attributes: {driver_id: d-2-$}, wait_ms: 30000}
        as: taken
      - other: {do: create, id: next-$, machine: trip, attributes: {city: w-$}}
      - end: taken
        gives: {outcome: ok, orders: [{id: next-$, state: OFFERED}]}
      - ask: {do: take, machine: trip, state: WANTED, event: offer, match: {city: w-$}, attributes: {driver_id: d-3-$}, wait_ms: 1}
        gives: {outcome: ok, orders: []}

  - name: the first available driver is assigned, and refusals are recorded
    steps:
      - ask: {do: create, id: first-$, machine: trip, attributes: {city: f-$}}
      - ask: {do: create, id: second-$, machine: trip, attributes: {city: f-$}}
      - ask: {do: send, id: first-$, event: offer, first_of: {driver_id: [x-$, y-$]}}
        gives: {outcome: ok, to: OFFERED, chosen: x-$}
      - ask: {do: send, id: second-$, event: offer, attributes: {driver_id: x-$}, request_id: refused-$, actor: desk}
        gives: {outcome: refused, code: resource_taken, held_by: first-$}
      - ask: {do: send, id: second-$, event: offer, first_of: {driver_id: [x-$, y-$]}}
        gives: {outcome: ok, to: OFFERED, chosen: y-$}
      - ask: {do: get_resources, kind: driver, names: [y-$, z-$]}
        gives:
          outcome: ok
          resources:
            - {name: y-$, capacity: 1, held: 1, available: 0, held_by: second-$}
            - {name: z-$, capacity: 1, held: 0, available: 1, held_by: null}
      - ask: {do: put_resource, kind: driver, name: x-$, capacity: 2, expect_capacity: 1}
        gives: {outcome: ok, capacity: 2, held: 1}
      - ask: {do: put_resource, kind: driver, name: x-$, capacity: 3, expect_capacity: 1}
        gives: {outcome: refused, code: version_conflict}
      - ask: {do: refusals, id: second-$, codes: [resource_taken]}
        gives: {outcome: ok, refusals: [{id: second-$, event: offer, code: resource_taken, actor: desk, request_id: refused-$}]}

  - name: the first available counts are chosen
    steps:
      - ask: {do: put_resource, kind: seat, name: row_a-$, capacity: 1}
      - ask: {do: put_resource, kind: seat, name: row_b-$, capacity: 2}
      - ask: {do: create, id: seat-a-$, machine: ticket, first_of: {seats: [{row_a-$: 2}, {row_a-$: 1}]}}
        gives: {outcome: ok, chosen: {row_a-$: 1}}
      - ask: {do: create, id: seat-b-$, machine: ticket, first_of: {seats: [{row_a-$: 1, row_b-$: 1}, {row_b-$: 2}]}}
        gives: {outcome: ok, chosen: {row_b-$: 2}}
      - ask:
          do: batch
          atomic: false
          operations:
            - {op: transition, id: seat-a-$, event: use}
            - {op: create, id: seat-c-$, machine: ticket, first_of: {seats: [{row_b-$: 1}, {row_a-$: 1}]}}
            - {op: create, id: seat-d-$, machine: ticket, first_of: {seats: [{row_b-$: 1}, {row_a-$: 1}]}}
        gives:
          outcome: ok
          results:
            - {outcome: ok, to: USED}
            - {outcome: ok, chosen: {row_a-$: 1}}
            - {outcome: refused, code: insufficient}

  - name: errors describe what is missing and what is allowed
    steps:
      - ask: {do: create, id: told-$, machine: tiket}
        gives: {outcome: refused, code: not_found, message: The machine `tiket` does not exist.}
      - ask: {do: get, id: told-$}
        gives: {outcome: refused, code: not_found, message: The order `told-$` does not exist.}
      - ask: {do: create, id: told-$, machine: ticket}
      - ask: {do: send, id: told-$, event: change, attributes: {price: much}}
        gives: {outcome: refused, why: type, message: The attribute `price` must be an integer.}
      - ask: {do: send, id: told-$, event: change, attributes: {class: THIRD}}
        gives: {outcome: refused, why: enum, message: "The attribute `class` must be FIRST, SECOND or SLEEPER."}
      - ask: {do: send, id: told-$, event: change, attributes: {class: 3}}
        gives: {outcome: refused, why: type, message: "The attribute `class` must be FIRST, SECOND or SLEEPER."}
      - ask: {do: send, id: told-$, event: change, attributes: {price: 501}}
        gives: {outcome: refused, why: max, message: The attribute `price` must be at most 500.}
      - ask: {do: send, id: told-$, event: change, attributes: {paid: 0}}
        gives: {outcome: refused, why: min, message: The attribute `paid` must be at least 0.5.}
      - ask: {do: send, id: told-$, event: leave}
        gives: {outcome: refused, code: invalid_transition, message: "The state `HELD` accepts `change` and `use`, but not `leave`."}
      - ask: {do: create, id: told-b-$, machine: refund, attributes: {paid: 1}}
        gives: {outcome: refused, why: missing, message: "The attribute `sum` is required here, but missing. A creation needs `paid` and `sum`."}
      - ask: {do: create, id: told-b-$, machine: refund, attributes: {paid: 1, sum: 2}}
        gives: {outcome: refused, why: max, message: The attribute `sum` must be at most `paid`.}
      - ask: {do: create, id: told-b-$, machine: ticket, attributes: {seats: {row_a-$: 5}}}
        gives: {outcome: refused, why: max, message: The attribute `seats` must be at most 4.}

  - name: feed returns the events that match its filter
    steps:
      - start: {do: feed, from_seq: 1, count: 1}
        as: first
      - other: {do: create, id: feed-a-$, machine: box, attributes: {owner: o, code: feed-a-$}}
      - end: first
        gives: {outcome: ok, events: [{seq: 1}]}
      - start: {do: feed, from_seq: $seq, count: 2, machines: [box], states: [GONE]}
        as: gone
      - other: {do: create, id: feed-b-$, machine: switch}
      - other: {do: send, id: feed-a-$, event: leave, attributes: {size: 1}}
      - other: {do: create, id: feed-c-$, machine: box, attributes: {owner: o, code: feed-c-$}}
      - other: {do: send, id: feed-c-$, event: leave, attributes: {size: 1}}
      - end: gone
        gives: {outcome: ok, events: [{id: feed-a-$, version: 2, event: leave}, {id: feed-c-$, version: 2, event: leave}]}

  - name: feed returns the events of some orders
    steps:
      - other: {do: create, id: some-a-$, machine: switch}
      - start: {do: feed, from_seq: $seq, count: 3, ids: [some-a-$, some-c-$]}
        as: some
      - other: {do: create, id: some-b-$, machine: switch}
      - other: {do: create, id: some-c-$, machine: switch}
      - other: {do: send, id: some-a-$, event: go}
      - end: some
        gives: {outcome: ok, events: [{id: some-a-$, version: 1}, {id: some-c-$}, {id: some-a-$, version: 2}]}

  # -- Two clusters --------------------------------------------------------------------------------

  - name: endpoints of two clusters get no requests
    endpoints: [own, second]
    tries: 10 # On a busy host, a node can answer so late that the client takes it for hanging.
    steps:
      - ask: {do: create, id: two-$, machine: switch}
        gives: {outcome: failed, code: wrong_cluster, message: {contains: [$own_id, $second_id, $second]}}
      - ask: {do: feed, from_seq: 1, count: 1}
        gives: {outcome: failed, code: wrong_cluster}
      - unsent: two-$
      - other: {do: create, id: two-$, machine: switch}

  - name: the expected id selects one of two clusters
    endpoints: [second, own]
    cluster: $own_id
    steps:
      - ask: {do: create, id: expected-$, machine: switch}
      - ask: {do: get, id: expected-$, consistency: local, min_seq: $seq}
      - unsent: expected-$

  - name: the wrong one of two clusters gets no requests
    endpoints: [second]
    cluster: $own_id
    steps:
      - ask: {do: create, id: wrong-$, machine: switch}
        gives: {outcome: failed, code: wrong_cluster, message: {contains: [$own_id, $second_id, $second]}}
      - ask: {do: feed, from_seq: 1, count: 1}
        gives: {outcome: failed, code: wrong_cluster}
      - ask: {do: consume, name: wrong-$, wait_ms: 600000, file: /dev/null}
        gives: {outcome: failed, code: wrong_cluster}
      - unsent: wrong-$

  - name: a hanging endpoint is skipped, also when it reveals two clusters later
    endpoints: [hanging, own]
    steps:
      - ask: {do: create, id: hanging-$, machine: switch}
      - leader: mend
      - told: $second_id
      - ask: {do: send, id: hanging-$, event: go}
      - unsent: hanging-$

  # -- Ends ----------------------------------------------------------------------------------------

  - name: a call without an answer ends in time
    copy_ms: 300
    call_ms: 1000
    steps:
      - other: {do: create, id: silent-$, machine: switch}
      - ask: {do: get, id: silent-$}
      - network: hold
      - start: {do: get, id: silent-$}
        as: read
      - start: {do: send, id: silent-$, event: go}
        as: write
      - end: read
        gives: {outcome: failed}
      - end: write
        gives: {outcome: unknown}

token_scenarios:
  - name: a replaced token interrupts no call and no feed
    steps:
      - load: begin
      - token: write
      - token: revoke
      - token: write
      - token: revoke
      - load: end

  - name: a feed and a batch begin on connections with a replaced token
    steps:
      - ask: {do: create, id: old-$, machine: switch}
      - token: write
      - token: revoke
      - ask: {do: feed, from_seq: $seq, count: 1}
        gives: {events: [{id: old-$}]}
      - token: write
      - token: revoke
      - ask: {do: batch, atomic: false, operations: [{op: create, id: new-$, machine: switch}]}
        gives: {results: [{outcome: ok}]}

  - name: the token file is empty for a moment
    steps:
      - ask: {do: create, id: empty-$, machine: switch}
      - token: empty
      - token: revoke
      - start: {do: send, id: empty-$, event: go}
        as: write
      - outlast: 200
      - token: write
      - end: write
        gives: {outcome: ok, version: 2}

  - name: with an invalid new token, an unknown outcome stays unknown
    steps:
      - ask: {do: create, id: spoilt-$, machine: switch}
      - network: hold
      - start: {do: send, id: spoilt-$, event: go, reason: in doubt}
        as: write
      - held: in doubt
      - token: spoil
      - token: revoke
      - network: lose
      - end: write
        gives: {outcome: unknown}
      - ask: {do: get, id: spoilt-$}
        gives: {outcome: refused, code: unauthorized}
      - token: write
      - ask: {do: get, id: spoilt-$}

  - name: a client that was given the token itself reads no file
    fixed_token: true
    steps:
      - ask: {do: create, id: fixed-$, machine: switch}
      - token: write
      - token: revoke
      - ask: {do: get, id: fixed-$}
        gives: {outcome: refused, code: unauthorized}
