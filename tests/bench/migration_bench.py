#!/usr/bin/env python3
"""`quorate migrate` of a SQLite control plane, against one put for each key through etcd's API, which is what other
tools do while the cluster is stopped; prints one JSON object.

    QUORATE_KUBE_DIR=$(tools/kube-versions --dir) tests/bench/migration_bench.py --etcd $(tools/etcd-versions --path 3.6)

Both sides run one after the other on one machine, each into one member of the same etcd binary, with the same
certificates, which runs before the clock starts and syncs its log. During `migrate apply` a client writes to kine, and
to the new etcd as soon as the migration is done. The other side does what k3s does: one client, one put at a time, in
the order of the keys. Only its puts are timed, not the reading of the keys, and nothing else runs meanwhile.

The table is filled after kine has started. At its start kine lists all keys to find their leases, which at this size
takes a whole core for minutes; a kine that has been serving a control plane is past that.

The migration is repeated, and the median counts: etcd's first election adds between 0.1 and 1 s at random. `steps` has
each line that the median `migrate apply` printed, with the seconds until the next one. Every process started here is
ended here.
"""

import argparse
import contextlib
import json
import os
import pathlib
import random
import shutil
import socket
import sqlite3
import statistics
import subprocess
import tempfile
import time

CLIENT = "tests/bench/migration_client"


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as one:
        return one.getsockname()[1]


def fill(database, keys):
    """Adds objects of 1 KiB to kine's table, each written once."""
    table = sqlite3.connect(database, timeout=30)
    table.executemany("INSERT INTO kine (name, created, deleted, create_revision, prev_revision, lease, value) "
                      "VALUES (?, 1, 0, 0, 0, 0, ?)",
                      ((f"/registry/configmaps/default/{number}", random.randbytes(1024)) for number in range(keys)))
    table.commit()
    table.execute("PRAGMA wal_checkpoint(TRUNCATE)")
    table.close()


def await_idle(process):
    def ticks():
        return sum(map(int, pathlib.Path(f"/proc/{process.pid}/stat").read_text().split()[13:15]))

    while True:
        before = ticks()
        time.sleep(2)  # kine looks for new rows once a second
        if ticks() - before < os.sysconf("SC_CLK_TCK") / 10:
            return


def await_answer(address, env=None):
    while subprocess.run(["etcdctl", "--endpoints", address, "get", "x"], env=env, capture_output=True,
                         check=False).returncode:
        time.sleep(0.2)


def client_variables(folder):
    lines = (folder / "client.env").read_text().splitlines()
    return dict(line.removeprefix("export ").replace("'", "").split("=", 1) for line in lines if "=" in line)


@contextlib.contextmanager
def running(command, stdout=subprocess.DEVNULL, **more):
    with subprocess.Popen(command, stdout=stdout, stderr=subprocess.DEVNULL, text=True, **more) as process:
        try:
            yield process
        finally:
            process.kill()


def output_of(command, **more):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, **more).stdout


def timed_steps(command):
    """Runs it, and returns (seconds, line) for its start and for each line that it prints."""
    os.sync()  # or the disk would still be busy with the preparation
    marks = [(time.monotonic(), "start")]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        marks += [(time.monotonic(), line.strip()) for line in process.stdout]
    if process.returncode:
        raise subprocess.CalledProcessError(process.returncode, command)
    ends = [at for at, _ in marks[1:]] + [time.monotonic()]
    return [(end - at, line) for (at, line), end in zip(marks, ends)]


def migrate(options, database, cluster):
    """Returns the steps of `migrate apply`, and the report of the client that wrote meanwhile."""
    def quorate(*words):
        return [options.build / "tools/quorate/quorate", *words, "--dir", cluster]

    address = f"http://127.0.0.1:{free_port()}"
    done = database.with_name("done")
    with contextlib.ExitStack() as stack:
        kine = stack.enter_context(running(
            [f"{os.environ['QUORATE_KUBE_DIR']}/kine/kine", "--endpoint",
             f"sqlite://{database}?_journal=WAL&cache=shared&_busy_timeout=30000", "--listen-address", address,
             "--metrics-bind-address", "0"]))
        await_answer(address)
        fill(database, options.keys)
        await_idle(kine)
        output_of(quorate("up", "--detach", "--replicas", "1", "--etcd", options.etcd, "--port-base",
                          str(random.randrange(20000, 30000, 100))))
        stack.callback(output_of, quorate("down"))
        output_of(quorate("wait", "--for", "steady"))
        plan = json.loads(output_of(quorate("migrate", "plan", f"sqlite:{database}", "--output", "json")))
        variables = client_variables(cluster)
        writer = stack.enter_context(running(
            [options.build / CLIENT, "write", address, variables["ETCDCTL_ENDPOINTS"], done, str(options.rate)],
            env={**os.environ, **variables}, stdout=subprocess.PIPE))
        steps = timed_steps(quorate("migrate", "apply", "--approve", plan["plan_id"], "--then", f"touch {done}"))
        return steps, json.loads(writer.communicate()[0])


def put_each(options, database, cluster):
    env = {**os.environ, **client_variables(cluster)}
    del env["ETCDCTL_ENDPOINTS"]
    pki = pathlib.Path(env["ETCDCTL_CACERT"]).parent
    url, peer = f"https://127.0.0.1:{free_port()}", f"http://127.0.0.1:{free_port()}"
    with running([options.etcd, "--data-dir", database.with_name("plain"), "--listen-client-urls", url,
                  "--advertise-client-urls", url, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                  "--initial-cluster", f"default={peer}", "--cert-file", pki / "peer.crt", "--key-file",
                  pki / "peer.key", "--trusted-ca-file", pki / "ca.crt", "--client-cert-auth",
                  # Without a port of its own for HTTP, etcd serves gRPC over TLS by a slower path.
                  *http_apart(options.etcd)]):
        await_answer(url, env)
        os.sync()
        return json.loads(output_of([options.build / CLIENT, "copy", database, url], env=env))


def http_apart(etcd):
    flag = "--listen-client-http-urls"
    known = flag in output_of([etcd, "--help"], stderr=subprocess.STDOUT)
    return [flag, f"https://127.0.0.1:{free_port()}"] if known else []


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--build", default="build", type=pathlib.Path)
    parser.add_argument("--etcd", default=shutil.which("etcd"), help="the binary, for both sides")
    parser.add_argument("--keys", type=int, default=300_000)
    parser.add_argument("--rate", type=float, default=100, help="writes a second to kine; inf: as many as it takes")
    parser.add_argument("--repeat", type=int, default=5, help="migrations; the puts are timed once")
    options = parser.parse_args()
    os.environ["ETCDCTL_API"] = "3"
    runs = []
    for run in range(1, options.repeat + 1):
        with tempfile.TemporaryDirectory(prefix="quorate-bench-") as folder:
            database, cluster = pathlib.Path(folder, "state.db"), pathlib.Path(folder, "cluster")
            steps, written = migrate(options, database, cluster)
            runs.append((sum(seconds for seconds, _ in steps), steps, written))
            if run == options.repeat:
                copied = put_each(options, database, cluster)
    migrated, steps, written = sorted(runs, key=lambda one: one[0])[len(runs) // 2]
    stopped = statistics.median(one[2]["stopped_ms"] for one in runs) / 1000
    print(json.dumps({"etcd": output_of([options.etcd, "--version"]).split()[2], "keys": copied["keys"],
                      "writes_meanwhile": written["writes"], "migrate_s": round(migrated, 2),
                      "each_migrate_s": [round(one[0], 2) for one in runs], "put_each_s": copied["seconds"],
                      "faster": round(copied["seconds"] / migrated, 1), "target": 40,
                      "stopped_s": stopped, "stop_shorter": round(copied["seconds"] / stopped), "stop_target": 1000,
                      "steps": [f"{seconds:.2f} s: {line}" for seconds, line in steps]}, indent=1))


if __name__ == "__main__":
    main()
