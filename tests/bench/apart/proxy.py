"""Runs delay.c, which puts a distance between servers on 127.0.0.1."""

import socket
import statistics
import subprocess
import sys
import time

from common.builds import PROGRAM

DETOUR = 40  # The proxy forwards the port P + DETOUR to P.
PINGS = 21


class Proxy:
    """Forwards to `ports`, and to `probe_port`, on which this class measures the real round trip."""

    def __init__(self, build_directory, ports, probe_port):
        self.programs = build_directory / "tests" / "bench"
        self.probe_port = probe_port
        routes = [f"{port + DETOUR}:{port}" for port in (*ports, probe_port)]
        self.process = subprocess.Popen([self.programs / "delay", *routes], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True)
        self.set_round_trip(0)

    def stop(self):
        self.process.communicate()

    def node_environment(self):
        """Returns the variables with which cluster/local starts nodes that connect through the proxy."""
        return {"QUORDER_NODE_ENV": f"LD_PRELOAD={self.programs / 'detour.so'} QO_DETOUR={DETOUR}"}

    def set_round_trip(self, ms):
        print(round(ms * 1000), file=self.process.stdin, flush=True)
        if not self.process.stdout.readline():
            sys.exit(f"{PROGRAM}: the proxy has ended")

    def measure_round_trip(self):
        """Returns the median in ms. It includes the time that the proxy itself needs."""
        times = []
        with socket.create_server(("127.0.0.1", self.probe_port)) as server, \
                socket.create_connection(("127.0.0.1", self.probe_port + DETOUR)) as near, \
                server.accept()[0] as far:
            for _ in range(PINGS):
                began = time.monotonic()
                near.sendall(b"?")
                far.sendall(far.recv(1))
                near.recv(1)
                times.append((time.monotonic() - began) * 1000)
        return statistics.median(times)
