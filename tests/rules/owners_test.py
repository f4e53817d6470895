#!/usr/bin/env -S sh -c 'exec "${0%/*}/../support/python" "$0" "$@"'
"""
Goal: an owner's role counts only for that owner's orders, at the moment of each command.
Method: random versions with random `owners` and `roles`, and log entries with several commands of clients
with random roles. A plain model, written from docs/build/owners.md, predicts each result.
"""

import argparse
import collections
import copy
import json
import random

from stage import Stage

ROLES = ("customer", "driver", "guest", "staff")
ORDERS = ("a", "b")
PEOPLE = ("a", "A", "c")  # `a` is also the id of an order.
NAMES = ("customer_id", "driver_id")


def some(rng, items):
    return [item for item in items if rng.random() < 0.6]


def random_version(rng, version):
    def entry(**words):
        return {**words, **({"roles": some(rng, ROLES)} if rng.random() < 0.8 else {})}

    owners = {role: {"is": rng.choice([*NAMES, "id"])} for role in some(rng, ROLES[:3])}
    attributes = {name: {"type": "string", "indexed": True if owners else "loose"} for name in NAMES}
    stay = {"from": "OPEN"}
    return {"machine": "trip", "version": version, "initial": "OPEN", "owners": owners,
            "attributes": {**attributes, "amount": {"type": "integer"}},
            "states": {"OPEN": {}, "OVER": {"final": True}},
            "events": {"create": [entry()], "end": [{**stay, "to": "OVER"}],
                       "assign": [entry(**stay, accepts=list(NAMES))],
                       "pay": [entry(**stay, requires=["amount"], when="amount < 10"),
                               entry(**stay, requires=["amount"])]}}


def random_operation(rng, orders):
    operation = {"id": rng.choice(ORDERS), "actor": rng.choice(PEOPLE)}
    people = {name: rng.choice([*PEOPLE, None]) for name in some(rng, NAMES)}
    if operation["id"] not in orders and rng.random() < 0.7:
        return {**operation, "machine": "trip", "attributes": people}
    if rng.random() < 0.5:
        return {**operation, "event": "assign", "attributes": people}
    return {**operation, "event": "pay", "attributes": {"amount": rng.choice([5, 50])}}


def random_command(rng, orders):
    operations = [random_operation(rng, orders) for _ in range(rng.choice([1, 1, 2]))]
    may_mark = len(operations) == 1 and "event" in operations[0]
    return {"operations": operations, "roles": some(rng, ROLES), "as_owner": may_mark and rng.random() < 0.5}


def decide(latest, orders, command, operation):
    """Applies the operation to `orders`, or returns the code of its refusal."""
    sent, creates = operation["attributes"], "machine" in operation
    if creates == (operation["id"] in orders):
        return "already_exists" if creates else "not_found"
    version, before = orders.get(operation["id"], (latest, sent))
    values, owners = {**before, "id": operation["id"]}, latest["owners"]
    roles = {role for role in command["roles"]
             if (values.get(owners[role]["is"]) == operation["actor"] if role in owners
                 else not command["as_owner"])}
    if command["as_owner"] and not roles:
        return "not_found"
    entry = version["events"][operation.get("event", "create")][sent.get("amount", 0) >= 10]
    if not (roles & set(entry["roles"]) if "roles" in entry else not command["as_owner"]):
        return "forbidden"
    orders[operation["id"]] = version, {**before, **sent}
    return None


def execute(latest, orders, command):
    """Returns the code of the refusal or None, and the orders afterwards."""
    after = copy.copy(orders)
    for operation in command["operations"]:
        if code := decide(latest, after, command, operation):
            return code, orders
    return None, after


def play(stage, rng, seen):
    lines, expected, orders = [{"do": "begin"}], [{}], {}
    for version in range(1, 5):
        latest = random_version(rng, version)
        lines.append({"do": "machine", "source": json.dumps(latest)})
        expected.append({})
        for _ in range(10):
            lines.append({"do": "entry", "commands": [random_command(rng, orders) for _ in range(5)]})
            expected.append([])
            at_start = orders
            for command in lines[-1]["commands"]:
                code, orders = execute(latest, orders, command)
                expected[-1].append(code)
                seen[command["as_owner"], code] += 1
                if code in ("forbidden", "not_found") and not execute(latest, at_start, command)[0]:
                    seen[command["as_owner"], "replaced in the same entry"] += 1
    for place, (wanted, answer) in enumerate(zip(expected, stage.ask(lines), strict=True)):
        assert answer["result"] == wanted, f"{lines[:place + 1]}: expected {wanted}, got {answer['result']}"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--stage", required=True)
    parser.add_argument("--seed", type=int, default=random.randrange(10**9))
    parser.add_argument("--scenes", type=int, default=40)
    options = parser.parse_args()
    print(f"seed {options.seed}")
    stage, rng, seen = Stage(options.stage), random.Random(options.seed), collections.Counter()
    for _ in range(options.scenes):
        play(stage, rng, seen)
    print(stage.close(), dict(seen))
    for case in None, "forbidden", "not_found", "replaced in the same entry":
        assert seen[False, case] and seen[True, case], f"no command had the result {case}"


if __name__ == "__main__":
    main()
