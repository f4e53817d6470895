"""An operator's routine work, which must interrupt no client."""

import contextlib
import secrets
import ssl

import harness
from production import books, growth, journal
from production.deployment import PRINCIPALS, address, is_ready, node
from production.journal import Rule
from production.manual import adapt
from production.shop import business
from system.gate import issuer

RESTART, ADD, FORGET = "runbooks/restart-all-in-turn", "runbooks/add-a-member", "runbooks/forget-a-person"
# The programs look for their daily work every 10 seconds.
DAY_SALES_MIN = 15 * business.SALES_PER_SECOND


def restart_node(site, host):
    before = node(host).process
    site.operate(site.manual.block(RESTART, "systemctl restart", {"10.0.0.1": host.ip}), host)
    journal.expect_effect(node(host).process is not before, "a new process")


def restart_nodes(world, rng):
    """Restart the nodes in turn."""
    site = world.site
    site.operate(site.manual.block(RESTART, "--check"))
    for host in rng.sample(site.members, len(site.members)):
        restart_node(site, host)


def restart_gateways(world, rng):
    """Restart the gateways in turn, each once the one before is ready."""
    for gateway in rng.sample(world.site.gateways, len(world.site.gateways)):
        # A gateway for owners can wait long for its provider, and the staff must work meanwhile.
        with world.shop.desk if gateway is world.site.staff_gateway else contextlib.nullcontext():
            gateway.restart()
            journal.wait_until(lambda: is_ready(f"{gateway.host.ip}:7481"), gateway)


def new_tokens(world, _):
    """Replace the token of each service."""
    site = world.site
    old = {name: site.token(name) for name in PRINCIPALS}
    for name in PRINCIPALS:
        site.operate(site.manual.line("security", "access token billing >",
                                      {"billing-new.token": f"{name}.new", "billing": name}))
    world.let_sales_pass(8)  # No member may lag.
    for host in list(site.network.hosts.values()):
        for name in PRINCIPALS:
            if host.path(f"/etc/quorder/{name}.token").exists():
                host.write(f"{name}.token", site.office.read(f"{name}.new"))
    world.let_sales_pass(8)
    for name in PRINCIPALS:
        with world.shop.desk:
            site.operate(site.manual.line("security", "--revoke-old", {"billing": name}))
        accepted = site.office.run("quorderctl machine list", site.variables() | {"QUORDER_TOKEN": old[name]},
                                   check=False)
        journal.expect_effect(accepted is None, f"that the old token of {name} is refused")
    world.let_sales_pass(16)  # Feeds notice within a second.


def new_certificates(world, _):
    """Replace the certificates of the nodes and of the staff's gateway."""
    def is_served(host, port):
        with site.connect(host, port) as peer:
            return peer.getpeercert(True) == ssl.PEM_cert_to_DER_cert(site.pki.cert(host.ip).read_text())

    site = world.site
    for host, (name, _) in list(site.certificates.items()):
        site.issue_certificate(host, name)
    for host, (name, _) in site.certificates.items():
        journal.wait_until(lambda: is_served(host, 7401 if name == "node" else 7480),
                           f"the new certificate of {host.ip}")


def new_secret(world, _):
    """Replace the members' secret."""
    site, setting = world.site, "\nold_secret_file: /etc/quorder/old-secret\n"
    old, site.secret = site.secret, secrets.token_hex(32)
    for host in site.members:
        host.write("old-secret", old)
        host.write("secret", site.secret)
        host.write("quorderd.yaml", host.read("quorderd.yaml") + setting)
        restart_node(site, host)
    for host in site.members:
        host.write("quorderd.yaml", host.read("quorderd.yaml").removesuffix(setting))
        restart_node(site, host)
    as_root = "quorderctl --secret-file secret access list"
    journal.expect_effect(site.office.run(as_root, site.variables(), check=False) is None,
                          "that the old secret is refused")
    site.office.write("secret", site.secret)
    site.office.run(as_root, site.variables())


def new_login_key(world, _):
    """Let the login provider publish another key, and then sign with it."""
    provider, key = world.site.provider, issuer.Key(secrets.token_hex(4), "EC")
    fetches = provider.requests.count("/keys")
    provider.keys = [provider.keys[0], key]
    # A gateway fetches the keys at most once in 10 seconds.
    world.let_sales_pass(10 * business.SALES_PER_SECOND)
    provider.keys = provider.keys[::-1]
    journal.wait_until(lambda: provider.requests.count("/keys") > fetches, "a request for the keys",
                       Rule.EFFECT)


def add_voter(site):
    host = site.join(site.add_node_host())
    site.operate(site.manual.block(ADD, "member promote", {"4": site.member_id(host)}))
    site.voters.append(host)


def remove_member(site, host, member_id):
    node(host).expected.add(harness.REMOVED)
    site.operate(site.manual.block(ADD, "member remove", {"4": member_id}))
    site.operate(site.manual.block(ADD, "systemctl disable"), host)


def move(world, rng):
    """Move all voters to new hosts. Clients get the new addresses for their next start."""
    site = world.site
    for host in rng.sample(site.voters, len(site.voters)):
        add_voter(site)
        journal.wait_until(lambda: address(site.voters[-1]) in world.alerts.targets["quorder"]
                           and world.alerts.sees_all(), "the metrics of the new member")
        remove_member(site, host, site.member_id(host))
        site.retire(host)
        for service in site.clients:
            site.configure(service)


def rename(world, _):
    """Plan, put and migrate a version that renames an attribute."""
    site, shop, version = world.site, world.shop, world.shop.version + 1
    old, new = f"cents_{version - 1}", f"cents_{version}"
    source = adapt((business.HERE / "sale.yaml").read_text(),
                   {"version: 1": f"version: {version}", "cents_1": new})
    site.office.write("sale.yaml", f"{source}migrate: {{attributes: {{{old}: {new}}}}}\n")
    first = len(shop.sales)
    journal.wait_until(lambda: any(one.is_placed and one.outcome == "EXPIRED" for one in shop.sales[first:]),
                       "a sale that stays live until the migration")
    site.operate("quorderctl machine plan sale.yaml; quorderctl machine put sale.yaml")
    shop.version = version
    world.let_sales_pass(16)
    journal.expect_effect(not site.operate("quorderctl machine migrate sale").startswith("0 "),
                          "migrated orders")


def forget(world, rng):
    """Forget a customer, and clean the members' files."""
    site, customer = world.site, rng.choice(world.shop.customers)
    disks = [host.disk for host in site.members]
    with site.client() as q:
        addresses = [order.attributes["address"]
                     for order in q.orders("sale", match={"customer_id": customer.name})
                     if order.final and "address" in order.attributes]
    journal.expect_effect(growth.files_with(addresses, *disks), "the customer's addresses in a file")
    site.operate(site.manual.block(FORGET, "--match",
                                   {"--machine order": "--machine sale", "c-7": customer.name}))
    site.operate(site.manual.block(FORGET, "keep clean"))
    site.operate("mkdir -p /srv/quorder; " + site.manual.line(FORGET, "order forgotten"))
    if files := growth.files_with(addresses, *disks):
        journal.report(Rule.LEVEL, "a member has an erased address after `keep clean`", files)


def new_consumer(world, _):
    """Add a consumer from the oldest event, and deploy its worker a little later."""
    site = world.site
    site.operate("quorderctl consumer put search --machine cart --from-seq 1")
    world.let_sales_pass(25)
    site.operate("quorderctl consumer run search --exec true --limit 1")
    site.operate("quorderctl consumer remove search --accept backlog")


def update(world, rng):
    """Update from the last release, with which the run then begins."""
    site, level = world.site, world.site.status().level
    journal.expect_effect(site.is_last_release, "programs of the last release")
    site.operate("quorderctl backup create /srv/quorder/before-the-update.tar")
    for host in site.network.hosts.values():
        host.install(site.prefix)
    for host in rng.sample(site.members, len(site.members)):
        restart_node(site, host)
        world.let_sales_pass(8)
    restart_gateways(world, rng)
    for service in site.relay, *world.shop.workers:
        service.restart()
    site.installed = site.prefix
    site.backup.stop()
    site.clients.remove(site.backup)
    site.backup = site.start_backup()
    site.operate(site.manual.block("updates", "cluster upgrade"))
    journal.wait_until(lambda: site.status().level > level, "a higher level", Rule.EFFECT)


def night(world, rng):
    """Close the shop, and let a day pass. Certificates that would expire are replaced first."""
    site = world.site
    if any(expiry <= site.clock.day + 1 for _, expiry in site.certificates.values()):
        new_certificates(world, rng)
    world.let_sales_pass(DAY_SALES_MIN - sum(sale.day == site.clock.day for sale in world.shop.sales))
    world.growth.check_erasure()
    with world.shop.closed():
        books.audit(site, world.shop)
        site.clock.skip_a_day()
        # The cluster's time follows once a majority has reported its clocks.
        journal.wait_until(lambda: site.clock.now() - world.shop.mark().at / 1e6 < 60, "the cluster's time")
        journal.note(f"  day {site.clock.day}")
