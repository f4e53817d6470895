"""The additions of level 11 to the OpenAPI document of quorder-gate. Rows are never removed."""

import json

import gateway
import gateway10
from wire11 import RELEASE


class Staff(gateway10.Staff):
    """Checks a gateway without --owners. The document for owners has not changed."""

    def test_documents(self):
        then = json.loads((RELEASE / self.DOCUMENT).read_text())
        self.faults += gateway.lost(then, self.ask(200, "paths", "GET /openapi.json"), RELEASE.name, self)
