#!/usr/bin/python3
"""
Goal: `order.forget` erases a person's data from orders that have ended, for every reader on every
member. If an order is still live, its data is erased within 10 seconds of its end, even if the leader
changes meanwhile.
Method: create parcel orders for some customers on three nodes. After each step, all members are asked
for orders, histories, the feed and refusals. The answers must not contain the customers' data. After
`keep.clean` and after a simulated day, the files of the members must not contain the data either.
"""

import contextlib
import json
import os
import subprocess
import time

import quorder
from quorder import BUILD, Refused, eventually
from simulated_clock import Clock

CTL = BUILD / "tools" / "ctl" / "quorderctl"
PARCEL = """
machine: parcel
version: 1
initial: SENT
attributes:
  customer: {type: string, required: true, immutable: true, indexed: true}
  name:     {type: string, personal: true, indexed: true}
  phone:    {type: string, personal: true, unique: true}
  grams:    {type: integer}
states:
  SENT: {}
  HOME: {final: true}
events:
  call:    {from: SENT, accepts: [phone, grams]}
  deliver: {from: SENT, to: HOME}
"""
DAY_US = 86400_000000
SECRETS = ("Ada Lovelace", "555-0001", "555-0002", "secret actor", "secret reason", "secret trace")


def files_with(cluster, n, values):
    """Returns the files of a member that contain one of the values."""
    while True:
        found = []
        try:
            for path in sorted(cluster.data(n).rglob("*")):
                if path.is_file():
                    content = path.read_bytes()
                    found += [(str(path), value) for value in values if value.encode() in content][:1]
            return found
        except FileNotFoundError:
            pass  # The node has deleted or renamed a file meanwhile.


class Forget(quorder.Test):
    nodes = 3
    flags = ("--log-level", "debug")
    machines = (PARCEL,)

    def setUp(self):
        self.client = self.enterContext(self.cluster.client(self.rng))

    def create(self, parcel, customer="c-1", **attributes):
        self.client.call("order.create", id=parcel, machine="parcel", actor="secret actor",
                         request_id=f"create {parcel}",
                         attributes={"customer": customer, **attributes})

    def send(self, parcel, event, **attributes):
        return self.client.call("order.transition", id=parcel, event=event, actor="secret actor",
                                reason="secret reason", trace="secret trace", attributes=attributes)

    def answers(self, parcel):
        """Returns everything that all members return about the order."""
        seq = self.client.call("order.get", id=parcel)["seq"]
        found = []
        for n in self.cluster.all():
            read = {"consistency": "local", "min_seq": seq}
            with self.cluster.at(n) as client:
                found.append(client.call("order.get", id=parcel, **read))
                found.append(client.call("order.history", id=parcel, **read))
                found.append(client.call("order.refusals", id=parcel, **read)["refusals"])
                found.append(client.call("feed.read", from_seq=1, ids=[parcel])["events"])
        return repr(found)

    def assert_forgotten(self, parcel):
        answers = self.answers(parcel)
        for secret in SECRETS:
            self.assertNotIn(secret, answers)

    def test_an_ended_order(self):
        self.create("a-1", name="Ada Lovelace", phone="555-0001", grams=3)
        self.create("a-2", name="Grace")
        self.send("a-1", "call", phone="555-0002")
        with self.assertRaises(Refused):
            self.send("a-1", "call", name="Ada Lovelace")
        self.send("a-1", "deliver")
        self.assertIn("secret actor", self.answers("a-1"))
        answer = self.client.call("order.forget", id="a-1", reason="request of May", actor="eva")
        self.assertEqual(answer, {"forgotten": 1, "waiting": 0, "cursor": None, "erased": ["name", "phone"],
                                  "personal": ["name", "phone"], "waiting_orders": [], "dry_run": False})
        self.assert_forgotten("a-1")

        order = self.client.call("order.get", id="a-1")
        self.assertEqual(order["attributes"], {"customer": "c-1", "grams": 3})
        event = self.client.call("order.history", id="a-1", descending=True, limit=1)["events"][0]
        self.assertEqual((event["event"], event["from"], event["to"]), ("@forget", "HOME", "HOME"))
        self.assertEqual((event["actor"], event["reason"]), ("eva", "request of May"))
        self.assertEqual(event["attributes"], {"name": None, "phone": None})
        found = self.client.call("order.list", machine="parcel", match={"name": "Ada Lovelace"})
        self.assertEqual(found["orders"], [])
        found = self.client.call("order.list", machine="parcel", match={"name": "Grace"})
        self.assertEqual([order["id"] for order in found["orders"]], ["a-2"])

        # Repeating `order.forget` changes nothing. A repeated creation still gets its receipt.
        self.client.call("order.forget", id="a-1", reason="again")
        self.assertEqual(self.client.call("order.get", id="a-1")["version"], order["version"])
        receipt = self.client.call("order.create", id="a-1", machine="parcel",
                                   request_id="create a-1", attributes={"customer": "c-9"})
        self.assertEqual((receipt["version"], receipt["replayed"]), (1, True))
        with self.assertRaises(Refused) as refused:
            self.client.call("order.forget", id="nobody", reason="again")
        self.assertEqual((refused.exception.code, refused.exception.details["what"]),
                         ("not_found", "order"))
        self.cluster.digests()

    def test_live_orders_wait_for_their_end(self):
        for n in range(5):
            self.create(f"w-{n}", customer="c-2", name="Ada Lovelace")
        answer = self.client.call("order.forget", machine="parcel", match={"customer": "c-2"},
                                  reason="request of May")
        self.assertEqual((answer["forgotten"], answer["waiting"], answer["erased"]), (0, 5, []))
        self.assertIn("Ada Lovelace", self.answers("w-0"))
        killed = self.cluster.leader()
        self.cluster.kill(killed)
        for n in range(5):
            self.send(f"w-{n}", "deliver")
        for n in range(5):
            eventually(lambda n=n: self.client.call("order.get", id=f"w-{n}")["version"] == 3,
                       what="the event @forget")
        self.cluster.restart(killed)
        self.assert_forgotten("w-4")

    def test_many_orders_and_the_command_line(self):
        for n in range(300):
            self.create(f"m-{n:03}", customer="c-3", name="Ada Lovelace")
            self.send(f"m-{n:03}", "deliver")
        first = self.client.call("order.forget", machine="parcel", match={"customer": "c-3"},
                                 reason="request of May", limit=200)
        self.assertEqual((first["forgotten"], first["waiting"]), (200, 0))
        self.ctl("order", "forget", "--machine", "parcel", "--match", "customer=c-3", "--reason",
                 "request of May")
        listed = [line for line in self.ctl("order", "forgotten").split() if line[:2] == "m-"]
        self.assertEqual(listed, [f"m-{n:03}" for n in range(300)])
        self.assert_forgotten("m-299")
        again = self.ctl("order", "forget", "-", "--reason", "restored", "-o", "json",
                         lines="\n".join(["unknown", *listed]))
        self.assertIn('"forgotten": 300', again)
        self.assertEqual(self.client.call("order.get", id="m-000")["version"], 3)

    def test_a_list_of_ids_from_windows(self):
        for parcel in ("list-1", "list-2"):
            self.create(parcel)
            self.send(parcel, "deliver")
        self.ctl("order", "forget", "-", "--reason", "request of May", lines="\ufefflist-1\r\n\r\nlist-2\r\n")
        self.assert_forgotten("list-1")
        self.assert_forgotten("list-2")

    def test_ids_with_control_characters(self):
        parcel = "x\x9b2J\u202e\\n"
        self.create(parcel)
        self.send(parcel, "deliver")
        self.client.call("order.forget", id=parcel, reason="request of May")
        self.assertIn(parcel, self.ctl("order", "forgotten").split("\n"), "`order forget -` needs exact ids")
        self.assertIn(r'"x\u009b2j\u202e\\n"', self.ctl("order", "forgotten", "-o", "jsonl").lower())
        self.assertIn(r"x\u009b2J\u202e\\n", self.ctl_on_terminal("order", "forgotten").split())

    def ctl_on_terminal(self, *words):
        screen, terminal = os.openpty()
        shown = b""
        with subprocess.Popen([CTL, *words, "-e", ",".join(self.cluster.addresses())], stdout=terminal):
            os.close(terminal)
            with contextlib.suppress(OSError):  # Reading fails with EIO after the program has ended.
                while chunk := os.read(screen, 4096):
                    shown += chunk
        os.close(screen)
        return shown.decode()

    def test_no_file_has_a_forgotten_value(self):
        values = [f"Person {n:05} {self.rng.getrandbits(64):016x}" for n in range(100)]
        for n, value in enumerate(values):
            self.create(f"f-{n}", customer="c-4", name=value, phone=value)
            self.client.call("order.transition", id=f"f-{n}", event="call", actor=value,
                             attributes={"phone": f"{value} again"})
            with self.assertRaises(Refused):
                self.client.call("order.transition", id=f"f-{n}", event="call", actor=value,
                                 attributes={"grams": value})
            self.send(f"f-{n}", "deliver")
        self.assertTrue(all(files_with(self.cluster, n, values) for n in self.cluster.all()))
        self.client.call("order.forget", machine="parcel", match={"customer": "c-4"},
                         reason="request of May")
        self.assertGreater(self.cluster.metric(self.cluster.leader(), "quorder_keep_unclean_seconds"), 0)
        with self.assertRaises(Refused) as refused:
            self.cluster.call(1, "keep.clean", timeout_ms=1)
        self.assertEqual(refused.exception.code, "timeout")
        self.assertIn("the cleaning continues", refused.exception.text)
        self.ctl("keep", "clean")
        for n in self.cluster.all():
            self.assertEqual(files_with(self.cluster, n, values), [], f"node {n}")
            self.assertEqual(self.cluster.metric(n, "quorder_keep_unclean_seconds"), 0)
            log = self.cluster.log(n).read_text(errors="replace")
            self.assertEqual([value for value in values if value in log], [], f"log of node {n}")

        # After the cleaning, all members can start again and accept writes.
        self.cluster.kill_at_once(self.cluster.all())
        for n in self.cluster.all():
            self.cluster.restart(n)
        self.create("f-last")
        self.cluster.digests()

    def test_cleaning_reports_a_member_that_is_down(self):
        leader = self.cluster.leader()
        down = self.cluster.others(leader)[0]
        self.cluster.kill(down)
        self.addCleanup(self.cluster.restart, down)
        done = subprocess.run([CTL, "keep", "clean", "-e", self.cluster.address(leader)], capture_output=True,
                              text=True, timeout=quorder.HANG, check=False)
        self.assertEqual(done.returncode, 3, done.stderr)
        self.assertIn(f"unreachable: {self.cluster.address(down)}", done.stderr)

    def ctl(self, *words, lines=""):
        done = subprocess.run([CTL, *words, "-e", ",".join(self.cluster.addresses())], input=lines,
                              capture_output=True, text=True, timeout=600, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout


class Report(quorder.Test):
    """The result names what was erased and what was not. A dry run predicts it, and changes nothing."""
    nodes = 1
    machines = (PARCEL, PARCEL.replace("parcel", "letter").replace(", personal: true", ""))

    def setUp(self):
        self.client = self.enterContext(self.cluster.client(self.rng))

    def create(self, order, customer, machine="parcel", ends=True, **attributes):
        self.client.call("order.create", id=order, machine=machine, attributes={"customer": customer, **attributes})
        if ends:
            self.client.call("order.transition", id=order, event="deliver")

    def ctl(self, *words, lines="", status=0):
        done = subprocess.run([CTL, "order", "forget", *words, "-e", self.cluster.address(1)], input=lines,
                              capture_output=True, text=True, timeout=quorder.HANG, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        return [line.split() for line in done.stdout.splitlines()], done.stderr

    def last_seq(self):
        return self.client.call("feed.read", from_seq=1, limit=1)["high_seq"]

    def test_a_dry_run_predicts_the_result(self):
        self.create("a-ended", "a", name="Ada")
        self.create("a-live", "a", ends=False, phone="555-a")
        request = {"machine": "parcel", "match": {"customer": "a"}, "reason": "request"}
        before = self.last_seq()
        predicted = self.client.call("order.forget", dry_run=True, **request)
        self.assertEqual(predicted, {
            "forgotten": 1, "waiting": 1, "cursor": None, "erased": ["name"], "personal": ["name", "phone"],
            "waiting_orders": [{"id": "a-live", "state": "SENT"}], "dry_run": True})
        self.assertEqual(self.last_seq(), before)
        self.assertEqual(self.client.call("order.forget", **request), dict(predicted, dry_run=False))
        for dry_run in (True, False):
            self.assertEqual(self.client.call("order.forget", dry_run=dry_run, **request)["erased"], [])
        self.refused(200, self.client.call, "order.forget", id="none", reason="request", dry_run=True)

    def test_a_value_that_only_a_long_history_has(self):
        self.create("b", "b", ends=False, phone="555-b")
        self.client.call("order.transition", id="b", event="call", attributes={"phone": None})
        for _ in range(11):
            self.client.call("order.batch", atomic=False, operations=[
                {"op": "transition", "id": "b", "event": "call", "attributes": {"grams": n}} for n in range(100)])
        self.client.call("order.transition", id="b", event="deliver")
        for dry_run in (True, False):
            self.assertEqual(self.client.call("order.forget", id="b", reason="r", dry_run=dry_run)["erased"], ["phone"])

    def test_the_command_names_attributes_and_waiting_orders(self):
        for n in range(101):  # Two pages.
            self.create(f"c-{n}", "c", **({"phone": "555-c"} if n == 0 else {"name": "Ada"}))
        self.create("c-live", "c", ends=False)
        select = ("--machine", "parcel", "--match", "customer=c")
        predicted, warnings = self.ctl(*select, "--dry-run")
        self.assertIn("dry run", warnings)
        self.assertIn("name", self.client.call("order.get", id="c-1")["attributes"])
        lines, warnings = self.ctl(*select, "--reason", "request")
        self.assertEqual(lines, predicted)
        self.assertEqual(lines[:3], [["forgotten", "101"], ["waiting", "1"], ["erased", "name,", "phone"]])
        self.assertEqual(lines[-1], ["c-live", "SENT"])
        self.assertNotIn("Warning", warnings)
        self.assertIn("no `personal` attribute has a value", self.ctl(*select, "--reason", "again")[1])
        self.ctl(*select, status=2)

    def test_the_command_warns_if_it_erases_nothing(self):
        self.create("d-letter", "d", machine="letter", name="Ada")
        self.create("d-parcel", "d", name="Ada")
        lines, warnings = self.ctl("-", "--reason", "request", "-o", "json", lines="d-letter\nd-parcel\n")
        result = json.loads(" ".join(word for line in lines for word in line))
        self.assertEqual((result["forgotten"], result["erased"]), (2, ["name"]))
        self.assertIn("no attribute of 1 order is erased, because its machine marks none as `personal`", warnings)
        self.assertIn("no order matches", self.ctl("--machine", "parcel", "--match", "customer=x", "--dry-run")[1])


class Daily(quorder.Test):
    """Nodes with a simulated wall clock."""
    machines = (PARCEL,)

    @classmethod
    def setUpClass(cls):
        cls.clock = Clock(int(time.time() * 1e6))
        cls.addClassCleanup(cls.clock.path.unlink)
        cls.environment = cls.clock.environment
        super().setUpClass()

    def test_files_are_clean_within_a_day(self):
        with self.cluster.client(self.rng) as client:
            client.call("order.create", id="p-1", machine="parcel",
                        attributes={"customer": "c-1", "name": SECRETS[0]})
            client.call("order.transition", id="p-1", event="deliver")
            client.call("order.forget", id="p-1", reason="request of May")
            self.clock.move(self.clock.now + DAY_US)
            seq = client.call("order.create", id="p-2", machine="parcel",
                              attributes={"customer": "c-2"})["seq"]
        for n in self.cluster.all():
            with self.cluster.at(n) as client:
                client.call("order.get", id="p-2", consistency="local", min_seq=seq)
            eventually(lambda n=n: self.cluster.metric(n, "quorder_keep_unclean_seconds") == 0,
                       what=f"clean files of node {n}")
            self.assertEqual(files_with(self.cluster, n, SECRETS), [], f"node {n}")


if __name__ == "__main__":
    quorder.main()
