#!/usr/bin/env python3
"""Joins the page, its style, its script, and Debian's d3 with its licences into a C++ source file.

usage: embed.py HTML CSS JS D3 OUTPUT
"""

import base64
import hashlib
import html
import json
import re
import sys
from pathlib import Path


def licences(d3):
    """The notices of d3 and of the modules that are bundled in it, each paragraph once."""
    modules = json.loads((d3.parents[1] / "package.json").read_text(encoding="utf-8"))["dependencies"]
    paragraphs = []
    for module in ["d3", *sorted(modules)]:
        paragraphs += Path(f"/usr/share/doc/node-{module}/copyright").read_text(encoding="utf-8").strip().split("\n\n")
    return "\n\n".join(dict.fromkeys(one for one in paragraphs if not re.match(r"Format:|Files: debian/", one)))


def main():
    *inputs, output = map(Path, sys.argv[1:])
    page, style, script, d3 = (path.read_text(encoding="utf-8") for path in inputs)
    script = f"{d3};\n{script}"
    if re.search(r"</script|<!--", script, re.IGNORECASE):
        sys.exit("embed.py: a script contains </script or <!--, and cannot be put into the page")
    parts = {"STYLE": style, "SCRIPT": script, "LICENCES": html.escape(licences(inputs[3])),
             "HASH": base64.b64encode(hashlib.sha256(script.encode()).digest()).decode()}
    before, after = (re.sub(r"@([A-Z]+)@", lambda name: parts[name[1]], half) for half in page.split("@DATA@"))
    output.write_text("#include <string_view>\nnamespace quorate::incident {\nusing std::operator\"\"sv;\n"
                      f'extern const std::string_view page_before_data = R"embedded({before})embedded"sv;\n'
                      f'extern const std::string_view page_after_data = R"embedded({after})embedded"sv;\n'
                      "}\n", encoding="utf-8")


if __name__ == "__main__":
    main()
