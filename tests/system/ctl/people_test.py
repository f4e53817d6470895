"""
Goal: quorderctl has the conveniences of other command-line tools: all pages of a list, YAML, diagrams,
completion, helpful errors, and files in any encoding.
Method: run the command on a cluster as a person would, and test completion in bash.
"""

import json
import os
import re
import shutil

import harness
from harness import BUILD, CTL

LARGER_THAN_ANY_DISK = str(1 << 60)
DEFINITION = """machine: walk
version: 1
initial: HERE
states: {HERE: {}, THERE: {}, GONE: {final: true}}
events: {go: {from: HERE, to: THERE}, back: {from: THERE, to: HERE}, leave: {from: HERE, to: GONE}}
"""
TRIP = """machine: trip
version: 1
initial: ASKED
attributes: {booked_by: {type: string, required: true}, rider: {type: string, required: true}}
states: {ASKED: {}, OVER: {final: true}}
events: {create: {set: {booked_by: actor}}, end: {from: ASKED, to: OVER}}
"""


class People(harness.Test):
    machines = (DEFINITION, TRIP)

    def with_endpoints(self):
        return dict(os.environ, QUORDER_ENDPOINTS=" , ".join(self.cluster.addresses()) + "\r")

    def wait_for_status(self, status, health, *words):
        """Waits until `cluster status` exits with `status` and prints `health`. The first result can differ,
        because a busy member may answer too late."""
        def is_shown():
            done = harness.run([CTL, "cluster", "status", *words], env=self.with_endpoints(),
                               capture_output=True, text=True, timeout=harness.HANG, check=False)
            return done.returncode == status and health in done.stdout

        harness.eventually(is_shown, what=f"status {status} with '{health}'")

    def test_all_pages(self):
        count = 1100  # More than the limit of a page.
        client = self.cluster.client()
        for begin in range(0, count, 100):
            operations = [{"op": "create", "id": f"a-{i:04}", "machine": "walk"}
                          for i in range(begin, begin + 100)]
            client.call("order.batch", operations=operations, atomic=True,
                        request_id=f"a-{begin}")
        client.close()
        ids = {f"a-{i:04}" for i in range(count)}
        out, err = self.ctl("order", "list", "walk", "--all", "-o", "jsonl")
        self.assertLessEqual(ids, {json.loads(line)["id"] for line in out.splitlines()})
        self.assertNotIn("This is not the end", err)
        out, _ = self.ctl("order", "list", "walk", "--all", "-o", "json")
        page = json.loads(out)
        self.assertLessEqual(ids, {order["id"] for order in page["orders"]})
        self.assertEqual((page["more"], page["cursor"]), (False, None))
        out, _ = self.ctl("order", "list", "walk", "--all")
        self.assertEqual(out.count("STATE"), 1, "the header is repeated")
        self.assertEqual(len({line.index("HERE") for line in out.splitlines()[1:]}), 1,
                         "the columns are not aligned")
        self.ctl("order", "list", "walk", "--all", "-n", "5", status=2)

    def test_history_shows_durations(self):
        self.ctl("order", "create", "h-1", "walk")
        self.ctl("order", "transition", "h-1", "go")
        out, _ = self.ctl("order", "history", "h-1")
        header, first, second = out.splitlines()
        place = header.index("AFTER")
        self.assertEqual(first[place:].split()[0], "-")
        self.assertRegex(second[place:].split()[0], r"^[0-9.]+m?s$")

    def test_yaml(self):
        self.ctl("order", "create", "y-1", "walk")
        out, _ = self.ctl("order", "get", "y-1", "-o", "yaml")
        self.assertIn("id: \"y-1\"\n" if '"y-1"' in out else "id: y-1\n", out)
        self.assertIn("state: HERE\n", out)
        self.assertIn("allowed:\n  - go\n  - leave\n", out)
        self.ctl("order", "get", "y-1", "-o", "svg", status=2)

    def test_status_shows_health(self):
        self.wait_for_status(0, "healthy: all members respond")
        dead = self.cluster.others(self.cluster.leader())[0]
        self.wait_for_status(0, "healthy: all members respond", "--check")
        self.cluster.kill_at_once([dead])
        degraded = (f"degraded: member {dead} does not respond; "
                    "if one more voter fails, writes stop")
        self.wait_for_status(0, degraded)
        self.wait_for_status(1, degraded, "--check")
        self.cluster.restart(dead)
        self.wait_for_status(0, "healthy: ")

    def test_status_prefers_nodes_that_know_the_leader(self):
        """Node 1 has a different secret, so it answers clients but has no links to the other
        members."""
        secret = self.cluster.directory / "secret"
        secret.touch(mode=0o600)
        secret.write_text("ab" * 32 + "\n")
        self.cluster.restart(1, "--secret-file", str(secret))
        others = self.cluster.others(1)
        cut_off = "degraded: member 1 responds, but is cut off from the leader; "

        def shows_leader():
            leader = self.cluster.address(self.cluster.leader(others))
            out, _ = self.ctl("cluster", "status", "-e", self.cluster.address(1))
            return re.search(rf"(?m)^leader +{re.escape(leader)}$", out)

        def lists_leader():
            out, _ = self.ctl("member", "list", "-e", self.cluster.address(1), "-o", "json")
            return "leader" in [member["state"] for member in json.loads(out)["members"]]

        self.wait_for_status(0, cut_off, "-e", self.cluster.address(1))
        self.assertIsNone(self.cluster.call(1, "hello")["leader"])
        harness.eventually(shows_leader, what="the leader in the status")
        self.wait_for_status(1, cut_off, "--check", "-e", self.cluster.address(1))
        out, _ = self.ctl("cluster", "status", "-e", self.cluster.address(1), "-o", "json")
        self.assertIsNone(json.loads(out)["leader"], "JSON output has the answer of the first node")
        harness.eventually(lists_leader, what="the leader in the list of members")
        self.cluster.restart(1, "--log-level", "info")
        self.wait_for_status(0, "healthy: ", "-e", self.cluster.address(1))

    def test_status_shows_members_that_never_started(self):
        harness.run([BUILD / "src" / "server" / "quorderd", "join", "--no-start", "--data",
                     str(self.cluster.data(4)), "--listen", self.cluster.address(4), "--from",
                     ",".join(self.cluster.addresses())],
                    check=True, capture_output=True, timeout=harness.HANG)
        self.wait_for_status(0, "healthy: all voters respond; 1 spare has no data yet")
        self.ctl("member", "remove", "4")
        self.wait_for_status(0, "healthy: all members respond")

    def test_status_shows_full_disks(self):
        low = self.cluster.others(self.cluster.leader())[0]
        self.cluster.restart(low, "--disk-reserve", LARGER_THAN_ANY_DISK)
        self.wait_for_status(
            0, f"degraded: member {low} has less free disk space than its reserve; "
               "the cluster tolerates one more failure")
        self.ctl("cluster", "status", "--check", status=1)
        for n in self.cluster.others(low):
            self.cluster.restart(n, "--disk-reserve", LARGER_THAN_ANY_DISK)
        self.wait_for_status(0, "low disk space: writes are rejected; free up space on member 1, 2 or 3")
        self.ctl("cluster", "status", "--check", status=1)
        _, err = self.ctl("order", "create", "r-1", "walk", "--timeout", "3s", status=1)
        self.assertIn("Free up disk space first: quorderctl cluster status", err)
        self.assertNotIn("try again", err)
        for n in self.cluster.all():
            self.cluster.restart(n, "--disk-reserve", "1")
        self.wait_for_status(0, "healthy: ")

    def test_put_stops_only_at_effects_that_remain_broken(self):
        def put(*sources, status=0):
            paths = [self.cluster.directory / f"put-{n}.yaml" for n in range(len(sources))]
            for path, source in zip(paths, sources):
                path.write_text(source)
            return self.ctl("machine", "put", *map(str, paths), status=status).stderr

        def tour(version, attribute):
            return (DEFINITION.replace("walk", "tour").replace("version: 1", f"version: {version}")
                    + f"attributes: {{{attribute}: {{type: string}}}}\n")

        guide = (tour(2, "tour").replace("machine: tour", "machine: guide")
                 .replace("to: GONE", "to: GONE, then: [{create: tour, id: tour, with: {guide: id}}]"))
        self.assertEqual(put(tour(1, "note"), guide, tour(2, "guide")), "")
        self.assertRegex(put(guide, tour(3, "note"), status=4),
                         r"^effect +version 3 of `tour` has no attribute `guide`.*\nNothing was changed")

    def test_errors_name_the_mistake(self):
        self.ctl("machine", "put", harness.definition("order@1"), harness.definition("payment"))
        order = ("order", "create", "m-1", "order", "-a", "customer_id=c")
        for status, words, sentence in (
                (4, (*order, "-a", "total_cents:=5.5", "-a", "currency=EUR"),
                 "`total_cents` must be a whole number, not 5.5."),
                (4, (*order, "-a", "total_cents:=5", "-a", "currency=EURO"),
                 "`currency` must be BRL, CHF, EUR, GBP or USD, not EURO."),
                (2, (*order, "-a", "total_cents:=12,50"), "write a point before the decimals"),
                (4, order, "The attributes `currency` and `total_cents` are missing"),
                (4, (*order, "-a", "total_cents:=5"), "The attribute `currency` is required here"),
                (0, (*order, "-a", "total_cents:=5", "-a", "currency=EUR"), "request id"),
                (4, ("order", "create", "t-1", "trip"), "The attribute `rider` is required here"),
                (4, ("order", "create", "p-1", "payment", "-a", "customer_id=c", "-a", "currency=EUR",
                     "-a", "amount_cents:=0"), "`amount_cents` must be at least 1, not 0."),
                (4, ("order", "transition", "m-1", "pay", "-a", "paymentid=1", "-a", "payment_id=1"),
                 "`order` has no attribute `paymentid`; did you mean `payment_id`?"),
                (4, ("order", "transition", "m-1", "shipp"),
                 "`order` has no event `shipp`; did you mean `ship`?"),
                (1, ("order", "list", "order", "--state", "SHIPED"),
                 "`order` has no state `SHIPED`; did you mean `SHIPPED`?"),
                (1, ("order", "list", "payment", "--state", "sent"),
                 "`payment` has no state `sent`, only "),
                (1, ("order", "list", "odrer"), "there is no machine 'odrer'; did you mean 'order'?"),
                (2, ("order", "list", "order", "--limit", "5", "--limit", "6"),
                 "--limit is given twice"),
                (2, ("consumer", "update", "mail", "--include=a", "--include=b"), "its values with commas"),
                (2, ("order", "create", "o-1", "ride", "--first-of=a=1", "--first-of=b=2"), "remove one of"),
                (2, ("order", "lst", "order"), "did you mean 'order list'?")):
            _, err = self.ctl(*words, status=status)
            self.assertIn(sentence, err)

    def test_pictures(self):
        status = 0 if shutil.which("dot") else 1
        out, err = self.ctl("machine", "graph", harness.definition("order@1"), "-o", "svg", status=status)
        self.assertIn("</svg>" if status == 0 else "install the package graphviz", out + err)
        drawn, _ = self.ctl("machine", "graph", "walk", "--format", "mermaid")
        path = self.cluster.directory / "stroll.mmd"
        path.write_text(drawn)
        _, err = self.ctl("machine", "check", str(path), status=4)
        self.assertIn("this is a state diagram of Mermaid", err)
        out, _ = self.ctl("machine", "import", str(path))
        self.assertIn("machine: stroll\n", out)
        path.write_text(out)
        out, _ = self.ctl("machine", "put", str(path))
        self.assertIn("stroll", out)

    def test_encodings_of_definitions(self):
        path = self.cluster.directory / "saved.yaml"
        forms = {"utf-8-sig": DEFINITION, "utf-16": DEFINITION,
                 "utf-8": DEFINITION.replace("\n", "\r\n")}
        for encoding, text in forms.items():
            path.write_bytes(text.encode(encoding))
            out, _ = self.ctl("machine", "put", str(path), "-o", "json")
            self.assertFalse(json.loads(out)["changed"], encoding)
        path.write_bytes(DEFINITION.replace("HERE", "café").encode("latin-1"))
        _, err = self.ctl("machine", "put", str(path), "--encoding", "latin1", status=4)
        self.assertIn("saved.yaml:3:", err)
        self.assertIn("invalid name `café`", err)
        path.write_bytes(("# Genève\n" + DEFINITION).encode("latin-1"))
        _, err = self.ctl("machine", "put", str(path), status=1)
        self.assertIn("in line 1; save it as UTF-8, or name its encoding:\n  --encoding windows-1252", err)
        out, _ = self.ctl("machine", "put", str(path), "--encoding", "windows-1252", "-o", "json")
        self.assertFalse(json.loads(out)["changed"])

    def test_completion_in_bash(self):
        self.ctl("order", "create", "c-1", "walk")
        script = """source <(quorderctl completion bash)
        COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)); _quorderctl; printf '%s\\n' "${COMPREPLY[@]}" """
        environment = self.with_endpoints()
        environment["PATH"] = f"{CTL.parent.resolve()}:{environment['PATH']}"
        for words, wanted in ((("order", "tr"), ["transition"]),
                              (("order", "create", "x", "wa"), ["walk"]),
                              (("order", "transition", "c-1", ""), ["go", "leave"]),
                              (("order", "list", "walk", "--state", ""), ["GONE", "HERE", "THERE"]),
                              (("order", "list", "walk", "--al"), ["--all"]),
                              (("machine", "import", ""), [""])):  # The shell completes file names.
            def completes(words=words, wanted=wanted):
                done = harness.run(["bash", "-c", script, "bash", "quorderctl", *words],
                                   env=environment, capture_output=True, text=True,
                                   timeout=harness.HANG, check=False)
                return done.stdout.splitlines() == wanted

            # Completion gives up if a busy node does not answer within a second.
            harness.eventually(completes, 60, f"{wanted} after {words}")
