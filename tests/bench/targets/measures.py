"""What is measured. Each measure yields series: a series is a function that runs one round, and returns
{(row, MiB): (ours, baseline)}. `ours_first` alternates, so that neither side always meets a warmer machine."""

import concurrent.futures
import http.client
import re
import resource
import ssl
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass

import numpy

from . import machine
from .clusters import ByHand, Servers, encoded, until
from .pairs import Pair, PairByHand, PairWithTiebreak, bucket
from .sites import NearServers, TwoSites, elect_last, slow_link


@dataclass(frozen=True)
class Row:
    what: str
    against: str
    unit: str
    limit: float
    is_minimum: bool = False
    narrow: float = 0.1  # rounds go on until the interval is within this share of the ratio
    from_mib: int = 0  # smaller sizes are only plotted


ROWS = {
    "crash": Row("longest pause of writes when the leader's process is killed", "bare etcd, restarted at once", "s", 0.1,
                 narrow=0.3),
    "crash-failures": Row("1 + failed puts when the leader's process is killed", "bare etcd, restarted at once", "", 1,
                          narrow=0.5),
    "pause": Row("longest pause of writes in a repair", "the same repair by `etcdctl`", "s", 1.2, from_mib=1024),
    "repair": Row("from a lost volume to three voters", "the same repair by `etcdctl`", "s", 1.5, from_mib=1024),
    "comparison": Row("p99 of puts during a comparison", "at rest", "ms", 1.5),
    "snapshot": Row("p99 of puts during a snapshot", "at rest", "ms", 1.5),
    "defragmentation": Row("p99 of puts during a defragmentation", "at rest", "ms", 1.5),
    "puts": Row("puts a second", "bare etcd", "/s", 0.99, is_minimum=True, narrow=0.01),
    "give-up": Row("from `give-up` to the first write", "`--force-new-cluster`", "s", 3),
    "sites": Row("median put in the main site of 2 + 1, 20 s after the far member was elected", "three near voters", "ms", 1.1),
    "tiebreak": Row("two machines: from the loss of one to the next write",
                    "a script that waits 5 s, and runs `--force-new-cluster`", "s", 1.5),
    "tiebreak-puts": Row("puts a second with a tie-breaker", "without one", "/s", 0.99, is_minimum=True, narrow=0.01),
    # These two and the simulator's speed have no target. Their limits only show that a figure has become worse.
    "processor": Row("processor time of Quorate on an idle server", "that server's etcd", "% of a core", 0.5),
    "memory": Row("proportional set size of Quorate on an idle server", "an empty etcd", "MiB", 1.3),
    "strangers-time": Row("answer time of a server under 100 strangers", "no strangers", "ms", 1.2),
    "strangers-memory": Row("proportional set size of a server under 100 strangers", "no strangers", "MiB", 1.2),
    "lock-out": Row("1 + failed requests in a lock-out", "in a rotation of the CA", "", 1, narrow=0.5),
    "simulator": Row("simulated events a second, with equal digests", "an earlier build", "/s", 0.9, is_minimum=True),
}

CARE_MIB = 256
PAIR_MIB = 100
REST_S = 8


def in_order(ours_first, ours, baseline):
    """Calls both, and returns their results as (ours, baseline)."""
    return (ours(), baseline()) if ours_first else (baseline(), ours())[::-1]


def crashes(options):
    """The leader's etcd is killed while puts begin at a follower every 10 ms."""
    def crash(cluster):
        with cluster.clients("overlap", at_follower=True) as puts:
            cluster.crash(cluster.leader())
            time.sleep(0.5)  # part of the measured span
        cluster.settle()
        ends = sorted(end for _, end in puts if end != numpy.inf)
        return max(numpy.diff(ends)), 1 + len(puts) - len(ends)

    def series(ours_first):
        pauses, failures = zip(*in_order(ours_first, lambda: crash(ours), lambda: crash(bare)))
        return {("crash", 0): pauses, ("crash-failures", 0): failures}

    with Servers(options) as ours, ByHand(options) as bare:
        yield series


def repairs(options):
    """A follower loses its volume while a client writes to the leader."""
    def repair(cluster):
        follower = (cluster.leader() + 1) % 3
        with cluster.clients("trickle") as puts:
            began = time.monotonic()
            cluster.replace(follower)
            took = time.monotonic() - began
            time.sleep(3)  # Quorate compares all voters once more
        cluster.settle()
        return max(end - start for start, end in puts), took

    with Servers(options) as ours, ByHand(options) as bare:
        for mib in options.mib:
            def series(ours_first, mib=mib):
                pauses, times = zip(*in_order(ours_first, lambda: repair(ours), lambda: repair(bare)))
                return {("pause", mib): pauses, ("repair", mib): times}
            ours.grow_to(mib)
            bare.grow_to(mib)
            yield series


def p99_ms(puts, spans):
    """Of the puts that were under way at some time of these spans."""
    times = [end - start for start, end in puts if any(start < to and since < end for since, to in spans)]
    return numpy.percentile(times, 99) * 1000


def p99_during(cluster, work, ours_first):
    """`work` returns the spans in which it took place."""
    def timed(action):
        with cluster.clients("trickle") as puts:
            began = time.monotonic()
            spans = action() or [(began, time.monotonic())]
        return p99_ms(puts, spans)
    return in_order(ours_first, lambda: timed(work), lambda: timed(lambda: time.sleep(REST_S)))


def comparisons(options):
    """The agents compare every three seconds."""
    def series(_):
        with ours.clients("trickle") as puts:
            began = time.monotonic()
            time.sleep(4 * 3)  # the measured span: four comparisons
            ended = time.monotonic()
        spans = [span for span in ours.comparisons() if span[0] > began and span[1] < ended]
        between = [(end + 0.1, start) for (_, end), (start, _) in zip(spans, spans[1:])]
        return {("comparison", ours.mib): (p99_ms(puts, spans), p99_ms(puts, between))}

    with Servers(options, "hash_check_period=3s", "slowest_rate=1024GiB") as ours:
        ours.grow_to(options.mib[-1])
        yield series


def care(options):
    def snapshot():
        with tempfile.TemporaryDirectory() as store:
            began = time.monotonic()
            ours.quorate(ours.leader(), "backup", "create", f"file://{store}")
            return [(began, time.monotonic())]

    def defragmentation():
        """From the first member that stops answering until all files are small."""
        def sizes():
            return [int((ours.call(k, "/v3/maintenance/status", {}) or {"dbSize": 0})["dbSize"]) >> 20 for k in range(3)]
        deleted = ours.call(0, "/v3/kv/deleterange", {"key": encoded("waste/"), "range_end": encoded("waste0")})
        ours.call(0, "/v3/kv/compaction", {"revision": int(deleted["header"]["revision"])})
        until("a defragmentation", lambda: min(sizes()) < 1.5 * CARE_MIB, 0.1)
        began = time.monotonic()
        until("small files", lambda: all(0 < size < 1.5 * CARE_MIB for size in sizes()), 0.1)
        return [(began, time.monotonic())]

    def with_waste(_):
        ours.fill("waste/", CARE_MIB)
        ours.settle()
        pair = p99_during(ours, defragmentation, ours_first=False)
        ours.settle()
        return {("defragmentation", CARE_MIB): pair}

    with Servers(options, "defragment_after=2s", f"quota={8 * CARE_MIB}MiB") as ours:
        ours.grow_to(CARE_MIB)
        yield lambda ours_first: {("snapshot", CARE_MIB): p99_during(ours, snapshot, ours_first)}
        yield with_waste


def rate(cluster):
    with cluster.clients("saturate") as puts:
        began = time.monotonic()
        time.sleep(3)  # the measured span itself
        ended = time.monotonic()
    return sum(began <= end < ended for _, end in puts) / (ended - began)


def puts_a_second(options):
    with Servers(options) as ours, ByHand(options) as bare:
        yield lambda ours_first: {("puts", 0): in_order(ours_first, lambda: rate(ours), lambda: rate(bare))}


def give_up(options):
    """Two of three machines go off. A person notices that after ten seconds."""
    def recovery(kind):
        with kind(options) as cluster:
            cluster.await_write(0)
            for k in (1, 2):
                cluster.power_off(k)
            time.sleep(10)  # part of the case: the time until a person acts
            began = time.monotonic()
            cluster.recover()
            return time.monotonic() - began

    yield lambda ours_first: {("give-up", 0): in_order(ours_first, lambda: recovery(Servers), lambda: recovery(ByHand))}


def sites(options):
    """Both clusters get their puts at a near member that does not lead."""
    def median_ms(cluster):
        with cluster.clients("trickle", at=int(cluster.leader() == 0)) as puts:
            time.sleep(4)  # the measured span itself
        return numpy.median([end - start for start, end in puts]) * 1000

    def series(ours_first):
        elect_last(ours)
        elect_last(near)
        time.sleep(20)  # part of the case
        return {("sites", 0): in_order(ours_first, lambda: median_ms(ours), lambda: median_ms(near))}

    with slow_link(), TwoSites(options) as ours, NearServers(options) as near:
        yield series
        print(ours.quorate(0, "status"), file=sys.stderr)


def tiebreak(options):
    def outage(kind):
        with kind(options) as cluster:
            cluster.grow_to(PAIR_MIB)
            began = time.monotonic()
            cluster.power_off(1)
            cluster.go_on_alone()
            return time.monotonic() - began

    with bucket(options.versitygw()):
        yield lambda ours_first: {("tiebreak", PAIR_MIB): in_order(
            ours_first, lambda: outage(PairWithTiebreak), lambda: outage(PairByHand))}
        with PairWithTiebreak(options) as ours, Pair(options) as plain:
            yield lambda ours_first: {("tiebreak-puts", 0): in_order(ours_first, lambda: rate(ours), lambda: rate(plain))}


def idle(options):
    """On the server that runs the backup, which has the most processes."""
    def series(_):
        (etcd,), own = max(map(ours.processes, range(3)), key=lambda found: len(found[1]))
        before = [machine.cpu_s(pid) for pid in (etcd, *own)]
        time.sleep(15)  # the measured span itself
        shares = [(machine.cpu_s(pid) - was) / 15 * 100 for pid, was in zip((etcd, *own), before)]
        if ours.mib == 0:
            empty_etcd.append(machine.pss_mib(etcd))
        return {("processor", ours.mib): (sum(shares[1:]), shares[0]),
                ("memory", ours.mib): (sum(map(machine.pss_mib, own)), empty_etcd[-1])}

    empty_etcd = []
    with Servers(options) as ours:
        for mib in (0, options.mib[-1]):
            ours.grow_to(mib)
            yield series


STRANGERS = """
import asyncio, random, ssl, sys
context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
# One packet with as many empty messages as fit: the most that a byte can make a server decode.
body = b"\\x82\\x01\\xfc\\x1f" + b"\\x12\\x00" * 2046
async def call(address):
    while True:
        await asyncio.sleep(random.random())
        try:
            reader, writer = await asyncio.open_connection(sys.argv[1], 2382, ssl=context, local_addr=(address, 0))
            writer.write(b"POST /join HTTP/1.1\\r\\nContent-Length: %d\\r\\n\\r\\n%s" % (len(body), body))
            if (await reader.read(12)).endswith(b"400"):
                print("answered", flush=True)
            writer.close()
        except OSError:
            pass
async def main():
    await asyncio.gather(*map(call, sys.argv[2:]))
asyncio.run(main())
"""


def strangers(options):
    """The second server's key calls the door of the first. The memory without strangers is from before the first."""
    def answer_ms():
        context = ssl.create_default_context(cafile=f"{ours.pki}/ca.crt")
        context.check_hostname = False
        context.load_cert_chain(*(f"{ours.dir}/m1/pki/agent-1.{part}" for part in ("crt", "key")))
        door, times = http.client.HTTPSConnection(ours.address(0), 2382, context=context), []
        for _ in range(200):
            time.sleep(0.02)  # the pace of the measured calls
            began = time.monotonic()
            door.request("POST", "/question", "")
            with door.getresponse() as answer:
                if answer.status != 200 or answer.read():
                    raise SystemExit("the door refuses a listed server")
            times.append(time.monotonic() - began)
        return numpy.mean(times[1:]) * 1000

    def under_strangers():
        with subprocess.Popen([sys.executable, "-c", STRANGERS, ours.address(0), *addresses], stdout=subprocess.PIPE) as all_:
            try:
                if not all_.stdout.readline():
                    raise SystemExit("no stranger has reached the door")
                return answer_ms(), machine.pss_mib(ours.children[0].pid)
            finally:
                all_.kill()

    def series(ours_first):
        (busy_ms, busy_mib), quiet_ms = in_order(ours_first, under_strangers, answer_ms)
        return {("strangers-time", 0): (busy_ms, quiet_ms), ("strangers-memory", 0): (busy_mib, quiet_mib)}

    addresses = [f"10.77.0.{n}" for n in range(100, 200)]
    for address in addresses:
        subprocess.run(["ip", "address", "add", f"{address}/24", "dev", "br0"], check=True)
    with Servers(options) as ours:
        quiet_mib = machine.pss_mib(ours.children[0].pid)
        yield series


def lock_out(options):
    """A client reads the files of a server for each request, and asks each member in turn."""
    def failures_during(*commands):
        def work():
            for words in commands:
                ours.quorate(0, *words)
        failed = 0
        with concurrent.futures.ThreadPoolExecutor() as pool:
            done = pool.submit(work)
            while not done.done():
                ours.connections.clear()
                failed += not any(ours.call(k, "/v3/kv/put", {"key": encoded("x")}) for k in range(3))
                time.sleep(0.1)  # the client's pace
            done.result()
        ours.settle()
        return 1 + failed

    def series(ours_first):
        rotate = ("certificates", "rotate", "--ca")
        return {("lock-out", 0): in_order(ours_first, lambda: failures_during(("lock-out", "--secrets")),
                                          lambda: failures_during(rotate, (*rotate, "--finish")))}

    with Servers(options) as ours:
        yield series


def simulator(options):
    """Both builds live the same lives. The time is processor time."""
    def lives(program):
        def children_s():
            return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        began = children_s()
        printed = "".join(subprocess.check_output([program, "run", "--seed", str(seed)], text=True) for seed in range(1, 31))
        events = sum(map(int, re.findall(r" events=(\d+)", printed)))
        return events / (children_s() - began), re.findall(r" digest=(\w+)", printed)

    def series(ours_first):
        rates, digests = zip(*in_order(ours_first, lambda: lives(f"{options.quorate}-sim"),
                                       lambda: lives(options.earlier_simulator)))
        if digests[0] != digests[1]:
            raise SystemExit(f"{options.earlier_simulator} lives other lives; its speed cannot be compared")
        return {("simulator", 0): rates}

    if options.earlier_simulator:
        yield series


MEASURES = {"crashes": crashes, "repairs": repairs, "comparisons": comparisons, "care": care, "puts": puts_a_second,
            "give-up": give_up, "sites": sites, "tiebreak": tiebreak,
            "idle": idle, "strangers": strangers, "lock-out": lock_out, "simulator": simulator}
