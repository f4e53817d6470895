"""Generates the methods, results and exceptions of the client for Java.

The layout is that of google-java-format, which the client's linter demands.
"""

import pathlib
import re
from dataclasses import dataclass
from typing import Any

import blocks
from description import NIL, ROOT, Description, Error, Key, Type
from text import camel_case, doc_comment, pascal_case, with_nil_as, wrapped

JAVA = ROOT / "src" / "client" / "java" / "src" / "main" / "java" / "io" / "quorder"
WIDTH = 100

# Each record has the keys of these types. Other types become records inside the one that uses them.
RECORDS = {
    "Capacity": ["Capacity"], "ConsumerInfo": ["Consumer"], "Counts": ["Counts"], "Deadline": ["deadline"],
    "Erasure": ["Forgot"], "Event": ["Event"], "FailedEvent": ["ParkedEvent"],
    "Machine": ["Machine", "MachinePut"], "Order": ["Order"], "OrderSnapshot": ["included"],
    "Receipt": ["Receipt"], "Refusal": ["Refusal"], "Resource": ["Resource"], "Retention": ["KeepStatus"],
    "ResourceChange": ["ResourceChange"], "Status": ["Status"]}

# The first components of each record. In a record with `fields`, which is the whole response, other keys are
# methods. Otherwise they are further components.
COMPONENTS = {
    "Capacity": "capacity held",
    "Cause": "id seq",
    "Change": "action id address client",
    "ConsumerInfo": "name lease_ms stopped blocked lag oldest_at parked dead fields",
    "Counts": "states total complete",
    "Deadline": "at event",
    "Digest": "index value",
    "Erasure": "forgotten waiting erased personal waiting_orders dry_run selected spellings",
    "Event": "seq epoch id machine machine_version shard version event from to at actor reason request_id "
             "trace attributes attempt order fields",
    "FailedEvent": "seq id attempts error retry_at",
    "Hazard": "kind orders examples reasons consent",
    "Lease": "shard lease actor until",
    "Level": "capacity held capacity_change held_change",
    "Machine": "machine version checksum source changed warnings events",
    "NotDone": "order event code",
    "Order": "id machine machine_version state version attributes created_at updated_at entered_at seq final "
             "allowed deadline hazards attempt",
    "OrderSnapshot": "state version attributes",
    "Receipt": "id machine machine_version event from to version seq at epoch replayed chosen hazards",
    "Refusal": "at id event code details actor request_id",
    "Resource": "name capacity held available held_by",
    "ResourceChange": "seq at id machine event actor reason capacity held capacity_change held_change",
    "Retention": "machines holds",
    "Status": "cluster_id node_id leader term epoch level members fields"}

RENAMED = {"final": "isFinal", "retry_ms": "retries", "uptime_s": "uptimeSeconds"}
EXCEPTIONS = {"protocol": "InvalidAnswer", "timeout": "TimedOut"}
OMITTED = {"cursor", "applied_seq"}  # These describe the call, not the record.
# Types that are lists of maps.
AS_MAPS = {"hold", "kept", "member", "selected", "tool", "waiting", "warning"}

# A Java type, and the expression that reads the key `%s` from the Fields `from`.
Reading = tuple[str, str]
SPECIAL: dict[str, Reading] = {
    "ConsumerInfo.concurrency": ("int", "(int) Math.max(1, from.integer(%s))"),
    "Event.levels": ("Map<String, Map<String, Level>>", "from.objectsByKind(%s, Level::of)")}
BASIC: dict[str, Reading] = {
    "string": ("String", "from.string(%s)"), "int": ("long", "from.integer(%s)"),
    "bool": ("boolean", "from.bool(%s)"), "time": ("Instant", "from.time(%s)"),
    "bin": ("byte[]", "(byte[]) from.get(%s)"),
    "choice": ("Object", "from.get(%s)"), "duration": ("Duration", "from.duration(%s)"),
    "attributes": ("Map<String, Object>", "from.map(%s)"), "map": ("Map<String, Object>", "from.map(%s)")}
LISTS = {"string": "from.strings(%s)", "map": "from.maps(%s)", "duration": "from.durations(%s)",
         "integer": "from.integers(%s)", "time": "from.times(%s)"}
BOXED = {"long": "Long", "boolean": "Boolean"}
EMPTY = {"long": "0", "boolean": "false", "List": "List.of()", "Map": "Map.of()"}
IMPORTS = ("java.time.Duration", "java.time.Instant", "java.util.List", "java.util.Map")


@dataclass(frozen=True)
class Member:
    name: str
    type: str
    read: str
    about: str


FIELDS = Member("fields", "Map<String, Object>", "from.values()", "All keys, as the node sent them.")


def class_of(name: str) -> str:
    """Returns the name of the record for a type of the description."""
    return next((java for java, types in RECORDS.items() if name in types), pascal_case(name))


def reading(kind: Type, is_duration: bool) -> Reading:
    """Raises KeyError if Fields cannot read the type."""
    if kind.form == "name":
        name = "duration" if is_duration else "map" if kind.name in AS_MAPS else kind.name
        return BASIC.get(name) or (class_of(name), f"from.object(%s, {class_of(name)}::of)")
    inner, read = reading(kind.parts[0], is_duration)
    boxed = BOXED.get(inner, inner)
    if kind.form == "any" and kind.parts[1] == NIL:
        return boxed, f"from.isNil(%s) ? null : {read}" if inner.split("<")[0] in EMPTY else read
    if kind.form == "map" and set(kind.names()) <= {"int", "string", "bool"} and not is_duration:
        return f"Map<String, {boxed}>", "from.mapOf(%s)"
    if kind.form == "list" and read.startswith("from.object("):
        return f"List<{inner}>", read.replace("object", "objects", 1)
    if kind.form == "list":
        return f"List<{boxed}>", LISTS[read.removeprefix("from.").removesuffix("(%s)")]
    raise KeyError(kind)


def member(description: Description, record: str, key: Key) -> Member:
    java, read = SPECIAL.get(f"{record}.{key.name}") or reading(key.type, key.name.endswith("_ms"))
    absent = "null" if NIL in key.type.parts else EMPTY.get(java.split("<")[0], "null")
    about = with_nil_as("null", key.about)
    if java == "Duration":
        absent = "Duration.ZERO"
    for name in sorted(AS_MAPS.intersection(key.type.names())):
        about += " Keys: " + ", ".join(f"`{one.name}`" for one in description.records[name].keys) + "."
    if key.optional and absent in ("null", "0"):
        about += f" If it is missing: {absent}."
    return Member(RENAMED.get(key.name) or camel_case(key.name.removesuffix("_ms")), java,
                  read.replace("%s", f'"{key.name}"'), about)


def javadoc(indent: str, summary: str, tags: list[str]) -> str:
    def escaped(text: str) -> str:
        parts = text.replace("*/", "* /").split("`")
        for i, part in enumerate(parts):
            # Javadoc takes an `@` at the start of a line for a tag, even inside {@code}.
            plain = part.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;").replace("@", "&#64;")
            parts[i] = plain if i % 2 == 0 else f'"{part}"' if "@" in part else f"{{@code {part}}}"
        return "".join(parts)

    if not tags:
        return doc_comment(escaped(summary), indent, WIDTH)
    star = f"{indent} * "
    params = "".join(wrapped(f"@param {escaped(tag)}", star, star + "    ", WIDTH) for tag in tags)
    return f"{indent}/**\n{wrapped(escaped(summary), star, star, WIDTH)}{indent} *\n{params}{indent} */\n"


def listed(indent: str, head: str, items: list[str], tail: str) -> str:
    """Puts the items after the head if they fit, else all on the next line, else each on its own."""
    further, joined = indent + "    ", ", ".join(items) + tail
    if len(indent + head + joined) <= WIDTH:
        return f"{indent}{head}{joined}\n"
    if len(further + joined) > WIDTH:
        joined = f",\n{further}".join(items) + tail
    return f"{indent}{head}\n{further}{joined}\n"


def declared(members: list[Member]) -> list[str]:
    return [f"{one.type} {one.name}" for one in members]


def accessor(indent: str, one: Member) -> str:
    return (javadoc(indent, one.about, []) + f"{indent}public {one.type} {one.name}() {{\n"
            f"{indent}  Fields from = new Fields(fields);\n{indent}  return {one.read};\n{indent}}}\n")


def java_record(description: Description, name: str, types: list[str], indent: str = "") -> str:
    record = description.merged(types)
    keys = {key.name: key for key in record.keys if key.name not in OMITTED}
    members = {key.name: member(description, name, key) for key in keys.values()}
    components = [FIELDS if key == "fields" else members.pop(key) for key in COMPONENTS.get(name, "").split()]
    methods = list(members.values()) if FIELDS in components else []
    components += [one for one in members.values() if one not in methods]

    inner = indent + "  "
    parts = [f"{inner}static {name} of(Fields from) {{\n"
             + listed(inner + "  ", f"return new {name}(", [one.read for one in components], ");")
             + f"{inner}}}\n", *(accessor(inner, one) for one in methods)]
    used = dict.fromkeys(one for key in keys.values() for one in key.type.names())
    parts += [java_record(description, class_of(one), [one], inner) for one in used
              if one in description.records and one not in AS_MAPS and class_of(one) not in RECORDS]
    return (javadoc(indent, record.about, [f"{one.name} {one.about}" for one in components])
            + listed(indent, f"public record {name}(", declared(components), ") {")
            + "\n".join(parts) + f"{indent}}}\n")


def java_exception(description: Description, name: str, error: Error) -> str:
    base = "RefusedException" if error.is_refusal else "FailedException"
    accessors = "".join(f"\n{javadoc('  ', one.about, [])}  public {one.type} {one.name}() {{\n"
                        f"    return {one.read.replace('from.', 'fields().')};\n  }}\n"
                        for one in (member(description, name, key) for key in error.keys))
    return (javadoc("", error.about, []) + f"public final class {name} extends {base} {{\n"
            "  private static final long serialVersionUID = 1L;\n\n"
            f"  {name}(Fault fault) {{\n    super(fault);\n  }}\n{accessors}}}\n")


def java_file(record: str) -> str:
    code = re.sub(r"(?s)/\*\*.*?\*/", "", record)
    imports = "".join(f"import {one};\n" for one in IMPORTS if re.search(rf"\b{one.split('.')[-1]}\b", code))
    return ("// Code generated by tools/generator/update. DO NOT EDIT.\n\npackage io.quorder;\n\n"
            + (imports and imports + "\n") + record)


def files(description: Description, tables: dict[str, Any]) -> dict[pathlib.Path, str]:
    rows = "".join(f'    add("{one["name"]}", Kind.{one["kind"].upper()}, Repeat.{one["repeat"].upper()});\n'
                   for one in tables["methods"])
    errors = {EXCEPTIONS.get(code, pascal_case(code)) + "Exception": one
              for code, one in description.errors.items() if code != "unknown_outcome"}
    cases = "".join(f'      case "{one.name}" -> new {name}(this);\n' for name, one in errors.items())
    classes = {name: java_record(description, name, types) for name, types in RECORDS.items()}
    classes |= {name: java_exception(description, name, one) for name, one in errors.items()}
    return (blocks.replaced(JAVA / "Method.java", methods=rows)
            | blocks.replaced(JAVA / "Fault.java", errors=cases)
            | {JAVA / f"{name}.java": java_file(text) for name, text in classes.items()})
