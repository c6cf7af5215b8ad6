#!/usr/bin/env python3
"""One case each of the package under systemd, of an adoption and of kubeadm, for `tools/test --full`.

usage: installed_test.py ROOT QUORATE

The three cases are in one program so that they share the package, which is slow to make.
"""

import kubeadm_nodes

CASES = (
    # The README's three commands, a client on another machine, and the scripts of the package.
    "systemd_test.InstalledServers.test_a_newer_package_restarts_the_agent_and_not_etcd",
    # Under a client that writes and watches: the adoption, a repair, and the way back.
    "adoption_test.Shapes.test_flags_the_owners_ca_and_a_password_on_3_6",
    # Real kubeadm, kubelet and API server, under a client that writes and watches.
    "kubeadm_test.OneNode.test_is_adopted_and_given_back_as_it_was",
)


def load_tests(loader, _found, _pattern):
    return loader.loadTestsFromNames(CASES)


if __name__ == "__main__":
    kubeadm_nodes.main(versions=[kubeadm_nodes.OLD])
