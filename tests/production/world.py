"""Everything that a step works with, and the checks between two steps."""

import random

from production import books, journal, progress
from production.alerts import Alerts
from production.deployment import Deployment, node
from production.growth import Growth
from production.queues import Labels
from production.shop.business import Shop


class World:
    def __init__(self, network, prefix, first_prefix, seed):
        self.site = Deployment(network, prefix, first_prefix)
        self.alerts = Alerts(self.site)
        self.shop = Shop(self.site, random.Random(seed))
        self.labels = Labels(self.site, self.shop)
        self.growth = Growth(self.site, self.shop)
        self.alerts.start_watching()

    def require_progress(self, but=()):
        progress.require(self.site, self.shop, but)

    def let_sales_pass(self, count):
        goal = len(self.shop.sales) + count
        journal.wait_until(lambda: len(self.shop.sales) >= goal, f"{count} more sales")

    def settle(self):
        """A fault excuses failures until everything has resumed, and no longer."""
        self.require_progress()
        journal.wait_until(self.site.is_healthy, "a healthy cluster")
        self.alerts.require_none()
        books.audit(self.site, self.shop)
        journal.end_faults()

    def finish(self):
        self.growth.check_erasure()
        self.alerts.require_none(ignored=())
        self.labels.check_run(self.alerts)
        self.growth.check_levels()
        journal.expect_effect(self.shop.companies.exports, "spans at the collector")
        with self.shop.closed():
            for worker in self.shop.workers:
                worker.stop()
            journal.begin_fault()  # Streams and alerts notice the end.
            for service in (*self.site.clients, *map(node, self.site.members)):
                service.stop()  # Sanitizers report leaks now.
