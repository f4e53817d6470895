"""Steps that a seed does not choose, because they meet a known fault. --steps runs them anyway."""

OPEN = {}
LAST_RELEASE = {"browse": "a WebSocket ends a gateway with metrics, so customers use server-sent events too"}
