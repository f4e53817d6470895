"""Lists the rows of tests/bench/wide."""

from collections.abc import Iterator
from functools import partial
from typing import NamedTuple

from features import bare, clients, commands, gateway, relays, scenes, shapes
from features.scenes import Scene
from features.shapes import FEATURE_LEVEL, LARGEST, LINES, LISTED, SMALL, Shape
from features.stage import Way

BARE = "bare protocol"
STARTS, CONNECTIONS, PAGES, FORGOTTEN, WEBHOOKS, LONG_FEED = 20, 200, 16, 1000, 2000, 60_000


class Trial(NamedTuple):
    scene: Scene
    shape: Shape
    way: Way


class Work(NamedTuple):
    """Rows that share a baseline."""

    title: str
    count: int  # Of items, at the full scale.
    baseline: tuple[str, Trial]  # With its title.
    trials: dict[str, Trial]  # By interface.
    level: int = 0  # The lowest cluster level that has the feature.


class Suite(NamedTuple):
    """Works that share a new node."""

    works: list[Work]
    flags: tuple[str, ...] = ()


def work(title: str, shape: Shape, count: int, scene: Scene, baseline: Way, ways: dict[str, Way]) -> Work:
    return Work(f"{title} ({shape.title})", count, (BARE, Trial(scene, shape, baseline)),
                {name: Trial(scene, shape, way) for name, way in ways.items()})


def node_work(title: str, count: int, trial: Trial, against: str, baseline: Trial) -> Work:
    """Compares a feature of the node with the nearest work without it."""
    return Work(f"{title} ({trial.shape.title})", count, (against, baseline), {BARE: trial})


def printing(*lines: str) -> dict[str, Way]:
    return {f"quorderctl {line}": partial(commands.print_orders, command=line) for line in lines}


def create(shape: Shape) -> Work:
    return work("create", shape, shape.singles, scenes.creation, bare.create,
                {**clients.ways("create"), "HTTP": gateway.create})


def search(shape: Shape) -> Work:
    return work("search", shape, shape.singles, scenes.stored, bare.search,
                {**clients.ways("search"), "HTTP": gateway.search})


def codec_works(shape: Shape) -> Iterator[Work]:
    """Yields the works whose cost depends most on the encoding of attributes."""
    yield create(shape)
    yield work("get", shape, shape.singles, scenes.stored, bare.get,
               {**clients.ways("get"), "HTTP": gateway.get, "HTTPS": partial(gateway.get, is_secure=True)})
    yield work("create in batches", shape, shape.bulk, scenes.creation, bare.create_in_batches, {
        **clients.ways("batch"), "Python, encoding only": partial(clients.drive, "Python", "encode"),
        "HTTP": gateway.create_in_batches, "quorderctl order batch": commands.create_in_batches,
        "quorderctl order import, csv": partial(commands.import_export, output="csv"),
        "quorderctl order import, jsonl": partial(commands.import_export, output="jsonl"),
        **({"quorderctl order import, a row for a line": commands.import_lines} if shape is LINES else {})})
    yield work("list", shape, shape.bulk, scenes.stored, bare.list_orders, {
        **clients.ways("list"), "HTTP": gateway.list_orders,
        **printing("order export -o jsonl", "order export", "order export -o jsonl --by due_at",
                   "order export -o jsonl --without-personal", "order list --all -o jsonl",
                   "order list --all")})


def other_works(shape: Shape) -> Iterator[Work]:
    yield work("send", shape, shape.singles, scenes.moving_to("PAID"), bare.send,
               {**clients.ways("send"), "HTTP": gateway.send})
    yield search(shape)
    yield work("history", shape, shape.singles, scenes.stored, bare.history, {"HTTP": gateway.history})
    yield work("count", shape, shape.singles, scenes.stored, bare.count, {"HTTP": gateway.count})
    yield work("consume", shape, shape.bulk, scenes.consumption, bare.consume,
               {**clients.ways("consume"), "HTTP": gateway.consume})
    yield work("deliver", shape, min(shape.bulk, WEBHOOKS), scenes.consumption, bare.consume,
               {f"webhooks, concurrency {n}": partial(gateway.webhooks, concurrency=n) for n in (1, 64)})
    yield work("queue", shape, shape.singles, scenes.moving_to("SHIPPED"), bare.work, clients.ways("work"))


def feed(shape: Shape) -> Work:
    """A gateway with a stream converts the events of all machines, so this node has only one."""
    return work("feed", shape, shape.bulk, scenes.stored, bare.feed, {
        **clients.ways("feed"), "server-sent events": gateway.server_sent_events,
        "WebSocket": gateway.websocket,
        "quorderctl feed tail -o jsonl": partial(commands.feed, output="jsonl"),
        "quorderctl feed tail": partial(commands.feed, output="table")})


def operator_works(shape: Shape) -> Iterator[Work]:
    yield work("send in batches", shape, shape.bulk, scenes.moving_to("PAID"), bare.send_in_batches, {
        "quorderctl order batch": commands.send_in_batches, "quorderctl order send": commands.send_file,
        "quorderctl order transition --selection": commands.send_to_selection})
    yield work("count by reason", shape, shape.bulk, scenes.stored, bare.last_events,
               {"quorderctl order count --why": commands.count_reasons})
    yield work("forget", shape, min(shape.bulk, FORGOTTEN), scenes.erasure, bare.forget,
               {"quorderctl order forget -": commands.forget})
    yield work("undo", shape, shape.bulk // 2, scenes.wrong_events, bare.undo,
               {"quorderctl order undo": commands.undo})
    yield work("plan", shape, shape.bulk, scenes.stored, bare.plan,
               {"quorderctl machine plan": commands.plan})
    plain, replacing = scenes.migration(is_replacing=False), scenes.migration(is_replacing=True)
    by_command = {"quorderctl machine migrate": commands.migrate}
    yield work("migrate", shape, shape.bulk, plain, bare.migrate, by_command)
    for one in (work("migrate with replaces", shape, shape.bulk, replacing, bare.migrate, by_command),
                node_work("cost of replaces", shape.bulk, Trial(replacing, shape, bare.migrate),
                          "a plain migration", Trial(plain, shape, bare.migrate))):
        yield one._replace(level=FEATURE_LEVEL)


def feature_works(plain: Shape) -> Iterator[Work]:
    for shape in (shapes.with_names(plain), shapes.with_amounts(plain), shapes.with_calendar(plain)):
        yield node_work("cost of the feature", plain.bulk,
                        Trial(scenes.creation, shape, bare.create_in_batches),
                        "creations without it", Trial(scenes.creation, plain, bare.create_in_batches))
        yield create(shape)
    names = shapes.with_names(plain)
    yield node_work("cost of a search by name", plain.singles, Trial(scenes.stored, names, bare.search),
                    "a search by a string", Trial(scenes.stored, plain, bare.search))
    yield search(names)


def connection_works() -> Iterator[Work]:
    connect = gateway.get_on_new_connections
    yield work("get on a new connection", SMALL, CONNECTIONS, scenes.stored, bare.get_on_new_connections, {
        "HTTP": connect, "HTTPS, P-384": partial(connect, curve="secp384r1"),
        "HTTPS, X25519": partial(connect, curve="X25519"),
        "HTTPS, X25519, resumed": partial(connect, curve="X25519", resumes=True)})
    yield work("get in a new process", SMALL, STARTS, scenes.stored, bare.get_on_new_connections,
               {"quorderctl order get": commands.get})


def resource_works() -> Iterator[Work]:
    yield work("put resources", SMALL, SMALL.bulk // 2, scenes.new_resources, bare.put_resources,
               {"quorderctl resource put": commands.put_resources})
    yield work("list resources", SMALL, SMALL.bulk, scenes.stored_resources, bare.list_resources,
               printing("resource list --all -o jsonl"))


def relay_works(shape: Shape) -> Iterator[Work]:
    """A relay copies all machines, so its node has only one."""
    count = 5 * shape.bulk
    yield work("archive", shape, count, scenes.stored, bare.feed, {"relay to files": relays.to_files})
    yield work("first copy", shape, count, scenes.stored, bare.feed_and_orders,
               {"relay to PostgreSQL": relays.to_postgres})


def after_large_orders() -> Iterator[Work]:
    for title, way in (("search", bare.search), ("count", bare.count)):
        yield node_work(f"{title} after large orders of another machine", 50,
                        Trial(scenes.after_large_orders, SMALL, way),
                        "a get", Trial(scenes.after_large_orders, SMALL, bare.get))


def invoice_works() -> Iterator[Work]:
    cold = partial(bare.read_pages, is_cold=True)
    yield node_work("a page of overdue and open orders, repeated", PAGES,
                    Trial(scenes.among_invoices(scenes.overdue_page), SMALL, bare.read_pages),
                    "a page of open orders",
                    Trial(scenes.among_invoices(scenes.open_page), SMALL, bare.read_pages))
    yield node_work("a cold page of 100 with entered_after", PAGES,
                    Trial(scenes.among_invoices(scenes.page_by_time), SMALL, cold),
                    "100 cold orders by id", Trial(scenes.among_invoices(scenes.page_by_ids), SMALL, cold))


def list_suites() -> Iterator[Suite]:
    for shape in (SMALL, LINES):
        yield Suite([*codec_works(shape), *other_works(shape)])
        yield Suite([feed(shape)])
        yield Suite(list(operator_works(shape)))
        yield Suite([one._replace(level=FEATURE_LEVEL) for one in feature_works(shape)])
        yield Suite(list(relay_works(shape)))
    yield Suite(list(codec_works(LISTED)))
    yield Suite([work("list", LARGEST, LARGEST.bulk, scenes.stored, bare.list_orders,
                      printing("order export -o jsonl", "order export -o jsonl --by due_at"))])
    yield Suite([*connection_works(), *resource_works()])
    yield Suite([work("scan the feed", SMALL, LONG_FEED, scenes.wrong_events_in_a_long_feed, bare.scan_feed,
                      {"quorderctl order undo --actor --dry-run": commands.preview_undo})])
    yield Suite(list(after_large_orders()))
    # With small memtables, the orders are in tables, as in a large store.
    yield Suite(list(invoice_works()), ("--memtable-bytes", str(4 << 20)))


# Further comparisons of two rows of one work: its title, and the two interfaces.
PAIRS = (
    ("list (65 KB)", "quorderctl order export -o jsonl --by due_at", "quorderctl order export -o jsonl"),
    ("list (small)", "quorderctl order list --all -o jsonl", "quorderctl order export -o jsonl"),
    ("get on a new connection (small)", "HTTPS, X25519, resumed", "HTTP"),
)
