#!/usr/bin/env python3
"""Stands in for kubectl: shows the replicas of a cluster on one machine as the pods of StatefulSet db.

It reads no further than a restore's upload, which it keeps in DIRECTORY/received and then refuses.
If DIRECTORY/client-port exists, the pods are ready, and every forwarded port is that one.

usage: kubectl_on_one_machine.py QUORATE DIRECTORY KUBECTL-ARGUMENTS...
"""

import base64
import json
import os
import signal
import sys
from pathlib import Path

quorate, directory, verb, *words = sys.argv[1:]
home = Path(directory)
client_port = home / "client-port"
statefulset = {
    "metadata": {"name": "db", "namespace": "default", "uid": "1", "resourceVersion": "1"},
    "spec": {"replicas": 3, "selector": {"matchLabels": {"app": "db"}}, "volumeClaimTemplates": [{"metadata": {"name": "data"}}]},
}


def get(kind):
    if kind == "statefulset":
        return statefulset
    if kind == "statefulsets":
        return {"items": [statefulset]}
    if kind == "configmap":
        return {"data": {"record.json": (home / "server-0/cluster/record.json").read_text(), "backup.json": '{"enabled": false}'}}
    if kind == "secret":
        files = [home / "server-0/pki" / name for name in ("ca.crt", "ca.key")]
        return {"data": {file.name: base64.b64encode(file.read_bytes()).decode() for file in files}}
    if kind == "pods":
        names = [f"db-{i}" for i in range(3) if not (home / f"no-pod-{i}").exists()]
        status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}] if client_port.exists() else []}
        return {"items": [{"metadata": {"name": name}, "status": status} for name in names]}
    return {"items": []}


def execute(replica, command):
    if command[:2] == ["restore", "receive"]:
        (home / "received").write_bytes(sys.stdin.buffer.read())
        sys.exit("received")
    if command[0] == "answer":
        os.execv(quorate, [quorate, *command, "--dir", directory])
    sys.exit(f"{command[0]} is not supported")


if verb == "get":
    print(json.dumps(get(words[0])))
elif verb == "exec":
    execute(int(words[0].removeprefix("db-")), words[words.index("--") + 2:])
elif verb == "port-forward" and client_port.exists():
    print(f"Forwarding from 127.0.0.1:{client_port.read_text()} -> 2379", flush=True)
    signal.pause()
else:
    sys.exit(f"{verb} is not supported")
