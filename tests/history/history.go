// What the clients record. Every write stores a value that no other write stores, so the events of
// the watches show whether a write without an answer has happened.

package main

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
)

const (
	registerPrefix = "/history/register/" // a few keys on which all clients compete
	registerCount  = 5
	pulsePrefix    = "/history/pulse/"
	leasedPrefix   = "/history/leased/"
	leaseSeconds   = 10
	allEndpoints   = "all" // the name of the client that may use every member
)

// KeyValue is a key as a read or an event shows it. Version 0 means that it was deleted.
type KeyValue struct {
	Key, Value                        string
	Modified, Created, Version, Lease int64
}

func keyValueOf(kv *mvccpb.KeyValue) KeyValue {
	return KeyValue{string(kv.Key), string(kv.Value), kv.ModRevision, kv.CreateRevision,
		kv.Version, kv.Lease}
}

// Kind is what a request does.
type Kind string

const (
	kindGet       Kind = "get"
	kindList      Kind = "list"
	kindPut       Kind = "put"
	kindSwap      Kind = "compare-and-swap"
	kindDelete    Kind = "delete"
	kindPulse     Kind = "pulse" // a put that does not wait for the one before it
	kindPutLeased Kind = "put-leased"
	kindRevoke    Kind = "revoke"
)

// Request is one request and its answer. Times count from the start of the round.
type Request struct {
	Client     string
	Kind       Kind
	Key, Value string
	Expected   int64         // of a swap: the revision that the key must have
	Granted    time.Duration // of a leased put: when its lease was asked for

	Call, Return time.Duration
	Error        string // not empty: the outcome is unknown
	Wrote        bool
	Existed      bool // of a delete
	Revision     int64
	Term         uint64
	Read         []KeyValue
}

func (r Request) failed() bool { return r.Error != "" }

// Batch is one answer of a watch.
type Batch struct {
	At        time.Duration
	Events    []KeyValue
	Compacted int64 // not 0: the watch was too old, and goes on after this revision
}

// lastRevision returns 0 for an answer without news.
func (b Batch) lastRevision() int64 {
	if b.Events == nil {
		return b.Compacted
	}
	return b.Events[len(b.Events)-1].Modified
}

// History is everything that the clients of one round saw.
type History struct {
	Requests   []Request
	Watches    map[string][]Batch // by client
	Final      map[string]Request // by client: all keys of its member, at the end
	Compacted  int64              // the highest revision that a client asked to compact
	LeasesLost []time.Duration    // when a lease ended although its client kept it alive

	mutex   sync.Mutex
	began   time.Time
	values  atomic.Int64
	watched atomic.Int64 // some watch has seen every revision up to this one
}

func newHistory() *History {
	return &History{began: time.Now(), Watches: map[string][]Batch{}, Final: map[string]Request{}}
}

func (h *History) now() time.Duration { return time.Since(h.began) }
func (h *History) newValue() string   { return fmt.Sprintf("v%07d", h.values.Add(1)) }

// update makes a change while no other client makes one.
func (h *History) update(change func()) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	change()
}
