"""Rejects result keys that would feed back into a request.

Programs read an object, change a setting, and write the object back. If a new key of the result has the
name of a parameter, these programs begin to send that parameter without any change to their code.
"""

from typing import Any

from description import RESULTS, Description

# For each method that stores an object: the record in which clients read it, and the settings. A setting
# means the same in both directions, also in a copy of the object under another name.
STORED_OBJECTS = {
    "access.put": ("principal", "name may roles machines"),
    "consumer.put": ("Consumer", "name machines states events lease_ms retry_ms max_leases max_failures "
                                 "skip_dead url secret_version enters skip_imported match include "
                                 "concurrency headers workers resources"),
    "keep.hold": ("hold", "name seq machine"),
    "machine.put": ("Machine", "source"),
    "resource.put": ("Resource", "name capacity")}
# These keys are not settings, but they are released and so cannot be renamed.
RELEASED = {"Consumer.from_seq", "principal.tokens"}


def check(description: Description, methods: list[dict[str, Any]]) -> None:
    """Raises ValueError if a stored object has a key that is a parameter, but not a setting."""
    parameters = {one["name"]: {param["name"] for param in one["params"]} for one in methods}
    for method in parameters:
        if method.endswith(".put") and method not in STORED_OBJECTS:
            raise ValueError(f"`{method}` stores an object; add it to STORED_OBJECTS in {__file__}")
    for method, (record, settings) in STORED_OBJECTS.items():
        unsafe = parameters[method] - set(settings.split())
        for key in description.records[record].keys:
            if key.name in unsafe and f"{record}.{key.name}" not in RELEASED:
                raise ValueError(f"{RESULTS}: `{record}.{key.name}` would feed back into `{method}`; rename "
                                 f"the key, or list it in {__file__} if the parameter is a new setting")
