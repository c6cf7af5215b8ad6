#!/usr/bin/env python3
"""quorate adopt on the machines of systemd_test.py, whose units run etcd as owners do.

usage: adoption_test.py ROOT QUORATE

QUORATE_ADOPTIONS is the number of adoptions that are killed; the default is 12.
QUORATE_PAUSES is how often the pause of writes is compared with a restart by hand; the default is 1.
"""

import concurrent.futures
import json
import os
import random
import re
import shutil
import statistics

import systemd_test
from owners_etcd import (CLIENTS_KEYS, DATA, DROP_IN, UNIT, WithOwnersEtcd, as_flags, as_variables, etcd_of,
                         join_token_of, printed_command)
from release_test import run
from pages import commands_in
from systemd_test import until

PATRONI = """scope: pg
name: n1
restapi: {listen: "0.0.0.0:8008", connect_address: "d:8008"}
etcd3: {hosts: "a:2379,b:2379,c:2379", username: root, password: secret}
bootstrap: {dcs: {loop_wait: 1}, initdb: [no-sync], pg_hba: [host all all 127.0.0.1/32 trust]}
postgresql:
  listen: 127.0.0.1:5432
  connect_address: d:5432
  data_dir: /srv/pg/data
  pgpass: /srv/pg/pgpass
  parameters: {unix_socket_directories: ""}
  authentication: {superuser: {username: postgres}, replication: {username: r}}
"""
API_SERVER = """cd /root; openssl genrsa -out key 2048; echo secret,admin,1,system:masters >tokens
systemd-run --quiet --unit api --working-directory /root /root/kube-apiserver --etcd-servers $ETCDCTL_ENDPOINTS \\
    --cert-dir serving --token-auth-file tokens --service-account-issuer https://d --service-account-key-file key \\
    --service-account-signing-key-file key --service-cluster-ip-range 10.96.0.0/16
"""


def print_pauses(adopting, by_hand):
    for name, pauses in (("adopting", adopting), ("by hand", by_hand)):
        print(f"\n  longest pauses {name}, in ms: median {statistics.median(pauses) * 1000:.0f} of",
              *(f"{pause * 1000:.0f}" for pause in pauses), end=" ", flush=True)


class Shapes(WithOwnersEtcd):
    def adopt_heal_and_undo(self):
        self.start_client()
        members = self.member_list()
        by_hand, adopting = [], []
        for _ in range(int(os.environ.get("QUORATE_PAUSES", 1))):
            if adopting:
                self.undo()
            by_hand.append(self.longest_pause(lambda: [server.must("systemctl restart etcd") for server in self.servers]))
            adopting.append(self.longest_pause(self.adopt))
        print_pauses(adopting, by_hand)
        self.assertEqual(self.member_list(), members)
        self.await_steady()
        self.assertEqual(self.b.must("stat --format %U /proc/$(pgrep --exact etcd)"), "etcd\n")
        self.destroy_data(self.b)
        members = self.member_list()
        self.undo()
        self.assertEqual(self.member_list(), members)
        self.assert_client_lost_nothing()

    def test_plain_http_by_variables_on_3_4(self):
        self.start_etcd("3.4", lambda one: ("$DAEMON_ARGS", {"etc/default/etcd": as_variables(self.options_of(one))}))
        self.adopt_heal_and_undo()

    def test_a_configuration_file_and_tls_without_client_certificates_on_3_5(self):
        def files_of(server):
            options = {**self.options_of(server, client="https"), "auto-compaction-retention": "1",
                       "client-transport-security": {"cert-file": "/etc/owner/own.crt", "key-file": "/etc/owner/own.key"}}
            return "--config-file /etc/etcd.yaml", {"etc/etcd.yaml": json.dumps(options)}
        self.make_certificates()
        self.start_etcd("3.5", files_of, client="https")
        self.client_settings += "export ETCDCTL_CACERT=/etc/owner/ca.crt\n"
        self.assert_refused(self.a, "quorate adopt plan", "give --cacert")
        self.access = "--cacert /etc/owner/ca.crt"
        self.adopt_heal_and_undo()

    def test_a_separate_wal_directory_on_3_6_also_through_a_restore(self):
        for server in self.servers:
            server.must("id etcd || useradd --system etcd; install -d -o etcd /srv/fast")
        self.start_etcd("3.6", lambda one: (as_flags({**self.options_of(one), "wal-dir": "/srv/fast/wal"}), {}))
        self.adopt_heal_and_undo()
        self.etcdctl("put greeting hello")
        self.adopt()
        self.a.must("install -d -o etcd /var/lib/etcd/store; quorate backup create file:///var/lib/etcd/store")
        self.etcdctl("put greeting overwritten")
        plan_id = systemd_test.plan_id_in(self.a.must("quorate restore plan file:///var/lib/etcd/store"))
        self.a.must(f"quorate restore apply --approve {plan_id}")
        self.await_steady()
        self.undo()
        self.assert_key_is_kept()
        for server in self.servers:
            server.must("ls -l /proc/$(pgrep --exact etcd)/fd | grep --quiet /srv/fast/wal/")

    def start_with_the_owners_ca_and_a_password(self, release):
        self.start_etcd(release, self.files_with_the_owners_ca(), client="https")
        self.client_settings += CLIENTS_KEYS
        for words in ("user add root:secret", "user grant-role root root", "auth enable"):
            self.etcdctl(words)
        self.client_settings += "export ETCDCTL_USER=root:secret\n"
        self.assert_refused(self.a, "quorate adopt plan", "--password-file")
        self.access = "--user root --password-file /root/password"

    def test_flags_the_owners_ca_and_a_password_on_3_6(self):
        self.start_with_the_owners_ca_and_a_password("3.6")
        self.adopt_heal_and_undo()

    def test_an_adopted_cluster_is_backed_up_restored_changed_and_upgraded(self):
        self.start_with_the_owners_ca_and_a_password("3.6")
        self.etcdctl("put greeting hello")
        users = self.etcdctl("user list")
        self.adopt()
        self.assertIn("/etc/owner/own.crt ends in", self.a.attempt("quorate status").stdout)
        self.a.must("install -d -o etcd /var/lib/etcd/store; quorate backup create file:///var/lib/etcd/store")
        self.etcdctl("put greeting overwritten")
        plan_id = systemd_test.plan_id_in(self.a.must("quorate restore plan file:///var/lib/etcd/store"))
        self.a.must(f"quorate restore apply --approve {plan_id}")
        self.await_steady()
        self.assert_key_is_kept()
        self.assertEqual(self.etcdctl("user list"), users)

        self.b.must("quorate set quota=3GiB; grep --quiet quota-backend-bytes /proc/$(pgrep --exact etcd)/cmdline")
        self.c.must("quorate certificates rotate --ca")
        for server in self.servers:
            self.install_etcd(server, "3.7", "opt")
        self.a.must("quorate upgrade --etcd /opt/etcd")
        self.await_steady()
        until("the refusal", lambda: "3.7" in self.a.must("strings /var/lib/etcd/member/snap/db | grep -o 'clusterVersion3...'"))
        self.assert_refused(self.a, "quorate adopt undo", "install that release there first")
        self.assert_key_is_kept()

    def test_an_adopted_cluster_with_a_password_is_rebuilt_from_one_member(self):
        self.start_with_the_owners_ca_and_a_password("3.6")
        self.etcdctl("put greeting hello")
        self.adopt()
        for server in (self.b, self.c):
            server.must(f"systemctl stop etcd; rm -rf {DATA}/member")
        for server in self.servers:
            server.must("systemctl --no-block restart etcd")
        plan = until("a plan", lambda: re.search(r"--approve \S+", self.a.attempt("quorate recover plan").stdout))
        self.a.must(f"quorate recover apply {plan.group(0)}")
        self.await_steady()
        self.assert_key_is_kept()

    def test_a_unit_with_a_shell_whose_owner_goes_on_changing_it(self):
        def files_of(server):
            unit = UNIT.replace("/usr/local/bin/etcd {flags}", '/bin/bash -c "GOMAXPROCS=$(nproc) /usr/local/bin/etcd"')
            return "", {"etc/default/etcd": as_variables(self.options_of(server)), "etc/systemd/system/etcd.service": unit}

        def status():
            return self.a.attempt("quorate status").stdout

        self.start_etcd("3.5", files_of)
        self.adopt()
        self.a.must("grep --quiet GOMAXPROCS= /proc/$(pgrep --exact etcd)/environ; cd /root; quorate report")
        self.assertNotIn("differs", status())
        add_a_flag = "sed -i 's|bin/etcd|& --max-txn-ops 7|'"
        self.a.must(f"{add_a_flag} /etc/systemd/system/etcd.service; systemctl daemon-reload")
        self.assertIn("differs", status())
        self.a.must(f"{add_a_flag} {DROP_IN}; systemctl daemon-reload; systemctl restart etcd")
        self.assertNotIn("differs", status())

        self.a.must("echo ETCD_HEARTBEAT_INTERVAL=abc >>/etc/default/etcd; systemctl --no-block restart etcd")
        until("the cause", lambda: "HEARTBEAT" in self.a.must("systemctl show --property StatusText etcd"))
        self.assertIn("that etcd.service gives", status())
        self.a.must("sed -i /HEARTBEAT/d /etc/default/etcd; systemctl stop etcd; systemctl start etcd")
        self.await_steady()
        self.undo()

    def test_the_agents_get_a_changed_password(self):
        self.start_with_the_owners_ca_and_a_password("3.6")
        self.adopt()
        self.etcdctl("user passwd root --interactive=false <<END\nother\nEND\n")
        self.c.must("systemctl restart etcd")
        for server in self.servers:
            server.must("echo other >/etc/quorate/etcd-password; systemctl reload etcd")
        self.await_steady()

    def test_what_3_6_does_not_start_on_is_found_before_a_member_stops(self):
        self.servers = (self.a,)
        self.start_etcd("3.5", lambda one: (as_flags({**self.options_of(one), "snapshot-count": "500", "enable-v2": "true"}), {}))

        def edit_unit(script):
            self.a.must(f"sed -i '{script}' $(find /etc/systemd/system -path '*/etcd.service*' -type f);"
                        "systemctl daemon-reload; systemctl restart etcd")
        self.install_etcd(self.a, "3.6", "usr/local/next")
        self.a.must("ETCDCTL_API=2 etcdctl set /old key")
        edit_unit("s/--enable-v2/&=false/")
        self.assert_refused(self.a, "quorate adopt plan", "etcdctl rm --recursive")
        edit_unit("s/--enable-v2=false/--enable-v2/")
        self.a.must("ETCDCTL_API=2 etcdctl rm --recursive /old")
        self.adopt()
        self.assertRegex(self.a.must("quorate set"), r"snapshot_count +unit +500\n")
        self.assertIn("not defined: -enable-v2", self.a.attempt("quorate upgrade --etcd /usr/local/next/etcd --plan").stderr)
        edit_unit("s/--enable-v2//")
        self.await_steady()
        self.a.must("quorate upgrade --etcd /usr/local/next/etcd")

    def test_one_member_on_3_7(self):
        self.servers = (self.a,)
        self.start_etcd("3.7", lambda one: (as_flags(self.options_of(one)), {}))
        self.start_client()
        for _ in range(2):
            self.await_a_write()  # only a client that is connected makes etcd wait
            printed = self.adopt()
            self.assertIn("only waits for watches; ends it", printed)
            self.assertIn("1 of 1", printed)
            self.await_steady()
            self.undo()
        self.assert_client_lost_nothing()


class NewMembers(WithOwnersEtcd):
    def write_plain_unit(self, server, **changes):
        options = {**self.options_of(server), **changes}
        self.write_unit(server, "3.5", "", {"etc/default/etcd": as_variables(options)})

    def command_to_add(self):
        return re.search(r"sudo quorate adopt add .*", self.a.must("quorate token create")).group(0)

    def adopt_plain_etcd(self, *servers):
        self.servers = servers
        self.start_etcd("3.5", lambda one: ("", {"etc/default/etcd": as_variables(self.options_of(one))}))
        self.etcdctl("put greeting hello")
        self.adopt()

    def test_a_new_cluster_has_the_owners_ca_password_and_names(self):
        files_of = self.files_with_the_owners_ca()
        for server in self.servers:
            self.write_unit(server, "3.6", *files_of(server))
        (found,) = commands_in("docs/servers/adopt.md", "## A new cluster")
        printed = self.a.must(found + " --user root --password-file /root/password")
        self.use_endpoints("https")
        self.client_settings += CLIENTS_KEYS
        add = re.search(r"sudo quorate adopt add .*", printed).group(0).replace("FILE", "/root/password")
        self.assert_refused(self.b, add.split(" --user")[0], "refuses the agents")
        self.assert_refused(self.b, add.replace("/root/password", "/etc/hostname"), "refuses the agents")
        self.assert_refused(self.a, found, "is a server already")
        flags, files = files_of(self.b)
        self.b.must("openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=b -keyout /etc/owner/x.key -out /etc/owner/x.crt;"
                    "chmod 644 /etc/owner/x.*")
        self.write_unit(self.b, "3.6", re.sub(r"(peer-\w+-file /etc/owner/)own", r"\1x", flags), files)
        self.assert_refused(self.b, add, "peer certificates")
        self.write_unit(self.b, "3.6", flags, files)
        for server in (self.b, self.c, self.c):
            server.must(add)
        self.assertIn("denied", self.d.attempt(self.client_settings + "etcdctl put a b").stderr)
        self.client_settings += "export ETCDCTL_USER=root:secret\n"
        self.await_steady()
        self.assertIn("pg_c, https://c:2380, https://10.77.0.3:2379", self.member_list())
        self.start_client()
        self.destroy_data(self.a)
        self.undo()
        self.assert_client_lost_nothing()

    def test_an_adopted_cluster_grows_and_replaces_a_machine_under_another_name(self):
        self.adopt_plain_etcd(self.a, self.b)
        etcd = self.a.must("pgrep --exact etcd")
        self.start_client()
        self.write_plain_unit(self.c)
        self.c.must(self.command_to_add())
        self.await_voters(["pg_a", "pg_b", "pg_c"])
        self.a.must("quorate server remove pg_b")
        self.b.must("quorate adopt undo")
        self.write_plain_unit(self.b, name="z")
        self.assertIn("holds data", self.b.attempt(self.command_to_add()).stderr)
        self.b.must(f"mv {DATA}/member /root; {self.command_to_add()}")
        self.await_voters(["pg_a", "pg_c", "z"])
        self.a.must("quorate server remove z")
        self.assertIn("was removed", self.b.must("quorate adopt undo"))
        self.write_plain_unit(self.b, name="z", **{"initial-advertise-peer-urls": "http://10.77.0.2:2380"})
        self.b.must(f"rm -r {DATA}/member; {self.command_to_add()}")
        self.assertIn("z, http://10.77.0.2:2380", self.member_list())
        self.assertEqual(self.a.must("pgrep --exact etcd"), etcd)

        # By name it is the third member now, and it has the second ordinal.
        self.undo([self.b])
        token = join_token_of(self.a)
        self.b.must(printed_command(self.b.must("quorate adopt plan")).replace("--token TOKEN", token))
        self.await_voters(["pg_a", "pg_c", "z"])
        self.assert_client_lost_nothing()

    def test_debians_default_grows_after_the_step_of_the_plan(self):
        self.servers = (self.a,)
        urls = {name: value for name, value in self.options_of(self.a).items() if "client" in name}
        self.start_etcd("3.5", lambda one: ("", {"etc/default/etcd": as_variables({"name": "pg_a", "data-dir": DATA, **urls})}))
        self.servers = (self.a, self.b)
        self.write_unit(self.b, "3.5", as_flags(self.options_of(self.b)), {})

        def add_b():
            return self.b.attempt(re.search(r"sudo quorate adopt add .*", self.a.must("quorate token create")).group(0))
        self.adopt([self.a])
        self.assertIn("http://localhost:2380, which no other machine reaches", add_b().stderr)
        self.undo([self.a])
        self.a.must(re.search(r"no member can be added; .* run: (.*)", self.a.must("quorate adopt plan")).group(1))
        self.adopt([self.a])
        self.assertEqual(add_b().stderr, "")
        self.await_steady()

    def test_a_machine_that_is_installed_anew_gets_its_place_back_wherever_the_command_is_killed(self):
        self.adopt_plain_etcd(self.a, self.b, self.c)
        self.start_client()
        for seconds in (0.1, 0.3, 0.6, 0.9, 1.5):
            before = self.member_ids()
            self.c.must(f"systemctl stop etcd; rm -r {DROP_IN} /etc/quorate /var/lib/quorate {DATA}/*; systemctl daemon-reload")
            add = self.command_to_add().removeprefix("sudo ")
            self.c.attempt(f"timeout --signal KILL {seconds} {add}")
            self.c.must(add)
            self.await_steady()
            self.assertEqual(len(self.member_ids() & before), 2)
        self.assert_client_lost_nothing()

    def test_each_refusal_of_a_new_member_leaves_its_unit_as_it_was(self):
        self.adopt_plain_etcd(self.a, self.b)
        members, add = self.member_list(), self.command_to_add()
        for changes, text in (({"name": ""}, "name is not set"), ({"name": "pg_b"}, "the same name and URLs"),
                              ({"initial-advertise-peer-urls": "https://c:2380"}, "TLS on the same ports"),
                              ({"initial-advertise-peer-urls": "http://localhost:2380"}, "is no address"),
                              ({"initial-advertise-peer-urls": "http://d:2380"}, "does not find this machine"),
                              ({"force-new-cluster": "true"}, "force-new-cluster"),
                              ({"data-dir": "/usr/etcd"}, "cannot start")):
            self.write_plain_unit(self.c, **changes)
            self.assert_refused(self.c, add, text)
        self.write_plain_unit(self.c)
        self.assert_refused(self.c, re.sub("--token .*", "--token 0123456789abcdef", add), "token")
        self.assertIn("quorate adopt add", self.c.attempt(
            re.sub("adopt add --unit \\S+", "server install --etcd /usr/local/bin/etcd", add).replace("join-", "")).stderr)
        self.c.must("quorate adopt add --unit etcd --cluster-init")
        self.assert_refused(self.c, add, "is a server of cluster")
        self.assertEqual(self.member_list(), members)


class Clients(WithOwnersEtcd):
    def start_plain_etcd(self, release):
        self.start_etcd(release, lambda one: (as_flags(self.options_of(one)), {}))

    def test_patroni_keeps_its_primary_with_authentication_on(self):
        def goes_on_leading():
            def cycles():
                return self.d.must("journalctl --unit pg").count("the leader with the lock")
            before = cycles()
            until("cycles of the leader", lambda: cycles() >= before + 3)

        self.start_plain_etcd("3.4")
        for words in ("user add root:secret", "user grant-role root root", "auth enable"):
            self.etcdctl(words)
        self.access = "--user root --password-file /root/password"
        for server in self.servers:
            server.must("echo secret >/root/password")
        self.d.must("install -d -o postgres /srv/pg")
        (self.d.root / "srv/pg/patroni.yml").write_text(PATRONI)
        self.d.must("systemd-run --quiet --unit pg --uid postgres --setenv PATH=/usr/bin:$(echo /usr/lib/postgresql/*/bin) "
                    "patroni /srv/pg/patroni.yml")
        goes_on_leading()
        postgres = self.d.must("head -1 /srv/pg/data/postmaster.pid")
        self.d.must("patronictl --config-file /srv/pg/patroni.yml pause --wait")
        self.adopt()
        self.d.must("patronictl --config-file /srv/pg/patroni.yml resume --wait")
        goes_on_leading()
        self.assertEqual(self.d.must("head -1 /srv/pg/data/postmaster.pid"), postgres)
        self.d.must("test ! -e /srv/pg/data/pg_wal/00000002.history")

    def test_an_api_server_lists_nothing_again(self):
        def ask(path, options=""):
            return self.d.attempt(f"curl --fail --insecure --oauth2-bearer secret {options} https://localhost:6443/{path}")

        def lists():
            return re.findall(r"^apiserver_watch_cache_initializations_total.*", ask("metrics").stdout, re.MULTILINE)

        programs = sorted(etcd_of("3.6").parents[2].glob("kube/*/kube-apiserver"))
        if not programs:
            self.skipTest("needs tools/kube-versions")
        self.start_plain_etcd("3.6")
        shutil.copy(programs[-1], self.d.root / "root")
        self.d.must(self.client_settings + API_SERVER)
        until("the API server", lambda: ask("readyz").returncode == 0)
        before = lists()
        self.assertTrue(before)
        self.adopt()
        self.undo()
        self.assertEqual(ask("api/v1/namespaces", """--json '{"metadata": {"name": "new"}}'""").returncode, 0)
        until("the cache", lambda: ask("api/v1/namespaces/new?resourceVersion=0").returncode == 0)
        self.assertEqual(lists(), before)


class PlainCluster(WithOwnersEtcd):
    def setUp(self):
        super().setUp()
        self.start_etcd("3.5", lambda one: ("", {"etc/default/etcd": as_variables(self.options_of(one))}))
        self.etcdctl("put greeting hello")

    def test_each_refusal_is_one_line_and_changes_nothing(self):
        def refused_while(change, undo, text, on=self.a):
            # etcd adds a member only when all have been connected for 5 s.
            until(change, lambda: on.attempt(change).returncode == 0)
            self.assert_refused(self.a, "quorate adopt plan", text)
            on.must(undo)
            until("a plan", lambda: self.a.attempt("quorate adopt plan").returncode == 0)

        def refused_with_variable(variable, text):
            refused_while(f"echo {variable} >>/etc/default/etcd; systemctl restart etcd",
                          "sed -i '$d' /etc/default/etcd; systemctl restart etcd", text)

        apply = printed_command(self.a.must("quorate adopt plan"))
        etcdctl = self.client_settings + "etcdctl "
        self.assertIn("nothing to undo", self.a.must("quorate adopt undo"))
        self.assert_refused(self.a, "quorate adopt apply", "quorate adopt plan prints it")
        self.assert_refused(self.a, "quorate adopt plan --unit nothing", "no such unit")
        refused_while("systemctl stop etcd", "systemctl start etcd", "pg_c", on=self.c)
        refused_while(etcdctl + "member add --learner new --peer-urls http://d:2380",
                      etcdctl + "member list | grep unstarted | cut -d, -f1 | xargs etcdctl member remove", "never started")
        refused_with_variable("ETCD_UNSAFE_NO_FSYNC=true", "unsafe-no-fsync")
        refused_with_variable("ETCD_LISTEN_METRICS_URLS=http://0.0.0.0:2381", "--port-base")
        refused_while("iptables -A INPUT -p tcp --dport 2382 -j DROP", "iptables -F", "open the ports", on=self.b)
        refused_while("iptables -A INPUT -p tcp --syn --dport 2380 -j REJECT", "iptables -F", "peer URL", on=self.b)
        refused_while("sed -i '/^Restart/a ExecStop=/bin/true' /etc/systemd/system/etcd.service; systemctl daemon-reload",
                      "sed -i '/^ExecStop/d' /etc/systemd/system/etcd.service; systemctl daemon-reload", "may remove")
        refused_while("install -D /dev/null /etc/kubernetes/manifests/etcd.yaml", "rm -r /etc/kubernetes",
                      "add --unit etcd")
        self.install_etcd(self.a, "3.6")
        self.assert_refused(self.a, "quorate adopt plan", "its next start would run 3.6")
        self.install_etcd(self.a, "3.5")
        self.c.must("sed -i s/pg_c/pg_x/ /etc/default/etcd; systemctl restart etcd")
        self.assert_refused(self.a, apply, "its members or kubeadm-config have changed")
        self.adopt([self.a])
        self.assert_refused(self.b, "quorate adopt plan | grep -o 'quorate adopt apply --approve [0-9a-f]*' | sh", "--token")

    def test_halfway_a_member_that_is_off_keeps_its_place(self):
        members = self.member_list()
        others = printed_command(self.adopt([self.a, self.b]))
        status = json.loads(self.a.attempt("quorate status --output json").stdout)
        self.assertEqual(status["phase"], "adopting")
        self.assertIn("adopt all first", self.a.attempt("quorate set quota=3GiB").stderr)
        self.assertIn("adopt undo", self.a.attempt("dpkg --remove quorate").stderr)
        self.c.cut_power()
        until("the finding", lambda: "keeps the member" in self.a.attempt("quorate status").stdout)
        self.assert_refused(self.b, "quorate adopt undo --timeout 2s", "all other members to serve")
        self.c.boot()
        until("the adoption", lambda: self.c.attempt(others).returncode == 0)
        self.assertEqual(self.member_list(), members)

    def test_members_start_on_full_disks_of_quorate_that_root_has_filled(self):
        for server in self.servers:
            image, disk = server.folder / "quorate.img", server.root / "var/lib/quorate"
            server.cut_power()
            disk.mkdir()
            run("mkfs.ext4", "-q", "-b", "4096", "-m", "20", image, "200M")
            run("mount", "--options", "loop", image, disk)
            server.mounts.append(disk)
            server.boot()
        until("a plan", lambda: self.a.attempt("quorate adopt plan").returncode == 0)
        self.adopt()
        self.await_steady()
        members = self.member_list()
        for server in self.servers:
            until("the reserve", (server.root / "var/lib/quorate/reserve/large-15").exists)
            server.must("cat /dev/zero >/var/lib/quorate/filler || true")
        self.a.must("systemctl restart etcd")
        for server in self.servers:
            server.cut_power()
        for server in self.servers:
            server.boot()
        self.await_steady()
        self.assertEqual(self.member_list(), members)
        self.assert_key_is_kept()

    def test_a_member_with_other_urls_than_at_first_is_not_restarted(self):
        token = re.search(r"--token \S+", self.adopt([self.a])).group(0)
        self.b.must("sed -i '/ADVERTISE_CLIENT/s/10.77.0.2/b/' /etc/default/etcd; systemctl restart etcd")
        etcd = self.b.must("pgrep --exact etcd")
        done = self.b.attempt(printed_command(self.b.must("quorate adopt plan")).replace("--token TOKEN", token))
        self.assertIn("has other URLs", done.stderr)
        self.assertEqual(self.b.must(f"test ! -e {DROP_IN}; pgrep --exact etcd"), etcd)

    def test_a_removed_member_is_given_back_stopped(self):
        self.adopt()
        self.a.must("quorate server remove pg_c")
        until("the end of its unit", lambda: self.c.attempt("systemctl is-active etcd").returncode != 0)
        self.assertIn("it is stopped", self.c.must("quorate adopt undo"))
        self.assert_key_is_kept()

    def test_the_manual_starts_members_that_were_restored_by_hand(self):
        self.adopt()
        self.a.must("etcdctl snapshot save /root/saved")
        self.etcdctl("put greeting overwritten")
        self.a.must("quorate set stop_wait=0s")
        for server in self.servers:
            server.must("systemctl stop etcd")
        for server in self.servers:
            shutil.copy(self.a.root / "root/saved", server.root / "root/snapshot")
            options = {name: value for name, value in self.options_of(server).items()
                       if name in ("name", "data-dir", "initial-cluster", "initial-advertise-peer-urls")}
            server.must(f"rm -r {DATA}; /usr/local/bin/etcdutl snapshot restore /root/snapshot {as_flags(options)}; chown -R etcd {DATA};"
                        "systemctl --no-block start etcd")
        until("the refusal", lambda: "behind" in self.a.attempt("quorate status").stdout)
        for server in self.servers:
            server.must("quorate adopt undo --force; systemctl --no-block start etcd")
        self.assert_key_is_kept()

    def test_all_others_at_once_lose_nothing(self):
        self.start_client()
        others = printed_command(self.adopt([self.a]))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            # The plan of one may find the member of the other restarting.
            list(pool.map(lambda one: until("the adoption", lambda: one.attempt(others).returncode == 0), (self.b, self.c)))
        self.await_steady()
        self.assert_client_lost_nothing()

    def test_the_unit_gets_its_member_back_if_the_agent_cannot_run_it(self):
        others = printed_command(self.adopt([self.a]))
        self.b.must("sed -i '/^Restart/a InaccessiblePaths=/etc/quorate' /etc/systemd/system/etcd.service;"
                    "systemctl daemon-reload")
        done = self.b.attempt(others)
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertIn("without Quorate again", done.stderr)
        self.c.must(others)
        self.b.must("sed -i '/^Inaccessible/d' /etc/systemd/system/etcd.service; systemctl daemon-reload;" + others)
        self.await_steady()

    def test_a_member_without_data_is_given_back_stopped_and_adopted_after_its_repair(self):
        self.adopt([self.a, self.b])
        self.b.must(f"rm -rf {DATA}/member; kill -KILL $(pgrep --exact etcd)")
        until("the advice", lambda: "adopt undo" in self.b.attempt("quorate status").stdout)
        self.assertIn("it is stopped", self.b.must("quorate adopt undo"))
        self.etcdctl("member list | grep pg_b | cut -d, -f1 | xargs etcdctl member remove")
        until("the new member", lambda: self.d.attempt(
            self.client_settings + "etcdctl member add pg_b --peer-urls http://b:2380").returncode == 0)
        self.b.must("sed -i s/=new/=existing/ /etc/default/etcd; systemctl start etcd")
        for server in (self.b, self.c):
            token = join_token_of(self.a)
            server.must(printed_command(server.must("quorate adopt plan")).replace("--token TOKEN", token))
        self.await_steady()

    def test_adopted_members_outlast_a_power_cut_a_new_package_and_the_loss_of_all_files(self):
        self.adopt()
        members = self.member_ids()
        for server in self.servers:
            server.cut_power()
        for server in self.servers:
            server.boot()
        self.await_steady()
        etcd, agent = self.b.must("pgrep --exact etcd"), self.b.must("pgrep --newest --exact quorate").strip()
        self.b.install_package()
        until("the end of the agent", lambda: self.b.attempt(f"test -e /proc/{agent}").returncode != 0)
        self.await_steady()
        self.assertEqual((self.b.must("pgrep --exact etcd"), self.member_ids()), (etcd, members))
        self.c.must(f"systemctl stop etcd; rm -rf {DATA}/* /var/lib/quorate/*; systemctl start etcd")
        self.await_steady()
        self.assertEqual(len(self.member_ids() & members), 2)
        self.assert_key_is_kept()

    def test_an_adoption_that_is_killed_is_finished_or_undone(self):
        draws = random.Random(1)
        self.start_client()
        members = self.member_list()
        adopted = []

        def killed(server, command):
            server.attempt(f"timeout --signal KILL {draws.uniform(0.05, 1.5):.2f} {command.removeprefix('sudo ')}")

        def give_back(server):
            done = server.attempt("quorate adopt undo --unit etcd")
            self.assertTrue(done.returncode == 0 or "nothing to undo" in done.stderr, done.stdout + done.stderr)
            server.must(f"test ! -e {DROP_IN}")
            until("the member", lambda: server.attempt("quorate adopt plan").returncode == 0)

        for _ in range(int(os.environ.get("QUORATE_ADOPTIONS", 12))):
            while len(adopted) == 3 or (adopted and draws.random() < 0.3):
                server = adopted.pop(draws.randrange(len(adopted)))
                killed(server, "quorate adopt undo")
                give_back(server)
            server = draws.choice([one for one in self.servers if one not in adopted])
            apply = printed_command(server.must("quorate adopt plan"))
            if adopted:
                apply = apply.replace("--token TOKEN", join_token_of(adopted[0]))
            killed(server, apply)
            if draws.random() < 0.3:
                give_back(server)
                # The record may have the claim of a command that wrote no file, as undo says.
                if adopted and f"pg_{server.name}" in adopted[0].must("quorate server list"):
                    server.must(apply)
                    give_back(server)
                continue
            server.must(apply)
            adopted.append(server)
        self.assertEqual(self.member_list(), members)
        self.assert_client_lost_nothing()


if __name__ == "__main__":
    systemd_test.main()
