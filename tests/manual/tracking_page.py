"""Continues docs/recipes/tracking-page.md in its shell: opens the link in Chromium, as a guest would."""

import contextlib
import re
import subprocess
import sys
import urllib.request

import page
import quorder

sys.path.append(str(quorder.ROOT / "tests" / "gate"))

from browser import Browser, Loading  # noqa: E402

LINES_MAX = 60


def responds(url):
    with contextlib.suppress(OSError), urllib.request.urlopen(url, timeout=quorder.HANG) as response:
        return response.read().decode()
    return None


def wait_for_text(browser, pattern):
    def shown():
        with contextlib.suppress(Loading):
            return re.fullmatch(pattern, " ".join(browser.run("document.body?.innerText ?? ''").split()))
        return None
    quorder.eventually(shown, what=f"the text {pattern}")


def ctl(*words):
    subprocess.run(["quorderctl", "order", *words], check=True, capture_output=True)


def main():
    steps = page.steps_of((quorder.ROOT / "docs" / "recipes" / "tracking-page.md").read_text())
    assert sum(len(step.text.splitlines()) for step in steps) < LINES_MAX
    link = subprocess.check_output(["python3", "link.py", "p-1"], text=True).strip()
    gateway = re.search(r"http://[\d.:]+", quorder.eventually(lambda: responds(link)))[0]
    quorder.eventually(lambda: responds(f"{gateway}/readyz"))
    time = r"[\d/,: APM]+"
    shipped = f"Your order{time}ORDERED{time}SHIPPED Z-4711"
    browser = Browser()
    try:
        browser.look_at(link, width=390)
        wait_for_text(browser, shipped)
        ctl("create", "p-2", "package")
        ctl("transition", "p-1", "deliver")
        wait_for_text(browser, f"{shipped}{time}DELIVERED")
        browser.look_at(link[:-8])
        wait_for_text(browser, "Your order This link has expired.*")
    finally:
        browser.end()


main()
