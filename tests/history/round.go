// A round starts a cluster, plays the steps of a plan under load, and checks what the clients saw.

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

const steadyByItself = "the cluster becomes steady by itself"

// Round is the state of one round. The actions of a step share it.
type Round struct {
	options  Options
	dir      string
	cluster  *Cluster
	history  *History
	client   *etcd.Client // of all endpoints
	releases []string     // the one that runs, and the newer ones
	size     int          // the desired number of replicas
	copies   sync.Map     // for each ordinal, the path of an older copy of its volume
	// The token of the restore that was planned last.
	restorePlanID string

	mutex   sync.Mutex // guards the verdict
	verdict Verdict
}

func (r *Round) log(format string, a ...any) {
	fmt.Printf("%s %5.1f  %s\n", time.Now().UTC().Format("15:04:05.0"), r.history.now().Seconds(),
		fmt.Sprintf(format, a...))
}

// broken records that a promise does not hold.
func (r *Round) broken(promise, format string, a ...any) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.verdict.add(promise, format, a...)
}

// playRound plays the given plan, or the one of this seed. Every fourth seed has no faults.
func playRound(options Options, seed int64) Verdict {
	random := rand.New(rand.NewSource(seed))
	dir := must(os.MkdirTemp(options.work, "round-"))
	r := &Round{options: options, dir: dir, cluster: newCluster(options, dir),
		history: newHistory(), releases: options.releases, size: 3, verdict: Verdict{}}
	if options.halves > 0 {
		r.size = 2 * options.halves
	}
	plan := strings.Split(options.plan, ",")
	if options.plan == "" && options.soak == 0 {
		r.releases = r.releases[random.Intn(max(1, len(r.releases)-1)):]
		plan = randomPlan(random, options.steps, len(r.releases)-1, seed%4 != 0)
	}
	r.log("seed %d, from %s: %s", seed, r.releases[0], strings.Join(plan, ","))
	if options.isolated {
		r.cluster.mountVolumes()
	}
	defer r.cleanUp()
	if !r.start() {
		return r.verdict
	}
	defer r.client.Close()
	if options.soak > 0 {
		r.soak(random)
	} else {
		r.play(plan, random)
	}
	return r.verdict
}

// run is Cluster.run for the commands of a step.
func (r *Round) run(limit time.Duration, command ...string) (string, int) {
	switch {
	case r.cluster.servers != nil && command[0] == "up":
		return r.cluster.foundServers(r.size, r.releases[0], r.options.settings)
	case r.cluster.servers != nil && command[0] == "scale":
		return r.cluster.scaleServers(limit, r.size, r.releases[0])
	}
	return r.cluster.run(limit, command...)
}

func (r *Round) start() bool {
	up := []string{"up", "--detach", "--port-base", fmt.Sprint(r.options.portBase),
		"--etcd", r.releases[0], "--backup", r.cluster.store}
	for _, setting := range r.options.settings {
		up = append(up, "--set", setting)
	}
	if !r.mustSucceed(up...) {
		return false
	}
	if r.options.halves > 0 && !r.mustSucceed("set", "tiebreak=s3://ties") {
		return false
	}
	// client.env names a server only once it votes.
	var urls []string
	for ordinal := range r.size {
		urls = append(urls, r.cluster.url(ordinal))
	}
	r.client = r.cluster.connect(urls...)
	// A fault in the first step could delay the first snapshot until much has been written.
	hasBackup := eventually(commandTime, func() bool {
		_, code := r.cluster.run(commandTime, "backup", "get", r.cluster.store,
			"--to", filepath.Join(r.dir, "export.db"))
		return code == 0
	})
	if !hasBackup {
		r.broken(backupMatches, "there is no first snapshot")
	}
	return hasBackup && r.settle("the start")
}

func (r *Round) play(plan []string, random *rand.Rand) {
	var steps []Step
	for _, text := range plan {
		steps = append(steps, parseStep(text))
	}
	// A restore begins another history, so it comes after the checks of this one.
	var restore *Step
	if last := steps[len(steps)-1]; last.has("restore") {
		restore, steps = &last, steps[:len(steps)-1]
	}

	following, stopFollowing := context.WithCancel(context.Background())
	defer stopFollowing()
	go followEndpoints(following, r.client, r.cluster)
	load := startLoad(r.history, r.cluster, r.client, random)
	if r.options.idle {
		load.becomeIdle()
	}
	periods, steady := r.playSteps(steps, random)
	load.stopRequests(r.size)
	if steady {
		load.readFinalState(r.size)
	}
	load.stopWatches()

	log, verdict := check(r.history)
	for _, period := range periods {
		r.log("%s", checkAvailability(r.history, period, verdict))
	}
	maps.Copy(r.verdict, verdict)
	r.log("%d requests, %d revisions", len(r.history.Requests), len(log.events))
	if steady && r.checkBackup(log, random) && restore != nil {
		r.checkRestore(*restore, log, random)
	}
}

// playSteps stops after a step from which the cluster does not recover.
func (r *Round) playSteps(steps []Step, random *rand.Rand) (periods []Period, steady bool) {
	rollsBack := func(s Step) bool { return s.has("roll-back") }
	for i, step := range steps {
		// A copy is kept until it is rolled back to, so it may be many steps old.
		if slices.ContainsFunc(steps[i:min(len(steps), i+2)], rollsBack) {
			r.copyVolumes()
			if !r.settle("copying the volumes") {
				return periods, false
			}
		}
		period := Period{step: step.text, from: r.history.now(),
			mustGoUnnoticed:  step.mustGoUnnoticed(r.size),
			etcdCutsRequests: step.stopsMembers(r.size) && r.runsEtcd("3.4")}
		steady = r.playStep(step, rand.New(rand.NewSource(random.Int63())))
		period.to = r.history.now()
		// A server whose disk has the former CA needs a person (docs/servers/failures.md).
		if step.has("rotate-ca") {
			r.copies.Clear()
		}
		period.faultsFollow = i+1 < len(steps) && !steps[i+1].mustGoUnnoticed(r.size) ||
			slices.ContainsFunc(steps[i+1:min(len(steps), i+3)], rollsBack)
		periods = append(periods, period)
		if !steady {
			return periods, false
		}
	}
	return periods, true
}

func (r *Round) runsEtcd(line string) bool {
	version := must(exec.Command(r.releases[0], "--version").Output())
	return strings.HasPrefix(string(version), "etcd Version: "+line+".")
}

// settle waits until the cluster is steady and its members have the same content.
func (r *Round) settle(after string) bool {
	limit := r.options.settleTime
	steady := eventually(limit, func() bool {
		_, code := r.cluster.run(limit, "wait", "--for", "steady",
			"--replicas", fmt.Sprint(r.size), "--timeout", "20s")
		return code == 0 && r.membersAgree()
	})
	if !steady {
		status, _ := r.cluster.run(commandTime, "status")
		r.log("%s", status)
		r.broken(steadyByItself, "not within %v after %s", limit, after)
	}
	return steady
}

func (r *Round) membersAgree() bool {
	ctx, cancel := context.WithTimeout(context.Background(), requestTime)
	defer cancel()
	now, err := r.client.Get(ctx, "none")
	if err != nil {
		return false
	}
	hashes := map[uint32]bool{}
	for ordinal := range r.size {
		answer, err := r.client.HashKV(ctx, r.cluster.url(ordinal), now.Header.Revision)
		if err != nil {
			return false
		}
		hashes[answer.Hash] = true
	}
	return len(hashes) == 1
}

// cleanUp ends the cluster. Of a round that failed it keeps the history, the logs and the journals.
func (r *Round) cleanUp() {
	if r.cluster.servers != nil {
		r.cluster.cutPowerOfServers(true)
	}
	r.cluster.killAll()
	failed := len(r.verdict) > 0
	if failed {
		_ = os.WriteFile(filepath.Join(r.dir, "history.json"), must(json.Marshal(r.history)), 0o600)
		r.cluster.saveLogs(r.dir)
		r.log("kept %s", r.dir)
	}
	if r.options.isolated {
		r.cluster.unmountVolumes()
	}
	if !failed {
		_ = os.RemoveAll(r.dir)
	}
}

// eventually polls, because no event announces what other processes do.
func eventually(limit time.Duration, holds func() bool) bool {
	for end := time.Now().Add(limit); !holds(); time.Sleep(200 * time.Millisecond) {
		if time.Now().After(end) {
			return false
		}
	}
	return true
}
