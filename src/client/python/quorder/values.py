"""Converts a program's values to those of the protocol, and rejects values that would lose their meaning."""

import math
from collections.abc import Mapping
from datetime import UTC, date, datetime, timedelta
from enum import Enum
from numbers import Number
from typing import Any

from .errors import BadRequest

Path = tuple[Any, ...]  # The keys and indexes that lead from the parameters to a value.

DEPTH_MAX = 32  # Stops a list or map that contains itself. The nodes have a lower limit.
EPOCH = datetime(1970, 1, 1, tzinfo=UTC)

_REMEDIES: tuple[tuple[Any, str], ...] = (
    (timedelta, "pass an int in the intended unit; rules count in microseconds"),
    (date, "pass a datetime with a time zone, or isoformat()"),
    (Enum, "pass its name or its value"),
    ((set, frozenset), "pass a list, such as sorted(value)"),
    (Number, "pass an int, such as whole cents, or a str"),
    (object, "pass a str, int, float, bool, list or dict"))


def _rejection(path: Path, why: str) -> BadRequest:
    field = "".join(f"[{one}]" if isinstance(one, int) else f".{one}" for one in path)[1:] or "params"
    return BadRequest(f"`{field}` {why}.", {"field": field})


def _string(value: str | bytes | bytearray | memoryview, path: Path) -> str:
    try:
        # Unlike str(), this returns the content of a subclass, such as the value of an enum.
        return (str.encode(value) if isinstance(value, str) else bytes(value)).decode()
    except UnicodeError:
        raise _rejection(path, "is not valid Unicode; encode binary data, for example in Base64") from None


def _key(key: Any, path: Path) -> str:
    if not isinstance(key, (str, bytes)):
        raise _rejection(path, f"has a key of the type {type(key).__name__}; use strings as keys")
    return _string(key, path)


def _number(value: Any, path: Path) -> Any:
    """Converts numbers and times, and rejects all other types."""
    if isinstance(value, int):
        if not -2**63 <= value < 2**64:
            raise _rejection(path, "needs more than 64 bits; pass a str")
        return value
    if isinstance(value, float):
        if not math.isfinite(value):
            raise _rejection(path, f"is {value}; pass a finite number, or None")
        return value
    if isinstance(value, datetime):
        if value.tzinfo is None or value.utcoffset() is None:
            raise _rejection(path, f"is invalid: the time {value} has no time zone; add one, as in "
                                   "datetime.now(timezone.utc)")
        return (value - EPOCH) // timedelta(microseconds=1)
    remedy = next(remedy for kind, remedy in _REMEDIES if isinstance(value, kind))
    raise _rejection(path, f"cannot have the type {type(value).__name__}; {remedy}")


def _map(values: Mapping[Any, Any], path: Path) -> dict[str, Any]:
    """Checks the usual keys and values inline, because a call for each would dominate a large batch."""
    # pylint: disable=unidiomatic-typecheck
    copy = {}
    is_shallow = len(path) < DEPTH_MAX
    for key, one in values.items():
        name = key if type(key) is str and key.isascii() else _key(key, path)
        kind = type(one)
        if kind is str:
            is_valid = one.isascii()
        else:
            is_valid = is_shallow and (-2**63 <= one < 2**64 if kind is int else kind is bool)
        copy[name] = one if is_valid else plain(one, path + (key,))
    return copy


def plain(value: Any, path: Path = ()) -> Any:
    """Returns a copy of `value` that MessagePack can encode. Raises BadRequest with the name of the field."""
    if value.__class__ is dict and len(path) <= DEPTH_MAX:
        return _map(value, path)
    if value is None or (value.__class__ is str and value.isascii()):
        return value
    if isinstance(value, (str, bytes, bytearray, memoryview)):
        return _string(value, path)
    if len(path) > DEPTH_MAX:
        raise _rejection(path[:2], "is nested too deeply, or contains itself")
    if isinstance(value, (list, tuple)):
        return [plain(one, path + (index,)) for index, one in enumerate(value)]
    if isinstance(value, (int, float)) or not isinstance(value, Mapping):
        return _number(value, path)
    return _map(value, path)
