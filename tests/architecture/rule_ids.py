#!/usr/bin/env python3
"""Each rule id is named by a unit test. That each answers in a scenario as well is for
tests/scenario/rules_test.cpp to say.

usage: rule_ids.py DUMP ROOT
"""

import json
import re
import subprocess
import sys
from pathlib import Path


def dump(program):
    """The compiled tables, as tests/architecture/dump.cpp prints them."""
    return json.loads(subprocess.run([program], check=True, capture_output=True, text=True).stdout)


def rules_of(tables):
    """{id: reason} of all tables."""
    rows = [row for lifecycle in tables["lifecycles"] for row in lifecycle["rules"]]
    for kind in ("volume", "recovery", "planner", "looks", "gates", "standing", "calls"):
        rows += tables[kind]
    return {row["id"]: row["because"] for row in rows if row["id"]}


def problems(tables, sources):
    """`sources`: {name: text} of the unit tests."""
    named = set()
    for text in sources.values():
        named |= set(re.findall(r"\b(?:SV|[A-Z])\d\d\b", text))
    for rule, because in rules_of(tables).items():
        if rule not in named:
            yield f"{rule} ({because}) is named by no unit test"


def main():
    unit = Path(sys.argv[2]) / "tests/unit"
    sources = {str(path): path.read_text() for path in (unit / "core").rglob("*.cpp")}
    found = list(problems(dump(sys.argv[1]), sources))
    print("\n".join(found) or "every rule is named by a unit test")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
