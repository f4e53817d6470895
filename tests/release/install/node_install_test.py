"""
Goal: the manual's commands install the Node.js client with the npm of Node.js 26 and the newest npm,
and `npm ci` works in a clone of the user's project.
Method: run each command in a new project next to a copy of the source. Commit the project, and clone it
elsewhere. Run `npm ci` there with an empty cache, and then the first program of the client's README on a real
node.
"""

import os
import pathlib
import re
import shutil
import tempfile

import pytest

import harness
from harness import ROOT
from harness.needs import SUPPORT, passes

pytestmark = [pytest.mark.step("packages"), pytest.mark.needs("npm")]

URL = "https://git.example/quorder.git"
README = (ROOT / "src/client/node/README.md").read_text()
PROGRAM = re.findall(r"```js\n(.*?)```", README, re.S)[0]
PRINTED = "paid, at version 2\nis PAID now and accepts cancel, correct, ship\n"
GIT = "git -c user.name=test -c user.email=test@localhost -c commit.gpgsign=false"
COMMIT_ALL = f"git init --quiet && git add . && {GIT} commit --quiet --message all"


def command(page, containing):
    """Returns the line of a page that runs npm and contains a string."""
    [found] = [line for line in re.findall("^npm .*", (ROOT / page).read_text(), re.M) if containing in line]
    return found


class Installation:
    nodes = 1
    machines = (harness.definition("order").read_text(),)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="quorder-npm-")))
        cls.path = os.environ["PATH"]

    def setUp(self):
        super().setUp()
        self.place = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        self.source, self.project = self.place / "quorder", self.place / "shop"
        for name in passes("git", "ls-files", "--cached", "--others", "--exclude-standard", "package.json",
                           "src/client/node", cwd=ROOT).splitlines():
            (self.source / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(ROOT / name, self.source / name)
        self.shell(COMMIT_ALL, self.source)
        self.project.mkdir()
        (self.project / "package.json").write_text('{"name": "shop", "version": "1.0.0"}')
        (self.project / ".gitignore").write_text("node_modules\n")

    def shell(self, line, directory, cache="cache"):
        environment = dict(os.environ, PATH=self.path, npm_config_cache=str(self.place / cache),
                           npm_config_audit="false", npm_config_update_notifier="false")
        return passes("sh", "-ec", line, cwd=directory, env=environment)

    def install(self, line):
        commit = self.shell("git rev-parse HEAD", self.source).strip()
        self.shell(line.replace(URL, self.source.as_uri()).replace("COMMIT", commit), self.project)

    def check_program(self, project):
        program = re.sub("127[^']*", self.cluster.address(1), PROGRAM).replace("o-9", self.place.name)
        (project / "pay.mjs").write_text(program)
        self.assertEqual(self.shell("node pay.mjs", project), PRINTED)
        self.shell("""node -e 'require("quorder/testing"); require.resolve("quorder/browser")'""", project)

    def check_clone(self):
        self.shell(f"{COMMIT_ALL} && git clone --quiet . ../clone", self.project)
        shutil.rmtree(self.source)
        shutil.rmtree(self.project)
        self.shell("npm ci", self.place / "clone", cache="empty")
        self.check_program(self.place / "clone")

    def check_from_source(self, line):
        """Installs the client, and then a later commit with the same version."""
        self.install(line)
        self.assertEqual(self.shell("git status --porcelain --ignored", self.source), "")
        self.shell(f"echo '// later' >>src/client/node/browser.js && {COMMIT_ALL}", self.source)
        self.install(line)
        self.shell("""grep '// later' "$(node -p 'require.resolve("quorder/browser")')" """, self.project)
        self.check_clone()

    def test_the_file_of_a_release(self):
        line = command("src/client/node/README.md", "npm install")
        self.assertIn(line, command("docs/build/browser.md", "npm install"))
        self.shell("npm pack ../quorder/src/client/node", self.project)
        self.install(line)
        self.check_clone()

    def test_without_a_registry(self):
        line = re.findall("`(npm install --offline .*?)`", README)[0]
        version = re.findall(r"msgpack-([\d.]+)\.tgz", line)[0]
        self.shell(f"npm pack ../quorder/src/client/node @msgpack/msgpack@{version}", self.project,
                   cache="other")
        self.install(line)
        self.check_program(self.project)

    def test_a_checkout(self):
        self.check_from_source(command("src/client/node/README.md", "--silent ../"))

    def test_a_git_url(self):
        self.check_from_source(command("src/client/node/README.md", URL))

    def test_the_examples_in_a_checkout(self):
        self.shell(command("cluster/examples/README.md", "npm install"), self.source)
        self.check_program(self.source)


class Bundled(Installation, harness.Test):
    def test_a_folder_without_packing(self):
        self.install("npm install ../quorder/src/client/node")
        self.check_program(self.project)

    def test_a_git_url_without_packing(self):
        self.install(f"npm install 'git+{URL}#COMMIT'")
        self.check_program(self.project)


class Newest(Installation, harness.Test):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        passes(SUPPORT / "npm-install", "--prefix", cls.folder / "npm", "npm@latest")
        cls.path = f"{cls.folder}/npm/node_modules/.bin:{cls.path}"
