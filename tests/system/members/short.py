"""A cluster with a short log: the other members soon delete entries that a stopped member needs."""

import harness

LOG_BYTES = 4 << 20


class Short(harness.Test):
    """Base class of tests with such a cluster."""

    machines = (harness.TOGGLE,)
    flags = ("--log-bytes", str(LOG_BYTES))

    def fill(self, client, order, size):
        """Writes `size` bytes to the log. Returns the version of the order."""
        note, written, version = "n" * 12000, 0, 1
        while written < size:
            version += 1
            client.call("order.transition", id=order, event=harness.toggle_event(version),
                        request_id=f"{order}/{version}", attributes={"note": note + str(version)})
            written += len(note)
        return version

    def member(self, asked, n):
        members = self.cluster.call(asked, "cluster.status")["members"]
        return [m for m in members if m["id"] == n][0]
