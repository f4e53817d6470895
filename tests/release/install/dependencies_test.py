"""
Goal: a build gets exactly libraft 0.15.0 from each documented source, rejects other files and unsafe
versions of RocksDB with a reason, and names what is missing on a system without dpkg. A release rejects
outdated packages, and another source of librdkafka. find_package(quorder) accepts later major versions.
Method: configure a small project with Quorder's CMake modules. pkg-config reads files that the test
writes, and a local server is the mirror. Only the host's own mirror provides the real package.
"""

import functools
import http.server
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import threading
import unittest

import pytest

import harness
from harness import ROOT

pytestmark = pytest.mark.step("packages")

PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(stranger C)
find_package(PkgConfig REQUIRED)
include("{root}/src/{module}.cmake")
"""


class Quiet(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


class Base(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = {name: value for name, value in os.environ.items()
                            if not name.startswith(("QUORDER_", "PKG_CONFIG_"))}
        self.environment["no_proxy"] = "127.0.0.1"

    def run_program(self, *line, **environment):
        """Returns the exit status and the output, with single spaces between all words."""
        done = harness.run(line, env=self.environment | environment, check=False, text=True,
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        return done.returncode, " ".join(done.stdout.split())

    def expect(self, result, status, text):
        self.assertEqual(result[0], status, result[1])
        self.assertIn(text, result[1])

    def configure(self, module, installed, *options, **environment):
        """Configures in the same directory each time. `installed` has a library and its version."""
        name, version = installed.split()
        (self.folder / f"{name}.pc").write_text(f"Name: {name}\nDescription: -\nVersion: {version}\n")
        (self.folder / "CMakeLists.txt").write_text(PROJECT.format(root=ROOT, module=module))
        return self.run_program("cmake", "-S", self.folder, "-B", self.folder / "build", "-G", "Ninja",
                                *options, PKG_CONFIG_LIBDIR=str(self.folder), **environment)

    def path_without(self, *programs):
        """Returns a value for PATH with all usual programs except for these."""
        links = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        for program in pathlib.Path("/usr/bin").iterdir():
            if program.name not in programs:
                (links / program.name).symlink_to(program)
        return str(links)


class WithMirror(Base):
    def setUp(self):
        super().setUp()
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0),
                                                 functools.partial(Quiet, directory=self.folder))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        self.url = f"http://127.0.0.1:{server.server_port}"


class Libraft(WithMirror):
    def fetch(self, **environment):
        """Configures without the package of an earlier call, on a system with libraft 0.22."""
        shutil.rmtree(self.folder / "build/libraft", ignore_errors=True)
        return self.configure("libraft", "raft 0.22.1", f"-DQUORDER_DEBIAN_ARCHIVE={self.url}/archive",
                              **environment)

    def publish(self, mirror, name, content):
        path = self.folder / mirror / "pool/main/r/raft" / name
        path.parent.mkdir(parents=True)
        path.write_bytes(content)
        return str(path)

    def test_sources(self):
        used = f"Using libraft 0.15.0: {self.folder}/build/libraft/usr/lib/"
        result = self.fetch()
        self.expect(result, 0, used)
        self.expect(result, 0, "Not using the installed libraft 0.22.1. Quorder needs exactly")
        (package,) = (self.folder / "build/libraft").glob("*.deb")
        content = package.read_bytes()
        good = self.publish("good", package.name, content)
        bad = self.publish("bad", package.name, content + b"\0")

        self.expect(self.fetch(QUORDER_DEBIAN_MIRROR=f"{self.url}/good/"), 0, f"{self.url}/good/pool")
        self.expect(self.fetch(QUORDER_DEBIAN_MIRROR=f"{self.url}/bad"), 1, "has the wrong SHA-256")
        self.assertFalse((self.folder / "build/libraft/usr").exists())
        self.expect(self.fetch(QUORDER_LIBRAFT_PACKAGE=good), 0, used)
        self.expect(self.fetch(QUORDER_LIBRAFT_PACKAGE=bad), 1, f"is not {package.name}")
        self.expect(self.fetch(QUORDER_LIBRAFT_PACKAGE=f"{bad}.x"), 1, "there is no file")

        without_apt = self.path_without("apt-get")
        self.expect(self.fetch(PATH=without_apt), 1, "Set QUORDER_DEBIAN_MIRROR")
        archived = self.publish("archive", package.name, content)
        self.expect(self.fetch(PATH=without_apt), 0, f"Downloading {self.url}/archive/")
        os.remove(archived)  # The build directory keeps the package.
        self.expect(self.configure("libraft", "raft 0.22.1", PATH=without_apt), 0, used)


class Librdkafka(WithMirror):
    def test_another_source_is_rejected(self):
        def configure():
            return self.run_program("cmake", "-S", ROOT / "cluster/packaging/librdkafka", "-G", "Ninja",
                                    "-B", self.folder / "build", QUORDER_DEBIAN_MIRROR=self.url)

        result = configure()
        self.expect(result, 1, "Set QUORDER_DEBIAN_MIRROR")
        path = self.folder / re.search(r"pool/\S+", result[1])[0]
        path.parent.mkdir(parents=True)
        path.write_text("another source")
        self.expect(configure(), 1, "has the wrong SHA-256")


class FindPackage(Base):
    def test_a_later_major_version_is_accepted(self):
        source, package = self.folder / "source", self.folder / "package"
        source.mkdir()
        for name in "src", "include":
            (source / name).symlink_to(ROOT / name)
        (source / "CMakeLists.txt").write_text(
            re.sub(r"(?<=project\(quorder VERSION )\S+", "7.1.0", (ROOT / "CMakeLists.txt").read_text()))
        self.expect(self.run_program("cmake", "-S", source, "-B", self.folder / "build", "-G", "Ninja",
                                     "-DQUORDER_CLIENT_ONLY=ON"), 0, "Configuring done")
        package.mkdir()
        shutil.copy(self.folder / "build/src/client/c/quorder-config-version.cmake", package)
        (package / "quorder-config.cmake").touch()  # The real one needs the compiled library.
        for wanted, status in ("0.1", 0), ("1.0", 0), ("7.1", 0), ("7.2", 1):
            (self.folder / "CMakeLists.txt").write_text(
                "cmake_minimum_required(VERSION 4.4)\nproject(stranger NONE)\n"
                f'find_package(quorder {wanted} REQUIRED PATHS "{package}" NO_DEFAULT_PATH)\n')
            result = self.run_program("cmake", "-S", self.folder, "-B", self.folder / wanted, "-G", "Ninja")
            self.expect(result, status, "version: 7.1.0" if status else "Configuring done")


class RocksDB(Base):
    def test_versions(self):
        for version in "7.8.3", "9.10.0", "10.9.1", "10.10.1", "11.8.1":
            self.expect(self.configure("rocksdb", f"rocksdb {version}"), 0, "Configuring done")
        for version in "7.7.8", "11.9.0", "11.10.0", "12.0.0":
            self.expect(self.configure("rocksdb", f"rocksdb {version}"), 1,
                        f"RocksDB {version} is not supported")


class PendingUpdates(Base):
    def test_only_bundled_packages_must_be_current(self):
        entry = "Package: {}\nVersion: {}\nArchitecture: all\n{}\n\n".format
        installed = {"current": "1.10", "old": "1.1", "held": "1.9", "unbundled": "1.1"}
        (self.folder / "status").write_text("".join(
            entry(name, version, f"Status: {'hold' if name == 'held' else 'install'} ok installed")
            for name, version in installed.items()))
        (self.folder / "Packages").write_text("".join(
            entry(name, "1.10", f"Filename: {name}.deb") for name in installed))
        for name in "etc/apt", "var/lib/apt/lists/partial", "var/cache/apt":
            (self.folder / name).mkdir(parents=True)
        (self.folder / "etc/apt/sources.list").write_text(f"deb [trusted=yes] file:{self.folder} ./\n")
        settings = self.folder / "apt.conf"
        settings.write_text(f'Dir "{self.folder}"; Dir::State::status "{self.folder}/status";\n')
        self.environment["APT_CONFIG"] = str(settings)
        self.expect(self.run_program("apt-get", "update"), 0, "Packages")
        script = ROOT / "cluster/packaging/require-current"
        self.assertEqual(self.run_program(script, "current")[0], 0)
        self.expect(self.run_program(script, "current", "old", "held"), 1, "--only-upgrade old held")


class WithoutDpkg(Base):
    def test_quickstart_continues_if_all_is_installed(self):
        result = self.run_program(ROOT / "cluster/quickstart", QUORDER_BUILD=str(self.folder),
                                  PATH=self.path_without("dpkg-query"))
        self.expect(result, 1, "found rocksdb")
        self.expect(result, 1, "== Building")  # It stops there, because the build is empty.

    def test_quickstart_names_what_is_missing(self):
        result = self.run_program(ROOT / "cluster/quickstart", PKG_CONFIG_LIBDIR=str(self.folder),
                                  QUORDER_BUILD=str(self.folder),
                                  PATH=self.path_without("dpkg-query", "ninja"))
        self.expect(result, 1, "then try again: ninja, libuv, rocksdb,")
        self.assertNotIn("== Building", result[1])
