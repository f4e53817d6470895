"""Makes sure that all requests of a client reach one cluster.

A client never changes its cluster, because another one would not recognise a repeated request by its id. If
the program names no cluster, the first answer to hello selects it. With endpoints of two clusters, each run
of a program could then select another one. So the first request waits for the first hello of the other
endpoints, and if two ids differ, the client sends no request at all.
"""

import logging
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from .core import Node

WAIT = 0.25  # Seconds for which an endpoint that hangs can delay the first request.

_log = logging.getLogger("quorder")


class ClusterId:
    """The id of a client's cluster. `expected` is the id that the program has named, or ""."""

    def __init__(self, expected: str) -> None:
        self.value = expected
        self.is_expected = self.is_settled = bool(expected)
        self.source = ""  # The node that has reported `value`.
        self.awaited: list[Node] = []  # The first request waits for these endpoints until `wait_until`.
        self.wait_until = 0.0
        self.conflict = ""  # Names the two clusters of the endpoints.
        self.has_warned = False

    def check(self, node: Node, hello: Any, nodes: Sequence[Node], now: float) -> str:
        """Handles the answer to hello. If the node belongs to another cluster, returns a message."""
        reported = hello["cluster_id"]
        if not self.is_expected and not self.source:
            self.value, self.source, self.wait_until = reported, node.address, now + WAIT
            self.awaited = [one for one in nodes if one.given and one.address not in hello.get("members", ())]
        if reported == self.value:
            return ""
        message = f"{node.address} belongs to cluster '{reported}', not to '{self.value}'."
        if not node.given or self.conflict:
            return message
        if not self.is_settled and not node.failures:
            self.conflict = (f"The endpoints belong to two clusters: {self.source} to '{self.value}', "
                             f"{node.address} to '{reported}'. Correct the list, or set QUORDER_CLUSTER.")
        elif not self.has_warned:
            self.has_warned = True
            _log.warning("%s The client skips it.", message)
        return message

    def settle(self, now: float) -> bool:
        """Returns whether requests may be sent. Once it has returned True, it always does."""
        if not self.is_settled and not self.conflict:
            self.is_settled = now >= self.wait_until or all(one.ready or one.failures for one in self.awaited)
        return self.is_settled

    def rejection(self, candidates: Sequence[Node]) -> str:
        """Returns why a call for one of these nodes must fail at once, or ""."""
        if self.is_expected and candidates and all(one.other_cluster for one in candidates):
            return candidates[0].other_cluster
        return self.conflict
