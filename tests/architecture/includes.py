#!/usr/bin/env python3
"""Include arrows: which folder may include which, which folder alone sees a library, and where a clock is read.

usage: includes.py ROOT
"""

import re
import sys
from pathlib import Path

import source

# A folder may include itself and these. A folder that is not listed may include no other folder.
PURE = ["core/base", "core/model", "core/facts", "core/rules", "core/lifecycles", "core"]
EDGE = ["core/base", "core/model", "core/wire", "core/engine", "adapters/base", "adapters/clock",
        "adapters/formats", "adapters/json", "adapters/ports"]
PLACE = EDGE + ["adapters/agent", "adapters/config", "adapters/disk", "adapters/http", "adapters/machine",
                "adapters/migration", "adapters/pki", "adapters/places", "adapters/process", "adapters/seed",
                "adapters/status", "core/rules"]
SIM = PURE + ["core/wire", "core/engine"]
ARROWS = {
    "core/base": [],
    "core/model": PURE[:1],
    "core/facts": PURE[:2],
    "core/rules": PURE[:3],
    "core/lifecycles": PURE[:4],
    "core": PURE[:5],
    "core/consensus": ["core/base", "core/model", "core/rules"],
    "core/server": ["core/base", "core/model", "core/rules", "core/consensus"],
    "core/wire": ["core/base", "core/model", "core/consensus", "core/server"],
    "core/engine": PURE,
    "adapters/base": ["core/base", "core/model"],
    "adapters/json": ["core/base", "adapters/base"],
    "adapters/ports": ["core/base", "core/model", "core/rules", "adapters/base"],
    "adapters/clock": EDGE,
    "adapters/formats": EDGE,
    "adapters/disk": EDGE,
    "adapters/etcd": EDGE + ["adapters/http"],
    "adapters/journal": EDGE + ["core/server"],
    "adapters/http": EDGE,
    "adapters/places": EDGE + ["adapters/config"],
    "adapters/kube": EDGE + ["adapters/machine", "adapters/pki"],
    "adapters/machine": EDGE,
    "adapters/log": EDGE + ["core"],
    "adapters/metrics": EDGE + ["core", "core/rules"],
    "adapters/migration": EDGE + ["adapters/backup", "adapters/disk", "adapters/etcd", "adapters/machine",
                                  "adapters/revisions", "adapters/revisions/import", "adapters/seed",
                                  "adapters/sql", "adapters/status", "core", "core/rules"],
    "adapters/peer": EDGE + ["adapters/http", "adapters/pki", "core/consensus", "core/rules"],
    "adapters/server/peers": EDGE + ["adapters/http", "adapters/machine", "adapters/peer", "adapters/pki",
                                "adapters/process", "core/consensus", "core/server"],
    "adapters/pki": EDGE + ["adapters/machine", "core/consensus", "core/rules"],
    "adapters/process": EDGE + ["core/rules"],
    "adapters/revisions": EDGE + ["adapters/disk", "adapters/etcd", "adapters/pki", "core/rules"],
    "adapters/revisions/import": EDGE + ["adapters/disk", "adapters/etcd", "adapters/object_store",
                                         "adapters/revisions", "adapters/sql", "core/rules"],
    "adapters/backup": EDGE + ["adapters/disk", "adapters/etcd", "adapters/metrics", "adapters/object_store",
                               "adapters/pki", "adapters/process", "adapters/revisions", "core",
                               "core/facts", "core/lifecycles", "core/rules"],
    "adapters/checkup": EDGE + ["adapters/backup", "adapters/etcd", "adapters/http", "adapters/pki",
                                "adapters/status", "core/rules"],
    "adapters/sql": EDGE,
    "adapters/object_store": EDGE + ["adapters/http"],
    "adapters/config": EDGE + ["adapters/etcd", "adapters/peer", "adapters/machine", "adapters/process",
                               "core/rules"],
    "adapters/config/vcluster": EDGE + ["adapters/config"],
    "adapters/kubeadm": EDGE + ["adapters/config", "adapters/etcd", "adapters/pki", "core/rules"],
    "adapters/seed": EDGE + ["adapters/config", "adapters/disk", "adapters/etcd", "adapters/pki",
                             "adapters/process", "adapters/revisions", "adapters/revisions/import",
                             "adapters/backup", "adapters/machine", "core/rules"],
    "adapters/status": EDGE + PURE + ["adapters/config", "adapters/http",
                                      "adapters/metrics", "adapters/pki", "adapters/process",
                                      "adapters/machine", "adapters/seed"],
    "adapters/questions": EDGE + ["adapters/disk", "adapters/http", "adapters/journal", "adapters/machine",
                                  "adapters/migration", "adapters/pki", "adapters/process", "adapters/seed",
                                  "adapters/status", "core", "core/server"],
    # A place puts an agent together, so it stands above it. The agent sees only adapters/places.
    "adapters/server/setup": PLACE + ["adapters/backup", "adapters/etcd", "adapters/object_store",
                                      "adapters/questions", "adapters/revisions", "adapters/revisions/import",
                                      "adapters/kubeadm", "adapters/server/peers"],
    "adapters/places/pod": PLACE + ["adapters/config/vcluster", "adapters/etcd", "adapters/kube",
                                    "adapters/log", "adapters/metrics", "adapters/revisions/import", "adapters/sql"],
    "adapters/server": PLACE + ["adapters/etcd", "adapters/journal", "adapters/kubeadm", "adapters/peer",
                                "adapters/server/setup", "adapters/questions", "adapters/server/peers",
                                "adapters/log", "adapters/metrics", "core/consensus", "core/server"],
    # A conversion writes what the places read, so it stands above them.
    "adapters/formats/conversion": PLACE + ["adapters/peer", "adapters/server/setup", "adapters/server",
                                            "adapters/revisions", "adapters/server/peers", "core/consensus"],
    "replay": SIM,
    "incident": SIM + ["replay"],
}
# Prefixes: every folder below sees these, and the first prefix that fits counts. adapters and sim do not see each
# other, and the program that runs clusters does not see the simulator.
WIDE = [
    ("adapters/agent", ("core", "adapters", "replay")),
    ("sim", ("core", "sim")),
    ("tools/quorate", ("core", "adapters", "replay", "incident", "tools/cli", "tools/quorate")),
    ("tools", ("core", "adapters", "sim", "replay", "incident", "tools")),
]

# The parts of tools/quorate, from the bottom up: folders, and the files beside them. Each includes only earlier ones.
COMMAND_LAYERS = ("accept_loss distribution_table home etcd_access user encryption distributions systemd print remote restore "
                  "history "
                  "clients rollout migration kubernetes places salvage_plan salvage server adopt up guide verbs plugin main").split()

# Libraries that only these files may include, and why.
ONLY = [
    (r"boost/(msm|mpl|serialization)/",
     r"(core/lifecycles/(table\.hpp|\w+\.cpp)|tools/precompiled/headers/lifecycles\.hpp)$",
     "MSM stays behind core/lifecycles/table.hpp"),
    (r".*\.pb\.h$|google/protobuf/", r"(core/wire|adapters/etcd|adapters/peer|tools)/",
     "protobuf is for the edges"),
    (r"grpcpp/|grpc/", r"adapters/etcd/|tools/", "gRPC is for its adapters"),
    (r"rocksdb/|adapters/journal/store\.hpp", r"adapters/journal/(store\.hpp|\w+\.cpp)$",
     "RocksDB's headers stay in the journal"),
    (r"spdlog/", r"adapters/log/", "one place writes logs"),
    (r"curl/", r"adapters/(http|kube)/client\.cpp$", "one place sends HTTP requests, one calls the Kubernetes API"),
    (r"boost/beast", r"adapters/http/server\.cpp$", "one place parses HTTP requests"),
    (r"spawn\.h$", r"adapters/(base/spawn|process/\w+)\.cpp$", "adapters/base/spawn.hpp starts helper programs"),
    (r"boost/asio", r"adapters/(base/loop|agent/loopback_proxy)\.cpp$|tools/xv/proxies\.cpp$",
     "Asio takes seconds to compile: it stays behind adapters/base/loop.hpp, or in a file that is compiled alone"),
]

# What the pure core may use of the standard library: nothing that reads a clock, draws random numbers, does I/O,
# starts threads, or iterates in an order that does not follow from the values.
PURE_STANDARD = set(
    "algorithm array bit compare concepts cstddef cstdint cstring iterator limits map numeric "
    "optional set span string string_view tuple type_traits utility variant vector".split()
)
PURE_EXCEPTIONS = {"core/base/check.cpp": {"cstdio", "cstdlib"}}  # prints the condition, aborts

CLOCK = re.compile(
    r"\b\w*_clock::now\b|\bclock_gettime\b|\bgettimeofday\b|\b(?:std::)?time\(\s*(?:nullptr|NULL|0)\s*\)"
)
CLOCK_FOLDERS = ("adapters/clock", "tools")
CLOCK_EXCEPTIONS = {
    "adapters/base/spawn.cpp": "poll() takes a time limit, which only the steady clock can keep",
}


def is_pure(folder):
    return folder in PURE or folder in ("core/consensus", "core/server")


def may_include(folder, target):
    if folder == target:
        return True
    if folder.startswith("adapters/agent") and target.startswith(("adapters/places/", "adapters/server")):
        return False
    for prefix, seen in WIDE:
        if folder == prefix or folder.startswith(prefix + "/"):
            return any(target == one or target.startswith(one + "/") for one in seen)
    return target in ARROWS.get(folder, [])


def command_layer_of(path):
    """None: the file is not part of tools/quorate."""
    parts = Path(path).parts
    return parts[2].split(".")[0] if parts[:2] == ("tools", "quorate") else None


def folder_of(path):
    """The rules of backups and of the check-up are kept apart for the reader, and have the arrows of all rules."""
    folder = str(Path(path).parent)
    return "core/rules" if folder in ("core/rules/backup", "core/rules/checkup") else folder


def problems_in(path, text):
    path = str(path)
    folder = folder_of(path)
    known = folder in ARROWS or any(folder == p or folder.startswith(p + "/") for p, _ in WIDE)
    if not known:
        yield f"{path}: folder {folder} has no arrows yet; add it to tests/architecture/includes.py"
    layer = command_layer_of(path)
    if layer and layer not in COMMAND_LAYERS:
        yield f"{path}: {layer} has no layer yet; add it to tests/architecture/includes.py"
    for system, name in source.includes(text):
        if layer in COMMAND_LAYERS and command_layer_of(name) in COMMAND_LAYERS[COMMAND_LAYERS.index(layer) + 1:]:
            yield f"{path}: {layer} may not include {name}, which is above it"
        target = folder_of(name)
        if not system and name.split("/")[0] in source.FOLDERS and not may_include(folder, target):
            yield f"{path}: {folder} may not include {name}"
        if system and is_pure(folder) and "/" not in name:
            if name not in PURE_STANDARD | PURE_EXCEPTIONS.get(path, set()):
                yield f"{path}: the pure core may not include <{name}>"
        for library, place, why in ONLY:
            if re.match(library, name) and not re.match(place, path):
                yield f"{path}: includes {name}, but {why}"
    if not folder.startswith(CLOCK_FOLDERS) and path not in CLOCK_EXCEPTIONS:
        bare = source.code(text)
        for match in CLOCK.finditer(bare):
            yield (f"{path}:{source.line_of(bare, match.start())}: {match.group()}: clocks are read "
                   "in adapters/clock alone")


def problems(root):
    for path in source.files(root):
        yield from problems_in(path, (Path(root) / path).read_text())


def main():
    found = list(problems(sys.argv[1]))
    print("\n".join(found) or "every include follows the arrows")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
