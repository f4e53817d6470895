"""A backup at level 1. The first release had no backups, so a later one runs its recorded node."""

import tarfile

import kit
from level5.story import backup_time, following

from . import reopening

PORTS = [12849]
NODE = "127.0.0.1:12704"  # The address in the recorded directory.
RESTORED = f"127.0.0.1:{PORTS[0]}"


def make(build, _, scratch, target, pack):
    """Writes level1-followed.tar.xz and level1.json.xz to `target`."""
    followed, repeats = scratch / "backup" / "followed", []
    followed.parent.mkdir(parents=True)
    with tarfile.open(kit.HERE / "data/0.1.0-5fa66b4/single-killed.tar.xz") as archive:
        archive.extractall(scratch, filter="tar")
    node = kit.Single(build, scratch, NODE)
    try:
        node.start()
        with kit.Wire(NODE) as wire, following(node, wire, followed):
            wire.call("machine.put", source=reopening.PROBE.replace("reopened", "first"))
            for n in range(5):
                for method, more in (("order.create", {"machine": "first"}),
                                     ("order.transition", {"event": "close"})):
                    params = {"id": f"first {n}", "request_id": method, **more}
                    repeats.append([method, params, wire.call(method, **params)])
            if wire.call("cluster.status")["level"] != 1:
                raise kit.Failed("the release has raised the level")
        if backup_time(build, followed) < repeats[-1][-1]["at"]:
            raise kit.Failed("the backup is missing the last write")
    finally:
        node.end()
    pack(followed.parent, target / "level1-followed.tar.xz")
    kit.write_json(target / "level1.json.xz", {"repeats": repeats})


def check_all(build, directory, scratch, results, read, unpack):
    if (archive := directory / "level1-followed.tar.xz").exists():
        reopening.check_restore(build, archive, scratch, results, unpack, RESTORED, 1,
                                reopening.receipts_of(read(directory / "level1.json.xz")["repeats"]))
