// Partitions and full disks. Both act only in the namespaces that `run` made for this program, so
// that no filter and no mount outlives it.

package main

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
)

// Room for the logs that etcd allocates ahead, for data that is set aside, and for a restore. Only
// what is written takes memory.
const roundVolumeSize = "size=4g"

// mountVolumes gives each replica a file system of its own, in memory.
func (c *Cluster) mountVolumes() {
	for ordinal := range replicasMax {
		volume := c.disk(ordinal)
		must(0, os.MkdirAll(volume, 0o700))
		must(0, syscall.Mount("history", volume, "tmpfs", 0, c.volumeSize+",mode=0700"))
	}
}

func (c *Cluster) unmountVolumes() {
	for ordinal := range replicasMax {
		must(0, syscall.Unmount(c.disk(ordinal), syscall.MNT_DETACH))
	}
}

// fillDisk shrinks a volume to what it holds, and returns the function that undoes this.
func (c *Cluster) fillDisk(ordinal int) (undo func()) {
	resize := func(size string) error {
		return syscall.Mount("history", c.disk(ordinal), "tmpfs", syscall.MS_REMOUNT, size)
	}
	// The kernel refuses a size that the files have outgrown since they were measured.
	eventually(commandTime, func() bool {
		var disk syscall.Statfs_t
		must(0, syscall.Statfs(c.disk(ordinal), &disk))
		return resize(fmt.Sprint("nr_blocks=", max(1, disk.Blocks-disk.Bfree))) == nil
	})
	return func() { must(0, resize(c.volumeSize)) }
}

// Two partitions of one step take turns, because the end of one removes all filters.
var partitioning sync.Mutex

// partition drops the packets between one member and its peers, and returns the function that ends
// this. Clients still reach the member, so a stale answer of it would be recorded.
//
// All members have the same address, and a filter cannot see which process opens a connection. So
// no member can open one to a peer meanwhile. The others go on with the connections that they have.
func (c *Cluster) partition(ordinal int) (heal func()) {
	if c.servers != nil {
		return partitionServer(ordinal)
	}
	partitioning.Lock()
	drop := func(match ...string) {
		iptables(append([]string{"--append", "INPUT", "--jump", "DROP", "--protocol", "tcp"},
			match...)...)
	}
	peerPorts := map[string]bool{}
	for other := range replicasMax {
		peerPorts[fmt.Sprint(c.peerPort(other))] = true
		drop("--syn", "--dport", fmt.Sprint(c.peerPort(other)))
	}
	drop("--dport", fmt.Sprint(c.peerPort(ordinal)))
	drop("--sport", fmt.Sprint(c.peerPort(ordinal)))
	for _, connection := range connectionsOf(c.pid("etcd", ordinal)) {
		if peerPorts[connection.remotePort] {
			drop("--sport", connection.localPort, "--dport", connection.remotePort)
			drop("--dport", connection.localPort, "--sport", connection.remotePort)
		}
	}
	return func() {
		iptables("--flush", "INPUT")
		partitioning.Unlock()
	}
}

func iptables(arguments ...string) {
	if output, err := exec.Command("iptables", arguments...).CombinedOutput(); err != nil {
		panic(fmt.Sprintf("iptables %v: %v: %s", arguments, err, output))
	}
}

type connection struct{ localPort, remotePort string }

var portsInLine = regexp.MustCompile(`:(\d+) +\S+:(\d+) `)

func connectionsOf(pid int) (found []connection) {
	listing := must(exec.Command("ss", "--tcp", "--numeric", "--processes").Output())
	for line := range strings.Lines(string(listing)) {
		ports := portsInLine.FindStringSubmatch(line)
		if ports != nil && strings.Contains(line, fmt.Sprintf("pid=%d,", pid)) {
			found = append(found, connection{ports[1], ports[2]})
		}
	}
	return found
}
