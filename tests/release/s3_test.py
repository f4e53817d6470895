"""
Goal: after the loss of all nodes and the backup host under load, the runbook restores the cluster from an
encrypted S3 bucket, and loses at most the last two minutes.
Method: as in system/operations/disaster_test.py, but with SeaweedFS, which micromamba installs. It listens on
the loopback interface of the test's network namespace, and checks signatures.
"""

import json
import os
import pathlib
import re
import secrets
import subprocess

import pytest

import harness
from harness import namespaces
from harness.needs import passes
from system.operations.disaster import SETUP, Disaster
from system.operations.hosts import WORKSTATION

pytestmark = [pytest.mark.step("s3"), pytest.mark.needs("rclone", "micromamba")]

VERSION = "4.18"
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache")
PREFIX = CACHE / "quorder" / f"seaweedfs-{VERSION}"


class S3(Disaster):
    @classmethod
    def setUpClass(cls):
        if not (PREFIX / "bin/weed").exists():
            passes("micromamba", "create", "--yes", "--quiet", "--prefix", PREFIX, "--override-channels",
                   "--channel", "conda-forge", f"seaweedfs={VERSION}")
        namespaces.enter("net", "mount")  # The marker would cut the network off before the installation.
        super().setUpClass()

    def start_server(self, keys):
        actions = {"admin": ["Admin"],
                   "backup": [f"{action}:orders-backup" for action in ("List", "Read", "Write")]}
        (self.directory / "s3.json").write_text(json.dumps({"identities": [
            {"name": name, "credentials": [{"accessKey": name, "secretKey": key}], "actions": actions[name]}
            for name, key in keys.items()]}))
        with open(self.directory / "weed.log", "w") as log:
            server = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", PREFIX / "bin/weed", "-logtostderr", "server",
                 f"-dir={self.bucket}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
                 "-master.volumeSizeLimitMB=64", "-volume.max=32", "-filer.localSocket=filer.sock", "-s3",
                 "-s3.config=s3.json", "-s3.localSocket=s3.sock", "-s3.port.iceberg=0"],
                cwd=self.directory, env=self.environment, stdout=log, stderr=log)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)

    def rclone_as(self, name, key, *words):
        return self.call(["rclone", "--config", self.folder / "rclone.conf", "--s3-access-key-id", name,
                          "--s3-secret-access-key", key, *words])

    def create_bucket(self):
        keys = {name: secrets.token_hex(20) for name in ("admin", "backup")}
        self.start_server(keys)
        line = re.search(r"rclone .* create bucket s3 .*\\\n.*", SETUP)[0]
        line = re.sub(r"endpoint=\S+", "endpoint=http://127.0.0.1:8333", line)
        self.assertIn("env_auth=false", line)
        self.run_on(WORKSTATION, line.replace("KEY_ID", "backup").replace("SECRET_KEY", keys["backup"]))
        harness.eventually(lambda: self.rclone_as("admin", keys["admin"], "mkdir",
                                                  "bucket,no_check_bucket=false:orders-backup")[0] == 0,
                           what="the bucket")
        self.assertIn("SignatureDoesNotMatch",
                      self.rclone_as("backup", "wrong", "ls", "bucket:orders-backup")[1])

    def test_all_hosts_are_lost(self):
        self.check_the_loss_of_all_hosts(seconds=175, per_second=200)
