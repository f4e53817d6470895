"""
Goal: the commands of docs/operate/kubernetes.md back up a cluster, restore it from the backup's volume or
from the encrypted bucket, and recover it. Clients are served only after `cluster open`.
Method: pods are processes, as in kubernetes_test.py. A shell runs the page's commands with a `kubectl` that
executes programs in the directory and environment of a pod. The test takes the part of the controllers.
"""

import json
import os
import re
import shlex
import shutil
import textwrap

import pytest
import yaml

import harness
from harness import ROOT, eventually
from release.kubernetes_test import BACKUP, DRILL, GATEWAYS, NODES, OBJECTS, Pods, container_of

pytestmark = pytest.mark.step("kubernetes")

PAGE = (ROOT / "docs/operate/kubernetes.md").read_text()
MEMBERS = ("quorder-0", "quorder-1", "quorder-2")
WORKLOADS = {**dict.fromkeys(MEMBERS, NODES), "quorder-backup-0": BACKUP, "quorder-gate": GATEWAYS}
KUBECTL = r"""#!/bin/bash
set -eu
case $* in
"get pods -l app=quorder -o name") printf 'pod/quorder-%s\n' 0 1 2 ;;
"create secret generic quorder --from-literal=secret="*) echo -n "${5##*=}" >secret/secret ;;
"create secret generic quorder-rclone --from-file=rclone.conf") install -m 440 rclone.conf backup-secrets ;;
"create secret generic quorder-backup-token --from-file=token=/dev/stdin")
    install -m 440 /dev/stdin backup-secrets/token ;;
"delete secret quorder-backup-token --ignore-not-found") rm -f backup-secrets/token ;;
"exec "*)
    if [[ $2 == -i ]]; then shift; else exec </dev/null; fi
    pod=$PWD/${2#pod/}
    shift 3
    set -- "${@//\/run\/quorder/$PWD/secret}"
    mapfile -t environment <"$pod.env"
    exec env -i -C "$pod" "${environment[@]}" "${@//\/var\/lib\/quorder/$pod}" ;;
*) echo "unknown command: kubectl $*" >&2 && exit 2 ;;
esac
"""


def commands(heading):
    """Returns the shell commands in the code blocks of a section."""
    section = re.search(rf"^#+ {heading}\n(.*?)^#", PAGE, re.M | re.S)[1]
    script = "".join(map(textwrap.dedent, re.findall(r"```\n(.*?) *```", section, re.S)))
    return re.split(r"(?<!&&)\n(?=kubectl )", script.strip())


class Disaster(Pods):
    def setUp(self):
        super().setUp()
        self.cluster_id, self.running, self.asleep = "orders", {}, []
        (self.directory / "backup-secrets").mkdir()
        (self.directory / "bin/kubectl").write_text(KUBECTL)
        (self.directory / "bin/kubectl").chmod(0o755)
        self.shell('rclone --config rclone.conf config create vault crypt remote="$PWD/bucket" password=test')
        self.apply(NODES, GATEWAYS)
        self.wait_for_pods(NODES)
        self.ctl(f"machine put {ROOT / 'cluster/definitions/payment.yaml'}")
        self.ctl("access put ann --may admin")
        self.tokens = {name: self.ctl(f"access put {name} --may read").strip() for name in ("shop", "leaked")}
        self.create_order("p-1")
        self.follow("Back up")
        self.follow("Start the backup")
        self.wait_for_backup("quorder-backup-0/backup-orders")

    def environment(self, pod, workload=NODES):
        values = super().environment(pod, workload)
        self.assertEqual(values["QUORDER_CLUSTER"], "orders")
        return {**values, "QUORDER_CLUSTER": self.cluster_id, "HOME": str(self.directory / pod)}

    def shell(self, command, check=True):
        done = harness.run(["bash", "-o", "pipefail", "-c", command], cwd=self.directory, text=True,
                           env={"PATH": self.path, "HOME": str(self.directory)}, capture_output=True)
        self.assertFalse(check and done.returncode, f"{command}\n{done.stdout}{done.stderr}")
        return done.stdout

    def start_missing(self, workload):
        for pod in (pod for pod, owner in WORKLOADS.items() if owner is workload):
            if workload not in self.asleep and (pod not in self.running or self.running[pod].poll()):
                self.running[pod] = self.start_pod(pod, workload)
                variables = self.environment(pod, workload).items()
                (self.directory / f"{pod}.env").write_text("\n".join(map("=".join, variables)))

    def stop(self, *workloads):
        for pod in [pod for pod in self.running if WORKLOADS[pod] in workloads]:
            self.running[pod].kill()
            self.running.pop(pod).wait()

    def apply(self, *workloads):
        for workload in workloads:
            if workload in self.asleep:
                self.asleep.remove(workload)
                if workload is NODES:  # With OnDelete, these pods keep sleeping until they are deleted.
                    continue
            self.start_missing(workload)

    def wait_for_pods(self, workload):
        def are_ready():
            self.start_missing(workload)  # Like the kubelet, which restarts a pod that could not join yet.
            return all(self.probe(process, kind, workload) == 200 for pod, process in self.running.items()
                       for kind in ("startupProbe", "readinessProbe")
                       if WORKLOADS[pod] is workload and kind in container_of(workload))

        eventually(are_ready, what=f"the pods of {workload['metadata']['name']}")

    def put_to_sleep(self, workload, patch):
        container = container_of(yaml.safe_load(patch))
        self.assertEqual(container["name"], container_of(workload)["name"])
        self.assertEqual(container["args"], ["sleep", "infinity"])
        self.asleep.append(workload)
        if workload is BACKUP:
            self.stop(BACKUP)

    def run_command(self, command):
        match shlex.split(command)[1:]:
            case ["apply", "-f", "cluster/kubernetes.yaml"]:
                self.apply(NODES, GATEWAYS)
            case ["apply", "-f", "cluster/kubernetes.yaml", "-l", "app=quorder"]:
                self.apply(NODES)
            case ["apply", "-f", "cluster/kubernetes-backup.yaml"]:
                self.apply(BACKUP)
            case ["patch", "statefulset", name, "-p", patch]:
                self.put_to_sleep(OBJECTS["StatefulSet", name], patch)
            case ["scale", "deployment", "quorder-gate", "--replicas=0"]:
                self.stop(GATEWAYS)
            case ["delete", "configmap", name, "--ignore-not-found"]:
                self.config_maps.pop(name, None)
            case ["delete", "pod", "-l", "app=quorder"]:
                self.stop(NODES)
                self.start_missing(NODES)
            case ["rollout", "status", name] | ["wait", _, name, _]:
                self.wait_for_pods({"statefulset/quorder": NODES, "statefulset/quorder-backup": BACKUP,
                                    "deployment/quorder-gate": GATEWAYS}[name])
            case _:
                self.shell(command)

    def follow(self, heading, omit=None, source="backup-orders"):
        for command in commands(heading):
            if omit is None or omit not in command:
                self.run_command(command.replace("--from backup-orders", f"--from {source}"))

    def rows(self, arguments):
        return [json.loads(line) for line in self.ctl(f"{arguments} -o jsonl").splitlines()]

    def create_order(self, name):
        return self.rows(f"order create {name} payment -a amount_cents:=100 -a currency=EUR "
                         "-a customer_id=c-1")[0]

    def wait_for_backup(self, directory, fetch="true"):
        """Waits until the backup in a directory has the cluster's latest entry."""
        (status,) = self.rows("cluster status")
        index = max(member.get("committed_index") or 0 for member in status["members"])

        def is_current():
            report = self.shell(f"{fetch} && quorderctl backup verify {directory}", check=False)
            last = re.search(r"ends with entry (\d+)", report)
            return last and int(last[1]) >= index and "is intact" in report

        self.wait_for(self.running["quorder-backup-0"], is_current)

    def read_as(self, principal):
        """Returns the id of the order that was read, or the code of the error."""
        try:
            with harness.Connection(f"127.0.0.1:{self.port('quorder-2', 7401)}", harness.HANG) as connection:
                connection.call("hello", token=self.tokens[principal])
                return connection.call("order.get", id="p-1")["id"]
        except harness.Refused as refused:
            return refused.code

    def lose_volumes(self, *names):
        for name in names:
            shutil.rmtree(self.directory / name)
            (self.directory / name).mkdir()

    def start_and_open(self, orders):
        self.follow("Start the nodes")
        eventually(lambda: [one["role"] for one in self.rows("member list")] == ["voter"] * 3, what="voters")
        self.assertEqual(self.read_as("shop"), "unavailable")
        self.follow("Open the cluster")
        self.follow("Start the backup")
        eventually(lambda: self.read_as("shop") == "p-1", what="a client's read")
        self.assertCountEqual([one["id"] for one in self.rows("order list payment --all")], orders)
        self.assertFalse(self.rows("cluster status")[0].get("timeouts_paused"))
        self.create_order("p-new")
        self.wait_for_backup(f"quorder-backup-0/backup-{self.cluster_id}")

    def test_the_drill_restores_the_bucket(self):
        # Without `read`, the backup can miss a revert.
        self.tokens["backup"] = (self.directory / "backup-secrets/token").read_text().strip()
        self.assertEqual(self.read_as("backup"), "p-1")
        job = self.start_pod("drill", DRILL)
        self.assertEqual(job.wait(harness.HANG), 0, self.log(job))
        self.assertIn("The drill has passed", self.log(job))

    def test_a_point_in_time_is_restored_from_the_volume(self):
        seq = self.create_order("p-2")["seq"]
        self.create_order("p-mistake")
        self.ctl("access remove leaked")
        self.wait_for_backup("quorder-backup-0/backup-orders")
        self.follow("Stop the nodes")
        self.follow("Check the backup", omit="download")
        self.follow("Restore a backup", source=f"backup-orders --until {seq}")
        self.start_and_open(["p-1", "p-2"])
        self.assertEqual(self.read_as("leaked"), "unauthorized")

        before = set(self.directory.glob("quorder-?/node*"))
        self.shell(commands("Restore a backup")[-1], check=False)
        self.assertEqual(set(self.directory.glob("quorder-?/node*")), before, "a repeated send moves data")

    def test_a_lost_kubernetes_cluster_is_restored_from_the_bucket(self):
        self.create_order("p-2")
        self.wait_for_backup("copy", fetch="rclone --config rclone.conf copy vault:quorder copy")
        self.assertEqual(list((self.directory / "bucket").rglob("*.tar")), [], "names are not encrypted")
        self.stop(NODES, GATEWAYS, BACKUP)
        self.lose_volumes(*WORKLOADS, "backup-secrets")
        self.config_maps.clear()

        self.follow("Prepare a new Kubernetes cluster")
        for pod in MEMBERS:
            self.assertNotEqual(self.running[pod].wait(harness.HANG), 0)
            self.assertEqual(os.listdir(self.directory / pod), [], "an empty cluster was created")
        self.follow("Stop the nodes")
        self.follow("Check the backup", omit="backup-orders")
        self.follow("Restore a backup", source="download")
        self.start_and_open(["p-1", "p-2"])

    def test_a_survivor_is_recovered(self):
        self.ctl("--node quorder-0.quorder:7401 order get p-1")  # A recovery keeps only this member's log.
        self.follow("Stop the nodes")
        self.lose_volumes("quorder-1", "quorder-2")
        self.follow("Check the backup", omit="download")
        self.follow("Recover without a majority")
        self.cluster_id = "orders-2"
        self.start_and_open(["p-1"])
