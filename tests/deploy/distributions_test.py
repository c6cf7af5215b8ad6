#!/usr/bin/env python3
"""The commands that look from outside, on real etcd with the paths and ports of kubeadm, k3s, RKE2 and k0s.

usage: distributions_test.py ROOT QUORATE

It needs root, and has a network, a /var/lib and an /etc of its own.
"""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import unittest

from image_test import QUORATE, built_etcd
from owners_etcd import etcd_of
from release_test import run
from systemd_test import until

PROGRAM = QUORATE.resolve()
METRICS = ("--listen-metrics-urls", "http://127.0.0.1:2381")
AS_K3S = (*METRICS, "--listen-client-http-urls", "https://127.0.0.1:2382")


def make_keys(folder, ca, pairs, addresses=("127.0.0.1",)):
    folder.mkdir(parents=True)
    new = ("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "400")
    run(*new, "-subj", "/CN=etcd-ca", "-keyout", f"{ca}.key", "-out", f"{ca}.crt", cwd=folder)
    for pair in pairs:
        run(*new, "-subj", f"/CN={pair}", "-CA", f"{ca}.crt", "-CAkey", f"{ca}.key", "-keyout", f"{pair}.key",
            "-out", f"{pair}.crt", "-addext", "basicConstraints=CA:FALSE",
            "-addext", "subjectAltName=" + ",".join(f"IP:{one}" for one in addresses), cwd=folder)


def quorate(*words):
    return subprocess.run([PROGRAM, *words], capture_output=True, text=True)


class Distributions(unittest.TestCase):
    def setUp(self):
        run("mount", "--types", "tmpfs", "--options", "mode=755", "tmpfs", "/var/lib")
        self.addCleanup(run, "umount", "--lazy", "/var/lib")
        os.chdir("/var/lib")
        for folder in ("upper", "work", "store"):
            os.mkdir(folder)
        run("mount", "--types", "overlay", "overlay", "/etc", "--options", "lowerdir=/etc,upperdir=upper,workdir=work")
        self.addCleanup(run, "umount", "--lazy", "/etc")
        for hidden in ("/etc/kubernetes", "/etc/quorate"):
            shutil.rmtree(hidden, ignore_errors=True)

    def start(self, *command):
        process = self.enterContext(subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.addCleanup(process.kill)
        return process

    def start_etcd(self, data, keys, ca, pairs, flags=()):
        make_keys(pathlib.Path(keys), ca, pairs)
        ca, cert, key = f"{keys}/{ca}.crt", f"{keys}/{pairs[0]}.crt", f"{keys}/{pairs[0]}.key"
        url = "https://127.0.0.1:2379"
        etcd = self.start(etcd_of("3.5"), "--data-dir", data, "--listen-client-urls", url, "--advertise-client-urls", url,
                          "--client-cert-auth", "--trusted-ca-file", ca, "--cert-file", cert, "--key-file", key,
                          "--quota-backend-bytes", "1200000", *flags)
        self.etcdctl = ("etcdctl", "--endpoints", url, "--cacert", ca, "--cert", cert, "--key", key,
                        "--dial-timeout", "1m", "--command-timeout", "1m")
        run(*self.etcdctl, "put", "/full/key", input="x" * 1_000_000)
        run(*self.etcdctl, "defrag")  # the file has its size only after a commit
        return etcd

    def start_like_k3s(self, name):
        server = f"/var/lib/rancher/{name}/server"
        return self.start_etcd(f"{server}/db/etcd", f"{server}/tls/etcd", "server-ca", ("server-client", "client"), AS_K3S)

    def assert_is_found(self, name):
        checked = quorate("check", "--output", "json")
        self.assertIn(f"the etcd of {name}:", checked.stderr)
        # etcd 3.5 has its quota only in its metrics.
        self.assertIn("space", [finding["check"] for finding in json.loads(checked.stdout)["findings"]])
        self.assertIn("/full/", run(PROGRAM, "usage"))
        backup = self.start(PROGRAM, "backup", "follow", "file:///var/lib/store")
        until("a snapshot", lambda: backup.poll() is not None or quorate("backup", "verify", "file:///var/lib/store").returncode == 0)
        self.assertIsNone(backup.poll())

    def test_kubeadm_without_the_key_of_its_ca(self):
        self.start_etcd("/var/lib/etcd", "/etc/kubernetes/pki/etcd", "ca", ("server", "healthcheck-client"), METRICS)
        run("sh", "-ec", "cd /etc/kubernetes; rm pki/etcd/ca.key; mkdir manifests; touch manifests/etcd.yaml")
        self.assert_is_found("kubeadm")

    def test_k3s(self):
        etcd = self.start_like_k3s("k3s")
        self.assert_is_found("k3s")
        self.assertIn("no Quorate cluster", quorate("check", "--dir", "elsewhere").stderr)
        etcd.terminate()
        etcd.wait()
        run(PROGRAM, "check", "--data", "/var/lib/rancher/k3s")

    def test_rke2(self):
        self.start_like_k3s("rke2")
        self.assert_is_found("RKE2")
        self.assertIn("is managed by RKE2", quorate("adopt", "plan").stderr)

    def test_k0s_is_read_as_the_owner_of_its_keys(self):
        self.start_etcd("/var/lib/k0s/etcd", "/var/lib/k0s/pki/etcd", "ca", ("server",))
        run("sh", "-ec", "chmod 755 k0s; chown daemon store k0s/pki/etcd k0s/pki/etcd/server.*")
        self.assert_is_found("k0s")
        self.assertEqual(run("find", "store", "-user", "root"), "")

    def test_the_files_of_two_are_no_reason_to_guess(self):
        os.makedirs("k0s/etcd/member")
        os.makedirs("rancher/k3s/server/db/etcd/member/wal")
        self.assertIn("both k3s and k0s", quorate("usage").stderr)


if __name__ == "__main__":
    if not built_etcd("3.5") or os.geteuid() != 0 or subprocess.run(["unshare", "--net", "--mount", "true"]).returncode:
        print("needs root, namespaces and tools/etcd-versions ci")
        sys.exit(77)
    if os.getpid() != 1:
        os.execvp("unshare", ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc",
                              sys.executable, *sys.argv])
    os.umask(0o022)
    run("ip", "link", "set", "lo", "up")
    unittest.main(argv=[sys.argv[0], "--verbose", *sys.argv[3:]])
