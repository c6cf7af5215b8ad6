"""The table and the plots of docs/performance.md, and the table of verdicts that the command prints.

The manual has only the newest figure of each row. Dates, targets and verdicts are for the terminal.
"""

import re

import matplotlib
from matplotlib.figure import Figure

from .intervals import Ratio, ratios_of, verdict_of
from .measures import ROWS

MARKS = ("<!-- tests/bench/run writes from here -->", "<!-- to here -->")
PLOTS = {"pause": "longest pause of writes in a repair", "repair": "from a lost volume to three voters",
         "processor": "processor time of an idle server", "memory": "memory of an idle server"}


def figure(number):
    return f"{number:.0f}" if number >= 100 else f"{number:#.3g}".rstrip(".")


def cell(row, result):
    if result is None:
        return "not measured"
    if len(result["rounds"]) < 2:
        return f"no verdict: {result['no_verdict'] or 'too few rounds'}"
    ratios = ratios_of(result["rounds"])
    verdict = f"no verdict: {result['no_verdict']}" if result["no_verdict"] else verdict_of(ratios, row.limit, row.is_minimum)
    return "<br>".join(f"{figure(one.value)}x ({figure(one.low)} to {figure(one.high)}); {figure(one.ours)} against "
                       f"{figure(one.baseline)} {row.unit}; {one.rounds} rounds" for one in ratios) + f"<br>**{verdict}**"


def agreement(results):
    if any(one is None or one["no_verdict"] or len(one["rounds"]) < 2 for one in results):
        return ""
    first, second = (ratios_of(one["rounds"]) for one in results)
    return "yes" if any(a.overlaps(b) for a in first for b in second) else "no"


def table(days):
    """`days`: {date: {"machine": text, "results": {row: {MiB: {"rounds": pairs, "no_verdict": text or None}}}}}."""
    more = ["the intervals overlap"] if len(days) == 2 else []
    lines = [["what", "against", "target", *(f"{date}, {day['machine']}" for date, day in days.items()), *more]]
    lines.append(["---"] * len(lines[0]))
    for name, row in ROWS.items():
        sizes = sorted({int(mib) for day in days.values() for mib in day["results"].get(name, {})})
        for mib in [mib for mib in sizes if mib >= row.from_mib] or [0]:
            results = [day["results"].get(name, {}).get(str(mib)) for day in days.values()]
            lines.append([row.what + (f", {mib} MiB" if mib else ""), row.against,
                          f"{row.limit}x at {'least' if row.is_minimum else 'most'}",
                          *(cell(row, one) for one in results), *(agreement(results) for _ in more)])
    return "\n".join("| " + " | ".join(line) + " |" for line in lines)


def newest_figures(days: dict) -> dict[str, dict[int, tuple[list[Ratio], str]]]:
    """{row: {MiB: (ratios, machine)}} of the last day on which nothing disturbed that series."""
    found: dict = {name: {} for name in ROWS}
    for _, day in sorted(days.items()):
        for name, results in day["results"].items():
            for mib, result in results.items():
                if len(result["rounds"]) > 1 and not result["no_verdict"]:
                    found[name][int(mib)] = ratios_of(result["rounds"]), day["machine"]
    return found


def table_for_manual(figures: dict) -> str:
    lines = [["what", "compared with", "Quorate", "baseline", "ratio", "rounds"], ["---"] * 6]
    machines = set()
    for name, row in ROWS.items():
        for mib, (ratios, machine) in sorted(figures[name].items()):
            if mib < row.from_mib:
                continue
            machines.add(machine)
            lines += [[row.what + (f", {mib} MiB" if mib else ""), row.against,
                       *(f"{figure(value)} {row.unit}".strip() for value in (one.ours, one.baseline)),
                       f"{figure(one.value)}x ({figure(one.low)} to {figure(one.high)})", str(one.rounds)] for one in ratios]
    return f"Hardware: {'; '.join(sorted(machines))}.\n\n" + "\n".join("| " + " | ".join(line) + " |" for line in lines)


def plot(figures, path):
    """Each ratio with its interval against the size of the data."""
    matplotlib.rcParams.update({"svg.fonttype": "none", "svg.hashsalt": "quorate", "font.size": 9})
    drawing = Figure(figsize=(8, 5), layout="constrained")
    for axes, (name, title) in zip(drawing.subplots(2, 2).flat, PLOTS.items()):
        for mib, (ratios, _) in figures[name].items():
            for one in ratios:
                axes.errorbar(mib, one.value, [[one.value - one.low], [one.high - one.value]], fmt="o",
                              color="C0", capsize=3)
        axes.axhline(1, color="C7", linestyle="--", label="baseline")
        axes.set(title=title, xlabel="MiB of data", ylabel="times the baseline", ylim=(0, None))
        axes.legend(loc="lower right")
    drawing.savefig(path, metadata={"Date": None, "Creator": None, "Format": None, "Type": None})


def write(days, folder, page):
    """Returns the table of verdicts. `page` may be None."""
    last = dict(sorted(days.items())[-2:])
    figures = newest_figures(days)
    plot(figures, folder / "cost-against-size.svg")
    if page:
        text = table_for_manual(figures)
        between = re.compile(f"{MARKS[0]}.*{MARKS[1]}", re.S)
        page.write_text(between.sub(lambda _: f"{MARKS[0]}\n\n{text}\n\n{MARKS[1]}", page.read_text()))
    return table(last)
