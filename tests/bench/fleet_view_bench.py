#!/usr/bin/env python3
"""`kubectl quorate status --all-namespaces` against `kubectl get pods --all-namespaces`; prints one JSON object.

    tests/bench/fleet_view_bench.py [--clusters 1000] [--repeat 5] [--quorate build/tools/quorate/quorate]

It starts an etcd and a kube-apiserver (tools/kube-versions) on loopback, without nodes or controllers. Each cluster is
the chart's StatefulSet and three pods of its template, as objects only. In one of a hundred clusters, a node does not
answer. The ratio is of the medians of alternating runs; it is a target to look at, never a gate.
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


def pod_status(node_answers):
    def condition(kind, status="True", reason="", message=""):
        return {"type": kind, "status": status, "reason": reason, "message": message,
                "lastTransitionTime": "2027-01-01T00:00:00Z"}
    return {"phase": "Running", "containerStatuses": [
        {"name": "quorate", "ready": True, "state": {"running": {"startedAt": "2027-01-01T00:00:00Z"}}}],
        "conditions": [
            *map(condition, ("PodReadyToStartContainers", "Initialized", "ContainersReady", "PodScheduled")),
            condition("Ready", str(node_answers)),
            condition("quorate/Member", "True", "Voter", "serves as a voter"),
            condition("quorate/Quorum", "True", "VotersServe", "3 of 3 voters answer"),
            condition("quorate/Problem", "False", "Healthy", "the cluster is steady, and the checks of this replica have passed"),
            condition("quorate/Summary", "True", "Reported", "etcd=3.6.16 quorate=0.1.0 space=0% backup=ok")]}


def create_clusters(port, statefulset, numbers):
    api = Api(port)
    template = statefulset["spec"]["template"]
    for number in numbers:
        space = f"team-{number}"
        api.call("POST", "/api/v1/namespaces", {"metadata": {"name": space}})
        api.call("POST", f"/apis/apps/v1/namespaces/{space}/statefulsets",
                 {**statefulset, "metadata": {**statefulset["metadata"], "namespace": space}})
        for replica in range(3):
            claim = {"name": "data", "persistentVolumeClaim": {"claimName": f"data-db-{replica}"}}
            spec = {**template["spec"], "nodeName": f"node-{replica}", "volumes": [claim, *template["spec"]["volumes"]]}
            pods = f"/api/v1/namespaces/{space}/pods"
            api.call("POST", pods, {"metadata": {**template["metadata"], "name": f"db-{replica}"}, "spec": spec})
            api.call("PATCH", f"{pods}/db-{replica}/status", {"status": pod_status(replica > 0 or number % 100 > 0)})


def measure(options, home, kube):
    programs = max(path.parent for path in kube.glob("*/kube-apiserver"))
    with api_server(programs, home) as port:
        (home / "config").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "c",
            "contexts": [{"name": "c", "context": {"cluster": "k", "user": "u"}}],
            "clusters": [{"name": "k", "cluster": {"server": f"https://127.0.0.1:{port}", "insecure-skip-tls-verify": True}}],
            "users": [{"name": "u", "user": {"token": TOKEN}}]}))
        (home / "kubectl-quorate").symlink_to(options.quorate.resolve())
        env = {"PATH": str(programs), "HOME": str(home), "KUBECONFIG": str(home / "config")}
        rendered = output(kube / "helm/helm", "template", "db", ROOT / "deploy/chart", "--kube-version=1.33.0",
                          "--show-only=templates/statefulset.yaml",
                          "--set=controlPlane.statefulSet.highAvailability.replicas=3")
        statefulset = json.loads(output("kubectl", "create", "--dry-run=client", "--validate=false", "--output=json",
                                        "--filename=-", input=rendered, env=env))
        with ThreadPoolExecutor(WRITERS) as threads:
            list(threads.map(lambda first: create_clusters(port, statefulset, range(first, options.clusters, WRITERS)),
                             range(WRITERS)))

        view = [home / "kubectl-quorate", "status", "--all-namespaces"]
        before = Api(port).lists()
        last_line = output(*view, env=env).splitlines()[-1]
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
    return {"last_line": last_line, "pages": pages, **medians,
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
