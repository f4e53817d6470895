"""
Goal: `order send` books each payment of a file exactly once, or reports its row.
Method: each test has its own machine with a cycle. Each file is first sent as a dry run, which must predict
the real run.
"""

import json
import re
import subprocess
from typing import Any

import harness

BILL = """
initial: OPEN
attributes:
  cents: {type: integer}
  paid:  {type: integer, max: 5000}
  tip:   {type: integer}
  bank:  {type: string, unique: true}
  payer: {type: string, personal: true}
states:
  OPEN: {}
  PART: {}
  LATE: {}
  WARNED: {timeout: {after: 30d, event: close}}
  CLOSED: {final: true}
events:
  pay:    {from: [OPEN, LATE, PART, WARNED], to: PART, requires: [cents], accepts: [bank, payer],
           set: {paid: paid + cents}}
  refund: {from: PART, requires: [cents], set: {paid: paid - cents}}
  thank:  {from: PART, requires: [tip], set: {paid: paid + tip, tip: nil}}
  remind: {from: [OPEN, PART], to: LATE, accepts: [bank]}
  warn:   {from: [OPEN, PART], to: WARNED, accepts: [bank]}
  close:  {from: [PART, WARNED], to: CLOSED}
"""
DELIVERY = """
initial: OPEN
attributes: {goods: {type: counts}, parent: {type: string}}
states: {OPEN: {}, AWAY: {}, CLOSED: {final: true}}
events:
  receive: {from: AWAY, to: OPEN, RULE}
  leave:   {from: OPEN, to: AWAY}
  close:   {from: OPEN, to: CLOSED}
"""
DATED = "id,state,cents,entered_at "
CYCLE = DATED + "@a,LATE,,2025-02-01 @a,PART,500,2025-02-09 "


class Bills(harness.Test):
    def setUp(self) -> None:
        self.name = self.id().rsplit(".", 1)[1][5:50]
        self.client = self.enterContext(self.cluster.client())
        self.file = self.cluster.directory / "refused"
        self.define(BILL)
        self.create("a")

    def define(self, source: str, version: int = 7) -> None:
        self.client.call("machine.put", source=f"machine: {self.name}\nversion: {version}{source}",
                         accept=["retention"])

    def create(self, *orders: str) -> None:
        self.client.call("order.batch", atomic=True, operations=[
            {"op": "create", "id": self.name + order, "machine": self.name, "since": 10**15}
            for order in orders])

    def event(self, event: str, order: str = "a", **params: Any) -> None:
        self.client.call("order.transition", id=self.name + order, event=event, **params)

    def undo(self, *words: str) -> None:
        self.ctl("order", "undo", "--since=1h ago", "--event=pay", "--machine", self.name, "--reason=r",
                 *words)

    def paid(self, order: str = "a") -> int:
        return int(self.client.call("order.get", id=self.name + order)["attributes"].get("paid", 0))

    def table(self, rows: str) -> str:
        """In a single line, spaces separate the rows. `@` begins the id of an order."""
        return (rows if "\n" in rows else "\n".join(rows.split()) + "\n").replace("@", self.name)

    def send(self, rows: str, words: str = "", moved: int = 0, refused: int = 0) -> str:
        """Returns the messages of the dry run and the real run."""
        results, messages = [], ""
        for more in ["--dry-run"], []:
            out, err = self.ctl("order", "send", "-", "-m", self.name, "-o", "json", "--refused", self.file,
                                *words.split(), *more, input=self.table(rows), status=min(refused, 1))
            sums = json.loads(out)
            self.assertEqual((sums["moved"], sums["refused"], sums["unchanged"]),
                             (moved, refused, sums["rows"] - moved - refused), err)
            results.append((sums["events"], self.file.read_text()))
            messages += err
        self.assertEqual(results[0], results[1])
        self.assertNotRegex(messages, "(new|omit) --run|order transition")
        return messages


class Send(Bills):
    nodes = 1

    def test_cumulative_and_resaved_files(self) -> None:
        self.send(CYCLE, moved=2)
        self.send(CYCLE)
        self.send("Cents;ID;entered_at;State 500;@a;09.02.2025;part ;@a;01.02.2025;late")
        self.send(CYCLE + "@a,LATE,,2025-02-09 @a,PART,500,2025-02-09", moved=2)
        self.assertIn("already sent with other values", self.send(CYCLE.replace("500", "550"), refused=1))
        self.assertEqual(self.paid(), 1000)

    def test_time_that_has_lost_its_seconds(self) -> None:
        self.send(DATED + "@a,PART,5,2025-02-09T10:20:30Z", moved=1)
        self.send(DATED + "@a,PART,5,2025-02-09T10:20:00Z", refused=1)

    def test_ignored_column_is_no_reason_to_resend(self) -> None:
        rows = CYCLE.replace("entered_at", "Date")
        messages = self.send(rows, moved=2)
        self.assertIn("Do not resend applied rows with another --map", messages)
        self.assertNotIn("A rerun does not change", messages)
        self.client.call("order.create", id=self.name + "b", machine=self.name)
        rows, words = "id,cents,Date,Tx @b,7,2025-03-01,t-1", "--event pay --request-id-column Tx"
        self.assertIn("A rerun does not change", self.send(rows, words, moved=1))
        self.ctl("order", "send", "-", "-m", self.name, *words.split(), "--map", "Date=entered_at",
                 input=self.table(rows))
        self.assertEqual(self.paid("b"), 7)

    def test_skipped_row_stays_skipped(self) -> None:
        rows = CYCLE + "@a,PART,,2025-02-10 @a,LATE,,2025-03-01"
        self.assertIn("needs both --event and --request-id-column",
                      self.send(rows, "--event pay --event remind", moved=3))
        self.send(rows)
        self.send(rows.replace("PART,,", "PART,300,"), refused=1)
        self.assertEqual(self.paid(), 500)

    def test_undated_repeat_is_reported_with_the_rows_after_it(self) -> None:
        rows = "id,state,cents @a,LATE, @a,PART,500"
        self.send(rows, moved=2)
        self.assertIn("--request-id-column", self.send(rows, refused=2))
        refused = self.file.read_text()
        self.send(refused, refused=2)
        self.event("remind")
        self.send("id,state,cents @a,PART,300", moved=1)
        self.send("id,state,cents @a,PART,300")
        self.assertEqual(self.paid(), 800)

    def test_event_that_can_only_stay(self) -> None:
        self.event("pay", attributes={"cents": 500})
        rows, words = "id,state,cents @a,PART,100", "--event refund"
        self.assertIn("would be lost", self.send(rows, refused=1))
        self.assertIn("--request-id-column", self.send(rows, words, refused=1))
        self.assertIn("no event `remnid`", self.send("id,state @a,LATE", "--event remnid", refused=1))
        self.assertEqual(self.paid(), 500)

    def test_late_payment_in_a_cumulative_file(self) -> None:
        first, last = DATED + "@a,PART,500,2025-02-01 ", "@a,LATE,,2025-03-01 "
        late = "@a,LATE,,2025-02-05 @a,PART,30,2025-02-09 "
        self.send(first + last, moved=2)
        for rows in first + late + last, first + last + late:
            self.assertIn("a later one was", self.send(rows, refused=1))
        self.assertEqual(self.paid(), 500)

    def test_sorting_drops_no_payment(self) -> None:
        sent = DATED + "@a,PART,100,2025-01-05 @a,LATE,,2025-02-01 "
        self.send(sent, moved=2)
        self.assertIn("would be lost", self.send(sent + "@a,PART,50,2025-01-31", refused=1))
        self.create("b", "c")
        self.event("pay", "b", attributes={"cents": 1})
        ties = "@b,LATE,,2025-03-02 @b,PART,7,2025-03-02 @c,PART,9,2025-03-02 @c,LATE,,2025-03-01"
        self.assertIn("would be lost", self.send(DATED + ties, moved=3, refused=1))
        self.send(self.file.read_text(), moved=1)
        self.assertEqual([self.paid(order) for order in "abc"], [100, 8, 9])
        self.create("d")
        delayed = "@d,PART,100,2025-03-05 @d,LATE,,2025-02-01 @d,PART,50,2025-03-01"
        self.assertIn("would be lost", self.send(DATED + delayed, moved=2, refused=1))

    def test_no_instalment_is_skipped(self) -> None:
        self.send(DATED + "@a,PART,100,2025-01-05 @a,PART,50,2025-01-31", moved=1, refused=1)
        self.send(self.file.read_text(), refused=1)
        self.create("b")
        self.send(DATED + "@b,PART,100,2025-03-01 @b,LATE,,2025-02-01 @b,PART,50,", moved=2, refused=1)
        self.send("id,state,payer @a,PART,eva")  # No event records this value.
        self.create("c")
        self.event("pay", "c", attributes={"cents": 5})
        self.send(DATED + "@c,PART,5,2025-01-01 @c,PART,5,2025-02-01", refused=2)

    def test_the_definition_tells_instalments_from_scans(self) -> None:
        cases = [("accepts: [cents], set: {paid: paid + cents, cents: nil}", "cents", 1),
                 ("requires: [payer], set: {paid: paid + 100}", "payer", 1),
                 ("requires: [cents]", "cents", 1),
                 ("requires: [payer]", "payer", 0),
                 ("accepts: [payer], set: {tip: tip + 1}", "payer", 0)]
        head = BILL[:BILL.index("  pay: ")] + BILL[BILL.index("  remind: "):]
        for version, (rule, column, refused) in enumerate(cases, 8):
            with self.subTest(rule):
                self.define(head + f"  pay: {{from: [OPEN, LATE, PART], to: PART, {rule}}}\n", version)
                self.create(str(version))
                rows = "@N,PART,1,2025-01-05 @N,LATE,,2025-02-01 @N,PART,2,2025-01-31"
                self.send(f"id,state,{column},entered_at " + rows.replace("@N", f"@{version}"),
                          moved=2, refused=refused)

    def test_instalment_for_which_no_event_is_named(self) -> None:
        self.event("pay", attributes={"cents": 5})
        self.send("id,state,cents @a,PART,70 @a,CLOSED,", "--event close", moved=1, refused=1)

    def test_instalment_of_another_version(self) -> None:
        self.event("pay", attributes={"cents": 5})
        self.define(BILL.replace("from: PART, requires", "from: LATE, requires")
                    .replace("[OPEN, LATE, PART, WARNED], to: PART", "OPEN, to: PART")
                    .replace("[PART, WARNED], to", "[LATE, PART, WARNED], to"), 8)
        self.send("id,state,cents @a,PART,70", refused=1)
        self.create("b")
        self.event("pay", "b", attributes={"cents": 5})
        self.send("id,state,cents @b,PART,70")
        self.define(BILL, 9)
        self.send("id,state,cents @b,PART,70", refused=1)

    def test_instalment_with_an_invalid_amount(self) -> None:
        money = "cents: {type: integer, money: currency}\n  currency: {type: string}"
        self.define(BILL.replace("cents: {type: integer}", money), 8)
        self.client.call("order.create", id=self.name + "b", machine=self.name,
                         attributes={"currency": "EUR"})
        self.event("pay", "b", attributes={"cents": 5})
        self.send("id,state,Amount @b,PART,20.005", "--map Amount*money=cents", refused=1)

    def test_a_refused_instalment_can_be_sent_as_advised(self) -> None:
        rows = DATED + "@a,PART,100,2025-01-05 @a,PART,50,2025-01-31"
        self.assertIn("--request-id-column", self.send(rows, moved=1, refused=1))
        row, words = "id,cents,entered_at,Tx @a,50,2025-01-31,t-2", "--event pay --request-id-column Tx"
        self.assertIn("--assume-new", self.send(row, words, refused=1))
        for moved in 1, 0:
            self.send(row, words + " --assume-new", moved=moved)
        self.assertEqual(self.paid(), 150)

    def test_values_for_stock_and_effects_are_instalments(self) -> None:
        cases = {"goods": ("supplies: {ware: goods}", {"mug": 1}),
                 "parent": ("then: [{order: parent, event: close, optional: true}]", "other")}
        self.name += "-2"
        for version, (name, (rule, value)) in enumerate(cases.items(), 1):
            self.define(DELIVERY.replace("RULE", f"accepts: [{name}], {rule}"), version)
            self.create(name)
            row = json.dumps({"id": f"@{name}", "state": "OPEN", name: value}) + "\n"
            self.assertIn("would be lost", self.send(row, refused=1))

    def test_incomplete_instalment(self) -> None:
        self.define(BILL.replace("requires: [cents], accepts: [bank, payer]", "requires: [cents, payer]"), 8)
        self.create("b")
        self.send("id,state,cents,payer @b,PART,100,eva @b,PART,50,", moved=1, refused=1)

    def test_changed_amount_stays_refused(self) -> None:
        self.send(DATED + "@a,PART,5,2025-01-01", moved=1)
        self.assertIn("with other values", self.send(DATED + "@a,PART,6,2025-01-01", refused=1))
        self.send(self.file.read_text(), refused=1)
        self.assertEqual(self.paid(), 5)

    def test_corrected_rows_keep_their_ids(self) -> None:
        self.create("b")
        objects = "".join(json.dumps({"id": "@b", "state": "PART", "cents": cents, "entered_at": day}) + "\n"
                          for cents, day in ((7000, "2025-02-01"), ("x", "2025-02-02")))
        for order, rows in ("a", DATED + "@a,PART,7000,2025-02-01 @a,PART,x,2025-02-02"), ("b", objects):
            self.send(rows, refused=2)
            corrected = re.sub(r'\b7000\b|"x"|\bx\b', "500", self.file.read_text())
            self.send(corrected.replace("send-", "sent-"), refused=2)
            self.send(corrected + corrected.splitlines(keepends=True)[-1], moved=1, refused=2)
            self.event("remind", order)
            self.send(corrected, moved=1)
            self.event("remind", order)
            self.send(corrected)
            self.send(re.sub(r"\b500\b", "400", corrected), refused=2)
            self.send(rows, refused=2)
            self.assertEqual(self.paid(order), 1000)

    def test_row_that_is_corrected_in_both_files(self) -> None:
        self.send(DATED + "@typo,PART,500,2025-02-01", refused=1)
        corrected = self.file.read_text().replace("typo", "a")
        self.send(DATED + "@a,PART,500,2025-02-01", moved=1)
        self.event("remind")
        self.assertIn("identical event", self.send(corrected, refused=1))

    def test_values_that_the_event_overwrites(self) -> None:
        bill = BILL.replace("thank:  {from: PART,", "thank:  {from: OPEN, to: PART,")
        self.define(bill, 8)
        self.create("b")
        row = "id,state,tip,entered_at @b,PART,20,2025-02-01"
        self.send(row, moved=1)
        self.send(row.replace(",20,", ",30,"), refused=1)
        self.define(bill.replace("tip:   {", "tip: {personal: true, "), 9)
        self.send(row)
        self.assertEqual(self.paid("b"), 20)

    def test_ids_reveal_no_values_and_survive_erasure(self) -> None:
        rows = "id,state,entered_at,cents,payer,bank @b,PART,2025-02-01,500,eva,AT1"
        self.send(rows.replace("500,eva,AT1", "7,bob,DE2"), refused=1)
        other = self.file.read_text()
        self.create("b")
        self.send(rows, moved=1)
        self.assertIn(self.client.call("order.history", id=self.name + "b")["events"][1]["request_id"], other)
        self.send(rows.replace("eva", "bob"), refused=1)
        self.define(BILL.replace("unique: true", "unique: true, personal: true"), 8)
        self.send("id,state @b,CLOSED", moved=1)
        self.assertEqual(self.client.call("order.forget", id=self.name + "b", reason="asked")["forgotten"], 1)
        self.send(rows)
        self.send(rows.replace("500", "5"), refused=1)

    def test_renames(self) -> None:
        def rename(text: str) -> str:
            return text.replace("PART", "SOME").replace("cents", "amount")

        self.send(CYCLE, moved=2)
        self.define(rename(BILL) + "migrate: {states: {PART: SOME}, attributes: {cents: amount}}", 8)
        rows = rename(CYCLE + "@a,LATE,,2025-03-01 @a,PART,40,2025-03-09")
        self.send(rows, moved=2)
        self.ctl("machine", "migrate", self.name)
        self.send(rows)
        self.assertEqual(self.paid(), 540)

    def test_rows_that_were_sent_without_ids(self) -> None:
        self.event("pay", attributes={"cents": 500}, since=1739059200 * 10**6)
        self.event("remind")
        self.assertIn("identical event", self.send(CYCLE, refused=1))
        self.send(DATED + "@a,PART,500,2025-02-09 @a,PART,300,2025-02-09", moved=1, refused=1)

    def test_outdated_file_of_refused_rows(self) -> None:
        self.send(DATED + "@b,PART,5,2025-02-01 @b,PART,7,2025-02-01", refused=2)
        outdated = self.file.read_text()
        self.create("b")
        self.send(DATED + "@b,PART,7,2025-02-01", moved=1)
        self.event("remind", "b")
        self.send(outdated, refused=2)
        self.assertEqual(self.paid("b"), 7)

    def test_retention(self) -> None:
        self.send(CYCLE, moved=2)
        self.define(BILL + "keep: 1s", 8)
        harness.eventually(lambda: not self.client.call("order.history", id=self.name + "a")["events"],
                           what="the removal")
        self.assertIn("retention has removed", self.send(CYCLE, refused=2))
        self.event("remind")
        self.assertIn("is not detected", self.send("id,state,cents @a,PART,1", moved=1))
        self.assertEqual(self.paid(), 501)

    def test_distant_rows_do_not_race_against_timeouts(self) -> None:
        orders = [str(n) for n in range(300)]
        self.create(*orders)
        steps = "WARNED,,2025-01-01", "WARNED,,2025-01-02", "PART,5,2025-01-09"
        rows = DATED + " ".join(f"@{order},{step}" for step in steps for order in orders)
        self.assertIn("Not predicted: timeouts", self.send(rows, moved=600))
        self.send(rows)
        self.assertEqual({self.paid(order) for order in orders}, {5})

    def test_rows_after_a_refused_one_are_planned_again(self) -> None:
        self.create("b")
        self.event("remind", attributes={"bank": "taken"})
        self.send("id,state,cents,bank,entered_at @b,WARNED,,taken,2025-01-01 @b,WARNED,,,2025-01-02 "
                  "@b,PART,5,,2025-01-03", moved=2, refused=1)
        self.assertIn(self.name + "a", self.file.read_text())  # Only the node knows the holder.
        self.assertEqual(self.paid("b"), 5)

    def test_history_of_several_pages(self) -> None:
        self.client.call("order.batch", atomic=True, operations=1001 * [
            {"op": "transition", "id": self.name + "a", "event": "pay", "attributes": {"cents": 1}}])
        for moved in 1, 0:
            self.event("remind")
            self.send(DATED + "@a,PART,2,2025-02-01", moved=moved)


class Undone(Bills):
    """Has its own node, because the `keep` of another test would limit the reach of `order undo`."""

    nodes = 1

    def test_undone_rows_are_reported(self) -> None:
        self.create("b")
        rows = DATED + "@a,PART,5,2025-02-01 @b,PART,7,2025-02-01"
        self.send(rows, moved=2)
        self.undo("--id", self.name + "a")
        self.assertIn("sent and then undone", self.send(rows, refused=1))
        for _ in range(2):
            self.assertIn("sent and then undone", self.send(self.file.read_text(), refused=1))
        self.assertEqual((self.paid("a"), self.paid("b")), (0, 7))

    def test_row_that_was_sent_without_an_id(self) -> None:
        self.event("pay", attributes={"cents": 500}, since=1739059200 * 10**6)
        self.undo()
        self.send(DATED + "@a,PART,500,2025-02-09", refused=1)

    def test_order_is_not_past_an_undone_state(self) -> None:
        self.event("remind")
        self.event("pay", attributes={"cents": 5})
        self.event("close")
        self.undo("--event=close")
        self.send("id,state,cents @a,OPEN, @a,PART,7000 @a,CLOSED,", refused=2)


class OldRuns(Bills):
    """The request ids are those that 0.9.0 has given these rows in the runs `march`, `april` and `may`."""

    nodes = 1

    def book(self, cents: int, request_id: str) -> None:
        self.event("pay", attributes={"cents": cents}, request_id=request_id)

    def test_dated(self) -> None:
        self.book(5, "send-de524803f51f-62d0957210000-fff55ac5-1")
        self.undo()
        self.book(5, "send-549e637c193d-62d0957210000-fff55ac5-1")
        self.book(7, "send-b952e7fe06d6-62d0957210000-fff55ac5-1")
        self.event("remind")
        rows = DATED + "@a,PART,5,2025-02-01 @a,PART,7,2025-02-01 "
        self.send(rows)
        self.assertIn("with other values", self.send(rows.replace(",7,", ",8,"), refused=2))
        self.send(rows + "@a,PART,7,2025-02-02", moved=1)
        self.assertEqual(self.paid(), 19)

    def test_undated(self) -> None:
        self.book(5, "send-de524803f51f-0-3fdfbd48-1")
        self.send("id,state,cents @a,PART,5")
        self.event("remind")
        self.assertIn("seems to duplicate", self.send("id,state,cents @a,PART,5", refused=1))
        self.assertEqual(self.paid(), 5)

    def test_refused(self) -> None:
        rows = "id,state,cents,refused_request_id @a,PART,5,send-de524803f51f-0-337546d3-1+0"
        for _ in range(2):
            self.assertIn("refused with --run", self.send(rows, refused=1))
            rows = self.file.read_text()
        self.assertEqual(self.paid(), 0)


class Descending(Bills):
    nodes = 1

    def test_rows_that_0_9_0_has_sent_in_the_sequence_of_the_file(self) -> None:
        """It numbered equal times from the top, and those rows are now reversed."""
        rows = DATED + "@a,PART,7,2025-02-01 @a,LATE,,2025-02-01 @a,PART,5,2025-02-01 @a,LATE,,2025-01-01"
        self.event("pay", attributes={"cents": 7}, request_id="send-0-62d0957210000-41a79353-1")
        self.event("remind", request_id="send-0-62d0957210000-d8493912-1")
        self.event("pay", attributes={"cents": 5}, request_id="send-0-62d0957210000-41a79353-2")
        self.event("remind")
        self.send(rows)
        self.send(rows.replace(DATED, DATED + "@a,PART,100,2025-03-01 "), moved=1)
        self.assertEqual(self.paid(), 112)


class LongValues(Bills):
    nodes = 1

    def test_request_id_is_that_of_0_9_0(self) -> None:
        """Its check covers only the first 1,023 bytes of an attribute."""
        source = BILL.replace("bank", "note").replace(", unique: true", "").replace("requires: [cents], ", "")
        self.define(source.replace("paid: paid + cents", "note: nil"), version=8)
        self.client.call("order.create", id=self.name + "b", machine=self.name)
        self.send(f"id,state,note @b,PART,{'x' * 1500}", moved=1)
        events = self.client.call("order.history", id=self.name + "b")["events"]
        self.assertEqual(events[-1]["request_id"].rpartition("-")[2], "17cc83a8")


class Interrupted(Bills):
    def test_rerun_after_the_command_and_the_leader_are_killed(self) -> None:
        self.file.write_text(self.table(DATED + " @a,PART,1,2025-02-01 @a,LATE,,2025-02-01" * 200))
        words = ["order", "send", self.file]
        first = harness.Process([harness.CTL, "-e", ",".join(self.cluster.addresses()), *words],
                                stdout=subprocess.DEVNULL)
        try:
            harness.eventually(self.paid, what="the first payment")
            self.cluster.kill(self.cluster.leader())
        finally:
            first.kill()
            first.wait()
        self.ctl(*words)
        self.assertEqual(self.paid(), 200)
