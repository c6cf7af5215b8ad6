// A cluster from outside: its commands, files, ports and processes.

package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	replicasMax = 5
	commandTime = 6 * time.Minute // only a command that hangs takes this long
	exitKilled  = -1
)

// Cluster knows the layout that docs/reference/files.md describes.
type Cluster struct {
	program     string
	dir         string
	store       string // of the continuous backup
	secondStore string // for snapshots that a command takes
	portBase    int
	volumeSize  string   // an option of tmpfs
	servers     *Servers // nil: `quorate up` runs the servers, on loopback
}

func newCluster(options Options, parent string) *Cluster {
	store := func(name string) string {
		must(0, os.Mkdir(filepath.Join(parent, name), 0o700))
		return "file://" + filepath.Join(parent, name)
	}
	cluster := &Cluster{program: options.quorate, dir: filepath.Join(parent, "cluster"),
		store: store("backup"), secondStore: store("snapshots"), portBase: options.portBase,
		volumeSize: roundVolumeSize}
	if options.soak > 0 {
		cluster.volumeSize = soakVolumeSize
	}
	if options.servers {
		cluster.servers, cluster.portBase = &Servers{}, 2379
	}
	return cluster
}

func serverName(ordinal int) string { return fmt.Sprint("server-", ordinal) }

// home returns the directory of a server, which is what its machine loses with its disk.
func (c *Cluster) home(ordinal int) string { return filepath.Join(c.dir, serverName(ordinal)) }

func (c *Cluster) isServer(ordinal int) bool {
	_, err := os.Stat(filepath.Join(c.home(ordinal), "cluster/server.json"))
	return err == nil
}

// firstHome returns the first one that has its files. A server may have lost them.
func (c *Cluster) firstHome() string {
	for ordinal := range replicasMax {
		if c.isServer(ordinal) {
			return c.home(ordinal)
		}
	}
	return c.home(0)
}

// commandDir returns the directory that commands name, and that has client.env.
func (c *Cluster) commandDir() string {
	if c.servers == nil {
		return c.dir
	}
	return c.firstHome()
}

// run returns what the command printed and its exit code. After `limit` the command is killed.
func (c *Cluster) run(limit time.Duration, arguments ...string) (string, int) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	if needsCluster := arguments[0] != "backup" || arguments[1] != "get"; needsCluster {
		arguments = slices.Concat(arguments, []string{"--dir", c.commandDir()})
	}
	command := exec.CommandContext(ctx, c.program, arguments...)
	command.WaitDelay = time.Second
	output, _ := command.CombinedOutput()
	return strings.TrimSpace(string(output)), command.ProcessState.ExitCode()
}

func (c *Cluster) address(ordinal int) string {
	if c.servers == nil {
		return fmt.Sprint("127.0.0.", ordinal+1)
	}
	return machineAddress(ordinal)
}

func (c *Cluster) url(ordinal int) string {
	return fmt.Sprintf("https://%s:%d", c.address(ordinal), c.portBase)
}

func (c *Cluster) volume(ordinal int) string {
	return filepath.Join(c.home(ordinal), fmt.Sprint("replica-", ordinal))
}

var endpoint = regexp.MustCompile(`https://[0-9.:]+`)

// endpoints returns those that client.env names now.
func (c *Cluster) endpoints() []string {
	text, _ := os.ReadFile(filepath.Join(c.commandDir(), "client.env"))
	return endpoint.FindAllString(string(text), -1)
}

// saveLogs copies logs and journals from the volumes, which may be in memory.
func (c *Cluster) saveLogs(to string) {
	for ordinal := range replicasMax {
		for _, name := range []string{"log", "journal"} {
			_ = copyDirectory(filepath.Join(c.volume(ordinal), name),
				filepath.Join(to, fmt.Sprint(name, "-", ordinal)))
		}
	}
}

// pid returns the process of a replica's "agent" or "etcd", or 0 if it does not run.
func (c *Cluster) pid(program string, ordinal int) int {
	return c.pidInFile(fmt.Sprintf("%s-%d.pid", program, ordinal), ordinal)
}

// serverPid returns 0 for a server that does not run.
func (c *Cluster) serverPid(ordinal int) int {
	if c.servers == nil {
		return c.pidInFile("server.pid", ordinal)
	}
	if pid, runs := c.servers.processes.Load(ordinal); runs {
		return pid.(int)
	}
	return 0
}

func (c *Cluster) pidInFile(name string, ordinal int) (pid int) {
	text, _ := os.ReadFile(filepath.Join(c.home(ordinal), "cluster", name))
	if _, err := fmt.Sscanf(string(text), "pid %d", &pid); err != nil || !c.owns(pid) {
		return 0
	}
	return pid
}

func (c *Cluster) etcdPids(replicas int) (pids []int) {
	for ordinal := range replicas {
		pids = append(pids, c.pid("etcd", ordinal))
	}
	return pids
}

// owns says whether the arguments of a process name the directory of this cluster.
func (c *Cluster) owns(pid int) bool { return bytes.Contains(argumentsOf(pid), []byte(c.dir)) }

// killAll is a power cut: all processes stop first, so that none sees another one end.
func (c *Cluster) killAll() {
	for {
		var pids []int
		for _, entry := range must(os.ReadDir("/proc")) {
			if pid, err := strconv.Atoi(entry.Name()); err == nil && c.owns(pid) {
				pids = append(pids, pid)
			}
		}
		if pids == nil {
			return
		}
		signal(syscall.SIGSTOP, pids...)
		killAndAwait(pids...)
	}
}

// argumentsOf returns nothing for a process that has ended.
func argumentsOf(pid int) []byte {
	arguments, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	return arguments
}

// signal skips pid 0, which kill(2) would take for the caller's process group.
func signal(number syscall.Signal, pids ...int) {
	for _, pid := range pids {
		if pid > 0 {
			_ = syscall.Kill(pid, number)
		}
	}
}

func awaitEnd(pids ...int) {
	for _, pid := range pids {
		eventually(commandTime, func() bool { return len(argumentsOf(pid)) == 0 })
	}
}

func killAndAwait(pids ...int) {
	signal(syscall.SIGKILL, pids...)
	awaitEnd(pids...)
}
