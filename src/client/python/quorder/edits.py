"""Decides whether another client's event has edited the order of a running job."""

from typing import Any, Mapping


def is_edit(event: Mapping[str, Any], values: Mapping[str, Any]) -> bool:
    """`values` are the attributes before the event, where None means absent. A migration is an edit only if
    it replaces or drops one. Its event shows a rename as a removal, and the same value under a new name."""
    changes = event["attributes"]
    if not event.get("migration"):
        return bool(changes)
    added = [value for name, value in changes.items() if values.get(name) is None]
    for name, value in changes.items():
        if (old := values.get(name)) is not None:
            if value is not None or old not in added:
                return True
            added.remove(old)
    return False
