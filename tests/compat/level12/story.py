"""Writes the data of level 12 into a three-node cluster with access control. make-data calls make().

As in level5/story.py, part `a` is in the files of the store, and part `b` only in the log when the nodes are
killed. Timeouts are paused, so that the shop's orders stay live. A further archive has one node with an
unfinished index.
"""

import contextlib
import pathlib
import subprocess
import sys

import kit
from kit import Failed
from level5 import story as level_5
from level5.story import PARTS, flush
from level7 import postgres
from level10.story import copy_off_site, ctl
from level11 import story as level_11

HERE = kit.HERE / "level12"
PORTS = range(12800, 12806)
*MEMBERS, RESTORED, GATE, RECEIVER = (f"127.0.0.1:{port}" for port in PORTS)
KEEP = 3  # The value of --keep that the backup remembers.
JANUARY_31 = level_11.time_of(30)
# A booking's order has up to 256 items and 16 KiB, so each of these files needs two.
BOOKINGS = {"many": [f"item-{n}" for n in range(260)], "long": [f"{n:0100}" for n in range(150)]}
# The files of `order send`, each with its options and lines. PART stands for the name of the part.
FILES = {
    "payments": ("--machine remittance --event create --where Status=Paid --where Status=Refunded "
                 "--map PaymentId=id --map Order=sale --map Amount*money=cents",
                 ["PaymentId,Order,Amount,Currency,Status", "PART.ch_1,PART.B-1,19.99,EUR,Failed",
                  "PART.ch_2,PART.B-1,19.99,EUR,Paid", "PART.ch_3,PART.B-2,4.50,EUR,Refunded"]),
    "refunds": ("--machine remittance --event record_refund --where Status=Succeeded --request-id-column "
                "RefundId --map RefundId=refund_id --map PaymentId=id --map Amount*-money=refund_cents",
                ["RefundId,PaymentId,Amount,Currency,Status", "re_1,PART.ch_2,-5.00,EUR,Failed",
                 "re_2,PART.ch_2,-1.00,EUR,Succeeded", "re_3,PART.ch_3,-4.50,EUR,Succeeded"]),
    # The release has omitted `contract` from both requests, because the order has that immutable value.
    "rents": ("--event pay --request-id-column Transaction",
              ["id,Transaction,cents,contract,deposit", "PART rent,t-1,5,c-1,d-1", "PART rent,t-2,7,c-1,"])}
NAMES = dict.fromkeys(map(str, range(256)), 1)
# The attributes of events that exceed a limit of level 12, each with its error and details. With the last
# one, only the order is too large.
OVERSIZED = (({"goods": dict(NAMES, more=1)}, 204, {"attribute": "goods", "why": "type"}),
             ({"prices": dict(NAMES, more=1)}, 204, {"attribute": "prices", "why": "type"}),
             ({"remark": "x" * 16384}, 100, {"field": "attributes", "limit": 16384}),
             ({"remark": "x" * 9000}, 100, {"field": "attributes", "limit": 16384}))
AMENDMENT = {"id": "a tenant", "reason": "back", "state": "LIVING"}


def put_shop(nodes, *options):
    """Uploads the definitions that the project of the nodes ships."""
    files = sorted(nodes.build.project.glob("cluster/definitions/shop/*.yaml"))
    ctl(nodes, "machine", "put", *files, *options)


def run_shop(nodes, phase, *prefixes):
    """Runs a phase of shop.py, and returns its faults."""
    environment = dict(nodes.environment, QUORDER_TOKEN=kit.token("admin"), PYTHONDONTWRITEBYTECODE="1",
                       PYTHONPATH=str(nodes.build.project / "src/client/python"))
    done = subprocess.run([sys.executable, HERE / "shop.py", nodes.addresses[0], phase, *prefixes],
                          env=environment, capture_output=True, text=True, timeout=kit.HANG, check=False)
    return [] if done.returncode == 0 else [f"the shop: {done.stdout}{done.stderr[-600:]}"]


def send_file(nodes, part, name, *new_lines):
    options, lines = FILES[name]
    path = nodes.directory.with_name(f"{name}.csv")
    path.write_text("".join(f"{line}\n" for line in (*lines, *new_lines)).replace("PART", part))
    return ctl(nodes, "order", "send", path, *options.split())


def book_file(nodes, part, name):
    path = nodes.directory.with_name(f"{name}.csv")
    path.write_text("name,capacity\n" + "".join(f"{item},3\n" for item in BOOKINGS[name]))
    return ctl(nodes, "resource", "put", path, "--kind", f"{part}.stock", "--book", "received",
               "--id", f"{part}.{name}")


@contextlib.contextmanager
def following(nodes, followed, *options):
    """Runs `backup follow` during the `with` block, and then until it has saved all log entries."""
    log = nodes.directory.with_name("follow.log")
    with open(log, "ab") as out, subprocess.Popen(
            [nodes.build.ctl, "-e", nodes.addresses[0], "backup", "follow", followed, *options],
            env=dict(nodes.environment, QUORDER_TOKEN=kit.token("admin")),
            stdout=out, stderr=out) as follower:
        try:
            yield
            with kit.Wire(nodes.addresses[0], caller="admin") as admin:
                end = admin.call("order.transition", id="filler", event="note")["at"]
            kit.eventually(lambda: follower.poll() is not None
                           or level_5.backup_time(nodes.build, followed) >= end, "a backup of all entries")
            if follower.poll() is not None:
                raise Failed(f"backup follow has exited: {log.read_text()[-600:]}")
        finally:
            follower.terminate()


def archive_events(nodes, admin):
    path = nodes.directory / "archive"
    with kit.Relay(nodes, path, "--file-seconds", "1") as relay:
        relay.finish(admin)
    return path


class Story(level_11.Story):
    """Writes one part, and records the questions and requests that check.py repeats."""

    def prepare(self):
        super().prepare()
        self.admin.call("timeouts.pause")
        self.admin.call("access.put", name="admin", roles=["warehouse"])
        stock = (self.nodes.build.project / "cluster/definitions/stock.yaml").read_text()
        self.admin.call("machine.put", source=stock.replace(": stock\n", f": {self.part}.stock\n")
                        .replace("{stock:", f"{{{self.part}.stock:"))
        for name in "rent", "tenant":
            source = (HERE / f"{name}.yaml").read_text()
            self.admin.call("machine.put", source=source.replace("kit.", f"{self.part}."))

    def rents(self):
        """Uses add_months, leaves a webhook with a backlog, and logs the refusals of oversized orders."""
        self.admin.call("consumer.put", name=f"{self.part}.hook", machines=[f"{self.part}.rent"],
                        events=["extend"], url=f"http://{RECEIVER}/{self.part}")
        self.create("rent", f"{self.part}.rent", attributes={"contract": "c-1", "start": JANUARY_31})
        self.owed = {"hook": [self.send("rent", "extend", attributes={"months": months})["seq"]
                              for months in (1, 2, 25, -2)]}
        self.create("large", f"{self.part}.rent",
                    attributes={"note": "x" * 9000, "goods": NAMES, "prices": NAMES})
        for attributes, number, details in OVERSIZED:
            self.expect({"error": number, **details}, "order.transition", id=f"{self.part} large",
                        event="change", attributes=attributes)

    def shop(self):
        put_shop(self.nodes)
        self.admin.call("keep.hold", name=f"{self.part}.notices", machine="notice")
        self.admin.call("resource.put", kind="stock", name="mug", capacity=100)
        if faults := run_shop(self.nodes, "start", self.part):
            raise Failed(*faults)

    def files(self):
        for name in FILES:
            send_file(self.nodes, self.part, name)
        for name in BOOKINGS:
            book_file(self.nodes, self.part, name)
            self.ids.append(f"{self.part}.{name}-2")

    def tenant(self):
        self.create("tenant", f"{self.part}.tenant", attributes={"mail": "eva@example.org"})
        self.send("tenant", "leave", reason="moved")

    def amend_erased(self):
        """Logs an amendment that is refused because the erasure has removed a required value."""
        self.expect({"error": 204, "why": "missing"}, "order.amend", **AMENDMENT)

    def write_all(self):
        for step in self.prepare, self.imports, self.rents, self.shop, self.files, self.tenant:
            step()

    def later_pages(self):
        """Yields the parameters of order.list that continue each kind of list after its first order."""
        period = {"entered_after": level_11.time_of(0.5), "entered_before": level_11.time_of(41)}
        lists = [
            {"machine": self.bill}, {"machine": self.bill, "state": "OPEN"}, {"machine": self.bill, **period},
            {"machine": "purchase", "states": ["PLACED", "PAID"]},
            {"machine": "purchase", "match": {"customer_id": "c-7"}},
            {"machine": "purchase", "match": {"customer_id": "c-7"}, "state": "PAID"}]
        for params in lists:
            for descending in False, True:
                cursor = self.admin.call("order.list", **params, descending=descending, limit=1)["cursor"]
                if cursor is None:
                    raise Failed(f"the list {params} has only one page")
                yield dict(params, descending=descending, cursor=cursor, limit=1000)

    def questions(self):
        asked = [("order.list", params) for params in self.later_pages()]
        asked += [("order.list", {"machine": name}) for name in ("purchase", "remittance", "refund")]
        asked += [("order.refusals", {"machine": f"{self.part}.rent"})]
        return [*super().questions(), *(("admin", *one) for one in asked)]


def tell(nodes, callers, followed):
    """Writes both parts. The relay's archive and copy end with part `a`, at an event that is erased later.
    The backup has a full backup before each part. Its download is next to it."""
    admin = callers["admin"]
    first, second = (Story(nodes, callers, part) for part in PARTS)
    with following(nodes, followed, "--keep", str(KEEP)):
        kit.eventually(lambda: list(followed.glob("*.tar")), "a full backup")
        first.write_all()
        archive_events(nodes, admin)
        with postgres.server() as database:
            database.copy(nodes, admin)
            (nodes.directory / "copy.sql").write_text(database.dump())
        # No erasure may remain uncleaned: a later cleaning would drop the log that the backup needs.
        admin.call("order.forget", id="a tenant", reason="asked")
        ctl(nodes, "keep", "clean")
        flush(callers, nodes)
        ctl(nodes, "backup", "create", followed)
        second.write_all()
        second.amend_erased()
    with kit.scratch() as directory:  # The copy needs another --keep, which must not be remembered.
        source, bucket = pathlib.Path(directory, "followed"), pathlib.Path(directory, "bucket")
        kit.command("cp", "--archive", followed, source)
        copy_off_site(nodes, source, bucket)
        ctl(nodes, "backup", "download", bucket, followed.with_name("download"))
    if not any(followed.with_name("download").rglob("*.omitted")):
        raise Failed("the download has omitted no full backup")
    return first, second


def make(build, scratch, target, pack):
    """Writes level12-*.tar.xz and level12.json.xz to `target`."""
    if postgres.INITDB is None:
        raise Failed("there is no `initdb` of PostgreSQL")
    level_5.write_archives(kit.Guarded(build, scratch / "nodes", MEMBERS), target / "level12", pack, tell,
                           level_11.check_files)
    node = kit.Guarded(build, scratch / "indexing", [RESTORED])
    try:
        node.init()
        node.start(*level_5.FLAGS)
        with kit.Callers(RESTORED) as callers:
            level_5.prepare(callers)
            level_11.interrupt_index_build(node, callers)
    finally:
        node.end()
    pack(node.directory, target / "level12-indexing.tar.xz")
