"""
Goal: all documented ways to install Quorder work: only the client library, as a part of another
CMake project, as Debian packages, and in a container.
Method: build a copy of the source in a new directory, where pkg-config finds only the packages that the
client library needs. Build the container image with the packages of this build, unpack it, start a node
there as the image says, and run the first program of each client's README. No container engine is needed.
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

pytestmark = pytest.mark.step("packages")

# The only libraries that pkg-config may find.
CLIENT_NEEDS = ("libisal", "libssl", "libcrypto", "libxxhash", "msgpack", "msgpack-c")
ADDRESS = f"127.0.0.1:{ports.reserve()}"

PROJECT = """
cmake_minimum_required(VERSION 3.25)
project(stranger C)
{how}
add_executable(move_order "{root}/src/client/examples/move_order.c")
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
            "machine", "put", ROOT / "cluster/machines/bench.yaml")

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
@pytest.mark.timeout(1200)  # It installs a whole Debian.
class Debian(unittest.TestCase):
    """Uses the packages of this build in the container image, which is a minimal Debian 12."""

    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(tempfile.mkdtemp(prefix="quorder-debian-"))
        cls.addClassCleanup(shutil.rmtree, cls.folder, ignore_errors=True)
        run("cpack", "--config", ROOT / BUILD / "CPackConfig.cmake", "-B", cls.folder / "packages")
        cls.packages = sorted((cls.folder / "packages").glob("*.deb"))
        cls.debian = cls.folder / "bundle" / "rootfs"
        cls.unpack_image()
        shutil.copy("/etc/resolv.conf", cls.debian / "etc")  # A container engine would provide this file.
        for path in pathlib.Path("/etc/apt/apt.conf.d").glob("*proxy*"):
            shutil.copy2(path, cls.debian / "etc/apt/apt.conf.d")
        # The root is temporary, so dpkg need not sync each file.
        (cls.debian / "etc/dpkg/dpkg.cfg.d/no-sync").write_text("force-unsafe-io\n")
        for package in cls.packages:
            shutil.copy2(package, cls.debian / "tmp")

    @classmethod
    def unpack_image(cls):
        """Builds the container image, and unpacks it like a container engine. `process` describes the
        program that the engine would start."""
        archive, layout = cls.folder / "image.tar", cls.folder / "image"
        run(ROOT / "cluster/image", archive, env=dict(os.environ, QUORDER_BUILD=str(ROOT / BUILD)))
        layout.mkdir()
        run("tar", "-x", "-f", archive, "-C", layout)
        cls.tag = run("umoci", "ls", "--layout", layout).strip()
        run("umoci", "unpack", "--image", f"{layout}:{cls.tag}", cls.folder / "bundle")
        cls.process = json.loads((cls.folder / "bundle" / "config.json").read_text())["process"]

    def inside(self, *line):
        environment = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive"}
        return run("chroot", self.debian, *line, env=environment)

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
            copy_source(self.debian / "srv/quorder")
            self.check_python()
            self.check_javascript()
        self.inside("apt-get", "purge", "-qq", "-y", "quorder")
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

    def check_service(self):
        self.assertEqual(self.inside("stat", "-c", "%U %a", "/var/lib/quorder"), "quorder 700\n")
        for unit in "quorderd", "quorder-gate":
            self.inside("test", "-e", f"/usr/lib/systemd/system/{unit}.service")
        for page in "man8/quorderd.8", "man1/quorderctl.1", "man8/quorder-gate.8":
            self.inside("test", "-e", f"/usr/share/man/{page}.gz")
        self.assertIn("linking exception", self.inside("cat", "/usr/share/doc/quorder/libraft.copyright"))
        pages = self.debian / "usr/share/quorder"
        self.assertTrue((pages / "docs/operate/install.md").exists())
        for page in pages.rglob("*.md"):
            for link in re.findall(r"\]\((\.[^)#:]+)\)", page.read_text()):
                self.assertTrue((page.parent / link).exists(), f"{page}: {link}")
        self.inside("setpriv", "--reuid=quorder", "--regid=quorder", "--clear-groups",
                    "quorderd", "check-config", "/etc/quorder/quorderd.yaml")

    @contextlib.contextmanager
    def node(self):
        """Starts the installed node as a container engine would, and defines the machines that the
        examples in the documentation use."""
        settings = ("QUORDER_BIRTH=yes", "QUORDER_CLUSTER=one", "QUORDER_ID=1",
                    f"QUORDER_MEMBERS=1={ADDRESS}")
        user = "{uid}:{gid}".format(**self.process["user"])
        line = ["chroot", f"--userspec={user}", self.debian, "env", "-i", *self.process["env"], *settings,
                *self.process["args"]]
        machines = [f"/usr/share/quorder/machines/{name}.yaml" for name in ("order", "marketplace")]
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
        shutil.copy2(ROOT / "src/client/examples/move_order.c", self.debian / "srv")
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
                    f"quorder-relay -e {ADDRESS} out copy --to dir:/tmp/copy --file-seconds 1 & "
                    "until ls /tmp/copy/*/*.jsonl.gz; do kill -0 $! || exit 1; sleep 0.1; done; "
                    "kill $!; wait $!")
        self.assertIn("libpq5", self.inside("dpkg-query", "--status", "quorder-relay"))

    def check_page(self, client, language, program, output):
        """Runs the first program of a client's README twice. It must print the same output both times."""
        page = (ROOT / "src/client" / client / "README.md").read_text()
        text = re.search(rf"```{language}\n(.*?)```", page, re.S).group(1)
        (self.debian / program[-1].lstrip("/")).write_text(re.sub("127[^'\"]*", ADDRESS, text))
        for _ in range(2):
            self.assertEqual(self.inside(*program), output)

    def check_python(self):
        self.install("git", "python3-pip", "python3-setuptools", "python3-wheel", "python3-msgpack")
        self.inside("pip", "install", "--break-system-packages", "--no-index", "--no-build-isolation",
                    "git+file:///srv/quorder#subdirectory=src/client/python")
        self.check_page("python", "python", ["python3", "/srv/pay.py"],
                        "not yet; the order accepts ['cancel', 'correct', 'ship']\n"
                        "1 create CREATED\n2 pay PAID\n")

    def check_javascript(self):
        """Installs the client in the image without a registry. The only package that the client needs is
        fetched beforehand, outside the image."""
        self.install("nodejs", "npm")
        ((name, version),) = json.loads((ROOT / "package.json").read_text())["dependencies"].items()
        needed = run("npm", "pack", "--silent", f"{name}@{version}", cwd=self.debian / "srv").strip()
        self.inside("npm", "install", "--prefix", "/srv", "--offline", "--no-audit", "--no-fund",
                    f"/srv/{needed}", "git+file:///srv/quorder")
        self.check_page("node", "js", ["node", "/srv/pay.mjs"],
                        "paid, at version 2\nis PAID now and accepts cancel, correct, ship\n")
