// A platform is what the replicas run on. The round, the laws, the probes and the reducer reach
// machines and pods only through it.

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"
)

// Platform has all that differs between machines and pods.
type Platform interface {
	// start brings up a cluster on a, b and c, with a client's files in Site.clientDir.
	start(r *Round)
	// close leaves only the files in Site.dir.
	close()
	keepLogs(dir string)

	// runs says whether a script for this machine can be run.
	runs(m *Machine) bool
	shell(ctx context.Context, m *Machine, script string) *exec.Cmd
	// prelude returns the variables and functions for things, and the function of the probe `wipe`.
	prelude(m *Machine) string

	// terminals returns the machines at which an owner may ask for the status.
	terminals() []*Machine
	// quorate returns the command that an owner types for a verb.
	quorate(verb string) string
	parseStatus(output string, s *Status) error
	// member takes a name of the status, and returns nil for an unknown one.
	member(name string) *Machine
	// exportBackup has this replica read the newest state. The file is one of this program.
	exportBackup(m *Machine, store string) (file, output string, err error)
	// dialService opens a new connection to the address that all clients share, if there is one.
	dialService() error

	whileOff(r *Round, machines []*Machine, meanwhile func())
	whileCut(r *Round, m *Machine, meanwhile func())
	restart(r *Round, machines []*Machine)
}

func siteFor(options Options, place string) *Site {
	if isOfPods(place) {
		return newNamespace(options, place == vcluster)
	}
	from := original(options, place)
	site := newSite(options, places[place], "round")
	check(host(`cp --archive --sparse=always "$1/." "$2"`, from, site.dir))
	return site
}

// Containers are the machines of servers and of adopted members.
type Containers struct{ *Site }

func (c Containers) start(*Round) { bootTogether(c.named("abc")) }

func (c Containers) keepLogs(dir string) {
	for _, m := range c.running() {
		units, _ := m.run(time.Minute, "journalctl --unit quorate --unit etcd --lines 1000")
		_ = os.WriteFile(filepath.Join(dir, m.name+".log"), []byte(units), 0o600)
		_ = host(`mkdir "$2"; cp -r "$1"/replica-*/log "$1"/replica-*/journal "$2"`,
			m.path(ownDir), filepath.Join(dir, m.name))
	}
}

func (Containers) runs(m *Machine) bool { return m.container != nil && !m.suspended }

func (c Containers) shell(ctx context.Context, m *Machine, script string) *exec.Cmd {
	command := exec.CommandContext(ctx, "nsenter", slices.Concat(
		[]string{"--all", "--target", fmt.Sprint(m.init), "env"}, c.clockVariables(),
		[]string{"sh", "-ec", script})...)
	command.Env = []string{"HOME=/root", "PATH=/usr/local/bin:/usr/sbin:/usr/bin"}
	return command
}

func (c Containers) prelude(m *Machine) string {
	return fmt.Sprintf(`%s OWN=%s STORE=%s NAME=%s ADDRESS=%s NEXT=%s
		export ETCDCTL_ENDPOINTS=https://127.0.0.1:2379 ETCDCTL_CACERT=/root/client/ca.crt \
			ETCDCTL_CERT=/root/client/tls.crt ETCDCTL_KEY=/root/client/tls.key
		stop() { systemctl stop $UNIT; }
		start() { systemctl --no-block start $UNIT; }
		restart() { systemctl daemon-reload; stop; start; }
		wipe() { pkill -STOP --exact etcd; rm -rf $DATA/member; pkill -KILL --exact etcd; }`,
		c.place.variables(), ownDir, storeDir, m.name, m.address(), m.next().address())
}

func (c Containers) terminals() []*Machine { return c.running() }

func (Containers) quorate(verb string) string { return "quorate " + verb }

func (Containers) parseStatus(output string, s *Status) error {
	return json.Unmarshal([]byte(output), s)
}

func (c Containers) member(name string) *Machine { return c.machine(name) }

func (Containers) exportBackup(m *Machine, store string) (string, string, error) {
	const file = "/var/tmp/export/state.db"
	output, err := m.run(commandTime, fmt.Sprintf(
		"rm -f %[1]s; install -d -m 777 $(dirname %[1]s); quorate backup get %[2]s --to %[1]s", file, store))
	return m.path(file), output, err
}

func (Containers) dialService() error { return nil }

func (Containers) whileOff(_ *Round, machines []*Machine, meanwhile func()) {
	cutPower(machines...)
	meanwhile()
	bootTogether(machines)
}

func (Containers) whileCut(_ *Round, m *Machine, meanwhile func()) {
	check(host("ip link set to-$1 down", m.name))
	meanwhile()
	check(host("ip link set to-$1 up", m.name))
}

func (Containers) restart(r *Round, machines []*Machine) {
	r.onEach(machines, "systemctl --no-block stop $UNIT")
	r.onEach(machines, "stop")
	r.onEach(machines, "start")
}
