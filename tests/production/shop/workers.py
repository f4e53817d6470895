"""Three programs of the shop, as the manual shows them: workers.py billing|report|labels URL"""

import json
import sys
import urllib.request

from quorder import Client, PositionLost

RETRY_SECONDS = [1, 2]


def call(path, body):
    with urllib.request.urlopen(f"{sys.argv[2]}/{path}", json.dumps(body).encode()) as answer:
        return json.load(answer)


def billing(q):
    q.consume("billing", lambda event: call("billing", event))


def report(q):
    """The other end stores each event together with the position."""
    while True:
        try:
            for event in q.feed(machines=["sale"], **call("position", {})):
                call("report", event)
        except PositionLost:
            call("position_lost", q.retention("sale").machines[0])


def labels(q):
    def print_label(job):
        call("label", {"order": job.order, "attempt": job.attempt, "retry": RETRY_SECONDS})
        if "sale" not in job.order.attributes:
            raise ValueError("unprintable label")

    q.work("label", "DUE", "print", print_label, done="printed", failed="give_back", match={"depot": "open"},
           retry=RETRY_SECONDS)


with Client() as client:
    {"billing": billing, "report": report, "labels": labels}[sys.argv[1]](client)
