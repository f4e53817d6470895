"""Steps that a seed does not choose, because they meet a known fault. --steps runs them anyway."""

# Faults of this build. The repair of one removes its line.
OPEN: dict[str, str] = {}

# Faults of 0.5.0, which count until the step `update`.
LAST_RELEASE = dict.fromkeys(("restore", "recover", "test_restore"), "it has no --closed")
LAST_RELEASE["bad_deployment"] = "it has no undo"
