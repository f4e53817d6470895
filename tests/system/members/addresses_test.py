"""
Goal: if `quorderd init` got a wrong address for the member that it creates, the logs report this at
the first start, not at a later failover. If the member listens at the wrong address, the other
members reject its links. If it listens at the address that the others know, it reports that it
cannot reach itself at the address given to `init`.
Method: create members 1 and 2 of a cluster of three, and give the two `init` commands different
ports for member 1. Member 1 first listens at the port of its own `init`, then, with `--listen`, at
the port that member 2 knows. The test's cluster only provides the directory and the ports.
"""

import pathlib

import harness

SERVER = pathlib.Path(harness.BUILD) / "src" / "server" / "quorderd"


class Addresses(harness.Test):
    nodes = 1

    def address(self, place):
        return f"127.0.0.1:{self.cluster.base + 10 + place}"

    def file(self, n, kind):
        return self.cluster.directory / f"member-{n}{kind}"

    def create_member(self, n, places):
        members = [word for m, place in places.items()
                   for word in ("--member", f"{m}={self.address(place)}")]
        harness.run([SERVER, "init", "--data", self.file(n, ""), "--id", str(n), "--cluster",
                     "addresses", *members], check=True, capture_output=True, timeout=harness.HANG)

    def start(self, n, *flags):
        with open(self.file(n, ".log"), "ab") as log:
            node = harness.Process([SERVER, "--data", self.file(n, ""), *flags], stderr=log)
        self.addCleanup(node.wait)
        self.addCleanup(node.kill)
        return node

    def wait_for_line(self, n, *parts):
        """Waits until a line of the log of node n contains all parts."""
        harness.eventually(
            lambda: any(all(part in line for part in parts) for line in
                        self.file(n, ".log").read_text(errors="replace").splitlines()),
            what=f"a log line of node {n} with {parts}")

    def test_wrong_own_address_is_reported(self):
        self.create_member(1, {1: 4, 2: 2, 3: 3})  # Wrong: member 2 expects member 1 at address(1).
        self.create_member(2, {1: 1, 2: 2, 3: 3})
        self.start(2)
        wrong = self.start(1)
        for n in (1, 2):
            self.wait_for_line(n, " link_refused ", "by=2 member=1 reason=place", self.address(1))
            self.assertNotIn(" link_up ", self.file(n, ".log").read_text())
        wrong.kill()
        wrong.wait()
        self.start(1, "--listen", self.address(1))
        self.wait_for_line(1, " address_wrong ", f"address={self.address(4)}")
        for n in (1, 2):
            self.wait_for_line(n, " link_up ")
        self.assertNotIn(" address_wrong ", self.file(2, ".log").read_text())
