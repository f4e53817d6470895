"""Steps that a seed does not choose, because they meet a known fault. --steps runs them anyway."""

# Faults of this build. The repair of one removes its line.
OPEN: dict[str, str] = {}

# Faults of 0.4.0, which count until the step `update`.
LAST_RELEASE = {
    "browse": "a WebSocket ends a gateway with metrics, so all customers use server-sent events too",
    "new_tokens": "open connections keep the revoked token",
    "move": "a gateway dials the addresses of its start",
    "forget": "`keep clean` may never return while orders are being erased",
    "new_consumer": "retention stops a consumer from the oldest event",
    "drill": "it stops all voters",
    "partition": "the relay keeps reading from a member that is cut off",
    **dict.fromkeys(("restore", "recover", "kill", "pause", "read_burst", "tls_burst"),
                    "the workers of quorderctl end after five seconds without an answer"),
    "outage": "it ends these workers too, and cancels orders that were paid in time",
    "forgotten_hold": "a full disk refuses the release of a hold",
    **dict.fromkeys(("crash_loop", "cut_link", "backup_away"), "no alert notices it"),
    "cut_gateway": "its streams stay open, without events",
    "provider_away+restart_gateways": "a gateway is ready before it has the provider's keys",
    "rename": "in SQL, the new column lacks the values of ended orders",
}
