"""Opens the data of story.py with a later build, compares all recorded answers, and continues to work with
the data. check-data calls check_all()."""

import contextlib

import kit
from level5 import check as level_5

from . import postgres, story

EVENTS = ('SELECT seq, id, machine, version, event, from_state AS "from", to_state AS "to",'
          ' actor, reason, attributes,'
          " levels, (extract(epoch FROM at) * 1000000)::bigint AS at"
          " FROM copy.events WHERE machine !~ 'brief'")


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return crc ^ 0xFFFFFFFF


class Store(level_5.Store):
    NAME, STORY = "level7", story

    def check_consumers(self, part):
        for name in ("mugs", "hook") if self.is_restored else ():
            self.ask({}, "consumer.start", name=f"{part}.{name}")
        self.deliver(part, "mugs")

    def check_owners(self, part):
        """Checks that the stored owners decide new commands, and that the definitions compile as before."""
        deliver = {"id": f"{part} open", "event": "deliver"}
        self.refused(103, {"needs": "role"}, "order.transition", f"{part}.driver", actor="max", **deliver)
        self.refused(200, {}, "order.transition", f"{part}.driver", actor="max", as_owner=True, **deliver)
        self.ask({"to": "DELIVERED"}, "order.transition", f"{part}.driver", actor="ben",
                 as_owner=True, **deliver)
        for name in "sale", "machine":
            self.ask({"changed": False}, "machine.put", source=story.source_of(name, part))

    def check_stock(self, part):
        """Checks that new changes continue each stored history, also after an erasure has merged
        the journal."""
        def book(wanted, name, **attributes):
            self.ask(wanted, "order.create", id=f"{part} {name}", machine=f"{part}.stock",
                     attributes=attributes)

        book({"error": 208, "details": {"available": 5}}, "loss", lost={"mug": 6})
        book({"to": "BOOKED"}, "loss", lost={"mug": 1, "tea": 1})
        book({"to": "BOOKED"}, "recount", counted={"fig": 3, "old": 0})
        self.ask({"forgotten": 1}, "order.forget", id=f"{part} lapsed", reason="asked")
        self.ask({"refusals": []}, "order.refusals", id=f"{part} lapsed")
        # The capacity and its change in each new row.
        added = {"mug": [(4, -1), (5, -2)], "tea": [(29, -1)], "fig": [(3, 3)],
                 "nut": [(5, -1)], "old": [(0, -4)]}
        for by, method, params, stored in self.expected["answers"]:
            if (by, method, params.get("kind")) == ("admin", "resource.history", f"{part}.stock"):
                new = [{"capacity": now, "capacity_change": change}
                       for now, change in added.get(params["name"], [])]
                old = [dict(row, actor=None) if (row["id"], row["event"]) == (f"{part} lapsed", "create")
                       else row
                       for row in stored["changes"]]
                self.ask({"changes": new + old, "complete": stored["complete"]}, method, **params)

    def check_digests(self, backup):
        """Checks that a restore still reads the digests: it must fail if the last one is wrong."""
        path, = backup.glob("*.digests")
        data = path.read_bytes()
        record = data[-story.DIGEST.size:][:16] + bytes(range(16))
        path.write_bytes(data[:-story.DIGEST.size] + record + crc32c(record).to_bytes(4, "little"))
        with contextlib.suppress(kit.Failed):
            kit.Guarded(self.build, backup.with_name("wrong"), [story.RESTORED]).init(
                "restore", "--from", backup)
            self.faults.append("a restore has accepted a wrong digest")

    def check_copy(self, database):
        """Checks that the relay continues the copy in `database`, and that a new copy has the same form."""
        admin, columns = self.callers["admin"], database.columns()
        sale = """SELECT * FROM {}."a.sale_view" WHERE id = 'a delivered'"""
        stored = database.rows(sale.format("copy"))
        source = story.source_of("sale", "a").replace("version: 1", "version: 2")
        self.ask({}, "machine.put",
                 source=source.replace("attributes:\n", "attributes:\n  added: {type: integer}\n"))
        self.ask({}, "order.create", id="last", machine="a.sale", attributes={"customer": "eva", "added": 7})
        database.copy(self.nodes, admin, *["--start-over"] * self.is_restored)
        database.copy(self.nodes, admin, name="new")
        machines = ["filler", "a.sale", "a.stock", "b.sale", "b.stock"]
        events = admin.call("feed.read", from_seq=1, limit=1000, machines=machines)["events"]
        names = sorted({event["id"] for event in events})
        self.compare("the feed, compared with the copy", [{"levels": None, **event} for event in events],
                     database.rows(f"{EVENTS} ORDER BY seq"))
        self.compare("the orders, compared with the copy", [self.order(name) for name in names],
                     database.rows("SELECT id, machine, machine_version, state, final, version, attributes "
                                   "FROM copy.orders WHERE machine !~ 'brief' ORDER BY id"))
        self.compare("a removed order in the copy", database.rows('SELECT id FROM copy."b.brief_view"'),
                     [] if self.is_restored else [{"id": "b removed"}])
        self.compare("a new column", database.rows('SELECT sum(added) FROM copy."a.sale_view"'), [{"sum": 7}])
        for schema in "copy", "new":
            now = database.columns(schema)
            self.compare(f"the columns in {schema}", {
                name: [one for one in now.get(name, []) if one in columns[name]] for name in columns},
                columns)
            self.compare(f"a row of a view in {schema}", database.rows(sale.format(schema)), stored)
        database.run("SELECT 'copy.own_index'::regclass FROM own_view")

    def check_work(self, parts):
        directory = self.nodes.directory.with_name("backup") if self.is_restored else self.nodes.directory
        for step in self.check_repeats, self.check_consumers:
            for part in parts:
                step(part)
        for _, _, body in self.check_webhooks():
            self.compare("the levels in a webhook", b'"capacity_change"' in body, True)
        for step in self.check_owners, self.check_stock:
            for part in parts:
                step(part)
        if self.is_restored:
            self.check_digests(directory / "followed")
        if postgres.INITDB is None or not self.build.relay.exists():
            kit.skip("the copy in PostgreSQL", "it needs quorder-relay and PostgreSQL's `initdb`")
            return
        with postgres.server() as database:
            database.run((directory / "copy.sql").read_text())
            self.check_copy(database)


def check_all(*arguments):
    level_5.check_all(*arguments, Store, level_5.RUNS[:3])
