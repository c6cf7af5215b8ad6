"""Three servers under Quorate, and three etcd that a careful person runs by hand. Both use TLS with client
certificates, and each member has a network namespace and a session of its own."""

import base64
import contextlib
import datetime
import http.client
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import tempfile
import time

from . import machine

QUOTA_MIB = 12 << 10
PATIENCE_S = 1800
# etcd refuses a change of membership until all members have been connected for five seconds.
HEALTH_INTERVAL_S = 5.5


def make_machines():
    script = ("mkdir -p /run/netns; mount -t tmpfs bench /run/netns; ip link set lo up;"
              "ip link add br0 address 02:00:00:00:00:fe up type bridge; ip address add 10.77.0.254/24 dev br0;")
    for n in range(6):
        script += (f"ip netns add m{n}; ip link add m{n} up master br0 type veth peer name eth0 netns m{n};"
                   f"ip -n m{n} address add 10.77.0.{n + 1}/24 dev eth0; ip -n m{n} link set eth0 up;"
                   f"ip -n m{n} link set lo up;")
    subprocess.run(["sh", "-ec", script], check=True)


def until(what, check, period_s=0.02):
    """Returns the first true result. Both sides poll alike."""
    end = time.monotonic() + PATIENCE_S
    while not (result := check()):
        if time.monotonic() > end:
            raise SystemExit(f"timed out: {what}")
        time.sleep(period_s)
    return result


def encoded(text):
    return base64.b64encode(text.encode()).decode()


class Cluster:
    """A subclass has `pki`, form(), replace(k), data_of(k) and recover()."""

    size = 3
    answer_s = 0.25

    def __init__(self, options, first_machine):
        self.options, self.first_machine = options, first_machine
        self.dir = tempfile.mkdtemp(prefix="quorate-bench-")
        self.children, self.connections, self.mib = {}, {}, 0

    def __enter__(self):
        with contextlib.ExitStack() as on_failure:
            on_failure.callback(self.__exit__)
            self.form()
            on_failure.pop_all()
        return self

    def __exit__(self, *_):
        for k in range(self.size):
            self.power_off(k)
        for child in self.children.values():
            child.wait()
        shutil.rmtree(self.dir)

    def address(self, k):
        return f"10.77.0.{self.first_machine + k + 1}"

    def on(self, k, command):
        return ["nsenter", f"--net=/run/netns/m{self.first_machine + k}", *command]

    def start(self, k, command):
        with open(f"{self.dir}/m{k}.log", "ab") as log:
            self.children[k] = subprocess.Popen(self.on(k, command), start_new_session=True, stdout=log, stderr=log)

    def runs(self, k):
        """True, or the benchmark ends."""
        if self.children[k].poll() is not None:
            raise SystemExit(f"m{k} has ended: {machine.read(f'{self.dir}/m{k}.log')[-2000:]}")
        return True

    def processes(self, k):
        """The etcd of that machine, and all others there."""
        network, etcd, others = os.stat(f"/run/netns/m{self.first_machine + k}").st_ino, [], []
        for pid in machine.pids():
            with contextlib.suppress(OSError):  # it has just ended
                if os.stat(f"/proc/{pid}/ns/net").st_ino == network:
                    (etcd if os.path.samefile(f"/proc/{pid}/exe", self.options.etcd) else others).append(pid)
        return etcd, others

    def kill(self, find):
        def are_gone():
            found = find()
            for pid in found:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            return not found
        until("the end of processes", are_gone)

    def power_off(self, k):
        self.kill(lambda: sum(self.processes(k), []))

    def call(self, k, path, body):
        """Through etcd's JSON gateway; None: it failed."""
        if k not in self.connections:
            context = ssl.create_default_context(cafile=f"{self.pki}/ca.crt")
            context.load_cert_chain(f"{self.pki}/client.crt", f"{self.pki}/client.key")
            self.connections[k] = http.client.HTTPSConnection(self.address(k), 2379, context=context)
        connection = self.connections[k]
        # A request that began before a start or an election may never be answered.
        connection.timeout = 60 if path in ("/v3/kv/deleterange", "/v3/kv/compaction") else self.answer_s
        try:
            if connection.sock:
                connection.sock.settimeout(connection.timeout)
            connection.request("POST", path, json.dumps(body))
            answer = connection.getresponse()
            text = answer.read()
            return json.loads(text) if answer.status == 200 else None
        except (OSError, http.client.HTTPException):
            connection.close()
            return None

    def status(self, k):
        return until("a status", lambda: self.call(k, "/v3/maintenance/status", {}))

    def await_vote(self, k):
        until("a vote", lambda: self.runs(k) and self.call(k, "/v3/kv/range", {"key": encoded("x")}))

    def await_write(self, k):
        until("a write", lambda: self.call(k, "/v3/kv/put", {"key": encoded("x")}))

    def leader(self):
        def find():
            return [k for k in range(self.size) if (one := self.status(k)).get("leader") == one["header"]["member_id"]]
        return until("a leader", find)[0]

    def load(self, *words, first=0):
        urls = ",".join(f"https://{self.address((first + k) % self.size)}:2379" for k in range(self.size))
        return [self.options.load, self.pki, urls, *map(str, words)]

    def fill(self, prefix, mib):
        subprocess.run(self.load("fill", prefix, mib), check=True, stdout=subprocess.DEVNULL)

    def grow_to(self, mib):
        self.fill(f"to-{mib}/", mib - self.mib)
        self.mib = mib
        self.settle()

    @contextlib.contextmanager
    def clients(self, mode, at_follower=False, at=None):
        """Yields a list that afterwards has the beginning and the end of each put. The first writes to the leader,
        unless `at_follower`, or `at` names a member."""
        puts, first = [], self.leader() + at_follower if at is None else at
        with tempfile.TemporaryFile() as lines:
            with subprocess.Popen(self.load(mode, first=first), stdin=subprocess.PIPE, stdout=lines) as client:
                time.sleep(0.5)  # for its connections
                yield puts
            if client.returncode != 0:
                raise SystemExit("the cluster has refused a write for minutes")
            lines.seek(0)
            puts += [tuple(map(float, line.split())) for line in lines]

    def lose_volume(self, k):
        """Returns the id of its member. The files are deleted by settle(), outside of any measurement."""
        member, (etcd,) = int(self.status(k)["header"]["member_id"]), self.processes(k)[0]
        os.rename(self.data_of(k), f"{self.dir}/lost")
        self.kill_etcd(etcd)
        return member

    def crash(self, k):
        """Returns when its etcd has been started again."""
        self.kill_etcd(*self.processes(k)[0])
        self.start_again(k)
        self.await_vote(k)

    def start_again(self, k):
        """An agent does that by itself."""

    @staticmethod
    def kill_etcd(etcd):
        # A killed process leaves its namespace with its first thread, but keeps its ports until the last has ended.
        def has_ended():
            try:
                return "State:\tZ" in machine.read(f"/proc/{etcd}/status") and len(os.listdir(f"/proc/{etcd}/task")) == 1
            except OSError:
                return True
        os.kill(etcd, signal.SIGKILL)
        until("the end of etcd", has_ended, 0.001)

    def settle(self):
        shutil.rmtree(f"{self.dir}/lost", ignore_errors=True)
        os.sync()
        time.sleep(HEALTH_INTERVAL_S)


class ByHand(Cluster):
    def __init__(self, options):
        super().__init__(options, 0)
        self.pki = self.dir
        names = ",".join(f"IP:{self.address(k)}" for k in range(self.size))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                        "-subj", "/CN=bench", "-addext", f"subjectAltName={names},IP:127.0.0.1",
                        "-out", f"{self.pki}/client.crt", "-keyout", f"{self.pki}/client.key"],
                       check=True, capture_output=True)
        shutil.copy(f"{self.pki}/client.crt", f"{self.pki}/ca.crt")

    def data_of(self, k):
        return f"{self.dir}/m{k}"

    def start_etcd(self, k, *more):
        members = ",".join(f"m{n}=https://{self.address(n)}:2380" for n in range(self.size))
        command = [self.options.etcd, f"--name=m{k}", f"--data-dir={self.data_of(k)}", f"--initial-cluster={members}",
                   "--listen-client-urls=https://0.0.0.0:2379", "--listen-peer-urls=https://0.0.0.0:2380",
                   f"--advertise-client-urls=https://{self.address(k)}:2379",
                   f"--initial-advertise-peer-urls=https://{self.address(k)}:2380",
                   f"--quota-backend-bytes={QUOTA_MIB << 20}", "--snapshot-count=10000", *more]
        for side in ("", "peer-"):
            command += [f"--{side}cert-file={self.pki}/client.crt", f"--{side}key-file={self.pki}/client.key",
                        f"--{side}trusted-ca-file={self.pki}/ca.crt", f"--{side}client-cert-auth"]
        self.start(k, command)

    def form(self):
        for k in range(self.size):
            self.start_etcd(k)
        for k in range(self.size):
            self.await_vote(k)

    def start_again(self, k):
        self.children[k].wait()
        self.start_etcd(k)

    def etcdctl(self, via, *words):
        """Repeated until it succeeds."""
        command = [self.options.etcdctl, f"--endpoints=https://{self.address(via)}:2379", "--write-out=json",
                   f"--cacert={self.pki}/ca.crt", f"--cert={self.pki}/client.crt", f"--key={self.pki}/client.key", *words]

        def succeeded():
            done = subprocess.run(command, capture_output=True, text=True, check=False)
            return done.returncode == 0 and json.loads(done.stdout)
        return until(" ".join(words), succeeded, 0.25)

    def replace(self, k):
        via = (k + 1) % 3
        self.etcdctl(via, "member", "remove", f"{self.lose_volume(k):x}")
        added = self.etcdctl(via, "member", "add", f"m{k}", "--learner", f"--peer-urls=https://{self.address(k)}:2380")
        self.start_etcd(k, "--initial-cluster-state=existing")
        self.etcdctl(via, "member", "promote", f"{added['member']['ID']:x}")
        self.await_vote(k)

    def recover(self):
        self.power_off(0)
        self.start_etcd(0, "--force-new-cluster")
        self.await_write(0)


class Servers(Cluster):
    def __init__(self, options, *settings):
        super().__init__(options, 3)
        self.pki = f"{self.dir}/m0/pki"
        self.settings = {"quota": f"{QUOTA_MIB}MiB"}
        self.settings.update(one.split("=") for one in settings)

    def data_of(self, k):
        return f"{self.dir}/m{k}/replica-{k}/etcd"

    def site_of(self, k):
        return None

    def quorate(self, k, *words):
        done = subprocess.run(self.on(k, [self.options.quorate, *words, "--dir", f"{self.dir}/m{k}"]),
                              capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise SystemExit(f"quorate {' '.join(words)}: {done.stdout}{done.stderr}")
        return done.stdout

    def form(self):
        for k in range(self.size):
            how = ([f"--server=https://{self.address(0)}:2382"] if k else
                   ["--cluster-init", *(f"--set={key}={value}" for key, value in self.settings.items())])
            how += [f"--site={site}"] if (site := self.site_of(k)) else []
            self.start(k, [self.options.quorate, "server", f"--name=m{k}", f"--dir={self.dir}/m{k}",
                           f"--etcd={self.options.etcd}", "--token=the-token-of-this-benchmark", *how])
            until("the first server", lambda: self.runs(0) and os.path.exists(f"{self.dir}/m0/client.env"))
            self.await_vote(k)
        self.quorate(0, "wait")

    def settle(self):
        self.quorate(0, "wait", "--timeout", f"{PATIENCE_S}s")
        super().settle()

    def comparisons(self):
        """When each of the last ones began, by the journal of the leader's agent, and ended, by its log."""
        leader, offset = self.leader(), time.time() - time.monotonic()
        log = machine.read(f"{self.dir}/m{leader}/replica-{leader}/log/agent.log")
        ends = {command: datetime.datetime.fromisoformat(at).timestamp() - offset
                for at, command in re.findall(r"^(\S+) .* command (#\d+) done; \d hashes", log, re.M)}
        decisions = json.loads(self.quorate(leader, "explain", f"--replica={leader}", "--last=200", "--output=json"))
        return [(decision["at_us"] / 1e6 - offset, ends[command.split()[0]])
                for decision in decisions for command in decision["commands"] if command.split()[0] in ends]

    def replace(self, k):
        self.lose_volume(k)
        self.await_vote(k)

    def recover(self):
        self.quorate(0, "server", "give-up", "m1", "m2")
        plan = json.loads(self.quorate(0, "recover", "plan", "--output", "json"))
        with subprocess.Popen(self.on(0, [self.options.quorate, "recover", "apply", "--approve", plan["plan_id"],
                                          "--dir", f"{self.dir}/m0"]), stdout=subprocess.DEVNULL) as applying:
            until("a write", lambda: applying.poll() or self.call(0, "/v3/kv/put", {"key": encoded("x")}))
            if applying.poll():
                raise SystemExit("quorate recover apply has failed")
            applying.kill()
