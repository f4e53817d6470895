"""Rule 1: compares the cluster with the records of the shop and of each reader. The shop must be closed."""

import collections

from production import journal
from production.journal import Rule
from production.shop.companies import cents

KEEP_DAYS = 3  # The `keep` in sale.yaml ends in the third night.
DIFFERENCES_SHOWN = 3
CHARGED = ("SHIPPED", "WITHDRAWN")


def read_orders(q, machine="sale"):
    return {order.id: order for order in q.orders(machine)}


def compare(subject, expected, found):
    keys = sorted(key for key in {*expected, *found} if expected.get(key) != found.get(key))
    if keys:
        yield subject, f"{len(keys)} differences; " + "; ".join(
            f"{key}: expected {expected.get(key)}, found {found.get(key)}"
            for key in keys[:DIFFERENCES_SHOWN])


class Audit:
    def __init__(self, site, shop, q):
        self.site, self.shop = site, shop
        self.sales = {sale.id: sale for sale in shop.sales if site.clock.day - sale.day < KEEP_DAYS}
        self.first = min(self.sales, default=shop.next_id())
        self.orders = self.recent(read_orders(q))
        self.invoices = self.recent({key.removeprefix("invoice-"): order.attributes["cents"]
                                     for key, order in read_orders(q, "invoice").items()})
        self.refunds = self.recent(collections.Counter(
            order.attributes["sale"] for order in q.orders("refund") if order.state != "VOID"))
        self.stock = list(q.resources("stock"))
        for sale in self.sales.values():
            if sale.may_lose_writes:
                state = self.orders[sale.id].state if sale.id in self.orders else None
                sale.outcome = {"NEW": "EXPIRED", "PAID": "SHIPPED", "PACKING": "SHIPPED"}.get(state, state)

    def recent(self, by_sale):
        """Omits the sales that retention may have removed."""
        return {key: value for key, value in list(by_sale.items()) if key >= self.first}

    def with_outcome(self, *outcomes):
        return [sale for sale in self.sales.values() if sale.outcome in outcomes]

    def check_orders(self):
        def state(order):
            is_waiting = order.state == "NEW" and order.deadline["at"] / 1e6 > self.site.clock.now()
            return "EXPIRED" if is_waiting else order.state

        yield from compare("the cluster differs from the shop's sales",
                           {one.id: (one.outcome, one.cents) for one in self.sales.values() if one.outcome},
                           {one.id: (state(one), cents(one.attributes)) for one in self.orders.values()})
        yield from compare("the invoices differ from the payments",
                           {sale.id: sale.cents for sale in self.with_outcome(*CHARGED)}, self.invoices)
        yield from compare("the refunds differ from the withdrawn sales",
                           {sale.id: 1 for sale in self.with_outcome("WITHDRAWN")}, self.refunds)

    def check_stock(self):
        shelf, reserved = collections.Counter(), collections.Counter()
        for goods in self.shop.deliveries.values():
            shelf.update(goods)
        for sale in self.shop.sales:
            if sale.outcome == "SHIPPED":
                shelf.subtract(sale.goods)
            elif sale.id in self.orders and not self.orders[sale.id].final:
                reserved.update(sale.goods)
        yield from compare("the stock differs from the shelf",
                           {name: (shelf[name], reserved[name]) for name in shelf},
                           {one.name: (one.capacity, one.held) for one in self.stock})

    def check_companies(self):
        def certain(by_sale):
            return {key: value for key, value in by_sale.items() if not self.sales[key].may_lose_writes}

        for name, ends, field in (("billing", CHARGED, "cents"), ("packing", ["SHIPPED"], "goods"),
                                  ("webhook", ["SHIPPED"], "outcome"), ("mail", ["CANCELLED"], "outcome")):
            records = self.recent(self.shop.companies.records[name])
            yield from compare(f"the records of {name} differ from the sales",
                               certain({one.id: [getattr(one, field)] for one in self.with_outcome(*ends)}),
                               certain({key: list(one.values()) for key, one in records.items()}))

    def check_readers(self):
        states = {one.id: (one.version, one.state) for one in self.orders.values()}
        yield from compare("the report differs from the cluster", states,
                           self.recent(self.shop.companies.report))
        for customer in self.shop.customers:
            own = {key: state for key, state in states.items() if self.sales[key].customer is customer}
            yield from compare("a customer's list differs from the cluster", own,
                               self.recent(customer.orders))
        readers = {one.name: one for one in self.shop.customers} | {"report": self.shop.companies}
        if journal.has_fault() and self.shop.losses:  # A reader that reconnects can learn of a loss twice.
            for reader in readers.values():
                reader.lost_positions = min(reader.lost_positions, self.shop.losses)
        yield from compare("readers count other losses than there were",
                           dict.fromkeys(readers, self.shop.losses),
                           {name: reader.lost_positions for name, reader in readers.items()})

    def check_copy(self):
        rows = self.site.postgres.rows(f"SELECT * FROM shop.sale_view WHERE id >= '{self.first}'")
        keys = ("version", "state", "machine_version", "attributes")
        yield from compare("the SQL copy differs from the cluster",
                           {one.id: [one[key] for key in keys] for one in self.orders.values()},
                           {row["id"]: [row[key] for key in keys] for row in rows})
        yield from compare("the revenue in SQL differs from the payments",
                           {sale.id: sale.cents for sale in self.with_outcome("SHIPPED")},
                           {row["id"]: row.get(f"cents_{self.shop.version}") for row in rows
                            if row["state"] == "SHIPPED"})

    def differences(self):
        for check in (self.check_orders, self.check_stock, self.check_companies, self.check_readers,
                      self.check_copy):
            yield from check()


def audit(site, shop):
    """Waits until all backlogs are gone, and the books agree."""
    with shop.closed(), site.client() as q:
        journal.require_none(Rule.BOOKS, lambda: Audit(site, shop, q).differences())


def audit_copy(site, shop, q, name):
    """Compares a restored cluster with the shop's records."""
    def differences():
        copy = Audit(site, shop, q)
        for subject, detail in (*copy.check_orders(), *copy.check_stock()):
            yield f"in {name}, {subject}", detail

    journal.require_none(Rule.BOOKS, differences)
