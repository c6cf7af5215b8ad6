#!/usr/bin/env python3
"""The backups that each release has written can still be read. They are never changed.

Each store in tests/golden/backups/VERSION is that of a real cluster. Its snapshot has the keys
in-snapshot and deleted; revision 4 adds in-changes, and revision 5 deletes the second.

usage: old_backups_test.py ROOT QUORATE
"""

import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

ROOT, QUORATE = (pathlib.Path(word).resolve() for word in sys.argv[1:3])


def quorate(*words):
    return subprocess.run([QUORATE, *words], stdout=subprocess.PIPE, text=True, check=True).stdout


class OldBackups(unittest.TestCase):
    def test_each_revision_has_its_keys(self):
        stores = list((ROOT / "tests/golden/backups").iterdir())
        self.assertTrue(stores)
        for store in stores:
            for revision, keys in ((3, 2), (4, 3), (5, 2)):
                with self.subTest(release=store.name, revision=revision), tempfile.TemporaryDirectory() as folder:
                    file = f"{folder}/snapshot.db"
                    quorate("backup", "get", f"file://{store}", "--revision", str(revision), "--to", file)
                    usage = json.loads(quorate("usage", "--snapshot-file", file, "--output", "json"))
                    self.assertEqual((usage["revision"], usage["total"]["keys"]), (revision, keys))

    def test_history_has_the_writes_in_the_snapshot_and_after_it(self):
        for store in (ROOT / "tests/golden/backups").iterdir():
            with self.subTest(release=store.name):
                listed = json.loads(quorate("history", "deleted", "--from", f"file://{store}", "--output", "json"))
                self.assertEqual([write["what"] for write in listed["writes"]], ["created", "deleted"])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
