"""Machines of systemd_test.py with containerd and a kubelet, on which real kubeadm makes a control plane.

The images hold only links to the programs, which the pods mount. That of etcd holds its programs.
There is no network for pods, so kubeadm's add-ons and its preflight checks are left out.

usage: kubeadm_nodes.py ROOT QUORATE    makes the files of a node for tests/history, and prints where
"""

import http.client
import json
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest

import systemd_test
from image_test import ROOT, built_etcd
from owners_etcd import etcd_of
from release_test import run
from pages import commands_in
from systemd_test import ADDRESSES, Machine, until

OLD, NEW = "1.33.4", "1.34.3"
PAGE = "docs/servers/kubeadm.md"
MANIFEST = "/etc/kubernetes/manifests/etcd.yaml"
PKI = "/etc/kubernetes/pki"
COMPONENTS = {"apiServer": "kube-apiserver", "controllerManager": "kube-controller-manager",
              "scheduler": "kube-scheduler"}
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"

CONTAINERD = """version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/pause:1"
  restrict_oom_score_adj = true
  disable_apparmor = true
"""
# systemd-nspawn mounts the controllers of version 1 read-only, and also the settings of the kernel, which are the
# whole machine's. The kubelet does not write one that has its value already.
BEFORE_CONTAINERD = """findmnt -nr -t cgroup -o TARGET | xargs -r -n 1 mount -o remount,bind,rw
ln -sf /dev/null /dev/kmsg
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \\
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  copy=$(mktemp -p /run); echo ${setting#*=} >$copy; mount --bind $copy /proc/sys/${setting%=*}
done
"""
CONTAINERD_UNIT = """[Service]
Type=notify
ExecStartPre=/bin/sh -e /etc/containerd/before
ExecStart=/usr/bin/containerd
Delegate=yes
KillMode=process
[Install]
WantedBy=multi-user.target
"""
KUBELET_UNIT = """[Unit]
After=containerd.service
StartLimitIntervalSec=0
ConditionPathExists=/var/lib/kubelet/config.yaml
[Service]
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
ExecStart=/usr/bin/kubelet --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf \\
  --kubeconfig=/etc/kubernetes/kubelet.conf --config=/var/lib/kubelet/config.yaml $KUBELET_KUBEADM_ARGS
Restart=always
RestartSec=1
[Install]
WantedBy=multi-user.target
"""


def programs_and_images():
    """A directory in the cache with VERSION/bin/kubeadm and the like, images/*.tar, and node/: what a new node has."""
    cache = subprocess.check_output([ROOT / "tools/kube-versions", "--dir"], text=True).strip()
    return pathlib.Path(cache).parent / "kubeadm"


def make_programs_and_images(versions=(OLD, NEW)):
    """It may need the network, which the cases do not have."""
    home = programs_and_images()
    for version in versions:
        if not (home / version / "bin/kubeadm").exists():
            run("micromamba", "create", "--yes", "--quiet", "--no-deps", "--override-channels", "--channel",
                "conda-forge", "--prefix", home / version,
                *(f"kubernetes-{part}=={version}" for part in ("client", "node", "server")))
    script = f"root={ROOT}; . $root/tools/kube/images.bash; mkdir -p {home}/images; cd {home}/images;"
    script += "pause_image pause.tar; tree=$(mktemp -d); chmod 755 $tree; mkdir $tree/bin;"
    for release in ("3.5", "3.6"):
        etcd = etcd_of(release)
        script += f"cp {etcd} {etcd}utl $tree/bin; image etcd:{etcd.parent.name}-0 $tree [] etcd-{release}.tar;"
    script += "ln -s usr/lib usr/lib64 $tree;"
    for version in versions:
        for name in COMPONENTS.values():
            script += (f"rm $tree/bin/*; ln -s /opt/kubernetes/{version}/bin/{name} $tree/bin;"
                       f"image {name}:v{version} $tree [] {name}-{version}.tar;")
    run("bash", "-ec", script + f"rm -r $tree; mkdir -p ../node; ln -sfn ../{OLD}/bin ../node/bin")
    for path, text in {"etc/containerd/before": BEFORE_CONTAINERD, "etc/containerd/config.toml": CONTAINERD,
                       "etc/systemd/system/containerd.service": CONTAINERD_UNIT,
                       "etc/systemd/system/kubelet.service": KUBELET_UNIT, "kubeadm.yaml": configuration()}.items():
        (home / "node" / path).parent.mkdir(parents=True, exist_ok=True)
        (home / "node" / path).write_text(text)


def configuration():
    mounts = [{"name": f"programs-{number}", "hostPath": path, "mountPath": path, "readOnly": True}
              for number, path in enumerate(("/opt/kubernetes", "/usr/lib", "/usr/lib64"))]
    api = {"apiVersion": "kubeadm.k8s.io/v1beta4"}
    return "\n---\n".join(json.dumps(document) for document in (
        {**api, "kind": "InitConfiguration", "localAPIEndpoint": {"advertiseAddress": ADDRESSES["a"]},
         "skipPhases": ["preflight", "addon"]},
        {**api, "kind": "ClusterConfiguration", "kubernetesVersion": "v" + OLD, "imageRepository": "localhost",
         "controlPlaneEndpoint": "a:6443", "dns": {"disabled": True}, "proxy": {"disabled": True},
         "etcd": {"local": {"imageTag": etcd_of("3.5").parent.name + "-0",
                            "extraArgs": [{"name": "max-snapshots", "value": "4"}],
                            "extraEnvs": [{"name": "REMARK", "value": "100% 'a' \"b\" $c"}]}},
         **{component: {"extraVolumes": mounts} for component in COMPONENTS}},
        {"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "cgroupDriver": "cgroupfs",
         "failSwapOn": False, "cgroupsPerQOS": False,
         "enforceNodeAllocatable": ["none"], "imageGCHighThresholdPercent": 100, "resolvConf": "/dev/null",
         "evictionHard": {"nodefs.available": "0%"},
         # By default a program that has lost etcd for a while may then wait five minutes for its start.
         "crashLoopBackOff": {"maxContainerRestartPeriod": "2s"},
         "featureGates": {"KubeletCrashLoopBackOffMax": True}}))


def printed_command(output):
    return re.search(r"^\s*(sudo quorate .*)", output, re.MULTILINE).group(1)


class Node(Machine):
    def prepare(self):
        super().prepare()
        self.options = ("--capability=all", "--system-call-filter=@keyring bpf",
                        f"--bind-ro={programs_and_images()}:/opt/kubernetes")
        for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines():
            _, controller, path = line.split(":", 2)
            if controller and (own := pathlib.Path(f"/sys/fs/cgroup/{controller}/{path}")).exists():
                self.groups.append(own / self.groups[0].name)
        for debians in ("usr/lib/systemd/system/etcd.service", "etc/init.d/etcd"):
            (self.root / debians).unlink(missing_ok=True)
        shutil.copytree(programs_and_images() / "node/etc", self.root / "etc", dirs_exist_ok=True)

    def file(self, path):
        return self.root / path.lstrip("/")

    def write(self, path, text):
        self.file(path).parent.mkdir(parents=True, exist_ok=True)
        self.file(path).write_text(text)

    def install_kubernetes(self, version):
        self.must(f"cd /opt/kubernetes/{version}/bin; ln -sf $PWD/kubeadm $PWD/kubelet $PWD/kubectl /usr/bin")

    def kubectl(self, words):
        """Through the API server of this node."""
        return self.attempt(f"kubectl --kubeconfig /etc/kubernetes/admin.conf --server https://{self.name}:6443 "
                            f"--request-timeout 5s {words}")

    def await_api_server(self):
        until(f"the API server of {self.name}", lambda: self.kubectl("get --raw /readyz").returncode == 0)

    def api_server_pid(self):
        return self.must("pgrep --exact kube-apiserver")

    def etcdctl(self, words):
        return self.attempt(f"cd {PKI}/etcd; etcdctl --endpoints {ADDRESSES[self.name]}:2379 "
                            f"--cacert ca.crt --cert peer.crt --key peer.key {words}")

    def etcd_header(self):
        """Of a linearizable read at this node's member; empty: it does not serve."""
        return json.loads(self.etcdctl("get none --write-out json").stdout or "{}").get("header", {})

    def status(self):
        return json.loads(self.attempt("quorate status --output json").stdout or "{}")


class Client:
    """Creates ConfigMaps through one API server, and follows them as an informer does."""

    def __init__(self, node):
        self.address = ADDRESSES[node.name]
        node.must("sed -n 's/.*client-.*-data: //p' /etc/kubernetes/admin.conf | base64 -d >/root/admin.pem")
        self.tls = ssl.create_default_context(cafile=node.file(PKI + "/ca.crt"))
        self.tls.load_cert_chain(node.file("/root/admin.pem"))
        self.acknowledged, self.failures, self.seen, self.lists, self.longest_s = set(), [], set(), 0, 0
        self.pause_s = 0.3  # between two writes
        self.writes_end, self.ends = threading.Event(), threading.Event()
        self.threads = [threading.Thread(target=work) for work in (self.write, self.follow)]
        for thread in self.threads:
            thread.start()

    def request(self, query="", body=None):
        connection = http.client.HTTPSConnection(self.address, 6443, timeout=70, context=self.tls)
        connection.request("POST" if body else "GET", CONFIG_MAPS + query, body and json.dumps(body),
                           {"Content-Type": "application/json", "Connection": "close"})
        answer = connection.getresponse()
        if answer.status >= 300:
            raise http.client.HTTPException(answer.read())
        return answer

    def write(self):
        while not self.writes_end.wait(self.pause_s):
            began = time.monotonic()
            try:
                made = json.load(self.request(body={"metadata": {"generateName": "write-"}}))
                self.acknowledged.add(made["metadata"]["name"])
            except (OSError, http.client.HTTPException) as error:
                self.failures.append(f"{time.strftime('%T')}, after {time.monotonic() - began:.1f} s: {error}")
            self.longest_s = max(self.longest_s, time.monotonic() - began)

    def follow(self):
        version = None
        while not self.ends.wait(0.3):
            try:
                if version is None:
                    listed = json.load(self.request())
                    self.seen = {item["metadata"]["name"] for item in listed["items"]}
                    version = listed["metadata"]["resourceVersion"]
                    self.lists += 1
                for line in self.request(f"?watch=1&timeoutSeconds=3&resourceVersion={version}"):
                    metadata = json.loads(line)["object"]["metadata"]  # empty in an error
                    version = metadata.get("resourceVersion")
                    self.seen.add(metadata.get("name"))
            except (OSError, http.client.HTTPException):
                continue  # an informer resumes where it was

    def await_write(self):
        before = len(self.acknowledged)
        until("a write", lambda: len(self.acknowledged) > before)

    def stop_writing(self):
        self.writes_end.set()
        self.threads[0].join()

    def stop(self):
        self.stop_writing()
        self.ends.set()
        self.threads[1].join()


class WithKubeadm(unittest.TestCase):
    names = "abc"

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        run("ip", "address", "replace", "10.77.0.254/24", "dev", "bridge0")
        self.nodes = [self.new_node(name) for name in self.names]
        self.a = self.nodes[0]
        self.a.write("/root/kubeadm.yaml", configuration())
        self.a.must("kubeadm init --config /root/kubeadm.yaml")
        for node in self.nodes[1:]:
            self.join(node)
        self.cluster_id = until("a quorum", self.a.etcd_header)["cluster_id"]
        self.start_client(self.a)

    def start_client(self, node):
        self.client = Client(node)
        self.addCleanup(self.client.stop)
        self.client.await_write()

    def new_node(self, name):
        node = Node(name, self.folder / name)
        self.addCleanup(node.discard)
        node.prepare()
        node.boot()
        node.install_package()
        node.install_kubernetes(OLD)
        node.must("systemctl enable --now containerd kubelet;"
                  "for image in /opt/kubernetes/images/*.tar; do ctr --namespace k8s.io images import $image; done")
        return node

    def join(self, node):
        key = self.a.must("\n".join(commands_in(PAGE, "Then upload the certificates"))).split()[-1]
        line = self.a.must("kubeadm token create --print-join-command").strip()
        node.must(f"{line} --control-plane --certificate-key {key} --apiserver-advertise-address "
                  f"{ADDRESSES[node.name]} --skip-phases preflight")
        node.await_api_server()

    def cluster_configuration(self):
        words = "--namespace kube-system get configmap kubeadm-config --output jsonpath={.data.ClusterConfiguration}"
        return until("kubeadm-config", lambda: self.a.kubectl(words).stdout)

    def adopt(self):
        self.a.await_api_server()
        said = self.a.must(printed_command(self.a.must(*commands_in(PAGE, "Read the plan"))))
        for node in self.nodes[1:]:
            node.must(printed_command(said))
        self.await_healthy()

    def undo(self):
        for node in self.nodes:
            node.must(*commands_in(PAGE, "## The way back"))

    def move_leader_to(self, leader):
        member = until("a quorum", leader.etcd_header)["member_id"]
        for node in self.nodes:
            node.etcdctl(f"move-leader {member:x}")  # only the leader obeys

    def lose_data(self, node):
        former = until("a quorum", node.etcd_header)["member_id"]
        node.must("rm -r /var/lib/etcd/member")
        until("a new member", lambda: node.etcd_header().get("member_id", former) != former)
        self.assertEqual(node.etcd_header()["cluster_id"], self.cluster_id)
        self.await_healthy()

    def await_healthy(self):
        def is_healthy():
            status = self.a.status()
            voters = [one["name"] for one in status.get("members", []) if one["role"] == "voter"]
            return status.get("healthy") and sorted(voters) == sorted(node.name for node in self.nodes)
        try:
            until("a healthy cluster", is_healthy)
        except AssertionError:
            self.fail("not healthy:\n" + self.a.attempt("quorate status").stdout)

    def assert_nothing_lost(self):
        self.client.await_write()
        self.client.stop_writing()
        for node in self.nodes:
            self.assertEqual(until("a quorum", node.etcd_header)["cluster_id"], self.cluster_id)
            stored = node.etcdctl("get --prefix --keys-only /registry/configmaps/default/").stdout
            self.assertEqual(self.client.acknowledged - set(re.findall(r"write-\w+", stored)), set())
        until("the informer", lambda: self.client.acknowledged <= self.client.seen)


def main(versions=(OLD, NEW)):
    if not all((shutil.which("micromamba"), shutil.which("containerd"), built_etcd("3.5"), built_etcd("3.6"))):
        print("needs micromamba, tools/setup --kube and tools/etcd-versions ci")
        sys.exit(77)
    if os.getpid() != 1:
        make_programs_and_images(versions)
    systemd_test.main()


if __name__ == "__main__":
    make_programs_and_images()
    print(programs_and_images())
