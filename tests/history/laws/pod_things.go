// What owners and their tools do to pods, their nodes and their namespace. Each thing names the public
// report that it is taken from. Scripts have the variables and functions of Namespace.prelude.

package main

import "slices"

func ofPods() []*Thing {
	all := slices.Concat(ofNodes(), ofPodsAndVolumes(), ofStatefulSets(), ofObjects(), ofAdmission())
	for _, thing := range all {
		thing.only = pods
	}
	return all
}

// onNodes is eachRuns for what would outlast the namespace.
func onNodes(text string) func(*Round, []*Machine) error {
	return func(r *Round, machines []*Machine) error {
		r.site.platform.(*Namespace).touchedNodes = true
		return eachRuns(text)(r, machines)
	}
}

func ofNodes() []*Thing {
	const (
		drain     = "kubectl drain $NODE --delete-emptydir-data --timeout 2m"
		uncordon  = "kubectl uncordon $NODE"
		needsNode = `another node can run|uncordon`
	)
	firewall := func(name, what, source, port string) *Thing {
		const iptables = "lab node-run $NODE iptables --table mangle "
		rule := " FORWARD --in-interface eth0 --protocol tcp --syn --dport " + port + " --jump DROP"
		return &Thing{name: name, what: what, source: source, words: `firewall|network|` + port,
			apply: onNodes(iptables + "--append" + rule),
			undo:  script("! " + iptables + "--check" + rule + " || " + iptables + "--delete" + rule)}
	}
	return []*Thing{
		{name: "drain", what: "the node is drained, and stays cordoned", source: "bitnami/charts#1513",
			apply: onNodes(drain), undo: script(uncordon), words: needsNode, machinesMax: 2},
		{name: "upgrade-node", what: "the node is drained and returns, so two voters share another",
			source: "kubermatic/kubermatic#1589", apply: onNodes(drain + `
				k wait --for create pod/$POD; k wait --for condition=PodScheduled pod/$POD; ` + uncordon)},
		{name: "cordon", what: "the node takes no new pods", source: "hashicorp/consul-helm#243",
			apply: onNodes("kubectl cordon $NODE"), undo: script(uncordon), words: needsNode},
		{name: "stop-node", what: "the node is powered off", source: "gardener/etcd-druid#588",
			apply: onNodes("lab node-stop $NODE"), undo: script("power_on $NODE"),
			words: `bring the node back|` + needsNode, takesPower: true, machinesMax: 2},
		{name: "remove-node", what: "an autoscaler deletes the node without a drain",
			source: "rancher/local-path-provisioner#215", apply: onNodes("lab node-stop $NODE; kubectl delete node $NODE"),
			undo: script("power_on $NODE"), words: needsNode, takesPower: true, machinesMax: 2},
		firewall("block-peers", "the node's firewall drops new connections of peers", "etcd-io/etcd#8377", "2380"),
		firewall("block-agents", "the node's firewall does not know the agents' port", "kubermatic/kubermatic#12569", "2382"),
	}
}

func ofPodsAndVolumes() []*Thing {
	return []*Thing{
		{name: "evict", what: "an autoscaler tries for a minute to evict the pod", source: "gardener/gardener#10619",
			apply: eachRuns(`echo '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "'$POD'"}}' >eviction
				for _ in $(seq 20); do
					kubectl create --raw /api/v1/namespaces/$SPACE/pods/$POD/eviction --filename eviction 2>refusal && break
					grep -q TooManyRequests refusal || exit 1
					sleep 3
				done`)},
		{name: "force-delete", what: "the pod is deleted by hand, with --force", source: "coreos/etcd-operator#2118",
			apply: eachRuns("k delete pod $POD --force")},
		{name: "delete-claim", what: "the claim is deleted under the running pod", source: "Azure/AKS#3226",
			apply: eachRuns("k delete pvc data-$POD --wait=false"), destroysData: true},
		{name: "new-volume", what: "the claim is deleted, and then the pod", source: "cozystack/etcd-operator#58",
			apply: eachRuns("k delete pvc/data-$POD pod/$POD --wait=false"), destroysData: true},
		{name: "restore-namespace", what: "a backup tool puts back objects and volumes that it saved one after another",
			source: "velero-io/velero#4509", apply: restoreNamespace, destroysData: true, takesTime: true, hitsAll: true},
	}
}

// restoreNamespace follows docs/kubernetes/namespace-backup.md.
func restoreNamespace(r *Round, machines []*Machine) error {
	if err := script("copy objects")(r, machines[0]); err != nil {
		return err
	}
	for _, m := range machines {
		if err := script("copy volume $POD")(r, m); err != nil {
			return err
		}
		r.letTimePass()
	}
	defer r.beforeLoss()()
	return script("delete_namespace; kubectl wait --for delete namespace/$SPACE --timeout 3m; copy restore")(r, machines[0])
}

func ofStatefulSets() []*Thing {
	once := func(name, what, source, text string) *Thing {
		return &Thing{name: name, what: what, source: source, apply: eachRuns(text), machinesMax: 1}
	}
	const scale = "k scale statefulset db --replicas "
	return []*Thing{
		once("scale-to-zero", "a tool scales the StatefulSet to zero", "akyriako/typesense-operator#193", scale+"0"),
		once("scale-and-back", "a tool scales the StatefulSet to one, and back", "bitnami/charts#10009",
			scale+"1; k wait --for delete pod/db-2 --timeout 2m; "+scale+"3"),
		once("scale-up", "a tool scales the StatefulSet to five", "bitnami/charts#4393", scale+"5"),
		once("rollout", "the StatefulSet is restarted", "bitnami/charts#3190", "k rollout restart statefulset/db"),
		once("inject-sidecar", "each pod gets another container, before its own", "coreos/etcd-operator#2101",
			`k patch statefulset db --type json --patch '[{"op": "add", "path": "/spec/template/spec/containers/0",
				"value": {"name": "proxy", "image": "localhost/pause:1"}}]'`),
		{name: "bad-image", what: "an upgrade names an image that does not exist", source: "kubernetes/kubernetes#67250",
			apply: eachRuns("upgrade --set quorate.image.tag=none"), undo: script("upgrade --set quorate.image.tag="),
			words: `cannot be pulled`, machinesMax: 1},
	}
}

func ofObjects() []*Thing {
	// An owner can bring back what the chart has made.
	ofChart := func(name, what, source, object, words string) *Thing {
		return &Thing{name: name, what: what, source: source, words: words, machinesMax: 1,
			apply: eachRuns("k get " + object + " --output yaml >" + name + "; k delete " + object),
			undo:  script("k get " + object + " || k create --filename " + name)}
	}
	ofAgents := func(name, what, source, objects string) *Thing {
		return &Thing{name: name, what: what, source: source, machinesMax: 1, apply: eachRuns("k delete " + objects)}
	}
	filledByAgents := func(name, what, source, secret, words string) *Thing {
		return &Thing{name: name, what: what, source: source, words: words, machinesMax: 1,
			apply: eachRuns("k delete secret " + secret),
			undo:  script("k get secret " + secret + " || k create secret generic " + secret)}
	}
	deleteConfig := ofChart("delete-config", "the ConfigMap with the settings is missing",
		"openshift/cluster-etcd-operator#513", "configmap/db-config", `db-config`)
	deleteConfig.needsOwnChart = true
	return []*Thing{
		ofChart("delete-service", "the Service for clients is deleted", "zalando/postgres-operator#1299",
			"service/db", `service "?db([^-]|$)`),
		ofChart("delete-headless", "the Service that names the pods is deleted", "FoundationDB/fdb-kubernetes-operator#1373",
			"service/db-headless", `headless service|service "?db-headless`),
		ofChart("delete-binding", "the RoleBinding is missing", "patroni/patroni#606",
			"rolebinding/db", `RoleBinding|RBAC|\bRole db`),
		ofChart("delete-account", "the ServiceAccount is missing", "zalando/postgres-operator#433",
			"serviceaccount/db", `service ?account[^:/]`),
		deleteConfig,
		filledByAgents("delete-authority", "the Secret with the CA is deleted", "cozystack/cozystack#671",
			"db-etcd-certs", `create secret generic db-etcd-certs`),
		ofAgents("prune-record", "a GitOps tool prunes the cluster record", "argoproj/argo-cd#5792",
			"configmap/db-record"),
		filledByAgents("prune-backup-key", "a GitOps tool prunes the key that signs the backup",
			"argoproj/argo-cd#5792", "db-backup-key", `create secret generic db-backup-key`),
	}
}

func ofAdmission() []*Thing {
	return []*Thing{
		{name: "add-quota", what: "a new quota requires a limit that the pods lack", source: "loft-sh/vcluster#1746",
			apply: eachRuns("k create quota limits --hard limits.cpu=20"), machinesMax: 1},
		{name: "dead-injector", what: "the webhook that injects sidecars does not answer", source: "istio/istio#7836",
			apply: eachRuns(`echo '{"apiVersion": "admissionregistration.k8s.io/v1", "kind": "MutatingWebhookConfiguration",
				"metadata": {"name": "'$SPACE'"}, "webhooks": [{"name": "injector.mesh.example", "sideEffects": "None",
				"admissionReviewVersions": ["v1"], "clientConfig": {"url": "https://` + noAddress + `:9443"},
				"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "'$SPACE'"}},
				"rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}]}]}' |
				kubectl create --filename -`),
			undo: script("kubectl delete mutatingwebhookconfiguration $SPACE"), words: `webhook`, machinesMax: 1},
	}
}
