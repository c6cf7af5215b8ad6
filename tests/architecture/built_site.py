#!/usr/bin/env python3
"""The manual builds into a site, and each link, anchor and picture of that site exists.

MkDocs checks only links to pages. Its Markdown also differs from GitHub's: it turns code in or after a list into prose.

usage: built_site.py ROOT
"""

import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit

SKIPPED = 77
FIRST_LINE_OF_CODE = re.compile(r"\n\n {4,}(\S.*)")


class Page(HTMLParser):
    def __init__(self, text: str) -> None:
        super().__init__()
        self.anchors: set[str] = set()
        self.links: set[str] = set()
        self.code = ""
        self.is_in_code = False
        self.feed(text)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.is_in_code |= tag == "pre"
        self.anchors.update(value for name, value in attrs if name == "id" and value)
        self.links.update(value for name, value in attrs if name in ("href", "src") and value)

    def handle_endtag(self, tag: str) -> None:
        self.is_in_code &= tag != "pre"

    def handle_data(self, data: str) -> None:
        if self.is_in_code:
            self.code += data


def problems(root: Path, site: Path) -> Iterator[str]:
    # The page for errors has absolute links, since a web server shows it at any path.
    pages = {path: Page(path.read_text()) for path in sorted(site.rglob("*.html")) if path.name != "404.html"}
    for path, page in pages.items():
        name = path.relative_to(site)
        source = name.with_name("README.md") if name.name == "index.html" else name.with_suffix(".md")
        for link in sorted(page.links):
            url = urlsplit(link)
            if url.scheme:
                continue
            target = (path.parent / unquote(url.path)).resolve() if url.path else path
            if not target.exists():
                yield f"{source}: the site has no {link}"
            elif url.fragment and target in pages and unquote(url.fragment) not in pages[target].anchors:
                yield f"{source}: the site has no anchor {link}"
        for line in FIRST_LINE_OF_CODE.findall((root / source).read_text()):
            if line not in page.code:
                yield f"{source}: the site shows this code as prose; take it out of the list: {line}"


def main() -> int:
    root = Path(sys.argv[1])
    if not shutil.which("mkdocs"):
        print("skipped: mkdocs is missing; run tools/setup --test")
        return SKIPPED
    with tempfile.TemporaryDirectory() as folder:
        site = Path(folder).resolve()
        if subprocess.run(["mkdocs", "build", "--site-dir", site], cwd=root, check=False).returncode != 0:
            return 1
        found = list(problems(root, site))
    print("\n".join(found) or "each link of the site leads somewhere")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
