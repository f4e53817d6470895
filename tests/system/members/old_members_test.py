"""
Goal: after a recovery, the old members stop when the survivor proves it, and for no other reason.
Method: three members with a secret. Member 3 is recovered, copied or restored, and the others return.
"""

import functools
import shutil

import harness


class Region(harness.Test):
    make_cluster = staticmethod(functools.partial(harness.Cluster, options=("--secret",)))
    machines = (harness.TOGGLE,)

    def setUp(self):
        self.secret = ("--secret-file", self.cluster.directory / "secret")
        self.cluster.digests()

    def quorderd(self, n, *words, status=0):
        done = harness.run([harness.SERVER, *words, "--data", self.cluster.data(n)], capture_output=True,
                           text=True, timeout=harness.HANG)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stdout + done.stderr

    def start(self, n, *words):
        self.cluster.run_joined(n, *words, *(() if "--secret-file" in words else self.secret))

    def await_line(self, n, text):
        harness.eventually(lambda: text in self.cluster.log(n).read_text(), what=f"`{text}` of node {n}")

    def join(self, n, through):
        self.start(n, "join", "--standby", "--listen", self.cluster.address(n), "--from",
                   self.cluster.address(through))
        self.await_line(n, " joined node=4 ")

    def create(self, n, order):
        with self.cluster.at(n) as client:
            return client.call("order.create", id=order, machine="toggle", request_id="1")

    def assert_stops(self, n):
        self.assertIn("`quorderd recover` on member 3 has replaced this node's cluster",
                      self.quorderd(n, *self.secret, status=harness.REMOVED))


class Returns(Region):
    def test_old_members_stop_and_keep_their_data(self):
        self.cluster.kill(3)
        self.create(1, "lost")
        self.join(4, through=1)  # The survivor does not learn of this member.
        self.cluster.kill_at_once([1, 2, 4])
        for name in "second", "third":
            self.assertIn(f"QUORDER_CLUSTER={name}", self.quorderd(3, "recover", "--open", "--cluster", name))
            self.start(3)
            self.create(3, name)
            self.cluster.kill(3)
        self.start(3)
        self.join(5, through=3)  # It gets the id 4 again.
        for n in 1, 2, 4:
            self.assert_stops(n)
        self.assertEqual(self.create(5, "new")["version"], 1)
        self.assertEqual(self.cluster.call(5, "hello")["cluster_id"], "third")

        self.cluster.kill_at_once([3, 5])
        for n in 1, 2, 4:
            self.assert_stops(n)
        self.assertIn("--cluster NEW", self.quorderd(1, "recover", status=11))
        self.quorderd(1, "recover", "--open", "--cluster", "salvage")
        self.start(1)
        self.assertTrue(self.create(1, "lost")["replayed"])


class Mistaken(Region):
    def test_only_the_secret_stops_a_running_cluster(self):
        other = self.cluster.directory / "other-secret"
        other.touch(mode=0o600)
        other.write_text("the secret of another cluster")
        self.cluster.kill_at_once([1, 2, 3])
        self.quorderd(3, "recover", "--open")
        for n in 1, 2:
            self.start(n)
        self.assertIn("ALREADY RECOVERED", self.quorderd(3, "recover", "--look"))
        for words, reason in ((), "secret_missing"), (("--secret-file", other), "secret_wrong"):
            self.cluster.run_joined(3, *words)
            for n in 1, 2:
                self.await_line(n, f" reason={reason} ")
            self.cluster.kill(3)
            self.create(1, reason)

        self.cluster.expect_exits(harness.REMOVED)
        self.start(3, "--secret-file", other, "--old-secret-file", self.secret[1])
        for n in 1, 2:
            self.assertEqual(self.cluster.processes[n].wait(harness.HANG), harness.REMOVED)

        self.cluster.kill(3)  # The way forward, from no-majority.md.
        self.assertIn("only a copy to read", self.quorderd(1, "recover", "--look"))
        (self.cluster.data(1) / "removed").unlink()
        self.assertIn("NEVER START", self.quorderd(1, "recover", "--open"))
        self.start(1)
        self.assertTrue(self.create(1, "secret_wrong")["replayed"])


class Drills(Region):
    def assert_harmless(self, drill, others):
        self.start(drill)
        self.create(drill, "in-both")
        for n in others:
            self.start(n)
            self.await_line(n, f" by={drill} member={n} reason=cluster ")
        self.first(self.create(1, "in-both"))


class DrillOnStandby(Drills):
    def test_a_leader_makes_it_a_drill_for_good(self):
        self.join(4, through=1)
        self.cluster.kill(4)
        self.assertIn("This is a drill", self.quorderd(4, "recover", "--open", "--cluster", "drill"))
        self.cluster.kill_at_once([1, 2, 3])
        self.assertIn("This is a drill", self.quorderd(4, "recover", "--open"))
        self.assert_harmless(4, [1, 2, 3])


class DeclaredDrill(Drills):
    def test_it_needs_a_new_id_and_disarms_an_earlier_recovery(self):
        old = self.cluster.call(3, "hello")["cluster_id"]
        self.cluster.kill_at_once([1, 2, 3])
        self.quorderd(3, "recover", "--drill", status=2)
        self.assertIn("No member responds", self.quorderd(3, "recover", "--open", "--cluster", "drill"))
        for _ in range(2):
            self.assertIn("other than", self.quorderd(3, "recover", "--drill", "--cluster", old, status=11))
            self.assertIn("No member was asked", self.quorderd(3, "recover", "--open", "--drill",
                                                               "--cluster", "drill"))
        self.assert_harmless(3, [1, 2])


class Secured(Region):
    def test_the_question_needs_no_certificate_and_no_token(self):
        certs = self.cluster.directory / "certs"
        self.ctl("cert", "ca", certs)
        self.ctl("cert", "make", certs, "node", "127.0.0.1")
        self.ctl(*self.secret, "access", "put", "admin", "--may", "admin")
        self.ctl(*self.secret, "access", "on")
        self.cluster.kill_at_once([1, 2, 3])
        for n in 1, 2:
            self.start(n, "--tls-cert-file", certs / "node.pem", "--tls-key-file", certs / "node.key",
                       "--tls-required", "true")
        harness.eventually(lambda: "a recovery is a drill" in self.quorderd(3, "recover", "--look"),
                           what="the report of a leader")
        self.assertFalse((self.cluster.data(3) / "drill").exists())


class Silent(Region):
    def test_a_standby_does_not_vouch_for_a_lost_leader(self):
        self.join(4, through=1)
        survivor = self.cluster.leader() % 3 + 1
        lost = list({1, 2, 3} - {survivor})
        self.cluster.suspend(lost)
        self.cluster.kill(survivor)
        output = self.quorderd(survivor, "recover", "--open")
        self.cluster.kill_at_once(lost)
        self.assertIn("the members have no leader", output)
        self.assertIn("NEVER START", output)


class AbandonedStandby(Region):
    def test_it_names_no_leader(self):
        """This makes clients move their feeds to another member."""
        def has_leader():
            return self.cluster.call(4, "hello")["leader"] is not None

        self.join(4, through=1)
        harness.eventually(has_leader)
        self.cluster.suspend([1, 2, 3])
        harness.eventually(lambda: not has_leader())
        self.cluster.resume([1, 2, 3])
        harness.eventually(has_leader)


class Copies(Region):
    def test_a_copy_does_not_stop_its_original(self):
        backup = self.cluster.directory / "backup.tar"
        self.ctl("backup", "create", backup)
        self.cluster.kill(3)
        shutil.copytree(self.cluster.data(3), self.cluster.data(4))
        self.assertNotIn("join --from", self.quorderd(4, "recover", "--open"))
        port = self.cluster.address(3).split(":")[1]
        for words in (), ("--listen", f"127.1:{port}"), ("--listen", f"0.0.0.0:{port}"):
            self.assertIn("another --listen", self.quorderd(4, *self.secret, *words, status=11))
        self.start(4, "--listen", self.cluster.address(4))
        self.create(4, "in-the-recovered-copy")

        # The restored copy has the cluster id, secret, member id and address of member 3.
        members = [f"--member={n}={self.cluster.address(n)}" for n in (1, 2, 3)]
        self.quorderd(5, "restore", "--open", "--from", backup, "--id", "3", *members)
        self.start(5)
        for n in 1, 2:
            self.await_line(n, f" by=3 member={n} reason=birth ")
        self.cluster.kill(5)
        self.start(3)
        self.cluster.leader([1, 2, 3])
        self.first(self.create(3, "in-the-recovered-copy"))


class TwoSurvivors(Region):
    def test_neither_stops_the_other(self):
        self.cluster.kill_at_once([1, 2, 3])
        for n in 2, 3:
            self.quorderd(n, "recover", "--open", "--cluster", f"survivor-{n}")
        for n in 2, 3:
            self.start(n)
        self.quorderd(1, *self.secret, status=harness.REMOVED)
        for n in 2, 3:
            self.first(self.create(n, "in-both"))
