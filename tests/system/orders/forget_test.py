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

import pytest

import harness
from harness import BUILD, CTL, Refused, eventually
from harness.simulated_clock import Clock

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


class Forget(harness.Test):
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
        listed = [line for line in self.ctl("order", "forgotten").stdout.split() if line[:2] == "m-"]
        self.assertEqual(listed, [f"m-{n:03}" for n in range(300)])
        self.assert_forgotten("m-299")
        again = self.ctl("order", "forget", "-", "--reason", "restored", "-o", "json",
                         input="\n".join(["unknown", *listed])).stdout
        self.assertIn('"forgotten": 300', again)
        self.assertEqual(self.client.call("order.get", id="m-000")["version"], 3)

    def test_a_list_of_ids_from_windows(self):
        for parcel in ("list-1", "list-2"):
            self.create(parcel)
            self.send(parcel, "deliver")
        self.ctl("order", "forget", "-", "--reason", "request of May", input="\ufefflist-1\r\n\r\nlist-2\r\n")
        self.assert_forgotten("list-1")
        self.assert_forgotten("list-2")

    def test_ids_with_control_characters(self):
        parcel = "x\x9b2J\u202e\\n"
        self.create(parcel)
        self.send(parcel, "deliver")
        self.client.call("order.forget", id=parcel, reason="request of May")
        self.assertIn(parcel, self.ctl("order", "forgotten").stdout.split("\n"),
                      "`order forget -` needs exact ids")
        self.assertIn(r'"x\u009b2j\u202e\\n"', self.ctl("order", "forgotten", "-o", "jsonl").stdout.lower())
        self.assertIn(r"x\u009b2J\u202e\\n", self.ctl_on_terminal("order", "forgotten").split())

    def ctl_on_terminal(self, *words):
        screen, terminal = os.openpty()
        shown = b""
        with harness.Process([CTL, *words, "-e", ",".join(self.cluster.addresses())], stdout=terminal):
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
        done = harness.run([CTL, "keep", "clean", "-e", self.cluster.address(leader)], capture_output=True,
                           text=True, timeout=harness.HANG, check=False)
        self.assertEqual(done.returncode, 3, done.stderr)
        self.assertIn(f"unreachable: {self.cluster.address(down)}", done.stderr)


class Report(harness.Test):
    """The result names what was erased and what was not. A dry run predicts it, and changes nothing."""
    nodes = 1
    machines = (PARCEL, PARCEL.replace("parcel", "letter").replace(", personal: true", ""))

    def setUp(self):
        self.client = self.enterContext(self.cluster.client(self.rng))

    def create(self, order, customer, machine="parcel", ends=True, **attributes):
        self.client.call("order.create", id=order, machine=machine, attributes={"customer": customer, **attributes})
        if ends:
            self.client.call("order.transition", id=order, event="deliver")

    def run_forget(self, *words, lines="", status=0):
        out, err = self.ctl("order", "forget", *words, input=lines, status=status)
        return [line.split() for line in out.splitlines()], err

    def last_seq(self):
        return self.client.call("feed.read", from_seq=1, limit=1)["high_seq"]

    def test_a_dry_run_predicts_the_result(self):
        self.create("a-ended", "a", name="Ada")
        self.create("a-live", "a", ends=False, phone="555-a")
        request = {"machine": "parcel", "match": {"customer": "a"}, "reason": "request"}
        before = self.last_seq()
        predicted = self.client.call("order.forget", dry_run=True, **request)
        self.assertEqual(predicted.pop("selected"),
                         [{"id": order, "attributes": {"customer": "a"}} for order in ("a-ended", "a-live")])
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
        predicted, warnings = self.run_forget(*select, "--dry-run")
        self.assertIn("dry run", warnings)
        self.assertIn("name", self.client.call("order.get", id="c-1")["attributes"])
        lines, warnings = self.run_forget(*select, "--reason", "request")
        self.assertEqual(lines[:3] + lines[-3:], predicted[:3] + predicted[-3:])
        self.assertIn(["c-100", '{"customer":"c"}'], predicted)
        self.assertEqual(lines[:3], [["forgotten", "101"], ["waiting", "1"], ["erased", "name,", "phone"]])
        self.assertEqual(lines[-1], ["c-live", "SENT"])
        self.assertNotIn("Warning", warnings)
        self.assertIn("no `personal` attribute has a value", self.run_forget(*select, "--reason", "again")[1])
        self.run_forget(*select, status=2)

    def test_the_command_warns_if_it_erases_nothing(self):
        self.create("d-letter", "d", machine="letter", name="Ada")
        self.create("d-parcel", "d", name="Ada")
        lines, warnings = self.run_forget("-", "--reason", "request", "-o", "json",
                                          lines="d-letter\nd-parcel\n")
        result = json.loads(" ".join(word for line in lines for word in line))
        self.assertEqual((result["forgotten"], result["erased"]), (2, ["name"]))
        self.assertIn("no attribute of 1 order is erased, because its machine marks none as `personal`", warnings)
        self.assertIn("no order matches",
                      self.run_forget("--machine", "parcel", "--match", "customer=x", "--dry-run")[1])


GUEST = """
machine: guest
version: 1
initial: IN
attributes:
  email: {type: string, personal: true, indexed: loose}
  phone: {type: string, personal: true, indexed: loose}
states: {IN: {}, OUT: {final: true}}
events: {leave: {from: IN, to: OUT}}
"""


class Spellings(harness.Test):
    """A loose index finds the orders of other persons too. The caller must choose which to erase."""
    make_cluster = harness.TemporaryNode
    nodes = 1
    flags = ("--log-level", "debug")

    def setUp(self):
        self.client = self.enterContext(self.cluster.client(self.rng))
        self.machine = self.id().split(".test_")[1][:40]
        self.client.call("machine.put", source=GUEST.replace("guest", self.machine))
        self.orders = []

    def create(self, *values, name="email", **others):
        ids = [f"{self.machine}-{len(self.orders) + n:03}" for n in range(len(values))]
        self.client.call("order.batch", atomic=True, operations=[
            operation for order, value in zip(ids, values) for operation in (
                {"op": "create", "id": order, "machine": self.machine, "attributes": {name: value, **others}},
                {"op": "transition", "id": order, "event": "leave"})])
        self.orders += ids

    def left(self, name="email"):
        orders = self.client.call("order.get_many", ids=self.orders)["orders"]
        return [order["attributes"][name] for order in orders if order["attributes"]]

    def forget(self, match, **params):
        match = match if isinstance(match, dict) else {"email": match}
        return self.client.call("order.forget", machine=self.machine, match=match, reason="request", **params)

    def assert_must_choose(self, match, **params):
        self.assertEqual(self.refused(100, self.forget, match, **params)["field"], "spellings")

    def run_forget(self, *words, status=0):
        return self.ctl("order", "forget", "--machine", self.machine, *words, status=status).output

    def test_the_caller_chooses(self):
        values = ["annalena@example.org", "anna-lena@example.org", "Anna Lena@Example.org",
                  "a-nnalena@example.org", "(anna)lena@example.org"]
        self.create(*values)
        self.assert_must_choose("annalena@example.org")
        predicted = self.forget("annalena@example.org", dry_run=True)
        self.assertEqual((predicted["forgotten"], predicted["spellings"]), (0, values[:2] + values[3:]))
        self.assertEqual([one["attributes"]["email"] for one in predicted["selected"]], values)
        self.assert_must_choose("annalena@example.org",
                                spellings=["annalena@example.org", "annalina@example.org"])
        self.assertEqual(self.left(), values)
        chosen = self.forget("annalena@example.org", spellings=["ANNALENA@example.org"])
        self.assertEqual(chosen["forgotten"], 2)
        self.assertEqual(self.forget("annalena@example.org", spellings=values[3:])["forgotten"], 2)
        self.assert_must_choose("annalena@example.org")  # A repeat finds only the other person.
        self.assertEqual(self.left(), ["anna-lena@example.org"])
        self.assertEqual(self.forget("Anna-Lena@example.org")["forgotten"], 1)
        self.assertNotIn("example.org", self.cluster.log(1).read_text())

    def test_a_later_page_has_another_spelling(self):
        self.create(*["eva@example.org"] * 3, "e-va@example.org", *["eva@example.org"] * 3)
        self.assert_must_choose("eva@example.org", limit=2)
        for params, counts in (({"dry_run": True}, [0, 0, 0, 0]),
                               ({"spellings": ["eva@example.org"]}, [2, 2, 2])):
            pages = [self.forget("eva@example.org", limit=2, **params)]
            while pages[-1]["cursor"]:
                pages.append(self.forget("eva@example.org", limit=2, cursor=pages[-1]["cursor"], **params))
            self.assertEqual([page["forgotten"] for page in pages], counts)
        self.assertEqual(self.left(), ["e-va@example.org"])

    def test_another_spelling_appears_between_pages(self):
        self.create(*["eva@example.org"] * 3)
        cursor = self.forget("eva@example.org", limit=2)["cursor"]
        self.create("e-va@example.org")
        self.assert_must_choose("eva@example.org", limit=2, cursor=cursor)
        self.assertEqual(self.left(), ["eva@example.org", "e-va@example.org"])

    def test_numbers(self):
        self.create("+43 1 234-56", "+431234-56", "12/3", "1/23", name="phone")
        self.assertEqual(self.forget({"phone": "+43123456"})["forgotten"], 2)
        self.assert_must_choose({"phone": "12/3"})
        self.create("anna-1@example.org")
        self.assert_must_choose("anna1@example.org")

    def test_two_attributes(self):
        self.create("eva@example.org", phone="1-2")
        self.create("e-va@example.org", phone="12")
        match = {"email": "eva@example.org", "phone": "12"}
        self.assertEqual(self.forget(match, dry_run=True)["spellings"],
                         ["eva@example.org", "e-va@example.org", "1-2", "12"])
        self.assertEqual(self.forget(match, spellings=["eva@example.org"])["forgotten"], 1)
        self.assertEqual(self.left(), ["e-va@example.org"])

    def test_a_list_in_a_later_version(self):
        self.create("eva@example.org")
        self.client.call("machine.put", source=GUEST.replace("guest", self.machine).replace(
            "version: 1", "version: 2").replace("string, personal: true, indexed: loose",
                                                "list, personal: true, indexed: true", 1))
        self.create(["bob@example.org", "Eva@example.org"], ["bob@example.org", "e-va@example.org"])
        eventually(lambda: self.client.call("order.list", machine=self.machine,
                                            match={"email": "eva@example.org"})["complete"],
                   what="the new index")
        self.assertEqual(self.forget("eva@example.org", dry_run=True)["spellings"],
                         ["eva@example.org", "e-va@example.org"])
        self.assert_must_choose("eva@example.org")
        self.assertEqual(self.forget("eva@example.org", spellings=["eva@example.org"])["forgotten"], 2)
        self.assertEqual(self.left(), [["bob@example.org", "e-va@example.org"]])

    def test_many_spellings_and_long_values(self):
        self.create(*["a" + "-" * 10000 + "-" * n for n in range(30)])
        self.assert_must_choose("a")
        predicted = self.forget("a", dry_run=True)
        self.assertEqual((len(predicted["spellings"]), len(predicted["selected"])), (16, 27))
        self.assertEqual(len(self.forget("a", dry_run=True, cursor=predicted["cursor"])["selected"]), 3)

    def test_the_command(self):
        self.create("eva@example.org", "e-va@example.org")
        match = ("--match", "email=eva@example.org")
        self.assertRegex(self.run_forget(*match, "--dry-run"),
                         r"(?s)-001 .*e-va@example.org.*nothing would be erased")
        self.assertRegex(self.run_forget(*match, "--reason", "request", status=1),
                         r"(?s)`eva@example.org`, `e-va@example.org`.*--spelling VALUE")
        self.assertRegex(self.run_forget(*match, "--reason", "request", "--spelling", "eva@example.org"),
                         "forgotten +1")
        self.assertEqual(self.left(), ["e-va@example.org"])
        self.assertIn("no order matches", self.run_forget("--match", "email=a", "--reason=r", status=1))
        for ids, status in ("unknown\n", 1), ("", 0), (f"unknown\n{self.orders[0]}\n", 0):
            self.ctl("order", "forget", "-", "--reason=r", input=ids, status=status)

    def test_the_list_includes_waiting_orders(self):
        self.create("a", "b")
        ids = sorted(self.orders + [f"{order}-live" for order in self.orders])
        for order in ids:
            if order.endswith("live"):
                self.client.call("order.create", id=order, machine=self.machine)
            self.client.call("order.forget", id=order, reason="request")
        for waiting, expected in ((False, self.orders), (True, ids)):
            page, listed = {"cursor": self.machine}, []
            while page["cursor"]:
                page = self.client.call("order.forgotten", waiting=waiting, limit=1, cursor=page["cursor"])
                listed += page["orders"]
            self.assertEqual([order for order in listed if order.startswith(self.machine)], expected)


@pytest.mark.smoke
class Restore(harness.Test):
    """The commands of the runbook keep the list of forgotten orders, and apply it to an older backup."""
    nodes = 1
    machines = (PARCEL,)

    def run_line(self, start, address):
        page = (harness.ROOT / "docs" / "operate" / "runbooks" / "forget-a-person.md").read_text()
        [line] = [line for line in page.splitlines() if line.strip().startswith(start)]
        return harness.run(line.replace("/srv/quorder", "."), shell=True, cwd=self.cluster.directory,
                           env=dict(os.environ, PATH=f"{CTL.parent}:{os.defpath}", QUORDER_ENDPOINTS=address),
                           capture_output=True, text=True, timeout=harness.HANG, check=True).stdout

    def test_the_list_survives_and_is_applied(self):
        backup, data = self.cluster.directory / "backup", self.cluster.directory / "restored"
        address = f"127.0.0.1:{self.cluster.base + 8}"
        with self.cluster.client(self.rng) as client:
            for order in ("ended", "live", "other"):
                client.call("order.create", id=order, machine="parcel",
                            attributes={"customer": order, "name": "Ada"})
            client.call("order.transition", id="ended", event="deliver")
            harness.run([CTL, "backup", "create", backup, "-e", self.cluster.address(1), "-t", "60s"],
                        check=True, capture_output=True, timeout=harness.HANG)
            client.call("order.create", id="later", machine="parcel", attributes={"customer": "later"})
            for order in ("ended", "live", "later"):
                client.call("order.forget", id=order, reason="request")
        for _ in range(2):
            self.run_line("quorderctl order forgotten", self.cluster.address(1))
        quorderd = BUILD / "src" / "server" / "quorderd"
        harness.run([quorderd, "restore", "--open", "--from", backup, "--data", data, "--id", "1",
                     "--cluster", "again", f"--member=1={address}"],
                    check=True, capture_output=True, timeout=harness.HANG)
        node = self.enterContext(harness.Process([quorderd, "--data", data], stderr=subprocess.DEVNULL))
        self.addCleanup(node.terminate)
        with harness.Client([address]) as client:
            def has_name(order):
                return "name" in client.call("order.get", id=order)["attributes"]

            self.assertTrue(has_name("ended"))
            self.run_line("quorderctl order forgotten", address)  # A nightly job runs before the operator.
            self.run_line("touch ", address)
            self.assertRegex(self.run_line("grep ", address),
                             r"forgotten +1\nwaiting +1\n")
            for order in ("live", "other"):
                client.call("order.transition", id=order, event="deliver")
            eventually(lambda: not has_name("live"), what="the erasure of the order that has waited")
            self.assertEqual([has_name("ended"), has_name("other")], [False, True])


class Daily(harness.Test):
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
