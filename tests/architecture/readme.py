#!/usr/bin/env python3
"""The README's table has a way for each task in each place, and each promise and task has a short test.

A case in tests/e2e/readme names what it tries in a line `// README: WORDS`: the promise or task that begins
with these words.

usage: readme.py ROOT
"""

import re
import sys
from pathlib import Path

PLACES = ["on servers", "in Kubernetes"]
CASES = "tests/e2e/readme"


def section(text, heading):
    found = re.search(rf"^## {heading}\n(.*?)(?=^## |\Z)", text, re.MULTILINE | re.DOTALL)
    return found.group(1) if found else ""


def problems_in(text, tried):
    """`tried`: the words that the cases name."""
    rows = [[cell.strip() for cell in line.strip("|").split("|")]
            for line in section(text, "What else it does").split("\n") if line.startswith("| ")]
    promises = re.findall(r"^- (.*)", section(text, "What it promises"), re.MULTILINE)
    if not rows or rows[0][1:] != PLACES:
        yield f"README.md: the table of tasks needs the columns {' and '.join(PLACES)}"
    if not promises:
        yield "README.md: no promise was found"
    for task, *cells in rows[1:]:
        for place, cell in zip(PLACES, [*cells, "", ""]):
            if not re.search(r"\]\(docs/", cell):
                yield f"README.md: '{task}' links to no page for how it is done {place}"
    claims = promises + [row[0] for row in rows[1:]]
    for claim in claims:
        if not claim.startswith(tuple(tried)):
            yield f"README.md: no case in {CASES} tries '{claim}'"
    for words in tried:
        if not any(claim.startswith(words) for claim in claims):
            yield f"{CASES}: no promise or task of README.md begins with '{words}'"


def main():
    root = Path(sys.argv[1])
    tried = [words for file in sorted((root / CASES).glob("*.cpp"))
             for words in re.findall(r"^// README: (.+)", file.read_text(), re.MULTILINE)]
    found = list(problems_in((root / "README.md").read_text(), tried))
    print("\n".join(found) or "each promise and task has a case, and each task a way in each place")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
