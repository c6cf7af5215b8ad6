#!/usr/bin/env python3
"""The files that tools/release makes: the same bytes twice, and the archive and the package each run a cluster.

usage: release_test.py ROOT QUORATE [CASE...]
"""

import os
import pathlib
import random
import re
import subprocess
import sys
import tempfile
import time
import unittest

from image_test import QUORATE, ROOT, built_etcd

BUILD = QUORATE.resolve().parents[2]


def run(*command, **options):
    done = subprocess.run(command, capture_output=True, text=True, **options)
    if done.returncode != 0:
        raise AssertionError(f"{command}: {done.stdout}{done.stderr}")
    return done.stdout


def free_port_base():
    """Below the range of outgoing connections."""
    used = {int(port, 16) for port in re.findall(r":([0-9A-F]{4}) ", pathlib.Path("/proc/net/tcp").read_text())}
    return random.choice([base for base in range(5000, 9000, 10) if used.isdisjoint(range(base, base + 10))])


def make_release(folder, *more, umask=0o022):
    run(ROOT / "tools/release", "--build", BUILD, "--etcd", ETCD, "--etcd", "3.5", *more, folder, umask=umask)


class SecondRelease(unittest.TestCase):
    def test_two_runs_give_the_same_bytes(self):
        path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        make_release(path / "one")
        make_release(path / "two", umask=0o077)
        self.assertEqual((path / "one/SHA256SUMS").read_text(), (path / "two/SHA256SUMS").read_text())


class Release(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.path = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        for key in ("release", "stranger"):
            run("ssh-keygen", "-t", "ed25519", "-N", "", "-f", cls.path / key)
        make_release(cls.path / "one", "--sign", cls.path / "release")

    def setUp(self):
        self.here = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.tree = self.here / "with space"
        self.tree.mkdir()

    def file(self, pattern):
        (found,) = (self.path / "one").glob(pattern)
        return found

    def unpack(self, pattern):
        run("tar", "--extract", "--file", self.file(pattern), "--directory", self.tree, "--strip-components=1")

    def run_cluster(self, program):
        """With no etcd in PATH, until quorate has started itself as agent, backup and drill. Returns the agent's libraries."""
        def quorate(*words):
            return run(program, *words, cwd=self.here, env={"PATH": "/none"})

        (self.here / "store").mkdir()
        store = f"file://{self.here}/store"
        quorate("up", "--detach", "--replicas", "1", "--port-base", str(free_port_base()), "--backup", store,
                "--set", "backup_drill=7d")
        self.addCleanup(quorate, "down")
        quorate("wait", "--for", "steady", "--timeout", "2m")
        deadline = time.monotonic() + 120
        while "drill" not in quorate("backup", "list", store):
            if time.monotonic() > deadline:
                self.fail(quorate("status"))
            time.sleep(0.2)  # the poll period
        agent = (self.here / "quorate-data/server-0/cluster/agent-0.pid").read_text().split()[1]
        mapped = pathlib.Path(f"/proc/{agent}/maps").read_text()
        return set(map(pathlib.Path, re.findall(r" (/.*\.so[.\d]*)$", mapped, re.MULTILINE)))

    def test_packed_files_do_not_carry_the_time_of_the_run(self):
        listed = run("dpkg-deb", "--contents", self.file("quorate_*.deb")) + run("tar", "-tvf", self.file("quorate-[0-9]*.tgz"))
        self.assertNotIn(time.strftime(" %Y-%m-%d "), listed)

    def test_every_file_has_a_checksum(self):
        checked = run("sha256sum", "--check", "SHA256SUMS", cwd=self.path / "one")
        self.assertCountEqual([*re.findall(r"(.*): ", checked), "SHA256SUMS", "SHA256SUMS.sig"], os.listdir(self.path / "one"))

    def test_the_manual_accepts_only_the_signed_checksums_with_the_right_key(self):
        (line,) = re.findall(r"^    (ssh-keygen .*)", (ROOT / "docs/install.md").read_text(), re.MULTILINE)

        def is_accepted(key, added):
            (self.here / "release.pub").write_text((self.path / f"{key}.pub").read_text())
            for name, more in (("SHA256SUMS", added), ("SHA256SUMS.sig", "")):
                (self.here / name).write_text((self.path / "one" / name).read_text() + more)
            return subprocess.run(["bash", "-c", line], cwd=self.here, capture_output=True).returncode == 0

        self.assertEqual([is_accepted("release", ""), is_accepted("stranger", ""), is_accepted("release", "x")],
                         [True, False, False])

    def test_the_manual_names_every_file(self):
        architecture = run("dpkg", "--print-architecture").strip()
        for name in os.listdir(self.path / "one"):
            self.assertIn(name.replace(architecture, "amd64").replace("aarch64", "x86_64"), (ROOT / "docs/install.md").read_text())

    def test_the_archive_runs_a_cluster_without_libraries_of_the_system(self):
        self.unpack("quorate-*-linux-*.tar.gz")
        libraries = self.run_cluster(self.tree / "bin/quorate")
        self.assertEqual({library.parent for library in libraries}, {self.tree / "lib"})

    def test_the_package_runs_a_cluster(self):
        run("dpkg-deb", "--extract", self.file("quorate_*.deb"), self.tree)
        libraries = self.run_cluster(self.tree / "usr/bin/quorate")
        self.assertLessEqual(set(self.tree.glob("usr/lib/quorate/lib*")), libraries)

    def test_the_package_prefers_its_etcd_and_has_the_other_release(self):
        run("dpkg-deb", "--extract", self.file("quorate_*.deb"), self.tree)
        for words, release in (((), ETCD), (("--etcd", "3.5"), "3.5.")):
            place = ("--dir", self.here / release)
            printed = run(self.tree / "usr/bin/quorate", "up", "--detach", "--replicas", "0", *words, *place,
                          "--port-base", str(free_port_base()))
            run(self.tree / "usr/bin/quorate", "down", *place)
            self.assertIn("using etcd " + release, printed)

    def test_the_package_depends_only_on_what_debian_12_and_13_both_have(self):
        depends = run("dpkg-deb", "--field", self.file("quorate_*.deb"), "Depends")
        self.assertCountEqual([one.split()[0] for one in depends.split(",")],
                              ["libbz2-1.0", "libc6", "libcurl4", "libexpat1", "liblz4-1", "libmariadb3",
                               "libpq5", "libsnappy1v5", "libssl3", "libzstd1", "zlib1g"],
                              "run tools/try-release for both before you change this list")

    def test_the_rpm_package_passes_rpmlint(self):
        run("rpmlint", "--rpmlintrc", ROOT / "deploy/release/rpmlintrc", self.file("*.rpm"))

    def test_the_rpm_package_runs_on_a_system_that_has_nothing(self):
        if os.geteuid() != 0:
            self.skipTest("chroot needs root")
        run("rpm", "--root", self.tree, "--install", "--nodeps", "--noscripts", self.file("*.rpm"))
        # The loader finds $ORIGIN through /proc.
        (self.tree / "proc").mkdir()
        self.assertRegex(run("unshare", "--mount", "--pid", "--fork", f"--mount-proc={self.tree}/proc",
                             "chroot", self.tree, "/usr/bin/quorate", "version"), r"^quorate \d")

    def test_quorate_finds_the_simulator_of_its_package(self):
        for package in ("quorate_*.deb", "quorate-sim_*.deb"):
            run("dpkg-deb", "--extract", self.file(package), self.tree)
        self.assertRegex(run("quorate", "sim", "run", env={"PATH": f"{self.tree}/usr/bin"}), "^PASS")

    def test_the_plugin_works_through_a_link(self):
        self.unpack("kubectl-quorate-*.tar.gz")
        (self.here / "kubectl-quorate").symlink_to(self.tree / "bin/kubectl-quorate")
        self.assertIn("Usage: kubectl quorate", run(self.here / "kubectl-quorate", "--help"))

    def test_the_package_has_manual_pages_and_completion(self):
        run("dpkg-deb", "--extract", self.file("quorate_*.deb"), self.tree)
        share = self.tree / "usr/share"
        self.assertIn(".TH kubectl-quorate 1", run("zcat", share / "man/man1/kubectl-quorate.1.gz"))
        self.assertIn("#compdef quorate", (share / "zsh/vendor-completions/_quorate").read_text())
        self.assertIn("status", run(self.tree / "usr/bin/kubectl_complete-quorate", "st"))

    def test_both_packages_have_the_unit_of_the_backup_and_do_not_enable_it(self):
        for listed in (run("dpkg-deb", "--contents", self.file("quorate_*.deb")),
                       run("rpm", "--query", "--list", "--package", self.file("*.rpm"))):
            self.assertEqual(re.findall(r"/\S*\.service$", listed, re.MULTILINE),
                             ["/usr/lib/systemd/system/quorate-backup.service"])

    def test_the_packages_and_the_archive_have_the_alerts_and_the_dashboard(self):
        for listed in (run("dpkg-deb", "--contents", self.file("quorate_*.deb")),
                       run("rpm", "--query", "--list", "--package", self.file("*.rpm")),
                       run("tar", "--list", "--file", self.file("quorate-*-linux-*.tar.gz"))):
            self.assertEqual(re.findall(r"/share/quorate/(\S+)$", listed, re.MULTILINE), ["alerts.yaml", "dashboard.json"])

    def test_the_chart_is_complete(self):
        self.unpack("quorate-[0-9]*.tgz")
        run("diff", "--recursive", ROOT / "deploy/chart", self.tree)

    def test_the_chart_etcd_has_the_shared_templates_as_files(self):
        self.unpack("etcd-*.tgz")
        run("diff", "--recursive", ROOT / "deploy/etcd", self.tree)
        self.assertFalse((self.tree / "quorate").is_symlink())

    def test_the_values_for_vcluster_are_there(self):
        run("diff", ROOT / "deploy/quorate.yaml", self.file("quorate.yaml"))
        self.unpack("quorate-vcluster-*.tgz")
        run("diff", "--recursive", ROOT / "deploy/vcluster", self.tree)

    def test_bad_input_gets_one_line_and_changes_nothing(self):
        for build, out in ((BUILD, self.here), (self.tree, self.here / "new"), (BUILD, self.here / "no/parent")):
            done = subprocess.run([ROOT / "tools/release", "--build", build, out], capture_output=True, text=True)
            self.assertEqual((done.returncode, len(done.stderr.splitlines())), (1, 1), done.stderr)
            self.assertEqual(list(self.here.iterdir()), [self.tree])


if __name__ == "__main__":
    ETCD = built_etcd()
    if ETCD is None:
        print("no etcd with its tools is built here; tools/etcd-versions 3.6 builds one")
        sys.exit(77)
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
