#!/usr/bin/env python3
"""The chart etcd: the names and immutable fields of Bitnami's chart, and what it refuses.

usage: etcd_chart_test.py ROOT

Without helm it skips.
"""

import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import textwrap
import unittest

from chart_test import ROOT, find_helm

CHART = ROOT / "deploy/etcd"
HELM = find_helm()
NO_USERS = "auth.rbac.create=false"
TOKEN = "quorate.adopt=1234567890ab"

# The values that these charts pass to their dependency.
APISIX = {"auth": {"rbac": {"create": False, "rootPassword": ""}, "tls": {"enabled": False}}, "enabled": True,
          "autoCompactionMode": "periodic", "autoCompactionRetention": "1h", "prefix": "/apisix", "replicaCount": 3,
          "containerSecurityContext": {"enabled": False}, "service": {"port": 2379}, "timeout": 30,
          "image": {"repository": "bitnamilegacy/etcd", "tag": "latest"}}
MILVUS = {"auth": {"rbac": {"create": False, "enabled": False}, "token": {"enabled": False}}, "name": "etcd",
          "extraEnvVars": [{"name": "ETCD_QUOTA_BACKEND_BYTES", "value": "4294967296"}], "replicaCount": 3,
          "image": {"repository": "milvusdb/etcd", "tag": "3.5.25-r1"}, "pdb": {"create": False},
          "persistence": {"accessMode": "ReadWriteOnce", "enabled": True, "size": "10Gi", "storageClass": None}}
MAYASTOR = {"auth": {"rbac": {"create": False}}, "autoCompactionMode": "revision", "autoCompactionRetention": 100,
            "podAntiAffinityPreset": "hard", "podLabels": {"app": "etcd"}, "replicaCount": 3,
            "localpvScConfig": {"basePath": "/var/local/{{ .Release.Name }}"},
            "persistence": {"size": "2Gi", "storageClass": "localpv"}, "service": {"nodePorts": {"clientPort": 31379}},
            "volumePermissions": {"enabled": True, "image": {"repository": "openebs/alpine-bash", "tag": "4.1.0"}}}


def template(*settings, values=None, release="r", chart=CHART):
    # These two are required where the chart is only rendered.
    if chart == CHART:
        values = {"replicaCount": 1, "quorate": {"peerTls": False}} | (values or {})
    words = [word for setting in settings for word in ("--set", setting)]
    return subprocess.run([HELM, "template", release, chart, "--namespace", "ns", "--kube-version", "1.33.0",
                           "--values", "-", *words], input=json.dumps(values or {}), capture_output=True, text=True)


def objects(*settings, **how):
    """The text of each rendered object by "KIND NAME"."""
    made = template(*settings, **how)
    if made.returncode != 0:
        raise AssertionError(made.stderr)
    heading = r"^kind: (\w+)\nmetadata:\n(?:  .*\n)*?  name: (\S+)"
    return {" ".join(re.search(heading, part, re.MULTILINE).groups()): part + "\n"
            for part in ("\n" + made.stdout).split("\n---\n")[1:]}


def statefulset(*settings, **how):
    return objects(*settings, **how)["StatefulSet r-etcd"]


def variables_in(text):
    return {name: value.strip('"') for name, value in re.findall(r"- name: ([A-Z_]+)\n +value: (.*)", text)}


def field_of_spec(text, name):
    return textwrap.dedent(re.search(rf"^  {name}:.*\n(?:  [ -] .*\n)*", text, re.MULTILINE).group())


class EtcdChart(unittest.TestCase):
    def test_objects_have_the_former_names(self):
        self.assertLessEqual({"StatefulSet r-etcd", "Service r-etcd", "Service r-etcd-headless", "Secret r-etcd"},
                             set(objects("auth.rbac.rootPassword=x")))
        self.assertIn("StatefulSet my-etcd", objects(NO_USERS, release="my-etcd"))
        self.assertIn("StatefulSet r-db", objects(NO_USERS, "nameOverride=db"))

    def test_immutable_fields_are_the_former_ones(self):
        made = statefulset("quorate.selector=before-9.0", values=MAYASTOR)
        selector = "selector:\n  matchLabels:\n{}    app.kubernetes.io/instance: r\n    app.kubernetes.io/name: etcd\n"
        self.assertEqual(field_of_spec(made, "selector"), selector.format(""))
        self.assertEqual(field_of_spec(statefulset(values=APISIX), "selector"),
                         selector.format("    app.kubernetes.io/component: etcd\n"))
        self.assertIn("  podManagementPolicy: Parallel\n", made)
        self.assertIn("  serviceName: r-etcd-headless\n", made)
        self.assertEqual(field_of_spec(made, "volumeClaimTemplates").split(), """volumeClaimTemplates:
            - apiVersion: v1 kind: PersistentVolumeClaim metadata: name: data spec: accessModes: - ReadWriteOnce
            resources: requests: storage: 2Gi storageClassName: localpv""".split())

    # A StatefulSet that the API server refuses must not leave its clients without endpoints.
    def test_services_select_the_pods_of_either_selector(self):
        for name in "Service r-etcd", "Service r-etcd-headless":
            self.assertNotIn("component", field_of_spec(objects(NO_USERS)[name], "selector"))

    def test_etcd_gets_the_former_urls_and_options(self):
        made = variables_in(statefulset("clusterDomain=corp", values=MAYASTOR))
        self.assertEqual(made["ETCD_INITIAL_ADVERTISE_PEER_URLS"], "http://$(MY_POD_NAME).r-etcd-headless.ns.svc.corp:2380")
        self.assertEqual(made["ETCD_ADVERTISE_CLIENT_URLS"],
                         "http://$(MY_POD_NAME).r-etcd-headless.ns.svc.corp:2379,http://r-etcd.ns.svc.corp:2379")
        self.assertEqual(made["ETCD_AUTO_COMPACTION_RETENTION"], "100")
        self.assertEqual(variables_in(statefulset(values=MILVUS))["ETCD_QUOTA_BACKEND_BYTES"], "4294967296")

    def test_the_peers_of_a_new_cluster_use_the_ca_of_the_agents(self):
        made = variables_in(statefulset(NO_USERS, "quorate.peerTls=true"))
        self.assertEqual(made["ETCD_LISTEN_PEER_URLS"], "https://0.0.0.0:2380")
        self.assertEqual(made["ETCD_PEER_TRUSTED_CA_FILE"], "/data/pki/etcd/ca.crt")
        self.assertEqual(made["ETCD_PEER_CLIENT_CERT_AUTH"], "true")
        self.assertEqual(made["ETCD_LISTEN_CLIENT_URLS"], "http://0.0.0.0:2379")

    def test_an_adopted_cluster_keeps_its_plain_peers(self):
        self.assertEqual(variables_in(statefulset(NO_USERS, TOKEN, "quorate.peerTls=auto"))["ETCD_LISTEN_PEER_URLS"],
                         "http://0.0.0.0:2380")

    def test_the_peer_port_is_open_to_other_pods_only_in_an_adopted_cluster(self):
        self.assertNotIn("port: 2380", objects(NO_USERS)["NetworkPolicy r-etcd"])
        self.assertIn("port: 2380", objects(NO_USERS, TOKEN)["NetworkPolicy r-etcd"])

    def test_what_a_rendered_chart_cannot_look_up_is_required(self):
        self.assertIn("quorate.peerTls: is not set", template(NO_USERS, "quorate.peerTls=auto").stderr)
        self.assertIn("replicaCount: not set", template(NO_USERS, values={"replicaCount": None}).stderr)

    def test_the_minor_release_follows_the_former_image_unless_it_is_given(self):
        self.assertIn('etcd: "3.5"', objects(values=MILVUS)["ConfigMap r-etcd-config"])
        self.assertIn('etcd: "3.6"', objects("quorate.etcd=3.6", values=MILVUS)["ConfigMap r-etcd-config"])

    def test_an_adoption_starts_no_compaction(self):
        self.assertIn('compaction: "off"', objects(NO_USERS, TOKEN)["ConfigMap r-etcd-config"])
        self.assertNotIn("compaction", objects(NO_USERS)["ConfigMap r-etcd-config"])

    def test_the_files_keep_their_user_when_the_security_context_is_off(self):
        self.assertIn("runAsUser: 1001", statefulset(values=APISIX))
        self.assertNotIn("runAsUser", statefulset("quorate.userIsAssigned=true", values=APISIX))

    def test_templates_in_values_are_rendered_except_in_the_password(self):
        made = objects(values={"podLabels": {"of": "{{ .Release.Name }}"}, "auth": {"rbac": {"rootPassword": "{{"}}})
        self.assertIn(" of: r\n", made["StatefulSet r-etcd"])
        self.assertIn("etcd-root-password: e3s=", made["Secret r-etcd"])

    def test_values_of_older_versions_keep_their_meaning(self):
        made = objects("auth.rbac.rootPassword=12345678", "auth.token.enabled=null", "auth.token.privateKey.existingSecret=key",
                       "service.enabled=null", "service.port=12379", "service.type=NodePort", "service.nodePorts.clientPort=31379")
        self.assertIn("nodePort: 31379\n    port: 12379\n", made["Service r-etcd"])
        self.assertIn("etcd-root-password: MTIzNDU2Nzg=", made["Secret r-etcd"])
        self.assertIn("ETCD_AUTH_TOKEN", variables_in(made["StatefulSet r-etcd"]))

    def test_values_of_the_own_chart_apply(self):
        made = objects(NO_USERS, "controlPlane.statefulSet.resources.limits.memory=9Gi", "quorate.monitoring.dashboard.enabled=true")
        self.assertIn("memory: 9Gi", made["StatefulSet r-etcd"])
        self.assertIn('"panels"', made["ConfigMap r-etcd-dashboard"])

    def test_a_mistyped_value_of_the_own_chart_is_refused_by_its_schema(self):
        for setting, named in (("quorate.backup.continous=true", "continous"),
                               ("quorate.backup.encryptto={age1x}", "encryptto"),
                               ("quorate.settings.unresponsive_after=soon", "/quorate/settings/unresponsive_after")):
            made = template(NO_USERS, "quorate.backup.store=s3://b/p", setting)
            self.assertRegex(made.stderr, f"(?s)schema.*{named}")

    def test_a_namespace_that_looks_like_a_truth_value_stays_a_name(self):
        made = template(NO_USERS, "namespaceOverride=n", "metrics.enabled=true")
        self.assertEqual(set(re.findall(r"^ +namespace: (.*)", made.stdout, re.MULTILINE)), {'"n"'})

    def test_two_renderings_are_equal(self):
        self.assertEqual(objects("auth.rbac.rootPassword=x"), objects("auth.rbac.rootPassword=x"))

    def test_a_parent_chart_finds_its_name_and_domain(self):
        with tempfile.TemporaryDirectory() as folder:
            parent = pathlib.Path(folder)
            shutil.copytree(CHART, parent / "charts/etcd")
            (parent / "Chart.yaml").write_text("apiVersion: v2\nname: parent\nversion: 1.0.0\n")
            (parent / "templates").mkdir()
            (parent / "templates/map.yaml").write_text(
                'kind: ConfigMap\nmetadata:\n  name: {{ include "common.names.fullname" .Subcharts.etcd }}.{{ .Values.etcd.clusterDomain }}\n')
            self.assertLessEqual({"ConfigMap r-etcd.cluster.local", "StatefulSet r-etcd"},
                                 set(objects(values={"etcd": APISIX | {"quorate": {"peerTls": True}}}, chart=parent)))

    def test_what_cannot_be_honoured_is_refused_by_its_name(self):
        for setting in ("disasterRecovery.enabled=true", "startFromSnapshot.enabled=true", "defrag.enabled=true",
                        "diagnosticMode.enabled=true", "configuration=x", "command={x}", "lifecycleHooks.x=y",
                        "customReadinessProbe.x=y", "auth.peer.useAutoTLS=true,auth.peer.secureTransport=true",
                        "containerPorts.client=1", "serviceAccount.name=other", "extraEnvVars[0].name=ETCD_DATA_DIR",
                        "containerPorts.metrics=2381,metrics.useSeparateEndpoint=true", "extraVolumes[0].name=tmp",
                        "extraVolumeMounts[0].name=data,extraVolumeMounts[0].mountPath=/tmp/",
                        "volumePermissions.enabled=true,volumePermissions.image.repository=x,quorate.userIsAssigned=true",
                        "containerSecurityContext.runAsUser=0," + TOKEN,
                        "quorate.adopt=yes", "quorate.selector=8", "quorate.bakup.store=x",
                        "persistence.enabled=false," + TOKEN, "auth.rbac.rootPassword=,auth.rbac.create=true",
                        "persistentVolumeClaimRetentionPolicy.whenScaled=Delete,persistentVolumeClaimRetentionPolicy.enabled=true",
                        f"auth.token.privateKey.existingSecret=,auth.rbac.create=true,auth.rbac.rootPassword=x,{TOKEN}"):
            with self.subTest(setting):
                self.assertRegex(template(NO_USERS, setting).stderr, r"\): " + re.match(r"\w+(\.[a-z]{4})?", setting).group())


if __name__ == "__main__":
    if HELM is None:
        print("no helm in PATH, and tools/kube-versions has built none")
        sys.exit(77)
    unittest.main(argv=sys.argv[:1])
