// The client writes one key after another, each once, and remembers what was acknowledged. It knows
// the present address of each machine, as a client with host names does.

package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"math/rand"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/protobuf/proto"
)

const (
	keyPrefix   = "/shop/"
	requestTime = 4 * time.Second // a request that takes longer is repeated on another machine
	busyPause   = 200 * time.Millisecond
)

// Write is an acknowledged put or deletion.
type Write struct {
	key, value string
	deleted    bool
	revision   int64
	at         time.Time
}

// Client may be used by several goroutines.
type Client struct {
	site        *Site
	dir         string     // of its certificate
	connections sync.Map   // for each address
	turn        sync.Mutex // held during a write, and to keep the client from writing
	count, last int        // of keys, and the machine that took the last; guarded by turn

	mutex    sync.Mutex
	writes   []Write
	highest  int64
	wentBack string // describes the first revision that was given out twice
}

func (c *Client) of(m *Machine) *etcd.Client {
	if known, exists := c.connections.Load(m.address()); exists {
		return known.(*etcd.Client)
	}
	dir, roots := c.dir, x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile(dir + "/ca.crt")))
	secure := &tls.Config{RootCAs: roots, ServerName: "127.0.0.1",
		Certificates: []tls.Certificate{must(tls.LoadX509KeyPair(dir+"/tls.crt", dir+"/tls.key"))}}
	// By default gRPC waits up to two minutes before it tries a member again.
	reconnect := grpc.ConnectParams{MinConnectTimeout: 5 * time.Second,
		Backoff: backoff.Config{BaseDelay: time.Second, Multiplier: 1.5, MaxDelay: 2 * time.Second}}
	dialing := []grpc.DialOption{grpc.WithConnectParams(reconnect)}
	// gRPC verifies the address that it dials, and only servers renew their certificates for a new one.
	if _, onServers := c.site.place.(Servers); !onServers {
		dialing = append(dialing, grpc.WithAuthority(secure.ServerName))
	}
	fresh := must(etcd.New(etcd.Config{Endpoints: []string{"https://" + m.address() + ":2379"},
		TLS: secure, Logger: zap.NewNop(), MaxUnaryRetries: 1,
		DialKeepAliveTime: 10 * time.Second, DialKeepAliveTimeout: 5 * time.Second,
		DialOptions: dialing}))
	known, existed := c.connections.LoadOrStore(m.address(), fresh)
	if existed {
		_ = fresh.Close()
	}
	return known.(*etcd.Client)
}

func (c *Client) close() {
	for _, connection := range c.connections.Range {
		_ = connection.(*etcd.Client).Close()
	}
}

func (c *Client) send(m *Machine, writes []Write, options []etcd.OpOption) (revision int64, err error) {
	if c.usesAPI() {
		return c.createConfigMap(m, writes[0])
	}
	var operations []etcd.Op
	for _, w := range writes {
		if w.deleted {
			operations = append(operations, etcd.OpDelete(w.key))
		} else {
			operations = append(operations, etcd.OpPut(w.key, w.value, options...))
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), requestTime)
	defer cancel()
	answer, err := c.of(m).Txn(ctx).Then(operations...).Commit()
	if err != nil {
		return 0, err
	}
	return answer.Header.Revision, nil
}

// commit tries one machine, and after a failure takes the next. The caller has the turn.
func (c *Client) commit(writes []Write, options ...etcd.OpOption) bool {
	revision, err := c.send(c.site.machines[c.last], writes, options)
	if err != nil {
		c.last = (c.last + 1) % strings.Index(machineNames, "e")
		return false
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	// A deletion that is repeated makes no revision.
	if revision <= c.highest && !writes[0].deleted && c.wentBack == "" {
		c.wentBack = fmt.Sprintf("a write got revision %d after one had got %d", revision, c.highest)
	}
	c.highest = max(c.highest, revision)
	for _, w := range writes {
		w.revision, w.at = revision, time.Now()
		c.writes = append(c.writes, w)
	}
	return true
}

func (c *Client) put() bool {
	c.turn.Lock()
	defer c.turn.Unlock()
	c.count++
	return c.commit([]Write{{key: fmt.Sprint(keyPrefix, c.count), value: fmt.Sprint("value ", c.count)}})
}

// write says whether this many new writes were acknowledged in time.
func (c *Client) write(count int, limit time.Duration) bool {
	return eventually(limit, busyPause, func() bool {
		for count > 0 && c.put() {
			count--
		}
		return count == 0
	})
}

func (c *Client) keepBusy(ctx context.Context) {
	for ; ctx.Err() == nil; time.Sleep(busyPause) {
		c.put()
	}
}

// writeUnusual writes keys that are no text, empty and large values, many keys in one revision,
// deletions and a lease.
func (c *Client) writeUnusual(limit time.Duration) bool {
	c.turn.Lock()
	defer c.turn.Unlock()
	large := make([]byte, 1<<20)
	rand.New(rand.NewSource(1)).Read(large)
	var many, deletions []Write
	for i := range 120 {
		many = append(many, Write{key: fmt.Sprint(keyPrefix, "many/", i), value: "\x00"})
		if i%2 == 0 {
			deletions = append(deletions, Write{key: many[i].key, deleted: true})
		}
	}
	for _, writes := range [][]Write{many, deletions, {{key: keyPrefix + "large", value: string(large)}},
		{{key: keyPrefix + "\x00\xff\n\"", value: "\xc3\x28"}, {key: keyPrefix + strings.Repeat("k", 8000)}}} {
		if !eventually(limit, busyPause, func() bool { return c.commit(writes) }) {
			return false
		}
	}
	return eventually(limit, busyPause, func() bool {
		ctx, cancel := context.WithTimeout(context.Background(), requestTime)
		defer cancel()
		lease, err := c.of(c.site.machines[c.last]).Grant(ctx, 24*3600)
		return err == nil && c.commit([]Write{{key: keyPrefix + "leased"}}, etcd.WithLease(lease.ID))
	})
}

// acknowledged returns the writes so far, the oldest first.
func (c *Client) acknowledged() []Write {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return slices.Clone(c.writes)
}

func (c *Client) lastWrite() (at time.Time) {
	if writes := c.acknowledged(); len(writes) > 0 {
		at = writes[len(writes)-1].at
	}
	return at
}

// giveUp forgets the writes that a plan has named as lost.
func (c *Client) giveUp(isNamed func(Write) bool) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.writes = slices.DeleteFunc(c.writes, isNamed)
}

// read is linearizable, so it succeeds only through a voter that has a quorum.
func (c *Client) read(m *Machine, options ...etcd.OpOption) (map[string]string, error) {
	if c.usesAPI() {
		return c.listConfigMaps(m)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*requestTime)
	defer cancel()
	answer, err := c.of(m).Get(ctx, keyPrefix, options...)
	if err != nil {
		return nil, err
	}
	content := map[string]string{}
	for _, kv := range answer.Kvs {
		content[string(kv.Key)] = string(kv.Value)
	}
	return content, nil
}

// contentOfDatabase reads a database of etcd without etcd and without Quorate.
func contentOfDatabase(file string) (map[string]string, error) {
	db, err := bbolt.Open(file, 0o400, &bbolt.Options{ReadOnly: true})
	if err != nil {
		return nil, err
	}
	defer db.Close()
	content := map[string]string{}
	return content, db.View(func(tx *bbolt.Tx) error {
		return tx.Bucket([]byte("key")).ForEach(func(revision, record []byte) error {
			var kv mvccpb.KeyValue
			err := proto.Unmarshal(record, &kv)
			if isTombstone := len(revision) > 17; isTombstone {
				delete(content, string(kv.Key))
			} else {
				content[string(kv.Key)] = string(kv.Value)
			}
			return err
		})
	})
}

// missingIn describes the writes up to a moment that the content lacks; it is empty if there are none.
func missingIn(content map[string]string, writes []Write, until time.Time) string {
	newest := map[string]Write{}
	for _, w := range writes {
		newest[w.key] = w
	}
	var revisions []int64
	for _, w := range newest {
		if value, exists := content[w.key]; !w.at.After(until) && (exists == w.deleted || value != w.value) {
			revisions = append(revisions, w.revision)
		}
	}
	if revisions == nil {
		return ""
	}
	return fmt.Sprintf("%d of %d acknowledged writes are missing, from revision %d to %d",
		len(revisions), len(newest), slices.Min(revisions), slices.Max(revisions))
}
