#!/usr/bin/env python3
"""What the claims of an idle cluster cost, and whether they hold all the time; prints one JSON object.

    tests/bench/idle_bench.py cost --etcd PATH --baseline OLDER_QUORATE [--minutes 10]
    tests/bench/idle_bench.py claims --etcd PATH [--minutes 60]

A cluster has three servers and a continuous backup. `cost` runs both programs side by side, and asks neither anything.
`claims` reads the agents' metrics, which repeats no check, and only now and then `status`, which does.
"""

import argparse
import contextlib
import json
import os
import re
import statistics
import subprocess
import tempfile
import time
import urllib.request

import proc

METRICS_PORT_OFFSET = 2
STATUS_PERIOD_S = 17 * 60  # longer than any result counts (core/rules/claims.hpp)


@contextlib.contextmanager
def cluster(program, etcd, port):
    """Yields a function that runs a verb, and returns its output."""
    with tempfile.TemporaryDirectory() as work:
        def verb(*words):
            return subprocess.run([program, *words, "--dir", f"{work}/data"], stdout=subprocess.PIPE, text=True).stdout
        os.mkdir(f"{work}/store")
        try:
            verb("up", "--detach", "--etcd", etcd, "--port-base", str(port), "--backup", f"file://{work}/store")
            verb("wait")
            if not verb("status").startswith("healthy"):
                raise SystemExit(f"{program}: the cluster is not healthy")
            yield verb
        finally:
            verb("down")


def cost(options):
    with cluster(options.quorate, options.etcd, 31379) as ours, cluster(options.baseline, options.etcd, 31479) as theirs:
        agents = [[one["agent_pid"] for one in json.loads(verb("status", "--output", "json"))["members"]]
                  for verb in (ours, theirs)]

        def used():
            return [sum(proc.cpu_s(pid) + proc.ended_children_cpu_s(pid) for pid in pids) for pids in agents]
        time.sleep(15)  # so that no periodic check falls on an end of the measured span
        minutes = []
        for _ in range(options.minutes):
            before = used()
            time.sleep(60)  # the measured span itself
            minutes.append([now - then for now, then in zip(used(), before)])
    mine, baseline = map(sum, zip(*minutes))
    error = 2 * statistics.stdev(a / b for a, b in minutes) / len(minutes) ** 0.5
    return {"agents_cpu_s": mine, "baseline_cpu_s": baseline, "ratio": mine / baseline, "two_standard_errors": error,
            "target": 1.1}


def claims(options):
    result = {"samples": 0, "not_holding": [], "status": []}
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with cluster(options.quorate, options.etcd, 31379) as verb:
        began = time.monotonic()
        while (age := time.monotonic() - began) < 60 * options.minutes:
            time.sleep(2)  # between two samples
            for host in ("127.0.0.1", "127.0.0.2", "127.0.0.3"):
                with direct.open(f"http://{host}:{31379 + METRICS_PORT_OFFSET}/metrics") as page:
                    samples = re.findall(r"^(quorate_claim_\S+) (\S+)$", page.read().decode(), re.M)
                if not samples:
                    raise SystemExit(f"{host} has no metrics of claims")
                result["samples"] += len(samples)
                result["not_holding"] += [f"{age:.0f}s {host} {name}" for name, value in samples if float(value)]
            if age > STATUS_PERIOD_S * (len(result["status"]) + 1):
                result["status"].append(verb("status").partition("\n")[0])
        result["status"].append(verb("status").partition("\n")[0])
    return result


def main():
    cases = {"cost": (cost, 10), "claims": (claims, 60)}
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("case", choices=cases)
    parser.add_argument("--quorate", default="build/tools/quorate/quorate")
    parser.add_argument("--baseline")
    parser.add_argument("--etcd", required=True)
    parser.add_argument("--minutes", type=int)
    options = parser.parse_args()
    if options.case == "cost" and not options.baseline:
        parser.error("cost needs --baseline")
    run, minutes = cases[options.case]
    options.minutes = options.minutes or minutes
    print(json.dumps(run(options), indent=2))


if __name__ == "__main__":
    main()
