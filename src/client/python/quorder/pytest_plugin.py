"""The fixture `quorder_node`. pytest loads this module once the package is installed.

    # pytest.ini
    [pytest]
    quorder_machines = machines/order.yaml machines/payment.yaml
"""

from collections.abc import Iterator

import pytest

from .testing import Node


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("quorder_machines", "Definitions that the fixture quorder_node stores.", type="paths")


@pytest.fixture
def quorder_node(pytestconfig: pytest.Config) -> Iterator[Node]:
    """A new quorder.testing.Node for each test, with the definitions of the setting `quorder_machines`."""
    with Node(*pytestconfig.getini("quorder_machines")) as node:
        yield node
