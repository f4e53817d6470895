"""
Goal: a program that uses the installed C library needs no code of its own to survive failovers.
Method: install the client library into an empty prefix, build the two example programs with
pkg-config, and run them while leaders are killed.
"""

import os
import pathlib
import shlex
import threading

import harness
from harness import scale


def run(line, **more):
    done = harness.run(line, capture_output=True, text=True, check=False, **more)
    if done.returncode != 0:
        raise AssertionError(f"{line}: status {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


class Examples(harness.Test):
    machines = (harness.TOGGLE,)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        prefix = cls.cluster.directory / "prefix"
        run(["cmake", "--install", str(harness.BUILD), "--component", "client", "--prefix", prefix])
        pc = next(prefix.rglob("quorder.pc"))
        cls.environment_of_programs = dict(os.environ, PKG_CONFIG_PATH=str(pc.parent),
                                           LD_LIBRARY_PATH=str(pc.parent.parent))
        flags = shlex.split(run(["pkg-config", "--cflags", "--libs", "quorder"],
                                env=cls.environment_of_programs))
        cache = (harness.BUILD / "CMakeCache.txt").read_text()
        compiler = cls.cached(cache, "CMAKE_C_COMPILER")
        sanitizers = shlex.split(cls.cached(cache, "CMAKE_C_FLAGS"))
        for name in ("move_order", "follow_feed"):
            run([compiler, *sanitizers, "-std=c17", "-D_POSIX_C_SOURCE=200809L",
                 harness.ROOT / "src" / "client" / "c" / "examples" / f"{name}.c",
                 "-o", cls.cluster.directory / name, *flags, "-pthread"],
                env=cls.environment_of_programs)

    @staticmethod
    def cached(cache, name):
        for line in cache.splitlines():
            if line.startswith(name + ":"):
                return line.split("=", 1)[1]
        raise AssertionError(f"{name} is not in CMakeCache.txt")

    def program(self, name, *arguments):
        path = pathlib.Path(self.cluster.directory) / name
        return run([path, ",".join(self.cluster.addresses()), *arguments],
                   env=self.environment_of_programs)

    def test_command_in_the_example_works(self):
        """Runs the command from the first comment of the example, with other endpoints."""
        root = harness.ROOT
        with self.cluster.client(self.rng) as client:
            client.call("machine.put", source=harness.definition("marketplace").read_text())
        header = (root / "src" / "client" / "c" / "examples" / "move_order.c").read_text()
        line = next(line for line in header.splitlines() if line.startswith(" *     move_order "))
        words = line.split()[3:]
        output = self.program("move_order", *words)
        self.assertIn("now in canceled", output)
        self.assertEqual([e["event"] for e in self.cluster.history(self.cluster.leader(),
                                                                   words[1])],
                         ["create", words[2]])

    def test_move_order_twice_has_one_effect(self):
        self.cluster.repeat_after_elections(self.check_two_moves)

    def check_two_moves(self, turn):
        order = f"moved-{turn}"
        first = self.program("move_order", "toggle", order, "go")
        again = self.program("move_order", "toggle", order, "go")
        if "done before" in first:  # The client has repeated a request whose outcome was unknown.
            raise harness.Unsettled(first)
        self.assertEqual(again.count("done before"), 2, again)
        events = self.cluster.history(1, order)
        self.assertEqual([e["event"] for e in events], ["create", "go"])

    def test_both_examples_while_leaders_are_killed(self):
        count = scale(10, 30, 100)
        output = {}

        self.cluster.caught_up()  # A new leader may still be executing entries.

        def follow():
            begin = self.cluster.call(self.cluster.leader(), "feed.read", from_seq=1,
                                      limit=1)["high_seq"] + 1
            started.set()
            output["feed"] = self.program("follow_feed", str(begin), str(2 * count))

        started = threading.Event()
        follower = threading.Thread(target=follow)
        follower.start()
        self.assertTrue(started.wait(harness.HANG))
        for i in range(count):
            if i % 10 == 5:
                leader = self.cluster.leader()
                self.cluster.kill_at_once([leader])
            self.program("move_order", "toggle", f"dying-{i}", "go")
            if i % 10 == 8:
                self.cluster.restart(leader)
        follower.join(harness.HANG)
        self.assertFalse(follower.is_alive(), "follow_feed did not reach the last event")
        lines = [line for line in output["feed"].splitlines() if line.strip()]
        self.assertEqual(len(lines), 2 * count, output["feed"])
        for i in range(count):
            self.assertEqual(sum(f"dying-{i} " in line + " " for line in lines), 2, output["feed"])
            events = self.cluster.history(self.cluster.leader(), f"dying-{i}")
            self.assertEqual([e["event"] for e in events], ["create", "go"])
