"""Decides how a method of the protocol is sent: whether it has an effect, and with which request ids."""

import os
from collections.abc import Mapping
from typing import Any

from .errors import BadRequest
from .wire import PARAMS_MAX

# For each method: its kind, and how the cluster recognises a repeat. include/PROTOCOL.md has the rules.
METHODS = {
    # generated: methods (tools/generator/update)
    "hello": ("local", "none"),
    "ping": ("local", "none"),
    "wait.cancel": ("local", "none"),
    "order.create": ("write", "order_request"),
    "order.transition": ("write", "order_request"),
    "order.get": ("read", "none"),
    "order.get_many": ("read", "none"),
    "order.history": ("read", "none"),
    "order.list": ("read", "none"),
    "order.count": ("read", "none"),
    "order.take": ("write", "none"),
    "order.amend": ("write", "order_request"),
    "order.migrate": ("write", "idempotent"),
    "order.refusals": ("read", "none"),
    "order.forget": ("write", "none"),
    "order.forgotten": ("read", "none"),
    "order.batch": ("write", "batch_request"),
    "feed.read": ("local", "none"),
    "feed.subscribe": ("local", "none"),
    "feed.credit": ("local", "none"),
    "feed.unsubscribe": ("local", "none"),
    "machine.put": ("write", "idempotent"),
    "machine.plan": ("read", "none"),
    "machine.get": ("read", "none"),
    "machine.list": ("read", "none"),
    "resource.put": ("write", "none"),
    "resource.get": ("read", "none"),
    "resource.list": ("read", "none"),
    "resource.history": ("read", "none"),
    "keep.status": ("read", "none"),
    "keep.hold": ("write", "none"),
    "keep.release": ("write", "none"),
    "keep.clean": ("local", "none"),
    "consumer.put": ("write", "none"),
    "consumer.list": ("read", "none"),
    "consumer.take": ("write", "consumer_request"),
    "consumer.renew": ("write", "idempotent"),
    "consumer.done": ("write", "lease"),
    "consumer.parked": ("read", "none"),
    "consumer.retry": ("write", "none"),
    "consumer.skip": ("write", "none"),
    "consumer.reset": ("write", "none"),
    "consumer.stop": ("write", "none"),
    "consumer.start": ("write", "none"),
    "consumer.remove": ("write", "none"),
    "cluster.status": ("local", "none"),
    "cluster.connections": ("local", "none"),
    "cluster.upgrade": ("write", "none"),
    "cluster.open": ("write", "idempotent"),
    "timeouts.pause": ("write", "none"),
    "timeouts.resume": ("write", "none"),
    "clock.accept": ("write", "idempotent"),
    "member.change": ("write", "none"),
    "member.join": ("write", "none"),
    "leader.transfer": ("write", "none"),
    "access.put": ("write", "none"),
    "access.remove": ("write", "none"),
    "access.list": ("read", "none"),
    "access.set": ("write", "none"),
    "audit.read": ("read", "none"),
    "backup.point": ("read", "none"),
    "backup.begin": ("local", "none"),
    "backup.read": ("local", "none"),
    "backup.end": ("local", "none"),
    "backup.log": ("local", "none"),
    "clock.advance": ("write", "none"),
    "test.fault": ("local", "none"),
    # end
}
# An unknown method counts as a write, so that its outcome is never misjudged.
UNKNOWN = ("write", "unknown")

_SUBSCRIPTIONS = ("feed.subscribe", "feed.credit", "feed.unsubscribe")
_ID_BYTES = 16  # The random bytes of a request id.


def new_request_id() -> str:
    return os.urandom(_ID_BYTES).hex()


def check_call(method: str, params: Mapping[str, Any]) -> None:
    """Raises BadRequest for a request that would interfere with the client's own use of a connection."""
    if method in _SUBSCRIPTIONS or method.startswith("peer."):
        raise BadRequest(f"call() cannot send `{method}`; feed() follows events.", {"field": "method"})
    if params.get("timeout_ms") is not None:
        raise BadRequest("The client sets `timeout_ms`; use the option `timeout`.", {"field": "timeout_ms"})
    if sum(one is not None for one in params.values()) > PARAMS_MAX:
        raise BadRequest(f"No method has more than {PARAMS_MAX} parameters.",
                         {"field": "params", "limit": PARAMS_MAX})


def add_request_ids(repeat: str, params: dict[str, Any]) -> list[str]:
    """Adds the missing request ids of a write to `params`. Returns the ids by which the cluster recognises a
    repeat."""
    if repeat == "batch_request" and not params.get("atomic"):
        operations = list(params.get("operations", ()))
        # One system call generates the ids of all operations.
        ids = os.urandom(_ID_BYTES * len(operations)).hex(" ", _ID_BYTES).split()
        params["operations"] = [{**one, "request_id": new} if one.get("request_id") is None else one
                                for one, new in zip(operations, ids)]
        return [one["request_id"] for one in params["operations"]]
    if repeat in ("order_request", "batch_request", "consumer_request") and "request_id" not in params:
        params["request_id"] = new_request_id()
    key = "lease" if repeat == "lease" else "request_id"
    return [params[key]] if key in params else []


def scoped_ids(repeat: str, params: Mapping[str, Any]) -> list[tuple[str, str]]:
    """Returns each request id of a write together with the order or consumer to which it belongs. The values
    become strings, because the node has not checked their types yet."""
    if repeat == "order_request":
        return [(str(params.get("id")), str(params["request_id"]))]
    operations = params.get("operations") if repeat == "batch_request" else None
    scope = "name" if repeat in ("consumer_request", "lease") else "id"
    key = "lease" if repeat == "lease" else "request_id"
    return [(str(one.get(scope)), str(params.get(key, one.get(key))))
            for one in (operations if isinstance(operations, list) else [params]) if isinstance(one, dict)]
