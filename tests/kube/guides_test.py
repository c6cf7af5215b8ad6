#!/usr/bin/env python3
"""Runs the commands of the guides for Kubernetes on one release, in the order of a user who begins with them.

`tools/e2e-kube test` starts this program with a new Kubernetes, which has the image as localhost/quorate.
"""

import json
import os
import subprocess
import sys
import tempfile
import textwrap
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "deploy"))

from pages import ROOT, block_in, commands_in

INSTALL = "docs/kubernetes/install.md"
CLIENTS = "docs/kubernetes/clients.md"
OPERATE = "docs/kubernetes/operate.md"
UPGRADE = "docs/upgrade-quorate.md"
WAIT = "kubectl quorate wait --namespace db --timeout 10m"
GET = "kubectl --namespace db exec db-0 -- etcdctl get greeting --print-value-only"


class Guides(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "kubectl-quorate").symlink_to(os.environ["QUORATE_BINARY"])
        self.type(f"helm package {ROOT}/deploy/chart")
        self.values = self.folder / "values.yaml"
        self.values.write_text(textwrap.dedent(block_in(INSTALL, "**2.**")).replace("REGISTRY", "localhost"))

    def type(self, *lines):
        """What the last line prints. Each line must succeed."""
        for line in lines:
            done = subprocess.run(["bash", "-c", line], cwd=self.folder, capture_output=True, text=True, timeout=900,
                                  env={**os.environ, "PATH": f"{self.folder}:{os.environ['PATH']}"}, check=False)
            print(f"$ {line}\n{done.stdout}{done.stderr}", end="", flush=True)
            self.assertEqual(done.returncode, 0, line)
        return done.stdout

    def install(self):
        self.assertRegex(self.type(*commands_in(INSTALL, "**3.**")), "^healthy: 3 of 3 serve")

    def add_a_client(self):
        below_quorate = textwrap.dedent(block_in(CLIENTS, "Add the name to your")).removeprefix("quorate:\n")
        self.values.write_text(self.values.read_text() + below_quorate)
        self.type(*commands_in(OPERATE, "To change anything"), *commands_in(OPERATE, "## Rollouts"))
        self.type(commands_in(CLIENTS, "## Settings and authentication")[0])
        self.type("kubectl --namespace db wait secret/db-client-myapp --for 'jsonpath={.data.tls\\.key}' --timeout 5m")

    def kept_objects(self):
        listed = self.type("kubectl --namespace db get configmaps,leases,secrets,persistentvolumeclaims --output json")
        return {item["metadata"]["name"] for item in json.loads(listed)["items"]} - {"kube-root-ca.crt"}

    def test_a_release_from_its_installation_to_its_removal(self):
        self.install()
        self.type(*commands_in(INSTALL, "**4.**"))
        self.add_a_client()
        self.type(*commands_in(UPGRADE, "## In Kubernetes"), *commands_in(UPGRADE, "way. To go back"), WAIT)
        self.type(*commands_in(OPERATE, "## A larger volume"), WAIT)

        uninstall = commands_in(OPERATE, "## Remove")
        self.type(*uninstall)
        self.install()
        self.assertEqual(self.type(GET), "hello\n")

        self.type(*uninstall, *commands_in(OPERATE, "the data permanently"))
        self.assertEqual(self.kept_objects(), set())


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
