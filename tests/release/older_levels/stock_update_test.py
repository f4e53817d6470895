"""
Goal: below level 7, stock has no levels and no history, and this build stores the same events as release
0.2.0. After the upgrade, the history of an older article begins at its levels of that time.
Method: members of both builds share a log and compare their digests. Then the cluster is upgraded.
"""

from typing import Any

import harness
from harness import BUILD, eventually
from release import updates

STOCK = (harness.ROOT / "cluster/machines/stock.yaml").read_text()
SALE = """
machine: sale
version: 1
initial: HELD
attributes: {goods: {type: counts}, seats: {type: counts}, desk: {type: string}}
resources: {stock: goods, slot: seats, desk: desk}
states: {HELD: {holds: [stock, slot, desk]}, OVER: {final: true}}
events:
  ship: {from: HELD, to: OVER, spends: [stock]}
  back: {from: HELD, to: OVER, supplies: {stock: goods}}
"""


class StockUpdate(updates.Updates):
    release = "8028be82"
    machines = (SALE,)

    def call(self, method: str, **params: Any) -> Any:
        with self.cluster.client() as client:
            return client.call(method, **params)

    def history(self, kind: str, name: str) -> tuple[list[tuple[Any, ...]], bool]:
        page = self.call("resource.history", kind=kind, name=name)
        keys = ("event", "capacity", "held", "capacity_change", "held_change")
        return [tuple(one[key] for key in keys) for one in page["changes"]], page["complete"]

    def work_at_level_6(self) -> None:
        self.call("resource.put", kind="stock", name="mug", capacity=9)
        self.call("resource.put", kind="slot", name="*", capacity=4)
        for order, event in ("s-1", "ship"), ("s-2", "back"), ("s-3", None):
            self.call("order.create", id=order, machine="sale",
                      attributes={"goods": {"mug": 2}, "seats": {order: 1}, "desk": "d-1"})
            if event:
                self.call("order.transition", id=order, event=event)
        self.cluster.digests()

    def check_other_features_of_level_7(self) -> None:
        second = SALE.replace("version: 1", "version: 2")
        for source in (second + "owners: {guest: {is: id}}",
                       second.replace("attributes: {", "attributes: {total: {type: integer, money: EUR}, ")):
            self.assertEqual(self.refused(209, self.call, "machine.put", source=source)["reason"], "level")
        for method, params in (("order.transition", {"event": "ship", "dry_run": True}),
                               ("order.transition", {"event": "ship", "as_owner": True}),
                               ("order.get", {"owner": "c-1"})):
            for n in self.cluster.all():  # Followers must leave the answer to the leader.
                with self.cluster.at(n) as client:
                    details = self.refused(100, client.call, method, id="s-3", **params)
                self.assertEqual(details.get("reason"), "level", (n, params))

    def test_upgrade(self) -> None:
        self.restart_with(1, BUILD)
        self.work_at_level_6()
        for n in self.cluster.all():  # The web page relies on this key, to send without a preview.
            self.assertEqual(self.refused(100, self.cluster.at(n).call, "order.transition", id="s-3",
                                          event="ship", dry_run=True)["field"], "dry_run")
        self.stop_and_update()
        self.assertEqual(self.refused(209, self.call, "machine.put", source=STOCK)["reason"], "level")
        self.assertEqual(self.refused(101, self.history, "stock", "mug")["reason"], "level")
        self.refused(100, self.call, "feed.read", resources=["stock"])
        self.refused(100, self.call, "consumer.put", name="alert", resources=["stock"])
        self.check_other_features_of_level_7()
        eventually(self.upgrade, what="an upgrade of the level")

        self.assertEqual(self.history("stock", "mug"), ([], False))
        self.call("machine.put", source=STOCK)
        self.call("resource.put", kind="stock", name="mug", capacity=7)
        self.call("resource.put", kind="slot", name="*", capacity=5)
        self.call("order.transition", id="s-3", event="ship")
        self.call("order.create", id="b-1", machine="stock", attributes={"received": {"tea": 3}})
        self.assertEqual(self.history("stock", "mug"),
                         ([("ship", 5, 0, -2, -2), ("@put", 7, 2, -2, 0)], False))
        self.assertEqual(self.history("slot", "s-3"), ([("ship", 5, 0, 0, -1), ("@put", 5, 1, 1, 0)], False))
        self.assertEqual(self.history("slot", "s-1"), ([("@put", 5, 0, 1, 0)], False))
        self.assertEqual(self.history("stock", "tea"), ([("create", 3, 0, 3, 0)], True))
        events = self.call("order.history", id="s-3")["events"]
        self.assertEqual(["levels" in event for event in events], [False, True])
        self.cluster.digests()


pytestmark = updates.needs(StockUpdate.release)
