"""Restores and recoveries: their rehearsals, which are routine, and the real ones, which lose writes."""

import contextlib
import secrets
import shutil
from concurrent import futures

import quorder

from production import books, journal, progress
from production.deployment import address, node
from production.journal import Rule
from production.manual import MEMBERS, adapt
from production.shop.business import CONSUMERS
from production.steps import routine

RESTORE, RECOVER = "runbooks/back-up-and-restore", "runbooks/no-majority"


def wait_for_backup(world):
    """Waits until the backup has all writes of the closed shop."""
    books.audit(world.site, world.shop)
    marker = world.shop.mark().id
    journal.wait_until(lambda: progress.is_in_backup(world.site, marker), "the last write in the backup")
    journal.wait_until(lambda: world.site.vault.run("quorderctl backup verify /srv/quorder", check=False),
                       "an intact backup")


def test_restore(world, _):
    """Restore the backup into a cluster of one, and compare it with the books."""
    site, host = world.site, world.site.vault
    restore, start, wait, check, _, remove = site.manual.block(
        RESTORE, "--cluster rehearsal", {"10.0.0.4": host.ip}).splitlines()
    secret = host.write("rehearsal.secret", secrets.token_hex(32))
    line = adapt(start, {"2>/dev/null &": f"--secret-file {secret}"})
    rehearsal = host.add_service("rehearsal", f"ExecStart={line}\nRestart=always\nRestartSec=1")
    with world.shop.closed():
        wait_for_backup(world)
        host.run(restore)
        rehearsal.start()
        host.run(f"{wait}\n{check}", {"QUORDER_TOKEN": site.token("admin")})
        with quorder.Client(f"{host.ip}:7499", token=site.token("admin")) as q:
            books.audit_copy(site, world.shop, q, "the restored backup")
    rehearsal.stop()
    host.run(remove)


def run_recover(site, host, cluster):
    site.operate(site.manual.block(RECOVER, "--look"), host)
    site.operate(site.manual.block(RECOVER, "orders-eu-2", {"orders-eu-2": cluster, "10.0.0.1": host.ip}),
                 host)


def drill(world, _):
    """Rehearse `recover` on the standby, and let it join again."""
    site, (standby,) = world.site, world.site.standbys
    member_id = site.member_id(standby)
    run_recover(site, standby, "drill")
    site.operate(f"quorderctl -e {address(standby)} --cluster drill cluster status --check")
    world.require_progress()
    routine.remove_member(site, standby, member_id)
    node(standby).expected.clear()
    site.join(standby, "--standby")


def start_copy_over(site):
    journal.wait_until(lambda: site.relay.last_status == 1, "the relay to report the loss", Rule.BOOKS)
    site.relay.expected.clear()
    usual, epoch = site.relay.variables()["RELAY_ARGUMENTS"], site.status().epoch
    site.configure(site.relay, RELAY_ARGUMENTS=f"{usual} --start-over")
    site.relay.start()
    site.configure(site.relay, RELAY_ARGUMENTS=usual)
    journal.wait_until(lambda: (site.postgres.position("shop") or {}).get("epoch") == epoch,
                       "the new SQL copy")
    site.relay.restart()


@contextlib.contextmanager
def losing_writes(world):
    """Yields the last event that must survive. Afterwards, follows "After a restore" in backups.md."""
    site, shop = world.site, world.shop
    with shop.closed():
        wait_for_backup(world)
        first_sale, first_delivery = len(shop.sales), len(shop.deliveries)
        seq = shop.mark().seq
    site.operate(site.manual.block(routine.FORGET, "order forgotten"))
    journal.begin_fault()
    site.relay.expected.add(1)
    yield seq
    doubtful = shop.sales[first_sale:]
    for sale in doubtful:
        sale.may_lose_writes = True
    shop.losses += 1
    site.operate(site.manual.block(routine.FORGET, "--reason restored"))
    for name in CONSUMERS:
        site.operate(f"quorderctl consumer start {name}")
    site.operate(site.manual.block(RESTORE, "timeouts resume"))
    start_copy_over(site)
    for delivery in list(shop.deliveries)[first_delivery:]:
        shop.book(delivery)
    placed = {sale.id for sale in doubtful if sale.is_placed}
    with site.client() as q:
        journal.expect_effect(placed - books.read_orders(q).keys(), "the loss of an acknowledged sale")


def recover(world, rng):
    """Lose all members but one that lags behind, recover it, and add new members."""
    site, leader = world.site, world.site.leader()
    survivor = rng.choice([host for host in site.members if host is not leader])
    lost = [host for host in site.members if host is not survivor]
    with losing_writes(world):
        with site.network.cut([survivor], lost):
            world.require_progress()
            for host in lost:
                node(host).power_off()
        world.alerts.require_one("the majority is lost")
        for host in lost:
            site.retire(host)
        site.voters, site.standbys, site.cluster = [survivor], [], f"orders-eu-{world.shop.losses + 2}"
        with futures.ThreadPoolExecutor(len(site.clients)) as pool:  # Each waits for its last calls.
            list(pool.map(lambda service: service.stop(), site.clients))
        run_recover(site, survivor, site.cluster)
        site.vault.run("rm -r /srv/quorder/*")
        for service in site.clients:
            site.configure(service)
            if "consumer run" not in service.unit["ExecStart"]:
                service.start()
        world.shop.restart_backend()
    for worker in world.shop.workers:
        worker.start()
    routine.add_voter(site)
    routine.add_voter(site)
    site.standbys.append(site.join(site.add_node_host(), "--standby"))
    for service in site.clients:
        site.configure(service)


def restore(world, _):
    """Return all members to an earlier moment, while the other programs keep running."""
    site, (standby,) = world.site, world.site.standbys
    with losing_writes(world) as seq:
        world.require_progress()
        for host in site.members:
            node(host).stop()
        for host in site.voters:
            shutil.copytree(site.vault.path("/srv/quorder"), host.disk / "backup")
        for number, host in enumerate(site.voters, 1):
            site.operate(site.manual.block(RESTORE, "node.lost", {
                "backup.tar": "backup", "--id 1": f"--until {seq} --id {number}",
                MEMBERS: site.member_options()}), host)
            host.run("rm -r /var/lib/quorder/{backup,node.lost}")
        site.status()
    standby.run("rm -r /var/lib/quorder/node")
    site.join(standby, "--standby")
