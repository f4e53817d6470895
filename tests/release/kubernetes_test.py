"""
Goal: cluster/kubernetes.yaml creates a working cluster under the Pod Security profile `restricted`, and
a pod that has lost its volume returns only as a new member.
Method: `Pods` runs the commands of the pod templates as processes, with loopback addresses for their DNS
names and directories for their volumes. `ApiServer` sends the files to a real kube-apiserver. No kubelet
runs: tests/release/kubernetes has one. If kube-apiserver and etcd are not in PATH, micromamba installs
them into the user's cache.
"""

import copy
import http.client
import json
import os
import pathlib
import re
import secrets
import shlex
import shutil
import ssl
import tempfile
import unittest

import pytest
import yaml

import harness
from harness import ROOT

pytestmark = pytest.mark.step("kubernetes")

DOCUMENTS = [one for name in ("kubernetes.yaml", "kubernetes-backup.yaml")
             for one in yaml.safe_load_all((ROOT / "cluster" / name).read_text())]
OBJECTS = {(one["kind"], one["metadata"]["name"]): one for one in DOCUMENTS}
NODES, GATEWAYS = OBJECTS["StatefulSet", "quorder"], OBJECTS["Deployment", "quorder-gate"]
BACKUP = OBJECTS["StatefulSet", "quorder-backup"]
DRILL = OBJECTS["CronJob", "quorder-backup-drill"]["spec"]["jobTemplate"]
KUBERNETES_VERSION = "1.34"


def container_of(workload):
    (container,) = workload["spec"]["template"]["spec"]["containers"]
    return container


def mounts_of(workload):
    return {one["name"]: one["mountPath"] for one in container_of(workload)["volumeMounts"]}


def expand(text, variables):
    return re.sub(r"\$\((\w+)\)", lambda name: variables[name[1]], text)


def status_of(connection, path):
    """Returns the HTTP status of a GET, or None if the server does not answer."""
    try:
        connection.request("GET", path)
        return connection.getresponse().status
    except OSError:
        return None
    finally:
        connection.close()


class Processes(unittest.TestCase):
    """Provides a directory, ports, and processes that end with the test."""

    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.base = harness.reserve_ports()

    def start(self, name, line, environment=None, directory=None):
        with open(self.directory / f"{name}.log", "wb") as log:
            process = harness.Process(line, env=environment, cwd=directory, stdout=log, stderr=log)
        process.name = name
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def log(self, process):
        return (self.directory / f"{process.name}.log").read_text()

    def wait_for(self, process, check):
        def passes():
            self.assertIsNone(process.poll(), self.log(process)[-4000:])
            return check()

        harness.eventually(passes, what=process.name)


class Manifest(unittest.TestCase):
    def test_the_parts_match(self):
        version = re.search(r"project\(quorder VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[1]
        self.assertIn(f"--tag quorder:{version} ", (ROOT / "cluster/Containerfile").read_text())
        self.assertIn(f"Kubernetes {KUBERNETES_VERSION} ", (ROOT / "docs/operate/kubernetes.md").read_text())
        self.assertIn(f"_version={KUBERNETES_VERSION}\n", (ROOT / "tests/release/kubernetes").read_text())
        for workload in NODES, GATEWAYS:
            service, container = OBJECTS["Service", workload["metadata"]["name"]], container_of(workload)
            self.assertEqual(service["spec"]["selector"], workload["spec"]["template"]["metadata"]["labels"])
            self.assertEqual(service["spec"]["ports"][0]["port"], container["ports"][0]["containerPort"])
            self.assertEqual(container["image"], f"quorder:{version}")
            self.assertEqual(container["livenessProbe"]["httpGet"]["path"], "/livez")
            budget = OBJECTS["PodDisruptionBudget", workload["metadata"]["name"]]["spec"]
            self.assertEqual(budget["selector"], workload["spec"]["selector"])
            self.assertEqual(budget["maxUnavailable"], 1)
            resources = container["resources"]
            self.assertEqual(resources["limits"], {"memory": resources["requests"]["memory"]})

    def test_the_backup_has_the_image_of_the_nodes_but_not_their_label(self):
        self.assertEqual(container_of(BACKUP)["image"], container_of(NODES)["image"])
        self.assertNotEqual(BACKUP["spec"]["selector"], NODES["spec"]["selector"])
        self.assertEqual(container_of(BACKUP)["workingDir"], mounts_of(BACKUP)["data"])

    def test_the_drill_has_the_settings_of_the_backup(self):
        drill, backup = container_of(DRILL), container_of(BACKUP)
        self.assertEqual((drill["image"], mounts_of(DRILL)), (backup["image"], mounts_of(BACKUP)))
        self.assertEqual([one for one in drill["env"] if one not in backup["env"]], [])

    def test_each_pod_can_write_temporary_files(self):
        for workload in NODES, GATEWAYS, BACKUP, DRILL:
            self.assertEqual(mounts_of(workload)["tmp"], "/tmp")
            self.assertIn({"name": "tmp", "emptyDir": {}}, workload["spec"]["template"]["spec"]["volumes"])

    def test_the_budget_counts_only_nodes_that_serve(self):
        self.assertEqual(container_of(NODES)["readinessProbe"]["httpGet"]["path"], "/readyz")

    def test_applying_the_file_keeps_the_update_strategy(self):
        self.assertNotIn("updateStrategy", NODES["spec"])

    def test_the_first_members_can_find_each_other(self):
        self.assertTrue(OBJECTS["Service", NODES["spec"]["serviceName"]]["spec"]["publishNotReadyAddresses"])
        self.assertEqual(NODES["spec"]["podManagementPolicy"], "Parallel")
        startup = container_of(NODES)["startupProbe"]
        self.assertGreaterEqual(startup["periodSeconds"] * startup["failureThreshold"], 3600)

    def test_a_gateway_outlasts_its_routes_and_finishes_its_requests(self):
        args = container_of(GATEWAYS)["args"]
        delay = int(args[args.index("--stop-delay") + 1])
        self.assertGreater(delay, 0)
        self.assertGreater(GATEWAYS["spec"]["template"]["spec"]["terminationGracePeriodSeconds"], delay + 21)

    def test_the_node_accepts_the_mode_of_its_secret(self):
        pod = NODES["spec"]["template"]["spec"]
        self.assertEqual(pod["volumes"][0]["secret"]["defaultMode"], 0o440)
        self.assertIn("fsGroup", pod["securityContext"])


class Pods(Processes):
    def setUp(self):
        super().setUp()
        self.config_maps = {"quorder-birth": {"birth": "yes"}}
        (self.directory / "secret").mkdir()
        self.set_secret("secret", secrets.token_hex(32))
        programs = self.directory / "bin"
        programs.mkdir()
        for path in "src/server/quorderd", "tools/ctl/quorderctl", "tools/gate/quorder-gate":
            (programs / pathlib.Path(path).name).symlink_to(harness.BUILD / path)
        (programs / "hostname").write_text('#!/bin/sh\necho "$HOSTNAME"\n')
        (programs / "hostname").chmod(0o755)
        self.path = f"{programs}:{ROOT / 'cluster'}:{os.defpath}"

    def set_secret(self, key, value):
        (self.directory / "secret" / key).write_text(value)
        (self.directory / "secret" / key).chmod(0o600)

    def port(self, pod, port):
        return self.base + (int(pod[-1]) if port == 7401 else 10 + port - 7480)

    def translate(self, pod, text):
        """Replaces the addresses and the paths of the secrets, as they are seen inside a pod."""
        text = text.replace(".shop.svc.cluster.local:", ":")
        text = re.sub(r"(quorder-\d)\.quorder:7401", lambda at: f"127.0.0.1:{self.port(at[1], 7401)}", text)
        text = re.sub(r"0\.0\.0\.0:(\d+)", lambda at: f"127.0.0.1:{self.port(pod, int(at[1]))}", text)
        text = text.replace(mounts_of(BACKUP)["secrets"], str(self.directory / "backup-secrets"))
        return text.replace(mounts_of(NODES)["secret"], str(self.directory / "secret"))

    def environment(self, pod, workload=NODES):
        values = {}
        for variable in container_of(workload)["env"]:
            source = variable.get("valueFrom", {})
            if "fieldRef" in source:
                value = {"metadata.name": pod, "metadata.namespace": "shop"}[source["fieldRef"]["fieldPath"]]
            elif "configMapKeyRef" in source:
                key = source["configMapKeyRef"]
                value = self.config_maps.get(key["name"], {}).get(key["key"], "")
            else:
                value = expand(variable["value"], values)
            values[variable["name"]] = value
        if workload is NODES:
            self.assertEqual(values["QUORDER_ADDRESS"], f"{pod}.quorder.shop.svc.cluster.local:7401")
            self.assertIn(f"={values['QUORDER_ADDRESS']}", values["QUORDER_MEMBERS"])
        return {"PATH": self.path, "HOSTNAME": pod, "QUORDER_DATA": str(self.directory / pod / "node"),
                **{name: self.translate(pod, value) for name, value in values.items()}}

    def start_pod(self, pod, workload=NODES):
        (self.directory / pod).mkdir(exist_ok=True)
        container = container_of(workload)
        line = container.get("command", ["container-node"]) + container["args"]
        environment = self.environment(pod, workload)
        return self.start(pod, [self.translate(pod, expand(word, environment)) for word in line], environment,
                          self.directory / pod)

    def probe(self, process, kind, workload):
        container = container_of(workload)
        probe = container[kind]["httpGet"]
        (port,) = (one["containerPort"] for one in container["ports"] if one["name"] == probe["port"])
        connection = http.client.HTTPConnection("127.0.0.1", self.port(process.name, port), timeout=15)
        return status_of(connection, probe["path"])

    def wait_until_ready(self, process, workload=NODES):
        self.wait_for(process, lambda: self.probe(process, "startupProbe", workload) == 200)
        self.wait_for(process, lambda: self.probe(process, "readinessProbe", workload) == 200)

    def execute(self, pod, command):
        """Runs quorderctl like `kubectl exec`, and returns the finished process."""
        return harness.run([*shlex.split(self.translate(pod, command)), "--timeout", "120s"],
                           env=self.environment(pod), capture_output=True, text=True, check=False)

    def ctl(self, arguments):
        done = self.execute("quorder-0", f"quorderctl --secret-file /run/quorder/secret {arguments}")
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout


class LostVolume(Pods):
    def follow_runbook(self, pods):
        page = (ROOT / "docs/operate/runbooks/replace-a-lost-volume.md").read_text()
        for command in re.findall(r"^   kubectl (.*)", page, re.M):
            match command.split():
                case ["exec", pod, "--", *line]:
                    harness.eventually(lambda: self.execute(pod, " ".join(line)).returncode == 0,
                                       what=command)
                    if "remove" in line:  # The kubelet keeps restarting the rejected pod, which now joins.
                        pods["quorder-1"] = self.start_pod("quorder-1")
                        self.wait_until_ready(pods["quorder-1"])
                case ["delete", "configmap", name, _]:
                    del self.config_maps[name]
                case ["delete", "pvc", claim, _]:
                    shutil.rmtree(self.directory / claim.removeprefix("data-"))
                case ["delete", "pod", pod]:
                    self.check_rejected(pod)
                case ["wait", "--for=condition=Ready", pod, _]:
                    self.wait_until_ready(pods[pod.removeprefix("pod/")])
                case _:
                    self.fail(f"unknown command: {command}")

    def check_rejected(self, pod):
        process = self.start_pod(pod)
        self.assertEqual(process.wait(harness.HANG), 11)
        self.assertIn("is the address of member 2", self.log(process))
        self.assertEqual(list((self.directory / pod).iterdir()), [])

    def test_a_lost_volume_is_replaced_by_a_new_member(self):
        gateway = self.start_pod("quorder-gate", GATEWAYS)
        self.wait_for(gateway, lambda: self.probe(gateway, "startupProbe", GATEWAYS) == 503)
        pods = {f"quorder-{n}": self.start_pod(f"quorder-{n}") for n in range(NODES["spec"]["replicas"])}
        for process in pods.values():
            self.wait_until_ready(process)
        self.ctl(f"machine put {ROOT / 'cluster/definitions/payment.yaml'}")
        self.ctl("order create p-1 payment -a amount_cents:=100 -a currency=EUR -a customer_id=c-1")
        self.assertIn("unauthorized", self.execute("quorder-0", "quorderctl order get p-1").stderr)
        self.wait_until_ready(gateway, GATEWAYS)

        pods["quorder-1"].kill()
        pods["quorder-1"].wait()
        shutil.rmtree(self.directory / "quorder-1")
        self.check_rejected("quorder-1")  # The config map was left in place.
        self.follow_runbook(pods)
        members = [json.loads(line) for line in self.ctl("member list -o jsonl").splitlines()]
        self.assertEqual({one["id"]: one["role"] for one in members}, {1: "voter", 3: "voter", 4: "voter"})

        # The new member restarts with a new secret, and is the only one that can complete a majority.
        for name in "quorder-1", "quorder-2":
            pods[name].kill()
            pods[name].wait()
        self.assertEqual(self.probe(gateway, "readinessProbe", GATEWAYS), 200)  # It stays in its service.
        self.set_secret("secret.old", (self.directory / "secret/secret").read_text())
        self.set_secret("secret", secrets.token_hex(32))
        self.wait_until_ready(self.start_pod("quorder-1"))
        self.assertIn("p-1", self.ctl("--secret-file /run/quorder/secret.old order get p-1"))


def find_servers():
    """Returns a search path that has kube-apiserver and etcd, or None."""
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache")
    prefix = cache / "quorder" / f"kubernetes-{KUBERNETES_VERSION}"
    path = f"{prefix / 'bin'}:{os.environ['PATH']}"

    def is_complete():
        return all(shutil.which(program, path=path) for program in ("kube-apiserver", "etcd"))

    if not is_complete() and shutil.which("micromamba"):
        harness.run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix, "--channel",
                     "conda-forge", f"kubernetes-server={KUBERNETES_VERSION}", "etcd"], check=False)
    return path if is_complete() else None


class ApiServer(Processes):
    def setUp(self):
        path = find_servers()
        if path is None:
            self.skipTest("install kube-apiserver and etcd, or micromamba")
        super().setUp()
        self.token = secrets.token_hex(16)
        tokens, key = self.directory / "tokens.csv", self.directory / "accounts.key"
        tokens.write_text(f"{self.token},test,1,system:masters\n")
        harness.run(["openssl", "genrsa", "-out", key, "2048"], capture_output=True, check=True)
        clients, peers = (f"http://127.0.0.1:{self.base + n}" for n in (1, 2))
        self.start("etcd", [
            "etcd", f"--data-dir={self.directory / 'etcd'}", f"--listen-client-urls={clients}",
            f"--advertise-client-urls={clients}", f"--listen-peer-urls={peers}",
            f"--initial-advertise-peer-urls={peers}", f"--initial-cluster=default={peers}"], {"PATH": path})
        server = self.start("kube-apiserver", [
            "kube-apiserver", f"--etcd-servers={clients}", "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1", f"--secure-port={self.base}", "--endpoint-reconciler-type=none",
            f"--cert-dir={self.directory}", f"--token-auth-file={tokens}", "--authorization-mode=RBAC",
            "--service-cluster-ip-range=10.96.0.0/24", "--service-account-issuer=test",
            f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}"], {"PATH": path})
        self.wait_for(server, self.is_ready)

    def connect(self):
        context = ssl.create_default_context(cafile=self.directory / "apiserver.crt")
        return http.client.HTTPSConnection("127.0.0.1", self.base, context=context, timeout=60)

    def is_ready(self):
        try:
            return status_of(self.connect(), "/readyz") == 200
        except OSError:  # The server has not written its certificate yet.
            return False

    def post(self, document):
        """Creates an object. Returns the status, and the warnings or the error."""
        version, kind = document["apiVersion"], document["kind"].lower()
        scope = "" if kind == "namespace" else "/namespaces/shop"
        path = f"/{'api' if version == 'v1' else 'apis'}/{version}{scope}/{kind}s?fieldValidation=Strict"
        connection = self.connect()
        connection.request("POST", path, json.dumps(document),
                           {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"})
        response = connection.getresponse()
        answer = json.load(response)
        connection.close()
        return response.status, answer.get("message") or response.getheader("Warning")

    def create(self, document):
        self.assertEqual(self.post(document), (201, None), document["kind"])

    @staticmethod
    def pod_of(workload, name):
        """Returns the pod that the workload's controller would create."""
        pod = {"apiVersion": "v1", "kind": "Pod", **copy.deepcopy(workload["spec"]["template"])}
        pod["metadata"]["name"] = name
        for claim in workload["spec"].get("volumeClaimTemplates", []):
            volume = claim["metadata"]["name"]
            pod["spec"]["volumes"].append(
                {"name": volume, "persistentVolumeClaim": {"claimName": f"{volume}-{name}"}})
        return pod

    def test_the_file_and_its_pods_are_accepted_under_restricted(self):
        labels = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
        self.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop", "labels": labels}})
        self.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "default"}})
        for document in DOCUMENTS:
            self.create(document)
        for workload in NODES, BACKUP:
            (claim,) = workload["spec"]["volumeClaimTemplates"]
            self.create({"apiVersion": "v1", "kind": "PersistentVolumeClaim", **claim,
                         "metadata": workload["metadata"]})
        for workload in NODES, GATEWAYS, BACKUP:
            self.create(self.pod_of(workload, workload["metadata"]["name"] + "-0"))
        self.create(self.pod_of(DRILL, "drill"))

        # The server must reject mistakes, or its approval would prove nothing.
        pod = self.pod_of(NODES, "unrestricted")
        del pod["spec"]["containers"][0]["securityContext"]
        self.assertIn('violates PodSecurity "restricted', self.post(pod)[1])
        pod = self.pod_of(NODES, "misspelt")
        pod["spec"]["container"] = []
        self.assertIn('unknown field "spec.container"', self.post(pod)[1])
