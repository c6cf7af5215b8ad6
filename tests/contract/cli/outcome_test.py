#!/usr/bin/env python3
"""Each command that changes something has --output json, and says whether it changed anything.

usage: outcome_test.py ROOT QUORATE [CASE...]
"""

import json
import pathlib
import re
import socket
import subprocess
import sys
import tempfile
import unittest

QUORATE = pathlib.Path(sys.argv[2]).resolve()

# A new verb belongs here, or is added with runs_change (tools/cli/outcome.hpp).
CHANGE_NO_CLUSTER = {
    "adopt plan", "backup check", "backup get", "backup list", "backup verify", "certificates list", "check",
    "client list", "completion", "explain", "help", "history", "journal download", "journal export", "journal list",
    "journal verify", "log", "members", "migrate explain", "migrate plan", "migrate status", "migrate values",
    "recover plan", "repair plan", "replay", "report", "restore plan", "server list", "server unit", "set-aside list",
    "status", "usage", "version", "wait"}
RUN_UNTIL_STOPPED = {"server", "backup follow"}
HAVE_AN_OBJECT_OF_THEIR_OWN = {"backup create", "backup copy"}
ONLY_NAME_A_HELM_COMMAND = {"adopt undo"}


class WithPrograms(unittest.TestCase):
    def setUp(self):
        self.here = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("quorate", "kubectl-quorate"):
            (self.here / name).symlink_to(QUORATE)

    def attempt(self, *words, program="quorate"):
        return subprocess.run([self.here / program, *words], cwd=self.here, capture_output=True, text=True, check=False)

    def outcome(self, *words):
        done = self.attempt(*words, "--dir", self.here / "cluster", "--output", "json")
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)


class Verbs(WithPrograms):
    def test_each_that_changes_something_has_the_option(self):
        for program, more in (("quorate", set()), ("kubectl-quorate", ONLY_NAME_A_HELM_COMMAND)):
            reference = self.attempt("help", "--format", "markdown", program=program).stdout
            verbs = re.findall(r"^### (.*?)\n(.*?)(?=^##|\Z)", reference, re.MULTILINE | re.DOTALL)
            self.assertGreater(len(verbs), 30)
            lacking = {verb for verb, text in verbs if "says whether anything changed" not in " ".join(text.split())}
            exempt = CHANGE_NO_CLUSTER | RUN_UNTIL_STOPPED | HAVE_AN_OBJECT_OF_THEIR_OWN | more
            with self.subTest(program):
                self.assertEqual(lacking - exempt, set())

    def test_a_failure_is_one_object_with_the_line_and_the_code_of_the_text(self):
        for words in (["scale", "3", "--dir", "missing"], ["scale", "--banana"], ["scale", "3", "--dir="],
                      ["server", "uninstall", "--dir", "mistyped"]):
            text = self.attempt(*words)
            for option in (["--output", "json"], ["--output=json"], ["-o", "json"]):
                done = self.attempt(*words, *option)
                self.assertEqual((done.returncode, done.stderr), (2, text.stderr))
                self.assertEqual(json.loads(done.stdout), {"changed": False, "failed": True, "exit_code": 2,
                                                           "message": text.stderr.removeprefix("quorate: ").strip()})

    def test_a_verb_that_only_reads_prints_no_object_for_a_failure(self):
        self.assertEqual(self.attempt("status", "--dir", "missing", "--output", "json").stdout, "")


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as holder:
        return holder.getsockname()[1]


class Repeated(WithPrograms):
    def assert_changes_once(self, *words):
        self.assertEqual([self.outcome(*words)["changed"] for _ in range(2)], [True, False], words)

    def test_a_command_changes_something_only_the_first_time(self):
        self.addCleanup(self.attempt, "down", "--dir", self.here / "cluster")
        (self.here / "store").mkdir()
        store = f"file://{self.here}/store"
        up = ["up", "--detach", "--replicas", "1", "--port-base", str(free_port())]
        self.assert_changes_once(*up)
        self.assertEqual(self.attempt(*up, "--set", "quota=3GiB", "--dir", "cluster").returncode, 2)
        self.assertEqual(self.attempt("wait", "--dir", "cluster").returncode, 0)
        self.assert_changes_once("set", "grace_period=40s")
        self.assert_changes_once("set", "quota=3GiB")
        self.assertEqual(self.outcome("set")["settings"]["quota"], {"from": "set", "value": "3GiB"})
        refused = self.attempt("maintenance", "begin", "--for", "1m", "--output", "json", "--dir", "cluster")
        self.assertIs(json.loads(refused.stdout)["changed"], False, refused.stdout)
        self.assert_changes_once("backup", "enable", store)
        self.assert_changes_once("backup", "disable")
        self.outcome("backup", "create", store)
        self.assert_changes_once("restore", "apply", "--approve", self.outcome("restore", "plan", store)["plan_id"])
        self.assertFalse(self.outcome("abort")["changed"])
        self.assert_changes_once("scale", "0")
        self.assert_changes_once("down")
        self.assertTrue(self.attempt("down", "--dir", "cluster").stdout.endswith("nothing was changed\n"))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
