"""Measures Quorate on servers against etcd and etcdctl by hand. tests/bench/run starts it."""

import argparse
import datetime
import itertools
import json
import pathlib
import signal
import subprocess
import sys
import time

from . import machine, page
from .clusters import make_machines
from .intervals import ROUNDS_MIN, ratios_of
from .measures import MEASURES, ROWS

ROOT = pathlib.Path(__file__).resolve().parents[3]
OUT = ROOT / "docs" / "performance"


def parse():
    parser = argparse.ArgumentParser("tests/bench/run", description=__doc__)
    parser.add_argument("--only", nargs="*", choices=MEASURES, default=list(MEASURES),
                        help="the other results of today stay; without a name, only the page is written")
    parser.add_argument("--minutes", type=float, default=10,
                        help=f"after {ROUNDS_MIN} rounds, how long a series may go on while its interval is wide")
    parser.add_argument("--mib", type=int, nargs="+", default=[64, 1024, 8192], help="sizes of the data")
    parser.add_argument("--out", type=pathlib.Path, default=OUT, help="another folder; the manual then stays as it is")
    parser.add_argument("--quorate", default=ROOT / "build/tools/quorate/quorate", help="another build")
    parser.add_argument("--earlier-simulator", help="quorate-sim of another commit; without it, that row is not measured")
    parser.add_argument("--etcd", help="with etcdctl beside it; default: 3.6 of tools/etcd-versions")
    options = parser.parse_args()
    options.etcd = options.etcd or subprocess.check_output([ROOT / "tools/etcd-versions", "--path", "3.6"], text=True).strip()
    options.etcdctl = pathlib.Path(options.etcd).with_name("etcdctl")
    options.versitygw = lambda: subprocess.check_output(
        [ROOT / "tools/kube-versions", "--path", "versitygw"], text=True).strip() + "/versitygw"
    options.load = ROOT / "build/tests/bench/load_client"
    for program in (options.quorate, options.etcd, options.etcdctl, options.load):
        if not pathlib.Path(program).is_file():
            parser.error(f"{program} is missing")
    if min(options.mib) < 1:
        parser.error(f"--mib {min(options.mib)}: must be 1 or more")
    return options


def run_series(series, minutes):
    """{(row, MiB): {"rounds": pairs, "no_verdict": text or None}}"""
    rounds, others, end = {}, machine.OthersWork(), time.monotonic() + 60 * minutes
    for number in itertools.count(1):
        for key, pair in series(number % 2 == 1).items():
            rounds.setdefault(key, []).append([float(f"{value:.5g}") for value in pair])
            print(*key, *rounds[key][-1], file=sys.stderr, flush=True)
        if number >= ROUNDS_MIN and (time.monotonic() > end or all(
                ratio.is_within(ROWS[row].narrow) for (row, _), pairs in rounds.items() for ratio in ratios_of(pairs))):
            busy = others.why_too_busy()
            return {key: {"rounds": pairs, "no_verdict": busy} for key, pairs in rounds.items()}


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # the first process of a namespace would ignore it
    options = parse()
    options.out.mkdir(parents=True, exist_ok=True)
    file = options.out / "rounds.json"
    days = json.loads(file.read_text()) if file.exists() else {}
    date = datetime.date.today().isoformat()  # a run that passes midnight is still one run

    def keep(results):
        today = days.setdefault(date, {"machine": machine.description(), "results": {}})
        for (row, mib), result in results.items():
            today["results"].setdefault(row, {})[str(mib)] = result
        # An earlier day stays as long as it has the only figure of a row.
        last = dict(sorted(days.items())[-2:])
        rows = {row for day in last.values() for row in day["results"]}
        earlier = {date: day for date, day in sorted(days.items()) if day["results"].keys() - rows}
        file.write_text(json.dumps(earlier | last) + "\n")

    too_large = {mib: why for mib in options.mib if (why := machine.why_too_small(mib))}
    options.mib = sorted(set(options.mib) - set(too_large))
    if not options.mib:
        raise SystemExit(f"{too_large[min(too_large)]}; nothing was measured")
    if "repairs" in options.only:
        keep({("pause", mib): {"rounds": [], "no_verdict": why} for mib, why in too_large.items()})
    make_machines()
    for name in options.only:
        for series in MEASURES[name](options):
            keep(run_series(series, options.minutes))
    if days:
        print(page.write(days, options.out, OUT.with_suffix(".md") if options.out == OUT else None))


main()
