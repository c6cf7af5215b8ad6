// A check that cannot fail proves nothing. So before the first round, each of these mistakes is put
// into a small correct history, and the checks must report it.

package main

import (
	"slices"
	"time"
)

// correctHistory has three puts to one register, each followed by a read. Requests are two seconds
// apart, and leadership moves before the last put.
func correctHistory() *History {
	h := newHistory()
	key := registerPrefix + "0"
	for i, term := range []uint64{2, 2, 3} {
		at, revision := time.Duration(4*i)*time.Second, int64(i+2)
		kv := KeyValue{Key: key, Value: h.newValue(), Modified: revision, Created: 2,
			Version: revision - 1}
		h.Requests = append(h.Requests,
			Request{Client: allEndpoints, Kind: kindPut, Key: key, Value: kv.Value, Wrote: true,
				Call: at, Return: at + time.Second, Revision: revision, Term: term},
			Request{Client: allEndpoints, Kind: kindGet, Key: key, Read: []KeyValue{kv},
				Call: at + 2*time.Second, Return: at + 3*time.Second, Revision: revision, Term: term})
		for _, client := range []string{"a", "b"} {
			h.Watches[client] = append(h.Watches[client], Batch{At: at, Events: []KeyValue{kv}})
		}
	}
	return h
}

var mistakes = []struct {
	name    string
	promise string // empty: it is no mistake, and nothing may be reported
	make    func(h *History)
}{
	{"a correct history", "", func(*History) {}},
	{"a stale read", linearizable, func(h *History) { h.Requests[3].Read = h.Requests[1].Read }},
	{"a changed value", readsMatch, func(h *History) { h.Requests[1].Read[0].Value = "other" }},
	{"a lost write", writesKept, func(h *History) { h.Requests[2].Value = "lost" }},
	{"an invented write", writesAsked, func(h *History) { h.Requests = h.Requests[:4] }},
	{"an old revision", revisionsAdvance, func(h *History) { h.Requests[4].Revision = 2 }},
	{"a missing event", watchesComplete, func(h *History) { h.Watches["b"] = h.Watches["b"][1:] }},
	{"a repeated event", watchesOrdered, func(h *History) {
		h.Watches["b"] = slices.Repeat(h.Watches["b"], 2)
	}},
	{"another event", watchesAgree, func(h *History) { h.Watches["b"][0].Events[0].Value = "other" }},
	{"a key that outlives its lease", leasesHold, func(h *History) {
		h.Requests = append(h.Requests, Request{Kind: kindRevoke, Key: leasedPrefix + "key"})
	}},
	{"a failure under one leader", plannedWorkIsFree, func(h *History) { h.Requests[1].Error = "EOF" }},
	{"a failure while leadership moves", "", func(h *History) { h.Requests[3].Error = "EOF" }},
}

// mistakesMissed returns the names of those that the checks judge wrongly.
func mistakesMissed() (missed []string) {
	for _, mistake := range mistakes {
		h := correctHistory()
		mistake.make(h)
		_, verdict := check(h)
		checkAvailability(h, Period{to: time.Minute, mustGoUnnoticed: true}, verdict)
		if mistake.promise == "" && len(verdict) > 0 ||
			mistake.promise != "" && verdict[mistake.promise] == nil {
			missed = append(missed, mistake.name)
		}
	}
	for files, isLeak := range map[float64]bool{21: false, 30: true} {
		verdict := Verdict{}
		checkGrowth([]Usage{{"agent files": 10}, {"agent files": 20}, {"agent files": files}}, verdict)
		if isLeak != (verdict[staysFlat] != nil) {
			missed = append(missed, "growth")
		}
	}
	return missed
}
