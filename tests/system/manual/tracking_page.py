"""Continues docs/recipes/tracking-page.md in its shell: opens the link in Chromium, as a guest would."""

import re

import harness
from harness.browser import Browser
from system.manual import page
from system.manual.visitor import responds, wait_for_text

LINES_MAX = 60


def main():
    steps = page.steps_of((harness.ROOT / "docs" / "recipes" / "tracking-page.md").read_text())
    assert sum(len(step.text.splitlines()) for step in steps) < LINES_MAX
    link = harness.output(["python3", "link.py", "p-1"], text=True).strip()
    gateway = re.search(r"http://([\d.:]+)", harness.eventually(lambda: responds(link)))[1]
    harness.eventually(lambda: responds(f"http://{gateway}/readyz"))
    time = r"[\d/,: APM]+"
    shipped = f"Your order{time}ORDERED{time}SHIPPED Z-4711"
    browser = Browser()
    try:
        browser.look_at(link, width=390)
        wait_for_text(browser, shipped)
        harness.ctl("order", "create", "p-2", "package")
        harness.ctl("order", "transition", "p-1", "deliver")
        wait_for_text(browser, f"{shipped}{time}DELIVERED")
        browser.look_at(link[:-8])
        wait_for_text(browser, "Your order This link has expired.*")
    finally:
        browser.end()


main()
