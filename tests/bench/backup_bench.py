#!/usr/bin/env python3
"""What it costs to read a backup: a restore, a plan for one key, and `history`. Prints one JSON object. Needs root.

    tests/bench/backup_bench.py --etcd $(tools/etcd-versions --path 3.5) --peer PATH/etcdbrctl

A real etcd gets a database of 300 MiB, and then 130,000 writes of 1 KiB to its keys. The writes are stored as a busy
day would have left them: in one file for each 5 s for Quorate, and for each 20 s, its default, for Gardener's
etcd-backup-restore (`--peer`; without it, those rows are left out). `quorate backup follow` then merges Quorate's
files, which takes about five minutes. Both programs read from a directory, and from an S3 on loopback that answers
after 20 ms. A restore is timed until a read returns the last write. Each figure is the median of `--rounds`.

Disk and memory are those of `backup get` on a second backup, whose changes are ten times its database, against the
snapshot alone. All runs in namespaces of its own, and ends with this program.
"""

import argparse
import base64
import datetime
import gzip
import hashlib
import http.client
import itertools
import json
import os
import random
import shutil
import statistics
import struct
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator, Sequence
from compression import zstd
from functools import partial
from pathlib import Path
from typing import Any

from loopback import post, until
from slow_s3 import SlowS3

TARGETS = {"restore from a directory": 0.10, "restore from S3": 0.20, "plan for one key": 3, "history of one key": 3,
           "plan for a mistyped key": 3, "disk": 1.5, "memory": 1.5, "objects": 0.02}
SOURCE, RESTORED = ("127.0.0.1", 23790), ("127.0.0.1", 23800)
DAY_S = 86400

type Write = dict[str, Any]


def text(raw: bytes) -> str:
    return base64.b64encode(raw).decode()


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def key_name(number: int) -> bytes:
    return b"/registry/configmaps/default/%d" % number


def run(*words: object, code: int = 0) -> None:
    done = subprocess.run([str(word) for word in words], capture_output=True, text=True, check=False)
    if done.returncode != code:
        raise SystemExit(f"{words}: exit {done.returncode}: {done.stderr[-2000:]}")


def start_etcd(program: str, data: Path, member: tuple[str, int], *more: str) -> subprocess.Popen[bytes]:
    url = "http://{}:{}".format(*member)
    return subprocess.Popen([program, "--data-dir", data, "--listen-client-urls", url, "--advertise-client-urls", url,
                             "--listen-peer-urls", f"http://127.0.0.1:{member[1] + 1}", *more],
                            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


class Source:
    """An etcd with one client, which therefore knows the record of each write."""

    def __init__(self, options: argparse.Namespace, folder: Path, keys: int, size: int) -> None:
        self.etcd = start_etcd(options.etcd, folder / "source", SOURCE, "--unsafe-no-fsync",
                               f"--quota-backend-bytes={16 << 30}")
        self.folder, self.random = folder, random.Random(1)
        self.versions: dict[bytes, tuple[int, int]] = {}
        until("etcd", lambda: post(SOURCE, "/v3/kv/range", {"key": "eA=="}))
        self.connection = http.client.HTTPConnection(*SOURCE, timeout=60)
        for batch in itertools.batched(range(keys), 50, strict=False):
            puts = [{"request_put": {"key": text(key_name(k)), "value": text(self.value(size))}} for k in batch]
            revision = self.call("txn", {"success": puts})
            self.versions |= {key_name(k): (revision, 1) for k in batch}
        self.revision = revision

    def call(self, verb: str, body: object) -> int:
        return int(post(SOURCE, "/v3/kv/" + verb, body, self.connection)["header"]["revision"])

    def value(self, size: int) -> bytes:
        """It compresses to a quarter, as objects of Kubernetes do."""
        return self.random.randbytes(size // 4).hex().encode() * 2

    def write(self, count: int, size: int) -> Iterator[Write]:
        """The writes, as etcd's KeyValue in JSON."""
        keys = list(self.versions)
        for _ in range(count):
            key, value = self.random.choice(keys), self.value(size)
            self.revision = self.call("put", {"key": text(key), "value": text(value)})
            created, version = self.versions[key]
            self.versions[key] = created, version + 1
            yield {"key": key, "create_revision": created, "mod_revision": self.revision, "version": version + 1,
                   "value": value}

    def snapshot(self, quorate: str, store: Path) -> str:
        store.mkdir(parents=True)
        run(quorate, "backup", "create", store, "--endpoint", "http://{}:{}".format(*SOURCE))
        return next(store.glob("*.json")).name.removesuffix(".json")

    def end(self) -> None:
        self.etcd.kill()
        self.etcd.wait()
        shutil.rmtree(self.folder / "source")


def spread(writes: Sequence[Write], files: int) -> Iterator[tuple[Sequence[Write], float]]:
    """Equal parts of the writes, each with a time of the last day."""
    began = time.time() - DAY_S
    for i in range(files):
        if part := writes[i * len(writes) // files:(i + 1) * len(writes) // files]:
            yield part, began + (i + 1) * DAY_S / files


def write_piece(store: Path, snapshot: str, writes: Sequence[Write], at: float) -> None:
    """The format is that of adapters/backup/entries.hpp."""
    content = b""
    for kv in writes:
        record = b"".join([b"\x0a", varint(len(kv["key"])), kv["key"], b"\x10", varint(kv["create_revision"]),
                           b"\x18", varint(kv["mod_revision"]), b"\x20", varint(kv["version"]),
                           b"\x2a", varint(len(kv["value"])), kv["value"]])
        content += b"p" + struct.pack("<qqI", kv["mod_revision"], 0, len(record)) + record
    stamp = datetime.datetime.fromtimestamp(at, datetime.UTC).strftime("%Y%m%dT%H%M%S.000Z")
    name = f"{snapshot}.{writes[0]['mod_revision']}-{writes[-1]['mod_revision']}.{stamp}.tail.zst"
    (store / name).write_bytes(zstd.compress(content + b"e" + struct.pack("<qqI", len(writes), 0, 0)))


def write_peers_store(store: Path, snapshot: Path, revision: int, writes: Sequence[Write]) -> None:
    store.mkdir(parents=True)
    with zstd.open(snapshot) as plain, gzip.open(store / f"Full-00000000-{revision:08}-1.gz", "wb", 1) as full:
        shutil.copyfileobj(plain, full, 1 << 20)
    for part, at in spread(writes, DAY_S // 20):
        events = json.dumps([{"etcdEvent": {"kv": kv | {"key": text(kv["key"]), "value": text(kv["value"])}},
                              "time": "2027-01-01T00:00:00Z"} for kv in part]).encode()
        name = f"Incr-{part[0]['mod_revision']:08}-{part[-1]['mod_revision']:08}-{int(at)}.gz"
        (store / name).write_bytes(gzip.compress(events + hashlib.sha256(events).digest(), 1))


class Bench:
    def __init__(self, options: argparse.Namespace, folder: Path) -> None:
        self.options, self.folder, self.quorate = options, folder, options.quorate
        self.s3 = SlowS3(folder, 0.02)
        keys = {"accessKeyID": "a", "secretAccessKey": "b", "region": "us-east-1", "endpoint": self.s3.url,
                "s3ForcePathStyle": True}
        (folder / "keys.json").write_text(json.dumps(keys))
        os.environ.update(AWS_ENDPOINT_URL_S3=self.s3.url, AWS_ACCESS_KEY_ID="a", AWS_SECRET_ACCESS_KEY="b",
                          AWS_EC2_METADATA_DISABLED="true", NO_PROXY="127.0.0.1", HOME=str(folder),
                          AWS_APPLICATION_CREDENTIALS_JSON=str(folder / "keys.json"))
        self.rows: dict[str, dict[str, float | None]] = {}
        self.last: Write = {}

    def note(self, what: str, ours: float, baseline: float | None = None) -> None:
        self.rows[what] = {"quorate": round(ours, 3)}
        if baseline is not None:
            self.rows[what] |= {"baseline": round(baseline, 3), "ratio": round(ours / baseline, 3),
                                "target": TARGETS.get(what)}
        print(what, self.rows[what], file=sys.stderr, flush=True)

    def median_s(self, work: Callable[[], object], afterwards: Callable[[], None] = lambda: None) -> float:
        times = []
        for _ in range(self.options.rounds):
            os.sync()
            began = time.monotonic()
            work()
            times.append(time.monotonic() - began)
            afterwards()
        return statistics.median(times)

    def write_the_day(self) -> None:
        scale, store = self.options.scale, self.folder / "day"
        source = Source(self.options, self.folder, int(100_000 * scale), 2560)
        snapshot, first = source.snapshot(self.quorate, store), source.revision
        writes = list(source.write(int(130_000 * scale), 1024))
        self.last = writes[-1]
        for part, at in spread(writes, DAY_S // 5):
            write_piece(store, snapshot, part, at)
        if self.options.peer:
            write_peers_store(self.folder / "peer/v2", store / f"{snapshot}.db.zst", first, writes)
        shutil.copytree(store, self.folder / "unmerged", copy_function=os.link)
        small = len(os.listdir(store))
        with subprocess.Popen([self.quorate, "backup", "follow", store, "--endpoint", "http://{}:{}".format(*SOURCE)],
                              stdout=sys.stderr) as follow:
            until("the merge", lambda: len(os.listdir(store)) < small / 10, 1)
            merged = small
            while merged != (merged := len(os.listdir(store))):
                time.sleep(5)  # the poll period; the deletions have ended when two counts agree
            follow.terminate()
        source.end()
        self.note("objects", merged, small)

    def await_last_write(self) -> None:
        def has_it() -> bool:
            found = (post(RESTORED, "/v3/kv/range", {"key": text(self.last["key"])}) or {}).get("kvs", [{}])
            return bool(found[0].get("value") == text(self.last["value"]))
        until("the last write", has_it)

    def restore(self, store: Path | str) -> None:
        run(self.quorate, "up", "--detach", "--replicas", 1, "--no-tls", "--port-base", RESTORED[1], "--etcd",
            self.options.etcd, "--dir", self.folder / "d", "--from", store, "--accept-loss", "signature",
            "--set", "quota=8GiB")
        self.await_last_write()

    def end_cluster(self) -> None:
        run(self.quorate, "down", "--dir", self.folder / "d")
        shutil.rmtree(self.folder / "d")

    def peers_restore_s(self, provider: str) -> float | None:
        running: list[subprocess.Popen[bytes]] = []

        def restore() -> None:
            run(self.options.peer, "restore", "--storage-provider", provider, "--store-container", "peer",
                "--data-dir", self.folder / "p", "--restoration-temp-snapshots-dir", self.folder / "p.tmp")
            running.append(start_etcd(self.options.etcd, self.folder / "p", RESTORED))
            self.await_last_write()

        def end() -> None:
            running[-1].kill()
            running[-1].wait()
            shutil.rmtree(self.folder / "p")
        return self.median_s(restore, end) if self.options.peer else None

    def time_restores(self) -> None:
        for what, store, provider in [("restore from a directory", str(self.folder / "day"), "Local"),
                                      ("restore from S3", "s3://day", "S3")]:
            ours = self.median_s(partial(self.restore, store), self.end_cluster)
            self.note(what, ours, self.peers_restore_s(provider))
        self.note("restore from S3 before the merge",
                  self.median_s(lambda: self.restore("s3://unmerged"), self.end_cluster))

    def time_questions(self) -> None:
        (self.folder / "whole").mkdir()
        with (self.folder / "whole/day").open("wb") as whole:
            for piece in (self.folder / "day").glob("*.tail.zst"):
                whole.write(piece.read_bytes())
        download = self.median_s(lambda: urllib.request.urlretrieve(self.s3.url + "/whole/day", self.folder / "got"))
        key, cluster = self.last["key"].decode(), ("--dir", self.folder / "d")
        self.restore(self.folder / "day")
        run(self.quorate, "wait", *cluster, "--for", "steady")
        until("the local backup", lambda: any((self.folder / "d").rglob("local-backup/*.json")), 1)
        for what, words, code in [
                ("history of one key", ("history", key, "--from", "s3://day", "--since", "1d"), 0),
                ("history of one key, without --since", ("history", key, "--from", "s3://day"), 0),
                ("plan for one key", ("restore", "plan", "s3://day", "--key", key, *cluster), 0),
                ("plan for a mistyped key", ("restore", "plan", "s3://day", "--key", key + "x", *cluster), 2)]:
            self.note(what, self.median_s(partial(run, self.quorate, *words, code=code)), download)
        self.end_cluster()

    def peaks_mib(self, store: Path, *words: str) -> tuple[float, float]:
        """Of disk and of memory."""
        disk = self.folder / "disk"
        most = 0
        with subprocess.Popen([self.quorate, "backup", "get", store, *words, "--to", disk / "x.db", "--accept-loss",
                               "signature"], stdout=subprocess.DEVNULL) as get:
            memory_kib = 0
            while get.poll() is None:
                most = max(most, shutil.disk_usage(disk).used)
                # The figure of wait4() would include this program's own memory from before exec.
                status = Path(f"/proc/{get.pid}/status").read_text().split()
                if "VmHWM:" in status:
                    memory_kib = int(status[status.index("VmHWM:") + 1])
                time.sleep(0.002)  # the sampling period
        (disk / "x.db").unlink()
        return most / 2**20, memory_kib / 2**10

    def measure_room(self) -> None:
        keys, store = int(6000 * self.options.scale), self.folder / "rewritten"
        source = Source(self.options, self.folder, keys, 16 << 10)
        snapshot = source.snapshot(self.quorate, store)
        for part in itertools.batched(source.write(10 * keys, 16 << 10), 256, strict=False):
            write_piece(store, snapshot, part, time.time())
        source.end()
        (self.folder / "disk").mkdir()
        run("mount", "-t", "tmpfs", "bench", self.folder / "disk")
        peaks = zip(self.peaks_mib(store), self.peaks_mib(store, snapshot), strict=True)
        run("umount", self.folder / "disk")
        for what, (changes, alone) in zip(("disk", "memory"), peaks, strict=True):
            self.note(what, changes, alone)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--quorate", type=os.path.abspath, default="build/tools/quorate/quorate")
    parser.add_argument("--etcd", type=os.path.abspath, required=True)
    parser.add_argument("--peer", type=os.path.abspath, help="the program etcdbrctl")
    parser.add_argument("--scale", type=float, default=1, help="multiplies the keys and the writes")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    if os.getpid() != 1:
        os.execvp("unshare", ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc",
                              sys.executable, "-B", *sys.argv])
    run("ip", "link", "set", "lo", "up")
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        bench = Bench(options, Path(folder))
        bench.write_the_day()
        bench.time_restores()
        bench.time_questions()
        bench.measure_room()
    print(json.dumps(bench.rows, indent=2))


if __name__ == "__main__":
    main()
