#!/usr/bin/env python3
"""tools/up says how long the first build takes, before anything slow begins.

usage: up_test.py ROOT
"""

import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

with tempfile.TemporaryDirectory() as folder:
    tools = Path(folder, "tools")
    tools.mkdir()
    # Without tools/setup, the script ends at its first slow step.
    for name in ("up", "common.bash"):
        shutil.copy(Path(sys.argv[1], "tools", name), tools)

    def printed():
        return subprocess.run([tools / "up"], capture_output=True, text=True, check=False).stderr

    assert "minutes" in printed(), "a fresh clone gets no estimate"
    program = Path(folder, "build-up/tools/quorate/quorate")
    program.parent.mkdir(parents=True)
    program.touch()
    assert "minutes" not in printed(), "the estimate is repeated after the first build"
