#!/usr/bin/env python3
"""docs/servers/kubeadm.md, on the nodes of kubeadm_nodes.py.

usage: kubeadm_test.py ROOT QUORATE

QUORATE_ADOPTIONS is the number of commands that are killed, each fourth by a power cut; the default is 8.
QUORATE_RENEWAL_MINUTES is how long a client writes with certificates of two minutes; the default is 3.
"""

import datetime
import os
import random
import re
import shutil
import time

from kubeadm_nodes import MANIFEST, NEW, PAGE, PKI, WithKubeadm, main, printed_command
from owners_etcd import etcd_of
from pages import commands_in
from systemd_test import ADDRESSES, plan_id_in, until

KEPT_MANIFEST = "/etc/quorate/kubeadm/etcd.yaml"
CERTIFICATES = ("etcd/server", "etcd/peer", "etcd/healthcheck-client", "apiserver-etcd-client")
OPENSSL_CA = """[ca]
default_ca = etcd
[etcd]
database = /root/index
new_certs_dir = /root
rand_serial = yes
default_md = sha256
unique_subject = no
copy_extensions = copy
policy = names
[names]
commonName = supplied
"""
ENDED_ADMIN_CONF = f"""cd /root; touch index; openssl req -new -key admin.pem -subj /CN=admin -out csr
openssl ca -batch -notext -config ca.conf -in csr -cert {PKI}/ca.crt -keyfile {PKI}/ca.key -out ended.crt \\
    -startdate 200101000000Z -enddate 210101000000Z
sed -i "s|client-certificate-data: .*|client-certificate-data: $(base64 -w0 ended.crt)|" /etc/kubernetes/admin.conf"""


class Adopted(WithKubeadm):
    def etcd_pids(self):
        return [node.must("pgrep --exact etcd") for node in self.nodes]

    def upgrade_kubernetes(self):
        for node in self.nodes:
            node.install_kubernetes(NEW)
            node.must(f"kubeadm upgrade apply v{NEW} --force --skip-phases preflight,addon" if node is self.a
                      else "kubeadm upgrade node --skip-phases preflight,addon")
            node.await_api_server()
            self.assertIn("v" + NEW, node.kubectl("get --raw /version").stdout)

    def assert_refused(self, node, command, words):
        done = node.attempt(command)
        self.assertEqual((done.returncode, done.stderr.count("\n")), (5, 1), done.stdout + done.stderr)
        self.assertIn(words, done.stderr)

    def assert_is_given_back(self, node):
        self.assertTrue(node.file(MANIFEST).exists())
        node.must("test -z \"$(ls -d /etc/quorate /opt/quorate-etcd /etc/systemd/system/etcd* 2>/dev/null)\"")

    def kill_and_repeat(self, node, command, cuts_power):
        moment = random.uniform(0.05, 3)
        print(f"\n  {node.name}: {command.split()[2]} ends after {moment:.2f} s; power cut: {cuts_power}", flush=True)
        first = node.attempt(f"timeout --signal KILL {moment:.2f} {command}")
        if cuts_power:
            node.cut_power()
            node.boot()
            until("the member, without a command", node.etcd_header)
            self.a.await_api_server()
        if first.returncode != 0 and "nothing to undo" not in (second := node.attempt(command)).stderr:
            self.assertEqual(second.returncode, 0, first.stdout + first.stderr + second.stdout + second.stderr)

    def adopt_and_undo_with_kills(self, node):
        for number in range(0, int(os.environ.get("QUORATE_ADOPTIONS", 8)), 2):
            self.a.await_api_server()
            apply = f"quorate adopt apply --approve {plan_id_in(node.must('quorate adopt plan'))}"
            if node is not self.a:
                apply += " " + re.search(r"--token \S+", self.a.must("quorate token create")).group()
            self.kill_and_repeat(node, apply, cuts_power=number % 8 == 0)
            self.assertFalse(node.file(MANIFEST).exists())
            self.assertIn("external:", self.cluster_configuration())
            self.kill_and_repeat(node, "quorate adopt undo", cuts_power=number % 8 == 4)
            self.assert_is_given_back(node)
            self.assertEqual("external:" in self.cluster_configuration(), node is not self.a)
        self.assert_nothing_lost()


class OneNode(Adopted):
    names = "a"

    def test_is_adopted_and_given_back_as_it_was(self):
        state = lambda: (self.cluster_configuration(), self.a.file(MANIFEST).read_text(), self.a.api_server_pid())
        before = state()
        self.assertIn("sudo quorate adopt plan", self.a.attempt("quorate status").stderr)
        self.adopt()
        self.assertIn(PKI + "/apiserver-etcd-client.crt ends 20", self.a.must("quorate certificates list"))
        variables = self.a.must("cat /proc/$(pgrep --exact etcd)/environ").split("\0")
        self.assertLessEqual({"REMARK=100% 'a' \"b\" $c", "HTTP_PROXY=http://127.0.0.1:0"}, set(variables))
        self.a.must(f"cp {KEPT_MANIFEST} /root; sed -i s,/var/lib/etcd,/srv/other, {KEPT_MANIFEST}")
        self.assert_refused(self.a, "quorate adopt undo", "--data-dir")
        self.a.must(f"cp /root/etcd.yaml {KEPT_MANIFEST}")
        self.undo()
        self.assertEqual(state(), before)
        self.assert_is_given_back(self.a)
        self.assert_nothing_lost()

    def test_is_adopted_while_the_kubelet_is_down_and_again_when_the_manifest_is_back(self):
        self.a.must("systemctl stop kubelet")
        self.adopt()
        etcd = self.a.pid_of("etcd")
        self.a.must("systemctl start kubelet; kubeadm init phase upload-config kubeadm --config /root/kubeadm.yaml;"
                    "kubeadm init phase etcd local --config /root/kubeadm.yaml")
        until("the file in the status", lambda: MANIFEST in self.a.attempt("quorate status 2>&1").stdout)
        self.a.must(*commands_in(PAGE, "## The manifest is back"))
        self.a.must(f"cp {KEPT_MANIFEST} {MANIFEST}.bak")
        until("the copy in the status", lambda: "yaml.bak" in self.a.attempt("quorate status 2>&1").stdout)
        self.a.must(f"rm {MANIFEST}.bak")
        self.await_healthy()
        self.assertEqual(self.a.pid_of("etcd"), etcd)
        self.assertIn("external:", self.cluster_configuration())
        self.assert_nothing_lost()

    def test_gets_its_pod_back_if_the_unit_fails(self):
        before = self.cluster_configuration()
        self.a.must("cd /run/systemd/system; mkdir etcd.service.d;"
                    "printf '[Service]\\nExecStartPre=/bin/false\\n' >etcd.service.d/fails.conf")
        done = self.a.attempt(printed_command(self.a.must("quorate adopt plan")))
        self.assertIn("in its static pod again", done.stderr)
        self.assert_is_given_back(self.a)
        self.assertEqual(self.cluster_configuration(), before)
        self.assert_nothing_lost()

    def test_gets_its_manifest_back_if_the_pod_does_not_end(self):
        etcd = self.a.must("pgrep --exact etcd").strip()
        state = "/sys/fs/cgroup/freezer$(sed -n 's/.*:freezer://p' /proc/%s/cgroup)/freezer.state" % etcd
        if self.a.attempt(f"test -e {state}").returncode != 0:
            self.skipTest("only the freezer of cgroups version 1 holds SIGKILL up")
        apply = printed_command(self.a.must("quorate adopt plan"))
        self.a.must(f"""systemctl stop kubelet; {apply} --timeout 1h >/root/said 2>&1 &
            while test -e {MANIFEST}; do sleep 0.01; done; echo FROZEN >{state}  # the poll period
            until test -e {MANIFEST}; do sleep 0.1; done; echo THAWED >{state}  # the poll period
            systemctl start kubelet; wait""")
        self.assertIn("SIGKILL does not end it", self.a.file("/root/said").read_text())
        self.assert_is_given_back(self.a)
        self.assert_nothing_lost()

    def test_is_given_back_when_its_address_is_gone(self):
        self.adopt()
        address = f"{ADDRESSES['a']}/24 dev eth0"
        self.a.must(f"ip address delete {address}; systemctl restart --no-block etcd")
        try:
            self.a.must(*commands_in(PAGE, "If the only node has a new address"))
        finally:
            self.a.must(f"ip address add {address}; ip route replace default dev eth0")
        self.assert_is_given_back(self.a)
        self.assert_nothing_lost()

    def test_refuses_what_it_cannot_take_over(self):
        a = self.a
        apply = printed_command(a.must("quorate adopt plan"))
        a.write("/root/ca.conf", OPENSSL_CA)
        a.must("systemctl stop kubelet; cp -a /etc/kubernetes /root/kept")
        for change, words in (
                (f"sed -i 's/^  hostNetwork/  - name: second\\n&/' {MANIFEST}", "second container"),
                (f"sed -i 's| path: /var/lib/etcd| path: /srv/etcd|' {MANIFEST}", "not its path"),
                (f"sed -i 's/^  securityContext:/&\\n    runAsUser: 7/' {MANIFEST}", "rootless"),
                (f"cp {MANIFEST} {MANIFEST}.bak", "second manifest"),
                (f"sed s,/var/lib/etcd,/var/lib/old, {MANIFEST} >{MANIFEST}.bak", "second manifest"),
                ("rm /etc/kubernetes/manifests/kube-apiserver.yaml", "of a control-plane node"),
                ("sed -i 's|etcd-servers=|&https://b:2379,|' /etc/kubernetes/manifests/*", "its own node"),
                ("mkdir -p /etc/quorate/kubeadm; touch /etc/quorate/kubeadm/was-reset", "kubeadm reset has ended"),
                (f"sed -i 's|--cert-file=.*|--cert-file=/etc/ssl/etcd/node.pem|' {MANIFEST}", "Kubespray"),
                ("rm /etc/kubernetes/admin.conf", "admin.conf: is missing"),
                (ENDED_ADMIN_CONF, "admin.conf"),
                ("sed -i s/6443/6444/ /etc/kubernetes/admin.conf", "bring an API server back"),
                ("cp /etc/systemd/system/kubelet.service /etc/systemd/system/etcd.service", "etcd.service: exists")):
            with self.subTest(words):
                a.must(change)
                self.assert_refused(a, apply, words)
            a.must(f"rm -rf /etc/quorate {MANIFEST}.bak /etc/systemd/system/etcd.service; systemctl daemon-reload;"
                   "cp -a /root/kept/manifests /root/kept/admin.conf /etc/kubernetes")
        self.assert_refused(a, f"unshare --mount sh -c 'mount -t tmpfs none /run/systemd; {apply[5:]}'", "systemd")
        a.must("sed -i 's/a:6443/a:06443/' /root/kubeadm.yaml;"
               "kubeadm init phase upload-config kubeadm --config /root/kubeadm.yaml")
        self.assert_refused(a, apply, "kubeadm-config")
        a.kubectl("annotate node a cluster.x-k8s.io/cluster-name=one")
        self.assert_refused(a, apply, "Cluster API")
        self.assert_is_given_back(a)
        self.assertNotIn("external:", self.cluster_configuration())

    def test_goes_on_after_kills_and_power_cuts(self):
        self.adopt_and_undo_with_kills(self.a)

    def shorten_certificates(self, left, age=datetime.timedelta(), ca_key="etcd/ca.key"):
        self.a.write("/root/ca.conf", OPENSSL_CA)
        now = datetime.datetime.now(datetime.timezone.utc)
        start, end = now - age, now + left
        for name in CERTIFICATES:
            self.a.must(f"cd {PKI}; touch /root/index; openssl x509 -x509toreq -copy_extensions copy -in {name}.crt "
                        f"-key {name}.key -out /root/csr; openssl ca -batch -notext -config /root/ca.conf -in /root/csr "
                        f"-cert etcd/ca.crt -keyfile {ca_key} -startdate {start:%y%m%d%H%M%SZ} "
                        f"-enddate {end:%y%m%d%H%M%SZ} -out new; mv new {name}.crt")

    def test_names_certificates_that_it_cannot_renew_until_the_key_is_back(self):
        self.adopt()
        self.a.must(f"mv {PKI}/etcd/ca.key /root")
        self.shorten_certificates(datetime.timedelta(days=1), datetime.timedelta(days=364), "/root/ca.key")
        files = f"cd {PKI}; cat " + " ".join(name + ".crt" for name in CERTIFICATES)
        before = self.a.must(files)
        self.a.must("systemctl restart etcd")  # it looks at them when it starts
        until("the warning", lambda: re.search(PKI + r"/\S+\.crt", self.a.attempt("quorate status").stdout))
        self.assertEqual(self.a.must(files), before)
        self.a.must(f"mv /root/ca.key {PKI}/etcd")
        for name in CERTIFICATES:
            until("the renewal", lambda: self.a.attempt(f"openssl x509 -checkend 172800 -in {PKI}/{name}.crt").returncode == 0)

    def test_renews_short_certificates_and_only_stops_after_a_reset(self):
        self.adopt()
        self.shorten_certificates(datetime.timedelta(minutes=2))
        self.client.await_write()
        self.client.failures.clear()
        time.sleep(60 * int(os.environ.get("QUORATE_RENEWAL_MINUTES", 3)))  # the certificates must age
        self.assertEqual(self.client.failures, [])
        for name in CERTIFICATES:
            self.a.must(f"cd {PKI}; openssl verify -CAfile etcd/ca.crt {name}.crt")
        self.a.must("systemctl restart etcd")  # only a new connection checks certificates
        self.await_healthy()
        self.assert_nothing_lost()
        self.a.must("kubeadm reset --force")
        until("the end of the unit", lambda: not self.a.file("/etc/quorate/data").is_symlink())
        self.a.must("kubeadm init --config /root/kubeadm.yaml")


class ThreeNodes(Adopted):
    def lose_data_of_each(self):
        for node in self.nodes:
            self.lose_data(node)

    def test_heal_through_upgrades_and_go_back_to_kubeadm(self):
        api_servers = [node.api_server_pid() for node in self.nodes]
        self.adopt()
        self.assertEqual([node.api_server_pid() for node in self.nodes], api_servers)
        self.assertEqual(self.client.lists, 1)
        self.lose_data_of_each()

        etcds = self.etcd_pids()
        self.upgrade_kubernetes()
        for node in self.nodes:
            node.must("kubeadm certs renew all")
        self.assertEqual(self.etcd_pids(), etcds)
        self.lose_data_of_each()

        newer = etcd_of("3.6")
        for node in self.nodes:
            shutil.copytree(newer.parent, node.file("/opt/newer"))
        self.a.must("quorate upgrade --etcd /opt/newer/etcd")
        self.assert_refused(self.a, "quorate adopt undo", "imageTag")
        retag = f"sed 's/{etcd_of('3.5').parent.name}-0/{newer.parent.name}-0/'"
        for node in self.nodes:
            node.must(f"{retag} -i {KEPT_MANIFEST}")
        self.undo()
        self.a.must("export KUBECONFIG=/etc/kubernetes/admin.conf; kubectl --namespace kube-system get configmap "
                    f"kubeadm-config --output yaml | {retag} | kubectl replace --filename -")
        self.upgrade_kubernetes()
        self.assert_nothing_lost()

    def test_an_api_server_goes_on_while_its_member_is_replaced(self):
        self.adopt()
        self.move_leader_to(self.nodes[1])
        former = self.a.etcd_header()["member_id"]
        with self.a.closed_port(2380):  # the learner gets no data, as if the database were huge
            self.a.must("rm -r /var/lib/etcd/member")
            until("the proxy", self.a.forwards_clients)
            self.client.await_write()
            self.client.failures.clear()  # etcd has crashed, perhaps with a request
            until("a learner", lambda: ", true" in self.nodes[1].etcdctl("member list").stdout)
            self.client.await_write()
        until("a new member", lambda: self.a.etcd_header().get("member_id", former) != former)
        until("the end of the proxy", lambda: not self.a.forwards_clients())
        self.client.await_write()
        self.assertEqual((self.client.failures, self.client.lists), ([], 1))
        self.assert_nothing_lost()

    def test_restarts_of_its_member_fail_no_write_of_an_api_server(self):
        self.adopt()
        self.move_leader_to(self.nodes[1])
        self.client.await_write()
        self.client.failures, self.client.pause_s = [], 0
        for _ in range(8):  # etcd closes its two addresses in a random order
            self.a.must("systemctl restart etcd")
            self.await_healthy()
            self.client.await_write()
        self.assertEqual(self.client.failures, [])

    def add(self, node):
        node.must(printed_command(self.a.must(*commands_in(PAGE, "## Add a node"))))
        self.join(node)
        self.nodes.append(node)
        self.await_healthy()

    def test_take_a_node_let_it_be_reset_and_replace_one_that_is_off(self):
        self.adopt()
        d = self.new_node("d")
        self.add(d)
        self.assertTrue(d.file("/etc/quorate/kubeadm/epoch").exists())
        d.must("kubeadm reset --force")
        self.nodes.remove(d)
        self.await_healthy()
        until("the end of its unit", lambda: not d.file("/etc/quorate/data").is_symlink())
        self.a.kubectl("delete node d")
        self.nodes.pop().cut_power()
        self.a.must("quorate server remove c")
        self.add(d)
        self.undo()
        self.assertNotIn("external:", self.cluster_configuration())
        self.assert_nothing_lost()

    def test_show_a_restored_namespace_on_each_api_server_twice(self):
        self.adopt()
        self.client.stop_writing()
        self.assertEqual(self.a.kubectl("create namespace shop").returncode, 0)
        self.a.must("mkdir /srv/backup; quorate backup create file:///srv/backup")
        for _ in range(2):
            api_servers = [node.api_server_pid() for node in self.nodes]
            self.a.kubectl("delete namespace shop --wait=false")
            until("the deletion", lambda: "NotFound" in self.a.kubectl("get namespace shop").stderr)
            plan = self.a.must("quorate restore plan file:///srv/backup")
            self.assertIn("Quorate then restarts the control plane", plan)
            self.a.must("quorate restore apply --approve " + plan_id_in(plan))
            for node, former in zip(self.nodes, api_servers):
                until("a new API server", lambda: node.attempt("pgrep --exact kube-apiserver").stdout not in ("", former))
                node.await_api_server()
                self.assertIn('"shop"', node.kubectl("get --raw /api/v1/namespaces?resourceVersion=0").stdout)
            self.await_healthy()
        self.cluster_id = self.a.etcd_header()["cluster_id"]
        earlier = self.client.acknowledged
        self.start_client(self.a)
        self.client.acknowledged |= earlier
        self.assert_nothing_lost()
        self.assertIn("stays in /var/lib/etcd/set-aside", self.nodes[1].must("quorate adopt undo"))

    def test_outlast_a_power_cut_and_go_on_alone_after_one_has_left_and_one_is_lost(self):
        self.adopt()
        for step in ("cut_power", "boot"):
            for node in self.nodes:
                getattr(node, step)()
        self.await_healthy()
        self.nodes.pop().must("quorate server leave; quorate adopt undo; test ! -e " + MANIFEST)
        self.client.await_write()
        api_server = self.a.api_server_pid()
        self.nodes.pop().cut_power()
        until("the give-up", lambda: self.a.attempt("quorate server give-up b").returncode == 0)
        plan = until("a plan", lambda: re.search(r"--approve \S+", self.a.attempt("quorate recover plan").stdout))
        self.a.must("quorate recover apply " + plan.group())
        until("a new API server", lambda: self.a.attempt("pgrep --exact kube-apiserver").stdout not in ("", api_server))
        self.cluster_id = until("a quorum", self.a.etcd_header)["cluster_id"]
        self.assert_nothing_lost()

    def test_go_on_after_kills_and_power_cuts(self):
        apply = printed_command(self.a.must("quorate adopt plan"))
        self.a.must(apply)
        self.assertIn(apply + " --token", self.a.must(apply))
        self.adopt_and_undo_with_kills(self.nodes[1])


if __name__ == "__main__":
    main()
