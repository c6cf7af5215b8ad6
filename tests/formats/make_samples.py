#!/usr/bin/env python3
"""Makes the samples in tests/golden/directories/COMMIT with the program of that commit.

usage: make_samples.py ROOT QUORATE COMMIT [servers|adopted|up ...]

Run it once for each commit that begins a format. It replaces no sample. The machines boot systemd
(tests/deploy/systemd_test.py), so it needs root and `tools/setup --systemd`. A sample has a folder
for each machine, with the files of Quorate at their usual paths. Its keys protect nothing.
"""

import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "deploy"))

from image_test import QUORATE, ROOT
from systemd_test import Machine, make_network, until

SETTINGS = "--set snapshot_count=4711"
KEPT = ("etc/quorate", "etc/systemd/system/quorate.service", "etc/systemd/system/etcd.service",
        "etc/systemd/system/etcd.service.d", "var/lib/quorate", "var/lib/etcd", "srv")
# Logs, what belongs to running processes, and space that is only set aside for later.
LEFT_OUT = ("*.log.*", "*/log/*", "up.log", "server-?.log", "LOG*", "*.pid", "*.out", "*.sock", "*.tmp", "reserve",
            ".reserve")
ETCD_UNIT = """[Service]
Type=notify
User=etcd
ExecStart=/usr/bin/etcd --name a --data-dir /var/lib/etcd --bcrypt-cost 4 \\
  --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://10.77.0.1:2379 \\
  --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://10.77.0.1:2380 \\
  --initial-cluster a=http://10.77.0.1:2380
ProtectSystem=strict
ReadWritePaths=/var/lib/etcd
[Install]
WantedBy=multi-user.target
"""


def library_mounts(program):
    """The libraries of a newer compiler may be outside /usr, which is all that a machine borrows."""
    libraries = re.findall(r"=> (/\S+)", subprocess.check_output(["ldd", program], text=True))
    folders = {pathlib.Path(library).resolve().parent for library in libraries}
    return [f"--bind-ro={folder}" for folder in folders if not folder.is_relative_to("/usr")]


@contextlib.contextmanager
def booted(names, program):
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        machines = [Machine(name, pathlib.Path(folder) / name) for name in names]
        for machine in machines:
            stack.callback(machine.discard)
            machine.prepare()
            shutil.copy("/usr/bin/etcd", machine.root / "usr/bin")
            (machine.root / "usr/lib/quorate").mkdir(exist_ok=True)
            shutil.copy(program, machine.root / "usr/lib/quorate/quorate")
            (machine.root / "usr/bin/quorate").symlink_to("../lib/quorate/quorate")
            machine.boot()
        yield machines


def has(machine, words, text):
    return text in machine.attempt(f"quorate {words} --help").stdout


def write_keys(machine, etcdctl):
    """Revision 2 has "hello", revision 3 "hello again", and revision 4 a key with a lease."""
    machine.must(f"{etcdctl} put greeting hello; {etcdctl} put greeting 'hello again'")
    lease = machine.must(f"{etcdctl} lease grant 86400").split()[1]
    machine.must(f"{etcdctl} put leased yes --lease {lease}")


def plan_migration(machine):
    machine.must("systemd-run --unit source --service-type notify etcd --data-dir /tmp/source "
                 "--listen-client-urls http://127.0.0.1:22379 --advertise-client-urls http://127.0.0.1:22379 "
                 "--listen-peer-urls http://127.0.0.1:22380; etcdctl --endpoints 127.0.0.1:22379 put old key")
    consent = "".join(f"{option} v2-keys" for option in ("--accept-loss", "--give-up")
                      if has(machine, "migrate plan", option))
    machine.must(f"quorate migrate plan http://127.0.0.1:22379 {consent} --dir /srv/up; systemctl stop source")


def fill_servers(machines):
    first = machines[0]
    site = " --site north" if has(first, "server install", "--site") else ""
    printed = first.must(f"quorate server install --cluster-init {SETTINGS}{site}")
    for machine in machines:
        machine.must("id quorate || useradd --system --user-group quorate; install -d -o quorate /srv/store")
    # With more servers, a folder that they do not share is refused.
    first.must("quorate wait --for steady; quorate backup enable file:///srv/store --keep last=47")
    for other in machines[1:]:
        other.must(re.search(r"quorate server install --server \S+ --token \S+", printed).group()
                   + site.replace("north", "south"))
    first.must("quorate wait --for steady")
    write_keys(first, ". /var/lib/quorate/client.env; etcdctl")
    first.must("install -d -o quorate /srv/shop; quorate client add shop --to /srv/shop; quorate wait --for steady")


def fill_adopted(machines):
    (machine,) = machines
    (machine.root / "etc/systemd/system/etcd.service").write_text(ETCD_UNIT)
    machine.must("id etcd || useradd --system etcd; install -d -o etcd -m 700 /var/lib/etcd;"
                 "systemctl daemon-reload; systemctl enable --now etcd; echo secret >/root/password")
    write_keys(machine, "etcdctl")
    machine.must("etcdctl user add root:secret; etcdctl user grant-role root root; etcdctl auth enable")
    printed = machine.must("quorate adopt plan --user root --password-file /root/password")
    machine.must(re.search(r"quorate adopt apply .*", printed).group())
    machine.must("quorate wait --for steady")


def fill_up(machines, replicas=3):
    (machine,) = machines
    backup = "--backup file:///srv/store --set backup_keep=last=47" if has(machine, "up", "--backup") else ""
    machine.must("mkdir -p /srv/store; systemd-run --unit up quorate up --dir /srv/up "
                 f"--replicas {replicas} {SETTINGS} {backup}")
    wait = "quorate wait --for steady --dir /srv/up"
    until("the cluster", lambda: machine.attempt(wait).returncode == 0)
    if has(machine, "migrate plan", "http://"):
        plan_migration(machine)
    write_keys(machine, ". /srv/up/client.env; etcdctl")
    if has(machine, "client add", "--to"):
        machine.must("quorate client add shop --to /srv/shop --dir /srv/up")
    if (machine.root / "srv/up/server-0").exists():
        # The sample has a generation of the settings only while a rolling restart is under way.
        machine.must("systemd-run --unit set quorate set probe_period=1100ms --dir /srv/up")
        until("the restart", lambda: machine.attempt("grep -q probe_period /srv/up/server-0/cluster/record.json")
              .returncode == 0)


def pack(machines, file):
    """After a power cut, so that the last writes may be only in etcd's log."""
    for machine in machines:
        machine.cut_power()
    paths = [f"{machine.name}/root/{path}" for machine in machines for path in KEPT if (machine.root / path).exists()]
    file.parent.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "--create", "--xz", "--sparse", "--hole-detection=raw", "--sort=name", "--file", file,
                    "--directory", machines[0].folder.parent, "--transform", r"s,^\(.\)/root/,\1/,S",
                    *(f"--exclude={pattern}" for pattern in LEFT_OUT), *paths], check=True)


def main():
    if os.getpid() != 1:
        os.execvp("unshare", ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc",
                              sys.executable, *sys.argv])
    os.umask(0o022)
    make_network()
    Machine.options = library_mounts(QUORATE)
    commit = sys.argv[3]
    # One replica is quicker to open, and only this commit's sample must show a choice among volumes.
    replicas = 3 if commit == "be063204" else 1
    samples = {"servers": ("abc", fill_servers), "adopted": ("a", fill_adopted),
               "up": ("a", lambda machines: fill_up(machines, replicas))}
    for name in sys.argv[4:] or samples:
        file = ROOT / "tests/golden/directories" / commit / f"{name}.tar.xz"
        if file.exists():
            sys.exit(f"{file} exists; a sample is made only once")
        names, fill = samples[name]
        with booted(names, QUORATE) as machines:
            fill(machines)
            pack(machines, file)


if __name__ == "__main__":
    main()
