"""A mass mistake, which the operator undoes while the shop stays open."""

import json
import threading
from concurrent import futures

import quorder

from production import journal
from production.shop.business import LIMITED

PAGE = "runbooks/incidents"
EDITION, REFUNDED = 30, 3
EARLY_BUYERS, RACING_BUYERS_MAX, RACE_SECONDS = 5, 15, 0.02


def preorder(shop):
    """Returns the paid sale, or None if the limited edition is sold out."""
    sale = shop.add_sale({LIMITED: 1}, "SHIPPED")
    try:
        shop.check_out(sale, shop.version, preorder=True)
    except quorder.Insufficient:
        sale.outcome = None
        return None
    shop.pay(sale)
    return sale


def undo(site, times):
    """Returns the reason code of each skipped sale."""
    command = site.manual.block(PAGE, "not-undone.jsonl", {
        "2026-01-31 18:00": str(min(times)), "2026-01-31 18:40": str(max(times)),
        "cancel": "withdraw", "cleanup": "erp"})
    lines = site.operate(f"{command.strip()} >&2 || [ $? = 1 ]; cat not-undone.jsonl").splitlines()
    return {step["id"]: step["code"] for step in map(json.loads, lines)}


def race(shop, has_ended):
    sales = []
    while len(sales) < RACING_BUYERS_MAX and not has_ended.wait(RACE_SECONDS):
        sales.append(preorder(shop))
    return sales


def bad_deployment(world, rng):
    """Withdraw paid preorders by mistake, and undo that while other customers buy the released stock."""
    site, shop, has_ended = world.site, world.shop, threading.Event()
    shop.receive_goods(EDITION, [LIMITED])
    victims = [preorder(shop) for _ in range(EDITION)]
    with site.client("erp") as q:
        times = [q.send(sale.id, "withdraw").at for sale in victims]
    refunded = {sale.id for sale in rng.sample(victims, REFUNDED)}
    for sale in refunded:
        shop.q.send(shop.q.get(sale).attributes["refund"], "pay")
    buyers = [preorder(shop) for _ in range(EARLY_BUYERS)]
    with futures.ThreadPoolExecutor() as pool:
        racing = pool.submit(race, shop, has_ended)
        skipped = undo(site, times)
        has_ended.set()
        buyers = [sale for sale in buyers + racing.result() if sale]
    journal.note(f"  {EDITION - len(skipped)} of {EDITION} undone; other customers bought {len(buyers)}")
    expected = dict.fromkeys(skipped, "insufficient") | dict.fromkeys(refunded, "moved_on")
    journal.expect_effect(skipped == expected, f"to skip only refunded and sold-out sales, not {skipped}")
    journal.expect_effect(len(skipped) == len(buyers), "one owner for each item")
    journal.expect_effect(undo(site, times) == skipped, "the same result from a rerun")

    # The books follow the command's report, so the audit compares that with the cluster.
    for sale in victims + buyers:
        if sale.id in skipped:
            sale.outcome = "WITHDRAWN"
        else:
            shop.q.send(sale.id, "release")
    for refund in shop.q.orders("refund", state="DUE"):
        shop.q.send(refund.id, "pay")
