#!/usr/bin/env python3
"""JSON, YAML and XML are parsed only by the readers that limit size and depth.

usage: parsers.py ROOT
"""

import re
import sys
from pathlib import Path

import source

# A call of a library's parser, and the one file that may make it. That of JSON has a twin for ordered fields.
READERS = [
    (re.compile(r"\b\w*[jJ]son::(?:parse|sax_parse|accept)\s*\("), "adapters/json/reader.cpp"),
    (re.compile(r"\bYAML::(?:Load\w*\s*\(|Parser\b)"), "adapters/config/yaml_reader.cpp"),
    (re.compile(r"\b(?:read_xml|XML_Parse)\s*\("), "adapters/object_store/xml.cpp"),
]


def problems_in(path, text):
    bare = source.code(text)
    for call, reader in READERS:
        if str(path).replace("ordered_reader.hpp", "reader.cpp") == reader:
            continue
        for match in call.finditer(bare):
            yield (f"{path}:{source.line_of(bare, match.start())}: {match.group()} has no limit of "
                   f"size or depth; use {Path(reader).with_suffix('.hpp')}")


def main():
    root = Path(sys.argv[1])
    found = [problem for path in source.files(root)
             for problem in problems_in(path, (root / path).read_text())]
    print("\n".join(found) or "every parser has limits")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
