#!/usr/bin/env python3
"""The manual states the present. What was run on which day, and what was fixed then, belongs in commits.

usage: diary.py ROOT
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

# What Quorate prints has dates of its own.
OUTPUT = re.compile(r"^```console\n.*?^```$", re.MULTILINE | re.DOTALL)
SIGNS = {
    # A date with a time of day is an example of an option or of output.
    "the date of a run": r"\b20\d\d-\d\d-\d\d\b(?![T ]\d)",
    # Examples use small seeds, and ranges that begin at 1.
    "the seed of a past run": r"\bseeds?[\s=]+\d{5,}",
    "the story of a repair": r"\b[Mm]ended\b",
    # A replica may have missed a restore, so only the verdict of a benchmark counts.
    "the verdict on a target": r"\*\*(?:met|missed|undecided)\*\*|\bmissed\s+(?:the|its|a)\s+target"
                               r"|\btargets?\s+(?:is|was|are|were)\s+missed",
    # The issues of other projects have their name in front, as in etcd#13766. Indented output has numbered commands.
    "the number of an issue": r"\b[Ii]ssues?\s+#?\d+|^(?!    ).*(?<![\w/])#\d+\b",
}


def problems_in(name: str, text: str) -> Iterator[str]:
    text = OUTPUT.sub(lambda block: "\n" * block[0].count("\n"), text)
    for what, pattern in SIGNS.items():
        for match in re.finditer(pattern, text, re.MULTILINE):
            line = text.count("\n", 0, match.start()) + 1
            yield f"{name}:{line}: {what} does not belong in the manual: {' '.join(match.group().split())[-60:]}"


def main() -> int:
    root = Path(sys.argv[1])
    pages = [*root.glob("*.md"), *(root / "docs").rglob("*.md"), *(root / "tests").rglob("*.md")]
    # A changelog gives the date of each release.
    found = [problem for page in sorted(pages) if page.name != "CHANGELOG.md"
             for problem in problems_in(str(page.relative_to(root)), page.read_text())]
    print("\n".join(found) or "no page keeps a diary")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
