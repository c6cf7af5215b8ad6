#!/usr/bin/env python3
"""Servers against etcd and etcdctl by hand on the same machines, measured in one run; prints one JSON object.

    sudo tests/bench/servers_bench.py --etcd PATH [--quorate build/tools/quorate/quorate] [--repeat 3] [--data-mib 1024]

The machines are network namespaces, which end with this program. Both sides use TLS with client certificates. Ratios
are medians of alternating runs; they are targets to look at, never gates.
"""

import argparse
import base64
import http.client
import json
import os
import re
import shutil
import ssl
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import proc
from system_bench import post, until

MACHINES = 4
# etcd refuses a new member until all others have been connected for so long.
HEALTH_INTERVAL_S = 5


def address(k):
    return f"10.77.0.{k + 1}"


def make_machines():
    script = "mkdir -p /run/netns; mount -t tmpfs bench /run/netns; ip link add br0 address 02:00:00:00:00:fe up type bridge;"
    script += "ip address add 10.77.0.254/24 dev br0;"
    for k in range(MACHINES):
        script += (f"ip netns add m{k}; ip link add m{k} up master br0 type veth peer name eth0 netns m{k};"
                   f"ip -n m{k} address add {address(k)}/24 dev eth0; ip -n m{k} link set eth0 up;"
                   f"ip -n m{k} link set lo up;")
    subprocess.run(["sh", "-ec", script], check=True)


class Cluster:
    """What both sides have in common. A subclass has found(), join(k), leave(k), and the files of a client."""

    def __init__(self, options):
        self.options = options
        self.dir = tempfile.mkdtemp(prefix="quorate-bench-")
        self.processes = {}

    def start(self, k, command):
        self.processes[k] = subprocess.Popen(["nsenter", f"--net=/run/netns/m{k}", *command], start_new_session=True,
                                             stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def connect(self, k):
        ca, certificate, key = self.client_files()
        context = ssl.create_default_context(cafile=ca)
        context.load_cert_chain(certificate, key)
        return http.client.HTTPSConnection(address(k), 2379, timeout=30, context=context)

    def await_vote(self, k):
        connection = self.connect(k)
        until(f"a vote of m{k}", lambda: post(None, "/v3/kv/range", {"key": "eA=="}, connection) is not None, 0.02)

    def timed_join(self, k):
        time.sleep(HEALTH_INTERVAL_S + 1)  # so that neither side's time is that of etcd's rule
        start = time.monotonic()
        self.join(k)
        self.await_vote(k)
        return time.monotonic() - start

    def put_times(self, name, size, goes_on, threads=1):
        """The duration of each put, while goes_on(number of this thread's puts)."""
        def work(thread):
            connection, times = self.connect(thread % 3), []
            value = base64.b64encode(os.urandom(size)).decode()
            while goes_on(len(times)):
                key = base64.b64encode(f"{name}/{thread}/{len(times)}".encode()).decode()
                start = time.monotonic()
                until("a put", lambda: post(None, "/v3/kv/put", {"key": key, "value": value}, connection))
                times.append(time.monotonic() - start)
            return times
        with ThreadPoolExecutor(threads) as pool:
            return sum(pool.map(work, range(threads)), [])

    def measure(self):
        self.found()
        self.await_vote(0)
        self.join(1)
        self.await_vote(1)
        seen = {"third_server_s": self.timed_join(2)}

        time.sleep(HEALTH_INTERVAL_S + 1)
        start = time.monotonic()
        puts = len(self.put_times("rate", 16, lambda count: count < 1000, threads=6))
        seen["puts_per_s"] = puts / (time.monotonic() - start)

        def join_and_leave():
            self.timed_join(3)
            self.leave(3)
        change = threading.Thread(target=join_and_leave)
        change.start()
        times = self.put_times("latency", 16, lambda _: change.is_alive())
        seen["put_p99_during_changes_s"] = statistics.quantiles(times, n=100)[98]

        self.put_times("data", 1 << 19, lambda count: count < self.options.data_mib, threads=2)
        seen["join_with_data_s"] = self.timed_join(3)
        return seen

    def end(self):
        for process in self.processes.values():
            process.terminate()
            process.wait()
        shutil.rmtree(self.dir)


class ByHand(Cluster):
    def __init__(self, options):
        super().__init__(options)
        self.certificate, self.key = f"{self.dir}/tls.crt", f"{self.dir}/tls.key"
        names = ",".join(f"IP:{address(k)}" for k in range(MACHINES))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=bench", "-addext", f"subjectAltName={names},IP:127.0.0.1",
                        "-out", self.certificate, "-keyout", self.key], check=True, capture_output=True)
        self.member_ids = {}

    def client_files(self):
        return self.certificate, self.certificate, self.key

    def etcdctl(self, *arguments):
        """Repeated until it succeeds."""
        command = ["etcdctl", "--endpoints", f"https://{address(0)}:2379", "--cacert", self.certificate,
                   "--cert", self.certificate, "--key", self.key, *arguments]
        while (done := subprocess.run(command, capture_output=True, text=True)).returncode != 0:
            time.sleep(0.05)  # the poll period
        return done.stdout

    def start_etcd(self, k):
        members = ",".join(f"m{n}=https://{address(n)}:2380" for n in range(k + 1))
        command = [self.options.etcd, f"--name=m{k}", f"--data-dir={tempfile.mkdtemp(dir=self.dir)}",
                   "--listen-client-urls=https://0.0.0.0:2379", f"--advertise-client-urls=https://{address(k)}:2379",
                   "--listen-peer-urls=https://0.0.0.0:2380", f"--initial-advertise-peer-urls=https://{address(k)}:2380",
                   f"--initial-cluster={members}", f"--initial-cluster-state={'existing' if k else 'new'}",
                   "--snapshot-count=10000"]
        for side in ("", "peer-"):
            command += [f"--{side}cert-file={self.certificate}", f"--{side}key-file={self.key}",
                        f"--{side}trusted-ca-file={self.certificate}", f"--{side}client-cert-auth"]
        self.start(k, command)

    def found(self):
        self.start_etcd(0)

    def join(self, k):
        added = self.etcdctl("member", "add", f"m{k}", "--learner", f"--peer-urls=https://{address(k)}:2380")
        self.member_ids[k] = re.search(r"Member\s+(\w+) added", added).group(1)
        self.start_etcd(k)
        self.etcdctl("member", "promote", self.member_ids[k])

    def leave(self, k):
        self.etcdctl("member", "remove", self.member_ids[k])
        self.processes.pop(k).wait()


class Servers(Cluster):
    def client_files(self):
        return [f"{self.dir}/m0/pki/{name}" for name in ("ca.crt", "client.crt", "client.key")]

    def quorate(self, k, *arguments):
        return subprocess.run([self.options.quorate, *arguments, "--dir", f"{self.dir}/m{k}"],
                              check=True, capture_output=True, text=True).stdout

    def start_server(self, k, *arguments):
        self.start(k, [self.options.quorate, "server", "--name", f"m{k}", "--dir", f"{self.dir}/m{k}",
                       "--etcd", self.options.etcd, "--token", "the-token-of-this-benchmark", *arguments])

    def found(self):
        self.start_server(0, "--cluster-init")
        until("the founding", lambda: os.path.exists(f"{self.dir}/m0/client.env"))

    def join(self, k):
        self.start_server(k, "--server", f"https://{address(0)}:2382", "--start-over")

    def leave(self, k):
        self.quorate(k, "server", "leave")
        self.processes.pop(k).wait()

    def measure_idle(self):
        def members():
            return json.loads(self.quorate(0, "status", "--output", "json"))["members"]
        self.quorate(0, "wait")
        before = max(member["raft_index"] for member in members())
        time.sleep(60)  # the measured span itself
        return {"idle_writes_per_minute": {"value": max(one["raft_index"] for one in members()) - before, "target": 0},
                "agent_rss_mib": {"value": max(proc.rss_mib(one["agent_pid"]) for one in members()), "target": 40},
                "server_rss_mib": {"value": max(proc.rss_mib(one.pid) for one in self.processes.values())}}


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    root = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
    parser.add_argument("--quorate", default=os.path.join(root, "build", "quorate"))
    parser.add_argument("--etcd", default=shutil.which("etcd"))
    parser.add_argument("--repeat", type=int, default=3)
    parser.add_argument("--data-mib", type=int, default=1024)
    options = parser.parse_args()
    if os.getpid() != 1:
        os.execvp("unshare", ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc",
                              sys.executable, *sys.argv])
    make_machines()

    runs, result = {ByHand: [], Servers: []}, {"runs": options.repeat}
    for number in range(options.repeat):
        for side, seen in runs.items():
            cluster = side(options)
            try:
                seen.append(cluster.measure())
                if side is Servers and number == 0:
                    result.update(cluster.measure_idle())
            finally:
                cluster.end()
    targets = {"third_server_s": 1.2, "join_with_data_s": 1.3, "put_p99_during_changes_s": 1.2, "puts_per_s": 0.98}
    for name, target in targets.items():
        by_hand, ours = (statistics.median(run[name] for run in seen) for seen in runs.values())
        result[name] = {"by_hand": by_hand, "quorate": ours, "ratio": ours / by_hand, "target": target}
    json.dump(result, sys.stdout, indent=2)
    print()


if __name__ == "__main__":
    main()
