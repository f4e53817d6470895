"""Does jobs through quorderctl. The CPU time of its start counts only in get()."""

import datetime
import json
import re
from collections.abc import Iterable

from common.usage import children_seconds
from features import bare, scenes
from features.stage import Job, expect


def timed(job: Job, *words: object, text: str = "") -> str:
    with job.timed(children_seconds, job.stage.ctl_start_seconds):
        return job.stage.ctl(*words, text=text)


def count_ids(job: Job, output: str) -> int:
    """Returns the number of the job's orders that the output names."""
    return len(set(re.findall(rf"{job.machine}-\d+", output)))


def print_orders(job: Job, command: str) -> int:
    """The machine is the command's last argument."""
    return count_ids(job, timed(job, *command.split(), job.machine))


def get(job: Job) -> int:
    with job.timed(children_seconds):
        return sum(order in job.stage.ctl("order", "get", order) for order in job.ids)


def feed(job: Job, output: str) -> int:
    return print_orders(job, f"feed tail --no-follow -o {output} --from-seq {job.from_seq} --machine")


def count_reasons(job: Job) -> int:
    output = timed(job, "order", "count", job.machine, "--why", "--all")
    return job.count if re.search(rf"\b{job.count}\b", output.replace(",", "")) else 0


def run_checked(job: Job, *words: object, text: str = "") -> int:
    """For commands whose effect the scene checks in the node."""
    timed(job, *words, text=text)
    return job.count


def batch(job: Job, kind: str, requests: Iterable[bare.Params]) -> int:
    lines = "".join(json.dumps({"op": kind, **params}) + "\n" for params in requests)
    return run_checked(job, "order", "batch", job.file("jsonl", lines))


def create_in_batches(job: Job) -> int:
    return batch(job, "create", job.creations())


def send_in_batches(job: Job) -> int:
    return batch(job, "transition", bare.payments(job))


def import_export(job: Job, output: str) -> int:
    options = () if output == "csv" else ("-o", output)
    with scenes.stored(job.stage, job.shape, job.count) as source:
        text = job.stage.ctl("order", "export", source.machine, *options).replace(source.machine, job.machine)
    return run_checked(job, "order", "import", job.file(output, text))


def import_lines(job: Job) -> int:
    goods, prices = job.shape.values["goods"], job.shape.values["prices"]
    rows = "".join(f"{order},{sku},{goods[sku]},{prices[sku]}\n" for order in job.ids for sku in goods)
    return run_checked(job, "order", "import", job.file("csv", "id,SKU,Qty,Price\n" + rows),
                       "--machine", job.machine, "--state", "NEW",
                       "--map", "Qty=goods[SKU]", "--map", "Price=prices[SKU]")


def send_file(job: Job) -> int:
    path = job.file("csv", "id,payment\n" + "".join(f"{order},{order}\n" for order in job.ids))
    return run_checked(job, "order", "send", path, "--machine", job.machine, "--state", "PAID")


def send_to_selection(job: Job) -> int:
    path = job.file("jsonl", job.stage.ctl("order", "list", job.machine, "--all", "-o", "jsonl"))
    return run_checked(job, "order", "transition", "--selection", path, "pay", "--reason", "r",
                       "--request-id", "selection")


def forget(job: Job) -> int:
    return run_checked(job, "order", "forget", "-", "--reason", "r", text="\n".join([*job.ids, ""]))


def undo_words(job: Job) -> list[str]:
    """Selects the events from the job's first position on."""
    (first,) = job.stage.call("feed.read", from_seq=job.from_seq, limit=1)["events"]
    since = datetime.datetime.fromtimestamp(0, datetime.UTC) + datetime.timedelta(microseconds=first["at"])
    return ["order", "undo", "--actor", scenes.WRONG_ACTOR, "--since", f"{since:%Y-%m-%dT%H:%M:%S.%fZ}"]


def undo(job: Job) -> int:
    return run_checked(job, *undo_words(job), "--reason", "r")


def preview_undo(job: Job) -> int:
    report = json.loads(timed(job, *undo_words(job), "--dry-run", "-o", "json"))
    expect(report["undone"], job.stage.call("order.count", machine=job.machine)["total"], "steps to undo")
    return job.count


def plan(job: Job) -> int:
    path = job.file("yaml", job.shape.source(job.machine, 2))
    report = json.loads(timed(job, "machine", "plan", path, "-o", "json"))
    return sum(version["live"] for version in report["machines"][0]["orders"])


def migrate(job: Job) -> int:
    output = timed(job, "machine", "migrate", job.machine, "--accept", ",".join(bare.ACCEPTED), "-o", "json")
    return int(json.loads(output)["migrated"])


def put_resources(job: Job) -> int:
    path = job.file("csv", "name,capacity\n" + "".join(f"{name},5\n" for name in job.ids))
    return run_checked(job, "resource", "put", path, "--kind", job.machine)
