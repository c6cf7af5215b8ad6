#!/usr/bin/env python3
"""What an API server and its controller manager notice of faults, for each way to reach etcd.

usage: api_server_bench.py ROOT QUORATE

It runs on the nodes of tests/deploy/kubeadm_nodes.py, with a control plane only on the first, and prints
the table of docs/development/decisions/endpoints-of-api-servers.md. QUORATE_ROUNDS is the number of
times that each fault happens; the default is 3. QUORATE_WAY is a part of the name of the ways to measure.
"""

import contextlib
import os
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "deploy"))
from kubeadm_nodes import WithKubeadm, main
from release_test import run
from systemd_test import ADDRESSES, until

OWN = "https://127.0.0.1:2379"
MEMBERS = [f"{ADDRESSES[name]}:2379" for name in "abc"]
WAYS = {"its own member": OWN, "a redirect in the kernel": OWN, "etcd's gateway": "https://127.0.0.1:23790",
        "all members": ",".join("https://" + member for member in MEMBERS)}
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

    def restart_own_member(self):
        with self.own_member_is_away():
            self.a.must("systemctl restart etcd")
            self.await_healthy()

    def replace_own_member(self):
        with self.own_member_is_away():
            self.lose_data(self.a)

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
        leader = until("a quorum", self.nodes[1].etcd_header)["member_id"]
        for node in self.nodes:
            node.etcdctl(f"move-leader {leader:x}")  # only the leader obeys
        holder = self.holder_of_the_lease()
        self.client.await_write()
        self.client.failures, self.client.longest_s = [], 0
        fault()
        self.await_healthy()
        self.client.await_write()
        return self.holder_of_the_lease() != holder, len(self.client.failures), self.client.longest_s

    def test_each_way(self):
        self.adopt()
        for node in self.nodes[1:]:
            node.must("rm /etc/kubernetes/manifests/*")
        self.a.must(f"systemd-run /opt/quorate-etcd/etcd gateway start --endpoints {','.join(MEMBERS)}")
        self.in_network_of_a("echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet;"
                             "iptables -t nat -A POSTROUTING -s 127.0.0.1 -o eth0 -j MASQUERADE")
        faults = (self.restart_own_member, self.replace_own_member, self.silence_a_follower)
        print("\n| way | fault | leases lost | writes failed | longest write |")
        for self.way, servers in WAYS.items():
            if os.environ.get("QUORATE_WAY", "") not in self.way:
                continue
            self.a.must(f"sed -i 's|--etcd-servers=.*|--etcd-servers={servers}|' "
                        "/etc/kubernetes/manifests/kube-apiserver.yaml")
            until("the new flags", lambda: servers in self.a.attempt("pgrep --list-full kube-apiserver").stdout)
            self.a.await_api_server()
            rounds = [[self.measure(fault) for fault in faults] for _ in range(int(os.environ.get("QUORATE_ROUNDS", 3)))]
            for fault, results in zip(faults, zip(*rounds)):
                lost, failed, longest = zip(*results)
                print(f"| {self.way} | {fault.__name__.replace('_', ' ')} | {sum(lost)} of {len(rounds)} | "
                      f"{sum(failed)} | {max(longest):.1f} s |", flush=True)


if __name__ == "__main__":
    main()
