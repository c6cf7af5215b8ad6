#!/usr/bin/env python3
"""Each way of docs/servers/k3s.md, word by word, on the machines of systemd_test.py with k3s_stand_in.py.

usage: k3s_test.py ROOT QUORATE

Each step is run, its machine loses power, and it is run again. A power cut kills all processes, and keeps what
they have written but not synced.
"""

import json
import pathlib
import re
import shlex
import shutil
import sys

import systemd_test
from distributions_test import make_keys
from image_test import ROOT
from owners_etcd import etcd_of
from release_test import run
from pages import commands_in
from systemd_test import ADDRESSES, WithMachines, plan_id_in, until

PAGE = "docs/servers/k3s.md"
DATA = "/var/lib/rancher/k3s"
DB, TLS = f"{DATA}/server/db", f"{DATA}/server/tls/etcd"
FOUND = f"quorate server install --cluster-init --datastore-endpoint {DATA}"
API = (f"curl --silent --show-error --fail --max-time 60 --cacert {TLS}/server-ca.crt --cert {TLS}/client.crt "
       f"--key {TLS}/client.key https://127.0.0.1:6443")
OBJECTS = API + "/api/v1/namespaces/default/configmaps"
BUILT = pathlib.Path(run(ROOT / "tools/kube-versions", "--dir").strip())
PROGRAMS = sorted(BUILT.glob("*/kube-apiserver"))[:1] + list(BUILT.glob("kine/kine"))
# As in k3s, which is one process, a stop leaves the datastore no time to tidy up.
UNIT = """[Unit]
StartLimitIntervalSec=0
[Service]
ExecStart=/usr/bin/k3s server
RuntimeDirectory=k3s
KillSignal=SIGKILL
[Install]
WantedBy=multi-user.target
"""
# What a step may answer when it has been done already.
DONE = "already exists|no server is installed"


def invitation_in(printed):
    return re.search(r"sudo quorate server install --server .*", printed).group()


class WithK3s(WithMachines):
    def setUp(self):
        super().setUp()
        self.written = {}
        keys = self.d.root / "keys"
        make_keys(keys, "server-ca", ("server-client", "client"), ("127.0.0.1", *ADDRESSES.values()))
        for server in self.servers:
            shutil.copytree(keys, server.root / TLS[1:])
            shutil.copy(ROOT / "tests/deploy/k3s_stand_in.py", server.root / "usr/bin/k3s")
            (server.root / "etc/systemd/system/k3s.service").write_text(UNIT)
            server.must(f"mkdir -p /opt/k3s /etc/rancher/k3s; chmod 700 {DATA}/server")
            for program in (etcd_of("3.5"), etcd_of("3.5").with_name("etcdutl"), *PROGRAMS):
                shutil.copy(program, server.root / "opt/k3s")

    def await_while_k3s_runs(self, server, line):
        def holds():
            server.must("systemctl is-active k3s || { journalctl --unit k3s --lines 30; false; }")
            return server.attempt(line).returncode == 0
        until(line, holds)

    def start_k3s(self, *servers):
        for server in servers:
            server.must("systemctl enable --now k3s")
        for server in servers:
            self.await_while_k3s_runs(server, "test -e /run/k3s/serves")

    def check_and_write(self, name):
        """Each earlier object is there, with its uid and its resourceVersion."""
        self.await_while_k3s_runs(self.a, f"{API}/readyz; {API}/api/v1/namespaces/default")
        listed = [item["metadata"] for item in json.loads(self.a.must(OBJECTS))["items"]]
        self.assertEqual({one["name"]: one for one in listed}, self.written)
        made = json.loads(self.a.must(f"{OBJECTS} --json '{json.dumps({'metadata': {'name': name}})}'"))["metadata"]
        for earlier in listed:
            self.assertGreater(int(made["resourceVersion"]), int(earlier["resourceVersion"]))
        self.written[name] = made

    def step(self, server, line):
        print(f"{server.name}$ {line}", flush=True)
        serving = "quorate wait --timeout 4m" if "migrate back" in line else "true"
        server.must(serving)
        server.must(line)
        if "enable --now k3s" in line:  # the unit of k3s waits for that itself
            self.start_k3s(server)
        server.cut_power()
        server.boot()
        server.must(serving.replace("wait", "wait --for parked"))  # the export has closed the cluster
        again = server.attempt(line)
        if again.returncode != 0 and "test -e back.db" not in line:
            self.assertRegex(again.stderr, DONE)
        return again.stdout

    def follow(self, heading, on=()):
        """Returns what the last step has printed. on: the machines of the lines that name none."""
        for line in commands_in(PAGE, heading):
            named = re.match(r"(\w)\$ (.*)", line)
            for server in [self.machines[named.group(1)]] if named else on:
                printed = self.step(server, named.group(2) if named else line)
        return printed

    def move_in(self, heading):
        join = invitation_in(self.follow(heading))
        for server in (self.b, self.c):
            self.step(server, join)
        self.follow("## Connect k3s", self.servers)
        self.follow("start it, on a first", self.servers)
        self.assert_runs_on_quorate()

    def go_back(self):
        self.follow("## The way back", self.servers)
        self.follow("### Back to SQLite")
        self.check_and_write("back")

    def in_quorate(self, words):
        return self.a.must(f"sudo -u quorate sh -c '. /var/lib/quorate/client.env; etcdctl --command-timeout 1m {words}'")

    def assert_runs_on_quorate(self):
        self.await_voters("abc")
        self.check_and_write("in-quorate")
        self.assertIn("in-quorate", self.in_quorate("get --keys-only --prefix /registry/configmaps/"))
        past = f"get --keys-only /registry/configmaps/default/first --rev {int(self.written['first']['resourceVersion']) - 1}"
        self.assertEqual(self.in_quorate(past), "")

    def assert_refused(self, server, line, text):
        files = f"ls {DB} {DB}/etcd /var/lib/quorate/cluster/first-data 2>&1 || true"
        before = server.must(files)
        done = server.attempt(line)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertRegex(done.stderr, text)
        self.assertEqual(server.must(files), before)
        return done.stderr

    def assert_k3s_fails(self, server, text):
        server.must("systemctl start k3s")
        own = "_SYSTEMD_INVOCATION_ID=$(systemctl show --property InvocationID --value k3s)"
        until(text, lambda: text in server.must(f"test ! -e /run/k3s/serves; journalctl {own}"))
        server.must("systemctl stop k3s")  # kine would try for five minutes

    def found_with_kills(self, complaint):
        """SIGKILL comes before the call, and SIGPWR after it."""
        for kill, is_closed in (("renameat2:signal=KILL", False), ("renameat2:signal=PWR", True),
                                (f"rename:signal=KILL --trace-path {DB}/state.db.replaced.tmp", True),
                                ("symlink:signal=KILL --trace-path /etc/quorate/data", True)):
            self.assertIn("+++ killed", self.a.attempt(f"strace --output /root/calls --inject={kill} {FOUND} || tail -1 /root/calls").stdout, kill)
            self.a.cut_power()
            self.a.boot()
            if is_closed:
                self.assert_k3s_fails(self.a, complaint)
            if kill.startswith("rename:"):
                self.assert_refused(self.a, "quorate server install", "a command that has not ended")
        return self.a.must(FOUND)


class FromEmptyMachines(WithK3s):
    def test_in_through_a_restore_and_back_to_sqlite(self):
        join = invitation_in(self.a.must(commands_in(PAGE, "## From empty machines")[0][3:]))
        connect = "\n".join(commands_in(PAGE, "## Connect k3s"))
        settings = "/etc/rancher/k3s/config.yaml.d/quorate.yaml"
        self.assertNotEqual(self.b.attempt(connect).returncode, 0)
        self.b.must(f"test ! -e {settings}")
        for server in (self.b, self.c):
            server.must(join)
        self.a.must(connect)
        self.start_k3s(self.a)
        self.check_and_write("first")
        self.assertEqual(self.a.must("for pid in $(pgrep --exact 'etcd|quorate'); do cat /proc/$pid/oom_score_adj; done"
                                     " | sort -u"), self.a.must("choom -n -999 cat /proc/self/oom_score_adj || echo 0"))

        self.a.must("install -d -o quorate /srv/backup; quorate backup create file:///srv/backup")
        self.a.must(f"{OBJECTS}/first --request DELETE")
        self.a.must("quorate restore apply --approve " + plan_id_in(self.a.must("quorate restore plan file:///srv/backup")))
        self.await_while_k3s_runs(self.a, f"{OBJECTS}?resourceVersion=0 | grep first")
        self.go_back()

    def test_an_api_server_goes_on_while_its_member_is_replaced(self):
        join = invitation_in(self.a.must(commands_in(PAGE, "## From empty machines")[0][3:]))
        for server in (self.b, self.c):
            server.must(join)
        self.a.must("\n".join(commands_in(PAGE, "## Connect k3s")))
        self.start_k3s(self.a)
        self.check_and_write("first")
        self.await_voters("abc")
        with self.a.closed_port(2380):  # the learner gets no data, as if the database were huge
            self.a.must("rm -r /var/lib/quorate/replica-0/etcd/member")
            until("a learner", lambda: "learner" in self.b.attempt("quorate status").stdout)
            self.check_and_write("meanwhile")
        self.await_voters("abc")
        until("the end of the proxy", lambda: not self.a.forwards_clients())
        self.check_and_write("afterwards")


class FromSqlite(WithK3s):
    def setUp(self):
        super().setUp()
        self.start_k3s(self.a)
        self.check_and_write("first")

    def test_in_and_back_and_in_again(self):
        self.move_in("## From SQLite")
        original = self.a.must(f"sha256sum <{DB}/state.db.migrated")
        self.go_back()
        self.follow("## From SQLite")
        self.assertIn("back", self.in_quorate("get --keys-only --prefix /registry/configmaps/"))
        self.assertEqual(self.a.must(f"sha256sum <{DB}/state.db.migrated.1"), original)

    def test_in_while_k3s_runs_and_back(self):
        join = invitation_in(self.a.must("quorate server install --cluster-init"))
        for server in (self.b, self.c):
            server.must(join)
        (self.a.root / "root/connect").write_text("\n".join(commands_in(PAGE, "## Connect k3s")) + "\n")
        plan, apply = (line[3:] for line in commands_in(PAGE, "### While k3s runs"))
        self.a.must(re.search("setfacl .*", self.a.attempt(plan).stderr).group())
        self.a.must(plan)
        self.a.cut_power()
        self.a.boot()
        self.await_voters("abc")
        self.check_and_write("planned")
        apply = apply.replace("ID", plan_id_in(self.a.must(plan)))
        # The first attempt loses power once it has closed the old store, and before k3s has its new flags.
        self.a.must("mv /root/connect /root/later; echo 'touch /root/reached; sleep infinity' >/root/connect;"
                    f"systemd-run --same-dir sh -c {shlex.quote(apply)}")
        until("the switch", (self.a.root / "root/reached").exists)
        self.a.cut_power()
        self.a.boot()
        self.a.must("mv /root/later /root/connect")
        self.await_voters("abc")
        self.assertIn("the source accepts writes again", self.a.attempt(apply).stdout)
        self.check_and_write("between-attempts")
        self.a.must(apply)
        self.a.cut_power()
        self.a.boot()
        self.await_voters("abc")
        self.a.must(apply)
        self.assert_runs_on_quorate()
        self.go_back()

    def test_no_kill_and_no_second_attempt_gives_an_empty_or_an_old_store(self):
        self.assert_refused(self.a, FOUND, "is in use by kine")
        self.a.must(f"systemctl disable --now k3s; test -s {DB}/state.db-wal")
        self.a.must(f"chown daemon {DB}")
        self.assert_refused(self.a, FOUND, "user daemon can change")
        self.a.must(f"chown root {DB}")
        # It fails after the store is closed, and opens it again.
        self.assertIn("quota", self.a.attempt(FOUND + " --set etcd_arguments=--quota-backend-bytes=4096").stderr)
        self.a.must(f"test ! -e {DB}/state.db-wal")
        self.start_k3s(self.a)
        self.check_and_write("after-a-failure")
        self.a.must(f"systemctl disable --now k3s; test -s {DB}/state.db-wal")
        self.found_with_kills("not a database")
        self.assertIn("first", self.in_quorate("get --keys-only --prefix /registry/configmaps/"))
        self.a.must("quorate server uninstall --alone")
        advice = self.assert_refused(self.a, FOUND, "was replaced by a cluster")
        self.step(self.a, re.search("sudo quorate migrate abort .*", advice).group())
        self.start_k3s(self.a)
        self.check_and_write("as-before")


class FromEmbeddedEtcd(WithK3s):
    def setUp(self):
        super().setUp()
        for server in self.servers:
            flag = "cluster-init: true" if server is self.a else f"server: https://{ADDRESSES['a']}:6443"
            server.must(f"echo {flag} >/etc/rancher/k3s/config.yaml")
            self.start_k3s(server)
        self.check_and_write("first")

    def test_in_and_back(self):
        self.move_in("## From embedded etcd")
        members = json.loads(self.a.must("quorate status --output json"))["members"]
        self.assertEqual({member["etcd_version"][:3] for member in members}, {"3.5"})
        self.follow("## The way back", self.servers)
        self.follow("### Back to embedded etcd")
        self.check_and_write("back")

    def test_a_copy_that_the_others_have_passed_is_not_joined(self):
        self.assert_refused(self.a, "quorate server install --cluster-init", "is the etcd of k3s")
        self.assert_refused(self.a, FOUND, "is in use by etcd")
        self.a.must("systemctl disable --now k3s")
        self.assert_refused(self.a, FOUND, "2380 is open")
        for server in (self.c, self.b):
            server.must("systemctl disable --now k3s")
        join = invitation_in(self.found_with_kills("member: file exists"))

        self.start_k3s(self.b, self.c)  # each writes a key
        for server in (self.c, self.b):
            server.must("systemctl disable --now k3s")
        advice = self.assert_refused(self.b, join, "has a later log")
        self.a.must(re.search("run (.*) on each", advice).group(1))
        join = invitation_in(self.b.must(re.search("then here: (.*)", advice).group(1)))
        for server in (self.a, self.c):
            server.must(join)
        self.c.must("mv /etc/rancher/k3s/config.yaml /root")
        self.assert_k3s_fails(self.c, "not a database")
        self.c.must("mv /root/config.yaml /etc/rancher/k3s")

        self.follow("### Back to the old store as it was", self.servers)
        self.check_and_write("as-before")

    def test_no_live_migration_is_called_complete(self):
        self.a.must(f"quorate server install --cluster-init --port-base 12379; cp -r {TLS} /srv/keys; chown -R quorate /srv/keys")
        plan = "quorate migrate plan https://127.0.0.1:2379 --cert-dir /srv/keys"
        self.assert_refused(self.a, plan, "an etcd inside k3s")
        # Without that key, it stands for any etcd whose operator disarms alarms.
        self.a.must(f"etcdctl --endpoints https://127.0.0.1:2379 --cacert {TLS}/server-ca.crt --cert {TLS}/client.crt "
                    f"--key {TLS}/client.key del --prefix /bootstrap/")
        restart = "systemctl restart k3s; until test -e /run/k3s/serves; do sleep 0.2; done"
        self.assert_refused(self.a, f"quorate migrate apply --approve {plan_id_in(self.a.must(plan))} --then '{restart}'",
                            "accepts writes again")
        self.a.must(re.search("accepts writes again(?:.*\n)+?to cancel: (.*)", self.a.must("quorate status")).group(1))
        self.assertNotIn("migration from", self.a.must("quorate status"))


class Ports(WithK3s):
    def test_the_program_on_a_port_is_named(self):
        self.b.must("quorate server install --cluster-init; systemctl stop quorate;"
                    "echo cluster-init: true >/etc/rancher/k3s/config.yaml")
        self.start_k3s(self.b)
        self.assert_refused(self.b, "quorate status", r"port 2379: is in use by etcd \(pid")
        self.b.must("quorate server uninstall --alone")
        self.assert_refused(self.b, "quorate server install --cluster-init --port-base 2380", r"is in use by etcd \(pid")


if __name__ == "__main__":
    if len(PROGRAMS) < 2 or not shutil.which("strace"):
        print("needs strace, and Kubernetes and kine of tools/kube-versions")
        sys.exit(77)
    systemd_test.main()
