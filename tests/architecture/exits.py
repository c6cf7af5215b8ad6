#!/usr/bin/env python3
"""No verb chooses an exit code: it returns a failure, and tools/cli/failure.cpp maps its cause.

usage: exits.py ROOT
"""

import re
import sys
from pathlib import Path

import source

VERBS = ("tools/cli/", "tools/quorate/", "tools/simulator/")
MAPPING = "tools/cli/failure.cpp"


def problems_in(path, text):
    if not str(path).startswith(VERBS) or str(path) == MAPPING:
        return
    bare = source.code(text)
    for match in re.finditer(r"\bExit\b", bare):
        yield (f"{path}:{source.line_of(bare, match.start())}: chooses an exit code; return a "
               "failure with its cause (tools/cli/failure.hpp)")


def main():
    root = Path(sys.argv[1])
    found = [problem for path in source.files(root)
             for problem in problems_in(path, (root / path).read_text())]
    print("\n".join(found) or "no verb chooses an exit code")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
