"""Installs and runs Apache Kafka and RabbitMQ for the tests of quorder-relay, on loopback only.

Both are unpacked into the user's cache. RabbitMQ's Debian packages are not installed, because that would
start system services. Each broker has a plain port, and a port with TLS and a login.
"""

import contextlib
import fcntl
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import unittest

import confluent_kafka
import confluent_kafka.admin
import pika

import harness
from harness import pki
from harness.relay import HANG, Message, dying_with_parent, eventually

CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "quorder"
KAFKA_VERSION = "4.4.0"
USER, PASSWORD = "relay", "open sesame"
SCRAM = ("SCRAM-SHA-256", "SCRAM-SHA-512")

POM = f"""<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>quorder</groupId><artifactId>test-broker</artifactId><version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>{KAFKA_VERSION}</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>2.0.20</version>
    </dependency>
  </dependencies>
</project>
"""

KAFKA_SETTINGS = """
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:{controller}
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://127.0.0.1:{port},SASL_SSL://127.0.0.1:{tls_port},CONTROLLER://127.0.0.1:{controller}
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT
sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
listener.name.sasl_ssl.plain.sasl.jaas.config=\\
    org.apache.kafka.common.security.plain.PlainLoginModule required user_{user}="{password}";
listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config=\\
    org.apache.kafka.common.security.scram.ScramLoginModule required;
listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=\\
    org.apache.kafka.common.security.scram.ScramLoginModule required;
ssl.keystore.type=PEM
ssl.keystore.location={directory}/keystore.pem
log.dirs={directory}/data
# The tests check that the relay does not make use of this.
auto.create.topics.enable=true
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
group.initial.rebalance.delay.ms=0
group.min.session.timeout.ms=1000
broker.heartbeat.interval.ms=500
broker.session.timeout.ms=5000
log.cleaner.dedupe.buffer.size=2000000
num.network.threads=1
num.io.threads=2
"""

RABBITMQ_SETTINGS = """
listeners.tcp.1 = 127.0.0.1:{port}
listeners.ssl.1 = 127.0.0.1:{tls_port}
ssl_options.cacertfile = {directory}/authority.pem
ssl_options.certfile = {directory}/broker.pem
ssl_options.keyfile = {directory}/broker.key
ssl_options.verify = verify_none
default_user = {user}
default_pass = {password}
"""


def download(line, directory):
    """Runs a command that needs a registry. Skips the test if it fails."""
    done = harness.run(line, cwd=directory, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise unittest.SkipTest(f"{' '.join(line)} failed:\n{(done.stdout + done.stderr)[-2000:]}")


def cached(name, fill):
    """Returns a directory of the cache. If it is missing, `fill` creates its content first."""
    CACHE.mkdir(parents=True, exist_ok=True)
    path, draft = CACHE / name, CACHE / f"{name}.draft"
    with open(CACHE / f"{name}.lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not path.exists():
            shutil.rmtree(draft, ignore_errors=True)
            draft.mkdir()
            fill(draft)
            draft.rename(path)
    return path


class Broker:
    """The process of a broker. Its files are in `directory`, with the certificate `authority.pem`."""

    def __init__(self, directory):
        self.directory = directory
        self.base = harness.reserve_ports()
        self.port, self.tls_port = self.base + 15, self.base + 16
        self.process = None
        self.certificates = pki.Pki(directory)
        self.certificates.issue("authority", extensions=pki.AUTHORITY)
        self.certificates.issue("stranger", extensions=pki.AUTHORITY)
        self.certificates.issue("broker", "authority", extensions=pki.HOST)

    @staticmethod
    def listens(port):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    def write_settings(self, name, template):
        (self.directory / name).write_text(template.format(
            port=self.port, tls_port=self.tls_port, controller=self.base + 17, directory=self.directory,
            user=USER, password=PASSWORD))

    def spawn(self, line, environment=None):
        with open(self.directory / "log", "a", encoding="utf-8") as log:
            return harness.Process(dying_with_parent(line), env=environment, cwd=self.directory, stdout=log,
                                   stderr=log, stdin=subprocess.DEVNULL, start_new_session=True)

    def wait_until(self, is_ready):
        def check():
            assert self.process.poll() is None, (self.directory / "log").read_text()[-3000:]
            return is_ready()
        eventually(check, what="the start of the broker")

    def kill(self):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()

    def end(self):
        if self.process is not None and self.process.poll() is None:
            self.kill()


class Kafka(Broker):
    """One node in KRaft mode."""

    def __init__(self, directory):
        super().__init__(directory)
        self.address = f"127.0.0.1:{self.port}"
        self.java = ["java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData",
                     "-Djava.net.preferIPv4Stack=true", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                     "-cp", f"{self.install()}/lib/*"]
        (directory / "keystore.pem").write_text(
            self.certificates.key("broker").read_text() + self.certificates.cert("broker").read_text())
        self.write_settings("server.properties", KAFKA_SETTINGS)
        users = [f'--add-scram={mechanism}=[name={USER},password="{PASSWORD}"]' for mechanism in SCRAM]
        harness.run([*self.java, "kafka.tools.StorageTool", "format", "-t", "cXVvcmRlci1yZWxheS10ZQ", "-c",
                     directory / "server.properties", *users], check=True, stdout=subprocess.DEVNULL)

    @staticmethod
    def install():
        def fill(directory):
            (directory / "pom.xml").write_text(POM)
            download(["mvn", "--batch-mode", "--quiet", "-DoutputDirectory=lib",
                      "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies"], directory)
        return cached(f"kafka-{KAFKA_VERSION}", fill)

    def settings(self, **more):
        return {"bootstrap.servers": self.address, "log_level": 0, "allow.auto.create.topics": False, **more}

    def start(self):
        self.process = self.spawn([*self.java, "kafka.Kafka", "server.properties"])
        self.wait_until(lambda: self.listens(self.port) and self.listens(self.tls_port))

    def topics(self):
        return confluent_kafka.admin.AdminClient(self.settings()).list_topics(timeout=HANG).topics

    def create(self, name, partitions=3, **settings):
        admin = confluent_kafka.admin.AdminClient(self.settings())
        topic = confluent_kafka.admin.NewTopic(name, partitions, 1, config=settings)
        admin.create_topics([topic], operation_timeout=60)[name].result()
        eventually(lambda: name in self.topics(), what=f"the topic {name}")

    def exists(self, name):
        return name in self.topics()

    def to(self, name):
        return f"kafka://{self.address}/{name}"

    source = to

    def send(self, name, messages):
        errors = []
        producer = confluent_kafka.Producer(self.settings(**{"enable.idempotence": True}))
        for message in messages:
            producer.produce(name, message.body, message.key, headers=message.headers,
                             on_delivery=lambda error, _: errors.append(error))
        producer.flush(HANG)
        assert errors == [None] * len(messages), errors

    def consumer(self, name, group):
        """Returns a consumer that has joined no group, and the partitions of a topic."""
        consumer = confluent_kafka.Consumer(self.settings(**{
            "group.id": group, "enable.auto.commit": False, "enable.partition.eof": True,
            "fetch.wait.max.ms": 10}))
        return consumer, [confluent_kafka.TopicPartition(name, number, confluent_kafka.OFFSET_BEGINNING)
                          for number in self.topics()[name].partitions]

    def read(self, name):
        """Returns all messages that a topic has received."""
        consumer, partitions = self.consumer(name, "test")
        consumer.assign(partitions)
        messages, ended = [], set()
        while len(ended) < len(partitions):
            one = consumer.poll(HANG)
            if one.error() is None:
                headers = {key: value.decode() for key, value in one.headers() or ()}
                messages.append(Message(one.value(), one.key(), headers, headers.get("ce_id")))
            elif one.error().code() == confluent_kafka.KafkaError._PARTITION_EOF:
                ended.add(one.partition())
        consumer.close()
        return messages

    def unread(self, name, group):
        """Returns the number of messages that a group has not acknowledged."""
        consumer, partitions = self.consumer(name, group)
        count = sum(consumer.get_watermark_offsets(one, HANG)[1] - max(one.offset, 0)
                    for one in consumer.committed(partitions, HANG))
        consumer.close()
        return count


class RabbitMQ(Broker):
    """One node. create() makes an exchange and a queue of the same name, which receives all its messages."""

    def __init__(self, directory):
        super().__init__(directory)
        self.received = {}
        root = self.install()
        erlang = root / "usr/lib/erlang"
        (self.programs,) = erlang.glob("erts-*/bin")
        (plugins,) = root.glob("usr/lib/rabbitmq/lib/*/plugins")
        self.write_settings("rabbitmq.conf", RABBITMQ_SETTINGS)
        self.environment = {
            "PATH": f"{self.programs}:/usr/bin:/bin", "HOME": directory, "LANG": "C.UTF-8",
            "ROOTDIR": erlang, "BINDIR": self.programs, "EMU": "beam", "PROGNAME": "erl", "ERL_LIBS": plugins,
            "ERL_EPMD_ADDRESS": "127.0.0.1", "ERL_EPMD_PORT": str(self.base + 18),
            "ERL_CRASH_DUMP_SECONDS": "0", "RABBITMQ_NODENAME": "test@localhost",
            "RABBITMQ_DIST_PORT": str(self.base + 19), "RABBITMQ_PLUGINS_DIR": plugins,
            "RABBITMQ_HOME": plugins.parent, "RABBITMQ_CONFIG_FILE": directory / "rabbitmq.conf",
            "RABBITMQ_CONF_ENV_FILE": directory / "none", "RABBITMQ_MNESIA_BASE": directory / "data",
            "RABBITMQ_ENABLED_PLUGINS_FILE": directory / "plugins", "RABBITMQ_LOG_BASE": directory,
            "RABBITMQ_LOGS": "-"}
        self.epmd = self.spawn([self.programs / "epmd"], self.environment)

    @staticmethod
    def install():
        def fill(directory):
            needed = harness.run(
                ["apt-cache", "depends", "--recurse", "--important", "rabbitmq-server"],
                capture_output=True, text=True, check=False).stdout
            # The other packages are alternatives, or are only needed by the service.
            erlang = set(re.findall(r"^erlang-[\w-]+$", needed, re.M)) - {"erlang-base-hipe"}
            download(["apt-get", "download", "rabbitmq-server", *sorted(erlang)], directory)
            for package in directory.glob("*.deb"):
                harness.run(["dpkg-deb", "--extract", package, directory], check=True)
                package.unlink()
        return cached(f"rabbitmq-{pathlib.Path('/etc/debian_version').read_text().split('.')[0]}", fill)

    def start(self):
        eventually(lambda: self.listens(self.base + 18), what="the start of epmd")
        self.process = self.spawn(
            [self.programs / "erlexec", "+S", "1:1", "+SDcpu", "1:1", "+sbwt", "none", "+sbwtdcpu", "none",
             "+sbwtdio", "none", "-noinput", "-start_epmd", "false", "-boot", "start_sasl", "-kernel",
             "inet_dist_use_interface", "{127,0,0,1}", "-s", "rabbit", "boot"], self.environment)
        self.wait_until(lambda: self.listens(self.port) and self.listens(self.tls_port))

    def end(self):
        super().end()
        self.epmd.kill()
        self.epmd.wait()

    def evaluate(self, expression):
        """Runs an Erlang expression in the broker, like `rabbitmqctl eval`."""
        done = harness.run([self.programs / "erl_call", "-address", f"127.0.0.1:{self.base + 19}", "-R",
                            "-c", (self.directory / ".erlang.cookie").read_text(), "-e"],
                           input=expression + ".\n", env=self.environment, text=True, capture_output=True,
                           check=False, timeout=HANG)
        assert done.stdout.startswith("{ok,"), done

    def limit_messages(self, size):
        """Applies to new channels. RabbitMQ 3 and 4 keep the setting in different places."""
        self.evaluate(f"application:set_env(rabbit, max_message_size, {size}), "
                      f"persistent_term:put(max_message_size, {size})")

    def set_memory_alarm(self, is_on):
        self.evaluate(f"vm_memory_monitor:set_vm_memory_high_watermark({0.0 if is_on else 0.4})")

    @contextlib.contextmanager
    def channel(self):
        login = pika.PlainCredentials(USER, PASSWORD)
        with pika.BlockingConnection(pika.ConnectionParameters(
                "127.0.0.1", self.port, credentials=login, heartbeat=0, socket_timeout=HANG,
                stack_timeout=HANG)) as connection:
            yield connection.channel()

    def create(self, name, **arguments):
        with self.channel() as channel:
            # A new exchange would drop messages until it has a binding; an alternate exchange does not.
            channel.queue_declare(name, durable=True, arguments=arguments)
            channel.exchange_declare(f"{name}.all", "fanout", durable=True)
            channel.queue_bind(name, f"{name}.all")
            channel.exchange_declare(name, "topic", durable=True,
                                     arguments={"alternate-exchange": f"{name}.all"})

    def exists(self, name):
        for check in "queue_declare", "exchange_declare":
            with self.channel() as channel, contextlib.suppress(pika.exceptions.ChannelClosedByBroker):
                return getattr(channel, check)(name, passive=True) is not None
        return False

    def to(self, name):
        return f"amqp://{USER}:{PASSWORD.replace(' ', '%20')}@127.0.0.1:{self.port}/%2F?exchange={name}"

    def source(self, name):
        return self.to(name).replace("?exchange=", "?queue=")

    def send(self, name, messages):
        with self.channel() as channel:
            channel.tx_select()
            for message in messages:
                channel.basic_publish("", name, message.body, pika.BasicProperties(
                    delivery_mode=2, message_id=message.id, headers=message.headers))
            channel.tx_commit()

    def read(self, name):
        """Empties a queue. Returns all messages that it has received."""
        messages = self.received.setdefault(name, [])
        with self.channel() as channel:
            count = channel.queue_declare(name, passive=True).method.message_count
            for _, (method, properties, body) in zip(range(count), channel.consume(name)):
                assert properties.delivery_mode == 2, "the message is not persistent"
                messages.append(Message(body, method.routing_key.encode(), properties.headers or {},
                                        properties.message_id))
                channel.basic_ack(method.delivery_tag)
            channel.close()
        return list(messages)

    def unread(self, name, _group):
        """Does not count the messages that a running relay holds."""
        with self.channel() as channel:
            return channel.queue_declare(name, passive=True).method.message_count
