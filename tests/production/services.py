"""Runs a program as systemd would: with the command line, variables and restart rules of its unit."""

import contextlib
import os
import re
import resource
import signal
import subprocess
import threading

import harness
from harness import units
from harness.processes import CRASHES, REPORT_CHARACTERS
from production import journal
from production.journal import Rule

ERROR = re.compile(r"^\S+ error .*", re.M)  # After the time.
REVERTED = re.compile(r"^.*runbooks/reverted-cluster\.md.*", re.M)  # No step reverts a disk.


class Service:
    def __init__(self, host, name, unit):
        self.host, self.name = host, name
        self.unit = units.read_assignments(unit.replace("%i", name.partition("@")[2]))
        self.is_quorder = "quorder" in os.path.basename(self.unit["ExecStart"].split()[0])
        self.log = host.directory / f"{name}.log"
        self.log.touch()
        self.unread = open(self.log, errors="replace")
        self.lock = threading.RLock()
        self.process = self.restart_at = self.last_status = None
        self.expected = set()  # Exit statuses that the manual announces for the current step.
        self.was_killed = False

    def __str__(self):
        return f"{self.name} on {self.host.ip}"

    def variables(self):
        return units.read_variables(self.unit, self.host.path)

    def start(self):
        with self.lock, open(self.log, "ab") as log:
            if self.process:
                return
            variables = self.variables()
            line = units.command_line(self.unit, variables)
            files = min(int(self.unit.get("LimitNOFILE", 1024)),
                        resource.getrlimit(resource.RLIMIT_NOFILE)[1])
            if self.is_quorder:
                variables |= self.host.network.clock.environment
            self.process = self.host.spawn(["prlimit", f"--nofile={files}", "--core=0", *line], variables,
                                           log)
            self.restart_at = self.last_status = None
            self.was_killed = False

    def stop(self):
        with self.lock:
            self.supervise()
            self.restart_at = None
            if not self.process:
                return
            self.process.terminate()
            try:
                status = self.process.wait(int(self.unit.get("TimeoutStopSec", 90)))
            except subprocess.TimeoutExpired:
                journal.fail(Rule.RESUMES, f"{self} does not stop")
            # The status of a worker of quorderctl reports the failures of its whole life.
            is_excused = self.was_killed or (status > 0 and journal.faults and "--exec" in self.process.args)
            if status not in (0, -signal.SIGTERM, *self.expected) and not is_excused:
                journal.report(Rule.SURPRISE, f"{self} has stopped with status {status}", self.tail())
            self.clean_up()

    def restart(self):
        self.stop()
        self.start()

    def send(self, number):
        with self.lock:
            journal.expect_effect(self.process, f"that {self} runs")
            self.was_killed |= number == signal.SIGKILL
            self.process.send_signal(number)

    def power_off(self):
        with self.lock:
            self.send(signal.SIGKILL)
            self.stop()

    def clean_up(self):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)  # systemd ends the children too.
        self.process, self.last_status = None, self.process.returncode
        self.read_log()

    def tail(self):
        return "\n".join(self.log.read_text(errors="replace").splitlines()[-5:])

    def read_log(self):
        text = self.unread.read()
        if fault := harness.FAULTS.search(text):
            journal.report(Rule.SURPRISE, f"{self} reports a bug", text[fault.start():][:REPORT_CHARACTERS])
        elif reverted := REVERTED.search(text):
            journal.report(Rule.SURPRISE, f"{self} reports a reverted cluster", reverted[0])
        elif self.is_quorder and (error := ERROR.search(text)) and not (journal.has_fault() or self.expected):
            journal.report(Rule.SURPRISE, f"{self} logs an error without a fault", error[0])

    def restarts_after(self, status):
        if str(status) in self.unit.get("RestartPreventExitStatus", "").split():
            return False
        return {"always": True, "on-failure": status != 0, "on-abnormal": status < 0}[self.unit["Restart"]]

    def judge_exit(self, status):
        if self.was_killed or status in self.expected:
            return
        if status in CRASHES:
            journal.report(Rule.SURPRISE, f"{self} has crashed", self.tail())
        elif not journal.has_fault():
            journal.report(Rule.ROUTINE, f"{self} has ended with status {status}", self.tail())
        elif not self.restarts_after(status):
            journal.report(Rule.RESUMES, f"{self} has ended for good, with status {status}", self.tail())

    def supervise(self):
        if not self.lock.acquire(blocking=False):
            return  # A step is stopping it.
        try:
            self.read_log()
            if self.process and (status := self.process.poll()) is not None:
                self.clean_up()
                self.judge_exit(status)
                if self.restarts_after(status):
                    self.restart_at = journal.now() + float(self.unit["RestartSec"])
            elif self.restart_at and journal.now() > self.restart_at:
                self.start()
        finally:
            self.lock.release()
