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

// mountVolumes gives each server a file system of its own, in memory.
func (c *Cluster) mountVolumes() {
	for ordinal := range replicasMax {
		must(0, os.MkdirAll(c.home(ordinal), 0o700))
		must(0, syscall.Mount("history", c.home(ordinal), "tmpfs", 0, c.volumeSize+",mode=0700"))
	}
}

func (c *Cluster) unmountVolumes() {
	for ordinal := range replicasMax {
		must(0, syscall.Unmount(c.home(ordinal), syscall.MNT_DETACH))
	}
}

// fillDisk shrinks a volume to what it holds, and returns the function that undoes this.
func (c *Cluster) fillDisk(ordinal int) (undo func()) {
	resize := func(size string) error {
		return syscall.Mount("history", c.home(ordinal), "tmpfs", syscall.MS_REMOUNT, size)
	}
	// The kernel refuses a size that the files have outgrown since they were measured.
	eventually(commandTime, func() bool {
		var disk syscall.Statfs_t
		must(0, syscall.Statfs(c.home(ordinal), &disk))
		return resize(fmt.Sprint("nr_blocks=", max(1, disk.Blocks-disk.Bfree))) == nil
	})
	return func() { must(0, resize(c.volumeSize)) }
}

// Two partitions of one step take turns, because the end of one removes all filters.
var partitioning sync.Mutex

// partition drops the packets between one member and its peers, and returns the function that ends
// this. Clients still reach the member, so a stale answer of it would be recorded.
//
// On loopback every connection comes from 127.0.0.1, and a filter cannot see which process opens it.
// So no member can open one to a peer meanwhile. The others go on with those that they have.
func (c *Cluster) partition(ordinal int) (heal func()) {
	if c.servers != nil {
		return partitionServer(ordinal)
	}
	partitioning.Lock()
	drop := func(match ...string) {
		iptables(append([]string{"--append", "INPUT", "--jump", "DROP", "--protocol", "tcp"},
			match...)...)
	}
	peerPort := fmt.Sprint(c.portBase + 1)
	drop("--syn", "--dport", peerPort)
	drop("--destination", c.address(ordinal), "--dport", peerPort)
	drop("--source", c.address(ordinal), "--sport", peerPort)
	for _, one := range connectionsOf(c.pid("etcd", ordinal)) {
		if one.remotePort == peerPort {
			drop("--sport", one.localPort, "--destination", one.remoteAddress, "--dport", peerPort)
			drop("--dport", one.localPort, "--source", one.remoteAddress, "--sport", peerPort)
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

type connection struct{ localPort, remoteAddress, remotePort string }

var portsInLine = regexp.MustCompile(`:(\d+) +(\S+):(\d+) `)

func connectionsOf(pid int) (found []connection) {
	listing := must(exec.Command("ss", "--tcp", "--numeric", "--processes").Output())
	for line := range strings.Lines(string(listing)) {
		ports := portsInLine.FindStringSubmatch(line)
		if ports != nil && strings.Contains(line, fmt.Sprintf("pid=%d,", pid)) {
			found = append(found, connection{ports[1], ports[2], ports[3]})
		}
	}
	return found
}
