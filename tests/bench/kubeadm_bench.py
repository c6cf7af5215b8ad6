#!/usr/bin/env python3
"""Three nodes of kubeadm before and after their adoption: a member's restart, writes, and a restore.

usage: kubeadm_bench.py ROOT QUORATE

It runs on the nodes of tests/deploy/kubeadm_nodes.py, and prints a table of docs/performance.md.
"""

import concurrent.futures
import http.client
import pathlib
import ssl
import statistics
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "deploy"))
from kubeadm_nodes import MANIFEST, PKI, WithKubeadm, main, printed_command
from owners_etcd import etcd_of
from systemd_test import ADDRESSES, plan_id_in, until

WRITES = 1500
# The steps of Kubernetes' manual for each node, with the options that it advises for caches.
STOP = """mkdir /root/stopped; mv /etc/kubernetes/manifests/* /root/stopped
while pgrep --exact 'etcd|kube-apiserver' >/dev/null; do sleep 0.1; done"""  # the poll period
RESTORE = """mv /var/lib/etcd /var/lib/etcd-old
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
                try:
                    member = http.client.HTTPSConnection(ADDRESSES[node.name], 2379, timeout=1, context=tls)
                    member.request("GET", "/health")
                    if member.getresponse().status == 200:
                        answers.append(time.monotonic())
                except (OSError, http.client.HTTPException):
                    continue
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
        leader = until("a quorum", self.nodes[1].etcd_header)["member_id"]
        for node in self.nodes:
            node.etcdctl(f"move-leader {leader:x}")  # only the leader obeys
        took = []
        for _ in range(WRITES):
            began = time.monotonic()
            self.client.request(body={"metadata": {"generateName": "measured-"}}).read()
            took.append(time.monotonic() - began)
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

    def test_each(self):
        self.client.stop()
        change_pod = f"sed -i 's/^  annotations:/&\\n    restarted: now/' {MANIFEST}"
        before = [statistics.median(self.time_away(node, lambda: node.must(change_pod)) for node in self.nodes),
                  self.time_of_restore(self.save_by_hand, self.restore_by_hand), self.p99_of_writes()]
        printed = [self.a.must("quorate adopt plan")]
        away = [self.time_away(node, lambda: printed.append(node.must(printed_command(printed[:2][-1]))))
                for node in self.nodes]
        self.await_healthy()
        restore = self.time_of_restore(
            lambda: self.a.must("mkdir /srv/backup; quorate backup create file:///srv/backup"),
            lambda: self.a.must("quorate restore apply --approve " +
                                plan_id_in(self.a.must("quorate restore plan file:///srv/backup"))))
        self.await_healthy()
        for node in self.nodes:
            node.await_api_server()
        after = [statistics.median(away), restore, self.p99_of_writes()]
        print("\n| what | adopted | kubeadm | ratio | target |")
        for (what, target), ours, theirs in zip((("a member is away, median of three", 1.2), ("a restore", 1.0),
                                                 ("p99 of writes", 1.05)), after, before):
            print(f"| {what} | {ours:.3g} s | {theirs:.3g} s | {ours / theirs:.2f}x | {target}x |", flush=True)


if __name__ == "__main__":
    main()
