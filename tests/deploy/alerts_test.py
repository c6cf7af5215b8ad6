#!/usr/bin/env python3
"""When the chart's alerts fire: promtool plays cases on the rules as the chart renders them.
Every alert must also have the layout of a problem in `quorate status`.

usage: alerts_test.py ROOT

Without promtool (Debian's package prometheus) it checks the layout and skips the rest.
"""

import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import textwrap

SKIPPED = 77
CASES = {"monitored": "alerts.yaml", "continuous-backup": "backup_alerts.yaml",
         "backup": "schedule_alerts.yaml", "all-alerts": "fleet_alerts.yaml"}  # by the golden of the chart
# What the rules for all releases put into their texts, for an alert of release q in namespace ns.
LABELS = {"{{ $labels.replica }}": "0", "{{ $labels.namespace }}": "ns",
          "{{ $labels.job | reReplaceAll `-headless$` `` }}": "q"}


def rules_in(manifests):
    """What a PrometheusRule holds under `spec` is a rule file of Prometheus."""
    [rule] = [one for one in manifests.split("\n---\n") if "\nkind: PrometheusRule\n" in one]
    return textwrap.dedent(rule.partition("\nspec:\n")[2])


def layout_faults(alert):
    """The parts of the layout that an alert of release q in namespace ns lacks."""
    if pending := re.search(r"^ +for: (\w+)$", alert, re.MULTILINE):
        since = f"for at least {pending[1]}"
    elif window := re.search(r"\[(\d+[smhd])\]", alert):
        since = f"in the last {window[1]}"
    else:
        since = "as of the last check"
    parts = {
        f'the summary "[replica K of ]cluster ns/q, {since}: WHAT"': rf'summary: "(replica 0 of )?cluster ns/q, {since}: .+"$',
        'the lines "Quorate:" and "next step:"': r"description: \|-\n +Quorate: .+\n +next step: .+$",
        "a command with release and namespace, and no placeholder":
            r"next step: .+: kubectl [a-z /]+\bq(-[a-z0-9]+)? --namespace ns( [a-z0-9-]+)*$",
    }
    fired = alert
    for template, value in LABELS.items():
        fired = fired.replace(template, value)
    return [part for part, pattern in parts.items() if not re.search(pattern, fired, re.MULTILINE)]


def among_others(cases):
    """The cases of one release, for the rules of all: two other clusters are in trouble of every kind, and that must
    neither raise an alert for this one nor hide one. Cases without a series of an agent are in fleet_alerts.yaml."""
    head, *all_cases = cases.split("\n  - name: ")
    kept = [case for case in all_cases if "{series: 'quorate_" in case]
    series = {line for case in kept for line in re.findall(r"^ +- {series: '(quorate_.*)', values", case, re.MULTILINE)}
    others = "".join(f"      - {{series: '{line.replace(*other)}', values: {values}}}\n" for line in sorted(series)
                     for other, values in [(('"ns"', '"other"'), "0x120"), (('"q-', '"other-'), "1+100000x120")])
    text = "\n  - name: ".join([head, *kept]).replace("    input_series:\n", "    input_series:\n" + others)
    return text.replace("ALERTS{", 'ALERTS{namespace="ns", job="q-headless", ')


def with_backup(cases, continuous):
    """Adds the metrics from which the rules for all releases know the kind of backup."""
    labels = '{namespace="ns", job="q-headless", replica="0"}'
    return cases.replace("    input_series:\n", f"""    input_series:
      - {{series: 'quorate_backup_enabled{labels}', values: 1x120}}
      - {{series: 'quorate_backup_continuous{labels}', values: {int(continuous)}x120}}
""")


def play(rules, cases):
    with tempfile.TemporaryDirectory() as directory:
        (pathlib.Path(directory) / "rules.yaml").write_text(rules)
        (pathlib.Path(directory) / "alerts.yaml").write_text(cases)
        return subprocess.run(["promtool", "test", "rules", "alerts.yaml"], cwd=directory).returncode == 0


def main(root):
    plays = [(rules_in((root / f"tests/golden/chart/{golden}.yaml").read_text()), (root / "tests/deploy" / cases).read_text())
             for golden, cases in CASES.items()]
    faults = {f"{alert.split()[0]} lacks {part}"
              for rules, _ in plays for alert in rules.split("- alert: ")[1:] for part in layout_faults(alert)}
    if faults:
        print(*sorted(faults), sep="\n")
        return 1
    if not shutil.which("promtool"):
        print("skipped: no promtool; tools/setup --test installs it")
        return SKIPPED
    alerts = {name for rules, _ in plays for name in re.findall(r"alert: (\w+)", rules)}
    untested = [name for name in sorted(alerts) if not any(f'alertname="{name}"' in cases for _, cases in plays)]
    if untested:
        print(f"no case in which it fires: {', '.join(untested)}")
        return 1
    (_, usual), (_, continuous), (_, scheduled), (for_all, _) = plays
    plays += [(for_all, among_others(cases))
              for cases in (usual, with_backup(continuous, True), with_backup(scheduled, False))]
    return 0 if all([play(rules, cases) for rules, cases in plays]) else 1


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1])))
