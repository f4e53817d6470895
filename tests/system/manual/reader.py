"""Follows a page of the manual like a reader. README.md has the conventions."""

import contextlib
import os
import re
import shlex
import signal
import subprocess

import harness
from harness import BUILD, ROOT
from system.manual import page

PROGRAMS = ("src/server", "tools/ctl", "tools/gate", "tools/relay", "tools/replay", "tools/bench")
QUICKSTART = "127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403"
# Ports that pages use for nodes, a gateway and an application, with their offsets in the test's range.
PORTS = {7401: 1, 7411: 12, 7480: 10, 8000: 11}
HOSTS = ROOT / "tests/system/manual/hosts.bash"
# Programs that continue a page in Chromium.
VISITS = {"tracking-page.md": "system.manual.tracking_page", "browser.md": "system.manual.live_list"}


def localized(text, cluster):
    """Replaces the addresses of a page with those that the test has reserved."""
    text = text.replace(QUICKSTART, cluster.address(1))
    for port, offset in PORTS.items():
        text = text.replace(f"127.0.0.1:{port}", f"127.0.0.1:{cluster.base + offset}")
        text = text.replace(f"http.server {port}", f"http.server {cluster.base + offset}")
        text = re.sub(rf"(10\.0\.0\.[^\s:]+):{port}", rf"\1:{cluster.base + offset}", text)
    return text.replace("10.0.0.", "127.0.1.")


def script_of(steps, results):
    """Returns a script that writes the output and the status of command N to `N` and `N.status`."""
    uses_hosts = any("ssh root@" in step.text for step in steps)
    lines = [f". {shlex.quote(str(HOSTS))} || exit"] if uses_hosts else []
    for number, step in enumerate(steps):
        if isinstance(step, page.File):
            lines.append(f"printf %s {shlex.quote(step.text)} >{shlex.quote(step.name)}")
        else:
            result = shlex.quote(str(results / str(number)))
            # The last subshell restores `$?` for the next command of the page.
            lines.append(f"{{ {step.text}\n}} >{result} 2>&1; status_=$?; echo $status_ >{result}.status; "
                         "(exit $status_)")
    return "\n".join(lines) + "\n"


def prepare(cluster):
    """Creates the reader's folder. Returns it, and the reader's environment."""
    folder = cluster.directory / "page"
    for path in (folder / "build", cluster.directory / "node_modules"):
        path.mkdir(parents=True)
    (folder / "cluster").symlink_to(ROOT / "cluster")
    (folder / "build" / "release").symlink_to(BUILD)
    (cluster.directory / "node_modules" / "quorder").symlink_to(ROOT / "src" / "client" / "node")
    (cluster.directory / "package.json").write_text("{}")  # Hides the package.json of the repository.
    environment = {name: value for name, value in os.environ.items() if not name.startswith("QUORDER_")}
    path = [*(BUILD / name for name in PROGRAMS), os.environ["PATH"]]
    return folder, dict(environment, PATH=os.pathsep.join(map(str, path)),
                        QUORDER_ENDPOINTS=cluster.address(1),
                        PYTHONPATH=str(ROOT / "src" / "client" / "python"), PYTHONUNBUFFERED="1",
                        no_proxy="*", LC_ALL="C.UTF-8", TZ="UTC")


def run(steps, cluster):
    """Yields each command with its output and status. The status is None if the command did not end."""
    folder, environment = prepare(cluster)
    results = cluster.directory / "results"
    results.mkdir()
    script = results / "script"
    script.write_text(localized(script_of(steps, results), cluster))
    with harness.Process(["bash", script], cwd=folder, env=environment, stdin=subprocess.DEVNULL,
                         start_new_session=True) as shell:
        try:
            with contextlib.suppress(subprocess.TimeoutExpired):
                shell.wait(harness.HANG)
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(shell.pid, signal.SIGKILL)  # Also ends the page's background jobs.
    for number, step in enumerate(steps):
        if isinstance(step, page.Command):
            output, status = results / str(number), results / f"{number}.status"
            yield (step, output.read_text() if output.exists() else "",
                   int(status.read_text()) if status.exists() else None)


def fault_of(expected, output, status):
    if status is None:
        return "did not end"
    if not page.matches(expected, output):
        return "printed something else"
    if status != 0 and not "".join(expected).strip(page.ANYTHING + " "):
        return f"ended with status {status}, but the page shows no error"
    return None


def check(path):
    """Runs a page, and fails with all its faults."""
    steps = page.steps_of(path.read_text())
    faults = [] if any(isinstance(step, page.Command) for step in steps) else [f"{path}: no commands"]
    if path.name in VISITS:
        line = ["env", f"QUORDER_BUILD={BUILD}", str(harness.PYTHON), "-m", VISITS[path.name]]
        steps.append(page.Command(0, shlex.join(line)))
    cluster = harness.Cluster(f"manual-{path.stem}", nodes=1)
    try:
        for command, output, status in run(steps, cluster):
            expected = localized("\n".join(command.expected), cluster)
            fault = fault_of(expected.splitlines(), output, status)
            if fault:
                faults.append(f"{path}:{command.line}: {fault}\n$ {command.text}\n"
                              f"-- the page shows\n{expected}\n-- the output is\n{output}")
    finally:
        cluster.end()
    logs = (log.read_text(errors="replace") for log in cluster.directory.glob("hosts/*/*.log"))
    faults += filter(harness.FAULTS.search, logs)
    assert not faults, "\n".join(faults)
