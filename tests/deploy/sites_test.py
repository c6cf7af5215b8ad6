#!/usr/bin/env python3
"""The commands of docs/sites.md, on the machines of systemd_test.py.

usage: sites_test.py ROOT QUORATE
"""

import re

from pages import commands_in
from systemd_test import WithMachines, main, plan_id_in, until

PAGE = "docs/sites.md"


class TwoSites(WithMachines):
    """The server a is in the site north, and b in the site south."""

    def setUp(self):
        super().setUp()
        found, join = commands_in(PAGE, "## Name the sites")
        token = re.search(r"--token (\S+)", self.a.must(found)).group(1)
        self.b.must(join.replace("TOKEN", token))
        self.await_voters("ab")

    def test_the_leader_returns_to_its_site(self):
        (to_north,) = commands_in(PAGE, "## Keep the leader near the clients")
        for command, site in ((to_north.replace("north", "south"), "south"), (to_north, "north")):
            self.a.must(command)
            line = f"site {site}: 1 of 1 serves, leads"
            until(f"a leader in {site}", lambda line=line: line in self.a.attempt("quorate status").stdout)

    def test_the_site_that_is_left_takes_over_with_every_write(self):
        etcdctl = ". /var/lib/quorate/client.env; etcdctl --command-timeout 1m"
        self.a.must(f"quorate wait; {etcdctl} put greeting hello")
        self.a.cut_power()
        plan, apply = commands_in(PAGE, "## Take over")
        printed = until("a plan", lambda: "--approve" in (text := self.b.attempt(plan).stdout) and text)
        self.b.must(apply.replace("--approve ID", "--approve " + plan_id_in(printed)))
        self.assertEqual(self.b.must(f"{etcdctl} get greeting --print-value-only"), "hello\n")


if __name__ == "__main__":
    main()
