"""
Goal: plan, put and migrate report the effects that the versions in use refuse, and no others.
Method: change a bag and its payment on a node with a manual clock, and compare the reports with what the
effects then do. tests/unit/apply/linked_twins_test.c has random changes.
"""

from system.versions import bags
from system.versions.bags import HOUR, NEW_RULES, counts, edit

PAYMENT = """
initial: HELD
attributes: {cents: {type: integer}}
states: {HELD: {}, DONE: {final: true}}
events:
  settle: {from: HELD, to: DONE, when: cents > 0, accepts: [cents]}
"""
CAPTURE = "  capture: {from: HELD, to: DONE, accepts: [cents]}\n"
BAG = """
initial: READY
attributes: {total: {type: integer}, PAY: {type: string}, refund: {type: string}}
states: {READY: {timeout: {after: 1h, event: lapse}}, DONE: {final: true}}
events:
  collect: {from: READY, to: DONE, roles: [clerk], then: [{order: PAY, event: settle, with: {cents: total}}]}
  lapse: {from: READY, to: DONE, then: [{create: PAY, id: refund, with: {cents: total}, optional: true}]}
"""


class Linked(bags.Test):
    def begin(self, name):
        self.name, self.pay = name[:20], name[:20] + "_pay"
        self.sender = BAG.replace("PAY", self.pay)
        self.ctl("machine", "put", self.payment(1, PAYMENT), self.yaml(1, self.sender))
        self.call("order.create", id=self.pay, machine=self.pay)
        self.order = self.bag(1, total=5, **{self.pay: self.pay})

    def payment(self, version, body, migrate=None):
        return self.yaml(version, body, migrate, self.pay)

    def test_new_event(self):
        files = self.payment(2, PAYMENT + CAPTURE), self.yaml(2, edit(self.sender, "settle", "capture"))
        fault = f"version 1 of `{self.pay}` has no event `capture`"
        plan = self.json("machine", "plan", *files, status=4)
        self.assertEqual((counts(plan), plan["sequence"]),
                         ({"effect": 0, "enters": 1}, [self.pay, self.name]))
        self.assertIn(fault, self.ctl("machine", "put", *files, status=4).stderr)
        self.ctl("machine", "put", *files, *bags.UPLOAD)
        self.ctl("machine", "plan", files[1], status=4)
        self.assertEqual(self.ctl("machine", "migrate", self.pay, "--dry-run").stderr, "")
        self.assertRegex(self.ctl("machine", "migrate", self.name, *NEW_RULES).stderr,
                         f"{fault}.*\nMigrate in this sequence: {self.pay}, {self.name}")
        self.assertIn(f"Order `{self.pay}`: The order has version 1",
                      self.ctl("order", "transition", self.order, "collect", status=4).stderr)
        self.assertEqual(self.ctl("machine", "migrate", self.pay).stderr, "")

        # The old versions have no orders left, although both machines have some.
        last = self.payment(3, PAYMENT[:PAYMENT.index("  settle")] + CAPTURE)
        self.assertEqual(self.ctl("machine", "plan", last, files[1], *NEW_RULES).stderr, "")
        self.assertEqual(self.ctl("machine", "put", last, files[1]).stderr, "")
        self.ctl("order", "transition", self.order, "collect")

    def test_new_first_state(self):
        """No payment is live, but the next one would refuse `settle`."""
        self.call("order.transition", id=self.order, event="collect")
        drafts = edit(PAYMENT, "{HELD:", "{DRAFT: {}, HELD:") + "  hold: {from: DRAFT, to: HELD}\n"
        for body in edit(drafts, "initial: HELD", "initial: DRAFT"), drafts + "  create: {to: DRAFT}\n":
            plan = self.plan(2, body, None, self.pay)
            self.assertIn("starts orders in `DRAFT`", bags.messages(plan)["effect"])
            self.plan(2, edit(body, "from: HELD", "from: [DRAFT, HELD]"), None, self.pay, status=0)

    def test_stored_first_state(self):
        drafts = edit(PAYMENT, "{HELD:", "{DRAFT: {}, HELD:", "initial: HELD", "initial: DRAFT")
        drafts += "  hold: {from: DRAFT, to: HELD}\n"
        put = "machine", "put", self.payment(2, drafts)
        self.assertIn("starts orders in `DRAFT`", self.ctl(*put, status=4).stderr)
        self.ctl(*put, *bags.UPLOAD)
        self.plan(2, drafts, None, self.pay, status=0)
        self.plan(3, drafts + CAPTURE, None, self.pay, status=0)

    def test_relaxed_receiver_goes_first(self):
        """The sender is the older machine, and each file alone has no refused effect."""
        name, receiver = self.name + "2", self.pay + "2"
        sender = BAG.replace("PAY", receiver)
        strict = PAYMENT + edit(CAPTURE, "accepts", "when: cents > 9, accepts")
        self.ctl("machine", "put", self.yaml(1, sender, None, name))
        self.ctl("machine", "put", self.yaml(1, strict, None, receiver))
        self.call("order.create", id=receiver, machine=receiver)
        files = (self.yaml(2, edit(sender, "settle", "capture"), None, name),
                 self.yaml(2, PAYMENT + CAPTURE, None, receiver))
        self.assertIsNone(self.json("machine", "plan", *files, status=4)["sequence"])
        without_settle = self.yaml(2, PAYMENT[:PAYMENT.index("  settle")] + CAPTURE, None, receiver)
        self.assertIsNone(self.json("machine", "plan", files[0], without_settle, status=4)["sequence"])
        fetch = f"  fetch: {{from: READY, then: [{{order: {receiver}, event: capture}}]}}\n"
        files = self.yaml(2, sender + fetch, None, name), self.yaml(2, PAYMENT + CAPTURE, None, receiver)
        self.assertEqual(self.json("machine", "plan", *files, status=4)["sequence"], [receiver, name])

    def test_rename_in_a_machine_that_creates_its_own_orders(self):
        body = edit(PAYMENT, "{cents:", "{next: {type: string}, days: {type: integer}, cents:")
        body += f"  renew: {{from: HELD, then: [{{create: {self.pay}, id: next, with: [cents, days]}}]}}\n"
        self.ctl("machine", "put", self.payment(2, body))
        self.call("order.create", id="renewed", machine=self.pay, attributes={"cents": 5, "days": 7})
        renamed = self.payment(3, edit(body, "cents", "total"), "attributes: {cents: total}")
        for command in ("plan", renamed), ("put", renamed), ("migrate", self.pay):
            self.ctl("machine", *command)
        self.call("order.transition", id="renewed", event="renew")
        self.assertEqual(self.get(self.get("renewed")["attributes"]["next"])["attributes"],
                         {"total": 5, "days": 7})

    def test_replaced_event(self):
        files = [self.payment(2, edit(PAYMENT, "settle", "capture")),
                 self.yaml(2, edit(self.sender, "settle", "capture"))]
        self.assertIsNone(self.json("machine", "plan", *files, status=4)["sequence"])
        self.assertIn("No sequence", self.ctl("machine", "put", *files, *bags.UPLOAD).stderr)
        self.call("order.create", id="old", machine=self.name, machine_version=1)
        self.assertRegex(self.ctl("machine", "migrate", self.name, "--limit", 1, *NEW_RULES).stderr,
                         f"(?s)from version 2 of .*No sequence.*from version 1 of `{self.name}`")

    def test_each_step_is_checked(self):
        """Old bags do not send the currency, and old payments do not accept it."""
        sender = self.yaml(2, edit(self.sender, "total}, optional", "total, currency: id}, optional"))
        required = edit(PAYMENT, "{cents:", "{currency: {type: string, required: true}, cents:")
        plan = self.json("machine", "plan", sender, self.payment(2, required, "default: {currency: id}"),
                         status=4)
        self.assertIsNone(plan["sequence"])
        self.assertNotIn("first", str(plan["hazards"]))

    def test_sequence_with_a_new_machine(self):
        sender = edit(self.sender, "settle", "capture", f"create: {self.pay}", "create: voucher")
        files = {self.name: self.yaml(2, sender), self.pay: self.payment(2, PAYMENT + CAPTURE),
                 "voucher": self.yaml(1, PAYMENT, None, "voucher")}
        sequence = self.json("machine", "plan", *files.values(), status=4)["sequence"]
        self.assertEqual(sequence, [self.pay, "voucher", self.name])
        for name in sequence:
            self.ctl("machine", "plan", files[name], *NEW_RULES)
            self.ctl("machine", "put", files[name])
            self.ctl("machine", "migrate", name, *NEW_RULES)
            self.ctl("order", "transition", self.order, "collect", "--dry-run")

    def test_renames(self):
        renamed, renames = edit(PAYMENT, "cents", "amount"), "attributes: {cents: amount}"
        sender = self.yaml(2, edit(self.sender, "cents", "amount"))
        converted = self.payment(2, renamed, renames + ", set: {amount: amount * 100}")
        self.assertIn("across a `set` or `drop`", self.ctl("machine", "plan", converted, status=4).stdout)
        files = self.payment(2, renamed, renames), sender
        for command in ("plan", *NEW_RULES), ("put",):
            self.assertEqual(self.ctl("machine", *command, *files).stderr, "")
        self.assertFalse(self.call("machine.put", source=files[0].read_text()).get("warnings"))
        self.call("order.transition", id=self.bag(2, total=7, **{self.pay: self.pay}), event="collect")
        self.assertEqual(self.get(self.pay)["attributes"], {"cents": 7})
        self.cluster.advance(HOUR)
        self.assertEqual(self.get(self.get(self.order)["attributes"]["refund"])["attributes"], {"amount": 5})

    def test_renamed_value_that_arrives_in_a_string(self):
        payment = edit(edit(PAYMENT, "type: integer", "type: string"), "cents > 0", """'cents = "CC"'""")
        sender = edit(self.sender, "type: integer", "type: enum, values: [CC, CASH]")
        receiver, name = self.pay + "2", self.name + "2"
        sender = edit(sender, self.pay, receiver)
        self.ctl("machine", "put", self.yaml(1, payment, None, receiver), self.yaml(1, sender, None, name))
        self.call("order.create", id=receiver, machine=receiver)
        self.call("order.create", id=name, machine=name, attributes={"total": "CC", receiver: receiver})
        self.ctl("machine", "plan", self.yaml(2, edit(sender, "CASH", "CASH, GIFT"), None, name))
        renamed = self.yaml(2, edit(sender, "CC", "CARD"), "values: {total: {CC: CARD}}", name)
        self.assertIn("gets renamed values for `cents`, so it may refuse the effect `settle`",
                      self.ctl("machine", "plan", renamed, status=4).stdout)
        self.ctl("machine", "put", renamed, *bags.UPLOAD)
        self.assertIn("version 2; stopped at --limit",
                      self.ctl("machine", "migrate", name, "--limit", 1, *NEW_RULES).stdout)
        self.ctl("order", "transition", name, "collect", status=4)
        self.ctl("machine", "plan", renamed)

    def test_personal_values_follow_a_rename(self):
        self.ctl("machine", "put", self.payment(2, edit(PAYMENT, "cents", "due"), "attributes: {cents: due}"))
        personal = edit(self.sender, "total: {", "total: {personal: true, ")
        self.assertIn(f"`due` of machine `{self.pay}` gets the personal value", self.put(2, personal).stderr)

    def test_warnings_of_the_compiler(self):
        flow = f"#> b create {self.name} -> READY\n"
        files = self.payment(1, PAYMENT), self.yaml(2, edit(self.sender, "settle", "void") + flow)
        for command, status in ("test", 0), ("plan", 4):
            self.assertRegex(self.ctl("machine", command, *files, status=status).stderr,
                             r"\A.*@2.yaml:\d+:\d+: warning: machine .* has no event `void`.*\n\Z")
            self.assertIn("warnings", str(self.json("machine", command, *files, status=status)).split("'"))

    def follow_sequence(self, files):
        """Checks after each advised step that the bag can be collected."""
        for name in self.json("machine", "plan", *files.values(), status=4)["sequence"]:
            self.ctl("machine", "put", files[name])
            self.ctl("machine", "migrate", name, *NEW_RULES)
            self.ctl("order", "transition", self.order, "collect", "--dry-run")

    def chain(self, middle, last):
        """Returns the files with which `collect` creates a `middle`, and a body that creates a `last`."""
        sender = edit(self.sender, "settle", "capture",
                      "then: [{order", f"then: [{{create: {middle}, id: refund}}, {{order")
        body = edit(PAYMENT, "{cents:", "{next: {type: string}, cents:")
        return ({self.name: self.yaml(2, sender), self.pay: self.payment(2, PAYMENT + CAPTURE)},
                body + f"  create: {{then: [{{create: {last}, id: next, with: {{cents: 5}}}}]}}\n")

    def test_cycle_of_new_machines(self):
        files, parcel = self.chain("parcel", "stamp")
        stamp = edit(PAYMENT, "{cents:", "{parcel: {type: string}, cents:",
                     "accepts", "then: [{order: parcel, event: settle}], accepts")
        self.follow_sequence({**files, "parcel": self.yaml(1, parcel, None, "parcel"),
                              "stamp": self.yaml(1, stamp, None, "stamp")})

    def test_receiver_behind_an_unchanged_machine(self):
        files, bill = self.chain("bill", "entry")
        self.ctl("machine", "put", self.yaml(1, bill, None, "bill"),
                 self.yaml(1, PAYMENT + "  create: {when: cents > 9}\n", None, "entry"))
        plan = "machine", "plan", *files.values(), self.yaml(2, PAYMENT, None, "entry")
        self.assertIsNone(self.json(*plan, status=4)["sequence"])
        effects = f"[{{create: bill, id: refund}}, {{order: {self.pay}, event: capture}}]"
        self.yaml(2, self.sender + f"  fetch: {{from: READY, then: {effects}}}\n")
        self.assertEqual(self.json(*plan, status=4)["sequence"], [self.pay, "entry", self.name])

    def test_future_receivers_of_live_orders(self):
        """No payment is live, but the bag would create its refund in the old unit."""
        self.call("order.transition", id=self.pay, event="settle", attributes={"cents": 5})
        converted = 2, PAYMENT, "set: {cents: cents * 100}", self.pay
        self.assertIn(f"live orders of `{self.name}`", bags.messages(self.plan(*converted))["enters"])
        self.plan(2, PAYMENT + CAPTURE, None, self.pay, status=0)
        self.ctl("order", "amend", self.order, "--state", "DONE", "--reason", "test")
        self.plan(*converted, status=0)

    def test_indirect_receivers_of_live_orders(self):
        """Only the bag is live. Its invoice would create a posting in the old unit."""
        files, invoice = self.chain("invoice", "posting")
        self.ctl("machine", "put", *files.values(), self.yaml(1, invoice, None, "invoice"),
                 self.yaml(1, PAYMENT, None, "posting"), *bags.UPLOAD)
        converted = 2, PAYMENT, "set: {cents: cents * 100}", "posting"
        self.plan(*converted, status=0)
        self.migrate(*NEW_RULES)
        self.assertIn(f"live orders of `{self.name}`", bags.messages(self.plan(*converted))["enters"])

    def test_both_sides_change_their_rules(self):
        """Between the steps, old bags would send no `parts`, so `settle` would divide by zero."""
        payment = edit(PAYMENT, "{cents:", "{parts: {type: integer}, each: {type: integer}, cents:",
                       "[cents]", "[cents, parts], set: {each: cents / parts}")
        files = self.payment(2, payment), self.yaml(2, edit(self.sender, "total}}", "total, parts: 1}}"))
        plan = self.json("machine", "plan", *files, status=4)
        self.ctl("machine", "put", files[0])
        self.ctl("machine", "migrate", self.pay, *NEW_RULES)
        self.ctl("order", "transition", self.order, "collect", status=4)
        self.assertIsNone(plan["sequence"])

    def test_sender_replaces_its_event(self):
        """Between the steps, `collect` would send no `parts`."""
        payment = edit(PAYMENT, "{cents:", "{parts: {type: integer}, each: {type: integer}, cents:",
                       "[cents]", "[cents, parts], set: {each: cents / parts}")
        sender = edit(self.sender, "total}}", "total, parts: 1}}", "collect", "fetch")
        plan = self.json("machine", "plan", self.payment(2, payment), self.yaml(2, sender), status=4)
        self.assertIsNone(plan["sequence"])

    def test_removed_event_is_a_changed_rule(self):
        self.ctl("machine", "put", self.payment(2, PAYMENT + CAPTURE))
        self.ctl("machine", "migrate", self.pay)
        files = (self.yaml(2, edit(self.sender, "settle", "capture")),
                 self.payment(3, PAYMENT[:PAYMENT.index("  settle")] + CAPTURE))
        plan = self.ctl("machine", "plan", *files, status=4).stdout
        self.assertIn("Roll out these changes separately", plan)

    def test_reason_for_no_sequence(self):
        self.ctl("machine", "put", self.yaml(1, PAYMENT, None, "unlinked"))
        files = (self.payment(2, PAYMENT + CAPTURE), self.yaml(2, edit(self.sender, "settle", "capture")),
                 self.yaml(2, edit(PAYMENT, "> 0", "> 9"), None, "unlinked"))
        self.assertIn(f"because both `{self.name}` and `unlinked` change their rules",
                      self.ctl("machine", "plan", *files, status=4).stdout)

    def test_drop_of_a_renamed_attribute(self):
        """The payment has no value to lose, but would no longer accept `cents`."""
        euros, rename = edit(PAYMENT, "cents", "euros"), "attributes: {cents: euros}"
        for name, steps in ("at_once", [rename + ", drop: [euros]"]), ("later", [rename, "drop: [euros]"]):
            self.ctl("machine", "put", self.yaml(1, PAYMENT, None, name))
            self.call("order.create", id=name, machine=name)
            for version, step in enumerate(steps, 2):
                file, status = self.yaml(version, euros, step, name), 4 if "drop" in step else 0
                self.ctl("machine", "plan", file, status=status)
                self.ctl("machine", "put", file)
                self.ctl("machine", "migrate", name, status=status)
            settle = "order", "transition", name, "settle", "-a", "cents:=5", "--dry-run"
            self.ctl(*settle)
            self.ctl("machine", "migrate", name, *NEW_RULES)
            self.ctl(*settle, status=4)

    def test_rename_after_an_earlier_step(self):
        """The step precedes the order, but still stops the translation of `cents`."""
        unsent = edit(PAYMENT, "accepts: [cents]", "set: {cents: 1}")
        for name, source, step, status in (("was_set", PAYMENT, "set: {cents: cents + 5}", 4),
                                           ("was_dropped", PAYMENT, "drop: [cents]", 4),
                                           ("had_default", PAYMENT, "default: {cents: 5}", 0),
                                           ("unsent", unsent, "set: {cents: cents + 5}", 0)):
            self.ctl("machine", "put", self.yaml(1, source, None, name), self.yaml(2, source, step, name))
            self.call("order.create", id=name, machine=name)
            file = self.yaml(3, edit(source, "cents", "euros"), "attributes: {cents: euros}", name)
            self.ctl("machine", "plan", file, status=status)
            self.ctl("machine", "put", file)
            self.ctl("machine", "migrate", name, status=status)
            if source == PAYMENT:
                self.ctl("order", "transition", name, "settle", "-a", "cents:=5")
