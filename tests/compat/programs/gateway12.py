"""The additions of level 12 to quorder-gate: an option, a metric, and keys in the OpenAPI document.

Rows are never removed.
"""

import json

import gateway
import gateway10
import wire
from wire12 import RELEASE


class Staff(gateway10.Staff):
    """Checks a gateway without --owners. The document for owners has not changed."""

    def flags(self, directory):
        return ("--idle-connections", "6000", "--metrics-listen", self.metrics)

    def test_documents(self):
        then = json.loads((RELEASE / self.DOCUMENT).read_text())
        self.faults += gateway.lost(then, self.ask(200, "paths", "GET /openapi.json"), RELEASE.name, self)
        found = wire.metrics_of(gateway.Gateway(self.metrics).ask(200, "", "GET /metrics").decode())
        self.has("/metrics", found, (RELEASE / "gate-metrics").read_text())
