// Pods: the chart in a namespace of its own, on the three nodes of tools/e2e-kube. The machines a to e
// are the pods db-0 to db-4. Their scripts run on this system, with kubectl as an owner has it.

package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"math/rand"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	pods = "pods"
	// The agent is a sidecar in the pods of tests/kube/vcluster-chart.
	vcluster = "vcluster"
	// Of a pod that has none. Nothing listens there.
	noAddress = "127.0.0.2"
)

func isOfPods(place string) bool { return place == pods || place == vcluster }

// Namespace is the platform of pods.
type Namespace struct {
	*Site
	name         string
	firstNodes   map[*Machine]string // things are done to these, so that they are undone on the same
	touchedNodes bool
	inVCluster   bool
	stopWatch    context.CancelFunc
	watching     sync.WaitGroup
}

func newNamespace(options Options, inVCluster bool) *Site {
	s := &Site{options: options, dir: filepath.Join(options.work, "round")}
	// That of an earlier round may still be terminating.
	n := &Namespace{Site: s, name: fmt.Sprintf("laws-%06x", rand.Intn(1<<24)), firstNodes: map[*Machine]string{},
		inVCluster: inVCluster}
	s.platform = n
	for _, letter := range machineNames {
		s.machines = append(s.machines, &Machine{name: string(letter), site: s})
		s.addresses.Store(string(letter), noAddress)
	}
	check(host(`mkdir -p "$1/bin" "$1/client"; ln -s "$2" "$1/bin/kubectl-quorate"; ln -s "$2" "$1/bin/quorate"
		ln -s "$3/etcdctl" "$3/etcdutl" "$3/etcd" "$1/bin"`,
		s.dir, must(filepath.Abs(options.quorate)), filepath.Dir(options.releases[1])))
	var ctx context.Context
	ctx, n.stopWatch = context.WithCancel(context.Background())
	n.watching.Go(func() { n.watchAddresses(ctx) })
	return s
}

// watchAddresses lets the client reach each pod, whatever is done to Services and DNS.
func (n *Namespace) watchAddresses(ctx context.Context) {
	for ; ctx.Err() == nil; time.Sleep(time.Second) {
		watch := exec.CommandContext(ctx, "kubectl", "get", "pods", "--namespace", n.name, "--watch",
			"--output", `jsonpath={.metadata.name} {.status.podIP}{"\n"}`)
		lines := bufio.NewScanner(must(watch.StdoutPipe()))
		if watch.Start() != nil {
			continue
		}
		for lines.Scan() {
			if name, address, _ := strings.Cut(lines.Text(), " "); n.member(name) != nil && address != "" {
				n.addresses.Store(n.member(name).name, address)
			}
		}
		_ = watch.Wait()
	}
}

func podOf(m *Machine) string { return fmt.Sprint("db-", strings.Index(machineNames, m.name)) }

func (n *Namespace) chart() string {
	if n.inVCluster {
		return filepath.Join(n.options.checkout, "deploy/vcluster")
	}
	return filepath.Join(n.options.checkout, "deploy/chart")
}

// helmFunctions gives scripts `install` and `upgrade`, which takes --set, and the place of the agent's data in a claim.
func (n *Namespace) helmFunctions() string {
	if !n.inVCluster {
		return `FOLDER=. PORT=2379
			install() { helm install db "$CHART" --namespace $SPACE --create-namespace --values values.yaml; }
			upgrade() { helm upgrade db "$CHART" --namespace $SPACE --reuse-values "$@"; }`
	}
	return `FOLDER=quorate PORT=443
		install() { upgrade; }
		upgrade() { helm template "$CHART" --values values.yaml "$@" >quorate.yaml
			helm upgrade --install db "$TOOLS/../tests/kube/vcluster-chart" --namespace $SPACE --create-namespace \
				--values values.yaml --values quorate.yaml; }`
}

func (n *Namespace) do(text string) error { return script(text)(nil, n.machines[0]) }

// The store is a directory that all nodes have, so it outlives the namespace.
const values = `controlPlane:
  statefulSet:
    highAvailability: {replicas: 3}
    persistence:
      addVolumes: [{name: backup, hostPath: {path: /run/quorate/volumes/%[1]s}}]
      addVolumeMounts: [{name: backup, mountPath: %[2]s}]
quorate:
  clients: [shop]
  backup: {continuous: true, store: "file://%[2]s"}
  settings:
`

func (n *Namespace) start(r *Round) {
	text := fmt.Sprintf(values, n.name, storeDir)
	for _, setting := range settings {
		if key, value, _ := strings.Cut(setting, "="); key != "quota" { // follows from the size of the claim
			text += fmt.Sprintf("    %s: %s\n", key, value)
		}
	}
	check(os.WriteFile(filepath.Join(n.dir, "values.yaml"), []byte(text), 0o644))
	r.log("namespace %s", n.name)
	err := n.do(`mkdir --mode 777 "$STORE"
		install
		k rollout status statefulset/db; k wait --for 'jsonpath={.data}' secret/db-client-shop --timeout 3m
		for file in ca.crt tls.crt tls.key; do
			k get secret db-client-shop --template "{{index .data \"$file\" | base64decode}}" >client/$file; done`)
	if err != nil {
		r.look()
		r.fail(clusterHeals, "not ready after helm install: %v", err)
	}
	for _, m := range n.named("abc") {
		n.firstNodes[m] = nodeOf(r, m)
	}
}

func nodeOf(r *Round, m *Machine) string {
	node, err := m.run(commandTime, m.script("node"))
	if err != nil || node == "" {
		r.skip("%s has no node: %s", podOf(m), node)
	}
	return node
}

// close leaves the nodes alone unless the round has touched them, so that other rounds may run beside it.
func (n *Namespace) close() {
	n.stopWatch()
	check(n.do(`kubectl delete --ignore-not-found mutatingwebhookconfiguration $SPACE; delete_namespace`))
	if n.touchedNodes {
		check(n.do(`for node in node1 node2 node3; do
				power_on $node; lab node-heal $node; lab node-run $node iptables --table mangle --flush FORWARD
				kubectl wait --for create node/$node --timeout 2m; kubectl uncordon $node; done
			kubectl wait --for condition=Ready nodes --all --timeout 2m`))
	}
	// An agent may write to it for a moment longer.
	eventually(time.Minute, time.Second, func() bool { return n.do(`rm -rf "$STORE"`) == nil })
	n.watching.Wait()
}

// keepLogs goes on after a failure, since the round may have deleted any of these objects.
func (n *Namespace) keepLogs(dir string) {
	_ = n.do(fmt.Sprintf(`cd '%s'; k get pods,pvc,services,nodes,events --output wide >objects.log
		k get configmap db-record --output yaml >record.yaml || true
		for POD in db-0 db-1 db-2; do
			k logs $POD --all-containers --request-timeout 10s >$POD.log || true
			mkdir $POD; from=$(volume) && cp -r "$from/log" "$from/journal" $POD || true; done`, dir))
}

func (*Namespace) runs(*Machine) bool { return true }

// shell sets no default namespace: a printed command must name it.
func (n *Namespace) shell(ctx context.Context, _ *Machine, script string) *exec.Cmd {
	command := exec.CommandContext(ctx, "sh", "-ec", script)
	command.Dir = n.dir
	command.Env = append(command.Environ(), "PATH="+n.dir+"/bin:"+os.Getenv("PATH"))
	return command
}

// etcdctl does not verify the member, whose certificate lacks the address of its pod.
func (n *Namespace) prelude(m *Machine) string {
	return fmt.Sprintf(`SPACE=%s POD=%s NODE=%s CHART='%s' TOOLS='%s/tools'
		STORE=$QUORATE_KUBE_HOME/volumes/$SPACE
		export ETCDCTL_ENDPOINTS=https://%s:2379 ETCDCTL_INSECURE_SKIP_TLS_VERIFY=true \
			ETCDCTL_CERT=client/tls.crt ETCDCTL_KEY=client/tls.key
		k() { kubectl --namespace $SPACE "$@"; }
		lab() { "$TOOLS/e2e-kube" "$@"; }
		copy() { "$TOOLS/kube/copy-namespace" $SPACE saved "$@"; }
		%s
		node() { k get pod $POD --output 'jsonpath={.spec.nodeName}'; }
		power_on() { lab node-run $1 true || lab node-start $1; }
		volume() { name=$(k get pvc data-$POD --output 'jsonpath={.spec.volumeName}') &&
			test -n "$name" && echo "$QUORATE_KUBE_HOME/volumes/$name/$FOLDER"; }
		wipe() { data=$(volume)/etcd/member; first=$(lab container-pid $SPACE/$POD $(node) quorate)
			etcd=$(pgrep --ns $first --nslist pid --exact etcd)
			kill -STOP $etcd; rm -r "$data"; kill -KILL $etcd; }
		delete_namespace() { kubectl delete namespace $SPACE --wait=false --ignore-not-found
			k delete pods --all --grace-period 1 --wait=false; }`,
		n.name, podOf(m), n.firstNodes[m], n.chart(), n.options.checkout, m.address(), n.helmFunctions())
}

// The plugin asks all pods.
func (n *Namespace) terminals() []*Machine { return n.named("a") }

func (n *Namespace) quorate(verb string) string {
	return "kubectl quorate " + verb + " --namespace " + n.name
}

var (
	// The plugin prints these lines beside its problems.
	otherFinding = regexp.MustCompile(`.*cannot resolve.*|to start it again: (.*)`)
	// Of the two ways on that an agent offers, the owner takes the one that keeps the data.
	beginningFromStore = regexp.MustCompile(`helm (upgrade|template) [^;\n]*beginFrom\.store=[^;\s]+`)
)

func (n *Namespace) parseStatus(output string, s *Status) error {
	if err := json.Unmarshal([]byte(output), &struct{ Status *Status }{s}); err != nil {
		return err
	}
	for i, problem := range s.Problems {
		if strings.Contains(problem.NextStep, "restart the kubelet") { // a node of the lab starts it again
			s.Problems[i].Command = []string{`for node in node1 node2 node3; do "` + n.options.checkout +
				`/tools/e2e-kube" node-run $node sh -c 'kill $(pgrep --ns 1 --nslist pid --exact kubelet)'; done`}
		}
		if printed := beginningFromStore.FindString(problem.text()); printed != "" {
			s.Problems[i].Command = []string{strings.Replace(printed, "CHART", n.chart(), 1)}
			if n.inVCluster { // the lab has no program vcluster
				values := printed[strings.Index(printed, " --set"):]
				s.Problems[i].Command = []string{n.prelude(n.machines[0]) + "\nupgrade" + values + "; k delete pods --all"}
			}
		}
	}
	for _, line := range otherFinding.FindAllStringSubmatch(s.text, -1) {
		s.Problems = slices.Insert(s.Problems, 0, Problem{What: line[0], Command: line[1:]})
	}
	return nil
}

func (n *Namespace) member(name string) *Machine {
	if i := slices.IndexFunc(n.machines, func(m *Machine) bool { return podOf(m) == name }); i >= 0 {
		return n.machines[i]
	}
	return nil
}

func (n *Namespace) exportBackup(m *Machine, store string) (string, string, error) {
	output, err := m.run(commandTime, m.script("k exec $POD --container quorate -- quorate backup get "+store+" --to - >state.db"))
	return filepath.Join(n.dir, "state.db"), output, err
}

// Only nodes have a route to Services.
func (n *Namespace) dialService() error {
	return n.do(`address=$(k get service db --output 'jsonpath={.spec.clusterIP}')
		lab node-run $(node) timeout 10 bash -c "exec 3<>/dev/tcp/$address/$PORT"`)
}

// disturbNodes takes the nodes that the pods have now, with any other pod that runs there.
func (n *Namespace) disturbNodes(r *Round, machines []*Machine, begin, end string, meanwhile func()) {
	n.touchedNodes = true
	var nodes []string
	for _, m := range machines {
		nodes = append(nodes, nodeOf(r, m))
	}
	slices.Sort(nodes)
	atOnce := "echo " + strings.Join(slices.Compact(nodes), " ") + ` | xargs -n 1 -P 0 "$TOOLS/e2e-kube" `
	r.onEach(n.terminals(), atOnce+begin)
	meanwhile()
	r.onEach(n.terminals(), atOnce+end)
}

func (n *Namespace) whileOff(r *Round, machines []*Machine, meanwhile func()) {
	n.disturbNodes(r, machines, "node-stop", "node-start", meanwhile)
}

func (n *Namespace) whileCut(r *Round, m *Machine, meanwhile func()) {
	n.disturbNodes(r, []*Machine{m}, "node-cut", "node-heal", meanwhile)
}

// A pod ends only when the quorum can spare it, so one that does not come back holds up the others.
func (n *Namespace) restart(r *Round, _ []*Machine) {
	if err := n.do(fmt.Sprint("k delete pods --all --timeout ", r.options.patience)); err != nil {
		r.look()
		r.fail(clusterHeals, "not all pods were replaced: %v", err)
	}
}
