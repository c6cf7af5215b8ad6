#!/usr/bin/python3
"""Stands in for `k3s server`: starts real kine, etcd and kube-apiserver, and ends when its datastore does.

It has the paths and ports of k3s, and chooses the datastore by its rules [k3s pkg/cluster/managed.go
assignManagedDriver; pkg/etcd/etcd.go IsInitialized, Restore, Test]. To spare processors, only machine a runs an
API server.
"""

import os
import pathlib
import re
import socket
import subprocess
import sys
import time

SERVER = pathlib.Path("/var/lib/rancher/k3s/server")
ETCD, TLS = SERVER / "db/etcd", SERVER / "tls/etcd"
HOST = socket.gethostname()
ADDRESS = socket.gethostbyname(HOST)
NAME, PEER = f"{HOST}-1a2b3c4d", f"https://{ADDRESS}:2380"
OWN_KEYS = [TLS / "server-ca.crt", TLS / "client.crt", TLS / "client.key"]
children = []


def settings():
    folder = pathlib.Path("/etc/rancher/k3s")
    files = (*folder.glob("config.yaml"), *sorted(folder.glob("config.yaml.d/*.yaml")))
    return dict(line.split(": ") for file in files for line in file.read_text().splitlines())


def has_etcd():
    """Any other error ends k3s."""
    try:
        return bool(os.stat(ETCD / "member/wal"))
    except FileNotFoundError:
        return False


def etcdctl(endpoint, keys, words):
    """As k3s does, it waits for its datastore."""
    flags = [f"--{flag}={file}" for flag, file in zip(("cacert", "cert", "key"), keys)]
    while all(child.poll() is None for child in children):
        done = subprocess.run(["etcdctl", "--command-timeout=2s", "--endpoints", endpoint, *flags, *words.split()],
                              stdout=subprocess.PIPE, text=True)
        if done.returncode == 0:
            return done.stdout
        time.sleep(0.5)  # the poll period
    sys.exit("the datastore has ended")


def start(line):
    children.append(subprocess.Popen(line.split()))


def start_etcd(join):
    ETCD.mkdir(mode=0o700, exist_ok=True)
    (ETCD / "name").write_text(NAME)
    cluster = f"{NAME}={PEER}"
    if join and not has_etcd():
        added = etcdctl(join.replace("6443", "2379"), OWN_KEYS, f"member add {NAME} --peer-urls {PEER}")
        cluster = re.search('ETCD_INITIAL_CLUSTER="(.*)"', added).group(1) + " --initial-cluster-state existing"
    tls = " ".join(f"--{side}client-cert-auth --{side}trusted-ca-file {TLS}/server-ca.crt --{side}cert-file "
                   f"{TLS}/server-client.crt --{side}key-file {TLS}/server-client.key" for side in ("", "peer-"))
    start(f"/opt/k3s/etcd --name {NAME} --data-dir {ETCD} --initial-cluster {cluster} {tls} --log-level error "
          f"--listen-peer-urls {PEER} --initial-advertise-peer-urls {PEER} --advertise-client-urls https://{ADDRESS}:2379 "
          f"--listen-client-urls https://{ADDRESS}:2379,https://127.0.0.1:2379 "
          "--listen-metrics-urls http://127.0.0.1:2381 --listen-client-http-urls https://127.0.0.1:2382")
    store = "https://127.0.0.1:2379", OWN_KEYS
    etcdctl(*store, "alarm disarm")
    etcdctl(*store, "put /bootstrap/0123456789ab keys")
    return store


def start_datastore(given):
    endpoint = given.get("datastore-endpoint")
    if has_etcd() or not endpoint and ("cluster-init" in given or "server" in given):
        return start_etcd(given.get("server"))
    if endpoint:
        return endpoint, [given[f"datastore-{file}file"] for file in ("ca", "cert", "key")]
    start(f"/opt/k3s/kine --listen-address unix://{SERVER}/kine.sock --metrics-bind-address 0 "
          f"--endpoint sqlite://{SERVER}/db/state.db?_journal=WAL&cache=shared&_busy_timeout=30000")
    return f"unix://{SERVER}/kine.sock", []


def restore(snapshot):
    has_etcd()
    ETCD.rename(f"{ETCD}-old-{time.time_ns()}")
    subprocess.run(["/opt/k3s/etcdutl", "snapshot", "restore", snapshot, "--data-dir", ETCD, "--name", NAME,
                    "--initial-cluster", f"{NAME}={PEER}", "--initial-advertise-peer-urls", PEER], check=True)


def serve():
    (SERVER / "db").mkdir(mode=0o700, exist_ok=True)
    endpoint, keys = start_datastore(settings())
    etcdctl(endpoint, keys, "get /bootstrap/0123456789ab")
    pathlib.Path("/run/k3s/serves").touch()
    files = " ".join(f"--etcd-{flag}file {file}" for flag, file in zip(("ca", "cert", "key"), keys))
    api = (f"/opt/k3s/kube-apiserver --etcd-servers {endpoint} {files} --advertise-address {ADDRESS} "
           f"--tls-cert-file {TLS}/server-client.crt --tls-private-key-file {TLS}/server-client.key "
           f"--client-ca-file {TLS}/server-ca.crt --service-cluster-ip-range 10.43.0.0/16 --service-account-issuer k3s "
           f"--service-account-key-file {TLS}/client.crt --service-account-signing-key-file {TLS}/client.key")
    # An API server ends if etcd has an election while it starts; the unit of k3s would start it again.
    subprocess.Popen(["sh", "-c", f"while :; do {api}; done" if HOST == "a" else "sleep infinity"])
    os.wait()
    sys.exit("the datastore has ended")


if "--cluster-reset-restore-path" in sys.argv:
    restore(sys.argv[-1])
else:
    serve()
