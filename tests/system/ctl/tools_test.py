"""
Goal: the tools work as their help describes, including their exit statuses. `quorderd --dev` needs
no configuration.
Method: run quorderctl, quorder-bench, quorder-replay and quorderd like a user, on clusters with and
without a leader.
"""

import json
import pathlib
import re
import signal
import subprocess
import time

import pytest

import harness
from harness import BUILD, CTL, SERVER

BENCH = BUILD / "tools" / "bench" / "quorder-bench"
REPLAY = BUILD / "tools" / "replay" / "quorder-replay"
# The time in seconds within which a tool must finish. A tool that repeated its request until its time limit
# would take at least 15 s.
SOON = 12

PORTER = """machine: porter
version: 1
initial: READY
attributes: {toggle: {type: string}, cart: {type: string, required: true}}
states: {READY: {}, GONE: {final: true}}
events:
  end:
    {from: READY, to: GONE, then: [
      {order: toggle, event: stop}]}
"""
PORTER_WITH_A_CART = PORTER.replace("version: 1", "version: 2").replace(
    "states: {READY: {}", "resources: {cart: cart}\nstates: {READY: {holds: [cart]}")


@pytest.mark.slow
class Tools(harness.Test):
    machines = (harness.TOGGLE, harness.PARCEL)
    flags = harness.CALM

    def test_too_many_shards(self):
        _, err = self.ctl("feed", "tail", *["--shard", "0"] * 257, status=2)
        self.assertIn("--shard can be given at most 256 times", err)

    def test_orders(self):
        out, _ = self.ctl("order", "create", "t-1", "toggle", "-a", "note=hello", "-o", "json")
        self.assertEqual(json.loads(out)["to"], "A")
        _, err = self.ctl("order", "transition", "t-1", "go")
        self.assertIn("request id", err, "the generated request id is not printed")
        first, _ = self.ctl("order", "transition", "t-1", "back", "--request-id", "r", "-o",
                            "json")
        again, _ = self.ctl("order", "transition", "t-1", "back", "--request-id", "r", "-o",
                            "json")
        self.assertEqual(dict(json.loads(first), replayed=True), json.loads(again))
        out, _ = self.ctl("order", "get", "t-1", "-o", "json")
        order = json.loads(out)
        self.assertEqual((order["state"], order["version"], order["attributes"]),
                         ("A", 3, {"note": "hello"}))
        out, _ = self.ctl("order", "history", "t-1", "-o", "jsonl")
        self.assertEqual([json.loads(line)["event"] for line in out.splitlines()],
                         ["create", "go", "back"])
        out, _ = self.ctl("order", "list", "toggle", "--state", "A", "-o", "jsonl")
        self.assertIn("t-1", out)
        lines = "".join(json.dumps({"op": "create", "id": f"t-b{i}", "machine": "toggle"}) + "\n"
                        for i in range(3))
        self.ctl("order", "batch", "-", "--atomic", input=lines)
        self.ctl("order", "get", "t-b0", "t-b1", "t-b2")
        self.ctl("order", "get", "t-1", "-o", "table")

    def test_first_of_several_values(self):
        source = ("machine: ride\nversion: 1\ninitial: HELD\n"
                  "attributes: {cab: {type: string}, seats: {type: counts}, lots: {type: list}}\n"
                  "resources: {cab: cab, seat: seats, lot: lots}\n"
                  "states: {HELD: {holds: [cab, seat, lot]}, END: {final: true}}\n"
                  "events: {end: {from: HELD, to: END}}\n")
        self.ctl("machine", "put", "-", input=source)
        self.ctl("resource", "put", "seat/b", "1")
        for order, values, chosen in (("first-1", "cab=x,y", "x"), ("first-2", "cab=x,y", "y"),
                                      ("first-3", 'seats:=[{"a": 1}, {"b": 1}]', {"b": 1}),
                                      ("first-4", 'lots:=[["p", "q"], ["r"]]', ["p", "q"]),
                                      ("first-5", 'lots:=[["q", "s"], ["r"]]', ["r"])):
            out, _ = self.ctl("order", "create", order, "ride", "--first-of", values, "-o", "json")
            self.assertEqual(json.loads(out)["chosen"], chosen)
        for values in "seats:=[{", "seats:={}", ":=[]", "cab":
            self.ctl("order", "create", "first-6", "ride", "--first-of", values, status=2)

    def test_builds_can_be_distinguished(self):
        done = harness.run([SERVER, "--version"], capture_output=True, text=True, check=True,
                           timeout=harness.HANG)
        server = done.stdout.strip()
        self.assertRegex(server, r"^quorderd \d+\.\d+\.\d+(\+[0-9a-f]{7,})?$")
        self.assertEqual(self.cluster.call(1, "hello")["server"], server)

        def versions():
            out, _ = self.ctl("member", "list", "-o", "json")
            return {f"quorderd {member['version']}" for member in json.loads(out)["members"]}

        harness.eventually(lambda: versions() == {server}, what="the version of each member")

    def test_exit_statuses(self):
        self.ctl("ping")
        self.ctl("order", "create", "s-1", "toggle")
        self.ctl("order", "transition", "s-1", "back", status=4)
        self.ctl("order", "create", "s-2", "parcel", status=4)
        self.ctl("order", "erase", "s-1", status=2)
        self.ctl("order", "create", "s-1", status=2)
        self.ctl("order", "get", "s-1", "--no-such-option", status=2)
        self.ctl("cluster", "status", "--node", ",".join(self.cluster.addresses()), status=2)
        self.ctl("ping", endpoints=["127.0.0.1:1"], status=3)
        _, err = self.ctl("cluster", "status", "--node", "nowhere.invalid:7401", status=3)
        self.assertNotIn("route", err, "the error must be about the name")
        self.ctl("order", "get", "s-1", "--timeout", "1s", endpoints=["127.0.0.1:1"], status=3)

    def send_event(self, n, request_id):
        """Sends an event of order `n-1` to node n, with a short time limit."""
        return harness.run([CTL, "-e", self.cluster.address(n), "order", "transition", "n-1", "go",
                            "--request-id", request_id, "--timeout", "1s"], capture_output=True,
                           text=True, timeout=harness.HANG, check=False)

    def test_no_leader_and_unknown_outcome(self):
        self.ctl("order", "create", "n-1", "toggle")

        def send_without_majority(request_id):
            leader = self.cluster.leader()
            self.cluster.suspend(self.cluster.others(leader))
            done = self.send_event(leader, request_id)
            if done.returncode == 6:
                return leader, done.stderr
            # The result was not an unknown outcome (status 6), because the busy leader was too slow. The
            # test tries again.
            self.cluster.resume(self.cluster.others(leader))
            return None

        leader, err = harness.eventually(lambda: send_without_majority("n"), what="exit status 6")
        others = self.cluster.others(leader)
        try:
            self.assertIn("--request-id n", err, "the command to repeat is not printed")
            harness.eventually(lambda: self.cluster.call(leader, "hello")["leader"] is None,
                               what="the loss of the leader")
            harness.eventually(lambda: self.send_event(leader, "m").returncode == 5, what="exit status 5")
            _, err = self.ctl("feed", "tail", "--no-follow",
                              endpoints=[self.cluster.address(leader)])
            self.assertIn("may be missing", err)
        finally:
            self.cluster.resume(others)
        self.cluster.leader()
        out, _ = self.ctl("order", "transition", "n-1", "go", "--request-id", "n", "--timeout",
                          "20s", "-o", "json")
        self.assertEqual(json.loads(out)["version"], 2)

    def test_commands_do_not_wait_for_a_hanging_leader(self):
        """The leader still accepts connections, so only a timeout reveals the problem."""
        leader = self.cluster.leader()
        for words in (("member", "list"), ("feed", "tail", "--no-follow"),
                      ("backup", "create", str(self.cluster.directory / "hangs"))):
            self.cluster.suspend([leader])
            try:
                began = time.monotonic()
                self.ctl(*words, "--timeout", "1m")
                self.assertLess(time.monotonic() - began, 60, words)
            finally:
                self.cluster.resume([leader])
            leader = self.cluster.leader()

    def test_machines(self):
        """The files can be given in any sequence: `machine put` stores lower versions first."""
        names = "order", "order@3", "marketplace", "order@1", "order@2"
        paths = [harness.definition(name) for name in names]
        out, _ = self.ctl("machine", "put", *map(str, paths), "-o", "json")
        self.assertEqual(len(json.loads(out)), len(paths))
        for path in paths:
            name, _, version = path.stem.partition("@")
            self.ctl("machine", "check", str(path), endpoints=["127.0.0.1:1"])
            out, _ = self.ctl("machine", "get", name, *(["--machine-version", version] if version else []))
            self.assertEqual(out, path.read_text())
            out, _ = self.ctl("machine", "graph", str(path), endpoints=["127.0.0.1:1"])
            self.assertIn("digraph", out)
            out, _ = self.ctl("machine", "graph", name, "--format", "mermaid")
            self.assertIn("stateDiagram", out)
        bad = self.cluster.directory / "bad.yaml"
        bad.write_text(harness.TOGGLE.replace("initial: A", "initial: C"))
        out, err = self.ctl("machine", "check", str(bad), status=4)
        self.assertIn(":4:", out + err, "the error has no line and column")
        out, _ = self.ctl("machine", "list", "-o", "json")
        self.assertIn("marketplace", out)

    def test_warnings_about_other_machines(self):
        """`machine check` compares the given files with each other. A node compares a new definition with
        its stored machines and orders."""
        paths = []
        for name, source in (("toggle", harness.TOGGLE), ("porter", PORTER),
                             ("porter@2", PORTER_WITH_A_CART)):
            paths.append(str(self.cluster.directory / f"{name}.yaml"))
            pathlib.Path(paths[-1]).write_text(source)
        missing_event = "`toggle` has no event `stop`"
        self.assertEqual(self.ctl("machine", "check", paths[1], endpoints=["127.0.0.1:1"]).stderr, "")
        _, err = self.ctl("machine", "check", *paths[:2], endpoints=["127.0.0.1:1"])
        self.assertIn(f"{paths[1]}:9:", err)
        self.assertIn(missing_event, err)
        self.assertIn(missing_event, self.ctl("machine", "put", paths[1], status=4).stderr)
        self.ctl("machine", "put", paths[1], "--accept", "effect")
        self.ctl("order", "create", "porter-1", "porter", "-a", "cart=c-1")
        self.ctl("order", "create", "porter-2", "porter", "-a", "cart=c-2")
        self.ctl("order", "transition", "porter-2", "end")
        out, _ = self.ctl("machine", "put", paths[2], "--accept", "effect", "-o", "json")
        result = json.loads(out)["warnings"]
        self.assertTrue(any("older versions (1) do not hold `cart`" in one["why"] for one in result),
                        result)

    def test_feed_and_status(self):
        self.ctl("order", "create", "f-1", "toggle")
        out, _ = self.ctl("feed", "tail", "--from-seq", "1", "--no-follow", "-o", "jsonl")
        events = [json.loads(line) for line in out.splitlines()]
        harness.check_feed(events)
        self.assertEqual(events[-1]["id"], "f-1")
        for n in self.cluster.all():
            out, _ = self.ctl("cluster", "status", "--node", self.cluster.address(n), "-o",
                              "json")
            status = json.loads(out)
            self.assertEqual(status["node_id"], n)
            self.assertEqual(len(status["members"]), 3)
            self.assertEqual(status["level"], self.upgraded_level())
        self.check_members_in_status()
        out, _ = self.ctl("completion", "bash")
        self.assertIn("complete", out)

    def upgraded_level(self):
        """Runs `cluster upgrade`, and returns the cluster's feature level. A new cluster already has the
        highest one, so `upgrade` changes nothing."""
        out, _ = self.ctl("cluster", "upgrade", "-o", "json")
        answer = json.loads(out)
        self.assertEqual(answer, {"level": answer["level"], "changed": False})
        out, _ = self.ctl("cluster", "upgrade")
        self.assertEqual(
            out, f"The cluster is already at level {answer['level']}; nothing has changed.\n")
        return answer["level"]

    def check_members_in_status(self):
        def has_all_members():
            """Returns whether each member has answered within the one second that `cluster status` waits
            for it."""
            leader = self.cluster.leader()
            out, _ = self.ctl("cluster", "status", "-o", "json", endpoints=[self.cluster.address(leader)])
            result = {m["id"]: m for m in json.loads(out)["members_asked"]}
            return ({n: m["state"] == "leader" for n, m in result.items()}
                    == {n: n == leader for n in self.cluster.all()}
                    and all(isinstance(m[key], int) for m in result.values()
                            for key in ("applied_index", "lag")))

        harness.eventually(has_all_members, what="the state of each member")
        dead = self.cluster.others(self.cluster.leader())[0]
        self.cluster.kill_at_once([dead])
        began = time.monotonic()
        for option, timeout, advice in (("--node", "30s", "then run the command again"),
                                        ("--endpoints", "1s", "try another member")):
            _, err = self.ctl("cluster", "status", option, self.cluster.address(dead),
                              "--timeout", timeout, status=3)
            self.assertIn(advice, err)
        self.ctl("ping", "--timeout", "30s", status=3)
        self.assertLess(time.monotonic() - began, SOON,
                        "a refused connection ends the command immediately")

        def states_of_dead():
            """Returns the states of the dead member in the answers of all other nodes."""
            states = set()
            for asked in self.cluster.others(dead):
                out, _ = self.ctl("cluster", "status", "-o", "json",
                                  endpoints=[self.cluster.address(asked)])
                answer = json.loads(out)
                states |= {m["state"] for rows in ("members", "members_asked")
                           for m in answer[rows] if m["id"] == dead}
            return states

        harness.eventually(lambda: states_of_dead() == {"unreachable"}, what="an unreachable member")
        self.cluster.restart(dead)

    def test_feed_reports_lost_connections(self):
        began = time.monotonic()
        _, err = self.ctl("feed", "tail", "--timeout", "1s", endpoints=["127.0.0.1:1"], status=3)
        self.assertLess(time.monotonic() - began, SOON)
        self.assertEqual(err.count("; retrying"), 1, err)
        for i in range(2):
            self.ctl("order", "create", f"w-{i}", "toggle")
        node = self.cluster.others(self.cluster.leader())[0]
        # The filter selects few events. With more, the command would block, because the test does not read
        # all of its output.
        tail = harness.Process([CTL, "feed", "tail", "--from-seq", "1", "-m", "toggle", "-o",
                                "jsonl", "-e", self.cluster.address(node), "--node",
                                self.cluster.address(node)],
                               stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        try:
            self.assertIn('"toggle"', tail.stdout.readline())
            self.cluster.kill_at_once([node])
            self.assertTrue(any("; retrying" in line for line in tail.stderr))
            self.cluster.restart(node)
            self.assertTrue(any("connected again" in line for line in tail.stderr))
            tail.stdout.close()
            self.assertEqual(tail.wait(harness.HANG), 0,
                             "the command must end when its output is closed")
        finally:
            tail.kill()
            tail.wait()
            tail.stderr.close()
        with open("/dev/full", "w", encoding="ascii") as full:
            done = harness.run([CTL, "feed", "tail", "--no-follow", "-e",
                                self.cluster.address(1)], stdout=full, stderr=subprocess.PIPE,
                               text=True, timeout=harness.HANG, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("cannot write the output", done.stderr)

    def test_feed_is_complete_after_a_restart(self):
        """`feed tail` runs while the nodes are still executing their logs."""
        harness.run([BENCH, "-e", ",".join(self.cluster.addresses()), "-c", "16", "-n", "16",
                     "--orders", harness.scale("2000", "20000", "20000"), "-s",
                     harness.scale("1", "3", "3"), "--warmup", "0"], capture_output=True,
                    timeout=harness.HANG, check=True)
        whole = self.cluster.call(self.cluster.leader(), "feed.read", limit=1, from_seq=1)
        self.cluster.stop()
        self.cluster.start()
        out, _ = self.ctl("feed", "tail", "--no-follow", "-o", "jsonl", "-t", "5m")
        self.assertEqual(out.count("\n"), whole["high_seq"])

    def test_pages_name_the_next_page(self):
        for i in range(3):
            self.ctl("order", "create", f"p-{i}", "parcel", "-a", "owner=a", "-a", f"code=p-{i}")
        seen, cursor = [], []
        while True:
            out, _ = self.ctl("order", "list", "parcel", "-n", "2", "-o", "json", *cursor)
            page = json.loads(out)
            seen += [order["id"] for order in page["orders"]]
            self.assertEqual(page["more"], page["cursor"] is not None)
            if not page["more"]:
                break
            cursor = ["--cursor", page["cursor"]]
        self.assertLessEqual({"p-0", "p-1", "p-2"}, set(seen))
        self.assertEqual(len(seen), len(set(seen)))
        self.ctl("order", "create", "p-h", "toggle")
        self.ctl("order", "transition", "p-h", "go")
        out, _ = self.ctl("order", "history", "p-h", "-n", "1", "-o", "json")
        page = json.loads(out)
        self.assertEqual((len(page["events"]), page["more"], page["from_version"]), (1, True, 2))
        out, err = self.ctl("order", "history", "p-h", "-n", "1")
        self.assertIn("--from-version 2", err)

    def test_errors_name_the_remedy(self):
        _, err = self.ctl("order", "get", "nowhere", status=1)
        self.assertIn("no order 'nowhere'", err)
        _, err = self.ctl("order", "create", "r-1", "nothing", status=1)
        self.assertIn("no machine 'nothing'", err)
        _, err = self.ctl("order", "create", "r-1", status=2)
        self.assertIn("missing argument MACHINE", err)
        _, err = self.ctl("order", "list", "toggle", "--limit", "0", status=2)
        self.assertIn("1 to 1000", err)
        out, _ = self.ctl("help")
        self.assertIn("order create", out)
        self.assertLess(len(out.splitlines()), 45)
        nouns = re.findall(r"^  ([a-z]+)  ", out, re.M)
        completed = re.search(r"' '\) reply='([a-z ]+)", self.ctl("completion", "bash").stdout)[1].split()
        self.assertCountEqual(nouns, set(completed))
        self.assertIn("member rebuild", self.ctl("help", "all").stdout)
        self.assertIn("\\\n    --map Status=state", self.ctl("order", "--help").stdout)
        _, err = self.ctl("order", "send", "o-1", "pay", "-a", "payment_id=p-1", status=2)
        self.assertIn("order transition", err)
        out, _ = self.ctl("help", "order", "create")
        self.assertIn("--machine-version", out)
        out, err = self.ctl("order", "create", "r-2", "toggle")
        self.assertEqual((out + err).count("request id"), 1)
        self.ctl("machine", "put", harness.definition("order@1"))
        _, err = self.ctl("order", "create", "r-3", "order", "-a", "customer_id=c", "-a",
                          "total_cents=1", "-a", "currency=EUR", status=4)
        self.assertIn("total_cents:=JSON", err)
        out, _ = self.ctl("order", "batch", "-",
                          input='{"op":"create","id":"r-2","machine":"toggle"}\n', status=4)
        self.assertIn("already_exists", out)
        for own, hints in ({}, 1), ({"request_id": "own"}, 0):
            line = json.dumps({"op": "create", "id": "r-2", "machine": "toggle", **own}) + "\n"
            _, err = self.ctl("order", "batch", "-", input=2 * line, status=4)
            self.assertEqual(err.count("add --request-id"), hints, err)
            self.assertEqual(err.count("correct lines only in place"), hints, err)
        for words in (), ("--atomic",):
            result = self.ctl("order", "batch", "-", *words,
                              input='{"op":"create","id":"r-4","machine":"order",'
                                    '"attributes":{"currency":"EUR"}}\n', status=4)
            self.assertIn("The attributes `customer_id` and `total_cents` are missing", "".join(result))

    def test_result_of_a_batch_has_a_row_for_each_line(self):
        """Invalid lines have a row too, and so does each line of a file that needs several requests."""
        def create(name, **more):
            return json.dumps({"op": "create", "id": name, "machine": "many", **more}) + "\n"

        # Other tests read all events of `toggle`, so this test uses its own machine.
        source = harness.TOGGLE.replace("toggle", "many")
        self.cluster.at(self.cluster.leader()).call("machine.put", source=source)
        names = [f"d-{i}" for i in range(1024)] + ["d" * 129, "d-x"]
        # With the byte order mark and line end of some editors.
        lines = "\ufeff" + "".join(map(create, names)) + " \r\n"
        out, _ = self.ctl("order", "batch", "-", "-o", "json", input=lines, status=1)
        rows = json.loads(out)
        self.assertEqual([row["line"] for row in rows], list(range(1, 1027)))
        self.assertEqual([row["line"] for row in rows if "receipt" not in row], [1025])
        error = rows[1024]["error"]
        self.assertEqual((error["code"], error["applied"], error["field"]),
                         ("bad_request", False, "id"))
        long = "".join(create(f"e-{i}", reason="r" * 256, attributes={"note": "n" * 800})
                       for i in range(1024))
        out, _ = self.ctl("order", "batch", "-", "-o", "json", input=long)
        self.assertEqual(len(json.loads(out)), 1024)
        _, err = self.ctl("order", "batch", "-", "--atomic", input=long, status=1)
        self.assertIn("`message` must be at most 1048576 bytes", err)

    def test_tools_fail_quickly_without_a_node(self):
        for line in ([BENCH], [REPLAY, "--made", "10"]):
            began = time.monotonic()
            done = harness.run([*line, "--endpoints", "127.0.0.1:1"], capture_output=True,
                               text=True, timeout=harness.HANG, check=False)
            self.assertEqual(done.returncode, 3, done.stderr)
            self.assertIn("no node responds at 127.0.0.1:1", done.stderr)
            self.assertLess(time.monotonic() - began, SOON)

    def test_replay_explains_an_invalid_file(self):
        path = self.cluster.directory / "rows.csv"
        for text, result in (("a,b\n", "has no header row with column names, such as order_id"),
                             ("order_id,status\n", "has no column 'customer_id'")):
            path.write_text(text)
            done = harness.run([REPLAY, path], capture_output=True, text=True, timeout=harness.HANG,
                               check=False)
            self.assertEqual(done.returncode, 1, done.stderr)
            self.assertIn(result, done.stderr)

    def test_bench_reports_its_measurements(self):
        done = harness.run(
            [BENCH, "--endpoints", ",".join(self.cluster.addresses()), "--connections", "4",
             "--outstanding", "8", "--orders", "200", "--seconds", "2", "--warmup", "1", "-o",
             "json"], capture_output=True, text=True, timeout=harness.HANG, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        result = json.loads(done.stdout)
        for key in ("ops_per_s", "p50_us", "p99_us", "p999_us", "max_us", "errors", "seconds",
                    "connections", "outstanding"):
            self.assertIn(key, result)
        self.assertGreater(result["ops_per_s"], 10)
        self.assertEqual(result["errors"], 0)

    def test_bench_without_the_cpu_time_of_an_ended_process(self):
        gone = harness.Process(["true"])
        gone.wait()
        done = harness.run(
            [BENCH, "-e", self.cluster.address(1), "-c", "1", "-n", "1", "--orders", "2", "-s", "1",
             "--warmup", "0", "--pids", str(gone.pid)], capture_output=True, text=True,
             timeout=harness.HANG, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertRegex(done.stdout, rf"process {gone.pid} +\? us of CPU")

    def test_speed_rejects_unknown_measurements(self):
        done = harness.run([harness.ROOT / "tests/bench/speed", "nothing"], capture_output=True,
                           text=True, timeout=harness.HANG, check=False)
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("there is no measurement 'nothing'", done.stderr)


class Dev(harness.Test):
    """Tests of a single node without a configuration, and of errors in configurations."""

    nodes = 1
    machines = (harness.TOGGLE,)

    def test_one_node_runs_without_configuration(self):
        address = f"127.0.0.1:{self.cluster.base + 7}"
        data = self.cluster.directory / "dev"
        for life in (1, 2):
            log = self.cluster.directory / f"dev-{life}.log"
            with open(log, "wb") as output:
                node = harness.Process([SERVER, "--dev", "--data", data, "--listen", address],
                                       stderr=output)
            try:
                client = harness.Client([address])
                client.call("machine.put", source=harness.TOGGLE)
                receipt = client.call("order.create", id=f"dev-{life}", machine="toggle")
                self.assertEqual(receipt["seq"], life)
                client.close()
            finally:
                node.send_signal(signal.SIGTERM if life == 1 else signal.SIGKILL)
                node.wait(harness.HANG)
        # At SIGTERM, the first process flushed its store. So the second one did not execute the first event
        # again.
        self.assertRegex(log.read_text(), r"store_opened .* seq=1\b")

    def quorderd(self, *words):
        return harness.run([SERVER, *words], capture_output=True, text=True, timeout=harness.HANG,
                           check=False)

    def test_configurations(self):
        example = harness.ROOT / "cluster" / "quorderd.yaml"
        done = self.quorderd("check-config", example)
        self.assertEqual(done.returncode, 0, done.stderr)
        bad = self.cluster.directory / "bad.yaml"
        bad.touch()
        bad.chmod(0o644)  # Independent of the user's umask.
        for cache, warns in (2**31, True), (2**20, False):
            bad.write_text(f"data: /x\nmemory_bytes: {2**29}\ncache_bytes: {cache}\n")
            done = self.quorderd("check-config", bad)
            self.assertEqual((done.returncode, "memory_too_small" in done.stderr), (0, warns), done.stderr)
        for text, word in (("data: /x\nlog_levle: info\n", "log_levle"),
                           ("data: /x\nlog_bytes: many\n", "log_bytes"),
                           ("data: /x\nsecret_file: /nowhere/secret\n", "No such file"),
                           (f"data: /x\nsecret_file: {bad}\n", "can be read or written by users"),
                           ("data: [\n", "bad.yaml")):
            bad.write_text(text)
            done = self.quorderd("check-config", bad)
            self.assertEqual(done.returncode, 10, done.stdout + done.stderr)
            self.assertIn(word, done.stderr)
        done = self.quorderd("--data", self.cluster.data(1), "--secret-file", bad)
        self.assertEqual(done.returncode, 2, "a node does not start without its secret")
        self.assertIn("can be read or written by users", done.stderr)
        self.assertEqual(self.quorderd("--no-such-option").returncode, 2)
        self.assertEqual(self.quorderd("--help").returncode, 0)
        self.assertRegex(self.quorderd("--version").stdout, r"\d+\.\d+\.\d+")

    def test_node_with_a_configuration_file(self):
        self.cluster.stop()
        config = self.cluster.directory / "node.yaml"
        config.write_text(f"data: {self.cluster.data(1)}\nlog_level: debug\nlog_bytes: 134217728\n")
        log = self.cluster.directory / "configured.log"
        with log.open("w") as stderr:
            node = harness.Process([SERVER, "--config", config, "--memory-bytes", "268435456"], stderr=stderr)
        try:
            client = self.cluster.client()
            client.call("order.create", id="configured", machine="toggle", request_id="1")
            client.close()
        finally:
            node.terminate()
            self.assertEqual(node.wait(harness.HANG), 0)
        self.assertRegex(log.read_text(), r"info memory_divided .* memory_bytes=268435456 .* log_bytes=134217728 ")
        self.assertRegex(log.read_text(), r"warn memory_too_small .* needed_bytes=\d+ memory_bytes=268435456 ")
