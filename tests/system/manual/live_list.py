"""Continues docs/build/browser.md in its shell: opens the page in Chromium, as the customer would."""

import pathlib
import re

import harness
from harness.browser import Browser
from system.manual.visitor import responds, wait_for_text


def main():
    site = re.search(r"http://[\d.:]+", pathlib.Path("backend.cjs").read_text())[0]
    gateway = re.search(r"http://[\d.:]+", harness.eventually(lambda: responds(site)))[0]
    harness.eventually(lambda: responds(f"{gateway}/readyz"))
    browser = Browser()
    try:
        browser.look_at(site, width=390)
        wait_for_text(browser, "Your orders Tea: NEW Cancel Mug: NEW Cancel")
        browser.run("document.querySelector('button').click()")
        wait_for_text(browser, "Your orders Tea: CANCELLED Mug: NEW Cancel")
        harness.ctl("order", "transition", "s-1", "ship")
        harness.ctl("order", "create", "s-4", "sale", "-a", "customer_id=c-1", "-a", "item=<b>Pot")
        wait_for_text(browser, "Your orders <b>Pot: NEW Cancel Tea: CANCELLED Mug: SHIPPED")
    finally:
        browser.end()


main()
