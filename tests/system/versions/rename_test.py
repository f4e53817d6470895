"""
Goal: a renamed state or attribute keeps its identity, before and after a migration.
Method: rename the parts of a bag, and use lists, queues, searches, consumers and erasure with orders of both
versions. tests/unit/apply/twins_test.c does this for random definitions.
"""

from system.versions import bags
from system.versions.bags import BAG, HOUR, RENAMED, RENAMES, RETURNS, edit


class Renames(bags.Test):
    def test_only_the_names_change(self):
        order = self.bag(1, "pack", customer="c", note="n", goods={"mug": 2})
        self.cluster.advance(HOUR)
        self.call("order.transition", id=order, event="wave")
        self.cluster.advance(HOUR)
        before = self.get(order)
        self.call("consumer.put", name="mail", machines=[self.name], enters=["PACKED", "READY"])
        self.assertEqual(self.plan(2, RENAMED, RENAMES, status=0)["hazards"], [])
        self.put(2, RENAMED, RENAMES)
        self.assertEqual(self.migrate()["migrated"], 1)

        after, event = self.get(order), self.history(order)[-1]
        self.assertEqual((after["entered_at"], after["deadline"]), (before["entered_at"], before["deadline"]))
        self.assertEqual([event[key] for key in ("event", "migration", "from", "to", "renamed_from")],
                         ["@amend", True, "READY", "READY", "PACKED"])
        self.assertEqual(event["attributes"], {"account": "c", "customer": None})
        self.assertNotIn("resources", event)
        self.assertEqual(self.call("consumer.take", name="mail")["events"], [])
        self.assertEqual(self.get(order, as_of=before["updated_at"])["attributes"], before["attributes"])

        self.put(3, BAG, RETURNS)
        self.migrate()
        self.assertEqual(self.get(order)["attributes"], before["attributes"])
        self.refused(203, self.call, "order.amend", id=order, reason="r", expect_version=before["version"])
        self.refused(203, self.call, "order.transition", id=order, event="wave", expect_version=2)
        self.call("order.transition", id=order, event="wave", expect_version=before["version"])
        self.refused(203, self.call, "order.transition", id=order, event="wave", expect_version=5)

    def test_a_retry_has_the_same_choice(self):
        """Old and new orders get each name, and the retries also follow a change of the unit."""
        body = edit(BAG, "{stock: goods}", "{van: note}", "[stock]", "[van]",
                    "to: PACKED}", "to: PACKED, requires: [note]}")
        renamed = edit(body, "note", "driver")
        self.put(2, body)
        orders = [self.bag(1), self.bag(2)]
        self.put(3, renamed, "attributes: {note: driver}")
        orders += [self.bag(3), self.bag(4)]

        def choose():
            return [self.call("order.transition", id=order, event="pack", request_id="r",
                              first_of={name: list("abcd")}).get("chosen")
                    for order, name in zip(orders, ["note", "driver"] * 2)]

        self.assertEqual([choose(), choose()], [list("abcd")] * 2)
        self.put(4, renamed, "set: {driver: id}")
        self.migrate("--accept", "rules,stock,values")
        self.assertEqual(choose(), list("abcd"))

    def test_queues_keep_their_sequence(self):
        old = [self.bag(i, "pack", customer=f"c{i}") for i in range(3)]
        self.put(2, RENAMED, RENAMES)
        new = [self.bag(i, "pack") for i in (3, 4)]

        def take():
            return self.call("order.take", machine=self.name, state="READY", event="collect")["orders"][0]

        self.assertEqual(take()["id"], new[0])
        self.assertEqual(self.migrate("--match", "account=c1")["migrated"], 1)
        self.assertEqual(self.ids(state="PACKED"), [old[0], old[2]])
        self.assertEqual(self.ids(state="READY", descending=True), [new[1], old[1]])
        self.assertEqual(self.ids(states=["PACKED", "READY"]), [*old, new[1]])
        self.assertEqual(self.call("order.count", machine=self.name)["states"],
                         {"PACKED": 2, "READY": 2, "DONE": 1})
        self.assertEqual(self.migrate("--limit", 1)["migrated"], 1)
        self.assertEqual([take()["id"] for _ in range(3)], [old[0], old[1], new[1]])

    def test_a_waiting_worker_wakes(self):
        order = self.bag(1, "pack")
        self.put(2, RENAMED, RENAMES)
        with self.cluster.connect(1) as worker:
            take = worker.send("order.take", {"machine": self.name, "state": "READY", "event": "collect",
                                              "wait_ms": 60000})
            self.migrate()
            worker.wait(take)
        self.assertTrue(self.get(order)["final"])

    def test_searches_and_erasure(self):
        ended = self.bag(1, "pack", "collect", customer="c", phone="555 secret")
        live = self.bag(2, "pack", customer="c", phone="555 secret", code="k")
        self.put(2, RENAMED, RENAMES)
        new = self.bag(3, "pack", "collect", account="c", mobile="555 secret")
        for _ in range(2):
            for match in ({"customer": "c"}, {"account": "c"}, {"mobile": "555SECRET", "customer": "c"}):
                self.assertEqual(self.ids(match=match), [ended, live, new])
            self.assertEqual(self.ids(attribute="barcode", value="k"), [live])
            self.assertEqual(self.refused(205, self.bag, 4, barcode="k")["held_by"], live)
            self.migrate()
        self.call("order.transition", id=live, event="collect")
        self.bag(4, barcode="k")
        self.assertNotIn("secret", self.ctl("order", "export", self.name, "--without-personal").stdout)
        self.refused(100, self.call, "consumer.put", name="c", machines=[self.name], match={"mobile": "5"})

        forget = ("order", "forget", "--machine", self.name, "--match", "mobile=555 secret", "--reason", "r")
        self.assertEqual(self.json(*forget, "--dry-run")["forgotten"], 3)
        self.assertEqual(self.ctl(*forget).stderr, "")
        self.assertNotIn("secret", str(self.cluster.feed(1, machines=[self.name])))
        self.assertEqual(self.ids(match={"phone": "555 secret"}), [])

    def test_erasure_without_a_rename(self):
        self.put(2, RENAMED)
        done = self.ctl("order", "forget", "--machine", self.name, "--match", "account=c", "--dry-run")
        self.assertIn("orders of version 1 have no attribute `account`", done.stderr)

    def test_invalid_sections(self):
        for body, migrate, why in (
                (RENAMED, "states: {PAKED: READY}", "`PAKED`, which no earlier version has"),
                (RENAMED, "states: {PACKED: REDY}", "READY"),
                (RENAMED, "attributes: {customer: note}", "the name of another attribute"),
                (RENAMED, "attributes: {customer: account, code: account}", "two attributes become"),
                (RENAMED, "attributes: {note: account}", "`note` is an old name"),
                (RENAMED, "attributes: {code: barcode}, drop: [code]", "write `barcode`"),
                (edit(BAG, "note: {type: string", "n: {type: list"), "attributes: {note: n}", "do not fit"),
                (BAG, "drop: [none]", "`none`, which version 1"),
                (BAG, "default: {total: '\"a\"'}", "total"),
                (BAG, "set: {note: actor}", "`actor`")):
            files = self.yaml(1, BAG), self.yaml(2, body, migrate)
            self.assertIn(why, self.ctl("machine", "check", *files, status=4).stderr)
            self.assertIn(why, self.ctl("machine", "plan", files[1], status=4).stderr)
            self.assertIn(why, self.refused(209, self.call, "machine.put",
                                            source=files[1].read_text())["why"])
        self.put(2, RENAMED, RENAMES)
        self.assertIn("write `states: {READY: PACKED}`", self.put(3, BAG, status=4).stderr)

    def test_limits_of_names(self):
        def upload(name, version, flags):
            self.call("machine.put", source=self.yaml(
                version, "initial: A\nstates: {A: {final: true}}\nevents: {}\nattributes:\n"
                + "".join(f"  a{version}_{i}: {{type: string{flags}}}\n" for i in range(64)),
                "attributes: {%s}" % ", ".join(f"a{version - 1}_{i}: a{version}_{i}" for i in range(64)),
                name).read_text())

        for version in range(1, 5):
            upload("many", version, "")
        self.assertIn("256 names", self.refused(209, upload, "many", 5, "")["why"])
        upload("shy", 1, ", personal: true")
        upload("shy", 2, "")
        self.assertIn("too many", self.refused(209, upload, "shy", 3, "")["why"])

    def test_flows(self):
        first = self.yaml(1, f"#> b create {self.name}@1 -> NEW\n#> b pack -> PACKED{BAG}")
        second = self.yaml(2, f"#> b create {self.name}@1 {{customer: c}} -> NEW\n#> b pack -> PACKED\n"
                              "#> wait 71h\n#> b @migrate -> READY {account: c}\n"
                              f"#> wait 1h\n#> b = DONE{RENAMED}", RENAMES)
        self.assertIn("2 of 2 flows passed", self.ctl("machine", "test", first, second).stdout)
        self.assertIn("add the file of this version", self.ctl("machine", "test", second, status=1).stderr)
        self.assertIn("add the file of version 2",
                      self.ctl("machine", "test", first, self.yaml(3, BAG, RETURNS), status=4).stderr)
