#!/usr/bin/env python3
"""S22: what stands in for the adapters in a simulated life sees no more of the world than they would.

The core includes nothing of the simulator (includes.py). Its ports there are sim/world/agent*.cpp and
sim/ports: of the world they may name only what is listed here, and of the oracles nothing comes back.

usage: blind.py ROOT
"""

import re
import sys
from pathlib import Path

import source

# What an adapter has access to: its own clock, disk and host, and the etcds and the store that it reaches.
PORTS = {
    "agents": "another agent, by a report",
    "api": "the API server that it is connected to",
    "api_admits": "what that one says to a request",
    "backups": "the store of the backup",
    "bucket": "the bucket of the tie-breaker",
    "config": "its settings",
    "has_host": "the place in which it runs",
    "no_set": "whether the store has a StatefulSet",
    "names": "whether DNS answers when it asks",
    "network": "which replicas are reachable: checked before anything is posted",
    "store": "the host's API, past its caches",
    "volumes": "its own disk",
    "watch_lag": "how late a watch delivers",
}
# One member's client and peer ports, its own process, and what volume and host refuse to it. Which member really
# leads, serves or is followed is not in the list.
CLUSTER = set(
    "add_learner alarm asks_for_passwords binary defragment end hash_answer medium members move_leader "
    "cancel_downgrade enable_downgrade end_stall_if_due is_downgrading_to send_timeout_now "
    "process promote read_through rebuild remove resize revision stall start status stop surroundings".split()
)
# Its own part in the consensus. What the others have accepted, and what was chosen, is not in the list.
SERVERS = {"agent_started", "holds_lease", "note_voter", "state_at", "submit", "switch_off"}
# State of the world itself, which the core never gets.
KERNEL = {
    "agent_ended", "await_request", "claimed", "conflicts_percent", "coverage", "destructive_commands",
    "forget_request", "kernel", "lost_answers_percent", "say", "set_journal_aside",
    "store_changed", "watched",
}
# Counts commands and their edges, at which faults begin, and the families of faults that are active with a rule.
FAULTS = {
    "command_in_flight", "command_released", "command_took_effect", "commands", "committed",
    "committing", "families_active", "felt",
}
WORLD = re.compile(r"\bworld_?\.(\w+)(?:\.(\w+))?")
# A call of an oracle must be a statement of its own: these stand before it.
STATEMENT = (";", "{", "}", ")")


def is_port(path):
    path = str(path)
    return bool(re.match(r"sim/world/agent\w*\.(cpp|hpp)$|sim/ports/", path))


def may_name(part, member):
    if part == "cluster":
        return member in CLUSTER
    if part == "servers":
        return member in SERVERS
    if part == "faults":
        return member in FAULTS
    return part in PORTS or part in KERNEL


def problems_in(path, text):
    if not is_port(path):
        return
    bare = source.code(text)
    for match in WORLD.finditer(bare):
        part, member = match.groups()
        where = f"{path}:{source.line_of(bare, match.start())}: {match.group()}"
        if part == "oracles":
            if not bare[: match.start()].rstrip().endswith(STATEMENT):
                yield f"{where}: an adapter may read nothing from an oracle"
        elif not may_name(part, member):
            yield f"{where}: an adapter could not know this"


def problems(root):
    for path in source.files(root):
        yield from problems_in(path, (Path(root) / path).read_text())


def main():
    found = list(problems(sys.argv[1]))
    print("\n".join(found) or "no port sees more than an adapter")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
