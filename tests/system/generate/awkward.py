"""Definitions whose names and descriptions are awkward in at least one language."""

import json

NAMES = """
class order-no order_no orderNo OrderNo ORDER_NO order.no order:no order_no_2 2fa 2FA x2fa - _ __proto__
__init__ constructor toString valueOf hashCode getClass wait notify clone equals func type range import
default new delete return in is def lambda None True null nil true self this id client ctx c options
optional attributes raw state State order Order unknown Unknown get getOrder get_order parse_order string
String str int float bool list List map Map dict object Object datetime time Instant Optional Promise
Record Date quorder io java value values read reason request_id timeout remove_reason then yield record
var eval ReadByte MarshalJSON machine version VERSION Reader Receipt from all property a A convert
AwkwardMachine create_optional Create mro field next_operation create_op get_op job work_then_next for_owner
go_result
""".split()
TYPES = "string integer number boolean timestamp list map counts amounts".split()
MACHINES = """
Awkward AWKWARD awkward-state awkward_client class 2fa - .. a_test a_linux a_amd64 quorder typing types
ptr string con __init__ parse-awkward new-awkward awkward-job
""".split()
DESCRIPTION = ('*/ /* \\u000a } \\uXYZ """ \'\'\' `` \\\n+build ignore\ngo:build ignore\rtype: ignore\u2028}'
               '\u2029}\x85}\n  - indented\t \n\n@ts-expect-error\n# Größe 😀 \ufeff \u202e %s%n ${x} \\')


def definition(name, attributes, states, events):
    """Returns YAML, of which JSON is a subset."""
    text = json.dumps({"machine": name, "version": 1, "description": "@", "initial": next(iter(states)),
                       "owners": {"guest": {"is": "id", "sees": list(attributes)[:16]}},
                       "attributes": attributes, "states": states, "events": events})
    escaped = "".join(one if one.isascii() and one.isalnum() else f"\\U{ord(one):08x}" for one in DESCRIPTION)
    return text.replace('"@"', f'"{escaped}"')


def chain(name, attributes):
    """Returns a machine with an event for each name, which leads through some states."""
    names = list(attributes)
    states = NAMES[:16] + ["Order", "State", "Unknown", "String", "List", "AwkwardMachine", "None", "a", "A",
                           "Operation", "Operations", "Factory", "Job", "TypedJob", "Error", "Exception",
                           "OwnerOrder"]
    events = {one: {"from": states[0], "requires": [names[i]], "accepts": [names[i - 1]]}
              for i, one in enumerate(NAMES)}
    events["next"] = [{"from": one, "to": to, "requires": names} for one, to in zip(states, states[1:])]
    return definition(name, attributes, {**{one: {} for one in states}, states[1]: {"has": names},
                                         states[-1]: {"final": True}}, events)


def definitions():
    """Returns the sources by the names of their files."""
    short = {"A": {}, "B": {"final": True}}, {"go": {"from": "A", "to": "B"}}
    every_type = {f"{kind}-{i}": {"type": kind, "required": i == 0} for kind in TYPES for i in range(2)}
    every_type = {"list": {"type": "list"}, "dict": {"type": "map"}, **every_type}
    enums = {one: {"type": "enum", "values": NAMES if one == "class" else ["a", "A"]} for one in NAMES}
    return {
        "awkward.yaml": chain("awkward", {one: {"type": "string"} for one in NAMES}),
        "enums.yaml": definition("enums", enums, *short),
        "every-type.yaml": definition("every-type", every_type, short[0],
                                      {"go": {"from": "A", "to": "B", "accepts": list(every_type)}}),
        "wide.yaml": definition("wide", {f"n{i}": {"type": "integer", "required": True} for i in range(128)},
                                *short),
        "closed.yaml": definition("closed", {}, short[0], {"create": {"roles": []},
                                                           "go": {"from": "A", "to": "B", "roles": []}}),
        **{f"name-{i}.yaml": definition(one, {}, *short) for i, one in enumerate(MACHINES)}}
