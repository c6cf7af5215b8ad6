#!/usr/bin/env python3
"""The Ansible role, on machines that boot systemd (systemd_test.py) and have no package yet.

usage: ansible_test.py ROOT QUORATE [CASE...]

It needs `tools/setup --systemd`. The case with Patroni also needs that of tools/pinned/patroni.txt in PATH.
"""

import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

import systemd_test
from image_test import ROOT
from release_test import run
from pages import commands_in
from systemd_test import ADDRESSES, Machine, until

# Ansible calls this in place of ssh. Its last two arguments are the host and the command.
ENTER_MACHINE = """#!/bin/bash
exec nsenter --all --target "$(cat "$(dirname "$0")/${@: -2:1}.pid")" \\
    env --ignore-environment PATH=/usr/sbin:/usr/bin HOME=/root sh -c "${@: -1}"
"""
PATRONI = """scope: pg
name: {name}
restapi: {{listen: "0.0.0.0:8008", connect_address: "{name}:8008"}}
bootstrap:
  # A primary that stops after its replicas has a longer log than they, and must rewind if one of them takes over.
  dcs: {{loop_wait: 2, postgresql: {{use_pg_rewind: true}}}}
  initdb: [no-sync, data-checksums]
  pg_hba: [host all all all trust, host replication all all trust]
postgresql:
  listen: 0.0.0.0:5432
  connect_address: {name}:5432
  data_dir: /srv/pg/data
  bin_dir: {programs}
  pgpass: /srv/pg/pgpass
  parameters: {{unix_socket_directories: ""}}
  authentication: {{superuser: {{username: postgres}}, replication: {{username: r}}}}
{etcd}
  password: the-password
"""
PATRONI_UNIT = """[Service]
User=postgres
Environment=PYTHONPATH=/srv/python
ExecStart=/usr/bin/python3 -m patroni /srv/pg/patroni.yml
KillMode=process
Restart=on-failure
[Unit]
After=quorate.service
[Install]
WantedBy=multi-user.target
"""


class WithRole(unittest.TestCase):
    """The machines a, b and c are the group quorate. `variables` are those of the group."""

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.servers = [self.new_machine(name) for name in "abc"]
        self.a, self.b, self.c = self.servers
        self.on_all(Machine.boot)
        (self.folder / "enter").write_text(ENTER_MACHINE)
        (self.folder / "enter").chmod(0o755)
        self.variables = {"quorate_package": str(systemd_test.PACKAGE), "quorate_token": "the-same-on-all-machines"}

    def new_machine(self, name):
        machine = Machine(name, self.folder / name)
        self.addCleanup(machine.discard)
        machine.prepare()
        for of_apt in ("var/lib/apt/lists/partial", "var/cache/apt/archives/partial"):
            (machine.root / of_apt).mkdir(parents=True)
        return machine

    def on_all(self, act):
        """Calls `act` with each machine, all at once."""
        with concurrent.futures.ThreadPoolExecutor() as pool:
            return list(pool.map(act, self.servers))

    def play(self, playbook="install.yml", hosts="abc"):
        """Returns the names of the tasks that have changed something. `printed` has the output."""
        for server in self.servers:
            (self.folder / f"{server.name}.pid").write_text(str(server.init_pid()))
        connection = {"ansible_ssh_executable": str(self.folder / "enter"), "ansible_ssh_transfer_method": "piped",
                      "ansible_user": "root", "ansible_python_interpreter": "/usr/bin/python3"}
        inventory = self.folder / "inventory.json"
        group = {"hosts": dict.fromkeys(hosts), "vars": connection | self.variables}
        inventory.write_text(json.dumps({"quorate": group}))
        variables = os.environ | {"HOME": str(self.folder), "ANSIBLE_PIPELINING": "1", "LC_ALL": "C.UTF-8"}
        done = subprocess.run(["ansible-playbook", "--inventory", inventory, ROOT / "deploy/ansible" / playbook],
                              env=variables, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        self.printed = done.stdout
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        tasks = re.findall(r"^TASK \[(?:quorate : )?(.*?)\] \*+\n(.*?)^$", done.stdout, re.MULTILINE | re.DOTALL)
        return {name for name, results in tasks if "changed: [" in results}

    def members(self):
        return json.loads(self.a.must("quorate status --output json"))["members"]

    def voters(self):
        return sorted(one["name"] for one in self.members() if one["ready"] and one["role"] == "voter")

    def processes(self):
        return [(one["agent_pid"], one["etcd_pid"]) for one in self.members()]

    def quota(self):
        return json.loads(self.c.must("quorate set --output json"))["settings"]["quota"]["value"]

    def etcdctl(self, words):
        return self.a.must(f"sudo -u quorate sh -c '. /var/lib/quorate/client.env; etcdctl {words}'")

    def back_up_a_greeting(self):
        self.etcdctl("put greeting hello")
        self.a.must("install -d -o quorate /srv/store; quorate backup create file:///srv/store")


class Role(WithRole):
    def test_a_second_run_changes_nothing(self):
        self.variables |= {"quorate_settings": {"quota": "3GiB"}, "quorate_etcd": "3.6"}
        self.assertIn("Found or join the cluster", self.play())
        self.assertEqual((self.voters(), self.quota()), (list("abc"), "3GiB"))
        processes = self.processes()
        self.assertEqual(self.play(), set())
        self.assertEqual(self.processes(), processes)

    def test_a_new_setting_is_in_force_and_a_new_host_joins(self):
        self.play(hosts="a")
        self.variables["quorate_settings"] = {"quota": "3GiB"}
        self.assertIn("Apply the settings on servers", self.play())
        self.assertEqual((self.voters(), self.quota()), (list("abc"), "3GiB"))

    def test_it_upgrades_the_package_and_etcd(self):
        self.variables["quorate_etcd"] = "3.5"
        self.play()
        tree, newer = self.folder / "tree", self.folder / "quorate_99.0_all.deb"
        run("dpkg-deb", "--raw-extract", systemd_test.PACKAGE, tree)
        run("sed", "--in-place", "s/^Version: .*/Version: 99.0/", tree / "DEBIAN/control")
        run("dpkg-deb", "-Znone", "--build", tree, newer)
        self.variables |= {"quorate_package": str(newer), "quorate_etcd": "3.6"}
        self.assertIn("Run the chosen release of etcd", self.play())
        for server in self.servers:
            self.assertEqual(server.must("dpkg-query --show --showformat '${Version}' quorate"), "99.0")
        self.assertEqual(self.etcdctl("endpoint status --cluster --write-out json").count('"version":"3.6.'), 3)

    def test_it_restores_only_an_approved_plan_and_only_once(self):
        self.play()
        self.back_up_a_greeting()
        self.etcdctl("put greeting overwritten")
        self.variables["quorate_restore_source"] = ["file:///srv/store"]
        self.assertEqual(self.play("restore.yml"), set())
        self.variables["quorate_restore_approve"] = re.search(r'"plan_id": "(\w+)"', self.printed).group(1)
        self.assertEqual(self.play("restore.yml"), {"Carry out the approved plan"})
        self.assertEqual(self.etcdctl("get greeting --print-value-only"), "hello\n")
        self.assertEqual(self.play("restore.yml"), set())

    def test_the_same_playbook_begins_from_a_backup_after_all_data_is_lost(self):
        self.play(hosts="a")
        self.back_up_a_greeting()
        uninstall = "quorate server uninstall --alone --output json"
        self.assertEqual([json.loads(self.a.must(uninstall))["changed"] for _ in range(2)], [True, False])
        self.variables["quorate_from"] = ["file:///srv/store"]
        self.play()
        self.assertEqual(self.voters(), list("abc"))
        self.assertEqual(self.etcdctl("get greeting --print-value-only"), "hello\n")

    def test_the_same_new_setting_on_all_machines_at_once_is_one_change(self):
        self.play()
        self.on_all(lambda server: server.must("quorate server install --set quota=3GiB"))
        self.assertEqual(self.quota(), "3GiB")


class WithPatroni(WithRole):
    """The role has run. `start_patroni` gives machines a member of one Patroni cluster, which starts at boot."""

    def setUp(self):
        # The Patroni of Debian 12 does not work with the etcd of the package.
        environment = pathlib.Path(shutil.which("patroni") or "/usr/bin/patroni").parents[1]
        self.package = next(environment.glob("lib/python3.*/site-packages/patroni"), None)
        if self.package is None:
            self.skipTest("needs the Patroni of tools/pinned/patroni.txt in PATH")
        super().setUp()
        self.play()

    def start_patroni(self, machines):
        self.databases = machines
        for machine in machines:
            server = machine if machine in self.servers else self.a
            server.must("echo the-password >/root/patroni.password")
            printed = "".join(server.must(line) for line in commands_in("docs/servers/patroni.md", "**2. "))
            if machine is not server:
                run("cp", "--archive", server.root / "var/lib/patroni-etcd", machine.root / "var/lib")
            machine.must("install -d -o postgres /srv/pg")
            (machine.root / "srv/pg/patroni.yml").write_text(PATRONI.format(
                name=machine.name, programs=next(pathlib.Path("/usr/lib/postgresql").glob("*/bin")),
                etcd=re.search(r"^etcd3:(\n  .*)+", printed, re.MULTILINE).group()))
            (machine.root / "etc/systemd/system/pg.service").write_text(PATRONI_UNIT)
            shutil.copytree(self.package, machine.root / "srv/python/patroni")
        for machine in machines:
            machine.must("systemctl enable --now pg")
        self.await_primary()

    def patroni_log(self):
        return "".join(machine.must("journalctl --unit pg --output cat") for machine in self.databases)

    def await_primary(self):
        """Returns when all other members follow the primary."""
        def all_follow():
            first = self.databases[0]
            answer = first.attempt(f"curl --silent --fail http://{first.name}:8008/cluster").stdout
            states = sorted((one["role"], one["state"]) for one in json.loads(answer or "{}").get("members", []))
            return states == [("leader", "running")] + [("replica", "streaming")] * (len(self.databases) - 1)
        try:
            until("a primary with its replicas", all_follow)
        except AssertionError as error:
            error.add_note(self.patroni_log())
            raise

    def sql(self, statement):
        """On the primary, whichever that is."""
        hosts = ",".join(ADDRESSES[machine.name] for machine in self.databases)
        connection = f"host={hosts} user=postgres target_session_attrs=read-write"
        return self.databases[0].attempt(f"psql '{connection}' -Atc '{statement}'")

    @staticmethod
    def reboot(server):
        server.shut_down()
        server.boot()


class PatroniBesideEtcd(WithPatroni):
    def test_patroni_and_its_data_return_after_all_machines_reboot_at_once(self):
        self.start_patroni(self.servers)
        self.assertEqual(self.sql("create table kept as select 42").returncode, 0)
        self.on_all(self.reboot)
        self.await_primary()
        until("the row", lambda: self.sql("select * from kept").stdout == "42\n")
        self.assertEqual(self.play(), set())


class PatroniOnAnotherMachine(WithPatroni):
    """Patroni demotes its primary when etcd has no quorum for ten seconds. So each server stays away for longer."""

    def setUp(self):
        super().setUp()
        database = self.new_machine("d")
        database.boot()
        self.start_patroni([database])
        self.started = self.sql("select pg_postmaster_start_time()").stdout

    @staticmethod
    def reboot(server):
        server.shut_down()
        time.sleep(15)  # the time that its firmware takes
        server.boot()

    def assert_primary_was_kept(self):
        self.a.must("quorate wait --for steady")
        self.assertNotIn("demot", self.patroni_log())
        self.assertEqual(self.sql("select pg_postmaster_start_time()").stdout, self.started)

    def test_it_keeps_its_primary_while_a_script_patches_all_servers_at_once(self):
        begin, _upgrade, _reboot, *afterwards = commands_in("docs/maintenance.md", "## Patch all servers")

        def patch(server):
            server.must(begin)
            server.install_package()
            self.reboot(server)
            for line in afterwards:
                server.must(line)
        self.on_all(patch)
        self.assert_primary_was_kept()

    def test_it_keeps_its_primary_while_all_servers_reboot_at_once(self):
        self.on_all(self.reboot)
        self.assert_primary_was_kept()


if __name__ == "__main__":
    if not shutil.which("ansible-playbook"):
        print("needs tools/setup --systemd")
        sys.exit(77)
    systemd_test.main(default_etcd="3.6")
