#!/usr/bin/env python3
"""Every command of Quorate that a page shows has a verb and options that the program has.

The two reference pages stand for the program, because the test `cli` compares them with its help.

usage: commands.py ROOT
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

REFERENCES = {"quorate": "docs/reference/quorate.md", "kubectl quorate": "docs/reference/kubectl-quorate.md"}
OPTION = re.compile(r"(?<![^\s`\[])--?[a-z][a-z0-9-]*")
CODE = re.compile(r"^```.*?^```$|^    (?:[^\n]*\\\n)*[^\n]*|`[^`]+`", re.MULTILINE | re.DOTALL)
# A command begins a line or a piece of code, or follows a prompt, sudo or the colon of a printed step.
COMMAND = re.compile(r"(?:^ *|`|\$ |sudo (?:--preserve-env )?|: |&& )((?:kubectl )?quorate) ([a-z][^\n`|;&#]*)",
                     re.MULTILINE)
QUOTED = re.compile(r"'[^']*'|\"[^\"]*\"")
# The references leave out the simulator's verbs, and those that only a unit, a pod or a package runs.
UNLISTED = re.compile(r"(?:sim|run|adopt run|convert-service)\b")
PRINTED_SENTENCE = "is running"

type Verbs = dict[str, set[str]]


def verbs_in(reference: str) -> Verbs:
    """The options of each verb."""
    reference, _, common = reference.partition("## Common options")
    verbs = {}
    for section in reference.split("\n### ")[1:]:
        listed = re.findall(r"^- `[^`]*`", section + common, re.MULTILINE)
        verbs[section.split("\n")[0]] = {"--help", *OPTION.findall(" ".join(listed))}
    return verbs


def problems_in(name: str, text: str, programs: dict[str, Verbs]) -> Iterator[str]:
    for code in CODE.finditer(text):
        where = f"{name}:{text.count('\n', 0, code.start()) + 1}"
        one_line = code[0].replace("\\\n", " ") if code[0].startswith(("```", " ")) else " ".join(code[0].split())
        for program, rest in COMMAND.findall(QUOTED.sub("TEXT", one_line)):
            if UNLISTED.match(rest) or rest.startswith(PRINTED_SENTENCE):
                continue
            verbs, words = programs[program], rest.split(" -- ")[0].split()
            verb = next((one for one in (" ".join(words[:2]), words[0]) if one in verbs), None)
            if verb is None:
                # A sentence may name a group of verbs, such as `quorate backup`.
                if len(words) > 1 or not any(one.startswith(words[0] + " ") for one in verbs):
                    yield f"{where}: {program} has no verb {' '.join(words[:2])}"
                continue
            for option in OPTION.findall(" ".join(words)):
                if option not in verbs[verb]:
                    yield f"{where}: {program} {verb} has no option {option}"


def main() -> int:
    root = Path(sys.argv[1])
    programs = {program: verbs_in((root / page).read_text()) for program, page in REFERENCES.items()}
    pages = [root / "README.md", *(root / "docs").rglob("*.md")]
    found = [problem for page in sorted(pages)
             for problem in problems_in(str(page.relative_to(root)), page.read_text(), programs)]
    print("\n".join(found) or "each command in the manual has a verb and options that exist")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
