"""Answers of a cluster: dictionaries with the protocol's keys. Each key is also a Python attribute.

`event.seq` is `event["seq"]`. Since `from` is a keyword of Python, use `event["from"]`. Keys that this
client does not know yet are included too. Times are microseconds since the Unix epoch, UTC.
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


class Receipt(Record):
    """The result of a successful creation or transition. `from` is None for a creation."""

    id: str
    machine: str
    machine_version: int
    event: str
    to: str
    version: int
    seq: int
    at: int
    epoch: int
    replayed: bool  # True if the request was a repeat, and this is the receipt of the original.
    # If the request offered several values in `first_of`, the one that the cluster chose: a string, a list
    # or a map of counts. Otherwise None.
    chosen: Any
    may_lack = frozenset({"chosen"})


class Order(Record):
    """An order, in its present state or an earlier one."""

    id: str
    machine: str
    machine_version: int
    state: str
    version: int
    attributes: Dict[str, Any]
    created_at: int
    updated_at: int
    entered_at: int
    seq: int
    final: bool
    allowed: List[str]
    deadline: Optional[Dict[str, Any]]  # `at` and `event`.


class Event(Record):
    """One change of an order. `from` is None for a creation."""

    seq: int
    kind: str  # "order". Skip events of other kinds.
    epoch: int
    id: str
    machine: str
    machine_version: int
    shard: int
    version: int
    event: str
    to: str
    at: int
    actor: Optional[str]
    reason: Optional[str]
    request_id: Optional[str]
    trace: Optional[str]
    attributes: Dict[str, Any]  # The attributes that this event has changed.
    cause: Optional[Dict[str, Any]]  # The event of another order that caused this one: `id` and `seq`.
    resources: Optional[Dict[str, Dict[str, int]]]  # The change in free resources, by kind and name.
    not_done: Optional[List[Dict[str, str]]]  # Optional changes to other orders that were refused.
    attempt: Optional[int]  # Only for consumers: the number of this delivery, from 1.
    may_lack = frozenset({"cause", "resources", "not_done", "attempt"})


class Counts(Record):
    """The number of orders in each state. States without orders are omitted."""

    states: Dict[str, int]
    total: int
    complete: bool  # False if counting stopped at its limit, so the true numbers may be higher.


class Refusal(Record):
    """An operation that the cluster has refused."""

    at: int
    id: str
    event: str
    code: str
    details: Dict[str, Any]
    actor: Optional[str]
    request_id: Optional[str]


class Resource(Record):
    """Something that orders use and that has a limited capacity, such as a table or an item in stock."""

    name: str
    capacity: int
    held: int
    available: int
    # The first order that holds it. Always None for a resource that orders use in quantities, such as stock.
    held_by: Optional[str]
    may_lack = frozenset({"held_by"})


class Machine(Record):
    """One version of a definition."""

    machine: str
    version: int
    checksum: str
    changed: bool  # From put_machine(): the version is new.
    warnings: Optional[List[Dict[str, Any]]]  # From put_machine(): `line`, `column`, `why`.
    source: str  # From get_machine().
    may_lack = frozenset({"warnings"})


class Status(Record):
    """The cluster as one node sees it."""

    cluster_id: str
    node_id: int
    leader: Optional[str]
    term: int
    epoch: int
    shards: int
    members: List[Dict[str, Any]]
    digest: Dict[str, Any]
    store: Dict[str, int]
    uptime_s: int
