"""Steps that a seed does not choose, because they meet a known fault. --steps runs them anyway."""

# Faults of this build. The repair of one removes its line.
OPEN: dict[str, str] = {}

# Steps that the last release need not pass, which wait for the step `update`.
LAST_RELEASE = dict.fromkeys(("restore", "recover", "test_restore", "backup_drill", "bad_deployment"),
                             "the step follows a runbook that is written for this build")
