"""Whether this machine can give a verdict, and what its processes cost. It sees only the benchmark's processes."""

import contextlib
import glob
import os
import re
import shutil
import tempfile
import time

TICKS_PER_S = os.sysconf("SC_CLK_TCK")
OTHERS_CORES_MAX = 0.15


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def pids():
    return [int(name) for name in os.listdir("/proc") if name.isdigit()]


def cpu_s(pid):
    """Of all of its threads, also those that have ended."""
    return time.clock_gettime((~pid << 3) | 2)  # clock_getcpuclockid(3)


def pss_mib(pid):
    return int(re.search(r"^Pss:\s+(\d+)", read(f"/proc/{pid}/smaps_rollup"), re.M).group(1)) / 1024


def memory_gib():
    return int(re.search(r"MemTotal:\s+(\d+)", read("/proc/meminfo")).group(1)) / 2**20


def description():
    return f"{len(os.sched_getaffinity(0))} cores, {memory_gib():.0f} GiB of memory"


def why_too_small(mib):
    """For six members of this size and a snapshot; None: it is large enough."""
    needed = 8 * mib / 1024 + 4
    if len(os.sched_getaffinity(0)) < 2:
        return "the machine is too small: it needs two cores"
    if memory_gib() < needed:
        return f"the machine is too small: it needs {needed:.0f} GiB of memory"
    if shutil.disk_usage(tempfile.gettempdir()).free / 2**30 < 2 * needed:
        return f"the machine is too small: it needs {2 * needed:.0f} GiB free in {tempfile.gettempdir()}"
    return None


class OthersWork:
    """Processor time of other programs and of other guests of the host. The kernel's own threads do not count."""

    def __init__(self):
        self.began, self.before = time.monotonic(), self.ticks()

    @staticmethod
    def ticks():
        user, nice, *_, steal = map(int, read("/proc/stat").split()[1:9])
        own = 0
        for path in glob.glob("/proc/[0-9]*/stat"):
            with contextlib.suppress(OSError):  # it has just ended
                fields = read(path).rsplit(")", 1)[1].split()
                own += int(fields[11]) + int(fields[13])  # utime and cutime, proc_pid_stat(5)
        return user + nice + steal - own

    def why_too_busy(self):
        cores = (self.ticks() - self.before) / TICKS_PER_S / (time.monotonic() - self.began)
        return f"the machine was too busy: others took {cores:.1f} cores" if cores > OTHERS_CORES_MAX else None
