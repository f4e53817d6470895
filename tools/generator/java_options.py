"""Generates the setters of the Java client's options from the parameters of the methods."""

import pathlib
from typing import Any

import blocks
from programs import own_options
from text import camel_case, with_nil_as
from to_java import JAVA, javadoc

# Each class has the methods from which its parameters come, and these parameters. `*` is all optional ones
# except those of every method. The files have further, hand-written setters.
CLASSES = {
    "AmendOptions": ("order.amend",
                     "state attributes machine_version expect_version request_id trace actor accept"),
    "BatchOptions": ("order.batch", "atomic request_id trace"),
    "ConsumerConfig": ("consumer.put", "*"),
    "CountOptions": ("order.count", "match consistency min_seq"),
    "FeedOptions": ("feed.subscribe", "from_seq machines states ids shards skip_imported resources"),
    "ForgetOptions": ("order.forget", "actor spellings dry_run"),
    "HistoryOptions": ("order.history", "from_version descending consistency min_seq"),
    "HoldOptions": ("keep.hold", "seq machine accept"),
    "ListOptions": ("order.list", "state states match entered_after entered_before by at_least below prefix "
                                  "descending consistency min_seq"),
    "ReadOptions": ("order.get", "consistency min_seq as_of"),
    "RefusalOptions": ("order.refusals", "machine id codes consistency min_seq"),
    "ResourceOptions": ("resource.put", "expect_capacity"),
    "TakeOptions": ("order.take", "attributes match limit wait_ms actor"),
    "WriteOptions": ("order.create order.transition",
                     "request_id trace actor reason expect_version expect_state machine_version")}

# The type of a setter's argument `%s`, and the expression that the setter stores.
BY_TYPE = {
    "boolean": ("", "true"), "time": ("Instant", "%s"), "string": ("String", "%s"), "name": ("String", "%s"),
    "integer": ("int", "%s"), "unsigned integer": ("long", "%s"),
    "list of strings": ("String...", "List.of(%s)"), "list of names": ("String...", "List.of(%s)"),
    "list of integers": ("Integer...", "List.of(%s)"), "map of strings": ("Map<String, String>", "%s"),
    "map of attributes": ("Map<String, ?>", "%s"), "map of attributes without nil": ("Map<String, ?>", "%s")}
DURATIONS = {"integer": ("Duration", "%s.toMillis()"),
             "list of integers": ("Duration...", "Stream.of(%s).map(Duration::toMillis).toList()")}
BY_NAME = {"consistency": ("", '"local"'), "skip_dead": ("boolean", "%s"),
           "secret_version": ("long", "%s"), "expect_capacity": ("long", "%s"),
           "at_least": ("long", "%s"), "below": ("long", "%s")}
RENAMED = {"consistency": "local", "id": "order", "retry_ms": "retries", "wait_ms": "maxWait"}

# `%s` is the parameter's sentence in the table of methods.
SENTENCES = {
    "consistency": "Lets any node respond from its own copy, which may be stale.",
    "min_seq": "%s A local read then sees the write whose receipt has this `seq`.",
    "request_id": "%s The default is random, and covers only the retries of this call.",
    "match": "%s They must be indexed or unique.",
    "ConsumerConfig.match": "%s",
    "TakeOptions.match": "%s",
    "ConsumerConfig.from_seq": "%s An existing consumer keeps its position.",
    "ConsumerConfig.url": "%s Gateways deliver them as webhooks.",
    "HoldOptions.seq": "%s Orders that ended after it are kept too.",
    "HoldOptions.machine": "Keeps only the data of this machine.",
    "ListOptions.descending": "Returns the newest first, or with `by` the highest value.",
    "ReadOptions.as_of": "%s Only for a single order.",
    "RefusalOptions.machine": "Only refusals of this machine.",
    "RefusalOptions.id": "Only refusals of this order.",
    "WriteOptions.machine_version": "%s Only for a creation."}


def setter(options: str, param: dict[str, Any]) -> str:
    key = param["name"]
    is_duration = key.endswith("_ms")
    kind, value = BY_NAME.get(key) or (DURATIONS if is_duration else BY_TYPE)[param["type"]]
    sentence = SENTENCES.get(f"{options}.{key}", SENTENCES.get(key, "%s"))
    about = sentence.replace("%s", with_nil_as("null", param["about"]))
    if kind in ("int", "Duration") and param["limits"]:
        about += " From {:,} to {:,}{}.".format(*param["limits"], " ms" * is_duration)
    name = RENAMED.get(key) or camel_case(key.removesuffix("_ms"))
    argument = kind and f"{kind} {name}"
    return (f"\n{javadoc('  ', about, [])}  public {options} {name}({argument}) {{\n"
            f'    return param("{key}", {value.replace("%s", name)});\n  }}\n')


def files(tables: dict[str, Any]) -> dict[pathlib.Path, str]:
    found: dict[pathlib.Path, str] = {}
    for options, (methods, keys) in CLASSES.items():
        params = {param["name"]: param for one in tables["methods"] if one["name"] in methods.split()
                  for param in one["params"]}
        chosen = own_options(tables, methods) if keys == "*" else [params[key] for key in keys.split()]
        setters = "".join(setter(options, param) for param in chosen)
        found |= blocks.replaced(JAVA / f"{options}.java", setters=setters + "\n")
    return found
