// What a step cost the client of all endpoints. Planned work may cost it only the requests that
// etcd drops when leadership moves.

package main

import (
	"fmt"
	"regexp"
	"slices"
	"time"
)

const plannedWorkIsFree = "planned work costs clients nothing"

// Period is the time of one step, until the cluster was steady again.
type Period struct {
	step             string
	from, to         time.Duration
	mustGoUnnoticed  bool
	etcdCutsRequests bool // when it stops; etcd 3.4 does (docs/etcd-facts.md#stop)
	faultsFollow     bool // they may hit a request that is still open at the end
}

// The errors of a request that a member had when it stopped.
var cutByStop = regexp.MustCompile(
	`missing HTTP content-type|EOF|connection reset|closed the stream|server stopped|raft: stopped|` +
		`code = Canceled`)

func (p Period) contains(moment time.Duration) bool { return p.from <= moment && moment <= p.to }

// An outage also ends with a new leader, so a change that takes longer than this excuses nothing.
// A handover takes milliseconds; the rest is room for a slow machine.
const handoverMax = 5 * time.Second

// leaderChange is the time within which a new term must have begun.
type leaderChange struct{ from, to time.Duration }

// leaderChanges reads the terms in the answers to writes. A term began before its first answer, and
// after the call of the last write that an older term answered.
func leaderChanges(h *History) (changes []leaderChange) {
	firstAnswer, lastCall := map[uint64]time.Duration{}, map[uint64]time.Duration{}
	var terms []uint64
	for _, request := range h.Requests {
		if !request.Wrote {
			continue
		}
		if _, known := firstAnswer[request.Term]; !known {
			terms, firstAnswer[request.Term] = append(terms, request.Term), request.Return
		}
		firstAnswer[request.Term] = min(firstAnswer[request.Term], request.Return)
		lastCall[request.Term] = max(lastCall[request.Term], request.Call)
	}
	slices.Sort(terms)
	for i := 1; i < len(terms); i++ {
		old, next := lastCall[terms[i-1]], firstAnswer[terms[i]]
		changes = append(changes, leaderChange{min(old, next), max(old, next)})
	}
	return changes
}

// checkAvailability returns a line that says what the step cost.
func checkAvailability(h *History, period Period, v Verdict) string {
	changes := leaderChanges(h)
	sent, failed, moves := 0, 0, 0
	lastAnswer, longestGap := period.from, time.Duration(0)
	for _, request := range h.Requests {
		if request.Client != allEndpoints || !period.contains(request.Call) {
			continue
		}
		sent++
		if !request.failed() {
			longestGap, lastAnswer = max(longestGap, request.Return-lastAnswer), request.Return
			continue
		}
		failed++
		wasInFlight := func(c leaderChange) bool {
			return c.to-c.from <= handoverMax && request.Call <= c.to && c.from <= request.Return
		}
		excused := slices.ContainsFunc(changes, wasInFlight) ||
			period.faultsFollow && request.Return > period.to ||
			period.etcdCutsRequests && cutByStop.MatchString(request.Error)
		if period.mustGoUnnoticed && !excused {
			v.add(plannedWorkIsFree, "%s: a %s from %v to %v failed: %s",
				period.step, request.Kind, request.Call, request.Return, request.Error)
		}
	}
	if period.mustGoUnnoticed && slices.ContainsFunc(h.LeasesLost, period.contains) {
		v.add(plannedWorkIsFree, "%s: a lease ended although it was kept alive", period.step)
	}
	for _, change := range changes {
		if period.contains(change.to) {
			moves++
		}
	}
	return fmt.Sprintf("%-24s %3.0f s; %d of %d requests failed; longest gap %.2f s; new leaders: %d",
		period.step, (period.to - period.from).Seconds(), failed, sent, longestGap.Seconds(), moves)
}
