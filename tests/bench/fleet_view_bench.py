#!/usr/bin/env python3
"""`kubectl quorate status --all-namespaces` against `kubectl get pods --all-namespaces`; prints one JSON object.

    tools/e2e-kube up && tools/image quorate.tar && tools/e2e-kube import quorate.tar
    tools/e2e-kube run tests/bench/fleet_view_bench.py [--clusters 1000] [--repeat 5] [--quorate build/tools/quorate/quorate]

Three real clusters are brought into several states, one of them with a node off. Their objects are then copied, again
and again, into a second API server on loopback, which has no nodes or controllers. The view must call each copy healthy
exactly if `status` said so of the real cluster. The ratio is of the medians of alternating runs; it is a target to look
at, never a gate.
"""

import argparse
import contextlib
import http.client
import json
import pathlib
import re
import socket
import ssl
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

from kube_bench import Supervised, kubectl, run

ROOT = pathlib.Path(__file__).resolve().parents[2]
TOKEN = "bench"
WRITERS = 4
DEADLINE_S = 300


def output(*words, **more):
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True, **more).stdout


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


class Api:
    """One connection."""

    def __init__(self, port):
        self.connection = http.client.HTTPSConnection("127.0.0.1", port, context=ssl._create_unverified_context())

    def call(self, method, path, body=None):
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        self.connection.request(method, path, body and json.dumps(body),
                                {"Authorization": f"Bearer {TOKEN}", "Content-Type": kind})
        answer = self.connection.getresponse()
        text = answer.read().decode()
        if answer.status >= 300:
            raise OSError(f"{method} {path}: {text}")
        return text

    def lists(self):
        """How many lists of pods and StatefulSets the server has answered, by its own metrics."""
        counts = re.findall(r'^apiserver_request_total\{.*resource="(?:pods|statefulsets)".*verb="LIST".* (\d+)$',
                            self.call("GET", "/metrics"), re.MULTILINE)
        return sum(map(int, counts))


@contextlib.contextmanager
def api_server(programs, home):
    """Yields its port."""
    port, etcd, peer = free_port(), f"http://127.0.0.1:{free_port()}", f"http://127.0.0.1:{free_port()}"
    (home / "tokens.csv").write_text(f"{TOKEN},admin,1,system:masters\n")
    output("openssl", "genrsa", "-out", home / "key", "2048")
    commands = [
        ["etcd", f"--data-dir={home}/etcd", f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}",
         f"--listen-peer-urls={peer}"],
        [programs / "kube-apiserver", f"--etcd-servers={etcd}", "--bind-address=127.0.0.1", f"--secure-port={port}",
         "--advertise-address=192.0.2.1", "--endpoint-reconciler-type=none", f"--cert-dir={home}",
         f"--token-auth-file={home}/tokens.csv", "--authorization-mode=RBAC", "--disable-admission-plugins=ServiceAccount",
         "--service-cluster-ip-range=10.96.0.0/16", "--service-account-issuer=https://kubernetes.default.svc",
         f"--service-account-key-file={home}/key", f"--service-account-signing-key-file={home}/key"]]
    with contextlib.ExitStack() as stack:
        for command in commands:
            process = stack.enter_context(subprocess.Popen(command, stderr=subprocess.DEVNULL))
            stack.callback(process.kill)
        end = time.monotonic() + DEADLINE_S
        while True:
            try:
                Api(port).call("GET", "/readyz")
                break
            except OSError:
                if time.monotonic() > end:
                    raise
                time.sleep(0.2)  # the poll period
        yield port


def real_samples(plugin):
    """The objects of real clusters, each with the first line of its `status` at that time."""
    def sample(release):
        line = run(plugin, "status", "--namespace", release.space, check=False).splitlines()[0]
        statefulset, *pods = json.loads(kubectl("--namespace", release.space, "get", "statefulsets,pods", "--output=json"))["items"]
        return {"status": line, "statefulset": statefulset, "pods": pods}

    with contextlib.ExitStack() as stack:
        sound = Supervised(3)
        single = Supervised(1)
        failing = Supervised(1, ["quorate.backup.continuous=true", "quorate.backup.store=s3://none/q",
                                 "quorate.backup.encryptTo={none}", "quorate.beginFrom.empty=true"])
        releases = (sound, single, failing)
        for release in releases:
            stack.callback(release.end)
        sound.await_steady()
        sound.await_conditions()
        kubectl("--namespace", single.space, "wait", "pod/q-0", "--for=condition=quorate/Problem=False", "--timeout=5m")
        kubectl("--namespace", failing.space, "wait", "pod/q-0", "--for=condition=quorate/Problem", "--timeout=5m")
        samples = [sample(release) for release in releases]

        node = samples[1]["pods"][0]["spec"]["nodeName"]
        run(ROOT / "tools/e2e-kube", "node-stop", node)
        stack.callback(run, ROOT / "tools/e2e-kube", "node-start", node)
        kubectl("--namespace", single.space, "wait", "pod/q-0", "--for=condition=Ready=False", "--timeout=5m")
        samples += [sample(release) for release in releases]
    return samples


def create_clusters(port, samples, numbers):
    def copy(original):
        metadata = {key: original["metadata"].get(key) for key in ("name", "labels", "annotations")}
        return {"metadata": metadata, "spec": original["spec"]}

    api = Api(port)
    for number in numbers:
        space, sample = f"team-{number}", sample_of(number, samples)
        api.call("POST", "/api/v1/namespaces", {"metadata": {"name": space}})
        for group, kind, original in [("apis/apps", "statefulsets", sample["statefulset"]),
                                      *(("api", "pods", pod) for pod in sample["pods"])]:
            path = f"/{group}/v1/namespaces/{space}/{kind}"
            api.call("POST", path, copy(original))
            api.call("PATCH", f"{path}/{original['metadata']['name']}/status", {"status": original["status"]})


def sample_of(number, samples):
    """Most clusters are healthy, and have three pods."""
    return samples[number % 100 if number % 100 < len(samples) else 0]


def disagreements(view, samples):
    def agrees(row):
        sample = sample_of(int(row["namespace"].removeprefix("team-")), samples)
        return (row["state"] == "healthy") == sample["status"].startswith("healthy")
    return [row for row in view["clusters"] if not agrees(row)]


def measure(options, home, kube):
    programs = max(path.parent for path in kube.glob("*/kube-apiserver"))
    (home / "kubectl-quorate").symlink_to(options.quorate.resolve())
    samples = real_samples(home / "kubectl-quorate")
    with api_server(programs, home) as port:
        (home / "config").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "c",
            "contexts": [{"name": "c", "context": {"cluster": "k", "user": "u"}}],
            "clusters": [{"name": "k", "cluster": {"server": f"https://127.0.0.1:{port}", "insecure-skip-tls-verify": True}}],
            "users": [{"name": "u", "user": {"token": TOKEN}}]}))
        env = {"PATH": str(programs), "HOME": str(home), "KUBECONFIG": str(home / "config")}
        with ThreadPoolExecutor(WRITERS) as threads:
            list(threads.map(lambda first: create_clusters(port, samples, range(first, options.clusters, WRITERS)),
                             range(WRITERS)))

        view = [home / "kubectl-quorate", "status", "--all-namespaces"]
        before = Api(port).lists()
        rows = json.loads(output(*view, "--output=json", env=env))
        pages = Api(port).lists() - before
        get = ["kubectl", "get", "pods", "--all-namespaces"]
        commands = {"view_s": view, "get_pods_s": get, "get_pods_json_s": [*get, "--output=json"]}
        seen = {name: [] for name in commands}
        for _ in range(options.repeat):
            for name, command in commands.items():
                begun = time.monotonic()
                subprocess.run(command, check=True, stdout=subprocess.DEVNULL, env=env)
                seen[name].append(time.monotonic() - begun)
    medians = {name: round(statistics.median(times), 3) for name, times in seen.items()}
    states = {row["namespace"]: f"{row['state']}: {row['cause'] or ''}" for row in rows["clusters"]}
    return {"samples": [{"status": one["status"], "view": states.get(f"team-{number}")} for number, one in enumerate(samples)],
            "totals": rows["totals"], "disagreements": len(disagreements(rows, samples)), "pages": pages, **medians,
            "ratio": round(medians["view_s"] / medians["get_pods_s"], 2), "target": 2}


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--clusters", type=int, default=1000)
    parser.add_argument("--repeat", type=int, default=5)
    parser.add_argument("--quorate", type=pathlib.Path, default=ROOT / "build/tools/quorate/quorate")
    options = parser.parse_args()
    kube = pathlib.Path(output(ROOT / "tools/kube-versions", "--dir").strip())
    with tempfile.TemporaryDirectory(prefix="quorate-bench-") as home:
        json.dump(measure(options, pathlib.Path(home), kube), sys.stdout, indent=2)
    print()


if __name__ == "__main__":
    main()
