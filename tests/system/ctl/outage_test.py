"""
Goal: the workers of quorderctl outlast an outage and a recovery, but still obey signals.
Method: kill the only node while workers are idle or run their program, and wait until each has reported it.
"""

import harness
from harness import CTL, HANG, SERVER, eventually

JOB = """
machine: job
version: 1
initial: NEW
attributes: {queue: {type: string, indexed: true}}
states: {NEW: {}, TAKEN: {}, DONE: {final: true}}
events: {take: {from: NEW, to: TAKEN}, finish: {from: TAKEN, to: DONE}}
"""
# Runs for as long as the file `hold` exists.
PROGRAM = '#!/bin/sh\ncat >> "$0.seen"\nwhile [ -e "${0%/*}/hold" ]; do sleep 0.05; done\n'


class Outage(harness.Test):
    nodes = 1
    machines = (JOB,)

    def setUp(self):
        self.folder, self.workers = self.cluster.directory, {}

    def start(self, name, *words):
        program = self.folder / name
        program.write_text(PROGRAM)
        program.chmod(0o700)
        program.with_suffix(".seen").touch()
        line = [CTL, *words, "--exec", program, "--timeout", "3s", "-e", self.cluster.address(1)]
        self.workers[name] = harness.Process(line, log=program.with_suffix(".out"))
        self.addCleanup(self.workers[name].kill)

    def start_pair(self, queue):
        """Starts both kinds of worker, and gives them an order."""
        match = "--match", f"queue={queue}"
        self.ctl("consumer", "put", queue, "--machine", "job", "--enters", "NEW", *match)
        self.start(f"{queue}-consumer", "consumer", "run", queue)
        self.start(f"{queue}-take", "order", "take", "job", "NEW", "take", "--done", "finish", *match)
        self.give_order(queue, f"{queue}-1")

    def wait_for(self, file, text):
        eventually(lambda: text in (self.folder / file).read_text(), what=f"`{text}` in {file}")

    def give_order(self, queue, order):
        self.cluster.at(1).call("order.create", id=order, machine="job", attributes={"queue": queue})
        for kind in "consumer", "take":
            self.wait_for(f"{queue}-{kind}.seen", order)

    def kill_node_during_job(self, queue):
        (self.folder / "hold").touch()
        self.start_pair(queue)
        self.cluster.kill(1)
        (self.folder / "hold").unlink()
        for name in self.workers:
            self.wait_for(f"{name}.out", "waiting for the cluster")

    def stop(self, *names):
        for name in names:
            self.workers[name].terminate()
        return [self.workers[name].wait(HANG) for name in names]

    def test_outage(self):
        for queue in "idle", "stopped":
            self.start_pair(queue)
            self.wait_for(f"{queue}-take.out", "finish DONE")
        self.kill_node_during_job("busy")
        self.start("late", "consumer", "run", "idle")
        self.assertEqual(self.stop("stopped-take"), [0])
        self.assertEqual(self.workers["late"].wait(HANG), 3)
        self.cluster.restart(1)
        self.wait_for("busy-take.out", "busy-1 finish DONE")
        for queue in "idle", "busy":
            self.give_order(queue, f"{queue}-2")
        self.assertEqual(self.stop("idle-take", "idle-consumer", "busy-take", "busy-consumer"), [0] * 4)

    def test_recovery(self):
        self.kill_node_during_job("lost")
        harness.run([SERVER, "recover", "--open", "--data", self.cluster.data(1)], check=True,
                    capture_output=True)
        self.cluster.restart(1)
        self.wait_for("lost-consumer.out", "quorderctl consumer start lost")
        self.ctl("consumer", "start", "lost")
        self.give_order("lost", "lost-2")
        self.assertEqual(self.cluster.at(1).call("order.get", id="lost-1")["state"], "TAKEN")
