"""
Goal: a new Maven project can use the Java client as its README describes, and gets no dependency with it
except msgpack-core.
Method: outside the checkout, install a copy of the client, and build a project from the README's blocks.
Its tests let a timeout fire on a test node, without and with generated types. The first program runs on a
real node.
"""

import os
import pathlib
import re
import shutil
import tempfile

import pytest

import harness
from harness import ROOT, jvm
from system.generate import awkward

pytestmark = [pytest.mark.step("java"), pytest.mark.needs("java")]

README = (jvm.PROJECT / "README.md").read_text()
MACHINE = harness.definition("order")
TYPES = ROOT / "tests/system/generate"
ENUMS = awkward.definitions()["enums.yaml"]
TYPES_TEST = """class TypesTest {
  @org.junit.jupiter.api.Test
  void generatedTypesWork() {
    ParcelTest.main(new String[0]);
  }
}
"""
PRINTS_BUFFER = """class PrintsBuffer {
  public static void main(String[] args) throws Exception {
    First.main(args);
    System.out.println(org.msgpack.core.buffer.MessageBuffer.allocate(1).getClass().getSimpleName());
  }
}
"""
POM = """<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>service</artifactId>
  <version>1</version>
  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>
  <dependencies>
    {quorder}
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <version>5.11.4</version> <!-- The client itself is built with JUnit 6. -->
      <scope>test</scope>
    </dependency>
  </dependencies>
  <build><plugins>{plugins}</plugins></build>
</project>
"""


def block(language, containing):
    """Returns the block of the README that contains a string."""
    [found] = [one for one in re.findall(f"```{language}\n(.*?)```", README, re.S) if containing in one]
    return found


class Installation(harness.Test):
    nodes = 1
    machines = (MACHINE.read_text(),)

    def install(self, directory):
        """Installs a copy of the client under a version of its own. Returns the dependency on it."""
        shutil.copytree(jvm.PROJECT, directory, ignore=shutil.ignore_patterns("target"))
        pom, dependency = (directory / "pom.xml").read_text(), block("xml", "<dependency>")
        version = re.search("<version>.*</version>", pom)[0]
        self.assertIn(version, dependency)
        unique = version.replace("</", f"-test{os.getpid()}</")
        (directory / "pom.xml").write_text(pom.replace(version, unique, 1))
        log = jvm.maven("install", "-Dmaven.test.skip", project=directory)
        self.addCleanup(shutil.rmtree, pathlib.Path(re.search(r"Installing .* to (.*\.jar)", log)[1]).parent)
        return dependency.replace(version, unique)

    def test_a_new_project(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        service = directory / "service"
        # The same plugins as the client's, so that Maven downloads no others.
        plugins = re.findall(r"<artifactId>maven-.*</artifactId>\s*<version>.*</version>",
                             (jvm.PROJECT / "pom.xml").read_text())
        files = {
            "pom.xml": POM.format(quorder=self.install(directory / "client"),
                                  plugins="".join(f"<plugin>{one}</plugin>" for one in plugins)),
            "machines/order.yaml": MACHINE.read_text(),
            "src/main/java/First.java": jvm.EXAMPLES[0].read_text(),
            "src/main/java/PrintsBuffer.java": PRINTS_BUFFER,
            **{path.name: path.read_text() for path in TYPES.glob("*.yaml")},
            "enums.yaml": ENUMS,
            "src/test/java/ParcelTest.java": (TYPES / "programs" / "ParcelTest.java").read_text(),
            "src/test/java/TypesTest.java": TYPES_TEST,
            "src/test/java/CheckoutTest.java": block("java", "class CheckoutTest")}
        for name, text in files.items():
            (service / name).parent.mkdir(parents=True, exist_ok=True)
            (service / name).write_text(text)
        harness.output(
            [jvm.BUILD / "tools" / "ctl" / "quorderctl", "machine", "generate", "parcel.yaml", "enums.yaml",
             "till.yaml", "till@2.yaml", "till@3.yaml",
             "--language", "java", "--out", "src/main/java/machines"], cwd=service)
        log = jvm.maven("test", "dependency:build-classpath", "-DincludeScope=runtime",
                        "-Dmdep.outputFile=libraries", project=service)
        self.assertRegex(log, "Tests run: 2, Failures: 0, Errors: 0, Skipped: 0")

        libraries = (service / "libraries").read_text()
        self.assertEqual([pathlib.Path(jar).parts[-3] for jar in libraries.split(":")],
                         ["quorder", "msgpack-core"])
        # MessageBufferU is the buffer that works without Unsafe.
        for program, last_line in ("First", ""), ("PrintsBuffer", "MessageBufferU\n"):
            done = harness.run(
                ["java", *jvm.FRUGAL, "-cp", f"{service}/target/classes:{libraries}", program], text=True,
                env=dict(os.environ, QUORDER_ENDPOINTS=self.cluster.address(1)), capture_output=True,
                check=True)
            self.assertEqual(done.stdout, block("text", "not yet") + last_line)
            self.assertNotIn("Unsafe", done.stderr)
