#!/usr/bin/env python3
"""The commands of docs/any-etcd.md, on an etcd that Quorate does not run.

usage: any_etcd_test.py ROOT QUORATE [CASE...]
"""

import contextlib
import json
import lzma
import os
import pathlib
import pty
import random
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import termios
import unittest
import zipfile

ROOT, QUORATE = (pathlib.Path(word).resolve() for word in sys.argv[1:3])
UNIT = ROOT / "deploy/release/quorate-backup.service"
PATIENCE_S = 120
FINDINGS, REFUSED, DAMAGED, BAD_INPUT = 9, 5, 7, 2


def attempt(*command, **options):
    return subprocess.run(command, capture_output=True, text=True, check=False, **options)


def run(*command, **options):
    done = attempt(*command, **options)
    if done.returncode != 0:
        raise AssertionError(f"{command}: {done.stdout}{done.stderr}")
    return done.stdout


def as_json(*words):
    return json.loads(run(QUORATE, *words, "--output", "json"))


def until(what, condition):
    deadline = time.monotonic() + PATIENCE_S
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError(f"waited in vain for {what}")
        time.sleep(0.1)  # the poll period


def free_port_base():
    """Below the range of outgoing connections."""
    used = {int(port, 16) for port in re.findall(r":([0-9A-F]{4}) ", pathlib.Path("/proc/net/tcp").read_text())}
    return random.choice([base for base in range(9000, 10000, 10) if used.isdisjoint(range(base, base + 10))])


def contents_of(folder):
    return {path.relative_to(folder): path.read_bytes() for path in folder.rglob("*") if path.is_file()}


class Member:
    def __init__(self, case, name):
        self.case = case
        self.data = case.here / name
        self.address, self.peer = case.reserve_address(), f"http://{case.reserve_address()}"
        self.process = None

    def start(self, members, *more):
        self.process = self.case.start(
            "etcd", f"--name={self.data.name}", f"--data-dir={self.data}", "--election-timeout=500",
            f"--listen-client-urls=http://{self.address}", f"--advertise-client-urls=http://{self.address}",
            f"--listen-peer-urls={self.peer}", f"--initial-advertise-peer-urls={self.peer}",
            "--initial-cluster=" + ",".join(f"{one.data.name}={one.peer}" for one in members), *more)

    def etcdctl(self, *words):
        """Repeats the call until the member has a leader."""
        until(words, lambda: attempt("etcdctl", "--endpoints", self.address, *words).returncode == 0)

    def stop(self):
        self.process.terminate()
        self.process.wait()


class WithEtcd(unittest.TestCase):
    def setUp(self):
        self.here = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.store = self.folder("store")

    def folder(self, name):
        (self.here / name).mkdir()
        return self.here / name

    def reserve_address(self):
        """etcd can listen on a port that is only bound, and no other process gets it."""
        held = self.enterContext(socket.socket())
        held.bind(("127.0.0.1", 0))
        held.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        return f"127.0.0.1:{held.getsockname()[1]}"

    def start(self, *command, **options):
        log = self.enterContext((self.here / "log").open("a"))
        process = self.enterContext(subprocess.Popen(command, stdout=log, stderr=log, **options))
        self.addCleanup(process.kill)
        return process

    def cluster(self, *names):
        members = [Member(self, name) for name in names]
        for member in members:
            member.start(members)
        for member in members:
            member.etcdctl("put", "first", "value")
        return members

    def await_revision(self, revision):
        def is_stored():
            names = " ".join(path.name for path in self.store.iterdir() if path.suffix != ".part")
            reached = re.findall(r"-r(\d+)-\w+\.json", names) + re.findall(r"\.\d+-(\d+)\.", names)
            return max(map(int, reached), default=0) >= revision

        until(f"revision {revision} in the store", is_stored)

    def assert_exits(self, code, text, *words):
        done = attempt(QUORATE, *words)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.assertIn(text, done.stdout + done.stderr)


class Endpoints(WithEtcd):
    def test_each_command_takes_a_list_whose_first_member_is_down(self):
        (member,) = self.cluster("a")
        down = self.reserve_address()
        for listed in (f"{down}, {member.address}", f"http://{down},http://{member.address}/"):
            self.assertEqual(as_json("usage", "--endpoint", listed)["total"]["keys"], 1)
            self.assertEqual(as_json("backup", "create", self.store, "--endpoint", listed)["keys"], 1)
            self.assertIn(attempt(QUORATE, "check", "--endpoint", listed).returncode, (0, FINDINGS))
            self.assert_exits(0, "accepts writes as before", "migrate", "abort", listed, "--dir", self.here / "none")

    def test_a_list_may_be_longer_than_the_name_of_a_file(self):
        (member,) = self.cluster("a")
        self.assertEqual(as_json("usage", "--endpoint", ",".join([member.address] * 30))["total"]["keys"], 1)

    def test_a_list_of_two_clusters_is_refused(self):
        listed = ",".join(self.cluster(name)[0].address for name in "ab")
        self.assert_exits(REFUSED, "another cluster", "backup", "create", self.store, "--endpoint", listed)

    def test_a_wrong_entry_is_named_and_a_password_is_not(self):
        self.assert_exits(REFUSED, "http://db: not an etcd URL", "check", "--endpoint", "127.0.0.1:1,db")
        self.assertNotIn("secret", attempt(QUORATE, "check", "--endpoint", "127.0.0.1:1,root:secret,1@db:1").stderr)

    def test_the_backup_goes_on_with_a_member_that_was_not_named(self):
        first, second, _ = self.cluster("a", "b", "c")
        self.start(QUORATE, "backup", "follow", self.store, "--endpoint", f"http://{first.address}",
                   "--workplace", self.here)
        self.await_revision(4)
        first.stop()
        second.etcdctl("put", "second", "value")
        self.await_revision(5)
        self.assertEqual(len(as_json("backup", "list", self.store)), 1)


class OrdinaryInput(WithEtcd):
    def test_a_password_may_come_from_windows_through_a_pipe(self):
        (member,) = self.cluster("a")
        for words in (("user", "add", "root:secret"), ("user", "grant-role", "root", "root"), ("auth", "enable")):
            member.etcdctl(*words)
        done = attempt(QUORATE, "check", "--endpoint", member.address, "--user", "root",
                       "--password-file", "/dev/stdin",
                       input="\ufeffsecret\r\n", encoding="utf-8")
        self.assertIn(done.returncode, (0, FINDINGS), done.stderr)

    def test_certificates_on_p384_work_with_tls_1_2(self):
        keys, address = self.folder("keys"), self.reserve_address()
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-384", "-nodes",
            "-subj", "/CN=etcd",
            "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", keys / "client.key", "-out", keys / "client.crt")
        crt, key = shutil.copy(keys / "client.crt", keys / "ca.crt"), keys / "client.key"
        # An etcd without this flag speaks only TLS 1.2.
        only_1_2 = [flag for flag in ["--tls-max-version=TLS1.2"] if attempt("etcd", flag, "--version").returncode == 0]
        member = Member(self, "a")
        member.start([member], f"--listen-client-urls=https://{address}", f"--advertise-client-urls=https://{address}",
                     f"--cert-file={crt}", f"--key-file={key}", f"--trusted-ca-file={crt}", *only_1_2)
        until("etcd", lambda: attempt("etcdctl", "--endpoints", f"https://{address}", "--cacert", crt, "--cert", crt,
                                      "--key", key, "put", "a", "b").returncode == 0)
        self.assertEqual(as_json("usage", "--endpoint", f"https://{address}", "--cert-dir", keys)["total"]["keys"], 1)

    def test_a_name_in_the_hosts_file_needs_no_name_server(self):
        isolated = ("unshare", "--map-root-user", "--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc")
        if attempt(*isolated, "true").returncode != 0:
            self.skipTest("needs namespaces")
        (self.here / "hosts").write_text("127.0.0.1 localhost db1\n")
        (self.here / "resolv.conf").write_text("nameserver 127.0.0.1\n")
        # etcd inherits a socket on the port of DNS, and never reads it.
        beside_silent_dns = ("import os, socket; s = socket.socket(type=socket.SOCK_DGRAM); s.bind(('127.0.0.1', 53)); "
                             "s.set_inheritable(True); os.execvp('etcd', ['etcd'])")
        printed = run(*isolated, "sh", "-ec", """
            ip link set lo up; mount --bind hosts /etc/hosts; mount --bind resolv.conf /etc/resolv.conf
            "$1" -c "$2" >log 2>&1 &
            until etcdctl put a b >/dev/null; do kill -0 $!; done
            "$0" usage --endpoint db1:2379 --output json""", QUORATE, sys.executable, beside_silent_dns, cwd=self.here)
        self.assertEqual(json.loads(printed)["total"]["keys"], 1)

    def test_a_file_that_begins_like_no_backup_is_not_read_to_its_end(self):
        with (self.here / "zeros").open("wb") as zeros:
            zeros.truncate(1 << 40)
        done = attempt(QUORATE, "check", "--snapshot-file", self.here / "zeros", timeout=PATIENCE_S)
        self.assertIn("contains no etcd snapshot", done.stdout + done.stderr)


class OwnCluster(WithEtcd):
    def setUp(self):
        super().setUp()
        self.dir, port = ("--dir", self.here / "d"), free_port_base()
        self.addCleanup(attempt, QUORATE, "down", *self.dir)
        run(QUORATE, "up", "--detach", "--replicas", "1", "--no-tls", "--port-base", str(port), *self.dir)
        run(QUORATE, "wait", *self.dir)
        self.etcdctl = ("etcdctl", "--endpoints", f"127.0.0.1:{port}")

    def test_a_prefix_that_is_not_utf8_is_restored_by_the_printed_command(self):
        run(*self.etcdctl, "put", b"/caf\xe9/a", "kept")
        run(*self.etcdctl, "snapshot", "save", self.here / "db")
        run(*self.etcdctl, "del", b"/caf\xe9/a")
        plan = run(QUORATE, "restore", "plan", self.here / "db", "--prefix", b"/caf\xe9/", *self.dir)
        run("bash", "-c", '"$0" ' + re.search(r"quorate (restore apply .*)", plan).group(1), QUORATE)
        self.assertEqual(run(*self.etcdctl, "get", b"/caf\xe9/a", "--print-value-only"), "kept\n")

    def test_a_plan_names_api_servers_only_for_data_of_kubernetes(self):
        for key, is_named in (("/service/a", False), ("/registry/namespaces/kube-system", True)):
            run(*self.etcdctl, "put", key, "value")
            run(*self.etcdctl, "snapshot", "save", self.here / "db")
            self.assertEqual("API servers" in run(QUORATE, "restore", "plan", self.here / "db", *self.dir), is_named)

    def test_keys_that_get_a_new_revision_are_one_warning(self):
        run(*self.etcdctl, "txn", input="\nput a 1\nput b 1\nput c 1\n\n\n")
        said = attempt(QUORATE, "migrate", "back", "--to", self.here / "state.db", *self.dir).stderr
        self.assertRegex(said, r"\A.*2 keys, such as b, got a new revision.*\n\Z")


class Unit(WithEtcd):
    def test_systemd_accepts_it(self):
        if not shutil.which("systemd-analyze"):
            self.skipTest("needs systemd")
        unit = self.here / UNIT.name
        unit.write_text(UNIT.read_text().replace("/usr/bin/quorate", str(QUORATE)))
        done = attempt("systemd-analyze", "verify", "--man=no", unit)
        self.assertEqual((done.returncode, [line for line in done.stderr.splitlines() if UNIT.name in line]), (0, []))

    def test_its_command_backs_up_and_saves_the_last_change_at_a_stop(self):
        (member,) = self.cluster("a")
        text = UNIT.read_text().replace("\\\n", "")
        variables = dict(word.split("=") for word in re.search(r"^Environment=(.*)", text, re.MULTILINE)[1].split())
        variables |= {"STORE": f"file://{self.store}", "OPTIONS": f"--endpoint {member.address}",
                      "STATE_DIRECTORY": str(self.folder("state"))}
        command = re.search(r"^ExecStart=/usr/bin/quorate(.*)", text, re.MULTILINE)[1]
        backup = self.start("sh", "-c", 'exec "$0"' + command, QUORATE, env=os.environ | variables)
        self.await_revision(2)
        until("the first read", lambda: "backing up" in (self.here / "log").read_text())
        member.etcdctl("put", "last", "value")
        backup.terminate()
        self.assertEqual(backup.wait(), 0)
        self.await_revision(3)


class Salvage(WithEtcd):
    def setUp(self):
        """The member has 30 keys, and a raft snapshot after the database in early.db."""
        super().setUp()
        member = Member(self, "a")
        self.data, self.db = member.data, member.data / "member/snap/db"
        for keys in (range(5), range(5, 30)):
            with contextlib.suppress(FileNotFoundError):
                shutil.copy(self.db, self.here / "early.db")
            member.start([member], "--snapshot-count=10")
            for key in keys:
                member.etcdctl("put", f"key-{key}", f"value-{key}-")
            member.stop()

    def test_the_log_completes_an_old_a_damaged_or_a_missing_database(self):
        for damage in (lambda: shutil.copy(self.here / "early.db", self.db), lambda: self.db.write_bytes(b"x" * 32768),
                       self.db.unlink):
            damage()
            before = contents_of(self.data)
            self.assertEqual(as_json("backup", "create", self.store, "--data", self.data)["keys"], 30)
            self.assertTrue(contents_of(self.data) == before)
        self.assertEqual(as_json("backup", "verify", self.store)["keys"], 30)
        self.assert_exits(FINDINGS, f"quorate backup create STORE --data {self.data}", "check", "--data", self.data)

    def test_a_cluster_begins_from_an_archive_of_such_a_directory(self):
        shutil.copy(self.here / "early.db", self.db)
        run("tar", "--create", "--gzip", "--file", self.here / "a.tgz", "--directory", self.data, "member")
        place = ("--dir", self.here / "new")
        self.addCleanup(attempt, QUORATE, "down", *place)
        run(QUORATE, "up", *place, "--detach", "--replicas", "1", "--port-base", str(free_port_base()),
            "--etcd", shutil.which("etcd"), "--from", self.here / "a.tgz")
        run(QUORATE, "wait", *place, "--timeout", "2m")
        self.assertEqual(as_json("usage", *place)["total"]["keys"], 30)

    def test_a_damaged_log_is_read_up_to_the_damage_with_consent(self):
        shutil.copy(self.here / "early.db", self.db)
        (segment,) = self.data.glob("member/wal/*.wal")
        segment.write_bytes(segment.read_bytes().replace(b"value-20-", b"value-XX-"))
        create = ("backup", "create", self.store, "--data", self.data)
        self.assert_exits(REFUSED, "--accept-loss log", *create)
        self.assertEqual(as_json(*create, "--accept-loss", "log")["keys"], 20)


class Files(WithEtcd):
    def setUp(self):
        super().setUp()
        (member,) = self.cluster("a")
        self.db = self.here / "snapshot.db"
        member.etcdctl("snapshot", "save", self.db)

    def zip(self, *names):
        with zipfile.ZipFile(self.here / "backup.zip", "w") as archive:
            archive.writestr(zipfile.ZipInfo("/etc/kubernetes/daily.rkestate"), "{}", zipfile.ZIP_DEFLATED)
            for name in names:
                archive.writestr(zipfile.ZipInfo(name), self.db.read_bytes())
        return self.here / "backup.zip"

    def test_the_zip_of_rke1_is_read_and_its_damage_is_a_finding(self):
        file = self.zip("/backup/daily")
        self.assert_exits(0, "findings: 0", "check", "--snapshot-file", file)
        self.assertEqual(as_json("usage", "--snapshot-file", file)["total"]["keys"], 1)
        file.write_bytes(file.read_bytes().replace(b"value", b"VALUE"))
        self.assert_exits(FINDINGS, "is damaged", "check", "--snapshot-file", file)

    def test_a_backup_that_is_not_unpacked_is_no_finding(self):
        (self.here / "backup.xz").write_bytes(lzma.compress(self.db.read_bytes()))
        run("tar", "--create", "--absolute-names", "--file", self.here / "backup.tar", self.db)
        for file, step in ((self.zip("one", "two"), "extract the one"), (self.here / "backup.xz", "unpack it first"),
                           (self.here / "backup.tar", "unpack all of it")):
            with self.subTest(file.name):
                self.assert_exits(REFUSED, step, "check", "--snapshot-file", file)

    def test_the_option_for_an_encrypted_file_exists(self):
        key, other, file = self.here / "key", self.here / "other", self.here / "snapshot.age"
        for path in (key, other):
            run("age-keygen", "--output", path)
        run("age", "--encrypt", "--identity", key, "--output", file, self.db)
        for verb in ("check", "usage"):
            self.assertIn("with --identity", attempt(QUORATE, verb, "--snapshot-file", file).stderr)
            wrong = attempt(QUORATE, verb, "--snapshot-file", file, "--identity", other)
            self.assertIn("give another file", wrong.stderr)
            run(QUORATE, verb, "--snapshot-file", file, "--identity", key)


class Stores(WithEtcd):
    def setUp(self):
        super().setUp()
        (self.member,) = self.cluster("a")

    def create(self, *more):
        return as_json("backup", "create", self.store, "--endpoint", f"http://{self.member.address}", *more)

    def test_verify_leaves_its_result_in_the_store(self):
        made = self.create()
        result = as_json("backup", "verify", self.store)
        self.assertEqual((result["snapshot"], result["sha256"], result["keys"], result.pop("marked")),
                         (made["name"], made["sha256"], 1, True))
        (mark,) = self.store.glob("*.drill")
        self.assertEqual(json.loads(mark.read_text()), result)
        self.assertIn("drill", run(QUORATE, "backup", "list", self.store))

    def test_verify_passes_on_a_store_that_is_read_only(self):
        if attempt("unshare", "--map-root-user", "--mount", "true").returncode != 0:
            self.skipTest("needs a mount namespace")
        self.create()
        printed = run("unshare", "--map-root-user", "--mount", "sh", "-ec",
                      'mount --bind --read-only "$1" "$1"; "$0" backup verify "$1" --output json', QUORATE, self.store)
        self.assertEqual([json.loads(printed)[field] for field in ("passed", "marked")], [True, False])

    def test_verify_prefers_the_release_of_the_snapshot_to_the_default(self):
        made = self.create()
        package = self.folder("package")
        try:
            os.link(QUORATE, package / "quorate")
        except OSError:
            shutil.copy(QUORATE, package)
        for name in ("etcd", "etcdutl"):
            (package / name).write_text('#!/bin/sh\n[ "$1" = --version ] && echo "etcd Version: 3.7.1"\n')
            (package / name).chmod(0o755)
        printed = run(package / "quorate", "backup", "verify", self.store)
        self.assertIn(f"etcd {made['etcd_version']} restored it", printed)

    def test_verify_shows_on_a_terminal_which_step_takes_long(self):
        self.create()
        slow = self.folder("slow")
        (slow / "etcd").symlink_to(shutil.which("etcd"))
        (slow / "etcdutl").write_text('#!/bin/sh\nexec tail --follow --pid="$PPID" /dev/null\n')
        (slow / "etcdutl").chmod(0o755)
        ours, theirs = (self.enterContext(open(end, "r+b", buffering=0)) for end in pty.openpty())
        termios.tcsetwinsize(theirs, (24, 100))
        os.set_blocking(ours.fileno(), False)
        verify = self.enterContext(subprocess.Popen([QUORATE, "backup", "verify", self.store, "--etcd", slow / "etcd"],
                                                    stderr=theirs, env=os.environ | {"TERM": "xterm"}))
        self.addCleanup(verify.terminate)
        until("the bar", lambda: b"restoring the snapshot [#" in (ours.read(4096) or b""))

    def test_an_encrypted_backup_is_copied_without_its_key(self):
        key, copy = self.here / "key", self.folder("copy")
        run("age-keygen", "--output", key)
        older, newer = (self.create("--encrypt-to", run("age-keygen", "-y", key).strip())["name"] for _ in range(2))
        self.assert_exits(0, f"{older}: copied 2 objects", "backup", "copy", self.store, copy, older)
        copied = as_json("backup", "copy", self.store, copy)["snapshots"]
        self.assertEqual([(one["name"], one["objects"]) for one in copied], [(older, 0), (newer, 2)])
        self.assertEqual(contents_of(copy), contents_of(self.store))
        self.assertEqual(as_json("backup", "verify", copy, "--identity", key)["keys"], 1)

    def test_copy_names_bad_input_and_damage_also_in_the_plugin(self):
        name, copy = self.create()["name"], self.folder("copy")
        self.assert_exits(BAD_INPUT, "no such snapshot", "backup", "copy", self.store, copy, "other")
        self.assert_exits(BAD_INPUT, "does not exist", "backup", "copy", self.store, self.here / "none")
        (self.here / "kubectl-quorate").symlink_to(QUORATE)
        run(self.here / "kubectl-quorate", "backup", "copy", f"file://{self.store}", f"file://{copy}")
        self.assertEqual(contents_of(copy), contents_of(self.store))
        (self.store / f"{name}.db.zst").write_text("cut")
        self.assert_exits(DAMAGED, f"not copied: {name}.db.zst", "backup", "copy", self.store, self.folder("third"))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
