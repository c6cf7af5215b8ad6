#!/usr/bin/env python3
"""What an API server and its controller manager notice of faults, for each way to reach etcd.

usage: api_server_bench.py ROOT QUORATE

It runs on the nodes of tests/deploy/kubeadm_nodes.py, with a control plane only on the first, and prints
the table of docs/development/decisions/endpoints-of-api-servers.md. QUORATE_ROUNDS is the number of
times that each fault happens; the default is 3. QUORATE_WAY is a pattern for the names of the ways to measure.
QUORATE_FAULT is one for the faults. QUORATE_MIB is data beside that of Kubernetes; the default is 0.

The first way is kubeadm before the adoption. There a script replaces the member, as fast as it can be done:
it keeps the pod, and adds a voter.
"""

import contextlib
import os
import pathlib
import re
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "deploy"))
from kubeadm_nodes import MANIFEST, WithKubeadm, main
from release_test import run
from systemd_test import ADDRESSES, until

OWN = "https://127.0.0.1:2379"
MEMBERS = [f"{ADDRESSES[name]}:2379" for name in "abc"]
UNADOPTED = "its own member, without Quorate"
WAYS = {"its own member": OWN, "a redirect in the kernel": OWN, "etcd's gateway": "https://127.0.0.1:23790",
        "all members": ",".join("https://" + member for member in MEMBERS)}
WANTED_WAYS = re.compile(os.environ.get("QUORATE_WAY", ""))
REDIRECT = f"OUTPUT -d 127.0.0.1 -p tcp --dport 2379 -j DNAT --to {ADDRESSES['c']}"
SILENCE_S = 20  # twice the time in which a lease must be renewed


class Endpoints(WithKubeadm):
    def in_network_of_a(self, line):
        run("ip", "netns", "exec", "a", "sh", "-ec", line)

    @contextlib.contextmanager
    def own_member_is_away(self):
        """The redirect is set ahead of the fault, and so does better than any agent could."""
        redirects = "redirect" in self.way
        if redirects:
            self.in_network_of_a("iptables -t nat -A " + REDIRECT)
        yield
        if redirects:
            self.in_network_of_a("iptables -t nat -D " + REDIRECT)

    def end_pods_etcd(self, before_its_start=lambda: None):
        self.a.must("pkill -STOP --exact kubelet; pkill --exact etcd")
        until("its end", lambda: self.a.attempt("pgrep --exact etcd").returncode != 0)
        before_its_start()
        self.a.must("pkill -CONT --exact kubelet")

    def replace_pods_member(self):
        b, former = self.nodes[1], self.a.etcd_header()["member_id"]

        def change_members():
            self.a.must("rm -r /var/lib/etcd/member")
            for words in (f"remove {former:x}", f"add a --peer-urls https://{ADDRESSES['a']}:2380"):
                until(words, lambda: b.etcdctl("member " + words).returncode == 0)
        self.end_pods_etcd(change_members)

    def await_all_members(self):
        if self.way != UNADOPTED:
            self.await_healthy()
            until("the end of the proxy", lambda: not self.a.forwards_clients())
        for node in self.nodes:
            self.assertEqual(until("a quorum", node.etcd_header)["cluster_id"], self.cluster_id)

    def restart_own_member(self):
        if self.way == UNADOPTED:
            return self.end_pods_etcd()
        with self.own_member_is_away():
            self.a.must("systemctl restart etcd")
            self.await_healthy()

    def replace_own_member(self):
        if self.way == UNADOPTED:
            return self.replace_pods_member()
        with self.own_member_is_away():
            self.a.must("rm -r /var/lib/etcd/member; systemctl restart etcd")  # as `status` advises
            self.await_healthy()

    def defragment_own_member(self):
        self.assertEqual(self.a.etcdctl("defrag --command-timeout 5m").returncode, 0)

    def silence_a_follower(self):
        run("ip", "link", "set", "to-c", "nomaster")
        time.sleep(SILENCE_S)
        run("ip", "link", "set", "to-c", "master", "bridge0")

    def holder_of_the_lease(self):
        """Once it has been renewed. A controller manager that loses it exits, and the next has another name."""
        read = lambda: self.a.kubectl("--namespace kube-system get lease kube-controller-manager --output "
                                      "jsonpath='{.spec.holderIdentity} {.spec.renewTime}'").stdout
        before = until("the lease", read)
        return until("its renewal", lambda: (now := read()) != before and now).split()[0]

    def measure(self, fault):
        self.move_leader_to(self.nodes[1])
        holder = self.holder_of_the_lease()
        self.client.await_write()
        self.client.failures, self.client.longest_s = [], 0
        fault()
        self.await_all_members()
        self.client.await_write()
        for failure in self.client.failures:
            print(f"{fault.__name__}: {failure}", file=sys.stderr, flush=True)
        result = self.holder_of_the_lease() != holder, len(self.client.failures), self.client.longest_s
        print(f"{self.way}: {fault.__name__}: {result}", file=sys.stderr, flush=True)
        return result

    def print_rows(self):
        faults = (self.restart_own_member, self.defragment_own_member, self.replace_own_member,
                  self.silence_a_follower)
        faults = [fault for fault in faults if re.search(os.environ.get("QUORATE_FAULT", ""), fault.__name__)]
        rounds = [[self.measure(fault) for fault in faults] for _ in range(int(os.environ.get("QUORATE_ROUNDS", 3)))]
        for fault, results in zip(faults, zip(*rounds)):
            lost, failed, longest = zip(*results)
            print(f"| {self.way} | {fault.__name__.replace('_', ' ')} | {sum(lost)} of {len(rounds)} | "
                  f"{sum(failed)} | {max(longest):.1f} s |", flush=True)

    def test_each_way(self):
        print("\n| way | fault | leases lost | writes failed | longest write |")
        for node in self.nodes[1:]:
            node.must("mv /etc/kubernetes/manifests/kube-* /root")
        self.a.must("head --bytes 1M /dev/urandom >/root/value")
        for number in range(int(os.environ.get("QUORATE_MIB", 0))):
            until("a put", lambda: self.a.etcdctl(f"put /other/{number} </root/value").returncode == 0)
        self.way = UNADOPTED
        if WANTED_WAYS.search(self.way):
            members = ",".join(f"{name}=https://{ADDRESSES[name]}:2380" for name in "abc")
            self.a.must(f"sed -i 's|--initial-cluster=.*|--initial-cluster={members}\\n"
                        f"    - --initial-cluster-state=existing|' {MANIFEST}")
            until("the new flags", lambda: members in self.a.attempt("pgrep --list-full --exact etcd").stdout)
            self.print_rows()
        for node in self.nodes[1:]:
            node.must("mv /root/kube-apiserver.yaml /etc/kubernetes/manifests")
        self.adopt()
        for node in self.nodes[1:]:
            node.must("rm /etc/kubernetes/manifests/*")
        self.a.must(f"systemd-run /opt/quorate-etcd/etcd gateway start --endpoints {','.join(MEMBERS)}")
        self.in_network_of_a("echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet;"
                             "iptables -t nat -A POSTROUTING -s 127.0.0.1 -o eth0 -j MASQUERADE")
        for self.way, servers in WAYS.items():
            if not WANTED_WAYS.search(self.way):
                continue
            self.a.must(f"sed -i 's|--etcd-servers=.*|--etcd-servers={servers}|' "
                        "/etc/kubernetes/manifests/kube-apiserver.yaml")
            until("the new flags", lambda: servers in self.a.attempt("pgrep --list-full kube-apiserver").stdout)
            self.a.await_api_server()
            self.print_rows()


if __name__ == "__main__":
    main()
