"""The library of the system tests. See tests/README.md."""

from harness.case import Test
from harness.cluster import Cluster, TemporaryNode
from harness.definitions import definition
from harness.ports import reserve as reserve_ports
from harness.processes import ANY_EXIT, FAULTS, Process, output, run
from harness.quorderctl import ctl
from harness.settings import (BUILD, CALM, CLIENTS, CTL, HANG, LOCAL, PYTHON, REMOVED, ROOT, SCALE, SERVER,
                              directory, eventually, pause, preloaded, scale, seed)
from harness.wire import (LINK_OPENING, TRY_AGAIN, UNSETTLED, Client, Connection, Gone, Refused, Unsettled,
                          one_of_many, settled)
from harness.workload import PARCEL, TOGGLE, Walker, check_feed, load, toggle_event

__all__ = [
    "ANY_EXIT", "BUILD", "CALM", "CLIENTS", "CTL", "FAULTS", "HANG", "LINK_OPENING", "LOCAL", "PARCEL",
    "PYTHON", "REMOVED", "ROOT", "SCALE", "SERVER", "TOGGLE", "TRY_AGAIN", "UNSETTLED", "Client", "Cluster",
    "Connection", "Gone", "Process", "Refused", "TemporaryNode", "Test", "Unsettled", "Walker", "check_feed",
    "ctl", "definition", "directory", "eventually", "load", "one_of_many", "output", "pause", "preloaded",
    "reserve_ports", "run", "scale", "seed", "settled", "toggle_event",
]
