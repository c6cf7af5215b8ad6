#!/usr/bin/env python3
"""What earlier programs have stored opens, and what later ones may store is refused.

usage: formats_test.py ROOT QUORATE KILL_AT_CHANGE [CASE ...]

The samples in tests/golden/directories are never changed; make_samples.py says what they hold. A
machine here is a set of namespaces with disks in memory. A script stands in for systemctl.
"""

import json
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import sys
import time
import unittest

ROOT, BUILT, KILL_AT_CHANGE = (pathlib.Path(word).resolve() for word in sys.argv[1:4])
SAMPLES = ROOT / "tests/golden/directories"
NAMES = "abc"
DIR = "/var/lib/quorate"
UP = "/srv/up"
PATIENCE_S = 180
KILLS = 10
USAGE, FULL_DISK, NEEDS_CONSENT = 2, 1, 5  # exit codes
SEED = int(os.environ.get("QUORATE_SEED") or (random.randrange(1 << 32) if os.environ.get("QUORATE_LONG") else 1))

# The shell at its end is the first process, and reaps the orphans.
BOOT = f"""
exec 4<{KILL_AT_CHANGE}
hostname $0; mount -t tmpfs -o mode=755 run /run; mkdir -p /run/systemd/system /run/quorate
for folder in etc usr; do
    mkdir /run/$folder /run/$folder.work
    mount -t overlay -o lowerdir=/$folder,upperdir=/run/$folder,workdir=/run/$folder.work $folder /$folder
done
for folder in /srv /var/lib /var/log; do mount -t tmpfs -o mode=755 disk $folder; done
id quorate >/dev/null 2>&1 || useradd --system --user-group quorate
id etcd >/dev/null 2>&1 || useradd --system --user-group etcd
rm -rf /etc/systemd/system /usr/lib/quorate /usr/bin/quorate; mkdir /etc/systemd/system /usr/lib/quorate
touch /usr/lib/quorate/quorate; mount --bind {BUILT} /usr/lib/quorate/quorate
ln -s ../lib/quorate/quorate /usr/bin/quorate; cat <&4 >/usr/lib/quorate/kill.so
printf '#!/bin/sh\\n[ "$1" != show ] || cat /run/main.pid\\n' >/usr/local/bin/systemctl
chmod 755 /usr/local/bin/systemctl; echo 0 >/run/main.pid
cp /etc/hosts /run/quorate; chown -R quorate: /run/quorate; mount --bind /run/quorate/hosts /etc/hosts
echo booted; while :; do sleep 1000 & wait; done
"""


def until(what, condition):
    deadline = time.monotonic() + PATIENCE_S
    while not (found := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"waited in vain for {what() if callable(what) else what}")
        time.sleep(0.1)  # the poll period
    return found


class Machine:
    def __init__(self, name):
        self.name = name
        self.holder = subprocess.Popen(
            ["nsenter", f"--net=/run/netns/{name}", "unshare", "--mount", "--uts", "--pid", "--fork", "--kill-child",
             "--mount-proc", "sh", "-ec", BOOT, name], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            text=True)
        if (line := self.holder.stdout.readline()) != "booted\n":
            raise AssertionError(f"{name} did not boot: {line}")
        self.pid = int(subprocess.check_output(["pgrep", "--parent", str(self.holder.pid)]))

    def discard(self):
        if self.holder.returncode is None:
            os.kill(self.pid, signal.SIGKILL)
            self.holder.communicate()

    def attempt(self, line, stdin=subprocess.DEVNULL):
        return subprocess.run(["nsenter", "--all", "--target", str(self.pid), "sh", "-ec", line], stdin=stdin,
                              env={"PATH": "/usr/local/bin:/usr/sbin:/usr/bin"}, capture_output=True, text=True,
                              timeout=PATIENCE_S, check=False)

    def must(self, line, stdin=subprocess.DEVNULL):
        done = self.attempt(line, stdin)
        if done.returncode != 0:
            raise AssertionError(f"{self.name}$ {line}\n{done.stdout}{done.stderr}{self.log()}")
        return done.stdout

    def unpack(self, commit, sample):
        with open(SAMPLES / commit / f"{sample}.tar.xz", "rb") as file:
            self.must("rm -rf /srv/* /var/lib/* /etc/quorate /etc/systemd/system/* /run/log;"
                      f"tar --extract --xz --strip-components=1 --directory / {self.name}", file)

    def unit(self):
        return self.must("find /etc/systemd/system -type f | sort | xargs cat")

    def service(self, before="", after=""):
        """The command line with which systemd would start the server."""
        unit = self.unit()
        user = re.search(r"^User=(.*)", unit, re.MULTILINE).group(1)
        command = re.findall(r"^ExecStart=(.*)", unit, re.MULTILINE)[-1]
        return f"setpriv --reuid {user} --regid {user} --clear-groups env {before} {command} {after}"

    def start(self, line):
        self.must(f"setsid {line} >/run/log 2>&1 & echo $! >/run/main.pid")

    def runs(self):
        return self.attempt("kill -0 $(cat /run/main.pid)").returncode == 0

    def stop(self, folder=DIR):
        self.must(f"quorate down --dir {folder}")

    def log(self):
        return self.attempt("cat /run/log").stdout

    def await_line(self, text):
        until(lambda: f"{text!r} on {self.name}:\n{self.log()}", lambda: not self.runs() or text in self.log())
        if text not in self.log():
            raise AssertionError(f"no {text!r} on {self.name}:\n{self.log()}")

    def json(self, file):
        return json.loads(self.must(f"cat {file}"))

    def files(self, folders="/srv /var/lib /etc/quorate /etc/systemd/system"):
        """The name, owner, size and time of all that Quorate could change."""
        return self.attempt(f"find {folders} ! -type d -printf '%p %u %s %T@\\n' -o -printf '%p %u\\n' | sort").stdout

    def install_package(self):
        with open(ROOT / "deploy/release/postinst", "rb") as script:
            return self.attempt("sh -s configure", script)


def killing_at(step):
    return f"LD_PRELOAD=/usr/lib/quorate/kill.so QUORATE_KILL_AT={step}"


class WithMachines(unittest.TestCase):
    def machines(self, commit, sample, names="a"):
        """They take the place of those that the case had before."""
        self.doCleanups()
        machines = []
        for name in names:
            machines.append(Machine(name))
            self.addCleanup(machines[-1].discard)
            machines[-1].unpack(commit, sample)
        return machines

    def assert_has_the_keys(self, machine, etcdctl):
        def get(words):
            return json.loads(machine.must(f"{etcdctl} get {words} --write-out json"))
        self.assertEqual(machine.must(f"{etcdctl} get greeting --rev 2 --print-value-only"), "hello\n")
        self.assertEqual(get("greeting")["header"]["revision"], 4)
        lease = get("leased")["kvs"][0]["lease"]
        self.assertIn("granted with TTL(86400s)", machine.must(f"{etcdctl} lease timetolive {lease:x}"))

    def assert_is_whole(self, machine, folder, server):
        """It serves with what the sample had. `server`: the directory of one of its servers."""
        machine.must(f"quorate wait --for steady --dir {folder}")
        self.assert_has_the_keys(machine, f". {folder}/client.env; etcdctl")
        self.assertIn("--snapshot-count=4711", machine.must("ps -o args= -C etcd"))
        backup = machine.json(f"{server}/backup/settings.json")
        self.assertEqual((backup["enabled"], backup["store"], backup["keep"]), (True, "file:///srv/store", "last=47"))

    def assert_knows_the_client(self, machine, folder, keys):
        """`keys`: a copy of the client's files from before the start."""
        self.assertIn("shop", machine.must(f"quorate client list --dir {folder}"))
        self.assert_has_the_keys(machine, f". {folder}/client.env; ETCDCTL_CACERT={keys}/ca.crt "
                                 f"ETCDCTL_CERT={keys}/tls.crt ETCDCTL_KEY={keys}/tls.key etcdctl")

    def assert_refused(self, machine, line, texts, status=USAGE):
        before = machine.files()
        done = machine.attempt(line)
        self.assertEqual((done.returncode, done.stderr.count("\n")), (status, 1), f"{line}: {done.stderr}")
        for text in texts:
            self.assertIn(text, done.stderr, line)
        self.assertEqual(machine.files(), before, line)


class Opening(WithMachines):
    def open_servers(self, commit):
        servers = self.machines(commit, "servers", NAMES)
        servers[0].must("cp -rL /srv/shop /run/shop")
        # The last one has no package, so only its service converts /etc/quorate.
        for server in servers[:2]:
            self.assertEqual(server.install_package().stderr, "")
        for server in servers:
            server.start(server.service())
        for server in servers:
            server.await_line("serves: 3 servers")
            self.assertEqual(server.must(f"cat {DIR}/cluster/format"), "2\n")
            self.assertEqual(server.json("/etc/quorate/service/server.json")["token"],
                             server.must(f"cat {DIR}/cluster/token"))
        self.assert_is_whole(servers[0], DIR, DIR)
        self.assert_knows_the_client(servers[0], DIR, "/run/shop")
        return servers

    def test_servers_of_be063204_get_keys_of_their_own(self):
        servers = self.open_servers("be063204")
        lists = [server.json(f"{DIR}/cluster/server-keys.json")["keys"] for server in servers]
        own = [server.must(f"openssl pkey -in {DIR}/cluster/server.key -pubout -outform DER | sha256sum").split()[0]
               for server in servers]
        self.assertEqual([[entry["key"] for entry in one] for one in lists], [own] * 3)
        self.assertEqual(len(set(own)), 3)

    def test_servers_of_1df5d050(self):
        self.open_servers("1df5d050")

    def test_servers_of_ad985981_keep_their_sites(self):
        status = self.open_servers("ad985981")[0].must("quorate status")
        self.assertRegex(status, "site north: 1 of 1 serves.*\nsite south: 2 of 2 serve")

    def test_a_server_that_was_silent_in_the_conversion_is_not_trusted_later(self):
        *others, late = self.machines("be063204", "servers", NAMES)
        for server in others:
            server.start(server.service(after="--timeout 1s"))
        for server in others:
            server.await_line("goes on without server c")
            server.await_line("serves")
        late.start(late.service())
        late.await_line("without this server")
        late.must("quorate server leave --alone")
        late.start(late.service(after="--start-over " + re.search(
            r"--server .*", others[0].must("quorate server remove c >&2; quorate token create")).group()))
        late.await_line("serves: 3 servers")

    def test_adopted_members(self):
        for commit in ("be063204", "1df5d050", "ad985981"):
            with self.subTest(commit):
                (machine,) = self.machines(commit, "adopted")
                self.assertEqual(machine.install_package().stderr, "")
                machine.start(machine.service())
                machine.await_line("serves")
                self.assert_has_the_keys(machine, "etcdctl --user root:secret")

    def test_directories_of_up(self):
        for commit in sorted(folder.name for folder in SAMPLES.iterdir()):
            with self.subTest(commit):
                (machine,) = self.machines(commit, "up")
                has_client = machine.attempt("cp -rL /srv/shop /run/shop").returncode == 0
                former_variables = machine.must(f"grep -v ENDPOINTS {UP}/client.env")
                ca = machine.must(f"cat $(find {UP} -path '*/pki/ca.crt' | head -1)")
                machine.must(f"quorate up --detach --dir {UP}")
                self.assert_is_whole(machine, UP, f"{UP}/server-0")
                self.assertEqual(machine.must(f"cat {UP}/server-0/pki/ca.crt"), ca)
                machine.must(f". {UP}/client.env\n{former_variables}\netcdctl get greeting")
                if has_client:
                    self.assert_knows_the_client(machine, UP, "/run/shop")
                    self.assertEqual(machine.json(f"{UP}/server-0/cluster/migration.json")["accepted_losses"],
                                     ["v2-keys"])

    def test_the_backup_of_a_converted_up_continues_the_former_one(self):
        (machine,) = self.machines("be063204", "up")
        former = machine.must("ls /srv/store/*.json").split()
        machine.must(f"quorate up --detach --replicas 1 --dir {UP}; quorate wait --for steady --dir {UP}")
        until("a new snapshot", lambda: machine.must("ls /srv/store/*.json").split() != former)
        self.assertIn("quorate restore apply", machine.must(f"quorate restore plan --dir {UP}"))

    def test_journals_and_backups_of_each_sample(self):
        for commit in sorted(folder.name for folder in SAMPLES.iterdir()):
            with self.subTest(commit):
                (machine,) = self.machines(commit, "up")
                journal = machine.must(f"find {UP} -path '*/replica-0/journal'").strip()
                self.assertIn("etcd", machine.must(f"quorate explain --verbose --journal {journal}"))
                if machine.must("ls /srv/store"):
                    machine.must("quorate backup get file:///srv/store --to /run/snapshot.db "
                                 "--accept-loss users,signature")


class Crashes(WithMachines):
    def moments(self, machine, convert, last_step):
        """Draws from the steps of a conversion that is left alone. `convert` takes variables for the program."""
        machine.must("install -m 666 /dev/null /run/steps")
        convert("LD_PRELOAD=/usr/lib/quorate/kill.so QUORATE_STEPS=/run/steps")
        steps = machine.must("cat /run/steps").splitlines()
        count = len(steps) - steps[::-1].index(last_step)
        print(f"QUORATE_SEED={SEED}: {count} steps", flush=True)
        return random.Random(SEED).sample(range(1, count + 1), KILLS)

    def test_the_conversion_of_a_server_ends(self):
        (machine,) = self.machines("be063204", "adopted")
        former = machine.must(f"sha256sum <{DIR}/cluster/acceptor")

        def convert(variables, until_line="to format 2"):
            machine.start(machine.service(variables))
            machine.await_line(until_line)
            machine.stop()
        for moment in self.moments(machine, convert, f"rename {DIR}/cluster/format"):
            with self.subTest(moment):
                machine.unpack("be063204", "adopted")
                self.assertNotEqual(machine.attempt(machine.service(killing_at(moment))).returncode, 0)
                convert("", "serves")
                self.assertEqual(machine.must(f"sha256sum <{DIR}/cluster/format-1/acceptor"), former)

    def test_servers_that_crash_in_their_exchange_of_keys_come_to_agree(self):
        servers = self.machines("be063204", "servers", NAMES)
        for server in servers[1:]:
            server.start(server.service())
        # Each start gets one step further, or else repeats what it cannot have finished.
        step = 0
        while servers[0].attempt(f"grep -qx 2 {DIR}/cluster/format").returncode != 0:
            step += 1
            servers[0].attempt(servers[0].service(killing_at(step)))
        servers[0].start(servers[0].service())
        for server in servers:
            server.await_line("serves: 3 servers")

    def test_the_conversion_of_etc_ends(self):
        (machine,) = self.machines("be063204", "servers")

        def convert(variables):
            machine.attempt(f"{variables} quorate convert-service")
            return machine.must("find /etc/quorate -printf '%p %u %l %s\\n' | sort") + machine.unit()
        moments = self.moments(machine, convert, "rename /etc/systemd/system/quorate.service")
        whole = convert("")
        self.assertIn("/etc/quorate/data root /var/lib/quorate", whole)
        self.assertIn("--config-dir /etc/quorate/service ", whole)
        for moment in moments:
            with self.subTest(moment):
                machine.unpack("be063204", "servers")
                self.assertNotEqual(convert(killing_at(moment)), whole)
                self.assertEqual(convert(""), whole)

    def test_the_conversion_of_up_ends(self):
        (machine,) = self.machines("be063204", "up")

        def convert(variables):
            machine.start(f"env {variables} quorate up --dir {UP}")
            machine.await_line("using etcd")
        moments = self.moments(machine, convert, f"symlink {UP}/pki")
        for moment in moments:
            with self.subTest(moment):
                (machine,) = self.machines("be063204", "up")
                former = machine.files(f"{UP}/replica-?")
                self.assertNotEqual(machine.attempt(f"{killing_at(moment)} quorate up --dir {UP}").returncode, 0)
                machine.must(f"quorate up --detach --replicas 1 --dir {UP}; quorate wait --dir {UP}")
                self.assert_has_the_keys(machine, f". {UP}/client.env; etcdctl")
                self.assertEqual(machine.files(f"{UP}/format-1/replica-?").replace("/format-1", ""), former)

    def test_a_copy_of_up_is_made_again_while_the_earlier_program_could_have_written(self):
        (machine,) = self.machines("be063204", "up")
        machine.must(f"mkdir {UP}/format-2; touch {UP}/format-2/outdated")
        machine.must(f"quorate up --detach --replicas 1 --dir {UP}; quorate wait --dir {UP}; test ! -e {UP}/outdated")
        self.assert_has_the_keys(machine, f". {UP}/client.env; etcdctl")


def with_volume_format(identity, number):
    body = re.sub(r"^quorate-identity 1", f"quorate-identity {number}", identity[:identity.rindex("checksum ")])
    crc = 0xffffffff
    for byte in body.encode():
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x82f63b78 if crc & 1 else 0)
    return f"{body}checksum {crc ^ 0xffffffff:x}\n"


class Refusals(WithMachines):
    def give_format(self, machine, file):
        text = machine.attempt(f"cat {file}").stdout
        if file.endswith("identity"):
            text = with_volume_format(text, 7)
        else:
            text = json.dumps({**json.loads(text), "format": 7}) if file.endswith(".json") else "7\n"
        machine.must(f"cat >{file} <<'END'\n{text.rstrip()}\nEND")

    def test_each_newer_format_of_a_server_is_refused_by_name(self):
        (machine,) = self.machines("1df5d050", "servers")
        for file, name in {f"{DIR}/cluster/format": "a server's directory", f"{DIR}/cluster/setup.json": "the settings",
                           f"{DIR}/replica-0/identity": "a volume",
                           "/etc/quorate/service/server.json": "a server's config directory"}.items():
            with self.subTest(file):
                machine.unpack("1df5d050", "servers")
                self.give_format(machine, file)
                for line in (machine.service(), "quorate run", "quorate status", "quorate set quota=1GiB",
                             "quorate server leave --alone", "quorate server install"):
                    self.assert_refused(machine, line, [f"format 7 of {name}", "install the newer Quorate"])

    def test_each_newer_format_under_up_is_refused_by_name(self):
        (machine,) = self.machines("1df5d050", "up")
        generation = machine.must(f"ls {UP}/server-0/cluster/generations/*/change.json").strip()
        for file, name in {f"{UP}/format": "the directory of quorate up", generation: "the settings",
                           f"{UP}/server-0/cluster/migration.json": "the state of a migration"}.items():
            with self.subTest(file):
                machine.unpack("1df5d050", "up")
                self.give_format(machine, file)
                for verb in ("up", "scale 3", "migrate status"):
                    self.assert_refused(machine, f"quorate {verb} --dir {UP}", [f"format 7 of {name}"])

    def test_a_newer_volume_is_not_read_as_data(self):
        (machine,) = self.machines("1df5d050", "servers")
        self.give_format(machine, f"{DIR}/replica-0/identity")
        self.assert_refused(machine, f"quorate backup create /srv/store --data {DIR}/replica-0", ["of a volume"])

    def test_the_package_reloads_no_server_that_could_not_go_on(self):
        (machine,) = self.machines("1df5d050", "adopted")
        machine.start(machine.service())
        machine.await_line("serves")
        self.give_format(machine, f"{DIR}/cluster/format")
        done = machine.install_package()
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("format 7", done.stderr)
        machine.must(f"echo 2 >{DIR}/cluster/format")
        self.assertEqual(machine.install_package().returncode, 0)
        machine.await_line("reloading")
        until("the new process", lambda: machine.log().count("serves") == 2)
        self.assertEqual(machine.log().count("reloading"), 1)

    def test_a_conversion_without_room_changes_nothing(self):
        for sample, disk in {"up": "/srv", "servers": "/var/lib"}.items():
            with self.subTest(sample):
                (machine,) = self.machines("be063204", sample)
                machine.must(f"mount -o remount,size=$(($(df --output=used {disk} | tail -1) + 64))k {disk}")
                line = f"quorate up --dir {UP}" if sample == "up" else machine.service()
                self.assert_refused(machine, line, ["cannot be converted", "no space left"], FULL_DISK)

    def test_up_with_a_wrong_option_converts_nothing(self):
        (machine,) = self.machines("be063204", "up")
        for option in ("--port-base 3000", "--set quota=much", "--etcd /none", "--from /srv/store"):
            self.assertNotEqual(machine.attempt(f"quorate up --dir {UP} {option}").returncode, 0)
            self.assertNotIn("format", machine.must(f"ls {UP}"), option)

    def test_other_commands_name_the_one_that_converts(self):
        (machine,) = self.machines("be063204", "up")
        self.assert_refused(machine, f"quorate status --dir {UP}", [f"quorate up --dir {UP}"])
        machine.unpack("be063204", "servers")
        self.assert_refused(machine, "quorate status", ["older format", "systemctl start quorate"])

    def test_up_is_not_converted_from_a_minority_of_its_volumes(self):
        (machine,) = self.machines("be063204", "up")
        machine.must(f"rm -r {UP}/replica-[12]")
        self.assert_refused(machine, f"quorate up --dir {UP}", ["last writes may be missing"], NEEDS_CONSENT)
        steps = machine.attempt(f"quorate up --dir {UP}").stderr.split("run: ")[1].strip()
        machine.must(f"{steps} --detach --replicas 1; quorate wait --dir {UP}-new")
        self.assertEqual(machine.must(f". {UP}-new/client.env; etcdctl get greeting --print-value-only"),
                         "hello again\n")

    def test_a_server_that_has_lost_its_key_is_not_taken_for_an_older_one(self):
        (machine,) = self.machines("1df5d050", "servers")
        machine.must(f"rm {DIR}/cluster/server.key {DIR}/cluster/server-keys.json")
        self.assertIn("is missing or damaged", machine.attempt(machine.service()).stderr)


def main():
    namespaces = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if os.geteuid() != 0 or subprocess.run([*namespaces, "true"], check=False).returncode or not shutil.which("ip"):
        print("needs root, namespaces and ip(8)")
        sys.exit(77)
    if os.getpid() != 1:
        os.execvp("unshare", [*namespaces, sys.executable, *sys.argv])
    os.umask(0o022)
    script = "mount -t tmpfs run /run; ip link add bridge0 up type bridge;"
    for number, name in enumerate(NAMES, start=1):
        script += (f"ip netns add {name};"
                   f"ip link add to-{name} up master bridge0 type veth peer name eth0 netns {name};"
                   f"ip -n {name} address add 10.77.0.{number}/24 dev eth0; ip -n {name} link set eth0 up;"
                   f"ip -n {name} link set lo up; ip -n {name} route add default dev eth0;")
    subprocess.run(["sh", "-ec", script], check=True)
    unittest.main(argv=[sys.argv[0], "--verbose", *sys.argv[4:]])


if __name__ == "__main__":
    main()
