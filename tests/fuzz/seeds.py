#!/usr/bin/env python3
"""Writes the files that the fuzzers begin with: what real etcd wrote, journals and configurations of the
repository, and files that once kept a reader busy for ever.

usage: seeds.py ROOT ETCD FOLDER
"""

import gzip
import io
import json
import pathlib
import socket
import struct
import subprocess
import sys
import tarfile
import tempfile
import zipfile

ROOT, ETCD, FOLDER = map(pathlib.Path, sys.argv[1:4])


def seed(fuzzer, name, content):
    path = FOLDER / fuzzer / name
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content if isinstance(content, bytes) else content.encode())


def free_ports(count):
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [one.getsockname()[1] for one in sockets]
    for one in sockets:
        one.close()
    return ports


def files_of_etcd():
    client, peer = (f"http://127.0.0.1:{port}" for port in free_ports(2))
    with tempfile.TemporaryDirectory() as folder:
        etcd = subprocess.Popen([ETCD, "--data-dir", folder, "--name", "seed", "--listen-client-urls", client,
                                 "--advertise-client-urls", client, "--listen-peer-urls", peer,
                                 "--initial-advertise-peer-urls", peer, "--initial-cluster", f"seed={peer}"],
                                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            for key in range(5):
                subprocess.run(["etcdctl", "--endpoints", client, "--dial-timeout=30s", "--command-timeout=60s", "put",
                                f"key{key}", "value"], env={"ETCDCTL_API": "3", "PATH": "/usr/bin:/bin"}, check=True,
                               stdout=subprocess.DEVNULL)
        finally:
            etcd.terminate()
            etcd.wait()
        member = pathlib.Path(folder) / "member"
        seed("database", "of-etcd", (member / "snap/db").read_bytes())
        log, = (member / "wal").glob("*.wal")
        seed("log", "of-etcd", log.read_bytes().rstrip(b"\0") + bytes(64))


def leaf(items):
    """A page of bbolt with (flags, key, value) each."""
    page = struct.pack("<QHHI", 0, 2, len(items), 0)
    at = len(page) + 16 * len(items)
    content = b""
    for number, (flags, key, value) in enumerate(items):
        page += struct.pack("<IIII", flags, at + len(content) - 16 * (number + 1), len(key), len(value))
        content += key + value
    return page + content


def meta(number, page_size):
    body = struct.pack("<IIIIQQQQQ", 0xED0CDAED, 2, page_size, 0, 2, 0, 0, 3, number)
    sums = 0xCBF29CE484222325  # FNV-1a
    for byte in body:
        sums = (sums ^ byte) * 0x100000001B3 % 2**64
    return (struct.pack("<QHHI", number, 4, 0, 0) + body + struct.pack("<Q", sums)).ljust(page_size, b"\0")


def database_of_nested_buckets(page_size=1 << 14):
    bucket = bytes(16) + leaf([(0, b"a", b"1")])
    for _ in range(6):
        bucket = bytes(16) + leaf([(1, b"a", bucket), (1, b"b", bucket)])
    root = struct.pack("<Q", 2) + leaf([(1, b"key", bucket)])[8:]
    return meta(0, page_size) + meta(1, page_size) + root.ljust(page_size, b"\0")


def journals():
    for path in sorted(ROOT.glob("tests/golden/journals/*/*.journal")):
        exported = path.read_bytes()
        seed("journal_export", f"{path.parent.name}-{path.stem}", exported)
        rest = exported.partition(b"\n")[2]
        records = b""
        while len(rest) >= 28 and len(records) < 1 << 16:
            size, = struct.unpack_from("<I", rest, 8)
            if size < 1 << 16:
                records += struct.pack("<H", size) + rest[28:28 + size]
            rest = rest[28 + size:]
        seed("journal_record", f"{path.parent.name}-{path.stem}", records)


def fixtures():
    """Records and backups of releases have fields that a fuzzer would take long to guess."""
    for path in ROOT.glob("tests/golden/records/*/record.json"):
        signed = path.read_text()
        plain = {name: value for name, value in json.loads(signed).items() if name != "mac"}
        seed("signed_record", path.parent.name, signed)
        seed("cluster_record", path.parent.name, json.dumps(plain))
        seed("kubernetes_object", path.parent.name, json.dumps({"data": {"record.json": signed}}))
    for path in ROOT.glob("tests/golden/backups/*/*.json"):
        seed("backup", path.parent.name, path.read_bytes())


def archives():
    """Each format around a file that begins like a database, as far as archives are read."""
    database = database_of_nested_buckets()[:512]
    seed("archive", "plain", database)
    seed("archive", "gzip", gzip.compress(database))
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("snapshot", database)
    seed("archive", "zip", packed.getvalue())
    for name, form in {"pax": tarfile.PAX_FORMAT, "gnu": tarfile.GNU_FORMAT}.items():
        packed = io.BytesIO()
        with tarfile.open(fileobj=packed, mode="w", format=form) as archive:
            for path, content in {"/vcluster/snapshot/revision": b"70", "/" + "n" * 120: b"value",
                                  "/vcluster/snapshot/skipkeys": b'{"/a": {}}'}.items():
                entry = tarfile.TarInfo(path)
                entry.size = len(content)
                archive.addfile(entry, io.BytesIO(content))
        seed("archive", name, packed.getvalue())


def main():
    files_of_etcd()
    archives()
    seed("database", "buckets-in-buckets", database_of_nested_buckets())
    journals()
    fixtures()
    for path in [*ROOT.glob("deploy/chart/values.yaml"), *ROOT.glob("tests/deploy/values/*.yaml")]:
        seed("config", path.name, path.read_bytes())
    record = {"revision": "7", "lineage": "0b2e7a7e-0000-4000-8000-000000000001", "epoch": "1",
              "replicas": {"0": {"reason": "founder"}}}
    seed("cluster_record", "small", json.dumps(record))
    seed("signed_record", "forged", json.dumps({**record, "stage": "formed", "replicas": [], "mac": "0" * 64}, indent=1))
    seed("signed_record", "nested", '{"mac": "x", "a": ' + "[" * 100_000 + "]" * 100_000 + "}")
    seed("join_port", "forged", b"\x92\x01\x28\x08\x02\x12\x02ab\x1a\x20" + bytes(32))
    greeting = b"\x0a\x0c\x0a\x06\x08\x01\x10\x0b\x18\x02\x10\x01\x18\x01"  # of server 1, after one give-up
    for name, how, packet in (("batch", 0, b"\x82\x01\x0e" + greeting), ("receipt", 8, b"\x8a\x01\x0e" + greeting)):
        seed("server_step", name, b"\x00" + struct.pack("<BH", how, len(packet)) + packet)
    seed("report", "small", b"\x08\x00\x10\x01\x1a\x00\x21" + bytes(8))
    seed("s3_answer", "error", "<Error><Code>A</Code><Message>expecting 'b'</Message><Region>b</Region></Error>")
    manifest = {"format": 1, "name": "x", "taken_at_us": 1, "cluster": "a", "epoch": 1, "member": "m", "etcd_version": "3.6.16",
                "revision": 4, "keys": 1, "records": 1, "db_bytes": 1, "bytes": 1, "sha256": "ab"}
    seed("backup", "manifest", json.dumps(manifest))
    key_value = b"\x0a\x01k\x10\x05\x18\x05\x20\x01\x2a\x01v"
    seed("backup", "changes", b"l" + struct.pack("<qqI", 7, 60, 0) + b"p" + struct.pack("<qqI", 5, 0, len(key_value)) +
         key_value + b"d" + struct.pack("<qqI", 6, 0, 3) + b"\x0a\x01k" + b"e" + struct.pack("<qqI", 3, 0, 0))
    seed("backup", "name", "5-6.20261222T140305.120Z.tail.zst.age")
    for name, content in {"statefulset": {"spec": {"replicas": 3, "podManagementPolicy": "Parallel"}},
                          "config-map": {"data": {"record.json": json.dumps(record)}},
                          "secret": {"data": {"ca.crt": "Y2E=", "ca.key": "a2V5", "ca-revision": "MQ=="}}}.items():
        seed("kubernetes_object", name, json.dumps(content))


if __name__ == "__main__":
    main()
