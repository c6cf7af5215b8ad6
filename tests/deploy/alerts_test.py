#!/usr/bin/env python3
"""When the chart's alerts fire: promtool plays cases on the rules as the chart renders them.
Every alert must also have the layout of a problem in `quorate status`, and a command that its program accepts.
The same holds for the alerts of the packages, which must be what tools/alerts renders now.

usage: alerts_test.py ROOT QUORATE

Without promtool (Debian's package prometheus) it checks the layout and skips the rest.
"""

import os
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
          "{{ $labels.job | reReplaceAll `-headless$` `` }}": "q",
          "{{ $labels.job }}": "q", "{{ $labels.instance }}": "a:2381"}
ONLY_IN_PODS = {"QuorateNodeHoldsQuorum", "QuorateControlPlaneKeepsExiting", "QuorateRecordReplaced"}


def rules_in(manifests):
    """What a PrometheusRule holds under `spec` is a rule file of Prometheus."""
    [rule] = [one for one in manifests.split("\n---\n") if "\nkind: PrometheusRule\n" in one]
    return textwrap.dedent(rule.partition("\nspec:\n")[2])


def as_fired(text):
    for template, value in LABELS.items():
        text = text.replace(template, value)
    return text


def layout_faults(alert, on_servers):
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
    if on_servers:
        _, lines, _ = parts
        parts = {
            lines: parts[lines],
            f'the summary "[server S of ]cluster q, {since}: WHAT"': rf'summary: "(server a:2381 of )?cluster q, {since}: .+"$',
            "a command of a server": r"next step: .+: sudo quorate [a-z ]+$",
            "a text without words of Kubernetes": r"(?s)\A(?!.*(kube|Kube|\bpods?\b|namespace))",
        }
    return [part for part, pattern in parts.items() if not re.search(pattern, as_fired(alert), re.MULTILINE)]


def refused_commands(all_rules, quorate):
    """The next steps that Quorate's parser refuses. They run where there is no cluster, and so fail later."""
    commands = {command for rules in all_rules for command in
                re.findall(r"next step: .+: (?:sudo )?((?:kubectl )?quorate .+)", as_fired(rules))}
    with tempfile.TemporaryDirectory() as folder:
        for name in ("quorate", "kubectl-quorate"):
            os.symlink(quorate.resolve(), f"{folder}/{name}")
        os.symlink(shutil.which("false"), f"{folder}/kubectl")

        def is_refused(command):
            words = command.replace("kubectl quorate", "kubectl-quorate").split()
            ran = subprocess.run(words, env={"PATH": folder, "QUORATE_DIR": f"{folder}/none"}, cwd=folder,
                                 capture_output=True, text=True)
            return ran.stderr.endswith(" --help\n")

        assert all(map(is_refused, ["quorate status --identity x", "quorate nothing", "kubectl quorate status q r"]))
        return list(filter(is_refused, commands))


def of_servers(cases):
    """The cases of one release as those of a job of servers, without the alerts that only pods have."""
    text = cases.replace('namespace="ns", job="q-headless"', 'job="q"')
    head, *all_cases = text.split("\n  - name: ")
    text = "\n  - name: ".join([head, *(case for case in all_cases if "{series: 'quorate_" in case)])
    for name in ONLY_IN_PODS:
        sample = rf"""{{labels: '{{alertname="{name}"}}', value: 1}}"""
        text = re.sub(rf" +- {re.escape(sample)}\n", "", text).replace(sample, "")
    return text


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


def main(root, quorate):
    plays = [(rules_in((root / f"tests/golden/chart/{golden}.yaml").read_text()), (root / "tests/deploy" / cases).read_text())
             for golden, cases in CASES.items()]
    packaged = (root / "deploy/release/alerts.yaml").read_text()
    all_rules = [packaged, *(rules for rules, _ in plays)]
    faults = {f"{alert.split()[0]} lacks {part}" for rules in all_rules
              for alert in rules.split("- alert: ")[1:] for part in layout_faults(alert, rules is packaged)}
    faults |= {f"no such command: {command}" for command in refused_commands(all_rules, quorate)}
    rendered = subprocess.run([root / "tools/alerts"], capture_output=True, text=True)
    if rendered.stdout != packaged and "helm is missing" not in rendered.stderr:
        faults.add(f"{rendered.stderr}the packaged alerts are stale; run tools/alerts >deploy/release/alerts.yaml")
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
    for cases in (usual, with_backup(continuous, True), with_backup(scheduled, False)):
        plays += [(for_all, among_others(cases)), (packaged, of_servers(cases))]
    plays.append((packaged, (root / "tests/deploy/server_alerts.yaml").read_text()))
    return 0 if all([play(rules, cases) for rules, cases in plays]) else 1


if __name__ == "__main__":
    sys.exit(main(*map(pathlib.Path, sys.argv[1:3])))
