#!/usr/bin/env python3
"""Commands of root in a directory whose user is an attacker (docs/security.md#commands-under-sudo).

The cases run in namespaces of their own, with a copy-on-write /etc. systemd cannot run there, so a script stands in
for systemctl; tests/deploy/systemd_test.py has the real one.

usage: sudo_test.py ROOT QUORATE [CASE ...]
"""

import ctypes
import json
import os
import pathlib
import pty
import pwd
import re
import shutil
import struct
import subprocess
import sys
import unittest
import unittest.mock

ROOT, BUILT = (pathlib.Path(word).resolve() for word in sys.argv[1:3])
SOURCE = "".join(file.read_text() for file in (ROOT / "tools/quorate").rglob("*.cpp"))
QUORATE = "/srv/bin/quorate"
DIR = pathlib.Path("/srv/data")
UP = pathlib.Path("/srv/up")  # a directory of `quorate up`
CONFIG = pathlib.Path("/etc/quorate")
HOME = pathlib.Path("/srv/home")  # of the caller of sudo; the service cannot enter it
NOTES = pathlib.Path("/srv/notes")  # what planted programs have seen
STARTS = pathlib.Path("/srv/starts")  # without it, systemctl starts nothing
CALLER = 4711
VARIABLES = {"PATH": "/srv/bin:/usr/sbin:/usr/bin", "SUDO_UID": str(CALLER), "SUDO_GID": str(CALLER)}

SYSTEMCTL = f"""#!/bin/sh
[ "$(id -u)" = 0 ] || exit 1
case $* in
show*) echo LoadState=loaded ;;
*" start quorate") [ ! -e {STARTS} ] ||
    setpriv --reuid quorate --regid quorate --init-groups {QUORATE} server --dir {DIR} \\
    --config-dir $(grep -Po '(?<=--config-dir )\\S+' /etc/systemd/system/quorate.service) >/srv/log 2>&1 & ;;
esac
"""
PLANTED = f"""#!/bin/sh
terminal=$( (: </dev/tty) 2>/dev/null && echo terminal)
traces=$( (: </proc/$PPID/environ) 2>/dev/null && echo traces)
echo $(grep -E '^(Uid|Gid|Groups|CapPrm)' /proc/$$/status | cut -f2-) $terminal $traces >>{NOTES}
exec {shutil.which("etcd")} --version
"""

# What a verb needs beside its required arguments, to get as far as the directory and to end by itself.
SOON = ["--timeout", "1ms"]
UNIT = ["--unit", "etcd"]
MORE_WORDS = {"adopt plan": UNIT, "adopt apply": UNIT, "adopt add": [*UNIT, "--cluster-init"],
              "adopt undo": [*UNIT, *SOON], "server": ["--hosts-file", "/none/hosts"], "server install": SOON,
              "server remove": ["b"], "set": ["quota=4GiB"], "wait": SOON}
VALUES = {"PATH": f"{DIR}/replica-0/journal", "FILE": f"{DIR}/cluster/setup.json", "STORE": "file:///srv/store",
          "RULES": "last=1", "SHELL": "bash", "SOURCE": "sqlite:/srv/none.db"}


def attempt(*words):
    return subprocess.run([str(word) for word in words], env=VARIABLES, cwd=HOME, stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=300)


def run(*words):
    done = attempt(*words)
    if done.returncode != 0:
        raise AssertionError(f"{words}: {done.stdout}{done.stderr}")
    return done.stdout


def write_program(path, text):
    pathlib.Path(path).write_text(text)
    os.chmod(path, 0o755)


def all_commands():
    """Each verb with its required arguments. The help does not list the internal ones, so the source names those."""
    paths = re.findall(r"^### (.*)", run(QUORATE, "help", "--format", "markdown"), re.M)
    paths += re.findall(r'"([a-z -]+)"', re.search(r"\.internal_paths = \{(.*?)\}", SOURCE, re.S).group(1))
    paths += re.findall(r'program\.add_verb\(\s*"([a-z-]+)"', SOURCE)
    paths, commands = list(set(paths)), {}
    while paths:
        path = paths.pop()
        usage = re.search(rf"^Usage: quorate {path}\b(.*(?:\n +\S.*)*)(?s:.*?Commands:\n(.*?)\n\n)?",
                          attempt(QUORATE, "help", *path.split()).stdout, re.M)
        if not usage:
            continue  # a verb of the plugin
        required = re.sub(r"\[.*?\]", "", usage.group(1)).split()
        if required == ["COMMAND"] and usage.group(2):
            paths += {f"{path} {verb}" for verb in re.findall(r"^  (\S+)", usage.group(2), re.M)} - {*paths, *commands}
        else:
            values = [one if one[0] == "-" else VALUES.get(one, "1") for one in required]
            commands[path] = MORE_WORDS.get(path, []) + values
    return [path.split() + words for path, words in sorted(commands.items())]


class Watch:
    """Reports which files in some directories were opened or changed (inotify(7))."""

    def __init__(self, folders):
        libc = ctypes.CDLL(None)
        self.events = open(libc.inotify_init1(os.O_NONBLOCK | os.O_CLOEXEC), "rb", buffering=0)
        self.folders = {libc.inotify_add_watch(self.events.fileno(), bytes(one), 0xfff): one for one in folders}

    def touched(self):
        paths = set()
        while events := self.events.read(1 << 16):
            while events:
                watch, _, _, size = struct.unpack_from("iIII", events)
                paths.add(self.folders[watch] / events[16:16 + size].rstrip(b"\0").decode())
                events = events[16 + size:]
        return paths


def start_service(*options):
    STARTS.touch()
    run(QUORATE, "server", "install", *options)
    STARTS.unlink()


def put_in_place(copy):
    run("sh", "-ec", f"rm -rf {DIR} {CONFIG}; cp -a /srv/data.{copy} {DIR}; cp -a /srv/config.{copy} {CONFIG}")


def files_in(folder):
    return [file for file in pathlib.Path(folder).rglob("*") if file.is_file() and not file.is_symlink()]


def setUpModule():
    start_service("--cluster-init", "--dir", DIR, "--bind", "10.77.0.1", "--name", "a")
    run(QUORATE, "down")
    run("sh", "-ec", f"cp -a {DIR} /srv/data.real; cp -a {CONFIG} /srv/config.real; install -d -o quorate /srv/store")


class RunningServer(unittest.TestCase):
    """Files that a person names keep working."""

    @classmethod
    def setUpClass(cls):
        put_in_place("real")
        start_service()
        cls.addClassCleanup(run, QUORATE, "down")

    def etcdctl(self, words):
        return run("setpriv", "--reuid", "quorate", "sh", "-c", f". {DIR}/client.env; etcdctl {words}")

    def restore(self, *words):
        plan = run(QUORATE, "restore", "plan", *words, "--key", "/k")
        return re.search(r"quorate (restore apply .*)", plan).group(1).split()

    def test_the_link_to_the_directory_is_roots(self):
        self.assertEqual([path.lstat().st_uid for path in (CONFIG, CONFIG / "data")], [0, 0])

    def test_an_output_belongs_to_the_caller_of_sudo(self):
        run(QUORATE, "report")
        run(QUORATE, "journal", "export", DIR / "replica-0/journal", "journal")
        self.assertEqual([(HOME / name).stat().st_uid for name in ("incident.html", "journal")], [CALLER, CALLER])
        run(QUORATE, "journal", "verify", "journal")

    def test_no_file_is_read_or_written_through_a_link_of_the_service(self):
        (HOME / "secret").write_text("a-secret-of-root-that-is-long")
        os.symlink(HOME, "/srv/store/home")
        self.addCleanup(os.unlink, "/srv/store/home")
        for words in (("report", "--to"), ("token", "rotate", "--token-file")):
            self.assertIn("Permission denied", attempt(QUORATE, *words, "/srv/store/home/secret").stderr)

    def test_a_token_comes_from_a_file_of_root(self):
        (HOME / "token").write_text("a-token-that-only-root-can-read")
        run(QUORATE, "token", "rotate", "--token-file", "token")

    def test_a_key_and_a_snapshot_of_root_serve_for_a_restore(self):
        run("age-keygen", "-o", "key")
        self.etcdctl("put /k kept")
        run(QUORATE, "backup", "create", "file:///srv/store", "--encrypt-to", run("age-keygen", "-y", "key").strip())
        run(QUORATE, "backup", "get", "file:///srv/store", "--identity", "key", "--to", "etcd.db")
        for source in (("file:///srv/store", "--identity", "key"), ("etcd.db",)):
            self.etcdctl("del /k")
            apply = self.restore(*source)
            self.assertIn("is closed", attempt(QUORATE, "restore", "apply", *apply[-4:]).stderr)
            run(QUORATE, *apply)
            self.assertEqual(self.etcdctl("get /k --print-value-only"), "kept\n")

    def test_a_store_beside_an_endpoint_is_written_as_its_owner(self):
        run("install", "-d", "-o", "quorate", "/srv/other-store")
        certificates = shutil.copytree(DIR / "pki", "/srv/certificates", copy_function=shutil.copyfile)
        run("chmod", "-R", "a+rX", certificates)
        endpoint = re.search(r"https://[^,'\s]+", (DIR / "client.env").read_text()).group(0)
        run(QUORATE, "backup", "create", "file:///srv/other-store", "--endpoint", endpoint, "--cert-dir", certificates)
        self.assertEqual({file.owner() for file in pathlib.Path("/srv/other-store").rglob("*")}, {"quorate"})

    def test_status_offers_no_command_that_the_service_has_written(self):
        state = DIR / "cluster/migration.json"
        state.write_text(json.dumps({"source": "sqlite:/a", "phase": "following", "token": "1; b", "then": "planted"}))
        state.chmod(0o644)
        self.addCleanup(state.unlink)
        self.assertRegex(attempt(QUORATE, "status").stdout, "--approve '1; b' .*--then YOUR-COMMAND")

    def test_a_database_is_not_restored_without_the_files_beside_it(self):
        shutil.copy(next(DIR.glob("replica-0/**/snap/db")), HOME / "db")
        self.assertIn("files beside it", attempt(QUORATE, "restore", "plan", "db").stderr)

    def test_the_step_for_a_directory_with_a_group_works_as_printed(self):
        add = (QUORATE, "client", "add", "shop", "--to", "/srv/shop", "--group", "daemon")
        run("sh", "-c", re.search(r"sudo (install .*)", attempt(*add).stderr).group(1))
        run(*add)
        run(QUORATE, "certificates", "rotate")
        run("setpriv", "--reuid", "daemon", "--regid", "daemon", "--clear-groups", "cat", "/srv/shop/tls.key")

    def test_an_archive_for_another_machine_belongs_to_the_caller_and_unpacks_as_printed(self):
        printed = run(QUORATE, "client", "add", "till", "--to", "till.tar", "--group", "daemon")
        self.assertEqual((HOME / "till.tar").stat().st_uid, CALLER)
        run("sh", "-c", re.search(r"sudo (tar .*)", printed).group(1))
        key = re.search(r"ETCDCTL_KEY=(.*)", printed).group(1)
        run("setpriv", "--reuid", "daemon", "--regid", "daemon", "--clear-groups", "cat", key)


class EveryVerb(unittest.TestCase):
    """Each command finds the same files, whatever the one before has done."""

    @classmethod
    def setUpClass(cls):
        cls.user = pwd.getpwnam("quorate")
        cls.commands = all_commands()

    def setUp(self):
        self.assertGreater(len(self.commands), 64)
        NOTES.write_text("")
        NOTES.chmod(0o666)
        run("sh", "-ec", "rm -rf /srv/*.case; cp -a /srv/data.real /srv/data.case;"
            "cp -a /srv/config.real /srv/config.case; find /srv/data.case -name '*.wal' -delete -o -name '*.tmp' -delete")
        self.files = files_in("/srv/data.case") + files_in("/srv/config.case")

    def each_command(self):
        for words in self.commands:
            put_in_place("case")
            run("sh", "-ec", f"rm -rf {UP}; [ ! -e {UP}.case ] || cp -a {UP}.case {UP}")
            # An agent never ends by itself.
            attempt(*(("timeout", "--signal=KILL", "1") if words[0] == "run" else ()), QUORATE, *words)
            yield words

    def plant(self, file, text):
        path = pathlib.Path("/srv/data.case/cluster") / file
        path.write_text(json.dumps(text))
        os.chown(path, self.user.pw_uid, self.user.pw_gid)

    def assert_no_link_is_followed(self, files):
        closed = pathlib.Path("/srv/closed.case")
        closed.mkdir(mode=0o700)
        for number, file in enumerate(files):
            file.rename(closed / f"{number}-{file.name}")
            file.symlink_to(closed / f"{number}-{file.name}")
            os.lchown(file, self.user.pw_uid, self.user.pw_gid)
        watch = Watch([closed])
        self.addCleanup(watch.events.close)
        self.assertEqual({" ".join(words): paths for words in self.each_command() if (paths := watch.touched())}, {})

    def test_no_link_in_the_place_of_a_file_is_followed_as_root(self):
        self.assert_no_link_is_followed(self.files)

    def test_nor_is_one_in_a_directory_of_up(self):
        self.enterContext(unittest.mock.patch.dict(VARIABLES, QUORATE_DIR=str(UP)))
        self.addCleanup(shutil.rmtree, UP)
        run("install", "--directory", "--owner", "quorate", UP)
        run(QUORATE, "up", "--detach", "--replicas", "1", "--dir", UP)
        run(QUORATE, "wait")
        run(QUORATE, "down")
        run("sh", "-ec", f"cp -a {UP} {UP}.case; find {UP}.case -name '*.wal' -delete -o -name '*.tmp' -delete")
        self.assert_no_link_is_followed(self.files + files_in(f"{UP}.case"))

    def assert_planted_program_has_only_its_user(self, by_command):
        own = " ".join([str(self.user.pw_uid)] * 4 + [str(self.user.pw_gid)] * 5 + ["0" * 16])
        self.assertEqual({command: notes for command, notes in by_command.items() if notes - {own}}, {})

    def take_notes(self):
        notes = set(NOTES.read_text().splitlines())
        NOTES.write_text("")
        return notes

    def plant_etcd(self):
        for file in self.files:
            if file.suffix in (".json", ".env", ".yaml"):
                file.write_text(file.read_text().replace(shutil.which("etcd"), "/srv/planted"))

    def test_a_program_that_the_files_name_runs_as_their_user(self):
        self.plant_etcd()
        by_command = {" ".join(words): self.take_notes() for words in self.each_command()}
        self.assertTrue(by_command["token create"])
        self.assert_planted_program_has_only_its_user(by_command)

    def test_so_does_the_command_of_an_adopted_member(self):
        access = dict.fromkeys(("cacert", "cert", "key", "user", "password_file"), "")
        self.plant("members.json", [])
        self.plant("owner.json", {"unit": "etcd.service", "command": ["/srv/planted"], "environment": [],
                                  "directory": "/srv/store", "access": access})
        put_in_place("case")
        attempt(QUORATE, "adopt", "undo", "--unit", "etcd", "--force", "--timeout", "1ms")
        self.assertTrue(notes := self.take_notes())
        self.assert_planted_program_has_only_its_user({"adopt undo": notes})

    def test_so_does_the_etcd_that_is_remembered_for_a_new_disk(self):
        self.plant_etcd()
        put_in_place("case")
        shutil.rmtree(DIR)
        DIR.mkdir()
        attempt(QUORATE, "server", "install", "--server", "https://10.77.0.1:2382", "--timeout", "1ms")
        self.assertTrue(notes := self.take_notes())
        self.assert_planted_program_has_only_its_user({"server install": notes})

    def test_that_program_cannot_reach_the_terminal(self):
        self.plant_etcd()
        put_in_place("case")
        shell, terminal = pty.fork()
        if shell == 0:
            os.execve("/bin/sh", ["sh", "-c", f"{QUORATE} token create >/dev/null; true"], VARIABLES)
        os.waitpid(shell, 0)
        os.close(terminal)
        self.assertTrue(notes := self.take_notes())
        self.assert_planted_program_has_only_its_user({"token create": notes})

    def test_uninstall_leaves_nothing_in_etc(self):
        put_in_place("case")
        run(QUORATE, "server", "uninstall", "--alone")
        self.assertFalse(CONFIG.exists())


class DirectoryOfUp(unittest.TestCase):
    def test_root_starts_it_as_its_owner(self):
        there = ("--dir", UP)
        self.addCleanup(shutil.rmtree, UP)
        run("install", "--directory", "--owner", "4712", UP)
        run(QUORATE, "up", "--detach", "--replicas", "0", *there)
        run(QUORATE, "down", *there)
        self.assertEqual(run("find", UP, "-not", "-uid", "4712"), "")


def main():
    namespaces = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if os.geteuid() != 0 or subprocess.run([*namespaces, "true"]).returncode != 0 or not shutil.which("ip"):
        print("needs root, namespaces and ip(8)")
        sys.exit(77)
    if "IN_NAMESPACES" not in os.environ:
        # The shell reaps the orphans.
        os.execvpe("unshare", [*namespaces, "sh", "-c", '"$@"; exit', "sh", sys.executable, *sys.argv],
                   {**os.environ, "IN_NAMESPACES": "1"})
    os.umask(0o022)
    with open(BUILT, "rb") as built:
        subprocess.run(["sh", "-ec", f"""
            mount -t tmpfs -o mode=755 run /run; mkdir -p /run/systemd/system /run/upper /run/work
            mount -t overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work etc /etc
            rm -rf {CONFIG} /etc/systemd/system; mkdir -p /etc/systemd/system
            mount -t tmpfs log /var/log; mount -t tmpfs -o mode=755 srv /srv; mkdir /srv/bin; mkdir -m 700 {HOME}
            cat >{QUORATE}; chmod 755 {QUORATE}
            ip link set lo up; ip address add 10.77.0.1/32 dev lo"""], stdin=built, check=True)
    pathlib.Path("/run/quorate").touch()  # the verbs of a pod end at once without this directory
    write_program("/srv/bin/systemctl", SYSTEMCTL)
    write_program("/srv/planted", PLANTED)
    unittest.main(argv=[sys.argv[0], "--verbose", *sys.argv[3:]])


if __name__ == "__main__":
    main()
