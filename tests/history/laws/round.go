// A round boots a healthy cluster, does the things of its plan, follows the steps of the status until
// it says healthy, and then probes whether that is true. It ends at its first failure.

package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

const pollPeriod = time.Second

// The promises that a round can find broken.
const (
	membersServe     = "law 1: every member serves a client"
	serviceAnswers   = "law 1: the address for clients works"
	writesGoOn       = "law 1: writes go on or return"
	clusterHeals     = "law 1: the cluster heals"
	healthReturns    = "law 1: the status is healthy again"
	backupRestores   = "law 1: the backup has what the status said"
	causeIsNamed     = "law 2: the text names what is wrong"
	stepsWork        = "law 2: the steps lead to healthy"
	statusEnds       = "law 2: the status ends"
	writesStay       = "both laws: no write is lost that no plan named"
	revisionsAdvance = "both laws: no revision is given out twice"
	removalHolds     = "both laws: a removed client neither reads nor writes"
	oneStoreIsOpen   = "both laws: at most one store of a migration takes writes"
)

// Outcome is empty for a round that passed.
type Outcome struct {
	broken     string // a promise
	skipped    bool
	detail     string
	probesUsed int
}

// Round is the state of one round.
type Round struct {
	options     Options
	plan        Plan
	site        *Site
	client      *Client
	removed     *RemovedClient // nil: none was
	began       time.Time
	thingsBegan time.Time
	lastStored  time.Time // of the last write that the backup was seen to have
	standing    []Standing
	probesUsed  int
	leftOut     string            // why a probe was not applied
	ran         map[string]int    // how often each printed command was run
	seen        map[string]string // the last status of each machine
}

func (r *Round) log(format string, a ...any) {
	fmt.Printf("%6.1f  %s\n", time.Since(r.began).Seconds(), fmt.Sprintf(format, a...))
}

// fail and skip end the round.
func (r *Round) fail(promise, format string, a ...any) {
	panic(Outcome{broken: promise, detail: fmt.Sprintf(format, a...), probesUsed: r.probesUsed})
}

func (r *Round) skip(format string, a ...any) {
	panic(Outcome{skipped: true, detail: fmt.Sprintf(format, a...)})
}

// original returns the files of a cluster that was founded and shut down. It is made once for each
// place, since a copy of it boots at a fraction of the cost.
func original(options Options, place string) string {
	dir := filepath.Join(options.memory(), place)
	if _, err := os.Stat(dir); err == nil {
		return dir
	}
	site := newSite(options, places[place], place)
	defer site.close()
	machines := site.named("abc")
	for _, m := range machines {
		m.create()
	}
	check(site.place.found(machines))
	check(machines[0].do(machines[0].script(
		"chown $OWNER $STORE; quorate backup enable file://$STORE; quorate wait --timeout 4m")))
	var stopping sync.WaitGroup
	for _, m := range machines {
		check(host(`rm -rf "$2"; cp -r "$1" "$2"`, site.clientDir(), m.path("/root/client")))
		stopping.Go(m.shutDown)
	}
	stopping.Wait()
	return dir
}

func playRound(options Options, plan Plan) (outcome Outcome) {
	site := siteFor(options, plan.place)
	r := &Round{options: options, plan: plan, site: site, client: &Client{site: site, dir: site.clientDir()}, began: time.Now(),
		ran: map[string]int{}, seen: map[string]string{}}
	busy, stopWrites := context.WithCancel(context.Background())
	var writing sync.WaitGroup
	defer func() {
		ending := recover()
		outcome, _ = ending.(Outcome)
		if outcome.broken != "" {
			r.keepEvidence()
		}
		stopWrites()
		site.platform.close()
		if _, isOutcome := ending.(Outcome); ending != nil && !isOutcome {
			panic(ending)
		}
		writing.Wait()
		r.client.close()
		if r.removed != nil {
			r.removed.close()
		}
		check(os.RemoveAll(site.dir))
	}()
	r.start()
	if plan.data == "busy" {
		writing.Go(func() { r.client.keepBusy(busy) })
	}

	r.thingsBegan = time.Now()
	for _, item := range plan.things {
		r.apply(item)
	}
	status := r.followSteps()
	r.checkHealthy(status)
	if r.replaceGoneMachines() {
		status = r.followSteps()
		r.checkHealthy(status)
	}
	for _, probe := range plan.probes {
		r.probesUsed++
		status = r.probe(probe, status)
		r.checkHealthy(status)
	}
	if r.leftOut != "" {
		r.skip("%s", r.leftOut)
	}
	return Outcome{}
}

// start makes a the leader, so that a plan means the same each time.
func (r *Round) start() {
	machines := r.site.named("abc")
	r.site.platform.start(r)
	isReady := r.client.write(20, commandTime) &&
		(r.plan.data != "unusual" || r.client.writeUnusual(commandTime)) &&
		eventually(commandTime, time.Second, func() bool { return moveLeader(r, machines[0]) == nil }) &&
		eventually(commandTime, time.Second, func() bool { return r.status(machines[0]).isHealthy() })
	if !isReady {
		r.fail(clusterHeals, "not healthy after its first boot")
	}
}

func (r *Round) apply(item Item) {
	thing, machines := thingNamed(item.name), r.site.named(item.machines)
	r.log("%v", item)
	if !thing.fits(r.plan.place) {
		r.skip("%s is not for %s", thing.name, r.plan.place)
	}
	if slices.ContainsFunc(machines, func(m *Machine) bool { return !m.runs() }) {
		r.skip("%v: a machine does not run", item)
	}
	if thing.destroysData && !thing.takesTime {
		defer r.beforeLoss()()
	}
	if err := thing.apply(r, machines); err != nil {
		r.skip("%v could not be applied: %v", item, err)
	}
	for _, m := range machines {
		m.sync()
		if thing.undo != nil {
			r.standing = append(r.standing, Standing{thing, m})
		}
	}
}

// beforeLoss holds the client back until the backup has every write, if the plan destroys the data of
// a majority. Without that, nothing could know of the last writes.
func (r *Round) beforeLoss() (resume func()) {
	if len(r.plan.machinesThat(destroysData)) < 2 {
		return func() {}
	}
	r.client.turn.Lock()
	last := r.client.lastWrite()
	isStored := r.lastStored.Equal(last) || eventually(time.Minute, pollPeriod, func() bool {
		return slices.ContainsFunc(r.site.platform.terminals(), func(m *Machine) bool {
			until, _ := (&Status{on: m}).withDetails().backedUpUntil()
			return until.After(last)
		})
	})
	if !isStored {
		r.client.turn.Unlock()
		r.skip("the backup does not get the writes that a majority is to lose")
	}
	r.lastStored = last
	return r.client.turn.Unlock
}

// keepEvidence prints the last status of each machine, and saves their logs and journals.
func (r *Round) keepEvidence() {
	for _, name := range slices.Sorted(maps.Keys(r.seen)) {
		r.log("status on %s:\n%s", name, indented(r.seen[name]))
	}
	dir := must(os.MkdirTemp(r.options.work, "round-"))
	r.site.platform.keepLogs(dir)
	r.log("kept %s", dir)
}

func indented(text string) string { return "\t| " + strings.ReplaceAll(text, "\n", "\n\t| ") }

func tail(text string, count int) string {
	lines := strings.Split(text, "\n")
	return strings.Join(lines[max(0, len(lines)-count):], "\n")
}

// eventually polls, because no event announces what other processes do.
func eventually(limit, period time.Duration, holds func() bool) bool {
	for end := time.Now().Add(limit); !holds(); time.Sleep(period) {
		if time.Now().After(end) {
			return false
		}
	}
	return true
}
