"""Errors: one class for each code of the protocol. Each belongs to one of three families.

    Refused         the cluster refused the call, which had no effect and will have none
    Failed          there was no answer in time, or the call could not be sent; it had no effect
    UnknownOutcome  the call may have had an effect, or may still have one: repeat it with the same
                    request id

All are subclasses of QuorderError. The details of an error are its attributes, such as `error.allowed`.
The details of Unreachable have `settings` if the cause is the client's settings for TLS or its token file.
"""

from typing import Any, Dict, List, Mapping, Optional, Sequence, Type


class QuorderError(Exception):
    """Why a call did not succeed. If this library does not know an error's code, the error's number decides
    whether its class is Refused, Failed or Internal."""

    number = 0
    code = "unknown_code"
    applied: Optional[bool] = False  # Whether the call had an effect; None if that is unknown.

    def __init__(self, message: str, details: Optional[Dict[str, Any]] = None) -> None:
        super().__init__(message)
        self.details: Dict[str, Any] = details or {}
        self.request_id: Optional[str] = None  # Set for a creation, a transition or an atomic batch.
        # All request ids of the call. A batch that is not atomic has one for each operation, in sequence.
        self.request_ids: List[str] = []
        # A command can have effects on other orders. If the command was refused because another order refused
        # such an effect, this is the id of that order.
        self.order: Optional[str] = self.details.get("order")

    def __getattr__(self, name: str) -> Any:
        details = self.__dict__.get("details", {})  # Missing while the error is unpickled.
        if name in details:
            return details[name]
        raise AttributeError(f"{type(self).__name__} has no {name}")


class Refused(QuorderError):
    """The cluster refused the call. It had no effect and will have none, even if it was sent repeatedly."""


class Failed(QuorderError):
    """The call did not succeed in time, and certainly had no effect."""


class UnknownOutcome(QuorderError):
    """The time ran out, and the call may have had an effect or may still have one.

    Repeat the call with this error's `request_id`, on the same client. The client remembers the id. If the
    cluster refuses the repeat, the client does not report that as long as the first call may still be
    executed. To repeat a batch that is not atomic, give each operation its id from `request_ids`. If any
    answer to such a batch arrived, `results` has the known result of each operation.
    """

    number, code = 302, "unknown_outcome"
    applied = None
    results: Optional[Sequence[Any]] = None


# generated: errors (tools/generator/update, from src/wire/errors.txt)
class BadRequest(Refused):
    """The message is invalid, or a parameter is missing, unknown, out of its range or of the wrong type."""

    number, code = 100, "bad_request"
    field: str  # The path of the parameter, or "message".
    # details.get("limit"): The highest valid number, size or time.
    # details.get("reason"): "level" if the parameter needs a higher cluster level.


class UnknownMethod(Refused):
    """The node does not have this method, or the method needs a higher cluster level."""

    number, code = 101, "unknown_method"
    method: str  # The name of the method.
    # details.get("reason"): "level" if the method needs a higher cluster level.


class Unauthorized(Refused):
    """The token is missing, invalid or revoked."""

    number, code = 102, "unauthorized"


class Forbidden(Refused):
    """The principal is not permitted to do this."""

    number, code = 103, "forbidden"
    # The name of the missing permission. It can also be "role" (a role is missing), "machine" (the principal
    # may not use orders of this machine) or "tls" (the node requires TLS).
    needs: str

    @property
    def roles(self) -> Sequence[str] | None:
        """If `needs` is "role": the principal needs one of these roles."""
        return self.details.get("roles")


class NotFound(Refused):
    """An order, a machine or another object does not exist."""

    number, code = 200, "not_found"
    # The kind of the object, such as "order", "machine", "version", "state", "attribute", "subscription",
    # "history" or "hold". "intact_store" if the node's store is damaged.
    what: str


class AlreadyExists(Refused):
    """Another request has created the order."""

    number, code = 201, "already_exists"
    version: int  # The version of the order.
    state: str  # The state of the order.


class InvalidTransition(Refused):
    """The state of the order does not accept the event, the event's condition is false, or the machine has no
    such event."""

    number, code = 202, "invalid_transition"
    # details["from"]: The state of the order; None for a creation.
    event: str  # The refused event.
    allowed: list[str]  # The events that the state accepts.

    @property
    def when(self) -> str | None:
        """If the condition of the event was false: that condition."""
        return self.details.get("when")


class VersionConflict(Refused):
    """The expected version, state or capacity differs from the current one."""

    number, code = 203, "version_conflict"
    version: int  # The version of the order.
    state: str  # The state of the order.
    # details.get("capacity"): Only for a resource: its capacity. `version` and `state` are then missing.


class InvalidAttribute(Refused):
    """An attribute breaks a rule of the definition."""

    number, code = 204, "invalid_attribute"
    # The name of the attribute. If several are invalid and the definition has no rules, the one whose name
    # sorts first, byte by byte.
    attribute: str
    # The rule: "missing", "type", "enum", "immutable", "not_accepted", "undeclared", "has", "min" or "max".
    why: str


class NotUnique(Refused):
    """Another live order has the same value of a unique attribute."""

    number, code = 205, "not_unique"
    attribute: str  # The name of the attribute.
    held_by: str  # The id of the other order.


class RequestIdReused(Refused):
    """The request id was already used for a different request, or for one that was undone."""

    number, code = 206, "request_id_reused"
    seq: int  # The number of the event of that request.
    # details.get("reason"): "undone" if this is a retry of an undone request.


class ResourceTaken(Refused):
    """Other orders use the whole capacity of the resource."""

    number, code = 207, "resource_taken"
    resource: str  # The kind and name of the resource.
    held_by: str | None  # The id of an order that holds it; None if its capacity is 0.


class Insufficient(Refused):
    """The order needs more of a resource than is available, even counting the units that it already holds, or
    its event removes more units than exist."""

    number, code = 208, "insufficient"
    resource: str  # The kind and name of the resource.
    available: int  # The number of available units; for `removes`, the capacity.


class InvalidMachine(Refused):
    """The definition is invalid."""

    number, code = 209, "invalid_machine"
    line: int  # The line of the error.
    column: int  # The column in that line.
    why: str  # The description of the problem.
    # details.get("reason"): "level" if the definition needs a higher cluster level.


class PositionLost(Refused):
    """The feed no longer has this position: the cluster was restored, or the events were removed."""

    number, code = 210, "position_lost"
    epoch: int  # The current epoch.
    first_seq: int  # The number of the oldest event.
    high_seq: int  # The number of the newest event.


class NeedsConsent(Refused):
    """The request would do harm that its parameter `accept` does not name."""

    number, code = 211, "needs_consent"
    kind: str  # The kind of the hazard, such as "stock".
    why: str  # The description of the harm.


class NotLeader(Failed):
    """The node is not the leader, and cannot forward the request now."""

    number, code = 300, "not_leader"
    leader: str | None  # The address of the leader, if the node knows it.


class Unavailable(Failed):
    """The cluster has no leader or no majority, is closed, or doubts the time. Nothing was proposed."""

    number, code = 301, "unavailable"
    # details.get("retry_after_ms"): How long to wait before a retry.
    # details.get("reason"): `closed` after a restore or a recovery, until `quorderctl cluster open`;
    # `upgrading` until a cluster of an older release has reached the lowest level that this node serves;
    # `clock` while the leader doubts the time; `scanning` if `order.take` has not finished searching its
    # queue; `indexing` if `order.forget` needs an index that is still being built.


class Timeout(Failed):
    """The time limit expired during a read, or before a write was proposed."""

    number, code = 303, "timeout"


class Overloaded(Failed):
    """The cluster has reached a queue limit or a rate limit, or is low on disk space. Nothing was
    proposed."""

    number, code = 400, "overloaded"
    retry_after_ms: int  # How long to wait before a retry.
    # details.get("reason"): The limit that was reached, such as "disk".


class Internal(Failed):
    """A node has a bug, and has logged the cause."""

    number, code = 500, "internal"


class Unreachable(Failed):
    """No node could be reached, or the connection was lost."""

    number, code = 600, "unreachable"


class Closed(Failed):
    """The client was closed."""

    number, code = 601, "closed"


class LocalOverloaded(Failed):
    """The client has reached its limit of calls in progress, or of their size."""

    number, code = 602, "local_overloaded"


class ProtocolError(Failed):
    """A node sent an invalid message."""

    number, code = 603, "protocol"


class WrongCluster(Failed):
    """The nodes do not belong to the expected cluster, or the endpoints belong to two clusters."""

    number, code = 605, "wrong_cluster"
# end


_FAMILIES: List[Type[QuorderError]] = [QuorderError, Refused, Failed]
BY_NUMBER = {one.number: one for family in _FAMILIES for one in family.__subclasses__() if one.number}


def _missing(what: str, params: Mapping[str, Any]) -> Optional[str]:
    """Returns a message that names the missing object. The node reports only the kind of object (`what`), so
    the name comes from the request's parameters. Returns None if they do not contain it."""
    machine = params.get("machine")
    if what == "order" and "id" in params:
        return f"The order `{params['id']}` " + (
            "did not exist at that time." if "as_of" in params else "does not exist.")
    name = params.get("machine_version", params.get("version")) if what == "version" else params.get(what)
    if name is None:
        return None
    if what == "kind":
        return f"No machine uses resources of the kind `{name}`."
    thing = f"{what} {name}" if what == "version" else f"{what} `{name}`"
    return (f"The machine `{machine}` has no {thing}." if machine and what != "machine" else
            f"The {thing} does not exist.")


def explain(error: QuorderError, params: Mapping[str, Any]) -> QuorderError:
    """Adds the name of the missing object, from the request's parameters, to the message of a NotFound."""
    operations = params.get("operations")
    if operations:
        params = operations[error.details.get("index", 0)]
    # If `order` is set, the error concerns an effect on another order, so the name is not in the request.
    if isinstance(error, NotFound) and error.order is None:
        error.args = (_missing(error.what, params) or str(error),)
    return error


def error_of(answer: Any) -> QuorderError:
    """Converts the error in a node's answer, `[number, message, details]`, to an exception."""
    number, sentence, details = answer
    known = BY_NUMBER.get(number)
    family = Refused if number < NotLeader.number else Failed if number < Internal.number else Internal
    error = (known or family)(sentence, details)
    if known is None:
        error.number, error.code = number, details["code"]
    return error
