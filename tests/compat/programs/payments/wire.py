"""The protocol for calendar months, `pending_seq` and `skip_ended`.

The node is as secured() in check-programs describes.
"""

import pathlib

from consumers import wire as consumers_wire
from orders.wire import RECEIPT

HERE = pathlib.Path(__file__).parent
MACHINE = "kit.rent"
DAY = 86400 * 10**6


class Contract(consumers_wire.Contract):
    """Leaves both machines, the open order `w-1`, the ended order `w-2`, and the consumer `mail`."""

    def test_months(self):
        for name in "rent", "tenant":
            self.ask("machine.put", "version", source=(HERE / f"{name}.yaml").read_text())
        self.ask("order.create", RECEIPT, id="w-1", machine=MACHINE, attributes={"start": 30 * DAY})
        for months, day in (1, 58), (2, 89), (-2, -32):  # From 31 January 1970.
            self.ask("order.transition", RECEIPT, id="w-1", event="extend", attributes={"months": months})
            self.same(self.ask("order.get", "attributes", id="w-1")["attributes"]["due"], day * DAY, "add_months")

    def test_consumer(self):
        def pending():
            return self.ask("consumer.list", "consumers", name="mail")["consumers"][0]["pending_seq"]

        self.ask("consumer.put", "created", name="mail", machines=[MACHINE])
        self.same(pending(), None, "`pending_seq` without a backlog")
        seq = self.ask("order.create", RECEIPT, id="w-2", machine=MACHINE)["seq"]
        self.ask("order.transition", RECEIPT, id="w-2", event="close")
        self.same(pending(), seq, "`pending_seq`")

    def test_plan(self):
        source = (HERE / "rent.yaml").read_text().replace("version: 1", "version: 2")
        for more, ended, is_skipped in ("", 0, True), ("keep: 3000d\n", 1, False):
            plan = self.ask("machine.plan", "versions", machine=MACHINE, sources=[source + more], skip_ended=True)
            self.same((plan["versions"][0]["live"], plan["versions"][0]["ended"], plan.get("ended_skipped", False)),
                      (1, ended, is_skipped), "a plan with `skip_ended`")

    def check(self):
        self.run(self.test_months, self.test_consumer, self.test_plan)
