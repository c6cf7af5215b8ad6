"""Reads the commands of the manual, so that tests run them as they are printed."""

import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def block_in(page, heading):
    """The first indented block after this text."""
    text = (ROOT / page).read_text().split(heading, 1)[1]
    return re.search(r"\n\n((?:    .*\n)+)", text).group(1)


def commands_in(page, heading):
    """The first block of commands after this text, without comments."""
    return [line.split("  #")[0].strip() for line in block_in(page, heading).replace("\\\n", "").splitlines()]
