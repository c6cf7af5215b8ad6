#!/usr/bin/env python3
"""Runs the commands in the manual's `console` blocks on one cluster of `quorate up`; each must succeed.

With --write, what the commands print replaces the output in the pages. Output is not compared, because times, ids
and the leader differ from run to run. The cluster has a network of its own, so that it gets the usual ports.

usage: guides_test.py ROOT QUORATE [--write]
"""

import os
import re
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

SKIPPED = 77
BLOCK = re.compile(r"^```console\n(.*?)^```$", re.MULTILINE | re.DOTALL)
PLAN_ID = re.compile(r"(?<=--approve )\S+")
HAS_FINDINGS = 9
# The pages in the order in which they run, each with the commands that prepare it.
TOUR = {
    "docs/servers/trial.md": [],
    "README.md": ["mv quorate-data/server-1 lost && rm -r lost"],
    "docs/check.md": [],
    "docs/certificates.md": [],
    "docs/servers/backup.md": [],
    "docs/history.md": [],
    "docs/partial-restore.md": ["etcdctl put /app/a 1", "etcdctl put /app/b 2"],
    "docs/usage.md": [],
    "docs/settings.md": [],
    "docs/status.md": ["quorate wait"],
    "docs/approvals.md": ["quorate wait --timeout 5m", "quorate set repairs=ask",
                          "mv quorate-data/server-2 lost && rm -r lost",
                          "until quorate repair plan | grep -q approve; do sleep 1; done"],
    "docs/runbooks/lost-majority.md": ["quorate set repairs=auto", "quorate wait --timeout 5m",
                                       "mkdir lost && mv quorate-data/server-[12] lost && rm -r lost"],
    "docs/restore.md": ["quorate wait --timeout 5m", "quorate backup disable", "quorate backup create",
                        "etcdctl del greeting", "etcdctl put /app/a 3"],
}


class Terminal:
    def __init__(self, folder, quorate):
        self.folder = folder
        self.environment = {**os.environ, "PATH": f"{quorate.parent}:{os.environ['PATH']}"}
        self.plan_id = None

    def type(self, command):
        """The command with the id of the last plan, and its output."""
        command = PLAN_ID.sub(lambda _: self.plan_id, command)
        # Each command has a new shell, which must load client.env again.
        script = f". quorate-data/client.env && {command}" if command.startswith("etcdctl") else command
        with tempfile.TemporaryFile("w+") as output:
            code = subprocess.run(["bash", "-c", script], cwd=self.folder, env=self.environment, stdout=output,
                                  stderr=output, check=False).returncode
            output.seek(0)
            printed = output.read()
        print(f"$ {command}\n{printed}", end="", flush=True)
        if code not in (0, HAS_FINDINGS):
            raise SystemExit(f"`{command}` exited with code {code}")
        if plan := PLAN_ID.search(printed):
            self.plan_id = plan[0]
        shown = printed.replace(str(self.folder), "/home/me").replace(f" {socket.gethostname()}:/", " laptop:/")
        return f"$ {command}\n{shown}"

    def replay(self, block):
        commands = re.findall(r"^\$ (.*)", block[1], re.MULTILINE)
        return "```console\n" + "".join(self.type(command) for command in commands) + "```"


def main():
    root, quorate = (Path(word).resolve() for word in sys.argv[1:3])
    if os.geteuid() != 0:
        print("skipped: a network of its own needs root")
        return SKIPPED
    if os.getpid() != 1:  # Every process of the cluster ends with the first process of this namespace.
        namespaces = ["--net", "--pid", "--fork", "--kill-child", "--mount-proc"]
        os.execvp("unshare", ["unshare", *namespaces, sys.executable, *sys.argv])
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    for page in (root / "docs").rglob("*.md"):
        if BLOCK.search(page.read_text()) and str(page.relative_to(root)) not in TOUR:
            raise SystemExit(f"{page.relative_to(root)} has a console block; add the page to TOUR")
    with tempfile.TemporaryDirectory() as folder:
        terminal = Terminal(Path(folder).resolve(), quorate)
        texts = {}
        for page, preparations in TOUR.items():
            for command in preparations:
                terminal.type(command)
            texts[page] = BLOCK.sub(terminal.replay, (root / page).read_text())
        terminal.type("quorate down")
    if "--write" in sys.argv:
        for page, text in texts.items():
            (root / page).write_text(text)
    return 0


if __name__ == "__main__":
    sys.exit(main())
