"""
Goal: an import reports exactly the timeouts that the cluster will not fire, and needs consent for them.
Its advice works.
Method: import small files into one node, and compare the reports with the orders' deadlines.
"""

import json
import re
import time

import harness

PLAN = """
machine: plan
version: 1
initial: TRIAL
attributes: {due_at: {type: timestamp}, gift: {type: boolean, immutable: true}, card: {type: string}}
states:
  TRIAL:  {timeout: {after: 7d, event: end}}
  ACTIVE: {timeouts: [{at: due_at, event: renew}, {at: due_at - 3d, event: remind}]}
  ENDED:  {final: true}
events:
  start:  {from: TRIAL, to: ACTIVE, requires: [card]}
  remind: {from: ACTIVE}
  renew:  {from: ACTIVE, set: {due_at: due_at + 30d}}
  end:    {from: [TRIAL, ACTIVE], to: ENDED}
"""
ACCEPT = "--accept=expired"
DAY = 86_400_000_000


def now():
    return time.time_ns() // 1000


class Cutover(harness.Test):
    nodes = 1
    machines = (PLAN,)

    def load(self, table, *options, status=0):
        return self.ctl("order", "import", "-", "-m", "plan", *options, input=table.encode(), status=status)

    def expired(self, table, *options, status=0):
        summary = json.loads(self.load(table, "-o", "json", *options, status=status).stdout)
        timeouts = summary.get("expired_timeouts", [])
        self.assertEqual(summary.get("expired", 0), len(timeouts))
        return [(one["id"], one["state"], one["event"], one["due_at"]) for one in timeouts]

    def order(self, order):
        return self.cluster.at(1).call("order.get", id=order)

    def test_dry_runs_and_reruns_report_the_same_timeouts(self):
        start = now()
        table = (f"id,state,created_at,due_at,gift\nboth,ACTIVE,,{start - DAY},\none,ACTIVE,,{start + DAY},\n"
                 f"later,ACTIVE,,{start + 4 * DAY},\nnever,ACTIVE,,,\nold,TRIAL,{start - 10 * DAY},,\n"
                 f"undated,TRIAL,,,\nended,ENDED,,{start - DAY},\nrefused,ACTIVE,,{start - DAY},perhaps\n")
        expected = [("both", "ACTIVE", "remind", start - 4 * DAY), ("old", "TRIAL", "end", start - 3 * DAY),
                    ("one", "ACTIVE", "remind", start - 2 * DAY), ("both", "ACTIVE", "renew", start - DAY)]
        for options in ["--dry-run"], []:
            self.assertEqual(self.expired(table, *options, status=4), expected)
        self.ctl("order", "get", "later", status=1)
        for options in [ACCEPT, "--dry-run"], [ACCEPT], ["--dry-run"], []:
            self.assertEqual(self.expired(table, *options, status=1), expected)
        self.assertEqual([self.order(order)["deadline"] for order in ("both", "old", "one")],
                         [None, None, {"at": start + DAY, "event": "renew"}])
        self.ctl("order", "transition", "both", "renew")
        self.assertEqual(self.order("both")["deadline"], {"at": start + 26 * DAY, "event": "remind"})

    def test_one_new_order_among_many_needs_consent(self):
        table = "id,state,entered_at\n" + "".join(f"m-{n},TRIAL,2020-01-01\n" for n in range(600))
        self.load(table, ACCEPT)
        messages = self.load(table + "m-new,TRIAL,2019-01-01\n", status=4).stderr
        self.assertRegex(messages, '^1 timeout .* would never fire:\n  order "m-new".*\nexpired .*\n'
                                   "Nothing was changed.* --accept expired\n$")
        self.load(table, "--accept=stock", status=2)

    def test_the_check_changes_no_rows_or_messages(self):
        self.assertEqual(self.load("id,state\nk-1,TRIAL\n---\n").stderr.count("Ignoring line 3"), 1)
        self.assertIn("1 imported", self.load('{"id": "k-2", "state": "TRIAL"}').stdout)

    def test_the_check_finds_a_state_however_it_is_given(self):
        head, old = "id,state,entered_at\nw-1,ENDED,\n", {"id": "w-2", "entered_at": "2020-01-01"}
        for text, *options in [
                (head + "w-2,trial,2020-01-01\n",),
                (head + "w-2,,2020-01-01\n", "--state=TRIAL"),
                (head + "w-2,ENDED,2020-01-01\n", "--state=ENDED=TRIAL"),
                (head + "w-2,,2020-01-01\nw-2,TRIAL,\n",),
                (json.dumps(old | {"state": "TRIAL"}),),
                (json.dumps(old), "--state=TRIAL"),
                (json.dumps(old | {"plan": {"now": "new"}}), "--map=plan.now=state", "--state=new=TRIAL")]:
            self.assertEqual([one[0] for one in self.expired(text, *options, status=4)], ["w-2"], text)

    def test_each_pass_skips_quoted_lines_above_the_header(self):
        self.assertIn("1 imported", self.load('"Report\t1\nMay"\nid\tstate\nq-1\tTRIAL\n').stdout)

    def test_an_export_shows_which_timeouts_have_fired(self):
        self.cluster.at(1).call("order.create", id="x", machine="plan", attributes={"due_at": now() + DAY})
        self.ctl("order", "transition", "x", "start", "-a", "card=visa")
        harness.eventually(lambda: self.order("x")["version"] == 3, what="the reminder")
        lines = self.ctl("order", "export", "plan", "-o", "jsonl").stdout.splitlines()
        order, = (one for one in map(json.loads, lines) if one["id"] == "x")
        self.load(json.dumps(order | {"id": "x-copy"}), "--keep-versions")
        pending = {"at": now() - 2 * DAY, "event": "remind"}
        self.load(json.dumps(order | {"id": "x-late", "deadline": pending}), "--keep-versions", status=4)

    def test_a_deadline_that_passes_during_the_import_is_no_success(self):
        start = now()
        entered = {f"slow-{n}": start - 7 * DAY + n * 3000 for n in range(10, 1000, 3)}
        table = "id,state,entered_at\n" + "".join(f"{order},TRIAL,{at}\n" for order, at in entered.items())
        done = self.load(table, "-o", "json", status=None)
        self.assertEqual(done.returncode != 0, "expired" in json.loads(done.stdout), done.stderr)

    def test_each_timeout_is_either_reported_or_fired(self):
        """The timeouts fall due around the time of the import. All are due at the time of the rerun."""
        start = now()
        entered = {f"race-{n}": start - 7 * DAY + n * 10_000 for n in range(-5, 100)}
        table = "id,state,entered_at\n" + "".join(f"{order},TRIAL,{at}\n" for order, at in entered.items())
        reported = self.expired(table, ACCEPT)
        harness.eventually(lambda: not any(self.order(order)["deadline"] for order in reversed(entered)),
                           what="the timeouts")
        self.assertEqual([one[0] for one in reported],
                         [order for order in entered if self.order(order)["state"] == "TRIAL"])
        self.assertEqual(self.expired(table), reported)
        self.assertEqual(self.expired(table, "--dry-run"), reported)

    def test_the_warning_shows_the_latest_timeouts(self):
        years = self.rng.sample(range(1975, 2020), 45)
        table = "id,state,entered_at\n" + "".join(f"y-{year},TRIAL,{year}-01-01\n" for year in years)
        warning = self.load(table, ACCEPT).stderr
        self.assertIn("45 timeouts expired before the import, and will not fire.", warning)
        self.assertEqual(re.findall(r'order "(.*)": `end` was due at (.*)', warning),
                         [(f"y-{year}", f"{year}-01-08T00:00:00Z") for year in range(2010, 2020)])
        self.assertIn("run the command again with -o json", warning)
        self.assertEqual(len(self.expired(table)), 45)

    def test_an_old_import_after_a_new_version(self):
        def put(version):
            source = PLAN.replace("plan\nversion: 1", f"old\nversion: {version}")
            self.cluster.at(1).call("machine.put", source=source)

        def load(*options):
            return self.ctl("order", "import", "-", "-m", "old", *options,
                            input=b"id,state,due_at\nlate,ACTIVE,2020-01-01\n").stderr

        put(1)
        warning = load(ACCEPT)
        put(2)
        for options in [], ["--dry-run"]:
            self.assertIn("skipped the timeouts of 1 existing order.", load(*options))
            self.assertIn(warning, load(*options, "--machine-version", "1"))
        self.assertIn("set the next due time with `quorderctl order amend`", warning)
        due_at = now() + 9 * DAY
        self.ctl("order", "amend", "late", "--reason", "skipped", "-a", f"due_at:={due_at}")
        self.assertEqual(self.order("late")["deadline"], {"at": due_at - 3 * DAY, "event": "remind"})

    def test_booleans_of_psql(self):
        self.load("id,state,gift,card\nb-1,TRIAL,t,t\nb-2,TRIAL,f,f\n")
        self.assertEqual([self.order(order)["attributes"] for order in ("b-1", "b-2")],
                         [{"gift": True, "card": "t"}, {"gift": False, "card": "f"}])

    def test_the_advice_for_changed_rows_works(self):
        self.load("id,state,gift\nc-1,TRIAL,t\nc-2,TRIAL,t\n")
        changed = "id,state,gift,card\nc-1,ENDED,f,\nc-2,ACTIVE,t,visa\n"
        advice = self.load(changed, status=1).stderr
        self.assertIn("`quorderctl order amend ID --reason TEXT` with --state or -a", advice)
        self.ctl("order", "amend", "c-1", "--reason", "changed", "--state", "ENDED", "-a", "gift:=false")
        self.assertIn("order send` with a file that has only id, state and the event's attributes", advice)
        self.ctl("order", "send", "-", input=b"id,state,card\nc-2,ACTIVE,visa\n")
        self.assertIn("2 existed already, 0 refused", self.load(changed).stdout)
