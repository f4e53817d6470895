"""
Goal: workers that call work() follow docs/reference/queue-workers.md in every language.
Method: the test controls the handlers of one player for each client (src/client/scenarios.md), and reads the
histories of their orders. To save time, all clients play each scenario together, on separate machines.
"""

import functools
import hashlib
import os
import secrets
import shlex
from unittest import mock

import pytest

import harness
from harness import jvm
from system.clients import players, secure_test
from system.clients.scenarios_test import Player

FOOD = """
machine: NAME
version: 1
initial: PLACED
attributes:
  station: {type: string, indexed: true}
  tray:    {type: string}
  note:    {type: string}
  beats:   {type: integer}
  size:    {type: enum, values: [TINY, HUGE]}
states:
  PLACED:   {}
  COOKING:  {TIMEOUT}
  LATE:     {}
  SERVED:   {final: true}
  DECLINED: {final: true}
events:
  cook:      {from: PLACED, to: COOKING, accepts: [note, size]}
  alive:     {from: COOKING, restart: true, set: {beats: beats + 1}}
  remind:    {from: COOKING}
  edit:      {from: COOKING, accepts: [note]}
  expire:    {from: COOKING, to: LATE}
  serve:     {from: [COOKING, LATE], to: SERVED, accepts: [tray]}
  give_back: {from: [COOKING, LATE], to: PLACED}
  decline:   {from: COOKING, to: DECLINED, accepts: [note]}
"""
LEASE_S = 6  # Long enough that a heartbeat arrives in time on a busy host.
SHORT = f"timeout: {{after: {LEASE_S}s, event: give_back}}"
LONG = "timeout: {after: 1h, event: give_back}"
EXPIRING = "timeout: {after: 1s, event: expire}"
COPY_MS, CALL_MS = 2000, 3000  # A worker must outlast the time limit of its client's calls.


class Queue:
    """A machine, and the worker of one client on it. Orders have numbers, from 0."""

    def __init__(self, test, client, name, timeout, orders):
        self.test, self.client = test, client
        self.name = self.worker = f"{client}.{name}"
        self.source = FOOD.replace("NAME", self.name).replace("TIMEOUT", timeout)
        test.call("machine.put", source=self.source)
        for order in range(orders):
            self.create(order)

    def create(self, order, **attributes):
        self.test.call("order.create", id=f"{self.name}-{order}", machine=self.name, attributes=attributes)

    def call(self, method, order=0, **params):
        return self.test.call(method, id=f"{self.name}-{order}", **params)

    def history(self, order=0):
        return self.call("order.history", order)["events"]

    def events(self, order=0):
        """Returns the names of the events after the creation, without heartbeats."""
        return [one["event"] for one in self.history(order)[1:] if one["event"] != "alive"]

    def wait_for(self, *events, order=0):
        harness.eventually(lambda: self.events(order)[:len(events)] == list(events),
                           what=f"the events {events} of {self.name}-{order}")

    def ask(self, what, **question):
        player = self.test.players[self.client]
        return player.answer(player.start(dict(question, do=what, worker=self.worker)))

    def work(self, **options):
        """Starts a worker, which by default returns when it has nothing to do. None omits an option."""
        self.worker += "+"
        question = {"do": "work", "worker": self.worker, "machine": self.name, "state": "PLACED",
                    "event": "cook", "done": "serve", "failed": "give_back", "actor": "cook", "wait_ms": 0,
                    **options}
        self.ending = self.test.players[self.client].start(
            {key: one for key, one in question.items() if one is not None})

    def jobs(self):
        return self.ask("jobs")["jobs"]

    def job(self, number=0):
        """Waits until the job has started."""
        return harness.eventually(lambda: self.jobs()[number:], what=f"job {number} of {self.name}")[0]

    def finish(self, number=0, **result):
        self.job(number)
        self.ask("job_end", job=number, **result)

    def wait_until_lost(self, number=0):
        harness.eventually(lambda: self.job(number)["lost"], what=f"the loss of job {number} of {self.name}")

    def result(self):
        return self.ending.get(timeout=harness.HANG)

    def expect_end(self, jobs):
        """Waits until the worker has returned, and checks how many jobs it has started."""
        answer = self.result()
        self.test.assertEqual(answer["outcome"], "ok", answer)
        self.test.assertEqual(len(self.jobs()), jobs)


def scenario(timeout=LONG, orders=1):
    """Makes a test of a generator that receives a Queue. The generators of all clients take turns at each
    `yield`, so that they wait at the same time. A yielded function, such as a fault, runs once for all."""
    def decorate(play):
        def test(self):
            name = play.__name__.removeprefix("test_")[:40]
            playing = {one: play(self, Queue(self, one, name, timeout, orders)) for one in self.players}
            while playing:
                shared = None
                for client, steps in list(playing.items()):
                    try:
                        shared = next(steps)
                    except StopIteration:
                        del playing[client]
                    except AssertionError as failure:
                        raise AssertionError(f"{client}: {failure}") from failure
                if shared:
                    shared()
        return test
    return decorate


class Stage(harness.Test):
    flags = (*harness.CALM, "--timeout-grace-ms", "0")

    @classmethod
    def player_lines(cls):
        raise NotImplementedError

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.other = cls.cluster.client(cls.rng)
        cls.token_file = cls.cluster.directory / "cook.token"
        cls.token_file.write_text(secrets.token_hex(32))
        cls.players = {client: cls.start_player(client) for client in cls.player_lines()}

    @classmethod
    def tearDownClass(cls):
        for player in cls.players.values():
            player.close()

    @classmethod
    def endpoints(cls):
        return cls.cluster.addresses()

    @classmethod
    def start_player(cls, client):
        with mock.patch.dict(os.environ, QUORDER_TOKEN_FILE=str(cls.token_file)):
            return Player(cls.player_lines()[client], cls.endpoints(), COPY_MS, CALL_MS)

    def call(self, method, **params):
        return self.other.call(method, **params)

    def assert_error(self, answer, outcome, code):
        self.assertEqual((answer["outcome"], answer.get("code")), (outcome, code), answer)


class Rules:
    @scenario(SHORT)
    def test_heartbeats_keep_a_job_longer_than_its_timeout(self, queue):
        queue.work(heartbeat="alive")
        yield
        queue.job()
        harness.eventually(lambda: len(queue.history()) >= 6, what="four heartbeats")
        queue.finish(attributes={"tray": "t-1"})
        yield
        queue.expect_end(jobs=1)
        self.assertEqual(queue.events(), ["cook", "serve"])
        _, taken, *beats, served = queue.history()
        self.assertEqual(served["attributes"], {"tray": "t-1"})
        self.assertEqual({one["actor"] for one in (taken, *beats, served)}, {"cook"})
        self.assertGreater(served["at"] - taken["at"], LEASE_S * 1e6)
        self.assertLessEqual(len(beats), 1 + (served["at"] - taken["at"]) / (LEASE_S * 1e6 / 3))

    @scenario("timeouts: [{after: 500ms, event: remind}, {after: 1h, event: give_back}]")
    def test_reminders_migrations_and_own_events_keep_the_lease(self, queue):
        queue.work()
        yield
        queue.wait_for("cook", "remind")
        self.assertEqual(queue.ask("job_send", job=0, event="edit", attributes={"note": "hot"})["version"], 4)
        self.call("machine.put", source=queue.source.replace("version: 1", "version: 2").replace(
            "COOKING", "BAKING") + "migrate: {states: {COOKING: BAKING}}\n")
        queue.call("order.amend", machine_version=2, migration=True, reason="a new name")
        queue.call("order.transition", event="remind")
        queue.finish()
        yield
        queue.expect_end(jobs=1)
        self.assertEqual(queue.events(), ["cook", "remind", "edit", "@amend", "remind", "serve"])
        self.assertFalse(queue.job()["lost"])

    @scenario(SHORT)
    def test_an_edit_returns_the_order_at_once(self, queue):
        queue.work(heartbeat="alive", retry_ms=[300])
        yield
        queue.job()
        queue.call("order.transition", event="edit", attributes={"note": "no salt"})
        yield
        queue.wait_for("cook", "edit", "give_back")  # A heartbeat has found the edit.
        self.assertEqual(queue.history()[-1]["actor"], "cook")
        self.assertEqual([job["lost"] for job in queue.jobs()], [True])  # Its slot is still busy.
        self.assert_error(queue.ask("job_send", job=0, event="remind"), "refused", "version_conflict")
        queue.finish(error="too late")
        self.assertEqual(queue.job(1)["attributes"]["note"], "no salt")
        queue.call("order.amend", attributes={"note": "no oil"}, reason="a call")
        queue.finish(1, attributes={"tray": "with oil"})  # Now `done` finds the edit.
        self.assertEqual(queue.job(2)["attributes"]["note"], "no oil")
        queue.finish(2)
        yield
        queue.expect_end(jobs=3)
        self.assertEqual(queue.events(),
                         ["cook", "edit", "give_back", "cook", "@amend", "give_back", "cook", "serve"])
        returned, taken = [one["at"] for one in queue.history() if one["event"] != "alive"][-3:-1]
        self.assertGreaterEqual(taken - returned, 0.3e6)

    @scenario(EXPIRING, orders=2)
    def test_a_job_that_has_timed_out_changes_nothing(self, queue):
        queue.work(concurrency=2)
        yield
        queue.wait_until_lost(0)
        queue.wait_until_lost(1)
        queue.finish(0)
        queue.finish(1, error="too late")
        yield
        queue.expect_end(jobs=2)
        self.assertEqual([queue.events(0), queue.events(1)], [["cook", "expire"]] * 2)

    @scenario()
    def test_failures_are_reported_and_delay_the_order(self, queue):
        queue.work(retry_ms=[300, 900])
        yield
        queue.finish(0, error="no\x07 gas" + "ä" * 200)
        yield
        queue.finish(1, attributes={"note": "not accepted"})
        yield
        queue.finish(2)
        yield
        queue.expect_end(jobs=3)
        self.assertEqual(queue.events(), ["cook", "give_back", "cook", "give_back", "cook", "serve"])
        _, _, thrown, second, refused, third, _ = queue.history()
        self.assertRegex(thrown["reason"], "no +gasää")
        self.assertIn("note", refused["reason"])
        self.assertGreaterEqual(second["at"] - thrown["at"], 0.3e6)
        self.assertGreaterEqual(third["at"] - refused["at"], 0.9e6)
        self.assertEqual([job["attempt"] for job in queue.jobs()], [1, 2, 3])

    @scenario()
    def test_a_job_can_decline_its_order(self, queue):
        queue.work()
        yield
        queue.job()
        self.assert_error(queue.ask("job_send", job=0, event="cook"), "refused", "invalid_transition")
        receipt = queue.ask("job_send", job=0, event="decline", attributes={"note": "sold out"})
        self.assertEqual((receipt["to"], queue.job()["lost"]), ("DECLINED", False))
        queue.finish()
        yield
        queue.expect_end(jobs=1)
        self.assertEqual([(one["event"], one["actor"]) for one in queue.history()[2:]], [("decline", "cook")])
        refusals = self.call("order.refusals", machine=queue.name)["refusals"]
        self.assertEqual([one["event"] for one in refusals], ["cook"])

    @scenario()
    def test_orders_are_taken_only_for_free_slots(self, queue):
        for order in 1, 2, 3:
            queue.create(order, station="grill")
        queue.work(concurrency=2, match={"station": "grill"}, attributes={"note": "mine"})
        yield
        self.assertEqual(queue.job(1)["attributes"], {"station": "grill", "note": "mine"})
        self.assertEqual(queue.events(3), [])
        queue.finish(0)
        self.assertEqual(queue.job(2)["id"], f"{queue.name}-3")
        queue.finish(1)
        queue.finish(2)
        yield
        queue.expect_end(jobs=3)
        self.assertEqual([queue.events(order) for order in range(4)], [[]] + [["cook", "serve"]] * 3)

    def check_open_takes(self):
        def waiting():
            found = [one["in_flight"] for one in self.call("cluster.connections")["connections"]]
            self.assertLessEqual(max(found), 2)  # A take, and perhaps a hello.
            return sum(map(bool, found)) >= len(self.players)
        harness.eventually(waiting, what="a take of each worker")

    @scenario()
    def test_one_take_is_open_for_many_slots(self, queue):
        queue.work(concurrency=50)
        yield
        queue.job()
        yield self.check_open_takes
        queue.finish()
        yield
        queue.expect_end(jobs=1)

    @scenario()
    def test_mistakes_are_reported_before_any_take(self, queue):
        for option in "done", "failed", "heartbeat":
            queue.work(**{option: "misspelt"}, wait_ms=None)
            answer = queue.result()
            self.assert_error(answer, "refused", "bad_request")
            self.assertEqual(answer["field"], option)
            self.assertIn("misspelt", answer["message"])
        for option in "machine", "state", "event":
            queue.work(**{option: "misspelt"}, wait_ms=None)
            self.assertEqual(queue.result()["outcome"], "refused")
        self.assertEqual(queue.events(), [])
        # The order still has the version that knows `serve`.
        self.call("machine.put",
                  source=queue.source.replace("version: 1", "version: 2").replace("serve:", "hand_out:"))
        queue.work()
        yield
        queue.finish()
        queue.expect_end(jobs=1)
        self.assertEqual(queue.events(), ["cook", "serve"])

    @scenario(orders=2)
    def test_a_shutdown_finishes_the_jobs_and_takes_no_more(self, queue):
        queue.work(wait_ms=None)
        yield
        queue.job()
        queue.ask("stop")
        yield functools.partial(self.cluster.outlast, 1, 1000)  # A signal reaches its thread later.
        self.assertEqual(queue.ask("job_send", job=0, event="remind")["outcome"], "ok")
        self.assertTrue(queue.ending.empty())
        queue.finish()
        queue.expect_end(jobs=1)
        self.assertEqual([queue.events(0), queue.events(1)], [["cook", "remind", "serve"], []])

    @scenario()
    def test_a_shutdown_finishes_a_job_that_the_open_take_brings(self, queue):
        queue.work(concurrency=2, wait_ms=None)
        yield
        queue.job()
        yield self.check_open_takes
        queue.ask("stop")
        queue.create(1)
        queue.finish(0)
        yield
        harness.eventually(lambda: queue.jobs()[1:] or not queue.ending.empty(), what="a job or the end")
        was_taken = bool(queue.events(1))  # The take may have ended just before the creation.
        if was_taken:
            queue.finish(1)
        queue.expect_end(jobs=1 + was_taken)
        self.assertEqual(queue.events(1), ["cook", "serve"] * was_taken)

    def kill_leader(self):
        self.cluster.kill(self.killed)
        self.cluster.leader(self.cluster.others(self.killed))
        self.cluster.restart(self.killed)

    def suspend_leader(self):
        self.killed = self.cluster.leader()
        self.cluster.suspend([self.killed])

    @scenario(SHORT)
    def test_jobs_survive_a_killed_worker_and_a_killed_leader(self, queue):
        queue.work(heartbeat="alive")
        yield
        queue.job()
        self.players[queue.client].process.kill()
        self.players[queue.client].process.wait()
        self.players[queue.client] = self.start_player(queue.client)
        steady = Queue(self, queue.client, "steady", LONG, orders=2)
        steady.work(concurrency=2)
        yield
        steady.job(1)
        yield self.suspend_leader
        steady.finish(0)  # The leader receives these events, but never answers.
        steady.finish(1)
        yield self.kill_leader
        steady.expect_end(jobs=2)
        self.assertEqual([steady.events(0), steady.events(1)], [["cook", "serve"]] * 2)
        queue.wait_for("cook", "give_back")
        queue.work(heartbeat="alive", retry_ms=[])
        queue.finish()
        queue.expect_end(jobs=1)
        self.assertEqual(queue.events(), ["cook", "give_back", "cook", "serve"])


class Outages:
    nodes = 1

    @classmethod
    def prepare_cluster(cls):
        cls.secret = secure_test.write_secret(cls.cluster)
        cls.cluster.restart(1, *cls.flags, *cls.secret)
        secure_test.require_tokens(cls.cluster)

    def setUp(self):
        self.allow(self.token_file.read_text(), "read", "write")

    def start_node(self):
        self.cluster.restart(1, *self.flags, *self.secret)

    @scenario()
    def test_an_outage_ends_only_leases_that_expire(self, queue):
        idle = Queue(self, queue.client, "idle", LONG, orders=0)
        expiring = Queue(self, queue.client, "expiring", SHORT, orders=1)
        impatient = Queue(self, queue.client, "impatient", LONG, orders=0)
        idle.work(wait_ms=None)
        expiring.work(heartbeat="alive", wait_ms=None)
        queue.work()
        yield
        queue.job()
        expiring.job()
        yield functools.partial(self.cluster.kill, 1)
        queue.finish()
        impatient.work()
        yield
        self.assertEqual(impatient.result()["outcome"], "failed")  # After 10 s.
        expiring.wait_until_lost()
        yield self.start_node
        queue.expect_end(jobs=1)
        self.assertEqual(queue.events(), ["cook", "serve"])
        expiring.finish(0)
        yield
        expiring.finish(1)
        expiring.wait_for("cook", "give_back", "cook", "serve")
        # Not earlier: the take that outlasted the outage is near its time limit. If it got the order and
        # missed the answer, the order would wait for its timeout.
        idle.create(0)
        yield
        idle.finish()
        idle.wait_for("cook", "serve")
        idle.create(1)
        idle.job(1)
        yield
        self.players[queue.client].close()  # With one busy worker, and one that waits for orders.
        for one in idle, expiring:
            self.assert_error(one.result(), "failed", "closed")
        self.players[queue.client] = self.start_player(queue.client)

    def pause_timeouts(self):
        self.call("timeouts.pause")
        self.addCleanup(self.call, "timeouts.resume")

    @scenario(SHORT)
    def test_a_finished_result_outlasts_its_deadline(self, queue):
        yield self.pause_timeouts  # Otherwise they would race with the results.
        stopped, failing, impatient, running = (Queue(self, queue.client, name, SHORT, orders=1)
                                                for name in ("stopped", "failing", "hasty", "running"))
        for one in stopped, queue, failing, impatient, running:
            one.work(failed="decline", wait_ms=0 if one is impatient else None)
            yield
            one.job()
        yield functools.partial(self.cluster.kill, 1)
        for one in stopped, queue, impatient:
            one.finish(attributes={"tray": "t-1"})
        failing.finish(error="no gas")
        yield
        impatient.wait_until_lost()
        running.wait_until_lost()  # It has the last deadline.
        self.assertEqual([one.job()["lost"] for one in (stopped, queue, failing)], [False] * 3)
        stopped.ask("stop")
        yield
        stopped.expect_end(jobs=1)
        yield self.start_node
        queue.wait_for("cook", "serve")
        failing.wait_for("cook", "decline")
        self.assertEqual([stopped.events(), impatient.events()], [["cook"]] * 2)
        self.players[queue.client].close()
        self.players[queue.client] = self.start_player(queue.client)

    def allow(self, token, *may):
        self.call("access.put", name="cook", may=[*may, "impersonate"],
                  tokens=[hashlib.sha256(token.encode()).hexdigest()])

    def revoke_token(self):
        self.new_token = secrets.token_hex(32)
        self.allow(self.new_token, "read", "write")

    def write_token(self):
        self.cluster.outlast(1, 1000)  # Meanwhile, the node rejects the old token.
        self.token_file.write_text(self.new_token)

    @scenario()
    def test_a_replaced_token_is_an_outage_but_a_missing_right_is_a_mistake(self, queue):
        for right in "read", "write":
            self.allow(self.token_file.read_text(), right)
            queue.work(wait_ms=None)
            self.assert_error(queue.result(), "refused", "forbidden")
        self.allow(self.token_file.read_text(), "read", "write")
        yield
        queue.work(concurrency=2, wait_ms=None)
        queue.job()
        yield self.revoke_token
        queue.finish()
        yield self.write_token
        queue.wait_for("cook", "serve")
        queue.create(1)
        queue.finish(1)
        queue.ask("stop")
        yield
        queue.expect_end(jobs=2)

    def back_up(self):
        with mock.patch.dict(os.environ, QUORDER_TOKEN=secure_test.TOKEN):
            self.ctl("backup", "create", self.cluster.directory / "backup.tar")

    def restore(self):
        directory = self.cluster.directory
        self.cluster.stop()
        harness.run([harness.SERVER, "restore", "--open", "--from", directory / "backup.tar", "--data",
                     directory / "restored", "--id", "1", f"--member=1={self.cluster.address(1)}"],
                    check=True, capture_output=True)
        self.cluster.data(1).rename(directory / "original")
        (directory / "restored").rename(self.cluster.data(1))
        self.start_node()

    @scenario()
    def test_a_restore_ends_all_leases(self, queue):
        yield self.back_up
        queue.work()
        yield
        version = queue.job()["version"]
        yield self.restore
        # Another worker takes the order, which then has the version that the job expects.
        self.assertEqual(queue.call("order.transition", event="cook")["version"], version)
        queue.create(1)
        queue.finish(0)
        yield
        queue.finish(1)
        queue.expect_end(jobs=2)
        self.assertEqual([job["lost"] for job in queue.jobs()], [True, False])
        self.assertEqual([queue.events(0), queue.events(1)], [["cook"], ["cook", "serve"]])


@pytest.mark.slow
@pytest.mark.needs("node", "go", "java")
class AllClients(Stage):
    @classmethod
    def player_lines(cls):
        return {"python": players.Python.player_line, "blocking": players.BlockingPython.player_line,
                "node": players.Node.player_line, "go": players.Go.player_line,
                "java": jvm.java("io.quorder.Player")}


class RulesOfAll(Rules, AllClients):
    pass


class OutagesOfAll(Outages, AllClients):
    pass


if "QO_PLAYER" in os.environ:
    class OtherClient(Stage):
        @classmethod
        def player_lines(cls):
            return {"other": shlex.split(os.environ["QO_PLAYER"])}

    class RulesOfOther(Rules, OtherClient):
        pass

    class OutagesOfOther(Outages, OtherClient):
        pass
