"""Errors: one class for each code of the protocol. Each belongs to one of three families.

    Refused         the cluster refused the call, which had no effect and will have none
    Failed          there was no answer in time, or the call could not be sent; it had no effect
    UnknownOutcome  the call may have had an effect, or may still have one: repeat it with the same
                    request id

All are subclasses of QuorderError. The details of an error are its attributes, such as `error.allowed`.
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


# -- 100 to 199: the request is wrong --------------------------------------------------------------


class BadRequest(Refused):
    """The parameter `field` is missing, unknown, out of its range or of the wrong type."""

    number, code = 100, "bad_request"
    field: str


class UnknownMethod(Refused):
    """The node is older than this client and does not have this method."""

    number, code = 101, "unknown_method"
    method: str


class Unauthorized(Refused):
    """The token is missing or invalid."""

    number, code = 102, "unauthorized"


class Forbidden(Refused):
    """The program is not permitted to do this. `needs` is the name of the missing permission. It is "role"
    if the program is missing a role, "machine" if it has no access to the machine, and "tls" if TLS
    is required."""

    number, code = 103, "forbidden"
    needs: str

    @property
    def roles(self) -> Optional[Sequence[str]]:
        """If `needs` is "role", the program needs one of these roles."""
        return self.details.get("roles")


# -- 200 to 299: the state does not allow it -------------------------------------------------------


class NotFound(Refused):
    """Something does not exist. `what` is its kind: order, machine, version and so on."""

    number, code = 200, "not_found"
    what: str


class AlreadyExists(Refused):
    """Another request has created the order."""

    number, code = 201, "already_exists"
    version: int
    state: str


class InvalidTransition(Refused):
    """The order's state does not accept the event. `allowed` lists the events that it accepts."""

    number, code = 202, "invalid_transition"
    event: str
    allowed: List[str]

    @property
    def when(self) -> Optional[str]:
        """If the event was refused because its condition (`when`) is false: that condition."""
        return self.details.get("when")


class VersionConflict(Refused):
    """`expect_version`, `expect_state` or `expect_capacity` does not match the present value."""

    number, code = 203, "version_conflict"
    version: int
    state: str


class InvalidAttribute(Refused):
    """An attribute breaks a rule of the definition. `why` names the rule: "missing", "type", "enum",
    "immutable", "not_accepted", "undeclared", "has", "min" or "max"."""

    number, code = 204, "invalid_attribute"
    attribute: str
    why: str


class NotUnique(Refused):
    """Another order, which is not in a final state, has the same value of a unique attribute."""

    number, code = 205, "not_unique"
    attribute: str
    held_by: str


class RequestIdReused(Refused):
    """The request id belongs to another request."""

    number, code = 206, "request_id_reused"
    seq: int


class ResourceTaken(Refused):
    """The resource is used by as many orders as its capacity allows."""

    number, code = 207, "resource_taken"
    resource: str
    held_by: str


class Insufficient(Refused):
    """The order needs more of a resource than is `available`."""

    number, code = 208, "insufficient"
    resource: str
    available: int


class InvalidMachine(Refused):
    """The definition is invalid."""

    number, code = 209, "invalid_machine"
    line: int
    column: int
    why: str


class PositionLost(Refused):
    """The requested feed position no longer exists: the cluster was restored, or the events were removed."""

    number, code = 210, "position_lost"
    epoch: int
    first_seq: int
    high_seq: int


# -- 300 to 599: no answer, no room, a defect ------------------------------------------------------


class NotLeader(Failed):
    """The node that answered is not the leader."""

    number, code = 300, "not_leader"


class Unavailable(Failed):
    """There is no leader or no majority."""

    number, code = 301, "unavailable"


class Timeout(Failed):
    """The time ran out."""

    number, code = 303, "timeout"


class Overloaded(Failed):
    """A queue or the disk of the cluster is full, or a rate limit is exceeded."""

    number, code = 400, "overloaded"


class Internal(Failed):
    """A defect of the node, whose log has the details."""

    number, code = 500, "internal"


# -- From 600 on: errors of the client -------------------------------------------------------------


class Unreachable(Failed):
    """No node could be reached, or the connection was lost. If the cause is the client's settings for TLS or
    its token file, `details` has `settings`."""

    number, code = 600, "unreachable"


class Closed(Failed):
    """The client was closed."""

    number, code = 601, "closed"


class LocalOverloaded(Failed):
    """The client has reached its limit of calls in progress."""

    number, code = 602, "local_overloaded"


class ProtocolError(Failed):
    """A node sent an invalid message."""

    number, code = 603, "protocol"


class WrongCluster(Failed):
    """The nodes do not belong to the expected cluster, or the endpoints belong to two clusters."""

    number, code = 605, "wrong_cluster"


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
