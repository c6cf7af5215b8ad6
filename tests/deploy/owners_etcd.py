"""Machines of systemd_test.py whose units run etcd as owners do, and a client that never stops."""

import pathlib
import re
import shutil
import subprocess

from image_test import ROOT
from release_test import run
from pages import commands_in
from systemd_test import ADDRESSES, WithMachines, until

DATA = "/var/lib/etcd"
DROP_IN = "/etc/systemd/system/etcd.service.d/zz-quorate.conf"
UNIT = """[Service]
Type=notify
User=etcd
EnvironmentFile=-/etc/default/etcd
ExecStart=/usr/local/bin/etcd {flags}
Restart=on-abnormal
ProtectSystem=strict
ReadWritePaths=/var/lib/etcd -/srv/fast
PrivateTmp=yes
[Install]
WantedBy=multi-user.target
"""
CLIENTS_KEYS = "export ETCDCTL_CACERT=/etc/owner/ca.crt ETCDCTL_CERT=/etc/owner/own.crt ETCDCTL_KEY=/etc/owner/own.key\n"


def etcd_of(release):
    if release == "3.4":
        return pathlib.Path("/usr/bin/etcd")
    listed = subprocess.run([ROOT / "tools/etcd-versions", "--list"], capture_output=True, text=True, check=True)
    return pathlib.Path(re.findall(rf"^{release}\.\d+ (/.*)", listed.stdout, re.MULTILINE)[-1])


def as_flags(options):
    return " \\\n  ".join(f"--{name} {value}" if value != "true" else f"--{name}" for name, value in options.items())


def as_variables(options):
    return "".join(f"ETCD_{name.upper().replace('-', '_')}={value}\n" for name, value in options.items())


class WithOwnersEtcd(WithMachines):
    access = ""

    def options_of(self, server, client="http", peer="http"):
        members = ",".join(f"pg_{one.name}={peer}://{one.name}:2380" for one in self.servers)
        return {"name": f"pg_{server.name}", "data-dir": DATA, "initial-cluster": members,
                "listen-client-urls": f"{client}://0.0.0.0:2379", "listen-peer-urls": f"{peer}://0.0.0.0:2380",
                "advertise-client-urls": f"{client}://{ADDRESSES[server.name]}:2379",
                "initial-advertise-peer-urls": f"{peer}://{server.name}:2380", "initial-cluster-state": "new"}

    def install_etcd(self, server, release, folder="usr/local/bin"):
        (server.root / folder).mkdir(exist_ok=True)
        for program in (etcd_of(release), etcd_of(release).with_name("etcdutl")):
            if program.exists() and not (release == "3.4" and program.name == "etcdutl"):
                (server.root / folder / program.name).unlink(missing_ok=True)
                shutil.copy(program, server.root / folder)

    def write_unit(self, server, release, flags, files):
        self.install_etcd(server, release)
        for path, text in {"etc/default/etcd": "", "etc/systemd/system/etcd.service": UNIT.format(flags=flags),
                           **files}.items():
            (server.root / path).write_text(text)
        server.must(f"id etcd || useradd --system etcd; install -d -o etcd -m 700 {DATA}; systemctl daemon-reload")

    def use_endpoints(self, scheme):
        endpoints = ",".join(f"{scheme}://{ADDRESSES[server.name]}:2379" for server in self.servers)
        self.client_settings = f"export ETCDCTL_ENDPOINTS={endpoints}\n"

    def start_etcd(self, release, files_of, client="http"):
        """files_of: gives the flags of a server's unit, and further files by their paths."""
        for server in self.servers:
            self.write_unit(server, release, *files_of(server))
            server.must("systemctl --quiet enable etcd; systemctl --no-block start etcd")
        self.use_endpoints(client)
        for server in self.servers:
            until("etcd", lambda: server.attempt("systemctl is-active etcd").returncode == 0)

    def make_certificates(self):
        """Each machine gets one for its name and address. The key of the CA is on none."""
        folder = self.a.folder.parent
        key = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")
        run("openssl", "req", "-x509", *key, "-subj", "/CN=owner", "-days", "400", "-keyout", folder / "ca.key",
            "-out", folder / "ca.crt")
        for name, machine in self.machines.items():
            pki = machine.root / "etc/owner"
            pki.mkdir()
            shutil.copy(folder / "ca.crt", pki)
            run("openssl", "req", "-x509", *key, "-subj", f"/CN={name}", "-days", "20", "-CA", folder / "ca.crt",
                "-CAkey", folder / "ca.key", "-addext", f"subjectAltName=DNS:{name},IP:{ADDRESSES[name]}",
                "-addext", "basicConstraints=CA:FALSE", "-keyout", pki / "own.key", "-out", pki / "own.crt")
            (pki / "own.key").chmod(0o644)

    def files_with_the_owners_ca(self):
        """For start_etcd(): both ports want certificates, and tokens are JWT."""
        def files_of(server):
            tls = {f"{side}{name}": value for side in ("", "peer-") for name, value in (
                ("cert-file", "/etc/owner/own.crt"), ("key-file", "/etc/owner/own.key"),
                ("trusted-ca-file", "/etc/owner/ca.crt"), ("client-cert-auth", "true"))}
            jwt = "jwt,pub-key=/etc/owner/jwt.pub,priv-key=/etc/owner/jwt.key,sign-method=RS256,ttl=1h"
            options = {**self.options_of(server, "https", "https"), **tls, "auth-token": jwt, "bcrypt-cost": "4"}
            return as_flags(options), {"etc/owner/jwt.key": key, "etc/owner/jwt.pub": public, "root/password": "secret\n"}
        self.make_certificates()
        key = self.d.must("openssl genrsa -traditional | tee /root/jwt.key")
        public = self.d.must("openssl rsa -pubout -in /root/jwt.key")
        return files_of

    def start_client(self):
        run(ROOT / "tests/history/run", "--client", self.d.root / "root/client")
        (self.d.root / "root/start").write_text(self.client_settings + "exec ./client\n")
        self.d.must("systemd-run --quiet --unit client --working-directory /root sh /root/start")
        self.await_a_write()

    def acknowledged(self):
        file = self.d.root / "root/acknowledged"
        return [line.split() for line in file.read_text().split("\n")[:-1]] if file.exists() else []

    def await_a_write(self):
        before = len(self.acknowledged())
        until("a write", lambda: len(self.acknowledged()) > before)

    def assert_client_lost_nothing(self):
        self.await_a_write()
        self.d.must("touch /root/stop")
        until("the end of the writer", (self.d.root / "root/stopped").exists)
        stored = set(self.etcdctl("get --prefix w/ --keys-only").split())
        self.assertLessEqual({key for key, _ in self.acknowledged()}, stored)

        def watched():
            return (self.d.root / "root/watched").read_text().split()
        until("the last event", lambda: set(watched()) == stored)
        self.assertEqual(len(watched()), len(stored))
        self.assertEqual(self.etcdctl("get lease-holder --print-value-only"), "alive\n")

    def longest_pause(self, during):
        first = len(self.acknowledged()) - 1
        during()
        self.await_a_write()
        times = [float(at) for _, at in self.acknowledged()[first:]]
        return max(later - earlier for earlier, later in zip(times, times[1:]))

    def member_list(self):
        return self.etcdctl("member list")

    def adopt(self, servers=None):
        """With the commands that the first machine prints."""
        first, *others = servers or self.servers
        (plan,) = commands_in("docs/servers/adopt.md", "**1. ")
        printed = first.must(printed_command(first.must(f"{plan} {self.access}")))
        for other in others:
            other.must(printed_command(printed))
        return printed

    def undo(self, servers=None):
        for server in servers or self.servers:
            server.must(*commands_in("docs/servers/adopt.md", "## The way back"))
            server.must(f"test ! -e {DROP_IN}; test ! -e /etc/quorate; ! pgrep --exact quorate")

    def await_steady(self):
        self.await_voters([f"pg_{server.name}" for server in self.servers])

    def destroy_data(self, server):
        before = self.member_ids()
        # From a separate log that is whole, etcd would make its database anew.
        server.must(f"rm -rf {DATA}/member /srv/fast/wal/*.wal; kill -KILL {server.must('pgrep --exact etcd')}")
        until("a new member", lambda: self.member_ids() - before)
        self.await_steady()

    def assert_refused(self, server, command, text):
        # An agent that runs writes to its directory all the time.
        files = f"find /etc $(test -e {DROP_IN} || echo /var/lib/quorate) -type f -printf '%p %T@\\n' 2>&1 | sort;" \
                "pgrep --exact etcd || true # none may run"
        before = server.must(files)
        done = server.attempt(command)
        self.assertEqual((done.returncode, done.stderr.count("\n")), (5, 1), done.stdout + done.stderr)
        self.assertIn(text, done.stderr)
        self.assertEqual(server.must(files), before)


def join_token_of(server):
    return re.search(r"--token \S+", server.must("quorate token create")).group(0)


def printed_command(text):
    return re.search(r"^  (sudo quorate adopt apply .*)", text, re.MULTILINE).group(1)
