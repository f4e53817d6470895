"""Writes the data of level 14 into a three-node cluster with access control. make-data calls make().

As in level5/story.py, part `a` is in the files of the store, and part `b` only in the log when the nodes are
killed.
"""

import kit
from level5 import story as level_5
from level5.story import PARTS, flush
from level11 import story as level_11
from level12 import story as level_12

HERE = kit.HERE / "level14"
PORTS = range(12843, 12849)
*MEMBERS, RESTORED, GATE, RECEIVER = (f"127.0.0.1:{port}" for port in PORTS)
PRICES = {"salmon": 2990, "cheese": 1850, "ham": 2450}  # Cents per kilogram. The goods are in grams.
CITIES = "BER", "NYC"
# Version 2 has the wrong factor, and version 3 corrects it.
MIGRATIONS = {2: "{set: {fee: fee * 10}}", 3: "{replaces: 2, set: {fee: fee * 100}}"}


def source_of(part, version):
    source = (HERE / "delivery.yaml").read_text().replace("kit.", f"{part}.")
    section = f"\nmigrate: {MIGRATIONS[version]}" if version in MIGRATIONS else ""
    return source.replace("version: 1", f"version: {version}{section}")


def migration(part, version, *names):
    return {"machine": f"{part}.delivery", "machine_version": version, "accept": ["rules", "values"],
            "ids": [f"{part} {name}" for name in names]}


class Story(level_11.Story):
    """Writes one part, and records the questions and requests that check.py repeats."""

    def __init__(self, nodes, callers, part):
        super().__init__(nodes, callers, part)
        self.delivery = f"{part}.delivery"

    def prepare(self):
        super().prepare()
        self.admin.call("machine.put", source=source_of(self.part, 1))
        self.admin.call("consumer.put", name=f"{self.part}.hook", machines=[self.delivery], events=["create"],
                        match={"goods": "salmon"}, url=f"http://{RECEIVER}/{self.part}")

    def baskets(self):
        """Adds, keeps and removes names in the index, and logs the refusal of a line without a price."""
        basket = {"city": "BER", "goods": {"salmon": 1, "cheese": 1}}
        # The webhook matches an order at its delivery, when only this one still has salmon.
        self.owed = {"hook": [self.create("kept", self.delivery, attributes=basket)["seq"]]}
        self.create("changed", self.delivery, attributes=basket)
        self.send("kept", "weigh", attributes={"goods": {"salmon": 333, "cheese": 250}, "prices": PRICES})
        self.send("changed", "weigh", attributes={"goods": {"cheese": 110, "ham": 90}, "prices": PRICES})
        self.refused(204, "kept", "weigh", attributes={"goods": {"tea": 1}, "prices": PRICES})

    def calendars(self):
        for city in CITIES:
            self.create(city, self.delivery, attributes={"city": city})
            self.send(city, "plan", attributes={"delivers_at": level_11.time_of(87.25)})

    def corrections(self):
        """Leaves orders before, in and after the wrong version, and one that has had an event in it."""
        for name in "corrected", "skipped", "early", "wrong", "moved on":
            self.create(name, self.delivery, attributes={"city": "BER", "fee": 3})
        self.admin.call("machine.put", source=source_of(self.part, 2))
        self.expect({"migrated": 3}, "order.migrate",
                    **migration(self.part, 2, "corrected", "wrong", "moved on"))
        self.send("moved on", "plan", attributes={"delivers_at": level_5.PAST})
        self.admin.call("machine.put", source=source_of(self.part, 3))
        self.expect({"migrated": 2, "replaced": [f"{self.part} moved on"]}, "order.migrate",
                    **migration(self.part, 3, "corrected", "skipped", "moved on"))

    def write_all(self):
        for step in self.prepare, self.baskets, self.calendars, self.corrections:
            step()

    def questions(self):
        asked = [(method, {"id": name}) for name in self.ids for method in ("order.get", "order.history")]
        asked += [("order.list", {"machine": self.delivery, "match": {"goods": name}}) for name in PRICES]
        asked += [("machine.get", {"machine": self.delivery, "version": version}) for version in (1, 2, 3)]
        asked += [("order.refusals", {"machine": self.delivery}),
                  ("consumer.list", {"name": f"{self.part}.hook"})]
        return [("admin", *one) for one in asked]


def tell(nodes, callers, followed):
    first, second = (Story(nodes, callers, part) for part in PARTS)
    first.write_all()
    flush(callers, nodes)
    with level_12.following(nodes, followed, "--keep", "3000d", "--full-every", "7d"):
        kit.eventually(lambda: list(followed.glob("*.tar")), "a full backup")
        second.write_all()
    return first, second


def make(build, scratch, target, pack):
    """Writes level14-*.tar.xz and level14.json.xz to `target`."""
    level_5.write_archives(kit.Guarded(build, scratch / "nodes", MEMBERS), target / "level14", pack, tell,
                           level_11.check_files)
