#!/usr/bin/env python3
"""A real Prometheus on another machine loads the alerts of the package, and scrapes three installed servers.

usage: prometheus_test.py ROOT QUORATE [CASE...]

Prometheus evaluates the alerts twice: as packaged, and with each `for` and each age cut to seconds, so that an alert
fires soon after its fault. alerts_test.py checks the packaged durations.
"""

import json
import pathlib
import re
import shlex
import shutil
import sys
import tempfile
import textwrap
import unittest.mock

import systemd_test
from systemd_test import ROOT, until

PAGE = "docs/monitoring.md"
SETTINGS = "--set metrics_address=0.0.0.0 --set quota=64MiB --set quorum_lost_after=5s --set survivors_wait=2s"
DEGRADED, DOWN = 20, 21
QUERY = "promtool query instant --format json http://127.0.0.1:9090"


@unittest.skipUnless(shutil.which("prometheus"), "needs Debian's package prometheus")
class Monitored(systemd_test.WithMachines):
    def setUp(self):
        self.store = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.store.chmod(0o777)
        shared = (f"--bind={self.store}:/srv/backup",)
        self.enterContext(unittest.mock.patch.object(systemd_test.Machine, "options", shared))
        super().setUp()
        printed = self.a.must(f"quorate server install --cluster-init {SETTINGS}")
        for server in (self.b, self.c):
            server.must(re.search(r"quorate server install .*", printed).group())
        self.add_client_and_write()
        until("a healthy cluster", lambda: self.health() == 0)
        self.start_prometheus()
        until("all scrapes", lambda: len(self.query("quorate_ready == 1")) == 3)
        until("the end of all alerts", lambda: not self.query("ALERTS"))

    def start_prometheus(self):
        packaged = (self.a.root / "usr/share/quorate/alerts.yaml").read_text()
        folder = self.d.root / "root"
        (folder / "quorate-alerts.yaml").write_text(packaged)
        hasty = re.sub(r"for: \w+\n", "for: 2s\n", packaged).replace("severity:", "hasty: 'yes'\n          severity:")
        (folder / "hasty.yaml").write_text(re.sub(r"(>|<=) (300|3600)\b", r"\1 30", hasty))
        of_the_manual = textwrap.dedent(re.search(r"    rule_files:\n(?:    .*\n)+", (ROOT / PAGE).read_text())[0])
        # A scrape may take only as long as its interval, and a server waits 5 s for an agent that hangs.
        (folder / "prometheus.yml").write_text("global: {scrape_interval: 6s, evaluation_interval: 1s}\n" +
                                               of_the_manual.replace("rule_files:\n", "rule_files:\n  - hasty.yaml\n"))
        self.d.must("systemd-run --working-directory=/root prometheus --config.file=prometheus.yml "
                    "--storage.tsdb.path=data --web.listen-address=127.0.0.1:9090")
        until("Prometheus", lambda: self.d.attempt(f"{QUERY} up").returncode == 0)

    def query(self, expression):
        return json.loads(self.d.must(f"{QUERY} {shlex.quote(expression)}"))

    def await_alert(self, name, labels=""):
        until(name, lambda: self.query(f'ALERTS{{alertname="{name}", alertstate="firing", hasty="yes", {labels}}}'))
        print(name, "fires", file=sys.stderr)

    def await_line(self, priority, pattern, servers=None):
        def lines():
            journal = f"journalctl --unit quorate --output cat --priority {priority}..{priority}"
            return re.findall(f"^{pattern}.*", "".join(one.must(journal) for one in servers or [self.a]), re.MULTILINE)
        try:
            found = until(f"the line {pattern}", lines)
        except AssertionError as error:
            error.add_note(self.a.must("journalctl --unit quorate --output cat"))
            raise
        print(f"{priority}: {found[0]}", file=sys.stderr)
        return found

    def health(self):
        return self.a.attempt("quorate status --check").returncode

    def test_servers_fail_and_come_back(self):
        agent = self.c.pid_of("agent")
        self.c.must(f"kill -STOP {agent}")
        self.await_alert("QuorateAgentDown", 'instance="c:2381"')
        self.c.cut_power()
        self.await_alert("QuorateReplicasMissing")
        self.assertEqual(self.health(), DEGRADED)
        self.await_line("warning", "Problem: .*server c")

        self.b.cut_power()
        self.await_alert("QuorateQuorumLost")
        self.await_alert("QuorateMemberNotReady", 'instance="a:2381"')
        self.await_alert("QuoratePeersSilent")
        self.assertEqual(self.health(), DOWN)
        self.await_line("err", "QuorumLost: ")

        self.b.boot()
        self.c.boot()
        until("a healthy cluster", lambda: self.health() == 0)
        self.await_line("notice", "QuorumBack: ")
        self.await_line("notice", "ProblemEnded: ")
        self.assertEqual(len(self.await_line("err", "QuorumLost: ")), 1)

        self.a.must("quorate set metrics_address=127.0.0.1")
        self.await_alert("QuorateSilent")

    def test_most_data_is_lost(self):
        etcds = {server: server.pid_of("etcd") for server in (self.b, self.c)}
        for server, etcd in etcds.items():
            server.must(f"kill -STOP {etcd}")
        for server, etcd in etcds.items():
            server.must(f"mv /var/lib/quorate/replica-*/etcd /root/lost; kill -KILL {etcd}")
        self.await_alert("QuorateParked")

    def test_the_backup_fails_etcd_exits_and_the_database_fills(self):
        self.a.must("quorate backup enable file:///srv/backup")
        self.await_data_in_each_panel()

        self.store.chmod(0)
        self.etcdctl("put greeting again")
        for exits in range(1, 5):
            self.c.must(f"kill -KILL {until('etcd', lambda: self.c.pid_of('etcd'))}")
            until("the exit", lambda exits=exits: self.query(f'quorate_etcd_exits{{instance="c:2381"}} >= {exits}'))
        self.await_alert("QuorateEtcdKeepsExiting", 'instance="c:2381"')
        self.await_alert("QuorateBackupFailing")
        self.await_alert("QuorateBackupBehind")
        self.await_alert("QuorateBackupUnproven")
        self.await_line("warning", "Problem: .*backup", self.servers)
        self.store.chmod(0o777)

        # With large values, etcd's copies of changed pages would fill so small a quota before the data does.
        self.d.must("head --bytes 100000 /dev/zero | tr '\\0' x >/root/value")
        self.d.must(f"{self.client_settings}\nfor key in $(seq 600); do etcdctl put $key </root/value || break; done")
        self.await_alert("QuorateDatabaseNearlyFull")

    def test_a_firewall_closes_and_a_repair_waits_and_hangs(self):
        self.a.must("quorate set repairs=ask")
        with self.c.closed_port(2380):
            self.await_alert("QuorateClaimFails", 'claim="one-may-fail"')
            etcd = self.c.pid_of("etcd")
            self.c.must(f"mv /var/lib/quorate/replica-2/etcd /root/lost; kill -KILL {etcd}")
            self.await_alert("QuorateRepairWaiting")
            self.a.must("quorate set repairs=auto")
            self.await_alert("QuorateChangeTakesLong")

    def test_snapshots_shrink_and_then_stay_away(self):
        self.d.must("head --bytes 1000000 /dev/urandom >/root/value")
        self.etcdctl("put large </root/value")
        self.a.must("quorate backup enable file:///srv/backup --snapshots-only --schedule 10s")
        until("a large snapshot", lambda: self.query("quorate_backup_snapshot_bytes > 500000"))
        revision = json.loads(self.etcdctl("del large --write-out json"))["header"]["revision"]
        self.etcdctl("put greeting again")
        self.a.must(f"sudo -u quorate sh -c '. /var/lib/quorate/client.env; etcdctl compact {revision + 1} --physical'")
        self.await_alert("QuorateBackupShrank")
        self.store.chmod(0)
        self.await_alert("QuorateSnapshotOverdue")

    def await_data_in_each_panel(self):
        """As Grafana asks, whose variable `namespace` is empty if no series has that label."""
        dashboard = json.loads((self.a.root / "usr/share/quorate/dashboard.json").read_text())
        for panel in dashboard["panels"]:
            for target in panel["targets"]:
                query = target["expr"]
                for variable, value in {"$namespace": "", "$job": "quorate", "$__rate_interval": "1m"}.items():
                    query = query.replace(variable, value)
                if re.search("control_plane|refused", query):  # only of pods, and only in a fault
                    self.assertEqual(self.query(query), [])
                else:
                    until(query, lambda query=query: self.query(query))


if __name__ == "__main__":
    systemd_test.main()
