"""The shop: sells, takes payments, books deliveries, and writes down what it has done."""

import collections
import contextlib
import dataclasses
import pathlib
import secrets
import sys
import threading

import quorder

import harness
from production import journal
from production.deployment import COMPANIES, unit
from production.journal import Rule
from production.shop import web
from production.shop.companies import Companies
from production.shop.customers import Customer

HERE = pathlib.Path(__file__).parent
PRICES = {"mug": 1400, "bowl": 1900, "vase": 6800, "lamp": 9900}
*ALWAYS_IN_STOCK, LIMITED = PRICES
OUTCOMES = {"SHIPPED": 6, "CANCELLED": 3, "EXPIRED": 1}  # With their weights.
SALES_PER_SECOND, CARTS_PER_SECOND, CUSTOMERS = 5, 20, 4
TASKS_MAX = 32
CATALOGUE = {f"article-{number:016}": number for number in range(2048)}  # 57 KB.
LARGE_SALE_SHARE = 0.02
FIRST_STOCK = 100000
PAYMENT_SECONDS, DEADLINE_SECONDS = 0.5, 25  # The deadline is in sale.yaml.
PATIENCE_SECONDS = 300
RETRIES = f"--retry 1s,2s{',5s' * 6}{',20s' * 8}"
CONSUMERS = {"billing": "--event pay --include '*' --lease 5s", "mail": "--enters CANCELLED --lease 5s",
             "webhook": f"--enters SHIPPED --url {COMPANIES}/webhook"}


@dataclasses.dataclass
class Sale:
    id: str
    customer: Customer
    goods: dict
    day: int
    outcome: str  # Its final state. None if it was sold out, or lost in a restore or a recovery.
    address: str = dataclasses.field(default_factory=lambda: secrets.token_urlsafe(15))
    is_placed: bool = False
    may_lose_writes: bool = False

    @property
    def cents(self):
        return sum(PRICES[article] * count for article, count in self.goods.items())


def persist(subject, call):
    """Repeats a call until it succeeds. Without a fault, the first attempt must."""
    deadline = journal.now() + PATIENCE_SECONDS
    while (since := journal.now()) < deadline:
        try:
            return call()
        except (quorder.QuorderError, *web.FAILURES) as error:
            journal.report_failed_call(subject, since, error)
        harness.pause(0.5)
    return journal.fail(Rule.RESUMES, f"{subject} keeps failing")


class Shop:
    def __init__(self, site, rng):
        self.site, self.rng, self.companies = site, rng, Companies(site.clock)
        self.sales, self.deliveries = [], {}
        self.version, self.losses = 1, 0
        self.newest = collections.defaultdict(str)  # For each kind of call, the newest sale that it served.
        self.tasks, self.closures, self.lock = 0, 0, threading.Lock()
        self.desk = threading.Lock()  # The staff's only gateway is restarted while they have a break.
        self.staff = web.Server(f"{site.staff_gateway.host.ip}:7480", site.tls)
        files = [site.office.write(path.name, path.read_text()) for path in sorted(HERE.glob("*.yaml"))]
        site.operate(f"quorderctl machine put {' '.join(files)}")
        for name, options in CONSUMERS.items():
            site.operate(f"quorderctl consumer put {name} --machine sale {options} {RETRIES}")
        self.q = site.client("shop")
        self.receive_goods(FIRST_STOCK)
        self.workers = self.start_workers()
        self.customers = [Customer(site, number) for number in range(CUSTOMERS)]
        journal.repeat(self.admit_customer, 1 / SALES_PER_SECOND)
        journal.repeat(self.leave_carts, 1)
        journal.repeat(self.work_at_desk, 1)

    def start_workers(self):
        host = self.site.add_host()
        host.write("workers.py", (HERE / "workers.py").read_text())
        for name in "packing", "mail":
            script = host.write(name, f"#!/bin/sh\nexec curl -fsS -o /dev/null -d @- {COMPANIES}/{name}\n")
            host.path(script).chmod(0o700)
        lines = {"packing": "quorderctl order take sale PAID pack --exec ./packing --done ship",
                 "mail": "quorderctl consumer run mail --exec ./mail",
                 **{name: f"{sys.executable} workers.py {name} {COMPANIES}"
                    for name in ("billing", "report", "labels")}}
        # They promise to run until they are stopped, so a restart after an exit would hide a fault.
        return [self.site.start_client(host, name, unit(line, "on-abnormal", "workers"), "workers")
                for name, line in lines.items()]

    def restart_backend(self):
        old, self.q = self.q, self.site.client("shop")
        old.close()

    # -- Opening hours ---------------------------------------------------------------------------

    def begin_task(self):
        with self.lock:
            is_admitted = not self.closures and self.tasks < TASKS_MAX
            self.tasks += is_admitted
            return is_admitted

    def end_task(self):
        with self.lock:
            self.tasks -= 1

    @contextlib.contextmanager
    def closed(self):
        """Serves the customers who have begun, and admits no others."""
        self.closures += 1
        try:
            journal.wait_until(self.is_empty, "the last customers")
            yield
        finally:
            self.closures -= 1

    def is_empty(self):
        with self.lock:
            return self.tasks == 0

    # -- Work ------------------------------------------------------------------------------------

    def next_id(self):
        return f"sale-{len(self.sales):06}"

    def add_sale(self, goods, outcome):
        with self.lock:
            customer = self.customers[len(self.sales) % CUSTOMERS]
            self.sales.append(Sale(self.next_id(), customer, goods, self.site.clock.day, outcome))
            return self.sales[-1]

    def admit_customer(self):
        if self.begin_task():
            goods = {article: self.rng.randint(1, 3) for article in self.rng.sample(ALWAYS_IN_STOCK, 2)}
            (outcome,) = self.rng.choices(list(OUTCOMES), OUTCOMES.values())
            journal.spawn(self.serve, self.add_sale(goods, outcome), self.version)

    def check_out(self, sale, version, **attributes):
        attributes |= {"customer_id": sale.customer.name, "address": sale.address, "goods": sale.goods,
                       f"cents_{version}": sale.cents, "invoice": f"invoice-{sale.id}"}
        self.q.create(sale.id, "sale", attributes, machine_version=version, request_id=sale.id)
        sale.is_placed = True

    def serve(self, sale, version):
        began = journal.now()
        is_large = self.rng.random() < LARGE_SALE_SHARE
        more = {"prices": CATALOGUE} if is_large else {}
        persist("a checkout", lambda: self.check_out(sale, version, **more))
        harness.pause(PAYMENT_SECONDS)  # The customer decides.
        if sale.outcome == "SHIPPED":
            is_in_time = journal.now() - began < DEADLINE_SECONDS / 2
            if not persist("a payment", lambda: self.pay(sale)) and not is_in_time:
                sale.outcome = "EXPIRED"
            self.newest["payments"] = max(self.newest["payments"], sale.id)
        elif sale.outcome == "CANCELLED":
            if not persist("a cancellation", lambda: sale.customer.cancel(sale.id)):
                if journal.now() - began > DEADLINE_SECONDS:
                    sale.outcome = "EXPIRED"
            self.newest["cancellations"] = max(self.newest["cancellations"], sale.id)
        self.end_task()

    def pay(self, sale):
        """Returns whether the payment was accepted. If it was not, the audit finds the money."""
        try:
            return bool(self.q.send(sale.id, "pay", request_id=f"pay-{sale.id}"))
        except (quorder.InvalidTransition, quorder.NotFound):
            return False

    def create_carts(self, count, size=16):
        return self.q.batch([{"op": "create", "id": f"cart-{secrets.token_hex(8)}", "machine": "cart",
                              "attributes": {"site": "web", "visitor": secrets.token_urlsafe(size)}}
                             for _ in range(count)], atomic=True)

    def mark(self):
        """Writes an event, and returns its receipt."""
        return self.q.create(f"cart-{secrets.token_hex(8)}", "cart")

    def leave_carts(self):
        if self.begin_task():
            persist("a batch of carts", lambda: self.create_carts(CARTS_PER_SECOND))
            self.end_task()

    def book(self, delivery):
        body = {"id": delivery, "machine": "delivery", "attributes": {"goods": self.deliveries[delivery]}}
        with self.desk:
            persist("a booking", lambda: self.staff.ask(self.site.token("erp"), "/orders", body, delivery))

    def receive_goods(self, count, articles=ALWAYS_IN_STOCK):
        with self.lock:
            delivery = f"delivery-{len(self.deliveries)}"
            self.deliveries[delivery] = dict.fromkeys(articles, count)
        self.book(delivery)

    def work_at_desk(self):
        if self.begin_task():
            newest = self.next_id()
            self.receive_goods(SALES_PER_SECOND)
            self.newest["bookings"] = newest
            self.end_task()
