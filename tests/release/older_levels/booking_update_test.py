"""
Goal: a file that release 0.3.0 has booked is not booked again, and `expect_capacity` needs level 8.
Method: both builds of quorderctl book the same files before and after an update of the cluster.
"""

import pathlib

import harness
from harness import BUILD
from release import updates


class BookingUpdate(updates.Updates):
    release = "67f8a2dc"
    machines = ((harness.ROOT / "cluster/machines/stock.yaml").read_text(),)

    def book(self, build: pathlib.Path, name: str, expected: str = "", *words: str) -> str:
        rows = "".join(f"stock/a-{i},5,\n" for i in range(300)) + f"stock/mug,5,{expected}\n"
        done = harness.run(
            [build / "tools/ctl/quorderctl", "--endpoints", self.cluster.address(1), "--timeout",
             f"{int(harness.HANG)}s", "resource", "put", "-", "--book", "received", "--id", name, *words],
            input="name,capacity,expect_capacity\n" + rows, capture_output=True, text=True, check=False)
        return done.stdout + done.stderr

    def test_repeat(self) -> None:
        self.book(updates.old_build(self.release), "old")
        self.assertIn(" 0 booked, 301 booked before", self.book(BUILD, "old"))
        self.stop_and_update()
        for words in (), ("--dry-run",):
            self.assertRegex(self.book(BUILD, "new", "5", *words), "(?s)cluster upgrade.*booked nothing")
        create = {"id": "x", "machine": "stock", "expect_capacity": {"stock": {"mug": 5}}}
        with self.cluster.client() as client:
            batch = {"atomic": True, "operations": [{"op": "create", **create}]}
            for method, params in ("order.create", create), ("order.batch", batch):
                self.assertEqual(self.refused(100, client.call, method, **params)["reason"], "level")
        harness.eventually(self.upgrade, what="an upgrade of the level")
        # After an amendment, only the request ids show the repeat.
        self.ctl("order", "amend", "old-1", "-a", "received=a-0=1", "--reason", "typo")
        for expected in "", "0", "5":
            self.assertIn(" 0 booked, 301 booked before", self.book(BUILD, "old", expected))
        self.book(BUILD, "new", "5")
        with self.cluster.client() as client:
            found = client.call("resource.get", kind="stock", names=["a-0", "mug"])["resources"]
        self.assertEqual([one["capacity"] for one in found], [10, 10])
        self.cluster.digests()


pytestmark = updates.needs(BookingUpdate.release)
