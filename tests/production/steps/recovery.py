"""Restores and recoveries: their rehearsals, which are routine, and the real ones, which lose writes."""

import contextlib
import datetime
import re
import shlex
import shutil
from concurrent import futures

import quorder

from harness import units
from production import books, journal, progress
from production.deployment import address, is_ready, node
from production.journal import Rule
from production.manual import adapt
from production.restrictions import Restrictions
from production.steps import routine

RESTORE, RECOVER = "runbooks/back-up-and-restore", "runbooks/no-majority"
COPY_SECONDS = 8


def verify_backup(site, check=True):
    return site.vault.run(site.manual.block(RECOVER, "backup verify", {"orders-eu": site.cluster}),
                          check=check)


def wait_for_backup(world):
    """Waits until the backup has all writes so far."""
    marker = world.shop.mark().id
    journal.wait_until(lambda: progress.is_in_backup(world.site, marker), "the last write in the backup")
    journal.wait_until(lambda: verify_backup(world.site, check=False), "an intact backup")


def test_restore(world, _):
    """Restore the backup into a cluster of one, and compare it with the books."""
    site, host, place = world.site, world.site.vault, "/var/lib/quorder/rehearsal"
    # The bucket lags behind the books by up to a minute, so this step restores the local backup.
    enter, _, restore = site.manual.block("drills", "--cluster rehearsal", {
        "127.0.0.1": host.ip, "--from backup": f"--from /var/lib/quorder-backup/{site.cluster}"}).splitlines()
    secret, start, wait, count = site.manual.block("drills", "order count", {
        "127.0.0.1": host.ip, "count order": "count sale"}).splitlines()
    line = adapt(start, {" node": f" {place}/node", " secret 2>log &": f" {place}/secret"})
    rehearsal = host.add_service("rehearsal", f"ExecStart={line}\nRestart=always\nRestartSec=1")
    with world.shop.closed():
        books.audit(site, world.shop)
        wait_for_backup(world)
        host.run("\n".join([enter, restore, secret]))
        rehearsal.start()
        as_root = count.partition(" order count")[0]
        host.run("\n".join([f"cd {place}", wait, count,
                            f"{as_root} cluster open node/lost.json --accept-loss",
                            f"{as_root} timeouts resume"]))
        with quorder.Client(f"{host.ip}:7499", token=site.token("admin")) as q:
            books.audit_copy(site, world.shop, q, "the restored backup")
    rehearsal.stop()
    host.run(site.manual.line("drills", "rm -r"))


def backup_drill(world, _):
    """Run the daily drill of the off-site copy, while the shop is open."""
    site = world.site
    unit = units.read_assignments(site.manual.file("quorder-backup-drill.service"))
    variables = units.read_variables(unit, site.vault.path)
    with futures.ThreadPoolExecutor() as pool:
        run = pool.submit(site.vault.run, shlex.join(units.command_line(unit, variables)), variables)
        while futures.wait([run], COPY_SECONDS).not_done:
            site.backup.restart()  # It then copies at once, instead of within a minute.
        journal.expect_effect("The drill has passed" in run.result(), "a successful drill")
    journal.expect_effect(not list(site.backup_directory.parent.glob("*.tmp")), "the removal of its files")


def drill(world, _):
    """Rehearse `recover` on the standby, and let it join again."""
    site, (standby,) = world.site, world.site.standbys
    member_id = site.member_id(standby)
    node(standby).stop()
    standby.run(re.search(r"`(runuser .*? --drill .*?)`", site.manual.file("docs/operate/drills.md"))[1])
    node(standby).start()
    journal.wait_until(lambda: is_ready(address(standby)), "the drill")
    site.operate(f"quorderctl -e {address(standby)} --cluster rehearsal cluster status --check")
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


def join_and_open(site):
    """Follows the runbook once the first voter runs as a closed cluster."""
    first, *others = site.members
    for host in others:
        role = " --standby" if host in site.standbys else ""
        host.run(site.manual.block(RESTORE, "quorderd join", {
            "10.0.0.1": first.ip, "10.0.0.2": host.ip, "--no-start": f"--no-start{role}"}))
    for host in others:  # Each member must meet the probes while the cluster is closed.
        journal.wait_until(lambda: is_ready(address(host)), f"the new member {host.ip}")
    for words in "--dry-run", "--accept-loss", "timeouts resume":
        first.run(site.manual.block(RESTORE, words, {"10.0.0.1": first.ip}))
    for host in *site.members, site.vault:
        host.run(site.manual.block(RESTORE, "node.old-*"))


@contextlib.contextmanager
def losing_writes(world, new_hosts=()):
    """Yields the receipt of the last event that must survive. A revocation and an erasure follow that event.
    Afterwards, opens the cluster, and follows "After a restore" in backups.md."""
    site, shop = world.site, world.shop
    with shop.closed():
        books.audit(site, shop)
        restrictions = Restrictions(site, shop)
        first_sale, first_delivery = len(shop.sales), len(shop.deliveries)
        last = shop.mark()
        restrictions.impose()
        wait_for_backup(world)
    journal.begin_fault()
    site.relay.expected.add(1)
    with restrictions.probing(new_hosts):
        yield last
        doubtful = shop.sales[first_sale:]
        for sale in doubtful:
            sale.may_lose_writes = True
        shop.losses += 1
        join_and_open(site)
        start_copy_over(site)
    for delivery in list(shop.deliveries)[first_delivery:]:
        shop.book(delivery)
    placed = {sale.id for sale in doubtful if sale.is_placed}
    with site.client() as q:
        journal.expect_effect(placed - books.read_orders(q).keys(), "the loss of an acknowledged sale")


def last_position(output):
    entry, term = re.search(r"entry (\d+) of term (\d+)", output).groups()
    return int(term), int(entry)


def recover(world, rng):
    """Lose the backup service and all members but one that lags behind, recover it, and add new members."""
    site, leader = world.site, world.site.leader()
    survivor = rng.choice([host for host in site.members if host is not leader])
    lost = [host for host in site.members if host is not survivor]
    new_hosts, old_backup = [site.add_node_host() for _ in lost], site.backup_directory
    with losing_writes(world, new_hosts):
        site.backup.power_off()  # Otherwise the backup would be ahead, and the runbook would restore it.
        world.let_sales_pass(8)
        with site.network.cut([survivor], lost):
            world.require_progress(but=["backup"])
            for host in lost:
                node(host).power_off()
        world.alerts.require_one("the majority is lost")
        for host in lost:
            site.retire(host)
        with futures.ThreadPoolExecutor(len(site.clients)) as pool:  # Each waits for its last calls.
            list(pool.map(lambda service: service.stop(), site.clients))
        journal.expect_effect(last_position(survivor.run(site.manual.block(RECOVER, "--look")))
                              >= last_position(verify_backup(site)), "that the backup is not ahead")
        site.voters, site.standbys = [survivor, *new_hosts[:-1]], new_hosts[-1:]
        site.cluster = f"orders-eu-{world.shop.losses + 2}"
        survivor.run(site.manual.block(RECOVER, "--cluster orders-eu-2",
                                       {"orders-eu-2": site.cluster, "10.0.0.1": survivor.ip}))
        for service in site.clients:
            site.configure(service)
            if service not in world.shop.workers:
                service.start()
        world.shop.restart_backend()
    for worker in world.shop.workers:
        worker.start()
    shutil.rmtree(old_backup)
    backup_drill(world, rng)  # The bucket now has two cluster ids.


def restore(world, _):
    """Return the cluster to an earlier moment, while the other programs keep running."""
    site, first = world.site, world.site.voters[0]
    with losing_writes(world) as last:
        world.require_progress()
        for host in site.members:
            host.run(site.manual.block(RESTORE, "systemctl stop"))
        moment = datetime.datetime.fromtimestamp(last.at / 1e6, datetime.UTC)
        site.vault.run(site.manual.block(RESTORE, "quorderd restore", {
            "--replace": f"--until {moment:%Y-%m-%dT%H:%M:%S.%fZ} --replace", "10.0.0.1": first.ip,
            "orders-eu": site.cluster}))
        first.run(site.manual.block(RESTORE, "tar -cz", {  # These hosts have no SSH.
            "ssh root@10.0.0.4 ": "", "ssh root@10.0.0.1": "eval",
            "/var/lib/quorder-backup": f"'{site.backup_directory.parent}'"}))
