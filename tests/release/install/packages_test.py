"""
Goal: all documented ways to install Quorder work: only the client library, as a part of another
CMake project, as Debian packages, and in a container.
An update, a reinstallation and a purge of the packages keep the operator's settings.
Method: build a copy of the source in a new directory, where pkg-config finds only the packages that the
client library needs. Build the container image with the packages of this build, unpack it, start a node
there as the image says, and run the C client and the relay. No container engine is needed. In the same root,
update from the real packages of earlier releases, without a terminal.
QUORDER_RELEASE can name a folder from cluster/release, whose packages and image are then used.
"""

import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import pytest

import harness
from harness import BUILD, ROOT, ports
from release import updates

pytestmark = pytest.mark.step("packages")

# The only libraries that pkg-config may find.
CLIENT_NEEDS = ("libisal", "libssl", "libcrypto", "libxxhash", "msgpack", "msgpack-c")
ADDRESS = f"127.0.0.1:{ports.reserve()}"

RELEASE = os.environ.get("QUORDER_RELEASE")
# The last release, and the last one in which SETTINGS is a conffile (see cluster/packaging/preinst).
EARLIER = {"0.9.0": updates.LAST, "0.4.0": "ec3dee1d"}
SETTINGS = "/etc/quorder/quorderd.yaml"
EARLIER_UNITS = ("quorderd", "quorder-gate", "quorder-relay@archive")
UNITS = (*EARLIER_UNITS, "quorder-backup-follow")
TIMER = "quorder-backup-drill.timer"

PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(stranger C)
{how}
add_executable(move_order "{root}/src/client/c/examples/move_order.c")
target_link_libraries(move_order PRIVATE quorder::quorder)
"""


def run(*line, **options):
    """Runs a command that must succeed. Returns its output."""
    done = harness.run([str(word) for word in line], capture_output=True, text=True, check=False,
                       **options)
    if done.returncode != 0:
        raise AssertionError(f"{line}: status {done.returncode}\n{done.stdout[-4000:]}{done.stderr[-4000:]}")
    return done.stdout


def copy_source(copy):
    """Creates a git repository with the files of this repository that users need for a build, including
    files that are not committed yet."""
    names = run("git", "-C", ROOT, "ls-files", "--cached", "--others", "--exclude-standard",
                "CMakeLists.txt",
                "LICENSE", "package.json", "include", "src", "cluster", "docs")
    for name in names.splitlines():
        (copy / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(ROOT / name, copy / name)
    run("git", "init", "--quiet", "--initial-branch=main", copy)
    run("git", "-C", copy, "add", ".")
    run("git", "-C", copy, "-c", "user.name=test", "-c", "user.email=test@localhost",
        "commit", "--quiet", "--message=copy")


def earlier_packages(commit):
    """Returns the folder with the packages of an earlier release. Builds them once."""
    build = ROOT / "build" / f"release-{commit}"  # For the last release, this is updates.LAST_BUILD.
    if not (build / "packages").exists():
        updates.make_build(commit, build)
        run("cpack", "--config", build / "CPackConfig.cmake", "-B", build / "packing")
        shutil.rmtree(build / "packing/_CPack_Packages")
        (build / "packing").rename(build / "packages")
    return build / "packages"


class Folders(unittest.TestCase):
    """Base class with a temporary directory and a copy of the source."""

    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(tempfile.mkdtemp(prefix="quorder-packages-"))
        cls.addClassCleanup(shutil.rmtree, cls.folder, ignore_errors=True)
        cls.source = cls.folder / "quorder"
        copy_source(cls.source)


class Client(Folders):
    """Builds only the client library, while pkg-config finds neither RocksDB nor libraft. The
    built programs must work with a node of this build."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        known = cls.folder / "known"
        known.mkdir()
        for name in CLIENT_NEEDS:
            if harness.run(["pkg-config", "--exists", name], check=False).returncode != 0:
                continue  # A system has only one of the two names of msgpack.
            directory = run("pkg-config", "--variable=pcfiledir", name).strip()
            (known / f"{name}.pc").symlink_to(pathlib.Path(directory) / f"{name}.pc")
        cls.environment = dict(os.environ, PKG_CONFIG_LIBDIR=str(known))
        node = harness.Process(
            [ROOT / BUILD / "src/server/quorderd", "--dev", "--listen", ADDRESS, "--data",
             cls.folder / "node"],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        cls.addClassCleanup(node.wait, 60)
        cls.addClassCleanup(node.terminate)
        run(ROOT / BUILD / "tools/ctl/quorderctl", "--endpoints", ADDRESS, "--timeout", "30s",
            "machine", "put", ROOT / "cluster/definitions/bench.yaml")

    def build(self, source, build, *options):
        run("cmake", "-S", source, "-B", build, "-G", "Ninja", *options, env=self.environment)
        run("cmake", "--build", build, "-j2", env=self.environment)

    def move_order(self, program, order):
        """Runs the example, which fails unless the order was created and has changed its state."""
        run(program, ADDRESS, "bench", order, "go")

    def test_client_library_only(self):
        build, prefix = self.folder / "alone", self.folder / "prefix"
        self.build(self.source, build, "-DQUORDER_CLIENT_ONLY=ON")
        run("cmake", "--install", build, "--prefix", prefix)
        installed = {str(path.relative_to(prefix)) for path in prefix.rglob("*")}
        self.assertLessEqual({"include/quorder.h", "lib/libquorder.so.0.1"}, installed)
        self.assertNotIn("bin", installed)
        stranger = self.folder / "found"
        stranger.mkdir()
        (stranger / "CMakeLists.txt").write_text(
            PROJECT.format(how="find_package(quorder 0.1 REQUIRED)", root=ROOT))
        self.build(stranger, stranger / "build", f"-DCMAKE_PREFIX_PATH={prefix}")
        self.move_order(stranger / "build" / "move_order", "found")

    def test_inside_another_project(self):
        ways = {
            "added": f'add_subdirectory("{self.source}" quorder)',
            "fetched": f"""include(FetchContent)
FetchContent_Declare(quorder GIT_REPOSITORY "file://{self.source}" GIT_TAG main)
FetchContent_MakeAvailable(quorder)""",
        }
        for name, how in ways.items():
            with self.subTest(name):
                stranger = self.folder / name
                stranger.mkdir()
                (stranger / "CMakeLists.txt").write_text(PROJECT.format(how=how, root=ROOT))
                self.build(stranger, stranger / "build")
                self.move_order(stranger / "build" / "move_order", name)


@unittest.skipUnless(os.geteuid() == 0, "only root can install another Debian")
class Debian(unittest.TestCase):
    """Uses the packages of this build in the container image, which is a minimal Debian 12."""

    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(tempfile.mkdtemp(prefix="quorder-debian-"))
        cls.addClassCleanup(shutil.rmtree, cls.folder, ignore_errors=True)
        files = ROOT / RELEASE if RELEASE else cls.folder / "files"
        if not RELEASE:
            run("cpack", "--config", ROOT / BUILD / "CPackConfig.cmake", "-B", files)
            run(ROOT / "cluster/image", cwd=files, env=dict(os.environ, QUORDER_BUILD=str(ROOT / BUILD)))
        cls.packages = sorted(files.glob("*.deb"))
        cls.debian = cls.folder / "bundle" / "rootfs"
        cls.unpack_image(*files.glob("quorder-*.tar"))
        shutil.copy("/etc/resolv.conf", cls.debian / "etc")  # A container engine would provide this file.
        for path in pathlib.Path("/etc/apt/apt.conf.d").glob("*proxy*"):
            shutil.copy2(path, cls.debian / "etc/apt/apt.conf.d")
        # The root is temporary, so dpkg need not sync each file.
        (cls.debian / "etc/dpkg/dpkg.cfg.d/no-sync").write_text("force-unsafe-io\n")
        for package in cls.packages:
            shutil.copy2(package, cls.debian / "tmp")

    @classmethod
    def unpack_image(cls, archive):
        """Unpacks the image like a container engine. `process` describes the program that the engine would
        start."""
        layout = cls.folder / "image"
        layout.mkdir()
        run("tar", "-x", "-f", archive, "-C", layout)
        cls.tag = run("umoci", "ls", "--layout", layout).strip()
        run("umoci", "unpack", "--image", f"{layout}:{cls.tag}", cls.folder / "bundle")
        cls.process = json.loads((cls.folder / "bundle" / "config.json").read_text())["process"]

    def inside(self, *line):
        environment = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive",
                       "SYSTEMD_OFFLINE": "1"}
        return run("chroot", self.debian, *line, env=environment, stdin=subprocess.DEVNULL)

    def test_packages(self):
        names = [package.name.split("_")[0] for package in self.packages]
        self.assertEqual(names, ["libquorder-dev", "libquorder0.1", "quorder-relay", "quorder"])
        output = harness.run(["lintian", "--allow-root", "--fail-on", "error", *self.packages],
                             capture_output=True, text=True, check=False)
        self.assertEqual(output.returncode, 0, output.stdout + output.stderr)
        self.check_image()
        self.check_service()
        with self.node():
            self.check_c()
            self.check_relay()
        self.check_reinstallation()
        self.check_linked_settings()
        self.check_update("0.9.0", UNITS)
        self.check_return("0.9.0")
        self.check_update("0.4.0")
        self.check_unedited_settings("0.4.0")
        self.check_update_after_removal("0.4.0")
        self.check_aborted_update("0.4.0")
        self.check_return("0.4.0")
        self.assertTrue((self.debian / "var/lib/quorder/node/identity").exists(), "orders were deleted")

    def check_image(self):
        self.assertIn(f"project(quorder VERSION {self.tag} ", (ROOT / "CMakeLists.txt").read_text())
        (docker,) = json.loads((self.folder / "image/manifest.json").read_text())
        self.assertEqual(docker["RepoTags"], [f"quorder:{self.tag}"])
        for path in docker["Config"], *docker["Layers"]:
            self.assertTrue((self.folder / "image" / path).is_file(), path)
        self.assertEqual(self.process["args"], ["container-node"])
        self.assertEqual(self.process["user"], {"uid": 7401, "gid": 7401})
        self.assertFalse((self.debian / "etc/hostname").exists(), "the name of the build host")
        self.assertIn("rclone v", self.inside("rclone", "version"))  # For kubernetes-backup.yaml.
        self.inside("test", "-x", "/usr/bin/quorderd", "-a", "-x", "/usr/bin/quorderctl")  # For its drill.
        kafka = self.inside("dpkg-query", "--show", "--showformat=${Version}", "librdkafka1")
        run("dpkg", "--compare-versions", kafka, "ge", "2.6.1")  # For SCRAM with Kafka 4.

    def check_service(self):
        self.assertEqual(self.inside("stat", "-c", "%U %a", "/var/lib/quorder"), "quorder 700\n")
        for unit in "quorderd", "quorder-gate", "quorder-backup-follow", "quorder-backup-drill":
            self.inside("test", "-e", f"/usr/lib/systemd/system/{unit}.service")
        self.inside("test", "-e", f"/usr/lib/systemd/system/{TIMER}")
        for page in "man8/quorderd.8", "man1/quorderctl.1", "man8/quorder-gate.8":
            self.inside("test", "-e", f"/usr/share/man/{page}.gz")
        self.assertIn("linking exception", self.inside("cat", "/usr/share/doc/quorder/libraft.copyright"))
        pages = self.debian / "usr/share/quorder"
        self.assertTrue((pages / "docs/operate/install.md").exists())
        self.assertTrue((pages / "definitions/schema.json").exists())
        for page in pages.rglob("*.md"):
            for link in re.findall(r"\]\((\.[^)#:]+)\)", page.read_text()):
                self.assertTrue((page.parent / link).exists(), f"{page}: {link}")
        self.inside("setpriv", "--reuid=quorder", "--regid=quorder", "--clear-groups",
                    "quorderd", "check-config", SETTINGS)

    def test_the_manual_page(self):
        """In the manual page of quorderctl, each command of the reference begins a line."""
        run("dpkg-deb", "--extract", self.packages[-1], self.folder / "unpacked")
        page = run("man", "--local-file", self.folder / "unpacked/usr/share/man/man1/quorderctl.1.gz",
                   env=dict(os.environ, MANWIDTH="1000", LC_ALL="C"))
        reference = (ROOT / "docs/reference/quorderctl.md").read_text()
        commands = re.findall("^Usage: quorderctl ([a-z]+(?: [a-z]+)?)\\b", reference, re.M)
        self.assertIn("consumer put", commands)
        self.assertEqual([one for one in commands if not re.search(f"^ +{one}\\b", page, re.M)], [])
        self.assertIn("Exit status", page)

    @contextlib.contextmanager
    def node(self):
        """Starts the installed node as a container engine would, and defines the machines that the
        examples in the documentation use."""
        settings = ("QUORDER_BIRTH=yes", "QUORDER_CLUSTER=one", "QUORDER_ID=1",
                    f"QUORDER_MEMBERS=1={ADDRESS}")
        user = "{uid}:{gid}".format(**self.process["user"])
        line = ["chroot", f"--userspec={user}", self.debian, "env", "-i", *self.process["env"], *settings,
                *self.process["args"]]
        machines = [f"/usr/share/quorder/definitions/{name}.yaml" for name in ("order", "marketplace")]
        with harness.Process(line, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as node:
            try:
                self.inside("quorderctl", "--endpoints", ADDRESS, "--timeout", "30s", "machine",
                            "put", *machines)
                yield
            finally:
                node.terminate()
            self.assertEqual(node.wait(60), 0)

    def install(self, *packages):
        self.inside("apt-get", "install", "-qq", "-y", "--no-install-recommends", *packages)

    def check_c(self):
        """Builds the example with the commands from its first comment, using the two library
        packages."""
        self.inside("apt-get", "update", "-qq")
        library = [f"/tmp/{package.name}" for package in self.packages[:2]]
        self.install("gcc", "libc6-dev", "pkgconf", *library)
        shutil.copy2(ROOT / "src/client/c/examples/move_order.c", self.debian / "srv")
        self.inside("sh", "-c", "cc -D_POSIX_C_SOURCE=200809L /srv/move_order.c -o /srv/move_order "
                    "$(pkg-config --cflags --libs quorder) && ldd /srv/move_order | "
                    "grep -q libquorder.so.0.1")
        program = ("/srv/move_order", ADDRESS, "marketplace", "order-17", "cancel", "customer_id=c-7")
        for again in ("", " (done before)"):
            output = self.inside(*program)
            self.assertEqual(output, f"create: now in created, version 1, event 1{again}\n"
                             f"cancel: now in canceled, version 2, event 2{again}\n")

    def check_relay(self):
        """The image has the relay. Only its package needs the libraries for brokers."""
        self.assertNotIn("librdkafka", self.inside("dpkg-query", "--status", "quorder"))
        for path in ("/usr/lib/systemd/system/quorder-relay@.service", "/etc/quorder/relay",
                     "/usr/share/man/man8/quorder-relay.8.gz"):
            self.inside("test", "-e", path)
        self.inside("setpriv", "--reuid=quorder-relay", "--regid=quorder-relay", "--clear-groups", "sh", "-c",
                    f"quorder-relay -e {ADDRESS} out copy --to dir:/tmp/copy --with-personal --file-seconds 1 & "
                    "until ls /tmp/copy/*/*.jsonl.gz; do kill -0 $! || exit 1; sleep 0.1; done; "
                    "kill $!; wait $!")
        self.assertIn("libpq5", self.inside("dpkg-query", "--status", "quorder-relay"))

    def files(self, version=None):
        """Returns the packages of the node and the relay, by default those of this build."""
        if version:
            for package in earlier_packages(EARLIER[version]).glob("quorder*.deb"):
                shutil.copy2(package, self.debian / "tmp")
        return [f"/tmp/{path.name}" for path in self.debian.glob(f"tmp/quorder*_{version or self.tag}-*.deb")]

    def start_with(self, version=None):
        """Installs a release on a host that has never had Quorder's settings."""
        self.inside("dpkg", "--purge", "quorder", "quorder-relay")
        self.inside("rm", "-rf", "/etc/quorder")
        self.install(*self.files(version))

    def edit_settings(self):
        self.inside("sh", "-ec", f"""
            printf 'secret_file: /etc/quorder/secret\\ntls_required: true\\n' >>{SETTINGS}
            chown root:quorder {SETTINGS}
            chmod 640 {SETTINGS}
            echo QUORDER_ENDPOINTS=node:7401 | tee /etc/quorder/gate /etc/quorder/relay/archive""")

    @contextlib.contextmanager
    def settings_untouched(self):
        """Fails if a file in /etc/quorder is added, changed or removed. The time of the last status change
        also reveals a file that was moved away and back."""
        def describe():
            return self.inside("find", "/etc/quorder", "!", "-type", "d", "-printf", "%p %i %C@ %l\\n",
                               "-type", "f", "-exec", "sha256sum", "{}", ";").splitlines()

        before = describe()
        yield
        self.assertCountEqual(describe(), before)
        self.assertEqual(self.inside("dpkg-divert", "--list", "*quorder*"), "")

    def query(self, package, fields):
        return self.inside("dpkg-query", "--show", "--showformat", fields, package)

    def update(self):
        self.install(*self.files())
        for package in "quorder", "quorder-relay":
            self.assertEqual(self.query(package, "${db:Status-Status} ${Version}"), f"installed {self.tag}-1")
            self.assertEqual(self.query(package, "${Conffiles}"), "")

    def enabled(self):
        links = self.debian.glob("etc/systemd/system/*.wants/quorder*")
        return {link.name.removesuffix(".service") for link in links}

    def check_reinstallation(self):
        """systemd does not run here, but its systemctl enables and disables units."""
        self.install("systemd")
        self.inside("mkdir", "-p", "/run/systemd/system")
        self.inside("cmp", SETTINGS, "/usr/share/quorder/quorderd.yaml")
        self.assertEqual(self.inside("stat", "-c", "%U %a", SETTINGS), "root 644\n")
        self.assertEqual(self.enabled(), set())
        self.edit_settings()
        self.inside("systemctl", "enable", *UNITS, TIMER)
        with self.settings_untouched():
            self.install("--reinstall", *self.files())
            self.inside("apt-get", "remove", "-qq", "-y", "quorder", "quorder-relay")
            self.update()
            self.assertEqual(self.enabled(), {*UNITS, TIMER})
            self.inside("apt-get", "purge", "-qq", "-y", "quorder", "quorder-relay")
            self.assertEqual(self.enabled(), set())
            self.update()
        self.inside("rmdir", "/run/systemd/system")  # The earlier packages would need a running systemd.

    def check_update(self, version, units=EARLIER_UNITS):
        self.start_with(version)
        self.edit_settings()
        self.inside("systemctl", "enable", *units)
        with self.settings_untouched():
            self.update()
            self.assertEqual(self.enabled(), set(units))
            self.inside("dpkg", "--purge", "quorder", "quorder-relay")

    def check_unedited_settings(self, version):
        self.start_with(version)
        with self.settings_untouched():
            self.update()

    def check_update_after_removal(self, version):
        self.start_with(version)
        self.edit_settings()
        with self.settings_untouched():
            self.inside("dpkg", "--remove", "quorder")
            self.update()

    def check_aborted_update(self, version):
        """dpkg notices the end of a truncated package only after it has run preinst."""
        self.start_with(version)
        self.edit_settings()
        whole = (self.debian / "tmp" / self.packages[-1].name).read_bytes()
        (self.debian / "tmp/truncated.deb").write_bytes(whole[:len(whole) // 2])
        with self.settings_untouched(), self.assertRaisesRegex(AssertionError, "Unpacking quorder"):
            self.inside("dpkg", "--install", "/tmp/truncated.deb")
        self.assertIn(SETTINGS, self.query("quorder", "${Conffiles}"))
        with self.settings_untouched():  # This update ends before postinst.
            self.inside("dpkg", "--unpack", *self.files())
            self.inside("dpkg", "--purge", "quorder", "quorder-relay")

    def check_return(self, version):
        """Goes back to an earlier release. Up to 0.4.0, its package finds an unknown conffile."""
        self.start_with()
        self.edit_settings()
        edited = self.inside("cat", SETTINGS)
        self.install("--allow-downgrades", "-o", "Dpkg::Options::=--force-confold", *self.files(version))
        self.update()
        self.assertEqual(self.inside("cat", SETTINGS), edited)

    def check_linked_settings(self):
        self.inside("ln", "-sf", "/mnt/unmounted/quorderd.yaml", SETTINGS)
        with self.settings_untouched():
            self.install("--reinstall", *self.files())
