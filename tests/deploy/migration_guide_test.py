#!/usr/bin/env python3
"""The commands of docs/migration.md, on the machines of systemd_test.py, with real kine and kube-apiserver.

usage: migration_guide_test.py ROOT QUORATE
"""

import json
import re
import shutil
import sys

from distributions_test import make_keys
from k3s_test import PROGRAMS
from pages import block_in, commands_in
from systemd_test import ADDRESSES, WithMachines, main, plan_id_in, until

PAGE = "docs/migration.md"
API = ("curl --silent --show-error --fail --max-time 60 --cacert /keys/ca.crt --cert /keys/api.crt "
       "--key /keys/api.key https://127.0.0.1:6443/api/v1/namespaces/default")
UNITS = {
    "kine": "ExecStart=kine --listen-address 127.0.0.1:2379 --metrics-bind-address 0 "
            "--endpoint sqlite:///var/lib/kine/state.db?_journal=WAL&cache=shared&_busy_timeout=30000",
    "kube-apiserver": "EnvironmentFile=/etc/default/kube-apiserver\nRestart=always\nKillSignal=SIGKILL\n"
                      f"ExecStart=kube-apiserver $STORE --advertise-address {ADDRESSES['a']} "
                      "--tls-cert-file /keys/api.crt --tls-private-key-file /keys/api.key "
                      "--client-ca-file /keys/ca.crt --service-cluster-ip-range 10.43.0.0/16 "
                      "--service-account-issuer test "
                      "--service-account-key-file /keys/api.crt --service-account-signing-key-file /keys/api.key",
}
WITH_KINE = "STORE=--etcd-servers=http://127.0.0.1:2379\n"


def typed(heading):
    """The command of the block after this text, without its prompt and its output."""
    return commands_in(PAGE, heading)[0].removeprefix("$ ")


class FromKine(WithMachines):
    """kine and the API server run on a."""

    def setUp(self):
        super().setUp()
        self.written = {}
        make_keys(self.a.root / "keys", "ca", ("api",))
        for program in PROGRAMS:
            shutil.copy(program, self.a.root / "usr/bin")
        for name, service in UNITS.items():
            (self.a.root / f"etc/systemd/system/{name}.service").write_text(f"[Service]\n{service}\n")
        (self.a.root / "etc/default/kube-apiserver").write_text(WITH_KINE)
        self.a.must("mkdir /var/lib/kine; systemctl start kine kube-apiserver")

    def check_and_write(self, name):
        """Each earlier object is there, with its uid and its resourceVersion."""
        until("the API server", lambda: self.a.attempt(API).returncode == 0)
        listed = json.loads(self.a.must(f"{API}/configmaps"))["items"]
        self.assertEqual({one["metadata"]["name"]: one["metadata"] for one in listed}, self.written)
        made = self.a.must(f"{API}/configmaps --json '{json.dumps({'metadata': {'name': name}})}'")
        self.written[name] = json.loads(made)["metadata"]

    def test_the_objects_move_to_three_servers_and_back(self):
        self.check_and_write("before")
        invitation = self.a.must("quorate server install --cluster-init --port-base 12379")
        for server in (self.b, self.c):
            server.must(re.search(r"quorate server install .*", invitation).group())
        self.await_voters("abc")

        refusal = self.a.attempt(typed("**2. ")).stderr
        self.assertIn("setfacl", refusal)
        self.a.must(re.search(r"(sudo )?setfacl .*", refusal).group())
        plan = self.a.must(typed("**2. "))
        address = re.search(r"new address +(\S+)", plan).group(1)
        flags = re.sub(r"(?<=--etcd-servers=)\S+", address, " ".join(block_in(PAGE, "**3. ").split()))
        (self.a.root / "root/with-etcd").write_text(f'STORE="{flags}"\n')

        def with_plan_id(command):
            return command.replace(plan_id_in(command), plan_id_in(plan))

        self.a.must(with_plan_id(typed("**4. ")))
        self.a.must("systemctl stop kine")
        self.check_and_write("on-etcd")
        self.a.must(with_plan_id(typed("When the old store is gone")))

        self.a.must("cd /root; " + typed("## Back to kine"))
        (self.a.root / "etc/default/kube-apiserver").write_text(WITH_KINE)
        self.a.must("mv /var/lib/kine /var/lib/kine-old; mkdir /var/lib/kine; mv /root/state.db /var/lib/kine; "
                    "systemctl restart kine kube-apiserver")
        self.check_and_write("back")


if __name__ == "__main__":
    if len(PROGRAMS) < 2:
        print("needs Kubernetes and kine of tools/kube-versions")
        sys.exit(77)
    main()
