#!/usr/bin/env python3
"""What sources, tests, scenarios and documents cite exists: documents, their sections, files, and ids.

- `docs/reference/commands.md#exit-codes`: the document exists and has that heading. A document may name its neighbours without their folder.
- `core/step.cpp`: the file exists.
- `S5` or `R14` in a comment of C++: a promise or a rule has this id.

usage: citations.py ROOT
"""

import re
import sys
from pathlib import Path

import source

FOLDERS = (*source.FOLDERS, "deploy", "docs", "scenarios", "tests")
SUFFIXES = ("", ".bash", ".build", ".cpp", ".hpp", ".in", ".md", ".mutants", ".proto", ".py", ".scn", ".tpl", ".txt", ".yaml")
EXAMPLES = "tests/architecture/bites_test.py"  # cites documents that do not exist, to test that this is found

DOCUMENT = re.compile(r"(?<![\w./*-])([\w./-]*\w\.md)\b(?:#([\w-]+))?|\]\(#([\w-]+)\)")
FILE = re.compile(rf"(?<![\w./*-])(?:{'|'.join(FOLDERS)})/[\w./-]*\w\.(?:cpp|hpp|mutants|proto|py|scn|txt|yaml)\b")
ID = re.compile(r"(?<![\w./`\"-])([A-Z]\d{1,2})(?![\w`\"-]|\.\w)")
HEADING = re.compile(r"^#+ +(.+?) *$", re.MULTILINE)

# Numbered documents that were never part of the repository. A citation may continue on the next line.
GAP = r"(?:\s|//|#)+"
NUMBERED = re.compile(
    rf"\b(?:etcd|k3s|kine|vcluster){GAP}facts(?:{GAP}\d|:)|\betcd-measured\b|\b[Rr]equirements?{GAP}[A-I]\d?\b|\b[Ii]ncidents?{GAP}[A-H]\d"
)


def anchor(heading):
    """As GitHub makes it."""
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def anchors(text):
    return {anchor(heading) for heading in HEADING.findall(text)}


def known_ids(root):
    def found(pattern, name):
        return set(re.findall(pattern, (root / name).read_text(), re.MULTILINE))

    return (found(r'^ *\{"([A-Z]\d+)",', "sim/report/promises.hpp") | found(r"\b([A-Z]\d\d)\b(?= = \d+,|,)", "core/model/rules.hpp"))


def comments(text):
    """The comments of C++ without what they quote; lines keep their numbers."""
    bare = (re.sub(r'"(?:\\.|[^"\\])*"', "", line) if "//" in line else "" for line in text.split("\n"))
    return "\n".join(line.partition("//")[2] for line in bare)


def problems_in(root, name, text, ids):
    def at(match, within=text):
        return f"{name}:{source.line_of(within, match.start())}"

    for match in DOCUMENT.finditer(text) if ".md" in text or "](#" in text else ():
        cited, section, own_section = match.groups()
        places = [root / name] if own_section else [(root / name).parent / cited, root / cited]
        page = next((place for place in places if place.is_file()), None)
        if page is None:
            yield f"{at(match)}: there is no {cited}"
        elif (section or own_section) and (section or own_section) not in anchors(page.read_text()):
            yield f"{at(match)}: {cited or name} has no section #{section or own_section}"
    for match in FILE.finditer(text):
        # Meson names files from its own folder.
        beside = name.endswith("meson.build") and ((root / name).parent / match.group()).exists()
        if not beside and not (root / match.group()).exists():
            yield f"{at(match)}: there is no {match.group()}"
    for match in NUMBERED.finditer(text):
        yield f"{at(match)}: say it in words, or cite a document that is here: {' '.join(match.group().split())}"
    if name.endswith((".cpp", ".hpp")):
        said = comments(text)
        for match in ID.finditer(said):
            if match.group(1) not in ids:
                yield f"{at(match, said)}: no promise and no rule has the id {match.group(1)}"


def files(root):
    yield from sorted(root.glob("*.md"))
    for folder in FOLDERS:
        yield from sorted(path for path in (root / folder).rglob("*") if path.suffix in SUFFIXES and path.is_file())


def problems(root):
    ids = known_ids(root)
    for path in files(root):
        name = str(path.relative_to(root))
        if name == EXAMPLES:
            continue
        try:
            text = path.read_text()
        except UnicodeDecodeError:
            continue  # not a text file
        yield from problems_in(root, name, text, ids)


def main():
    found = list(problems(Path(sys.argv[1])))
    print("\n".join(found) or "what is cited exists")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
