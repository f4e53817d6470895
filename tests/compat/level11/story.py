"""Writes the data of level 11 into a three-node cluster with access control. make-data calls make().

As in level5/story.py, part `a` is in the files of the store, and part `b` only in the log when the nodes are
killed. Two further archives each have one node with unfinished background work.
"""

import contextlib
import time

import kit
from kit import Failed
from level5 import story as level_5
from level5.story import PARTS, PAST, drain, flush
from level8 import story as level_8
from level10.story import ctl

HERE = kit.HERE / "level11"
PORTS = range(12790, 12796)
*MEMBERS, RESTORED, GATE, RECEIVER = (f"127.0.0.1:{port}" for port in PORTS)
DAY = 86400 * 10**6
# The times of the imports, in days after PAST. They are unsorted, and some share a day.
IMPORT_DAYS = {"bill": (3, 0, 1.5, 40, 1, 2), "notice": (1.25, 41, 0.5, 3)}
PERIODS = (0, 1), (1, 2), (1.25, 3), (3, 41), (5, 30), (None, 2), (2, None)
# The files of `order send`, by the name of their order. The first row of `late` sets an immutable attribute.
PAYMENTS = {"plain": ["id,Transaction,cents,Status", "000417,5,paid", "t-2,5,paid", "t-3,7,paid"],
            "late": ["id,Transaction,cents,currency,Status", "t-1,5,EUR,paid", "t-2,7,,paid"],
            "imported": ["id,Transaction,cents,entered_at,Status", "t-1,5,2026-03-01T10:00:00Z,paid"]}
ERASED, KEPT = "qzx7vkw9@erased.example", "jhy4bnm2@kept.example"
STEP_ROWS, TAGS_MAX = 50000, 64  # The limits of one step of an index build, and of an indexed list.
TAGGED = """
machine: tagged
version: 1
initial: OPEN
attributes: {tags: {type: list}}
states: {OPEN: {}, DONE: {final: true}}
events: {close: {from: OPEN, to: DONE}}
"""


def source_of(name, part):
    return (HERE / f"{name}.yaml").read_text().replace("kit.", f"{part}.")


def time_of(day):
    return PAST + int(day * DAY)


def period_lists(machine):
    """Yields the parameters of order.list for each period. The start of a period is inclusive."""
    for first, end in PERIODS:
        bounds = {} if first is None else {"entered_after": time_of(first) - 1}
        bounds |= {} if end is None else {"entered_before": time_of(end)}
        for more in {}, {"descending": True}, {"state": "OPEN"}:
            yield {"machine": machine, "limit": 1000, **bounds, **more}


def send_payments(nodes, part, name, *new_rows, options=()):
    header, *rows = PAYMENTS[name]
    path = nodes.directory.with_name("payments.csv")
    path.write_text(header + "\n" + "".join(f"{part} {name},{row}\n" for row in (*rows, *new_rows)))
    return ctl(nodes, "order", "send", path, "--event", "pay", "--request-id-column", "Transaction",
               "--map", "Status=", *options)


class Story(level_8.Story):
    """Writes one part, and records the questions and requests that check.py repeats."""

    def __init__(self, nodes, callers, part):
        super().__init__(callers, part)
        self.nodes, self.bill, self.notice = nodes, f"{part}.bill", f"{part}.notice"

    def prepare(self):
        self.admin.call("access.set", enabled=True)
        for name in "notice", "bill@1":
            self.admin.call("machine.put", source=source_of(name, self.part))

    def imports(self):
        """Mixes dated imports of two machines with undated orders and a backdated event."""
        for n in range(max(map(len, IMPORT_DAYS.values()))):
            for kind, days in IMPORT_DAYS.items():
                machine = f"{self.part}.{kind}"
                if n < len(days):
                    self.create(f"old {kind} {n}", machine, state="SENT" if n == 2 else "OPEN",
                                created_at=PAST, since=time_of(days[n]))
                if n == 1:
                    self.create(f"new {kind}", machine)
        self.send("old bill 1", "send", since=time_of(2.5))
        self.send("old bill 4", "close")

    def payments(self):
        self.create("plain", self.bill, attributes={"currency": "EUR"})
        self.admin.call("order.transition", id=f"{self.part} plain", event="pay", request_id="t-2",
                        attributes={"cents": 5})  # A webhook has booked this row.
        self.create("late", self.bill)
        self.create("imported", self.bill, state="OPEN")
        for name in PAYMENTS:
            send_payments(self.nodes, self.part, name, options=["--assume-new"] if name == "imported" else [])

    def consumers(self):
        """Skips a dead letter and an undelivered event with a reset, and updates a webhook."""
        skipping, hook = f"{self.part}.skipping", f"{self.part}.hook"
        ctl(self.nodes, "consumer", "put", skipping, "--machine", self.notice)
        ctl(self.nodes, "consumer", "put", hook, "--machine", self.notice, "--event", "send", "--url",
            f"http://{RECEIVER}/{self.part}", "--header", "X-Old: 1")
        ctl(self.nodes, "consumer", "update", hook, "--header", "X-New: 2")
        self.create("dead", self.notice)
        drain(self.admin, skipping, lambda event: {"final": True})
        self.create("skipped", self.notice)
        first = self.create("delivered", self.notice)["seq"]
        self.admin.call("consumer.reset", name=skipping, from_seq=first)
        last = self.send("dead", "send")["seq"]
        self.owed = {"skipping": [first, last], "hook": [last]}

    def batch(self):
        self.ids += [f"{self.part} batch {n}" for n in range(3)]
        self.admin.call("order.batch", atomic=True, request_id="all", operations=[
            {"op": "create", "id": name, "machine": self.bill} for name in self.ids[-3:]])

    def migrations(self):
        """Migrates with `rules`, which does not accept the end of an order."""
        for twin in "", " twin":
            self.create(f"open{twin}", self.bill, attributes={"shop": "north"})
            self.create(f"sent{twin}", self.bill, state="SENT")
        self.admin.call("machine.put", source=source_of("bill@2", self.part))
        self.expect({"migrated": 1}, "order.migrate", machine=self.bill, machine_version=2, accept=["rules"],
                    ids=[f"{self.part} open", f"{self.part} sent"])

    def write_all(self):
        for step in self.prepare, self.imports, self.payments, self.consumers, self.batch, self.migrations:
            step()

    def questions(self):
        """Returns the reads whose results describe the part, each as (principal, method, params)."""
        asked = [(method, {"id": name}) for name in self.ids for method in ("order.get", "order.history")]
        asked += [("order.list", params) for name in (self.bill, self.notice)
                  for params in period_lists(name)]
        asked += [("consumer.list", {"name": f"{self.part}.{name}"}) for name in self.owed]
        return [("admin", *one) for one in asked]


def tell(nodes, callers, followed):
    """Writes both parts, and a backup without --keep. Returns the stories."""
    first, second = (Story(nodes, callers, part) for part in PARTS)
    first.write_all()
    flush(callers, nodes)
    with level_5.following(nodes, callers["admin"], followed):
        second.write_all()
    return first, second


def check_files(directory):
    """Fails unless part `a` is in the store of a killed node, and `b` is not."""
    in_store = [any(name.endswith(".sst") for name in kit.files_with(directory, f"{part}.notice"))
                for part in PARTS]
    if in_store != [True, False]:
        raise Failed(f"the parts in the store of {directory.name}: {in_store}")


# -- Unfinished background work --------------------------------------------------------------------


@contextlib.contextmanager
def single_node(build, directory, address=RESTORED):
    """Yields a running node with the machines of part `a`, and its callers."""
    node = kit.Guarded(build, directory, [address])
    try:
        node.init()
        node.start(*level_5.FLAGS)
        with kit.Callers(address) as callers:
            level_5.prepare(callers)
            Story(node, callers, "a").prepare()
            yield node, callers
    finally:
        node.end()


def log_of(node):
    return (node.directory / "node-1.log").read_text()


def wait_for_log_event(node, event):
    """Returns as soon as possible, because the node continues its work."""
    deadline = time.monotonic() + kit.HANG
    while f" {event} " not in log_of(node):
        if time.monotonic() > deadline:
            raise Failed(f"the node has not logged {event}")
        kit.pause(0.001)


def interrupt_cleaning(node, callers):
    """Kills the node after it has rewritten its store, while two checkpoints have the erased bytes."""
    admin = callers["admin"]
    for name, mail in ("erased", ERASED), ("kept", KEPT):
        admin.call("order.create", id=name, machine="a.bill", state="DONE", attributes={"mail": mail})
    for _ in range(2):
        flush(callers, node)
    admin.call("order.forget", id="erased", reason="asked")
    admin.send_many([("keep.clean", {})])
    wait_for_log_event(node, "store_cleaned")
    node.kill()
    checkpoints = (node.directories()[0] / "store" / "checkpoints").glob("[0-9]*")
    if sum(bool(kit.files_with(path, ERASED)) for path in checkpoints) != 2:
        raise Failed("the node has replaced a checkpoint before the kill; run this again")


def interrupt_index_build(node, callers):
    """Stops the node after the first step of an index build, which reaches two of the three orders that have
    the tag `north`. Long lists use up that step with few events, which keeps the archive small."""
    admin, north = callers["admin"], {"machine": "tagged", "attributes": {"tags": ["north"]}}
    admin.call("machine.put", source=TAGGED)
    for name in "early", "moved":
        admin.call("order.create", id=name, **north)
    filler = {"op": "create", "machine": "tagged", "attributes": {"tags": [str(n) for n in range(TAGS_MAX)]}}
    admin.call("order.batch", atomic=False, timeout_ms=15000,
               operations=[dict(filler, id=str(n)) for n in range(STEP_ROWS // TAGS_MAX + 1)])
    admin.call("order.create", id="late", **north)
    admin.call("order.transition", id="moved", event="close")
    admin.call("machine.put",
               source=TAGGED.replace("version: 1", "version: 2").replace("list", "list, indexed: true"))
    wait_for_log_event(node, "index_building")
    node.stop()
    if " index_built " in log_of(node):
        raise Failed("the node has finished the index before the stop; run this again")


def make(build, scratch, target, pack):
    """Writes level11-*.tar.xz and level11.json.xz to `target`. `pack(directory, archive)` packs a
    directory."""
    level_5.write_archives(kit.Guarded(build, scratch / "nodes", MEMBERS), target / "level11", pack, tell,
                           check_files)
    for name, interrupt in ("cleaning", interrupt_cleaning), ("indexing", interrupt_index_build):
        with single_node(build, scratch / name) as (node, callers):
            interrupt(node, callers)
        pack(node.directory, target / f"level11-{name}.tar.xz")
