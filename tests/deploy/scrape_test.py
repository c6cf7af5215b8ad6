#!/usr/bin/env python3
"""What a scraper and a script get from one real server, also while its etcd or its agent hangs.

usage: scrape_test.py ROOT QUORATE

It needs root, because the server gets a network of its own.
"""

import contextlib
import http.client
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

from image_test import QUORATE, ROOT, built_etcd
from release_test import run
from systemd_test import until

OUTSIDE = "10.77.0.1"  # a caller from this address is not on loopback
PORT = 2381


def get(path, host="127.0.0.1"):
    """The status and the body, or None and nothing if the port is closed."""
    with contextlib.closing(http.client.HTTPConnection(host, PORT, timeout=60)) as connection:
        try:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.status, response.read().decode()
        except ConnectionError:
            return None, ""


def scrape_with(line):
    return until(line, lambda: line in (page := get("/metrics")[1]) and page)


class OneServer(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.dir = folder / "disk"
        (folder / "config").mkdir()
        etcd = run(ROOT / "tools/etcd-versions", "--path", built_etcd()).strip()
        server = subprocess.Popen([QUORATE, "server", "--cluster-init", "--name", "a", "--etcd", etcd,
                                   "--dir", cls.dir, "--config-dir", folder / "config"])
        cls.addClassCleanup(server.wait)
        cls.addClassCleanup(server.terminate)

    def setUp(self):
        until("a healthy cluster", lambda: self.quorate("status", "--check").returncode == 0)

    def quorate(self, *words):
        return subprocess.run([QUORATE, *words, "--dir", self.dir], capture_output=True, text=True, check=False)

    def pid_of(self, process):
        return json.loads(self.quorate("status", "--output", "json").stdout)["members"][0][f"{process}_pid"]

    @contextlib.contextmanager
    def hanging(self, process):
        pid = self.pid_of(process)
        os.kill(pid, signal.SIGSTOP)
        try:
            yield
        finally:
            os.kill(pid, signal.SIGCONT)

    def set_address(self, address):
        done = self.quorate("set", f"metrics_address={address}")
        self.assertIn("no replica needs a restart", done.stdout, done.stderr)
        is_open = address != "127.0.0.1"
        until("the port to move", lambda: get("/livez")[0] == 200 and (get("/livez", OUTSIDE)[0] == 200) == is_open)

    def test_one_page_has_the_metrics_of_both_and_prometheus_can_read_it(self):
        page = scrape_with('quorate_etcd_metrics_up{replica="0"} 1')
        self.assertIn('\nquorate_ready{replica="0"} 1\n', page)
        self.assertIn("\netcd_disk_wal_fsync_duration_seconds_bucket{", page)
        if shutil.which("promtool"):
            read = subprocess.run(["promtool", "check", "metrics"], input=page, capture_output=True, text=True,
                                  check=False)
            self.assertIn(read.returncode, (0, 3), read.stderr)  # 3: it has only advice on names

    def test_the_metrics_of_the_agent_come_while_etcd_hangs(self):
        with self.hanging("etcd"):
            page = scrape_with('quorate_ready{replica="0"} 0')
            self.assertIn('quorate_agent_up{replica="0"} 1', page)
            scrape_with('quorate_etcd_metrics_up{replica="0"} 0')

    def test_a_scrape_shows_an_agent_that_hangs(self):
        with self.hanging("agent"):
            self.assertIn('quorate_etcd_running{replica="0"} 1', scrape_with('quorate_agent_up{replica="0"} 0'))

    def test_only_the_option_turns_an_outage_into_an_exit_code(self):
        with self.hanging("etcd"):
            until("the code for down", lambda: self.quorate("status", "--check").returncode == 21)
            self.assertEqual(self.quorate("status").returncode, 0)

    def test_the_setting_opens_metrics_and_probes_to_other_machines_and_nothing_else(self):
        self.assertIsNone(get("/metrics", OUTSIDE)[0])
        self.set_address("0.0.0.0")
        self.addCleanup(self.set_address, "127.0.0.1")
        statuses = [get(path, OUTSIDE)[0] for path in ("/metrics", "/readyz", "/status", "/debug/pprof/")]
        self.assertEqual(statuses, [200, 200, 404, 404])
        self.assertEqual(get("/status")[0], 200)


if __name__ == "__main__":
    if os.geteuid() != 0 or built_etcd() is None:
        print("needs root and tools/etcd-versions ci")
        sys.exit(77)
    if os.getpid() != 1:  # Every process of the server ends with the first process of this namespace.
        namespaces = ["--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
        os.execvp("unshare", ["unshare", *namespaces, sys.executable, *sys.argv])
    run("sh", "-ec", f"ip link set lo up; ip address add {OUTSIDE}/24 dev lo")
    unittest.main(argv=[sys.argv[0], "--verbose", *sys.argv[3:]])
