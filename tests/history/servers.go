// A cluster of `quorate server`: each replica is a machine, with a network namespace and a disk of
// its own. This program is one more machine on their bridge, and restarts a server as systemd would.

package main

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"time"
)

const (
	serverToken = "the-token-of-this-history"
	bridge      = "bridge0"
	// As RestartPreventExitStatus in the unit. A removed server that is started again ends with it.
	exitPreventsRestart = 2
)

// Servers holds what a cluster on several machines has beyond its files.
type Servers struct {
	power     sync.RWMutex // held for writing while no server may start
	processes sync.Map     // for each ordinal, the pid of its server
	ended     bool         // guarded by power
}

func machineAddress(ordinal int) string { return fmt.Sprint("10.77.0.", ordinal+1) }

func shell(script string) {
	if output, err := exec.Command("sh", "-ec", script).CombinedOutput(); err != nil {
		panic(fmt.Sprintf("%s: %v: %s", script, err, output))
	}
}

// makeMachines is called once, within the namespaces that `run` has made.
func makeMachines() {
	// A mount on /run/netns would vanish when another program removes that empty directory.
	shell(fmt.Sprintf(`mount -t tmpfs history /run; mkdir /run/netns
		ip link add %[1]s address 02:00:00:00:00:fe up type bridge
		ip address add 10.77.0.254/24 dev %[1]s`, bridge))
	for ordinal := range replicasMax {
		shell(fmt.Sprintf(`ip netns add %[1]s
			ip link add %[1]s up master %[2]s type veth peer name eth0 netns %[1]s
			ip -n %[1]s address add %[3]s/24 dev eth0
			ip -n %[1]s link set eth0 up; ip -n %[1]s link set lo up`,
			serverName(ordinal), bridge, machineAddress(ordinal)))
	}
}

// keepsServer says whether a server runs, or is about to be started again.
func (c *Cluster) keepsServer(ordinal int) bool {
	_, isKept := c.servers.processes.Load(ordinal)
	return isKept
}

// startServer keeps the server running until it has left its cluster. `first` are arguments only
// until it has founded or joined.
func (c *Cluster) startServer(ordinal int, first ...string) {
	name := serverName(ordinal)
	always := []string{"--net=/run/netns/" + name, c.program, "server", "--name", name,
		"--dir", c.home(ordinal), "--config-dir", c.home(ordinal) + ".config"}
	log := must(os.OpenFile(c.home(ordinal)+".log", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600))
	c.servers.processes.Store(ordinal, 0)
	go func() {
		defer log.Close()
		defer c.servers.processes.Delete(ordinal)
		for {
			command := exec.Command("nsenter", slices.Concat(always, first)...)
			command.Stdout, command.Stderr = log, log
			c.servers.power.RLock()
			hasStarted := !c.servers.ended && command.Start() == nil
			c.servers.power.RUnlock()
			if !hasStarted {
				return
			}
			c.servers.processes.Store(ordinal, command.Process.Pid)
			if command.Wait() == nil || command.ProcessState.ExitCode() == exitPreventsRestart {
				return
			}
			if _, err := os.Stat(c.home(ordinal) + ".config/server.json"); err == nil {
				first = nil
			}
			time.Sleep(time.Second)
		}
	}()
}

func (c *Cluster) foundServers(size int, etcd string, settings []string) (string, int) {
	first := []string{"--cluster-init", "--token", serverToken, "--etcd", etcd}
	for _, setting := range settings {
		first = append(first, "--set", setting)
	}
	c.startServer(0, first...)
	eventually(commandTime, func() bool { return c.isServer(0) })
	if output, code := c.scaleServers(commandTime, size, etcd); code != 0 {
		return output, code
	}
	return c.run(commandTime, "backup", "enable", c.store)
}

// lastLines returns the end of what a server has printed.
func (c *Cluster) lastLines(ordinal int) string {
	text, _ := os.ReadFile(c.home(ordinal) + ".log")
	return string(text[max(0, len(text)-300):])
}

// scaleServers stands for `quorate scale`: machines join or are removed, one after another.
func (c *Cluster) scaleServers(limit time.Duration, size int, etcd string) (string, int) {
	end := time.Now().Add(limit)
	for ordinal := replicasMax - 1; ordinal >= size; ordinal-- {
		if !c.keepsServer(ordinal) {
			continue
		}
		output, code := c.run(time.Until(end), "server", "remove", serverName(ordinal))
		if code != 0 {
			return output, code
		}
		if !eventually(time.Until(end), func() bool { return !c.keepsServer(ordinal) }) {
			return "", exitKilled
		}
	}
	for ordinal := 1; ordinal < size; ordinal++ {
		if !c.keepsServer(ordinal) {
			c.startServer(ordinal, "--server", "https://"+machineAddress(0)+":2382",
				"--token", serverToken, "--etcd", etcd, "--start-over")
		}
		// Each gets the lowest free replica.
		hasEnded := func() bool { return c.isServer(ordinal) || !c.keepsServer(ordinal) }
		if !eventually(time.Until(end), hasEnded) {
			return c.lastLines(ordinal), exitKilled
		}
		if !c.isServer(ordinal) {
			return c.lastLines(ordinal), exitPreventsRestart
		}
	}
	return c.run(time.Until(end), "wait", "--replicas", fmt.Sprint(size), "--timeout", "5m")
}

// cutPowerOfServers returns when they start again, unless it is for good.
func (c *Cluster) cutPowerOfServers(forGood bool) {
	c.servers.power.Lock()
	defer c.servers.power.Unlock()
	c.servers.ended = forGood
	c.killAll()
}

// partitionServer drops all packets between one server and the others. Clients still reach it.
func partitionServer(ordinal int) (heal func()) {
	filter := func(verb string) {
		shell(fmt.Sprintf(`for rule in "INPUT --in-interface eth0 ! --source" \
			"OUTPUT --out-interface eth0 ! --destination"; do
			nsenter --net=/run/netns/%s iptables %s $rule 10.77.0.254 --jump DROP; done`,
			serverName(ordinal), verb))
	}
	filter("--append")
	return func() { filter("--delete") }
}
