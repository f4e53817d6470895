"""All steps, and the sequence that a seed chooses. `a+b` runs two steps at the same time."""

import itertools
import random

from production import known
from production.steps import faults, incidents, pages, recovery, routine

STEPS = {step.__name__: step for step in (
    routine.night, pages.browse, routine.restart_nodes, routine.restart_gateways, routine.new_tokens,
    routine.new_certificates, routine.new_secret, routine.new_login_key, routine.move, routine.rename,
    routine.forget, routine.new_consumer, recovery.test_restore, recovery.drill, routine.update,
    faults.kill, faults.crash_loop, faults.pause, faults.partition, faults.cut_link, faults.cut_gateway,
    faults.outage, faults.receiver_away, faults.postgres_away, faults.provider_away, faults.backup_away,
    faults.read_burst, faults.tls_burst, faults.forgotten_hold, recovery.recover, recovery.restore,
    recovery.backup_drill, incidents.bad_deployment)}

# Operators continue their routine while another system is away.
ABSENCES = ("receiver_away", "postgres_away", "provider_away", "backup_away")
MEANWHILE = ("restart_nodes", "restart_gateways", "new_tokens", "new_certificates", "new_secret", "rename",
             "forget", "new_consumer")
INCIDENT = "browse+bad_deployment"  # The staff watch it.
STEPS_PER_DAY = 4


def is_avoided(name, table):
    return not table.keys().isdisjoint([name, *name.split("+")])


def shuffled(rng, avoided):
    """Yields each step once before it repeats one."""
    names = [name for name in STEPS if name not in ("night", "update", "bad_deployment", *avoided)]
    while True:
        for name in rng.sample(names, len(names)):
            pair = f"{name}+{rng.choice(MEANWHILE)}"
            step = pair if name in ABSENCES else INCIDENT if name == "browse" else name
            yield name if is_avoided(step, avoided) else step


def begins_with_last_release(seed):
    return seed % 2 == 1


def choose(seed):
    rng = random.Random(seed)
    steps = shuffled(rng, known.OPEN)
    if begins_with_last_release(seed):
        yield from itertools.islice(shuffled(rng, known.LAST_RELEASE | known.OPEN), rng.randint(1, 2))
        yield "update"
        # CI runs ten steps. These must be among them, however the lists of steps and faults change.
        steps = itertools.chain([INCIDENT, *itertools.islice(steps, STEPS_PER_DAY - 1), "restore", "recover"],
                                steps)
    while True:
        yield from itertools.islice(steps, STEPS_PER_DAY)
        yield "night"
