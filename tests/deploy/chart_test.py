#!/usr/bin/env python3
"""The Helm chart: what it renders, as goldens, and what it refuses.

usage: chart_test.py ROOT [--rewrite]

--rewrite writes the goldens (tests/golden/chart) anew; look at the difference. Without helm (PATH, or
tools/kube-versions) it skips.
"""

import difflib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(sys.argv[1])
CHART = ROOT / "deploy/chart"
GOLDEN = ROOT / "tests/golden/chart"
BASE = "one.yaml"
# The other goldens are differences from BASE. These share little with it, or other tests read their StatefulSet.
WHOLE = (BASE, "deployed.yaml", "ordered.yaml", "unclaimed.yaml")
VALUES = ROOT / "tests/deploy/values"
ONE_REPLICA = ROOT / "tests/deploy/one-replica.yaml"
ON = "controlPlane.backingStore.etcd.embedded.enabled=true"
MIGRATE = "controlPlane.backingStore.etcd.embedded.migrateFromDeployedEtcd=true"
DEPLOY = "controlPlane.backingStore.etcd.deploy.enabled=true"


def find_helm():
    cache = os.environ.get("QUORATE_CACHE") or pathlib.Path(
        os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "quorate"
    built = pathlib.Path(cache) / "kube/helm/helm"
    return shutil.which("helm") or (str(built) if built.exists() else None)


def helm(*arguments, counted=True):
    if counted and arguments[0] == "template":
        arguments = (*arguments[:3], "--values", ONE_REPLICA, *arguments[3:])
    ran = subprocess.run([HELM, *arguments], capture_output=True, text=True)
    ran.stdout = re.sub(r"\n\s*\n(?=---\n|\Z)", "\n", ran.stdout)  # Helm 4 keeps the empty lines after an object
    return ran


def template(*arguments, release="q"):
    return helm("template", release, CHART, "--namespace", "ns", "--kube-version", "1.33.0", *arguments)


def rendered(*values):
    made = template(*(word for value in values for word in ("--set", value)))
    if made.returncode != 0:
        raise AssertionError(made.stderr)
    return made.stdout


def objects_in(text):
    """The rendered objects by "KIND NAME"."""
    parts = [part.strip("\n") for part in ("\n" + text).split("\n---\n")[1:]]
    return {" ".join(re.search(r"^kind: (\w+)\nmetadata:\n  name: (\S+)", part, re.MULTILINE).groups()): part
            for part in parts}


def difference_from(base, text):
    """Comments that say how the objects of `base` have changed, then the objects that it lacks.

    ConfigMaps stay whole, because tests/contract/vcluster reads the agents' configuration there.
    """
    before, after = objects_in(base), objects_in(text)
    whole = [name for name in after if name not in before or name.startswith("ConfigMap ")]
    lines = [f"Differences from {BASE}."]
    for name in before:
        if name not in after:
            lines.append(f"{name}: absent")
        elif name not in whole and after[name] != before[name]:
            changes = list(difflib.unified_diff(before[name].splitlines(), after[name].splitlines(), n=1, lineterm=""))
            lines += [f"{name}:"] + ["..." if line.startswith("@@") else line for line in changes[3:]]
    return "".join(f"# {line}".rstrip() + "\n" for line in lines) + "".join(f"---\n{after[name]}\n" for name in whole)


class Golden(unittest.TestCase):
    maxDiff = None

    def test_each_values_file_renders_as_it_did(self):
        GOLDEN.mkdir(exist_ok=True)
        base = template("--values", VALUES / BASE).stdout
        for values in sorted(VALUES.glob("*.yaml")):
            made = template("--values", values)
            self.assertEqual(made.returncode, 0, made.stderr)
            golden = GOLDEN / values.name
            text = made.stdout if values.name in WHOLE else difference_from(base, made.stdout)
            if REWRITE:
                golden.write_text(text)
            difference = difflib.unified_diff(golden.read_text().splitlines(), text.splitlines(),
                                              str(golden), "rendered", lineterm="")
            self.assertEqual("\n".join(difference), "", f"{values.name}; --rewrite when it is meant so")

    def test_each_golden_has_its_values(self):
        self.assertEqual(sorted(p.name for p in GOLDEN.iterdir()), sorted(p.name for p in VALUES.iterdir()))


class ReusedValues(unittest.TestCase):
    """With --reuse-values, Helm takes the defaults of the installed chart in place of those of the new one."""

    def test_the_defaults_of_each_earlier_chart_render_what_today_s_defaults_do(self):
        earlier = sorted((ROOT / "tests/golden/chart-defaults").glob("*.yaml"))
        self.assertNotEqual(earlier, [])
        for defaults in earlier:
            with tempfile.TemporaryDirectory() as folder:
                chart = shutil.copytree(CHART, pathlib.Path(folder) / "chart")
                shutil.copy(defaults, chart / "values.yaml")
                for values in sorted(VALUES.glob("*.yaml")):
                    made = helm("template", "q", chart, "--namespace", "ns", "--kube-version", "1.33.0", "--values", values)
                    self.assertEqual((made.stderr, made.stdout), ("", template("--values", values).stdout),
                                     f"{defaults.name} with {values.name}")


class OnlyRendered(unittest.TestCase):
    def test_the_replica_count_is_required(self):
        made = helm("template", "q", CHART, counted=False)
        self.assertIn("controlPlane.statefulSet.highAvailability.replicas: not set", made.stderr)

    def test_the_alerts_for_all_releases_need_none(self):
        made = helm("template", "all", CHART, "--show-only", "templates/monitoring/rules.yaml", "--set",
                    "quorate.monitoring.rules.enabled=true,quorate.monitoring.rules.scope=all", counted=False)
        self.assertIn("kind: PrometheusRule", made.stdout, made.stderr)


class RecordPolicy(unittest.TestCase):
    POLICY = "ValidatingAdmissionPolicy quorate.ns.q"

    def test_it_is_on_by_default(self):
        self.assertIn(self.POLICY, objects_in(rendered()))

    def test_a_release_that_may_create_nothing_cluster_wide_gets_none(self):
        self.assertNotIn("ValidatingAdmissionPolicy", rendered("quorate.admissionPolicy.limitAgents=false"))

    def test_an_older_kubernetes_gets_none(self):
        made = template("--kube-version", "1.29.4")
        self.assertEqual((made.returncode, "ValidatingAdmissionPolicy" in made.stdout), (0, False))

    def test_it_can_be_turned_off_alone(self):
        self.assertNotIn(self.POLICY, objects_in(rendered("quorate.admissionPolicy.protectRecord=false")))


class Lint(unittest.TestCase):
    def test_a_namespace_that_looks_like_a_number_stays_a_name(self):
        for values in VALUES.glob("*.yaml"):
            made = template("--values", values, "--namespace", "12345")
            self.assertEqual(made.returncode, 0, made.stderr)
            self.assertNotRegex(made.stdout, r"(?m)[:-] 12345$", values.name)

    def test_helm_lint_finds_nothing(self):
        for values in (None, *VALUES.glob("*.yaml")):
            linted = helm("lint", "--strict", CHART, *(["--values", values] if values else []))
            self.assertEqual(linted.returncode, 0, linted.stdout)


class Refused(unittest.TestCase):
    def refuses(self, values, *words, release="q"):
        made = template(*(word for value in values for word in ("--set", value)), release=release)
        self.assertNotEqual(made.returncode, 0, values)
        for word in words:
            self.assertIn(word, made.stderr)

    def test_by_the_schema_with_the_path(self):
        for value, path in [
            ("controlPlane.backingStore.etcd.embeded.enabled=true", "embeded"),
            ("controlPlane.backingStore.etcd.embedded.snapshotCount=many", "/etcd/embedded/snapshotCount"),
            ("controlPlane.backingStore.etcd.embedded.extraArgs=--x", "/etcd/embedded/extraArgs"),
            ("controlPlane.backingStore.etcd.deploy.statefulSet.replicas=3", "replicas"),
            ("controlPlane.statefulSet.highAvailability.replicas=three", "/highAvailability/replicas"),
            ("controlPlane.statefulSet.highAvailability.replicas=11", "/highAvailability/replicas"),
            ("controlPlane.statefulSet.scheduling.podManagementPolicy=Any", "/scheduling/podManagementPolicy"),
            ("controlPlane.statefulSet.persistence.volumeClaim.size=big", "/volumeClaim/size"),
            ("controlPlane.statefulSet.security.user=1", "user"),
            ("quorate.clients={My App}", "/quorate/clients/0"),
            ("quorate.clients={a,a}", "/quorate/clients"),
            ("quorate.gatewayClients={My App}", "/quorate/gatewayClients/0"),
            ("quorate.image.digest=sha256:12", "/quorate/image/digest"),
            ("policies.networkPolicy.enabled=maybe", "/policies/networkPolicy/enabled"),
            ("quorate.settings.unresponsive_after=soon", "/quorate/settings/unresponsive_after"),
            ("quorate.monitoring.rules.scope=cluster", "/quorate/monitoring/rules/scope"),
            ("quorate.backup.keep=7days", "/quorate/backup/keep"),
            ("quorate.settings.unresponsive=5m", "unresponsive"),
            ("quorate.controlPlane.ports[0].name=api", "/quorate/controlPlane/ports/0"),
        ]:
            self.refuses([ON, value], path, "schema")

    def test_no_store_with_the_way_to_turn_etcd_on(self):
        self.refuses([ON.replace("true", "false")], "embedded database", "controlPlane.backingStore.etcd.embedded.enabled: true")
        self.refuses(["controlPlane.backingStore.database.embedded.enabled=true"], "embedded database",
                     "controlPlane.backingStore.etcd.embedded.enabled: true")

    def test_several_stores_by_name(self):
        self.refuses([ON, DEPLOY], "etcd.embedded and etcd.deploy", "only one store")

    def test_a_memory_limit_below_the_request(self):
        for limit in ("200Mi", "0.2Gi", "268M"):
            self.refuses([f"controlPlane.statefulSet.resources.limits.memory={limit}"], "requests.memory is 256Mi", limit)

    def test_stores_of_others(self):
        for store in ("database.external", "etcd.external"):
            self.refuses([f"controlPlane.backingStore.{store}.enabled=true"], store, "another program", "starts empty")

    def test_snapshots_that_would_be_written_nowhere(self):
        auto = "snapshots.auto"
        self.refuses([ON, f"{auto}.schedule=@daily", f"{auto}.storage.type=azure"], "storage.type", "azure", "quorate.backup")
        self.refuses([ON, f"{auto}.schedule=@daily", f"{auto}.storage.type=s3", f"{auto}.storage.s3.url=s3://b",
                      f"{auto}.storage.s3.credential.secretNamespace=other"], "secretNamespace", "other")

    def test_former_syntax_with_its_new_form(self):
        for former, now in (("embeddedEtcd.enabled=true", "controlPlane.backingStore.etcd.embedded"),
                            ("syncer.replicas=3", "controlPlane"), ("storage.size=5Gi", "volumeClaim"),
                            ("etcd.replicas=3", "controlPlane.backingStore.etcd.deploy")):
            self.refuses([ON, former], former.partition(".")[0] + ": is now", now)

    def test_keys_that_nothing_reads_with_the_name_that_is_meant(self):
        for value, meant in (
            ("replicaCount=3", "controlPlane.statefulSet.highAvailability.replicas"),
            ("resources.limits.memory=1Gi", "controlPlane.statefulSet.resources"),
            ("persistence.size=8Gi", "controlPlane.statefulSet.persistence.volumeClaim"),
            ("image.tag=next", "quorate.image"),
            ("auth.rbac.create=false", "remove it, or use one of: controlPlane"),
            ("controlplane.statefulSet.highAvailability.replicas=3", "did you mean controlPlane?"),
            ("controlPlane.statefulset.env=x", "controlPlane.statefulSet?"),
            ("controlPlane.replicas=3", "controlPlane.statefulSet.highAvailability.replicas"),
            ("controlPlane.statefulSet.replicas=3", "controlPlane.statefulSet.highAvailability.replicas"),
            ("controlPlane.statefulSet.highAvailabilty.replicas=3", "controlPlane.statefulSet.highAvailability?"),
            ("controlPlane.statefulSet.nodeSelector.disk=fast", "controlPlane.statefulSet.scheduling.nodeSelector"),
            ("controlPlane.statefulSet.resources.limit.cpu=1", "controlPlane.statefulSet.resources.limits"),
            ("controlPlane.statefulSet.probes.livenessProbe.period=1", "livenessProbe.periodSeconds"),
            ("policies.networkpolicy.enabled=false", "policies.networkPolicy"),
            ("quorate.replicas=3", "controlPlane.statefulSet.highAvailability.replicas"),
            ("quorate.setings.x=1", "quorate.settings"),
            ("clients={vcluster}", "quorate.clients"),
        ):
            self.refuses([value], ": unknown value; ", meant)

    def test_labels_that_would_hide_pods_from_their_services(self):
        for store, path in ((ON, "controlPlane.statefulSet"), (DEPLOY, "controlPlane.backingStore.etcd.deploy.statefulSet")):
            for label in ("release", r"app\.kubernetes\.io/component"):
                self.refuses([store, f"{path}.pods.labels.{label}=x"], path + ".pods.labels." + label.replace("\\", ""))

    def test_a_backup_that_has_no_place(self):
        backup = "quorate.backup"
        every = f"{backup}.schedule=@hourly"
        self.refuses([ON, every], backup + ".store", "s3://bucket/prefix")
        self.refuses([ON, every, f"{backup}.store=file:///backup"], backup + ".volumeClaim")
        self.refuses([DEPLOY, every, f"{backup}.store=s3://b"], backup, "embedded")
        self.refuses([ON, every, f"{backup}.store=s3://b", f"{backup}.drill=7d"], backup + ".drill", "continuous: true")
        self.refuses([ON, every, f"{backup}.store=s3://b", f"{backup}.volumeClaim=c"], backup + ".volumeClaim", "file:///backup")

    def test_an_identity_that_would_be_plain_or_is_out_of_reach(self):
        on = ["quorate.backup.continuous=true", "quorate.backup.withIdentity=true"]
        for keys in ([], ["quorate.backup.encryptTo={none}"]):
            self.refuses([*on, *keys, "quorate.backup.store=s3://b"], "withIdentity", "not encrypted")
        self.refuses([*on, "quorate.backup.encryptTo={age1a}", "quorate.backup.store=file:///backup",
                      "quorate.backup.volumeClaim=c"], "withIdentity", "volumeClaim")
        self.refuses(["quorate.backup.secrets={a}"], "withIdentity: true")

    def test_a_password_in_the_url_of_the_backup(self):
        for store in ("s3://key:hunter2@b/p", "s3://key:hun/ter2@b/p", "oci://user:hunter2@host/repository"):
            made = template("--set", "quorate.backup.continuous=true", "--set", f"quorate.backup.store={store}")
            self.assertIn("quorate.backup.credentials", made.stderr)
            self.assertNotIn("ter2", made.stderr)

    def test_a_cluster_that_is_to_begin_both_empty_and_from_a_store(self):
        self.refuses([ON, "quorate.beginFrom.empty=true", "quorate.beginFrom.store=s3://b"], "quorate.beginFrom", "both")

    def test_an_admission_policy_that_the_cluster_does_not_have(self):
        made = template("--set", ON, "--set", "quorate.admissionPolicy.enabled=true", "--kube-version", "1.29.4")
        self.assertIn("quorate.admissionPolicy.enabled: true needs Kubernetes 1.30 or later, but this cluster runs v1.29.4", made.stderr)

    def test_a_release_whose_name_is_too_long_for_a_stateful_set(self):
        self.refuses([ON], "limited to 52", release="q" * 53)
        self.assertEqual(template("--set", ON, release="q" * 52).returncode, 0)

    def test_a_name_that_no_service_can_have(self):
        for release in ("1db", "d.b"):
            self.refuses([], "set fullnameOverride", release=release)
        self.assertIn("StatefulSet db", objects_in(template("--set", "fullnameOverride=db", release="1db").stdout))


class GitOps(unittest.TestCase):
    def test_two_renderings_are_equal(self):
        for values in VALUES.glob("*.yaml"):
            first, second = (template("--values", values, "--set", "quorate.deployedEtcd.certificates=own")
                             for _ in range(2))
            self.assertEqual((first.returncode, first.stdout), (0, second.stdout), values.name)

    def test_a_second_rendering_cannot_replace_the_ca_of_a_deployed_etcd(self):
        self.assertIn("\nimmutable: true\n", objects_in(rendered(DEPLOY))["Secret q-certs"])

    def test_own_claim_templates_have_the_fields_that_the_api_server_adds(self):
        own = "controlPlane.statefulSet.persistence.volumeClaimTemplates[0]."
        text = rendered(own + "metadata.name=data", own + "spec.resources.requests.storage=1Gi")
        self.assertIn("- apiVersion: v1\n      kind: PersistentVolumeClaim\n", text)

    def test_two_dependencies_of_one_chart_share_no_name_and_no_pod(self):
        with tempfile.TemporaryDirectory() as directory:
            parent = pathlib.Path(directory)
            shutil.copytree(CHART, parent / "charts/quorate")
            version = re.search(r"^version: (.*)", (CHART / "Chart.yaml").read_text(), re.MULTILINE)[1]
            dependencies = [{"name": "quorate", "version": version, "alias": alias, "condition": alias + ".enabled"}
                            for alias in ("etcd", "events")]
            (parent / "Chart.yaml").write_text(json.dumps(
                {"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": dependencies}))
            made = helm("template", "shop", parent, "--kube-version", "1.33.0",
                        "--set", "etcd.enabled=true,events.enabled=true,global.registry=theirs",
                        *(f"--set={alias}.controlPlane.statefulSet.highAvailability.replicas=1" for alias in ("etcd", "events")))
        self.assertEqual(made.returncode, 0, made.stderr)
        objects = objects_in(made.stdout)
        self.assertEqual(len(objects), made.stdout.count("\nkind: "))
        for alias in ("etcd", "events"):
            self.assertIn(f"release: shop-{alias}\n", objects[f"StatefulSet shop-{alias}"])
        self.assertNotIn("Service shop", objects)


class AssignedUser(unittest.TestCase):
    EVERY_POD = ("--set", "controlPlane.statefulSet.scheduling.podManagementPolicy=OrderedReady," + MIGRATE +
                 ",quorate.controlPlane.command={api},quorate.backup.continuous=true,"
                 "quorate.backup.store=file:///backup,quorate.backup.volumeClaim=backups")
    OPENSHIFT = ("--api-versions", "security.openshift.io/v1")

    def ids(self, *arguments):
        made = template(*self.EVERY_POD, *arguments)
        self.assertEqual(made.returncode, 0, made.stderr)
        return re.findall(r"(?:runAsUser|runAsGroup|fsGroup): \d+", made.stdout)

    def test_no_pod_names_a_user_where_the_platform_does(self):
        self.assertEqual(self.ids(*self.OPENSHIFT), [])
        self.assertEqual(self.ids("--set", "quorate.userIsAssigned=true"), [])

    def test_a_person_can_keep_the_users_on_openshift(self):
        self.assertIn("runAsUser: 65532", self.ids(*self.OPENSHIFT, "--set", "quorate.userIsAssigned=false"))


class OtherStore(unittest.TestCase):
    """No cluster begins empty beside the data of the other store. Helm looks for objects in a cluster alone, so a copy
    of the chart finds them in its values."""

    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.chart = pathlib.Path(directory.name) / "quorate"
        shutil.copytree(CHART, self.chart)
        helpers = self.chart / "templates/_helpers.tpl"
        text, count = re.subn(r'lookup "[\w/]+" "(\w+)" \$space \(printf "([^"]+)" \$name\)',
                              r'index .Values.global "\1 \2" | default dict', helpers.read_text())
        self.assertEqual(count, 3)
        helpers.write_text(text)

    def why_not(self, objects, *values):
        given = self.chart.parent / "objects.yaml"
        given.write_text(json.dumps({"global": objects}))
        return helm("template", "q", self.chart, "--values", given,
                    *(word for value in values for word in ("--set", value))).stderr

    @staticmethod
    def record(stage):
        return {"ConfigMap %s-record": {"data": {"record.json": json.dumps({"stage": stage})}}}

    def test_a_deployed_etcd_is_migrated_or_abandoned(self):
        for old in ({"StatefulSet %s-etcd": {"kind": "StatefulSet"}},
                    {"PersistentVolumeClaim data-%s-etcd-0": {"kind": "PersistentVolumeClaim"}}):
            for objects in (old, old | self.record("gathering")):
                emitted = self.why_not(objects, ON)
                self.assertIn("would start empty", emitted)
                self.assertIn("migrateFromDeployedEtcd: true", emitted)
            self.assertEqual(self.why_not(old, ON, MIGRATE), "")
            self.assertEqual(self.why_not(old, ON, "quorate.deployedEtcd.abandoned=true"), "")
            self.assertEqual(self.why_not(old | self.record("formed"), ON), "", "it was migrated")
        self.assertEqual(self.why_not({}, ON), "")

    def test_an_embedded_etcd_is_not_left_behind(self):
        for stage in ("forming", "formed"):
            self.assertIn("is in the embedded etcd", self.why_not(self.record(stage), DEPLOY))
        self.assertEqual(self.why_not(self.record("gathering"), DEPLOY), "")
        self.assertEqual(self.why_not({}, DEPLOY), "")


class Notes(unittest.TestCase):
    """What an install prints. Helm renders it for a cluster alone, so a copy of the chart renders it as an object."""

    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.chart = pathlib.Path(directory.name) / "quorate"
        shutil.copytree(CHART, self.chart)
        (self.chart / "templates/NOTES.txt").rename(self.chart / "notes.txt")
        (self.chart / "templates/notes.yaml").write_text('notes: {{ tpl (.Files.Get "notes.txt") . | toJson }}\n')

    def notes(self, *values):
        made = helm("template", "q", self.chart, "--show-only", "templates/notes.yaml",
                    *(word for value in (ON, *values) for word in ("--set", value)))
        self.assertEqual(made.returncode, 0, made.stderr)
        return made.stdout

    def test_even_replicas_are_warned_of(self):
        for replicas in range(8):
            warned = "choose an odd number" in self.notes(
                f"controlPlane.statefulSet.highAvailability.replicas={replicas}")
            self.assertEqual(warned, replicas > 0 and replicas % 2 == 0, replicas)

    def test_the_way_in_is_printed(self):
        notes = self.notes("controlPlane.statefulSet.highAvailability.replicas=3")
        for part in ("https://q.default.svc:2379", "Secret q-client-myapp", "exec q-0 -- etcdctl put", 'q-client: \\"true\\"'):
            self.assertIn(part, notes)
        self.assertNotIn("replicas=3", notes)
        self.assertNotIn("q-client:", self.notes("policies.networkPolicy.enabled=false"))
        self.assertNotIn("exec", self.notes("controlPlane.statefulSet.highAvailability.replicas=0"))

    def test_a_vcluster_that_is_a_client_gets_its_values(self):
        notes = json.loads(self.notes("quorate.clients={vcluster,shop}").partition("notes: ")[2])
        for part in ("endpoint: q:2379", "secretName: q-client-vcluster"):
            self.assertIn(part, notes)
        self.assertIn("Secret q-client-shop", notes)

    def test_data_that_goes_with_its_pod_is_warned_of(self):
        self.assertNotIn("loses its data", self.notes())
        self.assertIn("loses its data", self.notes("controlPlane.statefulSet.persistence.volumeClaim.enabled=false"))


class Laws(unittest.TestCase):
    def test_the_embedded_etcd_is_the_default(self):
        self.assertEqual(rendered(), rendered(ON))

    def test_a_new_client_changes_no_pod(self):
        before, after = (objects_in(text)["StatefulSet q"] for text in (rendered(), rendered("quorate.clients={a}")))
        self.assertIn("checksum/config", before)
        self.assertEqual(before, after)

    def test_an_external_store_can_be_reached_for_a_migration_and_its_password_is_in_no_object(self):
        store = "controlPlane.backingStore."
        limits = ["policies.networkPolicy.enabled=true", "policies.networkPolicy.controlPlane.egress[0].ports[0].port=1"]
        for values, address, port in (
                (["database.external.dataSource=postgres://kine:hidden@db/k"], "postgres://kine@db/k", 5432),
                (["database.external.dataSource=postgres://db:6432/k?password=hidden"], "postgres://db:6432/k", 6432),
                (["database.external.dataSource=mysql://kine:hid@den@tcp(db:3307)/k"], "mysql://kine@tcp(db:3307)/k", 3307),
                (["etcd.external.endpoint=e:4001"], "http://e:4001", 4001),
                (["etcd.external.endpoint=e:4001", "etcd.external.tls.caFile=/ca"], "https://e:4001", 4001)):
            text = rendered(ON, *limits, *(store + value for value in values))
            named, = json.loads(json.loads(re.search(r"external-stores.json: (.*)", text).group(1)))
            self.assertEqual(named["address"], address)
            self.assertIn(f"- port: {port}\n", objects_in(text)["NetworkPolicy q"])
            self.assertNotRegex(text, "hid.?den")

    def test_a_backup_changes_no_replica(self):
        def stateful_set(*values):
            return rendered(*values).partition("\nkind: StatefulSet\n")[2].partition("\n---")[0].strip()
        on = "quorate.backup.continuous=true"
        for values in ([on, "quorate.backup.store=s3://b", "quorate.backup.credentials=key", "quorate.backup.env[0].name=AWS_REGION",
                        "quorate.backup.encryptTo={age1a}"],
                       [on, "quorate.backup.store=file:///backup", "quorate.backup.volumeClaim=c"],
                       ["quorate.beginFrom.store=s3://b"]):
            self.assertEqual(stateful_set(*values), stateful_set(), values)

    def test_the_pod_of_a_claim_follows_the_values_of_the_replicas_and_has_no_key_of_the_ca(self):
        text = rendered("quorate.backup.schedule=@daily", "quorate.backup.store=file:///backup", "quorate.backup.volumeClaim=c",
                        "controlPlane.statefulSet.security.podSecurityContext.runAsUser=1000660000",
                        "controlPlane.statefulSet.scheduling.nodeSelector.pool=etcd")
        pod = text.partition("\nkind: Deployment\n")[2].partition("\n---")[0]
        for part in ("runAsUser: 1000660000", "pool: etcd"):
            self.assertIn(part, pod)
        self.assertNotIn("etcd-certs", pod)

    def test_scaling_changes_no_pod(self):
        one, five = (rendered(ON, f"controlPlane.statefulSet.highAvailability.replicas={n}") for n in (1, 5))
        changed = [line.strip("+- ") for line in difflib.ndiff(one.splitlines(), five.splitlines())
                   if line[0] in "+-"]
        for line in changed:
            self.assertRegex(line, r"^(replicas: \d|unhealthyPodEvictionPolicy: \w+)$")

    def test_a_setting_that_agents_read_at_their_start_changes_each_pod(self):
        plain, other = (re.search(r"checksum/config: (\w+)", text).group(1)
                        for text in (rendered(ON), rendered(ON, "quorate.settings.peers_wait=1s")))
        self.assertNotEqual(plain, other)

    def test_an_image_is_named_by_its_digest_alone_when_it_has_one(self):
        digest = "sha256:" + "0123456789abcdef" * 4
        text = rendered(ON, "quorate.image.tag=next", f"quorate.image.digest={digest}")
        self.assertIn(f'image: "localhost/quorate@{digest}"\n', text)

    def test_pods_are_selected_by_the_one_label_that_vcluster_does_not_copy(self):
        for values in ("monitored.yaml", "deployed.yaml"):
            text = template("--values", VALUES / values).stdout
            selectors = [block for block in re.findall(r"(?:selector|matchLabels):\n((?: +[\w./-]+: \S+\n)+)", text)
                         if re.search("component: (agent|etcd)", block)]
            self.assertGreaterEqual(len(selectors), 5)
            for block in selectors:
                self.assertIn("release: q\n", block)

    def test_what_agents_create_is_not_rendered(self):
        text = rendered(ON, "controlPlane.statefulSet.highAvailability.replicas=3")
        self.assertNotIn("data:", objects_in(text)["Secret q-etcd-certs"].replace("metadata:", ""))
        for own in ("q-record", "q-authority"):
            self.assertNotIn(f"  name: {own}\n", text)

    def test_no_right_is_given_for_everything(self):
        role = rendered(ON).partition("kind: Role\n")[2].partition("\n---")[0]
        self.assertNotIn("*", role)
        self.assertNotIn("delete", role)
        self.assertNotIn("kind: ClusterRole", rendered(ON))

    def test_a_budget_never_forbids_a_drain(self):
        for replicas, policy in ((1, "AlwaysAllow"), (2, "AlwaysAllow"), (3, "IfHealthyBudget"), (7, "IfHealthyBudget")):
            text = rendered(ON, f"controlPlane.statefulSet.highAvailability.replicas={replicas}")
            self.assertIn("maxUnavailable: 1\n", text)
            self.assertIn(f"unhealthyPodEvictionPolicy: {policy}\n", text)

    def test_alerts_and_dashboard_ask_for_metrics_that_there_are(self):
        emitted = set(re.findall(r'"(quorate_\w+)"', (ROOT / "adapters/metrics/catalog.hpp").read_text()))
        asked = set()
        for file in ("templates/monitoring/rules.yaml", "dashboards/quorate.json"):
            asked |= set(re.findall(r"\bquorate_\w+", (CHART / file).read_text()))
        self.assertEqual(asked - emitted, set())

    def test_certificates_of_a_deployed_etcd_are_made_and_kept(self):
        text = rendered(DEPLOY)
        self.assertIn("helm.sh/resource-policy: keep", text)
        for name in ("etcd-ca.crt", "etcd-server.crt", "etcd-server.key", "etcd-peer.crt", "etcd-peer.key"):
            self.assertRegex(text, rf"\n  {name}: \w+")

    def test_a_deployed_etcd_runs_on_unchanged_while_its_content_moves(self):
        deployed = (GOLDEN / "deployed.yaml").read_text().replace("whenDeleted: Delete", "whenDeleted: Retain")
        made = template("--values", VALUES / "deployed.yaml",
                        *(word for value in (ON, MIGRATE, DEPLOY.replace("true", "false")) for word in ("--set", value)))
        self.assertEqual(made.returncode, 0, made.stderr)

        def of_etcd(text):
            return [part.strip() for part in text.split("\n---\n")
                    if re.search(r"^kind: (StatefulSet|Service)$", part, re.MULTILINE) and "\n  name: q-etcd" in part]
        self.assertEqual(len(of_etcd(deployed)), 3)
        self.assertEqual(of_etcd(deployed), of_etcd(made.stdout))
        agents = made.stdout.partition("\n  name: q\n")[2]
        self.assertIn("https://q-etcd-0.q-etcd-headless.ns:2379", agents)

    def test_claims_stay_when_the_deployed_etcd_goes_after_a_migration(self):
        claim = "controlPlane.backingStore.etcd.deploy.statefulSet.persistence.volumeClaim.retentionPolicy=Delete"
        self.assertIn("whenDeleted: Delete", rendered(DEPLOY, claim))
        self.assertNotIn("whenDeleted: Delete", rendered(ON, MIGRATE, claim))

    def test_versions_of_chart_and_program_are_one(self):
        version = re.search(r"^  version: '(.*)',$", (ROOT / "meson.build").read_text(), re.MULTILINE).group(1)
        chart = (CHART / "Chart.yaml").read_text()
        self.assertIn(f"\nversion: {version}\n", chart)
        self.assertIn(f"\nappVersion: {version}\n", chart)


if __name__ == "__main__":
    REWRITE = "--rewrite" in sys.argv
    HELM = find_helm()
    if HELM is None:
        print("no helm in PATH, and tools/kube-versions has built none")
        sys.exit(77)
    unittest.main(argv=sys.argv[:1])
