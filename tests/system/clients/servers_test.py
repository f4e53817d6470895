"""
Goal: a Client that a module creates and uses at its import works in the workers of gunicorn and Celery, also
under gevent.
Method: start the real servers. Each request or task creates an order and sends it two events.
"""

import concurrent.futures
import http.client
import os
import signal
import socket
import sys

import harness
from harness import HANG, ROOT

ORDERS = 16
SERVICE = """
import asyncio, quorder

q = quorder.Client()
q.wait(q.client.machines())

def work(order):
    q.create(order, "toggle")
    q.submit(quorder.AsyncClient.send, order, "go").result()
    assert asyncio._get_running_loop() is None, "Django would reject its queries"
    return q.send(order, "back").version

def application(environment, start_response):
    start_response("200 OK", [])
    return [b"%d" % work(environment["PATH_INFO"][1:])]
"""
PATCH = "from gevent import monkey; monkey.patch_all()\n"
TASKS = f"""
import celery, celery.signals, service

app = celery.Celery(broker="memory://")
app.conf.update(worker_prefetch_multiplier=0, broker_transport_options=dict(polling_interval=0.05))
work = app.task(service.work)

@celery.signals.worker_ready.connect
def send_tasks(**_):
    for number in range({ORDERS}):
        work.delay(f"celery-{{number}}")
"""
GREENLETS = """
import gevent, gevent.queue, os, quorder
from service import q, work

q.put_consumer("mail")
events = gevent.queue.Queue()
other = quorder.Client()
gevent.spawn(other.consume, "mail", events.put)
with gevent.Timeout(0.05, False):
    next(q.feed())
work("parent")
if (child := os.fork()) == 0:
    work("child")
    os._exit(0 if all(event.id == "parent" for event in events.queue) else 1)
assert os.waitpid(child, 0)[1] == 0
seen = set()
while len(seen) < 6:
    seen.add(events.get().seq)
q.close()
"""
WITHIN_A_LEASE = """
import gevent, gevent.event, os
from service import q, work

q.put_consumer("lease")
work("leased")
began, resume, seen = gevent.event.Event(), gevent.event.Event(), []

def handle(event):
    if event.id == "leased":
        seen.append(event.version)
        gevent.spawn(seen.append, "other")
        began.set()
        resume.wait()

consuming = gevent.spawn(q.consume, "lease", handle, wait=0)
began.wait()
child = os.fork()
resume.set()
if child == 0:
    work("forked")
    os._exit(0 if seen == [1, "other"] else 1)
consuming.get()
assert os.waitpid(child, 0)[1] == 0, "the child has handled events of its parent's lease"
assert seen == [1, "other", 2, "other", 3, "other"], seen
q.close()
"""


def kill_with_workers(process):
    if process.poll() is None:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()


class Servers(harness.Test):
    nodes = 1
    machines = (harness.TOGGLE,)
    flags = harness.CALM

    def start(self, *arguments, **options):
        folder = self.cluster.directory
        for name, source in ("service", SERVICE), ("patched", PATCH + SERVICE), ("tasks", TASKS):
            (folder / f"{name}.py").write_text(source)
        variables = dict(os.environ, PYTHONPATH=str(ROOT / "src/client/python"),
                         QUORDER_ENDPOINTS=self.cluster.address(1))
        process = harness.Process([sys.executable, *arguments], cwd=folder, env=variables,
                                  start_new_session=True, **options)
        self.addCleanup(kill_with_workers, process)
        return process

    def check_gunicorn(self, *arguments):
        def post(number):
            connection = http.client.HTTPConnection(*listener.getsockname(), timeout=HANG)
            connection.request("POST", f"/{self._testMethodName}-{number}", headers={"Connection": "close"})
            return connection.getresponse().read()

        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.start("-m", "gunicorn", "--workers=2", f"--timeout={HANG:.0f}",
                   f"--bind=fd://{listener.fileno()}", *arguments, pass_fds=[listener.fileno()])
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            self.assertEqual(list(pool.map(post, range(ORDERS))), [b"3"] * ORDERS)

    def test_preload(self):
        self.check_gunicorn("--preload", "service")

    def test_gevent(self):
        self.check_gunicorn("--worker-class=gevent", "service")

    def test_gevent_patches_after_the_fork(self):
        self.check_gunicorn("--preload", "--worker-class=gevent", "service")

    def test_gevent_patches_before_the_fork(self):
        self.check_gunicorn("--preload", "--worker-class=gevent", "patched")

    def test_greenlets_consume_time_out_and_fork(self):
        self.assertEqual(self.start("-c", PATCH + GREENLETS).wait(HANG), 0)

    def test_greenlets_run_and_fork_between_the_events_of_a_lease(self):
        self.assertEqual(self.start("-c", PATCH + WITHIN_A_LEASE).wait(HANG), 0)

    def test_celery(self):
        def is_done():
            found = self.cluster.at(1).call("order.get_many", ids=[f"celery-{n}" for n in range(ORDERS)])
            return all(order and order["version"] == 3 for order in found["orders"])

        self.start("-m", "celery", "--app=tasks", "worker", "--pool=prefork", "--concurrency=2")
        harness.eventually(is_done, what="the orders of all tasks")
