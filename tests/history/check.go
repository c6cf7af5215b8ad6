// The checks of safety. They hold whatever the faults were, and know nothing about Quorate.

package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

const (
	watchesComplete  = "a watch misses no revision"
	watchesOrdered   = "a watch sees each revision once and in order"
	watchesAgree     = "all watches see the same events"
	writesOnce       = "a write happens at most once"
	writesKept       = "no acknowledged write is lost"
	writesAsked      = "only what a client wrote is written"
	leasesHold       = "a key lives as long as its lease"
	readsMatch       = "a read shows the keys of its revision"
	revisionsAdvance = "revisions never go back"
	linearizable     = "requests are linearizable"
)

// Verdict holds the violations of each promise.
type Verdict map[string][]string

func (v Verdict) add(promise, format string, a ...any) {
	v[promise] = append(v[promise], fmt.Sprintf(format, a...))
}

// lines shows the first violation of each promise.
func (v Verdict) lines() (lines []string) {
	for _, promise := range slices.Sorted(maps.Keys(v)) {
		lines = append(lines, fmt.Sprintf("broken %d times: %s: %.500s",
			len(v[promise]), promise, v[promise][0]))
	}
	return lines
}

// Log is etcd's log as the watches saw it.
type Log struct {
	events     map[int64][]KeyValue    // by revision
	firstSeen  map[int64]time.Duration // by revision
	revisionOf map[string]int64        // by value; 0: it was never written
	last       int64
}

// replay calls `visit` for each of the ascending revisions, with the keys as they were then.
func (log *Log) replay(revisions []int64, visit func(i int, keys map[string]KeyValue)) {
	keys, ahead := map[string]KeyValue{}, slices.Sorted(maps.Keys(log.events))
	for i, revision := range revisions {
		for ; len(ahead) > 0 && ahead[0] <= revision; ahead = ahead[1:] {
			for _, event := range log.events[ahead[0]] {
				apply(keys, event)
			}
		}
		visit(i, keys)
	}
}

func apply(keys map[string]KeyValue, event KeyValue) {
	if event.Version == 0 {
		delete(keys, event.Key)
	} else {
		keys[event.Key] = event
	}
}

// difference names a key with this prefix that is not in `got` as it is in `want`, or returns "".
func difference(got []KeyValue, want map[string]KeyValue, prefix string) string {
	present := map[string]bool{}
	for _, kv := range got {
		present[kv.Key] = true
		if strings.HasPrefix(kv.Key, prefix) && kv != want[kv.Key] {
			return fmt.Sprintf("has %+v instead of %+v", kv, want[kv.Key])
		}
	}
	for key, kv := range want {
		if strings.HasPrefix(key, prefix) && !present[key] {
			return fmt.Sprintf("lacks %+v", kv)
		}
	}
	return ""
}

func check(h *History) (*Log, Verdict) {
	v := Verdict{}
	log := &Log{events: map[int64][]KeyValue{}, firstSeen: map[int64]time.Duration{},
		revisionOf: map[string]int64{}, last: 1}
	for _, client := range slices.Sorted(maps.Keys(h.Watches)) {
		checkWatch(h, client, log, v)
	}
	checkFinalStates(h, v)
	checkWrites(h, log, v)
	checkLeases(h, log, v)
	checkReads(h, log, v)
	checkOrder(h, v)
	checkLinearizable(h, log, v)
	return log, v
}

// checkWatch adds the events of one watch to the log. Every revision changes some key, so a watch
// of all keys must count up by one.
func checkWatch(h *History, client string, log *Log, v Verdict) {
	last := int64(1)
	for _, batch := range h.Watches[client] {
		where := fmt.Sprintf("%s at %v", client, batch.At)
		if batch.Compacted > h.Compacted {
			v.add(watchesComplete, "%s: compacted at %d, but clients asked for at most %d",
				where, batch.Compacted, h.Compacted)
		}
		last = max(last, batch.Compacted)
		for _, events := range splitByRevision(batch.Events) {
			revision := events[0].Modified
			if revision <= last {
				v.add(watchesOrdered, "%s: revision %d after %d", where, revision, last)
			} else if revision > last+1 {
				v.add(watchesComplete, "%s: revision %d after %d", where, revision, last)
			}
			if known := log.events[revision]; known == nil {
				log.events[revision], log.firstSeen[revision] = events, batch.At
			} else if !slices.Equal(known, events) {
				v.add(watchesAgree, "%s: %v, but another saw %v", where, events, known)
			}
			log.firstSeen[revision] = min(log.firstSeen[revision], batch.At)
			log.last, last = max(log.last, revision), revision
		}
	}
}

func splitByRevision(events []KeyValue) (groups [][]KeyValue) {
	for i, event := range events {
		if i == 0 || event.Modified != events[i-1].Modified {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], event)
	}
	return groups
}

func checkFinalStates(h *History, v Verdict) {
	for client, final := range h.Final {
		batches := h.Watches[client]
		if final.failed() {
			v.add(steadyByItself, "%s does not answer: %s", client, final.Error)
		} else if batches == nil || batches[len(batches)-1].lastRevision() < final.Revision {
			v.add(watchesComplete, "%s never reaches revision %d", client, final.Revision)
		}
	}
}

// checkWrites also notes in the log at which revision each value was written.
func checkWrites(h *History, log *Log, v Verdict) {
	mayBeWritten := map[string]bool{}
	for _, request := range h.Requests {
		mayBeWritten[request.Value] = request.Wrote || request.failed()
	}
	for revision, events := range log.events {
		for _, event := range events {
			if event.Version == 0 || strings.HasPrefix(event.Key, bulkPrefix) {
				continue
			}
			if other := log.revisionOf[event.Value]; other != 0 {
				v.add(writesOnce, "%s at %d and %d", event.Value, other, revision)
			}
			if !mayBeWritten[event.Value] {
				v.add(writesAsked, "%+v", event)
			}
			log.revisionOf[event.Value] = revision
		}
	}
	for _, request := range h.Requests {
		if request.Wrote && log.revisionOf[request.Value] != request.Revision {
			v.add(writesKept, "%+v; the log has %v", request, log.events[request.Revision])
		}
	}
}

func checkLeases(h *History, log *Log, v Verdict) {
	deletedAt, revoked := map[string]int64{}, map[string]bool{}
	for revision, events := range log.events {
		if event := events[0]; event.Version == 0 && strings.HasPrefix(event.Key, leasedPrefix) {
			deletedAt[event.Key] = revision
		}
	}
	for _, request := range h.Requests {
		if request.Kind != kindRevoke {
			continue
		}
		revoked[request.Key] = true
		if at := deletedAt[request.Key]; !request.failed() && (at == 0 || at > request.Revision) {
			v.add(leasesHold, "%s outlives its lease", request.Key)
		}
	}
	for _, request := range h.Requests {
		at := deletedAt[request.Key]
		if request.Kind != kindPutLeased || revoked[request.Key] || at == 0 {
			continue
		}
		if lived := log.firstSeen[at] - request.Granted; lived < leaseSeconds*time.Second {
			v.add(leasesHold, "%s ended %v after its grant", request.Key, lived)
		}
	}
}

func checkReads(h *History, log *Log, v Verdict) {
	reads := slices.DeleteFunc(slices.Clone(h.Requests), func(r Request) bool {
		return r.failed() || r.Wrote || r.Kind == kindRevoke || r.Revision > log.last
	})
	slices.SortFunc(reads, func(a, b Request) int { return cmp.Compare(a.Revision, b.Revision) })
	var revisions []int64
	for _, read := range reads {
		revisions = append(revisions, read.Revision)
	}
	log.replay(revisions, func(i int, keys map[string]KeyValue) {
		read := reads[i]
		if wrong := difference(read.Read, keys, read.Key); wrong != "" {
			v.add(readsMatch, "%s of %q by %s at %v, revision %d: %s",
				read.Kind, read.Key, read.Client, read.Return, read.Revision, wrong)
		}
	})
}

// checkOrder: a request that begins after another was answered gets at least that one's revision.
func checkOrder(h *History, v Verdict) {
	byCall := slices.DeleteFunc(slices.Clone(h.Requests), Request.failed)
	byReturn := slices.Clone(byCall)
	slices.SortFunc(byCall, func(a, b Request) int { return cmp.Compare(a.Call, b.Call) })
	slices.SortFunc(byReturn, func(a, b Request) int { return cmp.Compare(a.Return, b.Return) })
	var highest Request
	for _, request := range byCall {
		for ; len(byReturn) > 0 && byReturn[0].Return < request.Call; byReturn = byReturn[1:] {
			if byReturn[0].Revision > highest.Revision {
				highest = byReturn[0]
			}
		}
		if request.Revision < highest.Revision ||
			request.Wrote && request.Revision == highest.Revision {
			v.add(revisionsAdvance, "%+v after %+v", request, highest)
		}
	}
}
