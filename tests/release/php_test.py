"""
Goal: a PHP client that openapi-generator makes from /openapi.json works unchanged, with access control.
Method: follow docs/reference/http.md, which fetches the generator from Maven. Then run orders.php.
"""

import pathlib
import shlex

import pytest

from harness import ROOT, definition, gate, jvm
from system.gate.api.description_test import SEAT
from system.gate.issuer import Company
from system.manual import page, reader

PROGRAM = pathlib.Path(__file__).with_name("orders.php")


@pytest.mark.step("php")
@pytest.mark.needs("php", "composer", "mvn")
def test_a_generated_client() -> None:
    company = Company("php")
    gateway = gate.Gate(company.cluster, port=reader.PORTS[7480])
    for source in SEAT, definition("order").read_text():
        stored = gateway.ask("PUT", "/machines", source, Authorization=f"Bearer {company.administrator}")
        assert stored.status == 200, stored
    token = company.ctl("access", "put", "shop", "--may", "read,write", "--role", "payments").stdout.strip()
    steps = [page.Command(0, f"export QUORDER_TOKEN={token} COMPOSER_ALLOW_SUPERUSER=1"),
             *page.steps_of((ROOT / "docs/reference/http.md").read_text()),
             page.Command(0, shlex.join(["php", str(PROGRAM), f"http://{gateway.listen}"]), ["passed"])]
    with jvm.repository_lock():
        for command, output, status in reader.run(steps, company.cluster):
            assert status == 0 and page.matches(command.expected, output), f"$ {command.text}\n{output}"
