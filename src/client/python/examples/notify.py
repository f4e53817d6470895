"""Sends a message to the customer when an order is shipped. Start as many of these workers as you need:

    quorderctl consumer put notify --machine order --enters SHIPPED
    python3 notify.py 127.0.0.1:7401,127.0.0.1:7402 http://127.0.0.1:8025/messages
"""

import json
import sys
import urllib.request

from quorder import Client

endpoints, service = sys.argv[1], sys.argv[2]


def notify(event):
    """Sends one message. If this fails, the cluster delivers the event again later."""
    order = q.get(event.id)
    message = {"to": order.attributes["customer_id"], "text": f"Your order {order.id} is on its way."}
    # The service recognises a repeat by this key, so that no customer gets a message twice.
    headers = {"Content-Type": "application/json", "Idempotency-Key": f"{event.epoch}-{event.seq}"}
    request = urllib.request.Request(service, json.dumps(message).encode(), headers)
    with urllib.request.urlopen(request, timeout=10):
        pass


with Client(endpoints) as q:
    q.consume("notify", notify)
