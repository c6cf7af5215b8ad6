#!/usr/bin/env python3
"""Three nodes of kubeadm before and after their adoption: a member's restart, writes, and a restore.

usage: kubeadm_bench.py ROOT QUORATE     with the Python that tests/bench/run installs

It runs on the nodes of tests/deploy/kubeadm_nodes.py, and prints a table of docs/performance.md. Each round
measures kubeadm, adopts, measures again, and gives the members back. QUORATE_ROUNDS is their number; the default is 5.
"""

import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import ssl
import statistics
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "deploy"))
from kubeadm_nodes import CONFIG_MAPS, MANIFEST, PKI, WithKubeadm, main, printed_command
from owners_etcd import etcd_of
from systemd_test import ADDRESSES, plan_id_in, until
from targets.intervals import ratios_of, verdict_of

WRITES = 1000
TARGETS = {"a member is away": 1.2, "a restore": 1.0, "p99 of writes": 1.05}
# The steps of Kubernetes' manual for each node, with the options that it advises for caches.
STOP = """mkdir -p /root/stopped; mv /etc/kubernetes/manifests/* /root/stopped
while pgrep --exact 'etcd|kube-apiserver' >/dev/null; do sleep 0.1; done"""  # the poll period
RESTORE = """rm -rf /var/lib/etcd-old; mv /var/lib/etcd /var/lib/etcd-old
/root/etcdutl snapshot restore /root/saved.db --data-dir /var/lib/etcd --name {name} --initial-cluster {members} \\
    --initial-advertise-peer-urls https://{address}:2380 --bump-revision 1000000000 --mark-compacted
mv /root/stopped/* /etc/kubernetes/manifests"""


class BeforeAndAfter(WithKubeadm):
    def time_away(self, node, restart):
        """The longest time between two good answers to /health, which needs a quorum."""
        tls = ssl.create_default_context(cafile=node.file(PKI + "/etcd/ca.crt"))
        tls.load_cert_chain(node.file(PKI + "/etcd/peer.crt"), node.file(PKI + "/etcd/peer.key"))
        answers, ends = [], threading.Event()

        def ask():
            while not ends.wait(0.05):
                member = http.client.HTTPSConnection(ADDRESSES[node.name], 2379, timeout=1, context=tls)
                with contextlib.closing(member), contextlib.suppress(OSError, http.client.HTTPException):
                    member.request("GET", "/health")
                    if member.getresponse().status == 200:
                        answers.append(time.monotonic())
        threading.Thread(target=ask, daemon=True).start()
        until("an answer", lambda: answers)
        former = node.must("pgrep --exact etcd")
        restart()
        until("another etcd", lambda: node.attempt("pgrep --exact etcd").stdout not in ("", former))
        restarted = time.monotonic()
        until("its answer", lambda: answers[-1] > restarted)
        ends.set()
        return max(later - earlier for earlier, later in zip(answers, answers[1:]))

    def p99_of_writes(self):
        self.move_leader_to(self.nodes[1])
        self.a.kubectl("create configmap measured")
        took, api = [], http.client.HTTPSConnection(ADDRESSES["a"], 6443, context=self.client.tls)
        for _ in range(WRITES):
            began = time.monotonic()
            api.request("PUT", CONFIG_MAPS + "/measured", json.dumps(
                {"metadata": {"name": "measured"}, "data": {"at": str(began)}}), {"Content-Type": "application/json"})
            answer = api.getresponse()
            self.assertEqual(answer.status, 200, answer.read())
            took.append(time.monotonic() - began)
        api.close()
        return statistics.quantiles(took, n=100)[98]

    def time_of_restore(self, save, restore):
        """Until each API server shows the deleted object."""
        self.a.kubectl("create configmap shop")
        save()
        self.assertEqual(self.a.kubectl("delete configmap shop").returncode, 0)
        began = time.monotonic()
        restore()
        for node in self.nodes:
            until("the object", lambda: node.kubectl("get configmap shop").returncode == 0)
        return time.monotonic() - began

    def save_by_hand(self):
        self.assertEqual(self.a.etcdctl("snapshot save /root/saved.db").returncode, 0)
        snapshot = self.a.file("/root/saved.db").read_bytes()
        for node in self.nodes:
            node.file("/root/saved.db").write_bytes(snapshot)
            node.file("/root/etcdutl").write_bytes(etcd_of("3.5").with_name("etcdutl").read_bytes())
            node.must("chmod +x /root/etcdutl")

    def restore_by_hand(self):
        members = ",".join(f"{node.name}=https://{ADDRESSES[node.name]}:2380" for node in self.nodes)
        for script in (STOP, RESTORE):
            with concurrent.futures.ThreadPoolExecutor() as pool:
                list(pool.map(lambda node: node.must(
                    script.format(name=node.name, address=ADDRESSES[node.name], members=members)), self.nodes))

    def await_control_planes(self):
        for node in self.nodes:
            node.await_api_server()

    def measure_kubeadm(self, node):
        change_pod = f"sed -i '/restarted:/d; s/^  annotations:/&\\n    restarted: at-{time.time_ns()}/' {MANIFEST}"
        self.await_control_planes()
        away = self.time_away(node, lambda: node.must(change_pod))
        self.await_control_planes()
        p99 = self.p99_of_writes()
        return away, self.time_of_restore(self.save_by_hand, self.restore_by_hand), p99

    def measure_quorate(self, measured):
        self.await_control_planes()
        printed = [self.a.must("quorate adopt plan")]
        away = [self.time_away(node, lambda: printed.append(node.must(printed_command(printed[:2][-1]))))
                for node in self.nodes]
        self.await_healthy()
        self.await_control_planes()
        p99 = self.p99_of_writes()
        restore = self.time_of_restore(
            lambda: self.a.must("rm -rf /srv/backup; mkdir /srv/backup; quorate backup create file:///srv/backup"),
            lambda: self.a.must("quorate restore apply --approve " +
                                plan_id_in(self.a.must("quorate restore plan file:///srv/backup"))))
        self.await_healthy()
        self.await_control_planes()
        self.undo()
        return away[self.nodes.index(measured)], restore, p99

    def test_each(self):
        self.client.stop()
        rounds = []
        for number in range(int(os.environ.get("QUORATE_ROUNDS", 5))):
            node = self.nodes[number % len(self.nodes)]
            baseline = self.measure_kubeadm(node)
            rounds.append(list(zip(self.measure_quorate(node), baseline)))
            print(rounds[-1], file=sys.stderr, flush=True)
        print("\n| what | adopted | kubeadm | ratio | 95 % interval | target | verdict |")
        for (what, target), pairs in zip(TARGETS.items(), zip(*rounds)):
            ratios = ratios_of(pairs)
            for one in ratios:
                print(f"| {what} | {one.ours:.3g} s | {one.baseline:.3g} s | {one.value:.2f}x | {one.low:.2f} to "
                      f"{one.high:.2f} | {target}x | {verdict_of(ratios, target, is_minimum=False)} |", flush=True)


if __name__ == "__main__":
    main()
