"""Two programs of the shop, as docs/build/events.md shows them: workers.py billing|report URL"""

import json
import sys
import urllib.request

from quorder import Client, PositionLost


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


with Client() as client:
    {"billing": billing, "report": report}[sys.argv[1]](client)
