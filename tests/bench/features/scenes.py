"""Prepares the job of a measurement, and afterwards checks in the node that it was done."""

import contextlib
import dataclasses
import itertools
import random
from collections.abc import Callable, Iterator

from features import bare
from features.shapes import CENTS, DUE_AT, LISTED, SMALL, Shape
from features.stage import Job, Stage, expect
from harness import eventually
from stores import invoices
from stores.orders import order_id

Scene = Callable[[Stage, Shape, int], contextlib.AbstractContextManager[Job]]

WRONG_ACTOR, EVENTS_FOR_A_WRONG_ONE = "oops", 30
STOCK, LARGE_ORDERS = 10**12, 2000
COLD_PAGE = 100


def new_job(stage: Stage, shape: Shape, count: int) -> Job:
    machine = stage.new_name()
    stage.call("machine.put", source=shape.source(machine))
    stage.once("stock", lambda: stage.call("resource.put", kind="stock", name="*", capacity=STOCK))
    return Job(stage, shape, machine, count, stage.call("feed.read")["high_seq"] + 1)


def expect_state(job: Job, state: str) -> None:
    states = job.stage.call("order.count", machine=job.machine)["states"]
    expect({name: orders for name, orders in states.items() if orders}, {state: job.count}, "orders by state")


def filled_job(stage: Stage, shape: Shape, count: int) -> Job:
    job = new_job(stage, shape, count)
    bare.create_in_batches(job)
    expect_state(job, "NEW")
    return job


def cancel(job: Job, **params: str) -> None:
    bare.send_batches(job, "transition", ({"id": order, "event": "cancel", **params} for order in job.ids))
    expect_state(job, "CANCELLED")


def last_attributes(job: Job) -> bare.Params:
    return dict(job.stage.call("order.get", id=job.ids[-1])["attributes"])


@contextlib.contextmanager
def creation(stage: Stage, shape: Shape, count: int) -> Iterator[Job]:
    job = new_job(stage, shape, count)
    yield job
    expect_state(job, "NEW")
    found = last_attributes(job)
    for name, value in shape.values.items():
        expect(value == found[name] or value.items() < found[name].items(), True, f"`{name}` is as sent")
    expect(not shape.computes or shape.computes in found, True, f"`{shape.computes}` is set")


@contextlib.contextmanager
def stored(stage: Stage, shape: Shape, count: int) -> Iterator[Job]:
    """The rows that only read share their orders."""
    yield dataclasses.replace(stage.once((shape, count), lambda: filled_job(stage, shape, count)))


def moving_to(state: str) -> Scene:
    @contextlib.contextmanager
    def scene(stage: Stage, shape: Shape, count: int) -> Iterator[Job]:
        job = filled_job(stage, shape, count)
        yield job
        expect_state(job, state)
    return scene


@contextlib.contextmanager
def consumption(stage: Stage, shape: Shape, count: int) -> Iterator[Job]:
    """The way creates a consumer with the name of the machine."""
    def is_done() -> bool:
        (consumer,) = stage.call("consumer.list", name=job.machine)["consumers"]
        return not (consumer["lag"] or consumer["parked"] or consumer["dead"])

    job = filled_job(stage, shape, count)
    yield job
    eventually(is_done, what="the consumer has acknowledged all events")
    stage.call("consumer.remove", name=job.machine)


@contextlib.contextmanager
def erasure(stage: Stage, shape: Shape, count: int) -> Iterator[Job]:
    job = filled_job(stage, shape, count)
    cancel(job)
    yield job
    pages = bare.link_to(stage).pages("order.list", "orders", machine=job.machine, limit=bare.PAGE)
    expect(sum("email" not in order["attributes"] for page in pages for order in page["orders"]), count,
           "erased orders")


@contextlib.contextmanager
def wrong_events(stage: Stage, shape: Shape, count: int) -> Iterator[Job]:
    job = filled_job(stage, shape, count)
    job.from_seq += count
    cancel(job, actor=WRONG_ACTOR)
    yield job
    expect_state(job, "NEW")


@contextlib.contextmanager
def wrong_events_in_a_long_feed(stage: Stage, shape: Shape, count: int) -> Iterator[Job]:
    """The items are the events of the feed, of which the job's orders have one in thirty."""
    def fill() -> Job:
        job = filled_job(stage, shape, max(1, count // EVENTS_FOR_A_WRONG_ONE))
        cancel(job, actor=WRONG_ACTOR)
        filled_job(stage, shape, max(0, count - 2 * job.count))
        return dataclasses.replace(job, count=count)

    yield dataclasses.replace(stage.once("long feed", fill))


def migration(is_replacing: bool) -> Scene:
    """The latest version multiplies `cents` by 100. It may replace a version that has used 1,000."""
    @contextlib.contextmanager
    def scene(stage: Stage, shape: Shape, count: int) -> Iterator[Job]:
        job = filled_job(stage, shape, count)
        right = shape.source(job.machine, 2, "{set: {cents: cents * 100}}")
        if is_replacing:
            stage.call("machine.put", source=shape.source(job.machine, 2, "{set: {cents: cents * 1000}}"))
            expect(bare.migrate(job), count, "wrongly migrated orders")
            right = shape.source(job.machine, 3, "{replaces: 2, set: {cents: cents * 100}}")
        stage.call("machine.put", source=right)
        yield job
        expect(last_attributes(job)["cents"], CENTS * 100, "the migrated value")
    return scene


@contextlib.contextmanager
def new_resources(stage: Stage, shape: Shape, count: int) -> Iterator[Job]:
    """The kind of the resources has the name of the machine."""
    job = Job(stage, shape, stage.new_name(), count, 0)
    stage.call("machine.put", source=shape.source(job.machine).replace("stock", job.machine))
    yield job
    expect(bare.list_resources(dataclasses.replace(job)), count, "resources")


@contextlib.contextmanager
def stored_resources(stage: Stage, shape: Shape, count: int) -> Iterator[Job]:
    with new_resources(stage, shape, count) as job:
        bare.put_resources(job)
        yield job


@contextlib.contextmanager
def after_large_orders(stage: Stage, shape: Shape, count: int) -> Iterator[Job]:
    with stored(stage, shape, count) as job:
        stage.once("large orders", lambda: filled_job(stage, LISTED, stage.scaled(LARGE_ORDERS)))
        yield job


def fill_invoices(stage: Stage) -> Job:
    """Stores the invoices of `tests/bench/size --invoices`, for which DUE_AT is the present."""
    paid = max(stage.scaled(invoices.SIZES[0]), 3 * COLD_PAGE)
    job = Job(stage, SMALL, "invoice", invoices.OPEN_INVOICES + paid, 1)
    stage.call("machine.put", source=invoices.DEFINITION)
    for operations in itertools.batched(invoices.operations(range(job.count), DUE_AT), SMALL.batch):
        bare.link_to(stage).call("order.batch", atomic=False, operations=operations)
    stage.cluster.restart(1)  # Empties the caches.
    expect(stage.call("order.count", machine=job.machine)["states"],
           {"OPEN": invoices.OPEN_INVOICES, "PAID": paid}, "invoices")
    return job


def among_invoices(make_params: Callable[[Job, list[str]], bare.Params]) -> Scene:
    """Each item is a page. `make_params` receives the ids of consecutive paid invoices, chosen at random."""
    @contextlib.contextmanager
    def scene(stage: Stage, _: Shape, count: int) -> Iterator[Job]:
        job = stage.once("invoices", lambda: fill_invoices(stage))
        starts = random.choices(range(invoices.OPEN_INVOICES, job.count - COLD_PAGE), k=count)
        yield dataclasses.replace(job, count=count, params=[
            make_params(job, [order_id(start + n) for n in range(COLD_PAGE)]) for start in starts])
    return scene


def open_page(job: Job, _: list[str]) -> bare.Params:
    return {"machine": job.machine, "state": "OPEN", "limit": invoices.PAGE_ORDERS}


def overdue_page(job: Job, ids: list[str]) -> bare.Params:
    return {**open_page(job, ids), "by": "due_at", "below": DUE_AT}


def page_by_ids(_: Job, ids: list[str]) -> bare.Params:
    return {"ids": ids}


def page_by_time(job: Job, ids: list[str]) -> bare.Params:
    return {"machine": job.machine, "state": "PAID", "limit": len(ids),
            "entered_after": job.stage.call("order.get", id=ids[0])["entered_at"] - 1}
