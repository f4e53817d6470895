"""The tests of a service, for pytest. The installed client provides the fixture `quorder_node`."""

import asyncio
from datetime import UTC, datetime, timedelta
from typing import Any, cast

import quorder
from quorder.testing import Node

from machines import awkward, parcel, till


def test_this_version(quorder_node: Node) -> None:
    client, due = quorder_node.client, datetime(2027, 1, 15, 8, 0, 0, 1, UTC)
    parcel.create(client, "p-1", recipient="Ida", cents=2**53 + 1, size="x-large", due=due, weight=2,
                  fragile=False, goods={"mug": 2}, prices={"mug": 0}, labels=["a"], address={"zip": 1},
                  reason="gift", reason_="a comment", machine_version=1)
    assert [event.reason for event in client.history("p-1")] == ["a comment"]
    parcel.note(client, "p-1", reason=None, request_id="r-1")
    assert parcel.note(client, "p-1", reason=None, request_id="r-1").replayed
    try:
        parcel.ship(client, "p-1", tracking="t-1", expect_version=1)
        raise AssertionError("no conflict")
    except quorder.VersionConflict:
        quorder_node.advance(timedelta(minutes=30))
    order = parcel.get_order(client, "p-1")
    assert order.state == "EXPIRED"
    assert order.attributes == parcel.Attributes(
        recipient="Ida", cents=2**53 + 1, size="x-large", due=due, weight=2.0, fragile=False,
        goods={"mug": 2}, prices={"mug": 0}, labels=["a"], address={"zip": 1}, reason=None, tracking=None,
        reminders=1)
    client.forget("p-1", "asked")
    forgotten = parcel.get_order(client, "p-1")
    assert forgotten.state == "EXPIRED" and forgotten.attributes.recipient is None


def test_asyncio_and_awkward_names(quorder_node: Node) -> None:
    async def create() -> quorder.Receipt:
        async with quorder.AsyncClient(quorder_node.address) as client:
            return await awkward.create(client, "a-1", class_="x", _2fa="y", mro="z")

    assert asyncio.run(create()).version == 1
    order = awkward.get_order(quorder_node.client, "a-1")
    assert order.state != "@unknown" and order.raw.attributes == {"class": "x", "2fa": "y", "mro": "z"}
    assert order.attributes.mro == "z"
    assert awkward.next_operation(quorder_node.client, "a-1", next_operation="n").event == "next_operation"
    assert awkward.class_operation("a-1", class_="x")["event"] == "class"


def test_batches(quorder_node: Node) -> None:
    client = quorder_node.client
    client.put_consumer("shipper", machines=["parcel"], events=["create"])
    receipts = client.batch([
        parcel.create_operation("p-1", recipient="Ida", cents=1, reason="gift", machine_version=1),
        awkward.create_operation("a-1"),
        parcel.note_operation("p-1", reason=None, reason_="a comment", expect_state="NEW")], atomic=True)
    assert [one.machine for one in receipts] == ["parcel", "awkward", "parcel"]
    client.consume("shipper", lambda event: [parcel.ship_operation(event.id, tracking="t-1")], wait=0)
    assert [(event.attributes, event.reason) for event in client.history("p-1", from_version=2)] == [
        ({"reason": None}, "a comment"), ({"tracking": "t-1"}, None)]


def test_a_later_version(quorder_node: Node) -> None:
    def later(order: str, name: str, value: str, event: str = "") -> parcel.Order | parcel.Unknown:
        quorder_node.client.create(order, "parcel", {"recipient": "Ida", "cents": 1, name: value})
        if event:
            quorder_node.client.send(order, event)
        return parcel.get_order(quorder_node.client, order)

    fits = later("fits", "colour", "red")
    assert fits.state == "NEW" and fits.raw.attributes["colour"] == "red"
    for one in (later("state", "colour", "red", "lose"), later("has", "colour", "red", "ship"),
                later("enum", "size", "HUGE"), later("type", "weight", "2 kg")):
        assert isinstance(one, parcel.Unknown) and len(one.raw.attributes) == 3
    parcel.work_then_note(quorder_node.client, "NEW", "ship", lambda job: None, failed=cast(Any, "lose"),
                          concurrency=3, wait=0)
    assert "does not fit" in str(list(quorder_node.client.history("fits"))[-1].reason)


def test_an_ended_order_has_the_new_names(quorder_node: Node) -> None:
    stored = {"cents": 7, "kg": 2, "size": "S"}
    quorder_node.client.create("t-1", "till", stored, machine_version=1)
    quorder_node.client.send("t-1", "end")
    order = till.get_order(quorder_node.client, "t-1")
    assert order.state == "CLOSED" and order.attributes == till.Attributes(total=7, grams=None, size="SMALL")
    assert (order.raw.state, order.raw.attributes) == ("DONE", stored)
