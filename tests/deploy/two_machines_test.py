#!/usr/bin/env python3
"""The commands of docs/servers/two-machines.md, on the machines of systemd_test.py, with a real S3 server.

usage: two_machines_test.py ROOT QUORATE
"""

import re
import shutil
import sys
from pathlib import Path

from pages import ROOT, commands_in
from release_test import run
from systemd_test import ADDRESSES, WithMachines, main, until

PAGE = "docs/servers/two-machines.md"
S3_SERVER = Path(run(ROOT / "tools/kube-versions", "--dir").strip()) / "versitygw/versitygw"
ETCDCTL = ". /var/lib/quorate/client.env; etcdctl --dial-timeout 1m --command-timeout 1m"


class TwoMachines(WithMachines):
    """The servers are a and b, and the bucket is on d."""

    def test_the_machine_that_is_left_goes_on_with_every_write_and_the_other_joins_again(self):
        shutil.copy(S3_SERVER, self.d.root / "usr/bin")
        self.d.must("mkdir -p /srv/s3/bucket; systemd-run --unit s3 versitygw --port=:7070 --access=pair "
                    "--secret=correct-horse --region=eu-central-1 posix /srv/s3")
        until("the S3 server", lambda: self.d.must("ss --no-header --listening --tcp sport 7070"))
        invitation = self.a.must("quorate server install --cluster-init")
        self.b.must(re.search(r"quorate server install .*", invitation).group())
        self.await_voters("ab")

        export, set_tiebreak = commands_in(PAGE, "## Set the tie-breaker")
        export = export.replace("...", "pair", 1).replace("...", "correct-horse")
        self.a.must(f"{export} AWS_ENDPOINT_URL=http://{ADDRESSES['d']}:7070; {set_tiebreak}")
        (promise,) = commands_in(PAGE, "`status` then says:")
        self.assertIn(promise, self.b.must("quorate wait; quorate status"))

        self.a.must(f"{ETCDCTL} put greeting hello")
        self.a.cut_power()
        until("a write on b alone", lambda: self.b.attempt(f"{ETCDCTL} put later write").returncode == 0)
        self.a.boot()
        self.await_voters("ab")
        values = self.a.must(f"{ETCDCTL} get greeting later0 --print-value-only")
        self.assertEqual(values, "hello\nwrite\n")


if __name__ == "__main__":
    if not S3_SERVER.exists():
        print("needs tools/kube-versions versitygw")
        sys.exit(77)
    main()
