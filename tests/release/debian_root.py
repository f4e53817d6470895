"""A minimal Debian in a directory, with a copy of the source and none of the host's programs."""

import os
import shutil
import tempfile

from isolation import ROOT, run

CODENAMES = {12: "bookworm", 13: "trixie"}
SOURCE = "/usr/src/quorder"  # The test of the runbooks hides /srv.
ENVIRONMENT = {"PATH": f"{SOURCE}/build/cmake/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root",
               "LANG": "C.UTF-8", "DEBIAN_FRONTEND": "noninteractive",
               "CMAKE_BUILD_PARALLEL_LEVEL": str(os.cpu_count()),
               **{name: value for name, value in os.environ.items() if name.lower().endswith("_proxy")},
               **dict.fromkeys(("NODE_EXTRA_CA_CERTS", "PIP_CERT"), "/etc/ssl/certs/ca-certificates.crt")}
# The settings with which the host reaches package registries.
SETTINGS = ("/etc/resolv.conf", "/etc/hosts", "/etc/apt/auth.conf", "/etc/pip.conf", "/etc/npmrc")
# The host's own certificate authorities. The package ca-certificates trusts them once it is installed.
AUTHORITIES = "/usr/local/share/ca-certificates"


class DebianRoot:
    def __init__(self, root, version):
        self.root, self.version = root, version
        self.is_new = not self.path("/etc/debian_version").exists()

    def path(self, inside):
        return self.root / inside.lstrip("/")

    def install(self):
        if self.is_new:
            mirrors = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian").split()
            mirror = [url for url in mirrors if url.startswith("http")][:1]  # Or debootstrap's default.
            run("debootstrap", "--variant=minbase", CODENAMES[self.version], self.root, *mirror)
        assert self.path("/etc/debian_version").read_text().startswith(str(self.version))
        for name in filter(os.path.exists, SETTINGS):
            shutil.copy(name, self.path(name))
        if os.path.isdir(AUTHORITIES):
            shutil.copytree(AUTHORITIES, self.path(AUTHORITIES), dirs_exist_ok=True)
        self.path("/etc/apt/apt.conf.d/host").write_text(run("apt-config", "dump", "Acquire::http"))
        self.path("/etc/dpkg/dpkg.cfg.d/no-sync").write_text("force-unsafe-io\n")
        self.path("/usr/sbin/policy-rc.d").write_text("#!/bin/sh\nexit 101\n")  # Starts no services.
        self.path("/usr/sbin/policy-rc.d").chmod(0o755)
        run("mount", "--bind", self.root, self.root)  # pivot_root needs a mount point.
        run("mount", "-t", "proc", "proc", self.path("/proc"))
        for name in "/dev", "/sys":
            run("mount", "--rbind", name, self.path(name))

    def add_update_sources(self):
        """Adds the host's sources of updates, as in Debian's image. The host must have the same version."""
        sources = run("apt-get", "indextargets", "--format", "deb $(SITE) $(CODENAME) main",
                      "Created-By: Packages", "Origin: Debian").splitlines(keepends=True)
        self.path("/etc/apt/sources.list").write_text("".join(sorted(set(sources))))

    def share(self, directory, inside):
        directory.mkdir(parents=True, exist_ok=True)
        self.path(inside).mkdir(parents=True, exist_ok=True)
        run("mount", "--bind", directory, self.path(inside))

    def copy_source(self):
        """Clones the repository, and adds the changes that are not committed yet."""
        copy = self.path(SOURCE)
        with tempfile.TemporaryDirectory(dir=self.path("/tmp")) as earlier:
            if copy.exists():
                copy.rename(f"{earlier}/source")
            run("git", "clone", "--quiet", "--no-hardlinks", ROOT, copy)
            if os.path.exists(f"{earlier}/source/build"):
                os.rename(f"{earlier}/source/build", copy / "build")
        names = run("git", "-C", ROOT, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
        for name in filter(None, names.split("\0")):
            (copy / name).unlink(missing_ok=True)
            if os.path.lexists(ROOT / name):
                (copy / name).parent.mkdir(parents=True, exist_ok=True)
                # An old modification time would let Ninja keep the objects of an earlier run.
                shutil.copy(ROOT / name, copy / name, follow_symlinks=False)

    def command(self, *line):
        """Returns a command that runs `line` in the source. Unlike chroot, pivot_root lets the tests
        there create namespaces of their own."""
        enter = f'cd "$0" && pivot_root . mnt && cd {SOURCE} && umount --lazy /mnt && exec "$@"'
        settings = [f"{name}={value}" for name, value in ENVIRONMENT.items()]
        return ["env", "-i", *settings, "unshare", "--mount", "sh", "-c", enter, self.root, *line]

    def run(self, *line):
        return run(*self.command(*line))

    def add_packages(self, *names):
        self.run("apt-get", "install", "-y", "-qq", "--no-install-recommends", *names)
