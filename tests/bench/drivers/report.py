"""Formats the results of tests/bench/applications as a Markdown table and as an SVG chart."""

from statistics import median
from typing import NamedTuple

from drivers.programs import Measurement

WORKLOADS = {"events": "shop events", "reads": "linearizable reads",
             "local-reads": "local reads on the leader"}
# The chart, in pixels.
LABEL_WIDTH, PANEL_WIDTH, BAR_WIDTH_MAX = 130, 325, 240
LEGEND_HEIGHT, TITLE_HEIGHT, ROW_HEIGHT, BAR_HEIGHT = 36, 44, 34, 11
STYLE = """<style>
svg{--text:#1c2430;--soft:#5c6778;--box:#fff;--ours:#2f6bff;--theirs:#b4bcc9;background:var(--box);
font:13px system-ui,sans-serif}
@media(prefers-color-scheme:dark){
svg{--text:#e6eaf2;--soft:#9aa4b6;--box:#12171f;--ours:#7aa2ff;--theirs:#566174}}
text{fill:var(--text);dominant-baseline:central}.title{font-weight:600}.rate{fill:var(--soft);font-size:11px}
.ours{fill:var(--ours)}.theirs{fill:var(--theirs)}
</style>"""


class Row(NamedTuple):
    workload: str
    callers: int
    client: str
    postgres_driver: str
    pool_size: int
    ours: list[Measurement]  # One for each round.
    theirs: list[Measurement]

    def medians(self, figure):
        return [median(getattr(one, figure) for one in side) for side in (self.ours, self.theirs)]

    def ratios(self, figure):
        return [getattr(our, figure) / getattr(their, figure) for our, their in zip(self.ours, self.theirs)]


def rounded(value):
    return f"{float(f'{value:.3g}'):,.0f}"


def by_load(rows):
    loads = {}
    for row in sorted(rows, key=lambda row: (list(WORKLOADS).index(row.workload), -row.callers)):
        callers = "one caller" if row.callers == 1 else f"{row.callers} callers"
        loads.setdefault((WORKLOADS[row.workload], callers), []).append(row)
    return loads


def table(rows):
    lines = ["| Quorder / PostgreSQL | calls a second | ratio (lowest to highest) | mean µs for a call "
             "| µs of the client's CPU | ratio of CPU |", "| --- " * 6 + "|"]
    for (workload, callers), group in by_load(rows).items():
        lines.append(f"| **{workload}, {callers}** " + "| " * 5 + "|")
        for row in group:
            rate, mean, cpu = (" / ".join(map(rounded, row.medians(name))) for name in Measurement._fields)
            pool = f", pool of {row.pool_size}" if row.callers > 1 else ""
            ratios = row.ratios("rate")
            lines.append(f"| {row.client} / {row.postgres_driver}{pool} | {rate} "
                         f"| {median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f}) "
                         f"| {mean} | {cpu} | {median(row.ratios('cpu_us')):.2f} |")
    return "\n".join(lines)


def text(x, y, content, style="label"):
    return f'<text class="{style}" x="{x:.0f}" y="{y:.0f}">{content}</text>'


def bar(x, y, width, side, *label):
    return (f'<rect class="{side}" x="{x}" y="{y}" width="{width:.0f}" height="{BAR_HEIGHT}" rx="2"/>'
            + text(x + width + 6, y + BAR_HEIGHT / 2, *label))


def panel(column, top, title, rows):
    left = LABEL_WIDTH + column * PANEL_WIDTH
    scale = BAR_WIDTH_MAX / max(rate for row in rows for rate in row.medians("rate"))
    yield text(left, top + TITLE_HEIGHT - 18, title, "title")
    for number, row in enumerate(rows):
        y = top + TITLE_HEIGHT + number * ROW_HEIGHT
        ours, theirs = row.medians("rate")
        if column == 0:
            yield text(15, y + BAR_HEIGHT, row.client)
        yield bar(left, y, ours * scale, "ours", rounded(ours), "rate")
        yield bar(left, y + BAR_HEIGHT + 2, theirs * scale, "theirs", rounded(theirs), "rate")


def chart(rows):
    """Draws a panel with its own scale for each load, two in a line."""
    loads = by_load(rows)
    panel_height = TITLE_HEIGHT + len(rows) // len(loads) * ROW_HEIGHT
    width, height = LABEL_WIDTH + 2 * PANEL_WIDTH, LEGEND_HEIGHT + (len(loads) + 1) // 2 * panel_height + 8
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" width="{width}" '
             f'height="{height}">', STYLE, bar(LABEL_WIDTH, 18, 22, "ours", "Quorder"),
             bar(LABEL_WIDTH + 105, 18, 22, "theirs", "PostgreSQL, with the language's usual driver")]
    for number, ((workload, callers), group) in enumerate(loads.items()):
        parts += panel(number % 2, LEGEND_HEIGHT + number // 2 * panel_height,
                       f"{workload.capitalize()} a second, {callers}", group)
    return "\n".join([*parts, "</svg>\n"])
