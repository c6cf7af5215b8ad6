#!/usr/bin/env python3
"""`quorate backup create` against `etcdctl snapshot save`, `zstd -3` and a copy, and `quorate up --from` against a
restart of the same store, with and without changes after the snapshot; prints one JSON object.

    tests/bench/snapshot_bench.py [--quorate build/tools/quorate/quorate] [--mib 300] [--changes 50000] [--repeat 3]

Ratios are medians of alternating runs against one etcd; they are targets to look at, never gates. Both sides write to
directories of one disk, and every process started here is ended here. What is better: etcdctl copies what
was deleted as well, and compares nothing with the member.
"""

import argparse
import base64
import http.client
import json
import os
import pathlib
import random
import resource
import shutil
import socket
import statistics
import subprocess
import tempfile
import time


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as one:
        return one.getsockname()[1]


def text(value):
    return base64.b64encode(value).decode()


def put(url, numbers):
    """Objects of 4 KiB, half of which can be compressed; one revision for each."""
    server = http.client.HTTPConnection(url.removeprefix("http://"))
    for number in numbers:
        value = random.randbytes(2048) + b"x" * 2048
        body = json.dumps({"key": text(b"/registry/pods/%d" % number), "value": text(value)})
        server.request("POST", "/v3/kv/put", body)
        answer = server.getresponse()
        assert answer.status == 200, answer.read()
        answer.read()
    server.close()


def follow(quorate, store, url, changes):
    """Backs the store up while these objects are written again."""
    follower = subprocess.Popen([quorate, "backup", "follow", store, "--endpoint", url], text=True,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    try:
        while "backing up all later changes" not in follower.stdout.readline():
            assert follower.poll() is None, "the backup ended"
        put(url, changes)
    finally:
        follower.terminate()  # it writes the last changes first
        follower.communicate()


def timed(*command):
    """Seconds, and the largest memory of all children so far in MiB."""
    begin = time.monotonic()
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    return time.monotonic() - begin


def begins(quorate, folder, *how):
    """Seconds until a cluster of one replica serves."""
    begin = time.monotonic()
    subprocess.run([quorate, "up", "--detach", "--dir", folder, *how], check=True, stdout=subprocess.DEVNULL)
    subprocess.run([quorate, "wait", "--for", "steady", "--dir", folder, "--timeout", "10m"], check=True,
                   stdout=subprocess.DEVNULL)
    seconds = time.monotonic() - begin
    subprocess.run([quorate, "down", "--dir", folder], check=True, stdout=subprocess.DEVNULL)
    return seconds


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--quorate", default="build/tools/quorate/quorate")
    parser.add_argument("--etcd", default="/usr/bin/etcd")
    parser.add_argument("--mib", type=int, default=300)
    parser.add_argument("--changes", type=int, default=50_000, help="after the snapshot of the second restore")
    parser.add_argument("--repeat", type=int, default=3)
    options = parser.parse_args()
    os.environ["ETCDCTL_API"] = "3"
    with tempfile.TemporaryDirectory(prefix="quorate-bench-") as folder:
        place = pathlib.Path(folder)
        url, peer = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
        etcd = subprocess.Popen([options.etcd, "--data-dir", place / "data", "--listen-client-urls", url,
                                 "--advertise-client-urls", url, "--listen-peer-urls", peer,
                                 "--initial-advertise-peer-urls", peer, "--initial-cluster", f"default={peer}",
                                 "--unsafe-no-fsync"],
                                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            subprocess.run(["etcdctl", "--endpoints", url, "--command-timeout=30s", "--dial-timeout=30s", "get", "x"],
                           check=True, stdout=subprocess.DEVNULL)
            put(url, range(options.mib * 256))
            (place / "store").mkdir()
            (place / "other").mkdir()
            own, by_hand = [], []
            for _ in range(options.repeat):
                own.append(timed(options.quorate, "backup", "create", place / "store", "--endpoint", url))
                memory = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss / 1024
                by_hand.append(timed("sh", "-c", f"etcdctl --endpoints {url} snapshot save {place}/x.db && "
                                     f"zstd -3 -q -f {place}/x.db -o {place}/x.zst && cp {place}/x.zst {place}/other/ && sync"))
            (place / "followed").mkdir()
            follow(options.quorate, place / "followed", url,
                   (random.randrange(options.mib * 256) for _ in range(options.changes)))
            restores = {"restore": ([], []), "restore_with_changes": ([], [])}
            ports = random.randrange(20000, 30000, 100)
            for turn in range(options.repeat):
                for (restored, restarted), store in zip(restores.values(), ("store", "followed")):
                    cluster = place / f"{store}-{turn}"
                    restored.append(begins(options.quorate, cluster, "--replicas", "1", "--port-base", str(ports),
                                           "--from", place / store))
                    restarted.append(begins(options.quorate, cluster))
                    shutil.rmtree(cluster)
            median = statistics.median
            print(json.dumps({"mib": options.mib, "create_s": round(median(own), 2),
                              "by_hand_s": round(median(by_hand), 2),
                              "ratio": round(median(own) / median(by_hand), 2), "target": 1.2,
                              "memory_mib_at_most": round(memory), "changes": options.changes,
                              **{name: {"restore_s": round(median(restored), 2),
                                        "restart_s": round(median(restarted), 2),
                                        "ratio": round(median(restored) / median(restarted), 2), "target": 2}
                                 for name, (restored, restarted) in restores.items()}}, indent=1))
        finally:
            etcd.kill()
            etcd.wait()


if __name__ == "__main__":
    main()
