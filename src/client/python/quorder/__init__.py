"""The client of Quorder, a replicated store for the state of orders.

    from quorder import Client, InvalidTransition
    with Client("127.0.0.1:7401,127.0.0.1:7402") as q:
        q.create("o-1", "order", customer_id="c-7", total_cents=1999, currency="EUR")
        q.send("o-1", "pay", payment_id="p-1", request_id="p-1")
        for event in q.feed(from_seq=1): ...

AsyncClient has the same methods for asyncio. To read this package, start with errors.py, judge.py (which
decides whether a call is repeated after an answer) and core.py.
"""

# Not in __all__, which lists only classes.
from . import testing as testing  # noqa: F401 # pylint: disable=useless-import-alias
from .blocking import Client, Job
from .client import AsyncClient
from .errors import (AlreadyExists, BadRequest, Closed, Failed, Forbidden, Insufficient, Internal,
                     InvalidAttribute, InvalidMachine, InvalidTransition, LocalOverloaded, NeedsConsent,
                     NotFound, NotLeader, NotUnique, Overloaded, PositionLost, ProtocolError, QuorderError,
                     Refused, RequestIdReused, ResourceTaken, Timeout, Unauthorized, Unavailable,
                     UnknownMethod, UnknownOutcome, Unreachable, VersionConflict, WrongCluster)
from .job import AsyncJob
from .records import (Consumer, Counts, Erasure, Event, FailedEvent, Machine, Order, Receipt, Record, Refusal,
                      Resource, ResourceChange, Retention, Status)

__all__ = [
    "AlreadyExists", "AsyncClient", "AsyncJob", "BadRequest", "Client", "Closed", "Consumer", "Counts",
    "Erasure", "Event", "Failed", "FailedEvent", "Forbidden", "Insufficient", "Internal",
    "InvalidAttribute", "InvalidMachine", "InvalidTransition", "Job", "LocalOverloaded", "Machine",
    "NeedsConsent", "NotFound", "NotLeader", "NotUnique", "Order", "Overloaded", "PositionLost",
    "ProtocolError", "QuorderError", "Receipt", "Record", "Refusal", "Refused", "RequestIdReused", "Resource",
    "ResourceChange", "ResourceTaken", "Retention", "Status", "Timeout", "Unauthorized", "Unavailable",
    "UnknownMethod", "UnknownOutcome", "Unreachable", "VersionConflict", "WrongCluster",
]
