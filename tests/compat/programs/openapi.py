"""Compares the gateway's OpenAPI document with that of a release."""

import json


def without_prose(value):
    if isinstance(value, list):
        return [without_prose(one) for one in value]
    if not isinstance(value, dict):
        return value
    return {key: without_prose(inner) for key, inner in value.items()
            if key not in ("description", "summary") or not isinstance(inner, str)}


def recorded(document):
    """Returns the paths and components as JSON, with one line for each path and each component."""
    def lines(value, depth):
        if depth == 0:
            return json.dumps(without_prose(value), separators=(",", ":"))
        return "{\n" + ",\n".join(f'"{key}":{lines(inner, depth - 1)}' for key, inner in value.items()) + "\n}"

    return f'{{"paths":{lines(document["paths"], 1)},"components":{lines(document["components"], 2)}}}\n'


def differences(then, now, place, answer=False):
    """Yields differences that break a program: a missing key, a new required one, a narrower range."""
    if isinstance(then, dict):
        if not isinstance(now, dict):
            yield f"{place} is {now}"
            return
        answer = answer or "responses" in place or "schemas/" in place and "Operation" not in place
        for key in then:
            if key not in now:
                yield f"{place} has no {key}"
            else:
                yield from differences(then[key], now[key], f"{place}/{key}", answer)
        if not answer and "properties" in now:
            for key in set(now.get("required", [])) - set(then.get("required", [])):
                yield f"{place} requires {key}"
    elif place.endswith("/parameters"):
        known = {(one["in"], one["name"]): one for one in now}
        for one in then:
            key = one["in"], one["name"]
            if key not in known:
                yield f"{place} has no {key}"
            else:
                yield from differences(one, known.pop(key), f"{place}/{key[1]}")
        yield from (f"{place} requires {one}" for one in known.values() if one["required"])
    elif place.endswith("/required") and isinstance(then, list):
        if answer:
            yield from (f"{place} may lack {key}" for key in then if key not in now)
    elif place.endswith("/enum"):
        if set(then) - set(now):
            yield f"{place} has no {set(then) - set(now)}"
    elif place.endswith("/minimum") or place.endswith("/maximum"):
        if now > then if place.endswith("/minimum") else now < then:
            yield f"{place} is {now}, was {then}"
    elif isinstance(then, list) and isinstance(now, list) and len(then) <= len(now) and (
            then and isinstance(then[0], dict)):
        for number, (old, new) in enumerate(zip(then, now)):
            yield from differences(old, new, f"{place}/{number}", answer)
    elif then != now and not place.endswith(("/openapi", "/version")):
        yield f"{place} is {now}, was {then}"
