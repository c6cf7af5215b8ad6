#!/usr/bin/env python3
"""The programs for arm64 decide as those of this machine do, bit for bit. tools/arm64 --test runs this.

usage: arm64_test.py ROOT BUILD ARM64_BUILD EMULATOR...
"""

import hashlib
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

ROOT, BUILD, ARM64_BUILD = map(pathlib.Path, sys.argv[1:4])
EMULATOR = sys.argv[4:]


class SameOnBoth(unittest.TestCase):
    def both(self, program, *words):
        """The exit code and the output of each."""
        ran = [subprocess.run([*before, build / "tools/quorate" / program, *words], capture_output=True)
               for before, build in (([], BUILD), (EMULATOR, ARM64_BUILD))]
        return [(one.returncode, one.stdout) for one in ran]

    def test_golden_journals_replay_alike(self):
        journals = list((ROOT / "tests/golden/journals").glob("*/*.journal"))
        self.assertTrue(journals)
        for journal in journals:
            with self.subTest(journal=journal):
                here, there = self.both("quorate", "replay", journal)
                self.assertTrue(here[1])
                self.assertEqual(here, there)

    def test_golden_backups_give_the_same_database(self):
        for store in (ROOT / "tests/golden/backups").iterdir():
            with tempfile.TemporaryDirectory() as folder:
                here, there = self.both("quorate", "backup", "get", f"file://{store}", "--dir", folder, "--to", "-")
            self.assertEqual((here[0], there[0]), (0, 0))
            self.assertEqual(hashlib.sha256(here[1]).digest(), hashlib.sha256(there[1]).digest())

    def test_simulated_lives_have_the_same_digests(self):
        for place in ((), ("--servers",), ("--adopting",), ("--adopting", "--servers"), ("--growing",)):
            with self.subTest(place=place):
                here, there = (re.search(rb"^PASS .* (digest=\w+)", printed).group(1) for _, printed in
                               self.both("quorate-sim", "swarm", "--seeds", "1..40", *place))
                self.assertEqual(here, there)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
