#!/usr/bin/env python3
"""Quorate's own upgrade with the real package, one server at a time and back, while a client writes.

usage: upgrade_test.py ROOT QUORATE

It builds the last release (tools/last-release) and a stand-in for the next one (tests/upgrade/next_release.py).
"""

import functools
import json
import pathlib
import re
import shutil
import tempfile
import threading

import systemd_test
from image_test import QUORATE, ROOT, built_etcd
from release_test import run
from systemd_test import Machine, until


@functools.cache
def package_of(builder):
    """The package that the scripts of another checkout make of its program."""
    checkout = pathlib.Path(run(builder).strip())
    programs = checkout / "build-up/tools/quorate"
    # tools/release also packs the simulator, which takes minutes to compile and is not installed here.
    shutil.copy(QUORATE.with_name("quorate-sim"), programs)
    release = checkout / "build-up/release"
    shutil.rmtree(release, ignore_errors=True)
    run(checkout / "tools/release", "--build", checkout / "build-up", "--etcd", built_etcd(), release)
    (package,) = release.glob("quorate_*.deb")
    return package


class OneServerAtATime(systemd_test.WithMachines):
    """Three servers of the last release, with a continuous backup in a directory that they share."""

    def setUp(self):
        self.this, self.last = systemd_test.PACKAGE, package_of(ROOT / "tools/last-release")
        self.addCleanup(setattr, systemd_test, "PACKAGE", self.this)
        self.store = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.store.chmod(0o777)
        self.addCleanup(setattr, Machine, "options", Machine.options)
        Machine.options = (f"--bind={self.store}:/srv/store",)
        systemd_test.PACKAGE = self.last
        super().setUp()
        join = re.search(r"quorate server install .*", self.a.must("quorate server install --cluster-init")).group()
        self.b.must(join)
        self.c.must(join)
        self.add_client_and_write()
        self.a.must("quorate backup enable file:///srv/store")
        until("the first snapshot", lambda: list(self.store.glob("*.json")))
        self.etcds = [server.pid_of("etcd") for server in self.servers]
        self.acknowledged, self.failures = [], []
        self.stopping = threading.Event()
        self.writer = threading.Thread(target=self.write)
        self.writer.start()
        self.addCleanup(self.stop_writing)

    def write(self):
        while not self.stopping.wait(0.1):  # the rate of writes
            key = f"/written/{len(self.acknowledged) + len(self.failures)}"
            put = self.d.attempt(f"{self.client_settings}\netcdctl --write-out json put {key} value")
            if put.returncode == 0:
                self.acknowledged.append((key, json.loads(put.stdout)["header"]["revision"]))
            else:
                self.failures.append(put.stderr)

    def stop_writing(self):
        self.stopping.set()
        self.writer.join()

    def install(self, package, *servers):
        """As docs/upgrade-quorate.md says: the package, and `quorate wait` before the next server."""
        systemd_test.PACKAGE = package
        for server in servers or self.servers:
            agent, written = server.pid_of("agent"), len(self.acknowledged)
            server.install_package()
            until("the end of the agent", lambda s=server, a=agent: s.attempt(f"test -e /proc/{a}").returncode != 0)
            server.must("quorate wait --timeout 4m")
            until("further writes", lambda before=written: len(self.acknowledged) > before + 5)

    def record_on(self, server):
        return json.loads((server.root / "var/lib/quorate/cluster/record.json").read_text())

    def stored_revisions(self):
        spans = (re.search(r"\.(\d+)-(\d+)\.[^-]*\.tail", file.name) for file in self.store.iterdir())
        return {revision for span in spans if span for revision in range(int(span[1]), int(span[2]) + 1)}

    def assert_no_disturbance(self):
        self.stop_writing()
        self.assertEqual(self.failures, [])
        keys, revisions = zip(*self.acknowledged, strict=True)
        self.assertEqual(set(self.etcdctl("get /written/ --prefix --keys-only").split()), set(keys))
        self.assertEqual([server.pid_of("etcd") for server in self.servers], self.etcds)
        for server in self.servers:
            self.assertNotIn("parked", server.must("cat /var/lib/quorate/replica-*/log/agent.log"), server.name)
        until("the backup of the last write", lambda: revisions[-1] in self.stored_revisions())
        self.assertEqual(set(revisions) - self.stored_revisions(), set())
        self.a.must(f"quorate backup get --revision {revisions[-1]} --to /srv/store/last.db")

    def test_the_last_release_is_upgraded_rolled_back_and_upgraded_again(self):
        self.install(self.this, self.a)
        self.assertRegex(self.a.must("quorate status"), "run different builds of Quorate")
        self.install(self.this, self.b, self.c)
        self.assertNotIn("different builds", self.a.must("quorate status"))
        self.install(self.last)
        self.install(self.this)
        self.assert_no_disturbance()

    def test_a_new_field_of_the_record_is_used_only_while_every_server_has_it(self):
        following = package_of(ROOT / "tests/upgrade/next_release.py")
        self.install(following, self.a, self.b)
        self.assertNotIn("dummy", self.record_on(self.a))
        self.install(following, self.c)
        until("the new field", lambda: self.record_on(self.a).get("dummy") == 42)
        self.install(self.this, self.c)
        until("the end of the new field", lambda: "dummy" not in self.record_on(self.a))
        self.install(self.this, self.b, self.a)
        self.install(self.last)
        self.assert_no_disturbance()


if __name__ == "__main__":
    systemd_test.main()
