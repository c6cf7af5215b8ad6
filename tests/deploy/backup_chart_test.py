#!/usr/bin/env python3
"""What the charts make of quorate.backup when a person has chosen nothing.

usage: backup_chart_test.py ROOT
"""

import json
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import chart_test

ROOT = chart_test.ROOT
ON = ("quorate.backup.continuous=true", "quorate.backup.store=s3://b/p")
KEY = "quorate.backup.encryptTo={age1a}"
AUTO = ("snapshots.auto.schedule=@daily", "snapshots.auto.storage.type=s3", "snapshots.auto.storage.s3.url=s3://b/p")
SECOND = "quorate.backup.second.store=s3://other/p"
PLAIN = {"enabled": True, "store": "s3://b/p", "encrypt_to": []}


def render(*values, chart=chart_test.CHART):
    return chart_test.helm("template", "q", chart, "--kube-version", "1.33.0", *(f"--set={one}" for one in values))


def settings_in(made, file="backup"):
    if made.returncode != 0:
        raise AssertionError(made.stderr)
    return json.JSONDecoder().raw_decode(made.stdout[re.search(rf"[ .]{file}\.json: \|-?\s+", made.stdout).end():])[0]


class BackupDefaults(unittest.TestCase):
    def folder(self):
        return Path(self.enterContext(tempfile.TemporaryDirectory()))

    def upgrade(self, running, *values):
        """As with --reuse-values: an earlier chart gives the defaults, and Helm finds the release's ConfigMap."""
        chart = shutil.copytree(chart_test.CHART, self.folder() / "chart")
        shutil.copy(ROOT / "tests/golden/chart-defaults/1df5d050.yaml", chart / "values.yaml")
        file = chart / "templates/_backup.tpl"
        found = f':= dict "data" (dict "backup.json" `{json.dumps(running)}`) }}}}'
        text, count = re.subn(r':= lookup "v1" "ConfigMap" .*', found, file.read_text())
        self.assertEqual(count, 1)
        file.write_text(text)
        return render(*values, chart=chart)

    def test_a_remote_store_needs_a_key(self):
        for store in ("s3://b/p", "oci://registry/r", "rclone:box:etcd"):
            self.assertIn("in plain text", render(ON[0], f"quorate.backup.store={store}").stderr)

    def test_so_do_the_snapshots_of_vcluster_and_the_chart_for_its_pods(self):
        self.assertIn("in plain text", render(*AUTO).stderr)
        self.assertIn("in plain text", render(*ON, chart=ROOT / "deploy/vcluster").stderr)

    def test_a_directory_and_the_word_none_need_no_key(self):
        self.assertTrue(settings_in(render(*ON, "quorate.backup.encryptTo={none}"))["enabled"])
        made = render(ON[0], "quorate.backup.store=file:///backup", "quorate.backup.volumeClaim=c")
        self.assertTrue(settings_in(made)["enabled"])

    def test_the_commands_of_the_refusal_encrypt(self):
        make_key, option = re.search(r"run: (.*); then repeat this command with (.*)", render(*ON).stderr).groups()
        line = f'{make_key}; "$@" {option}'
        made = subprocess.run(["sh", "-c", line, "sh", *render(*ON).args], cwd=self.folder(),
                              capture_output=True, text=True, check=False)
        self.assertRegex(" ".join(settings_in(made)["encrypt_to"]), r"^age1\w+$")

    def test_a_plain_backup_that_runs_goes_on(self):
        for values in (ON, AUTO):
            self.assertEqual(settings_in(self.upgrade(PLAIN, *values))["encrypt_to"], [])

    def test_an_upgrade_begins_no_plain_backup(self):
        for other in ({"enabled": False}, {"store": "s3://other"}, {"encrypt_to": ["age1a"]}):
            self.assertIn("in plain text", self.upgrade(PLAIN | other, *ON).stderr, other)

    def test_an_encrypted_backup_holds_the_identity_also_after_an_upgrade(self):
        for made in (render(*ON, KEY), self.upgrade({}, *ON, KEY), render(*ON, KEY, chart=ROOT / "deploy/vcluster")):
            self.assertTrue(settings_in(made)["with_identity"])

    def test_a_person_can_leave_the_identity_out(self):
        without = "quorate.backup.withoutIdentity=true"
        for made in (render(*ON, KEY, without), self.upgrade({}, *ON, KEY, without),
                     render(*ON, KEY, "quorate.backup.withIdentity=false"),
                     render(*ON, KEY, "quorate.backup.withIdentity=false", chart=ROOT / "deploy/vcluster")):
            self.assertNotIn("with_identity", settings_in(made))

    def test_the_pod_of_a_claim_gets_no_identity(self):
        made = render(ON[0], KEY, "quorate.backup.store=file:///backup", "quorate.backup.volumeClaim=c")
        self.assertNotIn("with_identity", settings_in(made))

    def test_only_an_empty_keep_means_the_default(self):
        for keep, expected in (("", ("", True)), ("none", ("", None)), ("last=3", ("last=3", None))):
            settings = settings_in(render(*ON, KEY, f"quorate.backup.keep={keep}"))
            self.assertEqual((settings["keep"], settings.get("keep_by_default")), expected)

    def test_a_directory_that_each_pod_has_by_itself_is_refused(self):
        add = "controlPlane.statefulSet.persistence.add"
        for chart in (chart_test.CHART, ROOT / "deploy/vcluster"):
            made = render(ON[0], "quorate.backup.store=file:///backup",
                          "controlPlane.statefulSet.highAvailability.replicas=3",
                          f"{add}Volumes[0].name=own", f"{add}Volumes[0].emptyDir.sizeLimit=1Gi",
                          f"{add}VolumeMounts[0].name=own", f"{add}VolumeMounts[0].mountPath=/backup", chart=chart)
            self.assertIn("scattered over the pods", made.stderr)

    def test_a_cluster_that_begins_from_a_store_remembers_it_and_does_not_write_there(self):
        settings = settings_in(render("quorate.beginFrom.store=s3://b/p"))
        self.assertEqual((settings["former_store"], settings["enabled"], settings.get("store")),
                         ("s3://b/p", False, None))

    def test_an_encrypted_backup_has_drills_under_a_name_that_earlier_releases_skip(self):
        settings = settings_in(render(*ON, KEY, "quorate.backup.drill=7d"))
        self.assertEqual((settings["drill"], settings["encrypted_drill"]), ("", "7d"))

    def test_a_second_store_has_a_file_of_its_own_with_the_keys_of_the_first(self):
        values = (*ON, KEY, "quorate.backup.credentials=first")
        for made in (render(*values, SECOND), self.upgrade({}, *values, SECOND),
                     render(*values, SECOND, chart=ROOT / "deploy/vcluster")):
            second = settings_in(made, "second-backup")
            self.assertEqual((second["store"], second["encrypt_to"], second["with_identity"], second["secret"]),
                             ("s3://other/p", ["age1a"], True, ""))
            self.assertEqual(settings_in(made), settings_in(render(*values)))
        self.assertNotIn("second-backup", render(*values).stdout)

    def test_the_agents_may_read_the_secret_of_the_second_store_and_reach_its_port(self):
        made = render(*ON, KEY, SECOND, "quorate.backup.second.credentials=other-key",
                      "quorate.backup.second.env[0].name=AWS_ENDPOINT_URL",
                      "quorate.backup.second.env[0].value=https://minio:9123", "policies.networkPolicy.enabled=true",
                      "policies.networkPolicy.controlPlane.egress[0].ports[0].port=1")
        self.assertIn('resourceNames: ["other-key"]', made.stdout, made.stderr)
        self.assertIn("port: 9123", made.stdout)

    def test_a_second_store_that_would_not_protect_is_refused(self):
        for values, cause in (((SECOND,), "needs a first backup"),
                              ((*ON, "quorate.backup.encryptTo={none}", SECOND), "in plain text"),
                              ((*ON, KEY, "quorate.backup.second.store=s3://b/p/"), "store of the first"),
                              ((*ON, KEY, "quorate.backup.second.store=file:///backup"), "all replicas share")):
            self.assertIn(cause, render(*values).stderr)


if __name__ == "__main__":
    chart_test.HELM = chart_test.find_helm()
    if not chart_test.HELM:
        print("no helm: tools/kube-versions builds it")
        sys.exit(77)
    unittest.main(argv=sys.argv[:1])
