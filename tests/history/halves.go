// Two halves of servers with a tie-breaker, and the faults after which one half must go on alone.

package main

import (
	"context"
	"fmt"
	"math/rand"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

const oneHalfGoesOn = "one half goes on by itself"

var faultsOfHalves = []string{"lose-half", "cut-halves"}

// startBucket is called once, within the namespaces that `run` has made. The S3 server ends with them.
func startBucket(options Options) {
	const address = "10.77.0.254:7070"
	data := must(os.MkdirTemp("/run", "s3-"))
	must(0, os.Mkdir(filepath.Join(data, "ties"), 0o700))
	server := exec.Command(options.versitygw, "--port="+address, "--access=operator",
		"--secret=correct-horse", "posix", data)
	must(0, server.Start())
	for name, value := range map[string]string{"AWS_ENDPOINT_URL": "http://" + address,
		"AWS_ACCESS_KEY_ID": "operator", "AWS_SECRET_ACCESS_KEY": "correct-horse"} {
		must(0, os.Setenv(name, value))
	}
}

// disturbHalves divides the servers at random, and returns when the fault is over.
func (r *Round) disturbHalves(action string, random *rand.Rand) {
	isPrepared := eventually(r.options.settleTime, func() bool {
		status, _ := r.cluster.run(commandTime, "status")
		return strings.Contains(status, "the other goes on by itself")
	})
	if !isPrepared {
		r.broken(oneHalfGoesOn, "the status does not promise it")
		return
	}
	servers := random.Perm(r.size)
	half, other := servers[:r.size/2], servers[r.size/2:]
	if action == "lose-half" {
		defer r.cluster.powerOff(half)()
	} else {
		defer cutBetween(half, other)()
	}
	began := time.Now()
	if !eventually(r.options.settleTime, r.isServed) {
		r.broken(oneHalfGoesOn, "not within %v of %s", r.options.settleTime, action)
		return
	}
	r.log("  %s on replicas %v: served again after %.1f s", action, half, time.Since(began).Seconds())
	// The other half returns to a cluster that has taken writes, or while it still takes over.
	time.Sleep(time.Duration(random.Intn(8000)) * time.Millisecond)
}

// isServed says whether a linearizable read succeeds, which needs a quorum.
func (r *Round) isServed() bool {
	ctx, cancel := context.WithTimeout(context.Background(), 300*time.Millisecond)
	defer cancel()
	_, err := r.client.Get(ctx, "none")
	return err == nil
}

func (c *Cluster) powerOff(ordinals []int) (powerOn func()) {
	c.servers.power.Lock()
	var pids []int
	for _, ordinal := range ordinals {
		shell("ip link set " + serverName(ordinal) + " nomaster")
		pids = slices.Concat(pids, []int{c.serverPid(ordinal), c.pid("agent", ordinal), c.pid("etcd", ordinal)})
	}
	signal(syscall.SIGSTOP, pids...)
	killAndAwait(pids...)
	return func() {
		for _, ordinal := range ordinals {
			shell("ip link set " + serverName(ordinal) + " master " + bridge)
		}
		c.servers.power.Unlock()
	}
}

// cutBetween leaves the clients and the bucket in reach of both halves.
func cutBetween(half, other []int) (heal func()) {
	filter := func(verb string) {
		for _, one := range half {
			for _, another := range other {
				shell(fmt.Sprintf(`for rule in "INPUT --source" "OUTPUT --destination"; do
					nsenter --net=/run/netns/%s iptables %s $rule %s --jump DROP; done`,
					serverName(one), verb, machineAddress(another)))
			}
		}
	}
	filter("--append")
	return func() { filter("--delete") }
}
