"""
Goal: the relay of the release's archive, which has its own librdkafka, passes all tests with Kafka, logs in
with SCRAM, and has all features of Debian 12's library.
Method: run those tests with the archive for amd64 in QUORDER_RELEASE, and a real broker.
"""

import pytest

import harness
from release.isolation import RELEASE
from system.relay import brokers_test

pytestmark = pytest.mark.step("kafka")

# The library rejects this setting if one of the features is missing.
FEATURES = ("builtin.features=gzip,snappy,lz4,zstd,ssl,regex,plugins,"
            "sasl,sasl_plain,sasl_scram,sasl_gssapi,sasl_oauthbearer")


class Archive(brokers_test.Kafka):
    has_scram_bug = False

    @classmethod
    def setUpClass(cls):
        archives = list(RELEASE.glob("quorder-*-linux-amd64.tar.gz"))
        assert len(archives) == 1, f"{RELEASE} must have one archive for amd64; run cluster/release"
        top = harness.directory("archive")
        harness.run(["tar", "-xzf", archives[0], "-C", top, "--strip-components=1"], check=True)
        cls.program = top / "bin/quorder-relay"
        super().setUpClass()

    def test_features_and_compression(self):
        for codec in "gzip", "snappy", "lz4", "zstd":
            self.broker.create(codec)
            self.call("consumer.put", name=codec)
            self.create(codec, attributes={"note": "compressible " * 50})
            settings = self.file(f"{codec}.conf", f"{FEATURES}\ncompression.codec={codec}\n")
            running = self.out(codec, "--kafka-config", settings)
            self.check_delivery(codec, self.feed(ids=[codec]))
            running.stop()
