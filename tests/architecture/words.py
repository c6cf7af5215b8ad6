#!/usr/bin/env python3
"""Words for people do not stand for machines. Name the subject (replica, agent, member) and the act (report, post, print).

Lists every such word in texts, identifiers and file names. A few are tolerated, because some names are on the wire or not ours.

usage: words.py ROOT
"""

import re
import sys
from pathlib import Path

import citations

LIMIT = 30
WORDS = {"tell", "tells", "told", "telling", "who", "whoever", "whom", "nobody", "somebody", "hear", "hears", "heard"}
IGNORED = re.compile(r"(^|/)(LICENSE|go\.sum|\.git)$|^tests/golden/journals/|^tests/architecture/words\.py$")
PART = re.compile(r"[A-Z]?[a-z]+|[A-Z]+(?![a-z])")  # splits snake_case and CamelCase


def words_in(text):
    return [part for part in PART.findall(text) if part.lower() in WORDS]


def files(root):
    yield from root.glob("*.md")  # not what a person has put there, such as the page of `quorate report`
    for folder in (*citations.FOLDERS, ".ci"):
        yield from (root / folder).rglob("*")


def uses(root):
    for path in sorted(files(root)):
        name = str(path.relative_to(root))
        if not path.is_file() or IGNORED.search(name):
            continue
        yield from (f"{name}: {word}: in the file name" for word in words_in(name))
        try:
            lines = path.read_text(encoding="utf-8").split("\n")
        except UnicodeDecodeError:
            continue  # not a text file
        for number, line in enumerate(lines, 1):
            yield from (f"{name}:{number}: {word}: {line.strip()}" for word in words_in(line))


def main():
    found = list(uses(Path(sys.argv[1])))
    print(*found, f"{len(found)} words for people; there must be fewer than {LIMIT}", sep="\n")
    return 1 if len(found) >= LIMIT else 0


if __name__ == "__main__":
    sys.exit(main())
