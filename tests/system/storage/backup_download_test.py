"""
Goal: `backup download` omits old full backups. A restore from it gives the same lost.json as one from the
whole bucket, or names exactly the files that it needs.
Method: uploads a backup to an encrypted directory, and restores a partial and a complete download of it.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import time

import pytest

import harness
from harness.backups import corrupt
from system.storage.closed import Restoring

pytestmark = pytest.mark.needs("rclone")


class Downloading(Restoring):
    has_secret = False

    def setUp(self) -> None:
        super().setUp()
        self.sealed = self.cluster.directory / "sealed"
        self.backup = self.sealed / "first.lineage-1"
        self.sealed.mkdir()
        self.partial = self.cluster.directory / "partial"
        self.environment = dict(os.environ, RCLONE_CONFIG=str(self.cluster.directory / "rclone.conf"))
        self.rclone("config", "create", "vault", "crypt", f"remote={self.cluster.directory}/bucket",
                    "password=test")

    def program(self, *words: object) -> subprocess.CompletedProcess[str]:
        done: subprocess.CompletedProcess[str] = harness.run(
            list(map(str, words)), env=self.environment, capture_output=True, text=True,
            timeout=harness.HANG, check=False)
        return done

    def rclone(self, *words: object) -> None:
        done = self.program("rclone", *words)
        self.assertEqual(done.returncode, 0, done.stderr)

    def full_backup(self) -> str:
        created = json.loads(self.root("backup", "create", self.backup, "-ojson").stdout)
        return pathlib.Path(created["file"]).name

    def erase_an_order(self, order: str) -> int:
        """Returns the time of its creation."""
        at: int = self.call("order.create", id=order, machine="parcel", attributes={"address": "x"})["at"]
        self.call("order.transition", id=order, event="send")
        self.forget(order)
        return at

    def begin_epoch(self, *words: object) -> None:
        epoch = self.call("hello")["epoch"]
        harness.eventually(lambda: time.time() > epoch + 1, what="the next second")
        self.restore("--open", *words)

    def download(self) -> set[str]:
        """Returns the names of the downloaded full backups."""
        self.rclone("copy", "--exclude=*.followed", self.sealed, "vault:")
        for mark in self.sealed.glob("*/*.followed"):
            mark.unlink()
        done = self.program(harness.CTL, "backup", "download", "vault:", self.partial, "-ojson")
        self.assertEqual(done.returncode, 0, done.stderr)
        names = {pathlib.Path(row["file"]).name for row in json.loads(done.stdout) if row["downloaded"]}
        self.assertEqual(names, {path.name for path in self.partial.glob("*/*.tar")})
        return names

    def restore_copy(self, copy: pathlib.Path, *words: object) -> tuple[list[str], object]:
        """Returns the full backups that the restore has named, or else its result."""
        data = self.cluster.directory / "restored"
        shutil.rmtree(data, ignore_errors=True)
        done = self.program(harness.SERVER, "restore", "--from", copy / self.backup.name, "--data", data,
                            "--id=1", "--member=1=127.0.0.1:1", *words)
        if done.returncode != 0:
            self.assertIn("the download has omitted", done.stderr)
            self.assertEqual(list(data.glob("*")), [])
            return re.findall(r"^.*\.tar$", done.stderr, re.M), None
        report = json.loads((data / "lost.json").read_text().replace(str(copy), ""))
        del report["closure"]
        return [], (re.findall(r"up to event .*", done.stdout), report)

    def check(self, *words: object) -> list[set[str]]:
        """Returns the files that each attempt has named."""
        _, expected = self.restore_copy(self.sealed, *words)
        fetched, rounds = [], []
        while True:
            names, result = self.restore_copy(self.partial, *words)
            if not names:
                break
            rounds.append(set(names))
            self.rclone("copy", *(f"--include={name}" for name in names), "vault:", self.partial)
            fetched += [next(self.partial.glob(f"*/{name}")) for name in names]
        self.assertEqual(result, expected)
        for path in fetched:
            path.unlink()
        return rounds


class OneEpoch(Downloading):
    def test_a_rewind_needs_its_start_and_the_end_of_each_gap(self) -> None:
        self.follow()
        self.erase_an_order("first")
        start = self.full_backup()
        until = self.erase_an_order("second")
        self.full_backup()
        self.finish_backup()
        self.erase_an_order("unlogged")
        after_gap = self.full_backup()
        self.erase_an_order("last")
        newest = self.full_backup()

        self.assertEqual(self.download(), {newest})
        self.assertEqual(self.check(), [])
        self.assertEqual(self.check("--until", until), [{start, after_gap}])
        verified, whole = (self.ctl("backup", "verify", copy) for copy in (self.partial, self.sealed))
        self.assertIn("omitted 4 of 5 full backups", verified.stderr)
        self.assertEqual(*(re.findall("Restorable.*", done.stdout) for done in (verified, whole)))
        self.assertEqual(self.partial.stat().st_mode & 0o077, 0)


class Damage(Downloading):
    def test_the_replay_names_a_file_that_only_damage_makes_necessary(self) -> None:
        self.follow()
        (first,) = self.backup.glob("*.tar")
        until = self.erase_an_order("first")
        self.finish_backup()
        self.erase_an_order("unlogged")
        damaged, spare = self.full_backup(), "spare.tar"
        shutil.copy(self.backup / damaged, self.backup / spare)
        self.erase_an_order("truncated")
        truncated = self.full_backup()
        self.erase_an_order("last")
        newest = self.full_backup()
        corrupt(self.backup / damaged)
        os.truncate(self.backup / truncated, 2048)

        self.assertEqual(self.download(), {truncated, newest})
        self.assertEqual(self.check("--until", until), [{first.name, damaged}, {spare}])


class DamagedBucket(Downloading):
    def damage(self, name: str) -> None:
        """Damages the first encrypted block, so that only the manifest is readable."""
        encoded = self.program("rclone", "backend", "encode", "vault:", f"{self.backup.name}/{name}").stdout
        with (self.cluster.directory / "bucket" / encoded.strip()).open("r+b") as file:
            file.seek(100)
            file.write(b"damaged!")

    def restore_without(self, names: list[str]) -> subprocess.CompletedProcess[str]:
        """Follows the messages of a download and a restore. `names` are damaged, newest first."""
        self.download()
        for name in names:
            self.damage(name)
        shutil.rmtree(self.partial, ignore_errors=True)
        done = self.program(harness.CTL, "backup", "download", "vault:", self.partial)
        self.assertEqual(done.returncode, 1)
        pathlib.Path(re.findall(r"permanently damaged, delete (\S+):", done.stderr)[0]).unlink()
        verified = self.program(harness.CTL, "backup", "verify", self.partial)
        self.assertIn("names the one to fetch", verified.stderr)
        for name in names[1:]:
            self.assertEqual(self.restore_copy(self.partial)[0], [name])
            fetch = self.program("rclone", "copy", "--retries=1", "--include", name, "vault:", self.partial)
            self.assertNotEqual(fetch.returncode, 0)
            (self.partial / self.backup.name / f"{name}.failed").touch()
        (previous,), _ = self.restore_copy(self.partial)
        self.rclone("copy", "--include", previous, "vault:", self.partial)
        return self.program(harness.SERVER, "restore", "--from", self.partial, "--id=1", "--replace",
                            "--member=1=127.0.0.1:1", "--data", self.cluster.directory / "new")

    def test_the_messages_lead_to_a_complete_restore_or_name_the_loss(self) -> None:
        self.environment.update(RCLONE_RETRIES="1", RCLONE_LOW_LEVEL_RETRIES="1")
        self.follow()
        for n in range(100):  # Puts the first block before the tail that has the manifest.
            self.call("order.create", id=f"o-{n}", machine="parcel",
                      attributes={"phone": os.urandom(4000).hex()})
        damaged = [self.full_backup()]
        self.create("second")
        damaged.insert(0, self.full_backup())
        seq = self.create("last")
        self.finish_backup()
        self.assertIn(f"up to event {seq} ", self.restore_without(damaged).stdout)
        verified = self.program(harness.CTL, "backup", "verify", self.partial)
        self.assertEqual((verified.returncode, verified.stderr.count("its download has failed")), (0, 2))

        self.call("keep.hold", name="lawsuit")  # No log has this write, and it leaves no event.
        damaged.insert(0, self.full_backup())
        done = self.restore_without(damaged)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("It may have later writes", done.stderr)


class Failures(Downloading):
    def download_with(self, case: str) -> subprocess.CompletedProcess[str]:
        """Runs the download with an rclone that first executes one branch of a shell `case`."""
        wrapper = self.cluster.directory / "bin/rclone"
        wrapper.parent.mkdir(exist_ok=True)
        wrapper.write_text(f'#!/bin/sh\ncase $1 in {case};; esac\nexec {shutil.which("rclone")} "$@"\n')
        wrapper.chmod(0o700)
        return self.program("env", f"PATH={wrapper.parent}:{os.environ['PATH']}", harness.CTL, "backup",
                            "download", self.sealed, self.partial)

    def test_a_failed_download_is_not_restored_and_can_be_repeated(self) -> None:
        self.backup.mkdir()
        self.create("first")
        old = self.full_backup()
        self.create("second")
        newest = self.full_backup()
        inner = self.partial / self.backup.name

        self.assertIn("run the command again", self.download_with("cat) exit 1").stderr)
        self.assertEqual(list(inner.glob("*.tar")), [])
        self.assertIn("download is incomplete", self.program(harness.CTL, "backup", "verify", inner).stderr)
        self.assertEqual(self.download_with("none) true").returncode, 0)
        self.assertEqual(self.download_with("copy) exit 1").returncode, 1)
        for source in self.partial, inner, inner / newest:
            for done in (self.program(harness.CTL, "backup", "verify", source),
                         self.program(harness.SERVER, "restore", "--from", source, "--id=1",
                                      "--member=1=127.0.0.1:1", "--data", self.cluster.directory / "new")):
                self.assertNotEqual(done.returncode, 0)
                self.assertIn("run `quorderctl backup download` again", done.stderr)

        self.download_with('copyto) truncate -s 2048 "$4"; exit 1')
        self.assertEqual((inner / newest).stat().st_size, 2048)
        self.assertIn("download is incomplete", self.program(harness.CTL, "backup", "verify", inner).stderr)

        manifest = (inner / f"{old}.omitted").read_bytes()
        self.assertEqual(self.download_with("cat) exit 1").returncode, 1)
        self.assertEqual((inner / f"{old}.omitted").read_bytes(), manifest)
        self.assertEqual(self.download_with("none) true").returncode, 0)
        self.assertEqual([path.name for path in inner.glob("*.tar")], [newest])
        self.assertEqual(self.check(), [])

        for case in "lsf) exit 1", "lsf) exit 0":
            self.assertEqual(self.download_with(case).returncode, 1)
            self.assertIn("is incomplete", self.program(harness.CTL, "backup", "verify", inner).stderr)
            self.assertEqual(self.download_with("none) true").returncode, 0)
        # A kill leaves whatever exists during the listing.
        done = self.download_with(f"lsf) ls {self.partial}/*.incomplete >&2 || exit 1")
        self.assertEqual(done.returncode, 0)

        done = self.download_with("lsf) printf '9;%s.tar\\n' ../out /root a//b ./c")
        self.assertEqual((done.returncode, done.stderr.count("invalid path")), (1, 4), done.stderr)
        self.assertEqual(list(self.cluster.directory.glob("out.tar*")), [])


class WrongRemote(Downloading):
    def test_an_empty_or_unknown_remote_fails(self) -> None:
        for remote, message in (self.sealed, "contains no full backup"), ("typo:", "cannot list"):
            done = self.program(harness.CTL, "backup", "download", remote, self.partial)
            self.assertEqual((done.returncode, message in done.stderr), (1, True), done.stderr)


class Epochs(Downloading):
    def test_erasures_of_earlier_and_later_epochs(self) -> None:
        self.follow()
        self.create("early")
        before_branch = self.full_backup()
        until = self.call("order.create", id="branch", machine="parcel")["at"]
        self.erase_an_order("lost")
        self.full_backup()
        self.finish_backup()
        self.begin_epoch("--until", until)
        earlier = set(self.backup.glob("*.tar"))
        self.follow()
        (second_epoch,) = (path.name for path in set(self.backup.glob("*.tar")) - earlier)
        seq = self.create("reused")
        self.erase_an_order("again")
        newest = self.full_backup()
        self.finish_backup()

        self.assertEqual(self.download(), {newest})
        self.assertEqual(self.check(), [{before_branch}])
        self.assertIn("lost", (self.cluster.directory / "restored/lost.json").read_text())
        self.assertEqual(self.check("--until", until), [{before_branch, second_epoch}])
        self.assertEqual(self.restore_copy(self.partial, "--until", seq)[0], [second_epoch, before_branch])


class Sharing(Downloading):
    def outlast_the_skew(self) -> None:
        later = time.time() + 3
        harness.eventually(lambda: time.time() > later, what="a later second")

    def verify(self) -> tuple[str, list[dict[str, int]]]:
        done = self.program(harness.CTL, "backup", "verify", self.partial, "-ojson")
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stderr, json.loads(done.stdout)[-1]["overlaps"]

    def refusal(self, *words: object, status: int = 4) -> str:
        data = self.cluster.directory / "refused"
        done = self.program(harness.SERVER, "restore", "--from", self.backup, "--data", data, "--id=1",
                            "--member=1=127.0.0.1:1", *words)
        self.assertEqual((done.returncode, data.exists()), (status, False))
        return done.stderr

    def epochs(self) -> list[int]:
        return sorted({int(path.name.split(".")[1]) for path in self.backup.glob("*.log")})

    def erased_by(self, *words: object) -> list[str]:
        self.restore(*words)
        return [item["id"] for item in self.read_report()["erasures"]]

    def swap_node(self, leaving: str, coming: str) -> None:
        self.cluster.kill(1)
        self.cluster.data(1).rename(self.cluster.directory / leaving)
        (self.cluster.directory / coming).rename(self.cluster.data(1))
        self.start()

    def upload(self, host: str, *orders: str) -> int:
        """Creates orders, backs them up into the host's own directory, and adds that to the shared one."""
        shared, self.backup = self.backup, self.cluster.directory / "hosts" / host
        self.backup.parent.mkdir(exist_ok=True)
        self.follower = harness.Process([harness.CTL, "-e", self.cluster.address(1), "backup", "follow",
                                         self.backup, "--keep=14d"], stderr=subprocess.DEVNULL)
        harness.eventually(lambda: list(self.backup.glob("*.tar")), what="a full backup")
        seq: int = max(self.create(order) for order in orders)
        self.finish_backup()
        shutil.copytree(self.backup, shared, dirs_exist_ok=True)
        self.backup = shared
        return seq

    def copy_to_staging(self, host: str) -> int:
        """Backs up an order, which a staging copy then erases. Returns the time of its creation."""
        self.upload(host, "first")
        created_at: int = self.call("order.get", id="first")["created_at"]
        self.cluster.kill(1)
        shutil.copytree(self.cluster.data(1), self.cluster.directory / "production")
        self.start()
        self.begin_epoch()
        self.create("test-1")
        self.forget("first")
        return created_at


class OlderCopy(Sharing):
    def test_a_copy_with_an_older_epoch_erases_nothing(self) -> None:
        until = self.copy_to_staging("original-backup")
        while_copied = time.time_ns() // 1000
        self.outlast_the_skew()
        self.swap_node("staging", "production")
        self.begin_epoch()
        self.upload("production-backup", "real")
        self.swap_node("production", "staging")
        self.outlast_the_skew()
        self.upload("staging-backup", "test-2")
        _, copy, real = self.epochs()
        for words in [], ["--until", until], ["--accept=overlap"]:
            self.assertRegex(self.refusal(*words), f"epoch {real}: .*\n.*epoch {copy} wrote")
        self.assertIn("is not in that --epoch",
                      self.refusal("--open", "--until", while_copied, "--epoch", real, status=11))
        for words in [], ["--until", until], ["--until", while_copied]:
            self.assertEqual(self.erased_by(f"--staging-epochs={copy}", *words), [])
        # If that cluster was real, so was its erasure.
        for words in ["--epoch", real], ["--until", until]:
            self.assertEqual(self.erased_by("--accept=overlap", *words), ["first"])


class Successor(Sharing):
    def test_a_copy_of_the_successor_erases_nothing(self) -> None:
        self.upload("original-backup", "early")
        self.restore("--open", "--cluster=renamed")
        original, self.backup = self.backup, self.backup.with_name("renamed")
        self.copy_to_staging("production-backup")
        self.upload("staging-backup", "test-2")
        self.swap_node("staging", "production")
        self.outlast_the_skew()
        self.upload("production-backup", "real")
        (real, copy), self.backup = self.epochs(), original
        self.assertRegex(self.refusal("--successor=renamed"), f"id renamed\n.*epoch {real} wrote")
        self.assertEqual(self.erased_by("--successor=renamed", "--staging-epochs", copy), [])


class FormerId(Sharing):
    def test_a_copy_under_the_former_id_erases_nothing(self) -> None:
        self.upload("original-backup", "first")
        until = self.call("order.get", id="first")["created_at"]
        self.cluster.kill(1)
        shutil.copytree(self.cluster.data(1), self.cluster.directory / "staging")
        self.start()
        self.restore("--open", "--cluster=renamed")
        original, renamed = self.backup, self.backup.with_name("renamed")
        self.backup = renamed
        self.upload("production-backup", "real-1")
        self.outlast_the_skew()

        self.backup = original
        self.swap_node("production", "staging")
        self.begin_epoch()
        self.forget("first")
        self.upload("staging-backup", "test")
        copy = self.epochs()[-1]

        self.backup = renamed
        self.swap_node("staging", "production")
        self.outlast_the_skew()
        self.upload("production-backup", "real-2")
        (real,), self.backup = self.epochs(), original
        self.assertIn("--successor none", self.refusal("--until", until, status=11))
        words = "--until", until, "--successor=renamed"
        self.assertRegex(self.refusal(*words), f"epoch {copy}: .*\n.*epoch {real} wrote")
        self.assertEqual(self.erased_by(*words, "--staging-epochs", copy), [])


class SharedBucket(Sharing):
    def test_only_writes_after_the_first_backup_of_the_newer_epoch_need_a_choice(self) -> None:
        until = self.copy_to_staging("production-backup")

        # The old cluster runs on after the new one has started, as in a prepared restore.
        self.swap_node("staging", "production")
        self.outlast_the_skew()
        self.upload("production-backup", "before")
        self.swap_node("production", "staging")
        self.upload("staging-backup", "test-2")
        during_staging = self.call("order.get", id="test-2")["created_at"]
        self.download()
        self.assertEqual(self.verify()[1], [])
        self.assertIn("'overlaps': []", str(self.restore_copy(self.sealed, "--until", until)))
        older, newer = self.epochs()
        self.assertIn("no other epoch overlaps", self.refusal("--epoch", older, status=11))
        self.assertEqual(self.erased_by("--staging-epochs", newer), [])

        self.swap_node("staging", "production")
        self.outlast_the_skew()
        seq = self.upload("production-backup", "real-1", "real-2", "real-3")
        self.download()
        warning, (overlap,) = self.verify()
        self.assertEqual((overlap["epoch"], overlap["events"]), (older, 3))
        choices = f"epoch {older}: .*\n  epoch {newer}: .*\n.*epoch {older} wrote about 3 more events"
        self.assertRegex(warning, choices)
        # A rewind restores the older epoch, but its report would read the newer one too.
        for words in [], ["--open"], ["--until", until], ["--accept=overlap"], ["--epoch", older]:
            self.assertRegex(self.refusal(*words), choices)
        self.assertIn("no usable full backup of epoch 7", self.refusal("--epoch=7", status=11))
        self.assertIn("has no epoch 7", self.refusal("--staging-epochs=7", status=11))

        both_real = "--accept=overlap", "--epoch"
        self.check(*both_real, newer)
        self.restore(*both_real, newer)
        self.assertRegex(self.open().stdout, r"(?s)Two clusters.*Lost events.*: about 3\.")
        for words in [older, "--until", until], [older]:
            self.assertEqual(self.erased_by(*both_real, *words), ["first"])
        self.assertEqual(self.erased_by("--staging-epochs", newer, "--until", until), [])

        # If the old cluster's time was only ahead, its files are older than the new backup.
        segments = {path: path.stat().st_mtime for path in self.partial.glob("*/*.log")}
        for path in segments:
            os.utime(path, (0, overlap["from"] / 1e6 - 1))
        self.assertEqual(self.verify()[1], [])
        for path, modified in segments.items():
            os.utime(path, (0, modified))

        self.check(*both_real, older)
        self.check("--staging-epochs", newer)
        self.assertRegex(str(self.restore_copy(self.sealed, "--staging-epochs", newer)[1]),
                         f"up to event {seq} .*'unread': \\[\\]")

        # While the copy's files exist, the next restore needs the option too.
        self.restore("--staging-epochs", newer)
        self.open("--accept-loss")
        self.upload("restored-backup", "real-4")
        self.assertRegex(self.refusal(), choices)
        for words in [], ["--until", until], ["--until", during_staging]:
            self.assertEqual(self.erased_by("--staging-epochs", newer, *words), [])
        self.download()
        self.assertRegex(self.verify()[0], choices)

        # If both were real, only a point in one of them needs an epoch.
        self.restore("--accept=overlap")
        self.open("--accept-loss")
        self.call("order.get", id="real-4")
        in_both = "--accept=overlap", "--until", during_staging
        self.assertRegex(self.refusal(*in_both), choices)
        self.assertIn("is not in that --epoch",
                      self.refusal(*in_both, "--epoch", self.epochs()[-1], status=11))
