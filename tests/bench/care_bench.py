#!/usr/bin/env python3
"""What Quorate's care for space costs and saves, and how it copes with size; prints one JSON object.

    meson compile -C build load_client
    tests/bench/care_bench.py --etcd "$(tools/etcd-versions --path 3.6)" churn|defragment|idle|replace|life [--mib N]

Three members on loopback without TLS. Every process started here is ended here.
"""

import argparse
import base64
import contextlib
import http.client
import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import time

import proc
from system_bench import Bare, Supervised, address, free_base, post, until, url

QUOTA = 8 << 30
# With values of 64 KiB, the default would keep a GiB of the log in the memory of each member.
SNAPSHOT_COUNT = 1000


def urls(cluster):
    return ",".join(url(cluster.base, k) for k in range(3))


def load(options, cluster, mode, *words):
    ran = subprocess.run([options.load, mode, urls(cluster), *map(str, words)], check=True, capture_output=True)
    return json.loads(ran.stdout)


def fill(options, cluster, prefix, mib):
    if load(options, cluster, "fill", prefix, mib)["failed"]:
        raise RuntimeError("the cluster refused some of the data")


@contextlib.contextmanager
def client_meanwhile(options, cluster):
    """Yields a dictionary that holds the client's figures afterwards."""
    figures = {}
    with subprocess.Popen([options.load, "trickle", urls(cluster)], stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE) as client:
        yield figures
        figures.update(json.loads(client.communicate()[0]))


@contextlib.contextmanager
def running(cluster):
    try:
        cluster.form()
        yield cluster
    finally:
        cluster.end()


def bare(options):
    flags = [f"--quota-backend-bytes={QUOTA}", f"--snapshot-count={SNAPSHOT_COUNT}"]
    return running(Bare(options.etcd, free_base(), True, flags))


def ours(options, *settings, quota=QUOTA):
    settings = [f"quota={quota >> 20}MiB", f"snapshot_count={SNAPSHOT_COUNT}", *settings]
    return running(Supervised(options.quorate, options.etcd, free_base(), settings))


def delete_and_compact(cluster, prefix):
    """`prefix` ends with a slash."""
    def encoded(text):
        return base64.b64encode(text.encode()).decode()

    # A large member that is being compared answers late, or lets the request expire.
    first = address(cluster.base, 0)
    patient, answer = http.client.HTTPConnection(*first, timeout=300), None
    keys = {"key": encoded(prefix), "range_end": encoded(prefix[:-1] + "0")}

    def delete():
        nonlocal answer
        answer = post(first, "/v3/kv/deleterange", keys, patient)
        return answer and post(first, "/v3/kv/put", {"key": "eA=="}, patient)

    until("a deletion and a compaction", lambda: delete() and post(
        first, "/v3/kv/compaction", {"revision": answer["header"]["revision"]}, patient), period_s=1)


def sizes(cluster, field):
    """Of each member, in MiB; infinite for one that does not answer."""
    answers = [post(address(cluster.base, k), "/v3/maintenance/status", {}) for k in range(3)]
    return [int(answer[field]) / 2**20 if answer else float("inf") for answer in answers]


def await_defragmentation(cluster, mib):
    until("smaller files", lambda: max(sizes(cluster, "dbSize")) < mib, period_s=1)
    cluster.steady()


def churn(options):
    """A client that never compacts writes 100 times the quota, and would fill it every five seconds."""
    with ours(options, quota=options.mib << 20) as cluster:
        cluster.steady()
        return load(options, cluster, "churn", 100 * options.mib, options.mib / 5)


def defragment(options):
    """Each member has so much live data, and as much waste."""
    def waste(cluster):
        fill(options, cluster, "kept/", options.mib)
        fill(options, cluster, "waste/", options.mib)
        delete_and_compact(cluster, "waste/")
        with client_meanwhile(options, cluster):  # etcd reports free pages only after later writes
            until("free pages", lambda: max(sizes(cluster, "dbSizeInUse")) < 1.2 * options.mib, period_s=0.2)

    with bare(options) as cluster:
        waste(cluster)
        with client_meanwhile(options, cluster) as by_hand:
            cluster.ctl("defrag", "--cluster", "--command-timeout=1h").check_returncode()
    with ours(options, "defragment_after=10s", quota=4 * options.mib << 20) as cluster:
        waste(cluster)
        with client_meanwhile(options, cluster) as by_quorate:
            await_defragmentation(cluster, 1.5 * options.mib)
    return {"etcdctl": by_hand, "quorate": by_quorate, "ratio": by_quorate["slowest_ms"] / by_hand["slowest_ms"],
            "target": 0.1}


def idle(options):
    """Shares of a core, for all members and agents together, with one write a second."""
    def cost(cluster):
        members = cluster.status()["members"]
        agents, etcds = [m["agent_pid"] for m in members], [m["etcd_pid"] for m in members]
        before = {pid: proc.cpu_s(pid) for pid in agents + etcds}
        for _ in range(options.seconds):
            post(address(cluster.base, 0), "/v3/kv/put", {"key": "eA==", "value": "eA=="})
            time.sleep(1)  # the measured span itself
        share = {pid: (proc.cpu_s(pid) - was) / options.seconds for pid, was in before.items()}
        return {"all": sum(share.values()), "busiest_agent": max(share[pid] for pid in agents),
                "agent_mib": max(map(proc.rss_mib, agents))}

    by_size, filled = {}, 0
    with ours(options) as cluster:
        for mib in (0, options.mib // 4, options.mib):
            fill(options, cluster, f"{mib}/", mib - filled)
            filled = mib
            cluster.steady()
            by_size[mib] = cost(cluster)
    return {"by_mib": by_size, "ratio": by_size[options.mib]["all"] / by_size[0]["all"], "target": 1.15}


def replace(options):
    seconds = {}
    for name, cluster in (("etcdctl", bare), ("quorate", ours)):
        with cluster(options) as formed:
            fill(options, formed, "kept/", options.mib)
            seconds[name] = formed.replace()
    return {**seconds, "ratio": seconds["quorate"] / seconds["etcdctl"], "target": 1.1}


@contextlib.contextmanager
def step(figures, name, cluster):
    """Notes the seconds, and the highest peak of memory of an agent and of an etcd that ran meanwhile."""
    peaks, ended = {"agent": 0, "etcd": 0}, threading.Event()

    def sample():
        while not ended.wait(1):
            with contextlib.suppress(OSError, ValueError, AttributeError, KeyError):  # a process has just ended
                for member in cluster.status()["members"]:
                    for kind in peaks:
                        if member[kind + "_pid"]:
                            peaks[kind] = max(peaks[kind], proc.peak_mib(member[kind + "_pid"]))

    sampler, began = threading.Thread(target=sample), time.monotonic()
    sampler.start()
    try:
        yield
    finally:
        ended.set()
        sampler.join()
    figures[name] = {"seconds": round(time.monotonic() - began), "agent_mib": round(peaks["agent"]),
                     "etcd_mib": round(peaks["etcd"])}
    print(name, figures[name], file=sys.stderr, flush=True)


def life(options):
    """Every operation once on a database of this size. It needs seven times as much room on the disk."""
    figures, half = {}, options.mib // 2
    with ours(options, "defragment_after=10s") as cluster, tempfile.TemporaryDirectory() as place:
        store = os.path.join(place, "backups")
        os.mkdir(store)

        def quorate(*words, to=sys.stderr):
            return subprocess.run([options.quorate, *words, "--dir", cluster.dir], check=True, stdout=to).stdout

        with step(figures, "fill", cluster):
            fill(options, cluster, "kept/", half)
            fill(options, cluster, "waste/", half)
        with step(figures, "lose a volume", cluster):
            cluster.replace()
        with step(figures, "back up", cluster):
            quorate("backup", "create", "file://" + store)
        with step(figures, "restore", cluster):
            plan = json.loads(quorate("restore", "plan", "file://" + store, "--output", "json", to=subprocess.PIPE))
            quorate("restore", "apply", "--approve", plan["plan_id"], "--timeout", "1h")
        quorate("set-aside", "purge", "--older-than", "0s", "--force")
        shutil.rmtree(store)
        cluster.steady()
        with step(figures, "upgrade", cluster):
            quorate("upgrade", "--etcd", options.upgrade_to, "--timeout", "1h")
        with step(figures, "defragment", cluster), client_meanwhile(options, cluster):
            delete_and_compact(cluster, "waste/")
            await_defragmentation(cluster, 1.5 * half)
    return figures


def main():
    cases = {"churn": (churn, 32), "defragment": (defragment, 1024), "idle": (idle, 800), "replace": (replace, 2048),
             "life": (life, 7700)}
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    build = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "build")
    parser.add_argument("case", choices=cases)
    parser.add_argument("--mib", type=int, help="the size of the data; for churn, the quota")
    parser.add_argument("--seconds", type=int, default=130, help="for idle: how long each size is measured")
    parser.add_argument("--upgrade-to", help="for life: the etcd of the next minor release")
    parser.add_argument("--quorate", default=os.path.join(build, "quorate"))
    parser.add_argument("--load", default=os.path.join(build, "tests", "bench", "load_client"))
    parser.add_argument("--etcd", default=shutil.which("etcd"))
    options = parser.parse_args()
    if options.case == "life" and not options.upgrade_to:
        parser.error("life needs --upgrade-to")
    run, mib = cases[options.case]
    options.mib = options.mib or mib
    json.dump({"mib": options.mib, **run(options)}, sys.stdout, indent=2)
    print()


if __name__ == "__main__":
    main()
