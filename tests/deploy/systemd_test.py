#!/usr/bin/env python3
"""The package and the commands of the manual, on machines that boot systemd.

usage: systemd_test.py ROOT QUORATE

A machine is a container of systemd-nspawn with this system's programs, a disk of its own and one
link to a bridge. It needs root and `tools/setup --systemd`. All processes, mounts and networks end
with this program. With QUORATE_SHARD=0/3, 1/3 or 2/3, it runs a third of the cases of each class.
"""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest

from image_test import QUORATE, ROOT, built_etcd
from pages import commands_in
from release_test import BUILD, run

ADDRESSES = {name: f"10.77.0.{number}" for number, name in enumerate("abcd", start=1)}
PATIENCE_S = 300


def until(what, condition):
    deadline = time.monotonic() + PATIENCE_S
    while not (found := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"waited in vain for {what}")
        time.sleep(0.2)  # the poll period
    return found


def plan_id_in(printed):
    return re.search(r"--approve (\S+)", printed).group(1)


def own_control_groups():
    """The directories of this process in those hierarchies in which systemd keeps its services."""
    paths = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    places = (("", ""), ("unified", ""), ("systemd", "name=systemd"))
    groups = [pathlib.Path(f"/sys/fs/cgroup/{mount}/{paths[name]}") for mount, name in places if name in paths]
    return [group for group in groups if (group / "cgroup.procs").exists()]


class Machine:
    options = ()  # of systemd-nspawn

    def __init__(self, name, folder):
        self.name = name
        self.folder = folder
        self.root = folder / "root"
        self.container = None
        self.groups = [own / f"quorate-{folder.parent.name}-{name}" for own in own_control_groups()]
        self.mounts = []

    def prepare(self):
        for borrowed in ("usr", "etc", "var/lib/dpkg"):
            upper, work = (self.folder / layer / borrowed for layer in ("upper", "work"))
            for directory in (upper, work, self.root / borrowed):
                directory.mkdir(parents=True)
            run("mount", "--types", "overlay", "overlay", self.root / borrowed,
                "--options", f"lowerdir=/{borrowed},upperdir={upper},workdir={work}")
            self.mounts.append(self.root / borrowed)
        for link in pathlib.Path("/").iterdir():
            if link.is_symlink() and link.readlink().parts[0] == "usr":
                (self.root / link.name).symlink_to(link.readlink())
        (self.root / "root").mkdir(mode=0o700)
        (self.root / "usr/bin/etcd").unlink()  # the package brings its own

        # No service that is enabled on this system starts.
        etc = self.root / "etc"
        for enabled in (*etc.glob("rc?.d"), etc / "systemd/system"):
            shutil.rmtree(enabled)
            enabled.mkdir()
        hosts = "".join(f"{address} {name}\n" for name, address in ADDRESSES.items())
        for name, text in {"hosts": "127.0.0.1 localhost\n" + hosts, "hostname": self.name + "\n", "fstab": "",
                           "machine-id": os.urandom(16).hex() + "\n"}.items():
            (etc / name).unlink(missing_ok=True)
            (etc / name).write_text(text)

    def boot(self):
        for group in self.groups:
            group.mkdir()
            # No process can enter a group of version 1 whose cpuset is empty.
            for limit in (group / "cpuset.cpus", group / "cpuset.mems"):
                if (group / "tasks").exists() and limit.exists():
                    limit.write_text((group.parent / limit.name).read_text())
        enter = "".join(f"echo $$ >{group}/cgroup.procs;" for group in self.groups)
        with open(self.folder / "console", "a") as console:
            self.container = subprocess.Popen(
                ["sh", "-ec", enter + 'exec "$@"', "sh", "systemd-nspawn", "--boot", "--register=no", "--keep-unit",
                 "--console=pipe", "--resolv-conf=off", "--link-journal=no", "--machine", self.name, "--directory",
                 self.root, f"--network-namespace-path=/run/netns/{self.name}", *self.options, "--",
                 "--unit=multi-user.target"],
                stdin=subprocess.DEVNULL, stdout=console, stderr=console)
        until(f"the boot of {self.name}", self.has_booted)

    def has_booted(self):
        if self.container.poll() is not None:
            raise AssertionError((self.folder / "console").read_text())
        return self.init_pid() and self.attempt("systemctl is-active basic.target").returncode == 0

    def init_pid(self):
        pid = self.container.pid
        found = subprocess.run(["pgrep", "--parent", str(pid), "--exact", "systemd"], capture_output=True, text=True)
        return int(found.stdout) if found.stdout else None

    def attempt(self, line):
        return subprocess.run(["nsenter", "--all", "--target", str(self.init_pid()),
                               "timeout", "--signal=KILL", str(PATIENCE_S), "sh", "-ec", line],
                              env={"PATH": "/usr/sbin:/usr/bin", "HOME": "/root"}, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True)

    def must(self, line):
        done = self.attempt(line)
        if done.returncode != 0:
            log = self.attempt("journalctl --unit quorate --unit etcd --lines 40; quorate status").stdout
            raise AssertionError(f"{self.name}$ {line}\n{done.stdout}{done.stderr}{log}")
        return done.stdout

    def end(self, signal_number):
        if pid := self.init_pid():
            os.kill(pid, signal_number)
        self.container.wait(PATIENCE_S)
        self.container = None
        for group in self.groups:
            for directory, _, _ in os.walk(group, topdown=False):
                os.rmdir(directory)

    def cut_power(self):
        self.end(signal.SIGKILL)

    def shut_down(self):
        self.end(signal.SIGRTMIN + 4)  # systemd(1): starts poweroff.target

    def discard(self):
        if self.container:
            self.cut_power()
        for mount in self.mounts:
            run("umount", mount)

    def install_package(self):
        shutil.copy(PACKAGE, self.root / "root/quorate.deb")
        self.must("dpkg --install /root/quorate.deb")

    @contextlib.contextmanager
    def closed_port(self, port):
        """No new connection from this machine reaches that port of another, nor the reverse."""
        def change(how):
            for rule in ("INPUT ! -i lo", "OUTPUT ! -o lo"):
                run("ip", "netns", "exec", self.name, *f"iptables {how} {rule} -p tcp --syn --dport {port} -j REJECT".split())
        change("-A")
        try:
            yield
        finally:
            change("-D")

    def forwards_clients(self):
        return "quorate" in self.must("ss --no-header --tcp --all --processes src 127.0.0.1:2379")

    def pid_of(self, process):
        """process: agent or etcd."""
        members = json.loads(self.must("quorate status --output json"))["members"]
        return next(member[f"{process}_pid"] for member in members if member["name"] == self.name)


class WithMachines(unittest.TestCase):
    """The machines a, b and c have the package, and d is for a client."""

    def setUp(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.machines = {name: Machine(name, folder / name) for name in ADDRESSES}
        self.a, self.b, self.c, self.d = self.machines.values()
        self.servers = (self.a, self.b, self.c)
        for machine in self.machines.values():
            self.addCleanup(machine.discard)
            machine.prepare()
            machine.boot()
        for server in self.servers:
            server.install_package()

    def add_client_and_write(self):
        self.await_voters("abc")
        self.client_settings = self.c.must("install -d -o quorate /srv/shop; quorate client add shop --to /srv/shop")
        shutil.copytree(self.c.root / "srv/shop", self.d.root / "srv/shop", symlinks=True)
        self.etcdctl("put greeting hello")

    def etcdctl(self, words):
        return self.d.must(f"{self.client_settings}\netcdctl --dial-timeout 1m --command-timeout 1m {words}")

    def member_ids(self):
        members = json.loads(self.etcdctl("member list --write-out json"))["members"]
        return {member["ID"] for member in members}

    def await_voters(self, names):
        def all_vote():
            status = json.loads(self.a.attempt("quorate status --output json").stdout or "{}")
            ready = [one["name"] for one in status.get("members", []) if one["ready"] and one["role"] == "voter"]
            return status.get("phase") == "steady" and sorted(ready) == list(names)
        until(f"the votes of {names}", all_vote)

    def assert_key_is_kept(self):
        self.assertEqual(self.etcdctl("get greeting --print-value-only"), "hello\n")


class OtherWaysToInstall(WithMachines):
    def test_one_line_on_all_machines_at_once_gives_one_cluster(self):
        (line,) = commands_in("docs/servers/run.md", "### The same line on all machines")
        line = "(umask 077; echo the-same-on-all-machines >/root/token);" + line
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda server: server.must(line), self.servers))
        self.add_client_and_write()
        self.a.must(line)
        self.assert_key_is_kept()

    def test_the_invitation_names_an_etcd_that_is_not_the_default(self):
        printed = self.a.must("quorate server install --cluster-init --etcd 3.5")
        self.b.must(re.search(r"quorate server install .*", printed).group())

    def test_a_server_waits_for_its_disk_after_a_boot(self):
        mount = "mount --bind /srv/disk /srv/etcd"
        self.a.must(f"mkdir /srv/disk /srv/etcd; {mount}; quorate server install --cluster-init --dir /srv/etcd")
        self.a.shut_down()
        self.a.boot()
        until("the complaint", lambda: "mount its disk" in self.a.must("journalctl --boot --unit quorate"))
        self.assertEqual(self.a.must("ls -A /srv/etcd"), "")
        self.a.must(mount)
        self.await_voters("a")


class FromUpToAServer(WithMachines):
    """The user ann has tried `quorate up` in her home, and follows the manual to a server."""

    def setUp(self):
        super().setUp()
        self.a.must("useradd --create-home ann; echo 'ann ALL=NOPASSWD: ALL' >/etc/sudoers.d/ann")
        self.as_ann("quorate up --detach; quorate wait --timeout 5m")
        for line in commands_in("docs/servers/trial.md", "## Start at boot"):
            self.as_ann(line)

    def as_ann(self, line):
        return self.a.must(f"su --login ann --command {shlex.quote('set -e; ' + line)}")

    def test_sudo_in_her_home_reaches_the_server(self):
        self.assertEqual(len(json.loads(self.as_ann("sudo quorate status --output json"))["members"]), 1)

    def test_wait_outlasts_the_start_of_the_server(self):
        self.a.must("systemctl stop quorate; mkfifo /root/errors")
        self.a.must("""cd /root; quorate wait --timeout 5m 2>errors &
            exec <errors; read waiting; systemctl start quorate; cat; wait $!""")

    def test_sudo_decrypts_with_a_key_in_her_home(self):
        self.a.must("install -d -o quorate /srv/store")
        self.as_ann("chmod 700 .; age-keygen -o key.txt;"
                    "sudo quorate backup create file:///srv/store --encrypt-to $(age-keygen -y key.txt)")
        plan = self.as_ann("sudo quorate restore plan file:///srv/store --identity key.txt")
        self.as_ann("sudo " + re.search(r"quorate restore apply .*", plan).group())


class InstalledServers(WithMachines):
    """Each case begins with the README's three servers, and a key that a client on d has written."""

    def setUp(self):
        super().setUp()
        token = ""
        for line in commands_in("README.md", "## Three machines, three commands"):
            name, command = line.split("$ ")
            printed = self.machines[name].must(command.replace("TOKEN", token))
            token = token or re.search(r"--token (\S+)", printed).group(1)
        self.add_client_and_write()

    @staticmethod
    def start_with_a_new_disk(server):
        server.cut_power()
        shutil.rmtree(server.root / "var/lib/quorate")
        (server.root / "var/lib/quorate").mkdir()
        server.boot()

    def test_etcd_runs_as_the_user_of_the_service(self):
        self.assertEqual(self.b.must(f"stat --format %U /proc/{self.b.pid_of('etcd')}"), "quorate\n")

    def test_the_same_members_serve_after_a_power_cut_and_after_a_shutdown(self):
        members = self.member_ids()
        for end in (Machine.cut_power, Machine.shut_down):
            for server in self.servers:
                end(server)
            for server in self.servers:
                server.boot()
            self.await_voters("abc")
            self.assertEqual(self.member_ids(), members)
            self.assert_key_is_kept()

    def test_the_founder_joins_when_it_boots_with_a_new_disk(self):
        members = self.member_ids()
        self.start_with_a_new_disk(self.a)
        self.await_voters("abc")
        self.assertEqual(len(self.member_ids() & members), 2)
        self.assert_key_is_kept()

    def test_a_server_with_a_new_disk_joins_once_its_firewall_is_open(self):
        rule = "INPUT -i eth0 -p tcp --dport 2380 -j REJECT"
        in_its_network = ["ip", "netns", "exec", "c", "iptables"]
        run(*in_its_network, "-A", *rule.split())
        try:
            self.start_with_a_new_disk(self.c)
            until("the complaint", lambda: "open that port" in self.c.must("journalctl --unit quorate"))
        finally:
            run(*in_its_network, "-D", *rule.split())
        self.await_voters("abc")

    def test_install_takes_over_from_a_service_that_waits_to_join(self):
        self.b.cut_power()
        self.start_with_a_new_disk(self.c)
        until("the wait", lambda: "waiting: " in self.c.must("journalctl --unit quorate"))
        self.assertIn("no majority", self.c.attempt("quorate server install --timeout 1s").stderr)
        self.assertEqual(self.c.attempt("systemctl is-active quorate").stdout, "activating\n")

    def test_a_server_that_missed_a_new_token_and_lost_its_disk_can_be_invited(self):
        self.c.must("systemctl stop quorate")
        self.a.must("quorate token rotate")
        self.start_with_a_new_disk(self.c)
        until("the complaint", lambda: "was replaced" in self.c.must("journalctl --unit quorate"))
        self.c.must(re.search(r"quorate server install .*", self.a.must("quorate token create")).group())
        self.await_voters("abc")

    def test_a_new_bind_is_in_force_when_install_returns_or_is_refused(self):
        def listeners():
            listed = self.b.must("ss --listening --tcp --numeric --no-header 'sport >= :2379 and sport <= :2383'")
            return {line.split()[3].rsplit(":", 1)[0] for line in listed.splitlines()}
        install, before = f"quorate server install --bind {ADDRESSES['b']}", listeners()
        self.c.must("systemctl stop quorate")
        until("the loss of c", lambda: "2 of 3" in self.b.attempt("quorate status").stdout)
        self.assertIn("nothing was changed", self.b.attempt(install).stderr)
        self.assertEqual(listeners(), before)
        self.c.must("systemctl start quorate; quorate wait")
        self.b.must("quorate wait; " + install)
        self.assertEqual(listeners(), {ADDRESSES["b"]})
        etcd = self.b.pid_of("etcd")
        self.b.must(install)
        self.assertEqual(self.b.pid_of("etcd"), etcd)

    def test_a_newer_package_restarts_the_agent_and_not_etcd(self):
        for _ in range(2):
            etcd, agent = self.b.pid_of("etcd"), self.b.pid_of("agent")
            self.b.install_package()
            until("the end of the agent", lambda: self.b.attempt(f"test -e /proc/{agent}").returncode != 0)
            self.await_voters("abc")
            self.assertEqual(self.b.pid_of("etcd"), etcd)

    def test_etcd_outlives_a_crash_of_the_server_and_ends_with_the_next(self):
        etcd, agent = self.b.pid_of("etcd"), self.b.pid_of("agent")
        self.b.must(f"kill -KILL {agent} $(systemctl show --property MainPID --value quorate)")
        until("the restart", lambda: self.b.must("systemctl show --property NRestarts --value quorate") == "1\n")
        self.await_voters("abc")
        self.assertEqual(self.b.pid_of("etcd"), etcd)
        self.b.must(f"systemctl stop quorate; test ! -e /proc/{etcd}")

    def test_operations_work_in_the_sandbox(self):
        for server in self.servers:
            server.must("install -d -o quorate /srv/store")
        self.a.must("quorate backup create file:///srv/store")
        self.etcdctl("put greeting overwritten")
        self.b.must("quorate set quota=3GiB")
        self.c.must("quorate certificates rotate --ca")
        plan_id = plan_id_in(self.a.must("quorate restore plan file:///srv/store"))
        self.a.must(f"quorate restore apply --approve {plan_id}")
        self.await_voters("abc")
        self.assertEqual(self.c.must(f"{self.client_settings}\netcdctl get greeting --print-value-only"), "hello\n")

    def test_up_founds_no_cluster_in_the_place_of_a_stopped_server(self):
        self.b.must("quorate down")
        self.assertIn("systemctl start quorate", self.b.attempt("cd /root; quorate up --detach").stderr)
        self.b.must("test ! -e /root/quorate-data; systemctl start quorate")
        self.await_voters("abc")

    def test_root_gets_the_report_in_its_own_directory(self):
        self.b.must("cd /root; sudo quorate report; test -s incident.html")

    def test_the_manual_runs_etcdctl_as_the_user_of_the_service(self):
        self.c.must(commands_in("docs/servers/run.md", "## Install")[-1].split("$ ")[1])

    def test_the_manual_rebuilds_the_cluster_from_one_server(self):
        self.b.cut_power()
        self.c.cut_power()
        give_up, plan, apply = commands_in("docs/runbooks/lost-majority.md", "## On servers")
        until("the loss to be accepted", lambda: self.a.attempt(give_up).returncode == 0)
        printed = until("a plan", lambda: "--approve" in (text := self.a.attempt(plan).stdout) and text)
        self.a.must(apply.replace("--approve ID", "--approve " + plan_id_in(printed)))
        self.b.boot()
        self.c.boot()
        self.await_voters("abc")
        self.assert_key_is_kept()

    def test_the_manual_leads_to_the_backup_when_all_disks_are_lost(self):
        for server in self.servers:
            server.must("install -d -o quorate /srv/store")
        self.a.must("quorate backup create file:///srv/store")
        for server in self.servers:
            server.must("quorate down; find /var/lib/quorate -mindepth 1 -delete")
        forget, found = commands_in("docs/runbooks/all-data-lost.md", "## On servers")
        found = found.replace("STORE", "file:///srv/store")
        self.assertIn(forget, self.a.attempt(found).stderr)
        # One empty disk is no evidence that all are lost, so these lead to the service, which asks the others.
        for astray in ("quorate up --detach", "quorate status", "quorate server leave --alone"):
            self.assertIn("systemctl status quorate", self.a.attempt(astray).stderr, astray)
        for server in self.servers:
            server.must("systemctl --no-block start quorate")
        until("the advice", lambda: forget in self.a.must("journalctl --unit quorate"))
        for server in self.servers:
            server.must(forget)
        join = re.search(r"quorate server install --server .*", self.a.must(found)).group()
        self.b.must(join)
        self.c.must(join)
        self.await_voters("abc")
        self.assertEqual(self.c.must("sudo -u quorate sh -c '. /var/lib/quorate/client.env; etcdctl get greeting'"),
                         "greeting\nhello\n")

    def test_a_repeated_install_restarts_the_agent_only_for_another_option(self):
        agent = self.b.pid_of("agent")
        self.b.must("quorate server install")
        self.await_voters("abc")
        self.assertNotIn("reloading", self.b.must("journalctl --sync; journalctl --unit quorate"))
        self.b.must("quorate server install --tls-san b.example")
        until("the end of the agent", lambda: self.b.attempt(f"test -e /proc/{agent}").returncode != 0)

    def test_a_directory_that_the_service_cannot_create_is_refused_with_a_command(self):
        add = "quorate client add till --to /srv/till"
        self.a.must(re.search(r"sudo (install .*)", self.a.attempt(add).stderr).group(1))
        self.a.must(add)

    def test_the_manual_gives_k3s_its_flags(self):
        printed = "".join(self.b.must(line) for line in commands_in("docs/servers/k3s.md", "## Connect k3s"))
        flags = dict(re.findall(r"datastore-(\w+): (\S+)", printed))
        self.b.must("etcdctl --endpoints {endpoint} --cacert {cafile} --cert {certfile} --key {keyfile} put k v"
                    .format(**flags))

    def test_the_manual_lets_postgres_log_in_from_each_server(self):
        for server in self.servers:
            server.must("echo the-password >/root/patroni.password")
            for line in commands_in("docs/servers/patroni.md", "**2. "):
                server.must(line)
        self.c.must("quorate certificates rotate")
        files = "/var/lib/patroni-etcd"
        for server in self.servers:
            server.must(f"sudo --user postgres etcdctl --endpoints https://{ADDRESSES[server.name]}:2379 "
                        f"--cacert {files}/ca.crt --cert {files}/tls.crt --key {files}/tls.key "
                        "--dial-timeout 1m --user patroni:the-password put /service/k v")

    def test_the_package_goes_only_after_the_server(self):
        self.assertIn("quorate server uninstall", self.c.attempt("dpkg --remove quorate").stderr)
        self.c.must("sudo quorate server uninstall; dpkg --remove quorate")
        self.c.must("test ! -e /etc/systemd/system/quorate.service; ls /var/lib/quorate/set-aside/*")
        self.await_voters("ab")
        self.assert_key_is_kept()


class BackupOfAnotherEtcd(unittest.TestCase):
    def test_the_unit_backs_up_outlasts_an_upgrade_and_ends_with_the_package(self):
        machine = Machine("a", pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "a")
        self.addCleanup(machine.discard)
        machine.prepare()
        machine.boot()
        machine.install_package()
        machine.must("systemd-run --unit plain /usr/lib/quorate/etcd --data-dir /var/lib/plain")
        (machine.root / "etc/default/quorate-backup").write_text("STORE=file:///srv/backup\nOPTIONS=--endpoint localhost:2379\n")
        for line in commands_in("docs/any-etcd.md", "Then start it:"):
            machine.must(line.removeprefix("sudo "))

        def write_and_await_backup(key):
            until("etcd", lambda: machine.attempt(f"etcdctl put {key} value").returncode == 0)
            revision = json.loads(machine.must(f"etcdctl get {key} --write-out json"))["header"]["revision"]
            until(key, lambda: f"at revision {revision}" in machine.attempt("quorate backup verify file:///srv/backup").stdout)
            return machine.must("systemctl show --property MainPID --value quorate-backup")

        before = write_and_await_backup("before")
        machine.install_package()
        until("a restart", lambda: machine.must("systemctl show --property MainPID --value quorate-backup") != before)
        write_and_await_backup("after")
        machine.must("dpkg --remove quorate")
        self.assertEqual(machine.attempt("systemctl is-active quorate-backup").stdout, "inactive\n")


def make_network():
    script = "mkdir -p /run/netns; mount --types tmpfs netns /run/netns; ip link add bridge0 up type bridge;"
    for name, address in ADDRESSES.items():
        script += (f"ip netns add {name}; ip link add to-{name} up master bridge0 type veth peer name eth0 netns {name};"
                   f"ip -n {name} address add {address}/24 dev eth0; ip -n {name} link set eth0 up;"
                   f"ip -n {name} link set lo up; ip -n {name} route add default dev eth0;")
    run("sh", "-ec", script)


class ShardLoader(unittest.TestLoader):
    def getTestCaseNames(self, case_class):
        shard, shards = map(int, os.environ.get("QUORATE_SHARD", "0/1").split("/"))
        return super().getTestCaseNames(case_class)[shard::shards]


def main(default_etcd="3"):
    """Runs the cases of the program that was started, in namespaces of their own. The package also has etcd 3.5."""
    global PACKAGE
    etcd, older_etcd = built_etcd(default_etcd), built_etcd("3.5")
    if None in (etcd, older_etcd) or os.geteuid() != 0 or not shutil.which("systemd-nspawn"):
        print("needs root, tools/setup --systemd and tools/etcd-versions ci")
        sys.exit(77)
    if os.getpid() != 1:
        os.execvp("unshare", ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc",
                              sys.executable, *sys.argv])
    os.umask(0o022)
    make_network()
    with tempfile.TemporaryDirectory() as release:
        run(ROOT / "tools/release", "--build", BUILD, "--etcd", etcd, "--etcd", older_etcd, release)
        (PACKAGE,) = pathlib.Path(release).glob("quorate_*.deb")
        unittest.main(argv=[sys.argv[0], "--verbose", *sys.argv[3:]], testLoader=ShardLoader())


if __name__ == "__main__":
    main()
