#!/usr/bin/env python3
"""What tenants under prefixes of their own cost each other and the backup; prints one JSON object.

    tests/bench/tenant_bench.py exact --etcd PATH [--rounds 5] [--keys 2000]
    tests/bench/tenant_bench.py idle --etcd PATH [--minutes 10]

`exact`: one tenant of 20 goes back by `restore --exact`, while the others write to three members. Targets: none of their
requests fails, and their p99 is at most 1.5 times that of the spans in between.
`idle`: the objects that the backup stores while only leases are renewed, under another prefix and under /registry, side
by side. Target: at most 1.1 times as many.

The tenants are clients of etcd with the keys of Kubernetes, not API servers. Every process started here is ended here.
"""

import argparse
import base64
import contextlib
import http.client
import json
import os
import subprocess
import tempfile
import threading
import time

from loopback import address, free_base, post, until

TENANTS = 20
WRITE_PAUSE_S = 0.1  # of each tenant
RENEWAL_PERIOD_S = 2  # of the leases of a scheduler and a controller manager


class Cluster:
    def __init__(self, options, work):
        self.options, self.dir, self.store, self.base = options, f"{work}/data", f"{work}/store", free_base()

    def verb(self, *words, check=True):
        return subprocess.run([self.options.quorate, *map(str, words), "--dir", self.dir], check=check,
                              capture_output=True, text=True)

    def put(self, keys, value):
        """Returns the last revision."""
        for first in range(0, len(keys), 100):
            puts = [{"requestPut": entry(key, value)} for key in keys[first:first + 100]]
            answer = post(address(self.base, 0), "/v3/kv/txn", {"success": puts})
        return int(answer["header"]["revision"])

    def objects(self):
        return sum(len(files) for _, _, files in os.walk(self.store))


def entry(key, value):
    return {"key": base64.b64encode(key.encode()).decode(), "value": base64.b64encode(value.encode()).decode()}


@contextlib.contextmanager
def running(options, replicas):
    with tempfile.TemporaryDirectory() as work:
        cluster = Cluster(options, work)
        os.mkdir(cluster.store)
        try:
            cluster.verb("up", "--detach", "--no-tls", "--replicas", replicas, "--etcd", options.etcd,
                         "--port-base", cluster.base, "--backup", f"file://{cluster.store}")
            cluster.verb("wait")
            yield cluster
        finally:
            cluster.verb("down", check=False)


@contextlib.contextmanager
def others_writing(cluster, seconds):
    """Adds the time of each request to `seconds`, and None for one that failed."""
    ended = threading.Event()

    def write(tenant):
        member = address(cluster.base, tenant % 3)
        connection = http.client.HTTPConnection(*member, timeout=10)
        while not ended.wait(WRITE_PAUSE_S):
            start = time.monotonic()
            answer = post(member, "/v3/kv/put", entry(f"/t{tenant}/configmaps/a/0", "x" * 1000), connection)
            seconds.append(time.monotonic() - start if answer else None)

    writers = [threading.Thread(target=write, args=(tenant,)) for tenant in range(1, TENANTS)]
    for writer in writers:
        writer.start()
    try:
        yield
    finally:
        ended.set()
        for writer in writers:
            writer.join()


def p99_ms(seconds):
    answered = sorted(one for one in seconds if one is not None)
    return 1000 * answered[len(answered) * 99 // 100]


def exact(options):
    def keys(tenant, namespace):
        return [f"/t{tenant}/configmaps/{namespace}/{i}" for i in range(options.keys)]

    during, between, took = [], [], []
    with running(options, 3) as cluster:
        for tenant in range(TENANTS):
            then = cluster.put([f"/t{tenant}/namespaces/kube-system", *keys(tenant, "a")], "old" * 333)
        plan = ["restore", "plan", "--prefix", "/t0/", "--exact", "--revision", then, "--output", "json"]
        until("the backup", lambda: cluster.verb(*plan, check=False).returncode == 0, period_s=1)
        for _ in range(options.rounds):
            cluster.put(keys(0, "a") + keys(0, "later"), "new" * 333)
            with others_writing(cluster, during):
                start = time.monotonic()
                cluster.verb("restore", "apply", "--approve", json.loads(cluster.verb(*plan).stdout)["plan_id"])
                took.append(time.monotonic() - start)
            with others_writing(cluster, between):
                time.sleep(took[-1])  # the measured span itself
    return {"plan_and_apply_s": took, "requests": len(during), "failed": during.count(None), "p99_ms": p99_ms(during),
            "p99_between_ms": p99_ms(between), "ratio": p99_ms(during) / p99_ms(between)}


def idle(options):
    with running(options, 1) as usual, running(options, 1) as other:
        roots = {usual: "/registry/", other: "/tenants/a/"}
        for cluster, root in roots.items():
            marker = root + "namespaces/kube-system"
            plan = ["restore", "plan", "--key", marker, "--revision", cluster.put([marker], "")]
            until("the backup", lambda: cluster.verb(*plan, check=False).returncode == 0, period_s=1)
        before = [cluster.objects() for cluster in roots]
        for renewal in range(options.minutes * 60 // RENEWAL_PERIOD_S):
            for cluster, root in roots.items():
                cluster.put([root + "leases/kube-system/kube-scheduler", root + "masterleases/a"], str(renewal))
            time.sleep(RENEWAL_PERIOD_S)
        under_registry, under_other = (cluster.objects() - then for cluster, then in zip(roots, before))
    return {"objects": under_other, "objects_under_registry": under_registry, "ratio": under_other / under_registry}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=["exact", "idle"])
    parser.add_argument("--quorate", default="build/tools/quorate/quorate")
    parser.add_argument("--etcd", required=True)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--keys", type=int, default=2000, help="of each tenant")
    parser.add_argument("--minutes", type=int, default=10)
    options = parser.parse_args()
    print(json.dumps({"exact": exact, "idle": idle}[options.what](options)))


if __name__ == "__main__":
    main()
