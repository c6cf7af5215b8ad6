"""Wraps the prose of Markdown at 100 columns. tools/format runs it, and generated pages pass through it.

usage: prose.py [--check] FILE...

Only a paragraph with a longer line is filled anew. Tables, headings and blocks of code stay, and so
does a line that is one long link.
"""

import pathlib
import re
import sys
import textwrap

WIDTH = 100
ITEM = re.compile(r" *(?:[-*]|\d+\.) +")
# Commands and links stay on one line, for grep. No line may begin with what Markdown takes for a mark.
UNBROKEN = re.compile(r"`[^`]*`|\[[^\]]*\]\([^)]*\)| (?=(?:[-+*]|#+|\d+[.)])(?: |$)|[>|])")
GLUE = "\0"


def filled(lines):
    if all(len(line) <= WIDTH for line in lines):
        return lines
    first = (ITEM.match(lines[0]) or re.match(" *", lines[0])).group()
    text = " ".join([lines[0][len(first):], *(line.strip() for line in lines[1:])])
    text = UNBROKEN.sub(lambda part: part[0].replace(" ", GLUE), text)
    return [line.replace(GLUE, " ") for line in textwrap.wrap(
        text, WIDTH, initial_indent=first, subsequent_indent=" " * len(first), break_long_words=False,
        break_on_hyphens=False)]


def wrapped(page):
    done, paragraph, is_fenced = [], [], False
    for line in page.splitlines():
        is_fence = line.lstrip().startswith("```")
        is_code = is_fenced or is_fence or (not paragraph and line.startswith("    "))
        is_prose = not is_code and line.strip() and not line.lstrip().startswith(("|", "#", "<", "![", ">"))
        is_fenced ^= is_fence
        if not is_prose or ITEM.match(line):
            done += filled(paragraph)
            paragraph = []
        (paragraph if is_prose else done).append(line)
    return "\n".join(done + filled(paragraph)) + "\n"


def main():
    only_checks = "--check" in sys.argv
    pages = [pathlib.Path(word) for word in sys.argv[1:] if word != "--check"]
    differing = [page for page in pages if wrapped(page.read_text()) != page.read_text()]
    for page in differing:
        if only_checks:
            print(f"{page}: has prose beyond column {WIDTH}", file=sys.stderr)
        else:
            page.write_text(wrapped(page.read_text()))
    return 1 if only_checks and differing else 0


if __name__ == "__main__":
    sys.exit(main())
