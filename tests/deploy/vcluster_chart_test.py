#!/usr/bin/python3
"""The chart quorate-vcluster: the values that it prints for vCluster's own chart, and what it refuses.

usage: vcluster_chart_test.py ROOT [--rewrite]

--rewrite writes deploy/quorate.yaml anew. Without helm (PATH, or tools/kube-versions) it skips.
"""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import unittest

try:
    import yaml
except ImportError:
    print("skipped: python3-yaml is missing; run tools/setup --test")
    sys.exit(77)

ROOT = pathlib.Path(sys.argv[1])
SHIPPED = ROOT / "deploy/quorate.yaml"
MIGRATE = "controlPlane.backingStore.etcd.embedded.migrateFromDeployedEtcd=true"
DEPLOYED = {"controlPlane": {"backingStore": {"etcd": {"deploy": {"enabled": True}}}}}
SECOND_RELEASE = {"controlPlane": {
    "backingStore": {"etcd": {"external": {"enabled": True, "endpoint": "db:2379", "tls": {
        "caFile": "/etc/quorate/ca.crt", "certFile": "/etc/quorate/tls.crt", "keyFile": "/etc/quorate/tls.key"}}}},
    "statefulSet": {"persistence": {
        "addVolumes": [{"name": "quorate", "secret": {"secretName": "db-client-vcluster"}}],
        "addVolumeMounts": [{"name": "quorate", "mountPath": "/etc/quorate"}]}}}}
DATABASE = "controlPlane.backingStore.database.external"
ON_POSTGRES = {"controlPlane": {"backingStore": {"database": {"external": {
    "enabled": True, "dataSource": "postgres://kine:s3cret@db/vc"}}}}}
EVICTABLE = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"
LINKERD = [f"config{stage}.linkerd.io/proxy-enable-native-sidecar" for stage in ("", ".alpha", ".beta")]


def find_helm():
    cache = os.environ.get("QUORATE_CACHE") or pathlib.Path(
        os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "quorate"
    built = pathlib.Path(cache) / "kube/helm/helm"
    return shutil.which("helm") or (str(built) if built.exists() else None)


def template(owners, values, chart="vcluster"):
    return subprocess.run([HELM, "template", "q", ROOT / "deploy" / chart, "--kube-version", "1.33.0", "--values", "-",
                           *(word for value in values for word in ("--set", value))],
                          input=json.dumps(owners), capture_output=True, text=True)


def printed(owners=None, *values):
    made = template(owners or {}, values)
    if made.returncode != 0:
        raise AssertionError(made.stderr)
    return made.stdout


def statefulset(owners=None, *values):
    return yaml.safe_load(printed(owners, *values))["controlPlane"]["statefulSet"]


def own_objects(owners=None, *values):
    made = template(owners or {}, ["controlPlane.statefulSet.highAvailability.replicas=3", *values], "chart")
    return {one["kind"]: one for one in yaml.safe_load_all(made.stdout)}


def variables(container):
    return {one["name"]: one.get("value") for one in container["env"]}


def of_statefulset(values):
    return {"controlPlane": {"statefulSet": values}}


class Values(unittest.TestCase):
    def test_the_file_of_a_release_is_the_output_without_input(self):
        self.assertEqual(SHIPPED.read_text(), printed())

    def test_the_agent_gets_the_files_that_it_gets_from_the_own_chart(self):
        values = ["quorate.backup.store=s3://b/p", "quorate.backup.continuous=true", "quorate.clients={shop}",
                  "quorate.backup.encryptTo={age1a}",
                  "quorate.beginFrom.store=s3://b/old", "quorate.settings.unresponsive_after=3m",
                  "controlPlane.backingStore.etcd.embedded.extraArgs={--log-level=warn}",
                  "controlPlane.statefulSet.highAvailability.replicas=5"]
        own = next(one["data"] for one in yaml.safe_load_all(template({}, values, "chart").stdout)
                   if one["kind"] == "ConfigMap")
        notes = statefulset({}, *values)["pods"]["annotations"]
        self.assertEqual({key.removeprefix("quorate/file."): text.strip() for key, text in notes.items()
                          if key.startswith("quorate/")},
                         {name: text.strip() for name, text in own.items()})

    def test_the_lists_of_the_owner_keep_their_items(self):
        rule = {"apiGroups": ["batch"], "resources": ["jobs"], "verbs": ["get"]}
        owners = {"rbac": {"role": {"extraRules": [rule]}}, **of_statefulset({
            "initContainers": [{"name": "mine"}], "persistence": {"addVolumes": [{"name": "mine", "emptyDir": {}}]}})}
        values = yaml.safe_load(printed(owners))
        self.assertIn(rule, values["rbac"]["role"]["extraRules"])
        made = values["controlPlane"]["statefulSet"]
        self.assertEqual([one["name"] for one in made["initContainers"]], ["mine", "quorate"])
        self.assertEqual(made["persistence"]["addVolumes"][0]["name"], "mine")

    def test_the_output_as_input_changes_nothing(self):
        self.assertEqual(printed(yaml.safe_load(printed())), printed())

    def test_the_agent_is_the_user_of_vclusters_container(self):
        owners = of_statefulset({"security": {"containerSecurityContext": {"runAsUser": 1000, "runAsNonRoot": True}}})
        context = statefulset(owners)["initContainers"][0]["securityContext"]
        self.assertEqual((context["runAsUser"], context["runAsNonRoot"]), (1000, True))

    def test_the_agent_names_no_user_if_vclusters_container_names_none(self):
        owners = of_statefulset({"security": {"containerSecurityContext": {"runAsUser": None, "runAsGroup": None}}})
        context = statefulset(owners)["initContainers"][0]["securityContext"]
        self.assertFalse({"runAsUser", "runAsGroup"} & set(context))

    def test_the_agent_gets_the_variables_and_the_registry_of_vcluster(self):
        owners = of_statefulset({"env": [{"name": "HTTPS_PROXY", "value": "http://proxy:3128"}]})
        container = statefulset(owners, "controlPlane.advanced.defaultImageRegistry=mirror.example/x")["initContainers"][0]
        self.assertEqual(variables(container)["HTTPS_PROXY"], "http://proxy:3128")
        self.assertRegex(container["image"], "^mirror.example/x/quorate:")

    def test_rules_that_replace_those_of_vcluster_get_the_lease(self):
        rule = {"apiGroups": [""], "resources": ["secrets"], "verbs": ["get"]}
        rules = yaml.safe_load(printed({"rbac": {"role": {"overwriteRules": [rule]}}}))["rbac"]["role"]["overwriteRules"]
        self.assertEqual([one["resources"] for one in rules], [["secrets"], ["leases"], ["pods/status"]])

    def test_a_deployed_etcd_is_copied_with_the_certificates_of_vcluster(self):
        made = statefulset(DEPLOYED, MIGRATE)
        self.assertEqual(variables(made["initContainers"][0])["QUORATE_DEPLOYED_ETCD"],
                         "https://$(VCLUSTER_NAME)-etcd-0.$(VCLUSTER_NAME)-etcd-headless.$(POD_NAMESPACE):2379")
        self.assertEqual(made["persistence"]["addVolumes"][-1]["secret"]["secretName"], "{{ .Release.Name }}-certs")

    def test_an_external_etcd_is_copied_with_the_files_of_the_values(self):
        container = statefulset(SECOND_RELEASE, MIGRATE)["initContainers"][0]
        self.assertEqual(variables(container)["QUORATE_DEPLOYED_ETCD"], "https://db:2379")
        self.assertEqual(variables(container)["QUORATE_DEPLOYED_KEY"], "/run/deployed-etcd/etc/quorate/tls.key")
        self.assertIn({"name": "quorate", "mountPath": "/run/deployed-etcd/etc/quorate"}, container["volumeMounts"])

    def test_a_database_is_copied_by_the_address_in_the_secret_of_vcluster(self):
        text = printed(ON_POSTGRES, MIGRATE)
        self.assertNotIn("s3cret", text)
        plane = yaml.safe_load(text)["controlPlane"]
        self.assertEqual(plane["backingStore"]["database"]["external"], {"enabled": False})
        container = plane["statefulSet"]["initContainers"][0]
        mount = next(one for one in container["volumeMounts"] if one["name"] == "vcluster-config")
        self.assertEqual(variables(container)["QUORATE_DATABASE_VALUES"], mount["mountPath"] + "/config.yaml")

    def test_a_pod_whose_vcluster_fails_may_be_evicted(self):
        budget = yaml.safe_load(printed())["controlPlane"]["advanced"]["podDisruptionBudget"]
        self.assertEqual(budget["unhealthyPodEvictionPolicy"], "AlwaysAllow")

    def test_the_autoscaler_may_drop_the_volumes_of_the_agent_and_no_unnamed_one_of_the_owner(self):
        made = statefulset(of_statefulset({
            "pods": {"annotations": {EVICTABLE: "cache"}},
            "persistence": {"addVolumes": [{"name": name, "emptyDir": {}} for name in ("cache", "mine")]}}))
        local = {one["name"] for one in made["persistence"]["addVolumes"] if "emptyDir" in one}
        self.assertEqual(local - set(made["pods"]["annotations"][EVICTABLE].split(",")), {"mine"})

    def test_in_the_own_chart_the_autoscaler_may_drop_every_volume_but_the_data(self):
        pod = own_objects({}, "controlPlane.statefulSet.persistence.volumeClaim.enabled=false",
                          "quorate.controlPlane.command={kube-apiserver}")["StatefulSet"]["spec"]["template"]
        local = {one["name"] for one in pod["spec"]["volumes"] if "emptyDir" in one}
        self.assertEqual(local ^ set(pod["metadata"]["annotations"][EVICTABLE].split(",")), {"data"})

    def test_the_proxy_of_a_mesh_is_a_native_sidecar_unless_the_owner_says_otherwise(self):
        owners = of_statefulset({"pods": {"annotations": {LINKERD[1]: "false"}}})
        for notes in (statefulset(owners)["pods"]["annotations"],
                      own_objects(owners)["StatefulSet"]["spec"]["template"]["metadata"]["annotations"]):
            self.assertEqual([notes[name] for name in ("sidecar.istio.io/nativeSidecar", *LINKERD)],
                             ["true", "false", "false", "false"])

    def test_the_own_chart_fills_in_the_cluster_and_this_one_leaves_that_to_the_agent(self):
        owners = {"quorate": {"beginFrom": {"store": "s3://old/{cluster}"}, "backup": {
            "store": "s3://b/{cluster}", "continuous": True, "encryptTo": ["age1a"], "second": {"store": "s3://c/{cluster}"}}}}
        own = own_objects(owners)["ConfigMap"]["data"]
        notes = statefulset(owners)["pods"]["annotations"]
        for file, bucket in (("backup.json", "b"), ("second-backup.json", "c"), ("begin-from.json", "old")):
            self.assertIn(f'"s3://{bucket}/default/q"', own[file])
            self.assertIn(f'"s3://{bucket}/{{cluster}}"', notes["quorate/file." + file])

    def test_bad_input_names_the_value(self):
        for owners, values, part in (
                (DEPLOYED, [], "etcd.deploy.enabled: the data is in that store"),
                (SECOND_RELEASE, [], "etcd.external.enabled: the data is in that store"),
                (SECOND_RELEASE, [MIGRATE, "controlPlane.backingStore.etcd.external.tls.caFile=/x"], "tls.caFile"),
                ({}, [MIGRATE], "name no etcd to copy"),
                ({}, ["controlPlane.backingStore.etcd.embedded.enabled=true"], "vCluster's own embedded etcd"),
                (ON_POSTGRES, [], "database.external.enabled: the data is in that store"),
                (ON_POSTGRES, [MIGRATE, f"{DATABASE}.dataSource="], "needs the whole address"),
                (ON_POSTGRES, [MIGRATE, f"{DATABASE}.caFile=/x"], "external.caFile: the agent cannot read"),
                ({}, ["controlPlane.backingStore.database.embedded.dataSource=sqlite:///x"], "would be left behind"),
                ({}, ["quorate.backup.store=s3://b/{name}"], "write {cluster}"),
                ({}, ["controlPlane.statefulSet.persistence.volumeClaim.enabled=false"], "makes a Deployment"),
                (of_statefulset({"persistence": {"dataVolume": [{"name": "data", "emptyDir": {}}]}}), [], "dataVolume"),
                ({}, ["controlPlane.statefulSet.scheduling.podManagementPolicy=OrderedReady"], "set Parallel"),
                ({}, ["quorate.terminationGracePeriodSeconds=60"], "fixes it at 15 s"),
                ({}, ["quorate.backup.continuous=true"], "quorate.backup.store"),
                ({}, ["quorate.backup.continuous=true", "quorate.backup.store=file:///b"], "store: a file:// store needs"),
                ({}, ["quorate.bakup.continuous=true"], "quorate.bakup"),
                ({}, ["quorate.settings.probe_priod=1s"], "probe_priod")):
            with self.subTest(part):
                made = template(owners, values)
                self.assertEqual((made.returncode, made.stdout), (1, ""))
                self.assertIn(part, made.stderr)


if __name__ == "__main__":
    HELM = find_helm()
    if not HELM:
        print("skipped: helm is missing; run tools/kube-versions ci")
        sys.exit(77)
    if "--rewrite" in sys.argv:
        SHIPPED.write_text(printed())
    unittest.main(argv=sys.argv[:1])
