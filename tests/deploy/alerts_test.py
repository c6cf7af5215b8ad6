#!/usr/bin/env python3
"""When the chart's alerts fire: promtool plays cases on the rules as the chart renders them.

usage: alerts_test.py ROOT

Without promtool (Debian's package prometheus) it skips.
"""

import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import textwrap

SKIPPED = 77
CASES = {"monitored": "alerts.yaml", "continuous-backup": "backup_alerts.yaml"}  # by the golden of the chart


def rules_in(manifests):
    """What a PrometheusRule holds under `spec` is a rule file of Prometheus."""
    [rule] = [one for one in manifests.split("\n---\n") if "\nkind: PrometheusRule\n" in one]
    return textwrap.dedent(rule.partition("\nspec:\n")[2])


def play(rules, cases):
    with tempfile.TemporaryDirectory() as directory:
        (pathlib.Path(directory) / "rules.yaml").write_text(rules)
        (pathlib.Path(directory) / "alerts.yaml").write_text(cases)
        return subprocess.run(["promtool", "test", "rules", "alerts.yaml"], cwd=directory).returncode == 0


def main(root):
    if not shutil.which("promtool"):
        print("skipped: no promtool; tools/setup --test installs it")
        return SKIPPED
    plays = [(rules_in((root / f"tests/golden/chart/{golden}.yaml").read_text()), (root / "tests/deploy" / cases).read_text())
             for golden, cases in CASES.items()]
    alerts = {name for rules, _ in plays for name in re.findall(r"alert: (\w+)", rules)}
    untested = [name for name in sorted(alerts) if not any(f'alertname="{name}"' in cases for _, cases in plays)]
    if untested:
        print(f"no case in which it fires: {', '.join(untested)}")
        return 1
    return 0 if all([play(rules, cases) for rules, cases in plays]) else 1


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1])))
