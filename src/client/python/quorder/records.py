"""Answers of a cluster: dictionaries with the protocol's keys. Each key is also a Python attribute.

`event.seq` is `event["seq"]`. Since `from` is a keyword of Python, use `event["from"]`, which is
None for a creation. Keys that this client does not know yet are included too. Times are microseconds since
the Unix epoch, UTC.
"""

from typing import Any, ClassVar, Dict, FrozenSet, List, Optional


class Record(Dict[str, Any]):
    """A dictionary whose keys are attributes."""

    # Keys that may be missing. Their attribute is then None.
    may_lack: ClassVar[FrozenSet[str]] = frozenset()

    def __getattr__(self, name: str) -> Any:
        try:
            return self[name]
        except KeyError:
            if name in self.may_lack:
                return None
            raise AttributeError(f"{type(self).__name__} has no {name}") from None


# generated: results (tools/generator/update, from src/wire/results.txt)
class Receipt(Record):
    """The effect of a command."""

    id: str  # The id of the order.
    machine: str  # The name of the machine.
    machine_version: int  # The version of the machine.
    event: str  # The event that was sent, `create`, `@import`, `@amend` or `@forget`.
    to: str  # The state after.
    version: int  # The version of the order after the event.
    seq: int  # The number of the event in the cluster.
    at: int  # The time of the event.
    epoch: int  # The epoch of the feed.
    replayed: bool  # True if the request was a retry. This is then the original receipt.
    chosen: Any  # With `first_of`: the value that was set, which is a string, a list or a map of counts.
    # Only from `order.amend` with `explain`, unless it is a retry. Keys: kind, orders, examples, reasons,
    # consent.
    hazards: Optional[List[Dict[str, Any]]]
    may_lack = frozenset({"chosen", "hazards"})


class Order(Record):
    """An order, in its current state or an earlier one."""

    id: str  # The id of the order.
    machine: str  # The name of the machine.
    machine_version: int  # The version of the machine.
    state: str  # The name of its state.
    version: int  # The version of its last event.
    attributes: Dict[str, Any]  # All its attributes.
    created_at: int  # When it was created.
    updated_at: int  # The time of its last event.
    entered_at: int  # When it entered its state.
    seq: int  # The number of its last event in the cluster.
    final: bool  # True if the order has ended.
    allowed: List[str]  # The events that its state accepts, sorted.
    deadline: Optional[Dict[str, Any]]  # The timeout of its state. Keys: at, event.
    applied_seq: Optional[int]  # Only from `order.get`: the last event that the read could see.
    # Only from `order.amend` with `explain`, unless it is a retry. Keys: kind, orders, examples, reasons,
    # consent.
    hazards: Optional[List[Dict[str, Any]]]
    # Only from `order.take`: the number of this attempt. It starts at 1, and increases with each consecutive
    # failure.
    attempt: Optional[int]
    may_lack = frozenset({"applied_seq", "hazards", "attempt"})


class Event(Record):
    """One change of an order."""

    seq: int  # The number of the event in the cluster.
    kind: str  # `order`. Skip events of other kinds.
    epoch: int  # The epoch of the feed.
    id: str  # The id of the order.
    machine: str  # The name of the machine.
    machine_version: int  # The version of the machine.
    shard: int  # The shard of the order.
    version: int  # The number of the event in the history of its order, from 1.
    event: str  # The event that was sent, `create`, `@import`, `@amend` or `@forget`.
    to: str  # The state after.
    at: int  # The time of the event.
    actor: Optional[str]  # The person or program that sent the command; `timer` for a timeout.
    reason: Optional[str]  # The `reason` of the command.
    request_id: Optional[str]  # The `request_id` of the command.
    trace: Optional[str]  # The `trace` of the command.
    attributes: Dict[str, Any]  # The attributes that the event set, with None for removed ones.
    # Only for an effect: the other order's event that caused it. Keys: id, seq.
    cause: Optional[Dict[str, Any]]
    # The changes in free resources, such as `{"stock": {"soup": -2}}`.
    resources: Optional[Dict[str, Dict[str, int]]]
    # The new stock levels of each counted resource whose capacity or held amount the event has changed. Keys:
    # capacity, held, capacity_change, held_change.
    levels: Optional[Dict[str, Dict[str, Dict[str, Any]]]]
    # The first 16 optional effects that were refused. Keys: order, event, code.
    not_done: Optional[List[Dict[str, Any]]]
    principal: Optional[str]  # The client's principal, if it is not the actor.
    attempt: Optional[int]  # Only from a consumer: the number of this delivery, from 1.
    # Only from a consumer with `include`: the order when the event was leased; None if it was removed. Keys:
    # state, version, attributes.
    order: Optional[Dict[str, Any]]
    # Only with `owners`: the actors that no longer own the order because of this event, if any.
    former_owners: Optional[List[str]]
    # True if `levels`, and possibly `resources` or `not_done`, were omitted so that the event fits into a
    # message.
    shortened: Optional[bool]
    migration: Optional[bool]  # True if this `@amend` is a migration.
    # The old name, if the migration has renamed the state. `from` and `to` then both have the new name.
    renamed_from: Optional[str]
    # True if this migration has not replaced, merged or dropped any value. It may have added or renamed
    # values.
    keeps_values: Optional[bool]
    # If this `@amend` is an undo: the `seq` of the order's earliest event that it reverts.
    undoes: Optional[int]
    # The position of the event's operation in its atomic batch, from 0. The events of a batch are
    # consecutive, and their effects follow.
    operation: Optional[int]
    # The number of operations in its atomic batch or `consumer.done`; 1 for any other event, including an
    # effect. Owners receive neither this key nor `operation`.
    operations: Optional[int]
    may_lack = frozenset({"cause", "resources", "levels", "not_done", "principal", "attempt", "order",
                          "former_owners", "shortened", "migration", "renamed_from", "keeps_values", "undoes",
                          "operation", "operations"})


class Counts(Record):
    """The result of `order.count`."""

    states: Dict[str, int]  # The numbers of orders. States without orders are omitted.
    total: int  # Their sum.
    complete: bool  # False if the true numbers may be higher, which happens only with `match`.
    applied_seq: int  # The last event that the read could see.


class Refusal(Record):
    """An operation that the cluster has refused."""

    at: int  # The time of the refusal.
    id: str  # The id of the order.
    event: str  # The event that was refused.
    code: str  # The code of the error.
    details: Dict[str, Any]  # The details of the error.
    actor: Optional[str]  # The `actor` of the command.
    request_id: Optional[str]  # The `request_id` of the command.


class Resource(Record):
    """Something that orders use and that has a limited capacity."""

    name: str  # The name of the resource.
    capacity: int  # The number of units that exist.
    held: int  # The number of units that orders hold.
    available: int  # The number of free units, at least 0.
    held_by: Optional[str]  # The first order that holds it. Missing in a kind with counts.
    may_lack = frozenset({"held_by"})


class Machine(Record):
    """The result of `machine.get` or `machine.put`."""

    machine: str  # The name of the machine.
    version: int  # The version of the machine.
    checksum: str  # The checksum of the definition, in hex.
    source: str  # Only from `machine.get`. The definition, in YAML.
    events: Optional[List[str]]  # Only from `machine.get`. The names of its events, sorted.
    changed: bool  # Only from `machine.put`. False if there was nothing to change.
    # Only from `machine.put`. Valid parts of the definition that may be mistakes. Keys: line, column, why.
    warnings: Optional[List[Dict[str, Any]]]
    may_lack = frozenset({"events", "warnings"})


class Status(Record):
    """The result of `cluster.status`."""

    cluster_id: str  # The id of the cluster.
    node_id: int  # The node that responded.
    leader: Optional[str]  # The address of the leader, if the node knows it.
    term: int  # The Raft term, which increases with each election.
    epoch: int  # The epoch of the feed.
    shards: int  # The number of shards of the feed.
    # All members. Keys: id, address, role, state, applied_index, committed_index, lag, version, disk,
    # disk_reserve, clock, fetched, fetching, fetch_rate, differs_at, leads_last.
    members: List[Dict[str, Any]]
    digest: Dict[str, Any]  # A hash of all results so far. Keys: index, value.
    store: Dict[str, int]  # Statistics of the node's store. Their names may change between releases.
    uptime_s: int  # Seconds since the node started.
    # The cluster level, according to the log entries that this node has executed. A node that is not ready
    # may report a lower one than the cluster has.
    level: int
    # How far the cluster's time, as recorded in the log, is ahead of the clocks of a majority of members; 0
    # except on the leader.
    time_ahead_ms: int
    # Only on the leader: the pending `member.change`. Keys: action, id, address, client.
    change: Optional[Dict[str, Any]]
    # Up to 32 gateways and relays of earlier releases that are connected to this node. Needs the `operate`
    # permission. Keys: name, version, address.
    older_tools: Optional[List[Dict[str, Any]]]
    timeouts_paused: Optional[bool]  # True while all timeouts are paused; otherwise missing.
    closed: Optional[str]  # While the cluster is closed after a restore or a recovery: the id of the closure.
    may_lack = frozenset({"change", "older_tools", "timeouts_paused", "closed"})


class Consumer(Record):
    """A named position in the feed, whose events workers share."""

    name: str  # The name of the consumer.
    machines: Optional[List[str]]  # Only events of these machines; None: all.
    states: Optional[List[str]]  # Only events that lead to these states; None: all.
    events: Optional[List[str]]  # Only events with these names; None: all.
    lease_ms: int  # The length of a lease.
    retry_ms: List[int]  # The delay before each retry.
    max_leases: int  # The maximum number of concurrent leases.
    max_failures: int  # The number of consecutive failures after which the consumer is blocked.
    skip_dead: bool  # True if orders continue after dead letters.
    url: Optional[str]  # The address of the webhook; without `operate`, only its scheme, host and port.
    secret_version: int  # The version of the webhook's secret.
    stopped: Optional[str]  # The reason, if the consumer is stopped.
    blocked: bool  # True if it is blocked after too many failures.
    # The number of unprocessed events, up to 10,000. It excludes events that wait behind a failed event of
    # their order.
    lag: int
    # The time of the oldest event in `lag`. If counting stopped before it found one, the time of the event at
    # the consumer's position.
    oldest_at: Optional[int]
    # True if counting stopped early or was skipped, so that `lag` may be too low.
    lag_incomplete: Optional[bool]
    parked: int  # The number of orders that wait for a retry.
    dead: int  # The number of dead letters.
    leases: List[Dict[str, Any]]  # The leases of its workers. Keys: shard, lease, actor, until.
    enters: Optional[List[str]]  # Only events by which an order enters one of these states; None: all.
    skip_imported: bool  # True if events `@import` are omitted.
    match: Optional[Dict[str, Any]]  # Only events of orders with all these attributes; None: all.
    include: Optional[List[str]]  # The attributes in the `order` of its events; None: events have no `order`.
    concurrency: int  # Events of a lease that a worker handles at once.
    headers: Optional[Dict[str, Any]]  # The headers of the webhook; without `operate`, each value is None.
    # The principals that may act as workers without the `operate` permission; None: all.
    workers: Optional[List[str]]
    paused_until: Optional[int]  # The end of the pause that a worker has requested.
    lost: int  # The number of failed events that retention, or the limit of dead letters, has removed.
    waiting: List[str]  # The distinct `actor`s of up to 256 workers that wait for events now.
    resources: Optional[List[str]]  # Only events with `levels` of these kinds or resources; None: all.
    from_seq: Optional[int]  # The `seq` at which it began, after its creation or its last reset.
    # The first existing event that is unprocessed, failed or waiting, if there is one. With `lag_incomplete`,
    # it may be too low.
    pending_seq: Optional[int]
    may_lack = frozenset({"lag_incomplete", "from_seq", "pending_seq"})


class FailedEvent(Record):
    """An event that a worker could not process."""

    seq: int  # The number of the event.
    id: str  # The id of the order.
    attempts: int  # The number of failed deliveries.
    error: Optional[str]  # The reason that the worker gave.
    retry_at: Optional[int]  # When the event is delivered again; None for a dead letter.


class Erasure(Record):
    """The result of `order.forget`."""

    forgotten: int  # The number of ended orders, whose data is now erased.
    waiting: int  # The number of live orders, which are forgotten when they have ended.
    cursor: Optional[str]  # Requests the next page; None on the last page.
    # The attributes of which this call erased a value. If it is empty, no attribute was erased.
    erased: Optional[List[str]]
    personal: Optional[List[str]]  # The attributes that the machine marks as personal. All others remain.
    # The live orders, which still have all their data. Keys: id, state.
    waiting_orders: Optional[List[Dict[str, Any]]]
    dry_run: Optional[bool]  # If true, the result is a prediction, and nothing has changed.
    # In a dry run with `match`: the orders of this page, if it has any. Keys: id, attributes.
    selected: Optional[List[Dict[str, Any]]]
    # In a dry run: the different spellings that `match` has found. Nothing is erased until the caller chooses
    # among them with the parameter `spellings`.
    spellings: Optional[List[str]]
    may_lack = frozenset({"erased", "personal", "waiting_orders", "dry_run", "selected", "spellings"})


class Retention(Record):
    """The result of `keep.status`."""

    machines: List[Dict[str, Any]]  # The machines. Keys: machine, keep, first_seq, orders, complete.
    holds: List[Dict[str, Any]]  # The holds. Keys: name, seq, machine.


class ResourceChange(Record):
    """A change of a resource with counts, and its levels after the change."""

    seq: Optional[int]  # The number of the event; None for `@put`.
    at: Optional[int]  # The time of the change; may be None for `@put`.
    id: Optional[str]  # The id of the order; None for `@put`, and if the principal may not see the machine.
    machine: Optional[str]  # The name of the order's machine.
    event: Optional[str]  # The event, or `@put` for calls of `resource.put`.
    actor: Optional[str]  # The `actor` of the event.
    reason: Optional[str]  # The `reason` of the event.
    capacity: int  # The number of units that exist.
    held: int  # The number of units that orders hold.
    capacity_change: int  # The change of `capacity`.
    held_change: int  # The change of `held`.
# end
