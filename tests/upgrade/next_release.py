#!/usr/bin/env python3
"""Builds a stand-in for the next release: this checkout with one more feature level, which adds the field `dummy` to
the cluster record. It makes the changes that docs/development/formats.md asks of a new field, and no other.

usage: next_release.py            builds it in the cache, and prints the path of its checkout
       next_release.py --check    only checks that the changes still apply
"""

import os
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
LEVEL = r"(feature_level_of_build\{)(\d+)"


def changed_files() -> dict[str, str]:
    texts: dict[str, str] = {}

    def replace(path: str, pattern: str, replacement: str) -> None:
        texts[path], count = re.subn(pattern, replacement, texts.get(path) or (ROOT / path).read_text())
        if count != 1:
            sys.exit(f"{path} has {count} matches of {pattern}; update {__file__}")

    level = 1 + int(re.findall(LEVEL, (ROOT / "core/model/features.hpp").read_text())[0][1])
    replace("core/model/features.hpp", LEVEL, rf"\g<1>{level}")
    replace("core/model/record.hpp", r"(    bool operator==\(const ClusterRecord&\))",
            r"    std::uint32_t dummy = 0;\n\1")
    proto = "core/wire/quorate.proto"
    for message, label in (("ClusterRecord", ""), ("ClusterRecordDocument", "optional ")):
        fields = rf"(message {message} \{{[^}}]*= (\d+);\n)"
        number = 1 + int(re.findall(fields, (ROOT / proto).read_text())[0][1])
        replace(proto, fields, rf"\1  {label}uint32 dummy = {number};\n")
    replace("core/rules/record_edits.cpp", r"(    record\.feature_level = level;\n)",
            rf"    record.dummy = level.value >= {level} ? 42 : 0;\n\1")
    return texts


def build() -> pathlib.Path:
    def in_common_bash(root: pathlib.Path, line: str) -> str:
        return subprocess.run(["bash", "-ec", f'. "$0/tools/common.bash"; {line}', root], check=True,
                              stdout=subprocess.PIPE, text=True).stdout.strip()

    checkout = pathlib.Path(in_common_bash(ROOT, 'echo "$cache"')) / "releases/next"
    changed = changed_files()
    listed = subprocess.run(["git", "ls-files", "--cached", "--others", "--exclude-standard", "-z"], cwd=ROOT,
                            check=True, stdout=subprocess.PIPE, text=True).stdout
    for name in listed.rstrip("\0").split("\0"):
        source, copy = ROOT / name, checkout / name
        copy.parent.mkdir(parents=True, exist_ok=True)
        if source.is_symlink():
            copy.unlink(missing_ok=True)
            copy.symlink_to(os.readlink(source))
        elif source.exists():
            content = changed[name].encode() if name in changed else source.read_bytes()
            # A file that stays as it is keeps its time, so that a second build has little to do.
            if not copy.exists() or copy.read_bytes() != content:
                copy.write_bytes(content)
            copy.chmod(source.stat().st_mode)
    in_common_bash(checkout, 'configure_up; build "$up_build" tools/quorate/quorate')
    return checkout


if __name__ == "__main__":
    print("the changes apply to " + ", ".join(changed_files()) if sys.argv[1:] == ["--check"] else build())
