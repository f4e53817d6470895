"""Decides how AsyncClient.call() sends a method of the protocol: to which node, and with which request id."""

import os
from typing import Any, Dict, List, Mapping, Sequence

from .errors import BadRequest
from .wire import PARAMS_MAX

# generated: methods read (tests/reference/update)
READ = frozenset({
    "order.get", "order.get_many", "order.history", "order.list", "order.count", "order.refusals",
    "order.forgotten", "machine.get", "machine.list", "resource.get", "resource.list", "keep.status",
    "consumer.list", "consumer.parked", "access.list", "audit.read", "backup.point",
})
# end
# generated: methods local (tests/reference/update)
LOCAL = frozenset({
    "hello", "ping", "feed.read", "feed.subscribe", "feed.credit", "feed.unsubscribe", "keep.clean",
    "cluster.status", "backup.begin", "backup.read", "backup.end", "backup.log", "test.fault",
})
# end

_SUBSCRIPTIONS = ("feed.subscribe", "feed.credit", "feed.unsubscribe")
_WITH_REQUEST_ID = ("order.create", "order.transition", "order.amend", "order.batch", "consumer.take")


def new_request_id() -> str:
    return os.urandom(16).hex()


def with_request_ids(operations: Sequence[Mapping[str, Any]]) -> List[Mapping[str, Any]]:
    """Returns the operations of a batch that is not atomic, each with a request id."""
    return [{**one, "request_id": new_request_id()} if one.get("request_id") is None else one
            for one in operations]


def check_call(method: str, params: Mapping[str, Any]) -> None:
    """Raises BadRequest for a request that would interfere with the client's own use of a connection."""
    if method in _SUBSCRIPTIONS or method.startswith("peer."):
        raise BadRequest(f"call() cannot send `{method}`; feed() follows events.", {"field": "method"})
    if "timeout_ms" in params:
        raise BadRequest("The client sets `timeout_ms`; use the option `timeout`.", {"field": "timeout_ms"})
    if len(params) > PARAMS_MAX:
        raise BadRequest(f"No method has more than {PARAMS_MAX} parameters.",
                         {"field": "params", "limit": PARAMS_MAX})


def has_effect(method: str, params: Mapping[str, Any]) -> bool:
    """A method that this client does not know counts as a write, so that its outcome is never misjudged."""
    return method not in READ and method not in LOCAL and not params.get("dry_run")


def add_request_ids(method: str, params: Dict[str, Any]) -> List[str]:
    """Adds the missing request ids of a write to `params`. Returns the ids by which the cluster recognises a
    repeat."""
    if method == "order.batch" and not params.get("atomic"):
        params["operations"] = with_request_ids(params.get("operations", ()))
        return [one["request_id"] for one in params["operations"]]
    if method in _WITH_REQUEST_ID:
        params.setdefault("request_id", new_request_id())
    key = "lease" if method == "consumer.done" else "request_id"
    return [params[key]] if key in params else []
