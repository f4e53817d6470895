"""Answers of a cluster: dictionaries with the protocol's keys. Each key is also a Python attribute.

`event.seq` is `event["seq"]`. Since `from` is a keyword of Python, use `event["from"]`, which is
None for a creation. Keys that this client does not know yet are included too. Times are microseconds since
the Unix epoch, UTC.
"""

from typing import Any, ClassVar


class Record(dict[str, Any]):
    """A dictionary whose keys are attributes."""

    # Keys that may be missing. Their attribute is then None.
    may_lack: ClassVar[frozenset[str]] = frozenset()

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
    # Only from `order.transition` with `dry_run`. A dry run changes nothing, so no event is stored under the
    # receipt's `seq`. Keys: order, events, omitted.
    preview: dict[str, Any] | None
    # Only from `order.amend` with `explain`, unless it is a retry. Keys: kind, orders, examples, reasons,
    # consent.
    hazards: list[dict[str, Any]] | None
    may_lack = frozenset({"chosen", "preview", "hazards"})


class Order(Record):
    """An order, in its current state or an earlier one."""

    id: str  # The id of the order.
    machine: str  # The name of the machine.
    machine_version: int  # The version of the machine.
    state: str  # The name of its state.
    version: int  # The version of its last event.
    attributes: dict[str, Any]  # All its attributes.
    created_at: int  # When it was created.
    updated_at: int  # The time of its last event.
    entered_at: int  # When it entered its state.
    seq: int  # The number of its last event in the cluster.
    final: bool  # True if the order has ended.
    allowed: list[str]  # The events that its state accepts, sorted.
    deadline: dict[str, Any] | None  # The timeout of its state. Keys: at, event.
    applied_seq: int | None  # Only from `order.get`: the last event that the read could see.
    # Only from `order.amend` with `explain`, unless it is a retry. Keys: kind, orders, examples, reasons,
    # consent.
    hazards: list[dict[str, Any]] | None
    # Only from `order.take`: the number of this attempt. It starts at 1, and increases with each consecutive
    # failure.
    attempt: int | None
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
    actor: str | None  # The person or program that sent the command; `timer` for a timeout.
    reason: str | None  # The `reason` of the command.
    request_id: str | None  # The `request_id` of the command.
    trace: str | None  # The `trace` of the command.
    attributes: dict[str, Any]  # The attributes that the event set, with None for removed ones.
    cause: dict[str, Any] | None  # Only for an effect: the other order's event that caused it. Keys: id, seq.
    # The changes in free resources, such as `{"stock": {"soup": -2}}`.
    resources: dict[str, dict[str, int]] | None
    # The new stock levels of each counted resource whose capacity or held amount the event has changed. Keys:
    # capacity, held, capacity_change, held_change.
    levels: dict[str, dict[str, dict[str, Any]]] | None
    # The first 16 optional effects that were refused. Keys: order, event, code.
    not_done: list[dict[str, Any]] | None
    principal: str | None  # The client's principal, if it is not the actor.
    attempt: int | None  # Only from a consumer: the number of this delivery, from 1.
    # Only from a consumer with `include`: the order when the event was leased; None if it was removed. Keys:
    # state, version, attributes.
    order: dict[str, Any] | None
    # Maps each of the order's owners after the event to the names of the event's attributes that this owner
    # may see. Only in a subscription whose principal has an owner's role.
    owners: dict[str, list[str]] | None
    # Only with `owners`: the actors that no longer own the order because of this event, if any.
    former_owners: list[str] | None
    # True if `levels`, and possibly `resources` or `not_done`, were omitted so that the event fits into a
    # message.
    shortened: bool | None
    migration: bool | None  # True if this `@amend` is a migration.
    # The old name, if the migration has renamed the state. `from` and `to` then both have the new name.
    renamed_from: str | None
    # True if this migration has not replaced, merged or dropped any value. It may have added or renamed
    # values.
    keeps_values: bool | None
    # If this `@amend` is an undo: the `seq` of the order's earliest event that it reverts.
    undoes: int | None
    # The position of the event's operation in its atomic batch, from 0. The events of a batch are
    # consecutive, and their effects follow.
    operation: int | None
    # The number of operations in its atomic batch or `consumer.done`; 1 for any other event, including an
    # effect. Owners receive neither this key nor `operation`.
    operations: int | None
    may_lack = frozenset({"cause", "resources", "levels", "not_done", "principal", "attempt", "order",
                          "owners", "former_owners", "shortened", "migration", "renamed_from", "keeps_values",
                          "undoes", "operation", "operations"})


class Counts(Record):
    """The result of `order.count`."""

    states: dict[str, int]  # The numbers of orders. States without orders are omitted.
    total: int  # Their sum.
    complete: bool  # False if the true numbers may be higher, which happens only with `match`.
    applied_seq: int  # The last event that the read could see.


class Refusal(Record):
    """An operation that the cluster has refused."""

    at: int  # The time of the refusal.
    id: str  # The id of the order.
    event: str  # The event that was refused.
    code: str  # The code of the error.
    details: dict[str, Any]  # The details of the error.
    actor: str | None  # The `actor` of the command.
    request_id: str | None  # The `request_id` of the command.


class Resource(Record):
    """Something that orders use and that has a limited capacity."""

    name: str  # The name of the resource.
    capacity: int  # The number of units that exist.
    held: int  # The number of units that orders hold.
    available: int  # The number of free units, at least 0.
    held_by: str | None  # The first order that holds it. Missing in a kind with counts.
    may_lack = frozenset({"held_by"})


class Machine(Record):
    """The result of `machine.get` or `machine.put`."""

    machine: str  # The name of the machine.
    version: int  # The version of the machine.
    checksum: str  # The checksum of the definition, in hex.
    source: str  # Only from `machine.get`. The definition, in YAML.
    events: list[str]  # Only from `machine.get`. The names of its events, sorted.
    # Only from `machine.get`. With calendars: the stored rules of their time zones, a line for each.
    zones: str | None
    changed: bool  # Only from `machine.put`. False if there was nothing to change.
    # Only from `machine.put`. Valid parts of the definition that may be mistakes. Keys: line, column, why.
    warnings: list[dict[str, Any]] | None
    may_lack = frozenset({"zones", "warnings"})


class Status(Record):
    """The result of `cluster.status`."""

    cluster_id: str  # The id of the cluster.
    node_id: int  # The node that responded.
    leader: str | None  # The address of the leader, if the node knows it.
    term: int  # The Raft term, which increases with each election.
    epoch: int  # The epoch of the feed.
    shards: int  # The number of shards of the feed.
    # All members. Keys: id, address, role, state, applied_index, committed_index, lag, version, disk,
    # disk_reserve, clock, fetched, fetching, fetch_rate, differs_at, leads_last, damaged.
    members: list[dict[str, Any]]
    digest: dict[str, Any]  # A hash of all results so far. Keys: index, value.
    store: dict[str, int]  # Statistics of the node's store. Their names may change between releases.
    uptime_s: int  # Seconds since the node started.
    # The cluster level, according to the log entries that this node has executed. A node that is not ready
    # may report a lower one than the cluster has.
    level: int
    # How far the cluster's time, as recorded in the log, is ahead of the clocks of a majority of members; 0
    # except on the leader.
    time_ahead_ms: int
    # Only on a leader that doubts the time: the time that the clocks of a majority show.
    doubted_time: int | None
    # Only on the leader: the pending `member.change`. Keys: action, id, address, client.
    change: dict[str, Any] | None
    # Up to 32 gateways and relays of earlier releases that are connected to this node. Needs the `operate`
    # permission. Keys: name, version, address.
    older_tools: list[dict[str, Any]] | None
    timeouts_paused: bool | None  # True while all timeouts are paused; otherwise missing.
    closed: str | None  # While the cluster is closed after a restore or a recovery: the id of the closure.
    # True while this node listens on a network address without access control; otherwise missing.
    insecure: bool | None
    may_lack = frozenset({"doubted_time", "change", "older_tools", "timeouts_paused", "closed", "insecure"})


class Consumer(Record):
    """A named position in the feed, whose events workers share."""

    name: str  # The name of the consumer.
    machines: list[str] | None  # Only events of these machines; None: all.
    states: list[str] | None  # Only events that lead to these states; None: all.
    events: list[str] | None  # Only events with these names; None: all.
    lease_ms: int  # The length of a lease.
    retry_ms: list[int]  # The delay before each retry.
    max_leases: int  # The maximum number of concurrent leases.
    max_failures: int  # The number of consecutive failures after which the consumer is blocked.
    skip_dead: bool  # True if orders continue after dead letters.
    url: str | None  # The address of the webhook; without `operate`, only its scheme, host and port.
    secret_version: int  # The version of the webhook's secret.
    stopped: str | None  # The reason, if the consumer is stopped.
    blocked: bool  # True if it is blocked after too many failures.
    # The number of unprocessed events, up to 10,000. It excludes events that wait behind a failed event of
    # their order.
    lag: int
    # The time of the oldest event in `lag`. If counting stopped before it found one, the time of the event at
    # the consumer's position.
    oldest_at: int | None
    # True if counting stopped early or was skipped, so that `lag` may be too low.
    lag_incomplete: bool | None
    parked: int  # The number of orders that wait for a retry.
    dead: int  # The number of dead letters.
    leases: list[dict[str, Any]]  # The leases of its workers. Keys: shard, lease, actor, until.
    enters: list[str] | None  # Only events by which an order enters one of these states; None: all.
    skip_imported: bool  # True if events `@import` are omitted.
    match: dict[str, Any] | None  # Only events of orders with all these attributes; None: all.
    include: list[str] | None  # The attributes in the `order` of its events; None: events have no `order`.
    concurrency: int  # Events of a lease that a worker handles at once.
    headers: dict[str, Any] | None  # The headers of the webhook; without `operate`, each value is None.
    # The principals that may act as workers without the `operate` permission; None: all.
    workers: list[str] | None
    paused_until: int | None  # The end of the pause that a worker has requested.
    lost: int  # The number of failed events that retention, or the limit of dead letters, has removed.
    waiting: list[str]  # The distinct `actor`s of up to 256 workers that wait for events now.
    resources: list[str] | None  # Only events with `levels` of these kinds or resources; None: all.
    from_seq: int  # The `seq` at which it began, after its creation or its last reset.
    # The first existing event that is unprocessed, failed or waiting, if there is one. With `lag_incomplete`,
    # it may be too low.
    pending_seq: int | None
    may_lack = frozenset({"lag_incomplete", "pending_seq"})


class FailedEvent(Record):
    """An event that a worker could not process."""

    seq: int  # The number of the event.
    id: str  # The id of the order.
    attempts: int  # The number of failed deliveries.
    error: str | None  # The reason that the worker gave.
    retry_at: int | None  # When the event is delivered again; None for a dead letter.


class Erasure(Record):
    """The result of `order.forget`."""

    forgotten: int  # The number of ended orders, whose data is now erased.
    waiting: int  # The number of live orders, which are forgotten when they have ended.
    cursor: str | None  # Requests the next page; None on the last page.
    # The attributes of which this call erased a value. If it is empty, no attribute was erased.
    erased: list[str]
    personal: list[str]  # The attributes that the machine marks as personal. All others remain.
    waiting_orders: list[dict[str, Any]]  # The live orders, which still have all their data. Keys: id, state.
    dry_run: bool  # If true, the result is a prediction, and nothing has changed.
    # In a dry run with `match`: the orders of this page, if it has any. Keys: id, attributes.
    selected: list[dict[str, Any]] | None
    # In a dry run: the different spellings that `match` has found. Nothing is erased until the caller chooses
    # among them with the parameter `spellings`.
    spellings: list[str] | None
    may_lack = frozenset({"selected", "spellings"})


class Retention(Record):
    """The result of `keep.status`."""

    # The machines. Keys: machine, keep, first_seq, orders, complete, waits_for, waits_until.
    machines: list[dict[str, Any]]
    holds: list[dict[str, Any]]  # The holds. Keys: name, seq, machine.


class ResourceChange(Record):
    """A change of a resource with counts, and its levels after the change."""

    seq: int | None  # The number of the event; None for `@put`.
    at: int | None  # The time of the change; may be None for `@put`.
    id: str | None  # The id of the order; None for `@put`, and if the principal may not see the machine.
    machine: str | None  # The name of the order's machine.
    event: str | None  # The event, or `@put` for calls of `resource.put`.
    actor: str | None  # The `actor` of the event.
    reason: str | None  # The `reason` of the event.
    capacity: int  # The number of units that exist.
    held: int  # The number of units that orders hold.
    capacity_change: int  # The change of `capacity`.
    held_change: int  # The change of `held`.
# end
