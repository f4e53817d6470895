"""Opens the data of story.py with a later build, compares all recorded results, and continues to work with
the data. check-data calls check_all()."""

from datetime import datetime

from level5 import check as level_5

from . import story

# The city, then `delivers_at`, `cutoff_at`, `bill_at` and `renews_at`. The first row needs the stored
# holidays, the second a stored change that the zone's last rule does not have, and the third that rule.
PLANS = (("BER", "2024-03-28T08:00+01", "2024-03-27T20:00+01", "2024-04-02T08:00+02", "2024-04-28T08:00+02"),
         ("NYC", "2006-04-02T08:00-04", "2006-04-01T20:00-05", "2006-04-03T08:00-04", "2006-05-02T08:00-04"),
         ("NYC", "2100-03-14T08:00-04", "2100-03-13T20:00-05", "2100-03-15T08:00-04", "2100-04-14T07:00-04"))


class Store(level_5.Store):
    NAME, STORY = "level14", story

    def __init__(self, build, nodes, expected, kind):
        super().__init__(build, nodes, expected, kind)
        # Without zone files, only the stored rules can decide.
        self.zones = nodes.directory.with_name("zones")
        nodes.environment["TZDIR"] = str(self.zones)

    def check(self):
        self.zones.mkdir()
        super().check()

    def send(self, name, event, wanted, **attributes):
        """Sends an event, and compares the attributes that it has set."""
        self.ask({}, "order.transition", id=name, event=event, attributes=attributes)
        found = self.order(name)["attributes"]
        self.compare(f"{name} after {event}", {key: found.get(key) for key in wanted}, wanted)

    def check_baskets(self, part):
        """Checks that each line is rounded, and that a change replaces the release's rows in the index."""
        self.send(f"{part} kept", "weigh", {"lines": {"ham": 123, "salmon": 996}},
                  goods={"salmon": 333, "ham": 50}, prices=story.PRICES)
        for item, names in ("salmon", ["kept"]), ("cheese", ["changed"]), ("ham", ["kept", "changed"]):
            found = self.ask({"complete": True}, "order.list", machine=f"{part}.delivery",
                             match={"goods": item})
            self.compare(f"the orders with {item}", sorted(order["id"] for order in found["orders"]),
                         sorted(f"{part} {name}" for name in names))

    def check_calendars(self, part):
        for city, *texts in PLANS:
            time, *results = (int(datetime.fromisoformat(text).timestamp()) * 10**6 for text in texts)
            self.send(f"{part} {city}", "plan", dict(zip(("cutoff_at", "bill_at", "renews_at"), results)),
                      delivers_at=time)
        source = story.source_of(part, 3)
        self.ask({"changed": False}, "machine.put", source=source)
        # This shows that the nodes have no zone files.
        self.ask({"error": 209}, "machine.put", source=source.replace(f"{part}.", "new."))

    def check_corrections(self, part):
        """Checks that `replaces` finds the old value in the release's history, and corrects an order once."""
        names = "corrected", "skipped", "early", "wrong", "moved on"
        self.ask({"migrated": 2, "replaced": [f"{part} moved on"]}, "order.migrate",
                 **story.migration(part, 3, *names))
        fees = [self.order(f"{part} {name}")["attributes"]["fee"] for name in names]
        self.compare(f"the fees of {part}", fees, [300, 300, 300, 300, 30])

    def check_work(self, parts):
        for part in parts if self.is_restored else ():
            self.ask({}, "consumer.start", name=f"{part}.hook")
        self.check_webhooks()
        for step in self.check_repeats, self.check_baskets, self.check_calendars, self.check_corrections:
            for part in parts:
                step(part)


def check_all(*arguments):
    level_5.check_all(*arguments, Store, level_5.RUNS[:3])
