"""Chromium opens the page for staff, and a customer's page with quorder/browser."""

import contextlib
import json

import harness
from harness.browser import Browser, Loading
from production import journal
from production.deployment import COMPANIES
from production.journal import Rule

MODULE = harness.ROOT / "src/client/node/browser.js"
CUSTOMER = """
import(URL.createObjectURL(new Blob([%s], {type: 'text/javascript'}))).then(({owner}) => {
  owner('https://%s', () => '%s').orders({machine: 'sale'}, ({orders}) => {
    document.body.replaceChildren(...(orders ?? []).map((order) => `${order.id} `));
  });
});
"""
NEWEST = r"(document.body?.innerText.match(/sale-\d{6}/g) ?? []).sort().pop() ?? ''"


def evaluate(browser, expression):
    with contextlib.suppress(Loading):
        return browser.run(expression)
    return ""


def open_page(browser, url):
    browser.look_at(url)
    journal.wait_until(lambda: evaluate(browser, "document.readyState === 'complete' && location.host"), url)


def watch_sales(world, browser, name):
    journal.wait_until(lambda: evaluate(browser, NEWEST), f"the sales on {name}")
    goal = world.shop.next_id()
    journal.wait_until(lambda: evaluate(browser, NEWEST) >= goal, f"a new sale on {name}")
    if complaints := browser.complaints():
        journal.report(Rule.ROUTINE, f"{name} has an error", complaints[0])


def browse(world, rng):
    """Open the page for staff and a customer's page, and wait for new sales on each."""
    site, staff, browser = world.site, f"https://{world.shop.staff.listen}", Browser()
    try:
        browser.call("Security.setIgnoreCertificateErrors", ignore=True)  # It lacks the test's authority.
        open_page(browser, f"{staff}/")
        body = json.dumps({"token": site.token("support")})
        status = browser.run(f"fetch('/login', {{method: 'POST', body: '{body}'}}).then((one) => one.status)")
        if status >= 300:
            journal.fail(Rule.ROUTINE, f"a login has failed with status {status}")
        open_page(browser, COMPANIES)
        browser.told.clear()  # The page's requests before the login were refused.
        jwt = rng.choice(world.shop.customers).jwt()
        browser.run(CUSTOMER % (json.dumps(MODULE.read_text()), site.proxy.ip, jwt))
        watch_sales(world, browser, "the customer's page")
        open_page(browser, f"{staff}/#sale")
        journal.wait_until(lambda: evaluate(browser, NEWEST), "the list of sales")
        browser.run("location.hash += '?show=feed'")
        watch_sales(world, browser, "the page for staff")
    finally:
        browser.end()
