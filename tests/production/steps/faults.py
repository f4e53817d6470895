"""Faults that lose no write. A lasting one stays until an alert fires, and parts that it does not affect must
make progress meanwhile."""

import asyncio
import contextlib
import shutil
import signal
from concurrent import futures

import quorder

from production import journal
from production.deployment import SIZES, node
from production.hosts import DISK_BYTES
from production.journal import Rule
from production.shop import business

KILLS, PAUSE_SECONDS, CRASH_SECONDS = 3, 4, 4
BURST_CARTS, BURST_READS, BURST_CONNECTIONS = 5000, 1000, 600
ROOM_BYTES, FILLING_BATCHES_MAX = 16 << 20, 500
FULL_DISK = "runbooks/full-disk"


def choose(rng, services):
    service = rng.choice(services)
    journal.note(f"  {service}")
    return service


def any_program(world, rng):
    site = world.site
    return choose(rng, rng.choice([[node(site.leader())], list(map(node, site.members)),
                                   [*site.clients, site.nginx], site.clients]))


def last_for(seconds, since):
    """The length of a fault is a part of the situation, not a wait for a result."""
    journal.has_ended.wait(since + seconds - journal.now())


def kill_once(service):
    before = service.process
    service.send(signal.SIGKILL)
    journal.wait_until(lambda: service.process not in (None, before), f"the restart of {service}")


def kill(world, rng):
    """Kill some programs, one after the other. Their units restart them."""
    journal.begin_fault()
    for _ in range(KILLS):
        kill_once(any_program(world, rng))


def crash_loop(world, rng):
    """Kill a node or a gateway every few seconds."""
    def crash():
        kill_once(service)
        last_for(CRASH_SECONDS, journal.now())

    journal.begin_fault()
    service = choose(rng, [*map(node, world.site.members), *world.site.gateways])
    world.alerts.require_one(f"{service.name} keeps crashing", crash)


def pause(world, rng):
    """Suspend a program for some seconds."""
    journal.begin_fault()
    service = any_program(world, rng)
    service.send(signal.SIGSTOP)
    last_for(PAUSE_SECONDS, journal.now())
    service.send(signal.SIGCONT)


def partition(world, rng):
    """Cut a member off from all others. Clients still reach it."""
    journal.begin_fault()
    site = world.site
    host = choose(rng, list(map(node, [site.leader(), rng.choice(site.members)]))).host
    with site.network.cut([host], [other for other in site.members if other is not host]):
        world.require_progress()
        world.alerts.require_one("a member is cut off")


def cut_link(world, rng):
    """Cut the link between the leader and one follower."""
    journal.begin_fault()
    leader = world.site.leader()
    follower = choose(rng, [node(host) for host in world.site.voters if host is not leader]).host
    with world.site.network.cut([leader], [follower]):
        world.require_progress()
        world.alerts.require_one("a follower cannot reach the leader")


def cut_gateway(world, _):
    """Cut each gateway for owners off from the nodes, one after the other."""
    journal.begin_fault()
    for gateway in world.site.owner_gateways:
        world.alerts.require_none()
        with world.site.network.cut([gateway.host], world.site.members):
            world.require_progress()
            world.alerts.require_one("a gateway is cut off")


def outage(world, _):
    """Switch all nodes off for longer than the deadline for payments."""
    world.let_sales_pass(8)
    journal.begin_fault()
    since = journal.now()
    for host in world.site.members:
        node(host).power_off()
    world.alerts.require_one("all nodes are down")
    last_for(business.DEADLINE_SECONDS + 2, since)
    for host in world.site.members:
        node(host).start()


def receiver_away(world, _):
    """Let the receiver of webhooks answer with status 500."""
    journal.begin_fault(may_fail_calls=False)
    companies = world.shop.companies
    refusals = companies.refusals
    companies.away.add("webhook")
    world.require_progress(but=["webhook"])
    world.alerts.require_one("all webhooks fail")
    companies.away.remove("webhook")
    journal.expect_effect(companies.refusals > refusals, "refused webhooks")


def postgres_away(world, _):
    """Kill PostgreSQL."""
    journal.begin_fault(may_fail_calls=False)
    world.site.postgres.kill()
    world.require_progress(but=["copy"])
    world.alerts.require_one("PostgreSQL is down")
    world.site.postgres.start()


def provider_away(world, _):
    """Let the login provider fail. Customers keep valid JWTs, so this is no harm."""
    journal.begin_fault(may_fail_calls=False)
    world.site.provider.is_down = True
    world.let_sales_pass(40)
    world.require_progress()
    world.site.provider.is_down = False


def backup_away(world, _):
    """Switch the host of the backup off."""
    journal.begin_fault(may_fail_calls=False)
    world.site.backup.power_off()
    world.require_progress(but=["backup"])
    world.alerts.require_one("no backup is written")
    world.site.backup.start()


def read_burst(world, _):
    """Let a client ask for many costly counts at once, and leave."""
    async def count_all(q):
        return await asyncio.gather(*(q.count("cart", match={"site": "web"}) for _ in range(BURST_READS)),
                                    return_exceptions=True)

    journal.begin_fault()
    for _ in range(BURST_CARTS // 100):
        business.persist("a batch of carts", lambda: world.shop.create_carts(100))
    with world.site.client("support", timeout=3) as q:
        results = q.submit(count_all).result()
    answered = sum(not isinstance(result, Exception) for result in results)
    journal.note(f"  {answered} of {BURST_READS} counts were answered")
    journal.expect_effect(not any(isinstance(one, quorder.Refused) for one in results), "valid requests")


def tls_burst(world, rng):
    """Open many TLS connections to the leader or the staff's gateway at once."""
    def connect(_):
        with contextlib.suppress(OSError):
            return site.connect(host, port)
        return None

    journal.begin_fault()
    site = world.site
    host, port = rng.choice([(site.leader(), 7401), (site.staff_gateway.host, 7480)])
    with futures.ThreadPoolExecutor(64) as pool:
        connections = list(filter(None, pool.map(connect, range(BURST_CONNECTIONS))))
    journal.note(f"  {len(connections)} of {BURST_CONNECTIONS} connections to {host.ip}")
    journal.expect_effect(connections, "open connections")
    world.require_progress()
    for connection in connections:
        connection.close()


def forgotten_hold(world, _):
    """Let a hold fill the disks. The operator follows the runbook, and gets larger disks."""
    journal.begin_fault()
    site = world.site
    site.operate("quorderctl keep hold lawsuit")
    for host in site.members:
        host.resize_disk(shutil.disk_usage(host.disk).used + SIZES["disk_reserve"] + ROOM_BYTES)
    with contextlib.suppress(quorder.Failed, quorder.UnknownOutcome):
        for _ in range(FILLING_BATCHES_MAX):
            world.shop.create_carts(100, size=3000)
            last_for(0.1, journal.now())  # Nodes do not measure their disks all the time.
        journal.fail(Rule.EFFECT, "expected full disks")
    world.alerts.require_one("the disks are full")
    site.operate(site.manual.block(FULL_DISK, "keep status"))
    site.operate(site.manual.block(FULL_DISK, "keep release"))
    for host in site.members:
        host.resize_disk(DISK_BYTES)
    journal.wait_until(site.is_healthy, "room on all disks")
    site.operate(site.manual.block(FULL_DISK, "status --check"))
