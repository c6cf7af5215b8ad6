#!/usr/bin/env python3
"""The whole product against etcd by hand, measured in one run; prints one JSON object.

    tests/bench/system_bench.py [--quorate build/tools/quorate/quorate] [--etcd /usr/bin/etcd] [--repeat 5]

Ratios are medians of alternating runs on this machine; they are targets to look at, never gates.
Everything runs on loopback without TLS on both sides; every process started here is ended here.

Each bare member gets a session of its own, as under an agent or in a terminal of its own. Linux shares the processor
between sessions first (sched(7), "The autogroup feature"), so on two busy cores members that share the client's session
take more puts than members that do not, whatever starts them. `--one-session` shows by how much.
"""

import argparse
import base64
import http.client
import itertools
import json
import os
import re
import shutil
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from datetime import datetime

import proc

DEADLINE_S = 1800  # a member of 8 GiB must fit


def address(base, k):
    """The client port of member k, as under `quorate up`. Its peer port is the next one."""
    return f"127.0.0.{k + 1}", base


def url(base, k):
    return "http://{}:{}".format(*address(base, k))


def free_base(count=100):
    """The first of five ports that are unused on the addresses of three members."""
    for base in range(31000, 60000, count):
        sockets = []
        try:
            for port, k in itertools.product(range(base, base + 5), range(3)):
                s = socket.socket()
                sockets.append(s)
                s.bind(address(port, k))
            return base
        except OSError:
            continue
        finally:
            for s in sockets:
                s.close()
    raise RuntimeError("no free range of ports")


def until(what, check, period_s=0.005):
    """Polls; the same for both sides, so that it cancels out in a ratio."""
    end = time.monotonic() + DEADLINE_S
    while time.monotonic() < end:
        if check():
            return
        time.sleep(period_s)  # the poll period; not a wait for a fixed time
    raise RuntimeError(f"timed out: {what}")


def post(member, path, body, connection=None):
    """One call of etcd's JSON gateway; None when it fails."""
    own = connection or http.client.HTTPConnection(*member, timeout=5)
    try:
        own.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
        answer = own.getresponse()
        text = answer.read()
        return json.loads(text) if answer.status == 200 else None
    except (OSError, http.client.HTTPException, ValueError):
        own.close()
        return None


def serves(member):
    return post(member, "/v3/kv/range", {"key": base64.b64encode(b"x").decode()}) is not None


def put_rate(members, puts=8000, threads=8):
    """Acknowledged puts a second, spread over the members."""
    counts = [0] * threads

    def work(number):
        member = members[number % len(members)]
        connection = http.client.HTTPConnection(*member, timeout=10)
        for i in range(puts // threads):
            key = base64.b64encode(f"bench/{number}/{i}".encode()).decode()
            if post(member, "/v3/kv/put", {"key": key, "value": key}, connection):
                counts[number] += 1

    start = time.monotonic()
    workers = [threading.Thread(target=work, args=(n,)) for n in range(threads)]
    for worker in workers:
        worker.start()
    for worker in workers:
        worker.join()
    return sum(counts) / (time.monotonic() - start)


class Bare:
    """Three members started by hand with static configuration."""

    def __init__(self, etcd, base, own_sessions, flags=()):
        self.etcd, self.base, self.own_sessions, self.flags = etcd, base, own_sessions, flags
        self.dir = tempfile.mkdtemp(prefix="quorate-bench-")
        self.processes = {}

    def peers(self, members=(0, 1, 2)):
        return ",".join(f"m{k}={url(self.base + 1, k)}" for k in members)

    def start(self, k, state="new", cluster=None):
        client, peer = url(self.base, k), url(self.base + 1, k)
        self.processes[k] = subprocess.Popen(
            [self.etcd, f"--name=m{k}", f"--data-dir={self.dir}/m{k}",
             f"--listen-client-urls={client}",
             f"--advertise-client-urls={client}",
             f"--listen-peer-urls={peer}",
             f"--initial-advertise-peer-urls={peer}",
             f"--initial-cluster={cluster or self.peers()}", f"--initial-cluster-state={state}", *self.flags],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=self.own_sessions)

    def form(self):
        start = time.monotonic()
        for k in range(3):
            self.start(k)
        until("bare formation", lambda: all(serves(address(self.base, k)) for k in range(3)))
        return time.monotonic() - start

    def ctl(self, *arguments):
        endpoints = ",".join(url(self.base, k) for k in (0, 2))
        return subprocess.run(["etcdctl", f"--endpoints={endpoints}", *arguments],
                              env={**os.environ, "ETCDCTL_API": "3"}, capture_output=True, text=True)

    def replace(self, k=1):
        """remove, add --learner, start, promote: what an experienced operator types, without pauses."""
        listed = self.ctl("member", "list").stdout
        member = re.search(rf"^(\w+), \w+, m{k},", listed, re.M).group(1)
        self.processes[k].kill()
        self.processes[k].wait()
        shutil.rmtree(f"{self.dir}/m{k}")
        # The dead member may have been the leader. The election belongs to detection, not to the replacement.
        until("a leader", lambda: all(serves(address(self.base, n)) for n in range(3) if n != k))
        start = time.monotonic()
        until("member remove", lambda: self.ctl("member", "remove", member).returncode == 0)
        peer = url(self.base + 1, k)
        added = None

        def add():
            nonlocal added
            answer = self.ctl("member", "add", f"m{k}", "--learner", f"--peer-urls={peer}")
            added = re.search(r"Member\s+(\w+) added", answer.stdout)
            return added is not None

        until("member add", add)
        self.start(k, "existing", self.peers((0, 2)) + f",m{k}={peer}")
        until("promotion", lambda: self.ctl("member", "promote", added.group(1)).returncode == 0)
        until("promoted member serves", lambda: serves(address(self.base, k)))
        return time.monotonic() - start

    def end(self):
        for process in self.processes.values():
            process.kill()
            process.wait()
        shutil.rmtree(self.dir, ignore_errors=True)


class Supervised:
    """The same three members under quorate."""

    def __init__(self, quorate, etcd, base, settings=()):
        self.quorate, self.etcd, self.base, self.settings = quorate, etcd, base, settings
        self.dir = tempfile.mkdtemp(prefix="quorate-bench-")
        self.up = None

    def form(self):
        start = time.monotonic()
        self.up = subprocess.Popen(
            [self.quorate, "up", "--replicas", "3", "--dir", self.dir, "--no-tls", "--etcd", self.etcd,
             "--port-base", str(self.base), *(f"--set={one}" for one in self.settings)],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        until("supervised formation", lambda: all(serves(address(self.base, k)) for k in range(3)))
        return time.monotonic() - start

    def status(self):
        text = subprocess.run([self.quorate, "status", "--dir", self.dir, "--output", "json"],
                              capture_output=True, text=True).stdout
        return json.loads(text)

    def steady(self):
        subprocess.run([self.quorate, "wait", "--for", "steady", "--dir", self.dir, "--timeout", f"{DEADLINE_S}s"],
                       check=True, capture_output=True)

    def replace(self, k=1):
        """From the removal to the verified promotion, by the agents' logs."""
        self.steady()
        member = next(m for m in self.status()["members"] if m["ordinal"] == k)
        shutil.rmtree(f"{self.dir}/server-{k}/replica-{k}/etcd")
        os.kill(member["etcd_pid"], signal.SIGKILL)
        old = member["member_id"]
        until("replacement", lambda: any(
            m["ordinal"] == k and m["role"] == "voter" and m["ready"] and m["member_id"] != old
            for m in self.status()["members"]), period_s=0.5)  # the time is taken from the logs
        self.steady()
        stamps = {"begin": [], "end": []}  # the formation may have promoted learners too
        for replica in range(3):
            with open(f"{self.dir}/server-{replica}/replica-{replica}/log/agent.log", encoding="utf-8") as log:
                for line in log:
                    when = datetime.fromisoformat(line.split(" ", 1)[0].replace("Z", "+00:00"))
                    if "(H01 " in line:
                        stamps["begin"].append(when)
                    if "(H20 " in line:
                        stamps["end"].append(when)
        return (max(stamps["end"]) - max(stamps["begin"])).total_seconds()

    def idle(self, span_s=20):
        """Resident memory of the largest agent in MiB, and the busiest agent's share of a core."""
        pids = [m["agent_pid"] for m in self.status()["members"]]
        before = {pid: proc.cpu_s(pid) for pid in pids}
        time.sleep(span_s)  # the measured span itself
        share = max(proc.cpu_s(pid) - before[pid] for pid in pids) / span_s
        return max(proc.rss_mib(pid) for pid in pids), share

    def end(self):
        subprocess.run([self.quorate, "down", "--dir", self.dir], capture_output=True)
        try:
            self.up.wait(timeout=30)
        except subprocess.TimeoutExpired:
            self.up.kill()
            self.up.wait()
        shutil.rmtree(self.dir, ignore_errors=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    root = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
    parser.add_argument("--quorate", default=os.path.join(root, "build", "quorate"))
    parser.add_argument("--etcd", default=shutil.which("etcd"))
    parser.add_argument("--repeat", type=int, default=5)
    parser.add_argument("--one-session", action="store_true", help="bare members share the session of the client")
    options = parser.parse_args()

    seen = {name: [] for name in ("form_bare", "form", "replace_bare", "replace", "put_bare", "put")}
    memory, cpu = 0.0, 0.0
    for _ in range(options.repeat):
        bare = Bare(options.etcd, free_base(), not options.one_session)
        try:
            seen["form_bare"].append(bare.form())
            seen["put_bare"].append(put_rate([address(bare.base, k) for k in range(3)]))
            seen["replace_bare"].append(bare.replace())
        finally:
            bare.end()
        ours = Supervised(options.quorate, options.etcd, free_base())
        try:
            seen["form"].append(ours.form())
            ours.steady()  # what is measured is supervision, not the end of the formation
            seen["put"].append(put_rate([address(ours.base, k) for k in range(3)]))
            seen["replace"].append(ours.replace())
            if len(seen["put"]) == options.repeat:
                memory, cpu = ours.idle()
        finally:
            ours.end()

    median = {name: statistics.median(values) for name, values in seen.items()}
    json.dump({
        "runs": options.repeat,
        "formation_s": {"bare": median["form_bare"], "quorate": median["form"],
                        "ratio": median["form"] / median["form_bare"], "target": 1.5},
        "replacement_s": {"etcdctl": median["replace_bare"], "quorate": median["replace"],
                          "ratio": median["replace"] / median["replace_bare"], "target": 1.1},
        "puts_per_s": {"bare": median["put_bare"], "quorate": median["put"],
                       "ratio": median["put"] / median["put_bare"], "target": 0.98},
        "agent_rss_mib": {"value": memory, "target": 40},
        "agent_idle_cpu": {"value": cpu, "target": 0.003},
    }, sys.stdout, indent=2)
    print()


if __name__ == "__main__":
    main()
