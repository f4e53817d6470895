"""Formats the answers of a real node as examples for the manual."""

import json
import re
from dataclasses import dataclass
from typing import Any

from description import Description

WIDTH = 100
BINARY_SHOWN = 12  # Bytes.

# The values of these keys depend on the host or the release, or are random. Times vary too.
VARYING = {"epoch", "address", "leader", "members", "cluster_id", "server", "birth", "proof", "digest",
           "store", "uptime_s", "time_ahead_ms", "term", "lease", "cursor", "index", "files", "size", "bytes",
           "connections", "lineage", "previous"}


@dataclass
class Answer:
    method: str
    params: dict[str, Any]
    result: Any = None
    error: str | None = None  # The code of the error.
    is_example: bool = False
    details: Any = None  # The details of the error.


def as_json(value: Any, indent: str = "", used: int = 0) -> str:
    """Writes JSON in lines of up to WIDTH characters. `used` characters precede it on its first line."""
    line = json.dumps(value, ensure_ascii=False)
    if used + len(line) < WIDTH or not isinstance(value, (dict, list)):
        return line
    inner = indent + "  "
    heads = [f'"{key}": ' for key in value] if isinstance(value, dict) else [""] * len(value)
    lines = [""]
    for head, item in zip(heads, value.values() if isinstance(value, dict) else value):
        text = head + as_json(item, inner, len(inner + head)) + ","
        if lines[-1] and ("\n" in text + lines[-1] or len(inner + lines[-1] + text) >= WIDTH):
            lines.append("")
        lines[-1] += f" {text}" if lines[-1] else text
    return f"{line[0]}\n{inner}" + f"\n{inner}".join(lines).rstrip(",") + f"\n{indent}{line[-1]}"


def shape(value: Any, times: set[str]) -> Any:
    """Returns the part of a value that is the same in every run."""
    if isinstance(value, dict):
        varying = VARYING | times | ({"name"} if "bytes" in value else set())  # A file in a backup.
        return {key: one is None if key in varying else shape(one, times) for key, one in value.items()}
    return [shape(one, times) for one in value] if isinstance(value, list) else value


def example(description: Description, answer: Answer, present: str) -> str:
    """Returns the example of a method. Keeps the `present` one if the node could have given it, so that the
    pages do not change with each run."""
    binary = [key for key, one in answer.result.items() if isinstance(one, bytes)]
    result = {**answer.result, **{key: answer.result[key][:BINARY_SHOWN].hex() + "…" for key in binary}}
    old = [json.loads(one) for one in re.findall(r"^```json\n(.*?)^```$", present, re.M | re.S)]
    params = answer.params
    times = {key.name for record in description.records.values() for key in record.keys
             if "time" in key.type.names()}
    if shape(old, times) == shape([params, result], times):
        if not description.check(answer.method, {**old[1], **dict.fromkeys(binary, b"")}):
            params, result = old
    return f"Example:\n\n```json\n{as_json(params)}\n```\n\nreturns\n\n```json\n{as_json(result)}\n```\n"
