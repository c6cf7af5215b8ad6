// The load: etcd's own Go client, once for all endpoints and once for each replica alone.

package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"math/rand"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A little more than etcd's own limit of 7 s, so that its error is recorded instead of ours.
const requestTime = 8 * time.Second

// connect returns a client that reads its certificates at each handshake, and so follows a rotation.
func (c *Cluster) connect(endpoints ...string) *etcd.Client {
	file := func(name string) string { return filepath.Join(c.firstHome(), "pki", name) }
	secure := &tls.Config{
		InsecureSkipVerify: true, // VerifyConnection takes its place
		VerifyConnection: func(state tls.ConnectionState) error {
			roots := x509.NewCertPool()
			pem, _ := os.ReadFile(file("ca.crt"))
			roots.AppendCertsFromPEM(pem)
			_, err := state.PeerCertificates[0].Verify(
				x509.VerifyOptions{Roots: roots, DNSName: "127.0.0.1"})
			return err
		},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			pair, err := tls.LoadX509KeyPair(file("client.crt"), file("client.key"))
			return &pair, err
		},
	}
	// By default gRPC waits up to two minutes before it tries a member again.
	reconnect := grpc.ConnectParams{MinConnectTimeout: 5 * time.Second, Backoff: backoff.Config{
		BaseDelay: 300 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 2 * time.Second}}
	return must(etcd.New(etcd.Config{Endpoints: endpoints, TLS: secure, Logger: zap.NewNop(),
		DialKeepAliveTime: 10 * time.Second, DialKeepAliveTimeout: 5 * time.Second,
		DialOptions: []grpc.DialOption{grpc.WithConnectParams(reconnect),
			grpc.WithChainUnaryInterceptor(failWriteThatTimedOut)}}))
}

// etcd's client repeats any request that the server ends with DeadlineExceeded. The server does that
// to a write that has waited for a leader, also if raft took it in that very moment. The write would
// then happen twice, so the client gets an error that it does not repeat.
func failWriteThatTimedOut(ctx context.Context, method string, request, answer any,
	connection *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	err := invoke(ctx, method, request, answer, connection, options...)
	writes := method == "/etcdserverpb.KV/Put" || method == "/etcdserverpb.KV/Txn"
	if writes && ctx.Err() == nil && status.Code(err) == codes.DeadlineExceeded {
		return status.Error(codes.Aborted, err.Error())
	}
	return err
}

// followEndpoints keeps the endpoints of a client equal to those in client.env.
func followEndpoints(ctx context.Context, client *etcd.Client, cluster *Cluster) {
	for pause(ctx, 500*time.Millisecond) {
		if now := cluster.endpoints(); now != nil && !slices.Equal(now, client.Endpoints()) {
			client.SetEndpoints(now...)
		}
	}
}

// pause returns false if the context ends first.
func pause(ctx context.Context, duration time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(duration):
		return true
	}
}

// Client records all that it asks and sees.
type Client struct {
	name    string
	etcd    *etcd.Client
	history *History
}

// Load is the set of clients while they work.
type Load struct {
	history                 *History
	replicas                []Client // by ordinal
	requests, watches       sync.WaitGroup
	endRequests, endWatches context.CancelFunc
}

func startLoad(history *History, cluster *Cluster, ofAll *etcd.Client, random *rand.Rand) *Load {
	requesting, endRequests := context.WithCancel(context.Background())
	watching, endWatches := context.WithCancel(context.Background())
	load := &Load{history: history, endRequests: endRequests, endWatches: endWatches}
	for ordinal := range replicasMax {
		load.replicas = append(load.replicas,
			Client{fmt.Sprint("replica-", ordinal), cluster.connect(cluster.url(ordinal)), history})
	}
	all := Client{allEndpoints, ofAll, history}
	for _, client := range append([]Client{all}, load.replicas...) {
		own := rand.New(rand.NewSource(random.Int63()))
		load.requests.Go(func() { client.useRegisters(requesting, own) })
		load.watches.Go(func() { client.watch(watching) })
	}
	load.requests.Go(func() { all.pulse(requesting) })
	load.requests.Go(func() { all.keepLeaseAlive(requesting) })
	load.requests.Go(func() { all.useLeases(requesting) })
	return load
}

// becomeIdle ends the requests once there is enough to compact and to restore. The last leases run
// out by themselves.
func (l *Load) becomeIdle() {
	eventually(time.Minute, func() bool { return l.history.watched.Load() > 200 })
	l.endRequests()
	l.requests.Wait()
}

// stopRequests waits for the answers that are still open. Replicas from `replicas` on do not exist,
// so their clients are closed instead.
func (l *Load) stopRequests(replicas int) {
	l.endRequests()
	for _, client := range l.replicas[replicas:] {
		client.etcd.Close()
	}
	l.requests.Wait()
}

// readFinalState reads all keys from each member, and gives its watch time to get there.
func (l *Load) readFinalState(replicas int) {
	for _, client := range l.replicas[:replicas] {
		var final Request
		eventually(time.Minute, func() bool {
			final = client.send(Request{Kind: kindList}, etcd.NoLease)
			return !final.failed()
		})
		l.history.Final[client.name] = final
		eventually(time.Minute, func() bool { return client.watchedUpTo() >= final.Revision })
	}
}

func (l *Load) stopWatches() {
	l.endWatches()
	l.watches.Wait()
	for _, client := range l.replicas {
		client.etcd.Close()
	}
}

// send sends a request, records it, and returns it with its answer.
func (c Client) send(request Request, lease etcd.LeaseID) Request {
	ctx, cancel := context.WithTimeout(context.Background(), requestTime)
	defer cancel()
	request.Client, request.Call = c.name, c.history.now()
	if err := c.call(ctx, &request, lease); err != nil {
		request.Error = err.Error()
	}
	request.Return = c.history.now()
	c.history.update(func() { c.history.Requests = append(c.history.Requests, request) })
	return request
}

// call fills in the answer.
func (c Client) call(ctx context.Context, r *Request, lease etcd.LeaseID) error {
	var operation etcd.Op
	switch r.Kind {
	case kindRevoke:
		answer, err := c.etcd.Revoke(ctx, lease)
		if err == nil {
			r.Revision, r.Term = answer.Header.Revision, answer.Header.RaftTerm
		}
		return err
	case kindGet:
		operation = etcd.OpGet(r.Key)
	case kindList:
		operation = etcd.OpGet(r.Key, etcd.WithPrefix())
	case kindPut, kindPulse, kindPutLeased:
		operation = etcd.OpPut(r.Key, r.Value, etcd.WithLease(lease))
	case kindSwap:
		operation = etcd.OpTxn([]etcd.Cmp{etcd.Compare(etcd.ModRevision(r.Key), "=", r.Expected)},
			[]etcd.Op{etcd.OpPut(r.Key, r.Value)}, []etcd.Op{etcd.OpGet(r.Key)})
	case kindDelete:
		// The put leaves the unique value by which the log shows this deletion.
		operation = etcd.OpTxn(nil,
			[]etcd.Op{etcd.OpDelete(r.Key), etcd.OpPut("/history/deleted-by", r.Value)}, nil)
	}
	answer, err := c.etcd.Do(ctx, operation)
	switch {
	case err != nil:
		return err
	case answer.Get() != nil:
		r.Revision, r.Term = answer.Get().Header.Revision, answer.Get().Header.RaftTerm
		r.Read = keyValuesOf(answer.Get().Kvs)
	case answer.Put() != nil:
		r.Revision, r.Term, r.Wrote = answer.Put().Header.Revision, answer.Put().Header.RaftTerm, true
	default:
		txn := answer.Txn()
		r.Revision, r.Term, r.Wrote = txn.Header.Revision, txn.Header.RaftTerm, txn.Succeeded
		r.Read = keyValuesOf(txn.Responses[0].GetResponseRange().GetKvs())
		r.Existed = txn.Responses[0].GetResponseDeleteRange().GetDeleted() > 0
	}
	return nil
}

func keyValuesOf(kvs []*mvccpb.KeyValue) (all []KeyValue) {
	for _, kv := range kvs {
		all = append(all, keyValueOf(kv))
	}
	return all
}

// useRegisters sends one request after the other, about 20 a second.
func (c Client) useRegisters(ctx context.Context, random *rand.Rand) {
	kinds := []Kind{kindPut, kindPut, kindSwap, kindSwap, kindSwap, kindDelete,
		kindGet, kindGet, kindGet, kindList}
	revisions := map[string]int64{} // what this client believes; often out of date
	for pause(ctx, time.Duration(20+random.Intn(40))*time.Millisecond) {
		request := Request{Kind: kinds[random.Intn(len(kinds))],
			Key: fmt.Sprint(registerPrefix, random.Intn(registerCount))}
		switch request.Kind {
		case kindList:
			request.Key = registerPrefix
		case kindPut, kindSwap, kindDelete:
			request.Value, request.Expected = c.history.newValue(), revisions[request.Key]
		}
		request = c.send(request, etcd.NoLease)
		for _, kv := range request.Read {
			revisions[kv.Key] = kv.Modified
		}
		switch {
		case request.failed():
			pause(ctx, 300*time.Millisecond)
		case request.Kind == kindDelete:
			delete(revisions, request.Key)
		case request.Wrote:
			revisions[request.Key] = request.Revision
		}
	}
}

// pulse writes 20 times a second whether or not it is answered, as many independent clients would.
func (c Client) pulse(ctx context.Context) {
	var open sync.WaitGroup
	for i := 0; pause(ctx, 50*time.Millisecond); i++ {
		request := Request{Kind: kindPulse, Key: fmt.Sprint(pulsePrefix, i%500),
			Value: c.history.newValue()}
		open.Go(func() { c.send(request, etcd.NoLease) })
	}
	open.Wait()
}

// useLeases attaches keys to new leases. It revokes every second lease and lets the others end.
func (c Client) useLeases(ctx context.Context) {
	for i := 0; pause(ctx, 700*time.Millisecond); i++ {
		granted := c.history.now()
		limited, cancel := context.WithTimeout(ctx, requestTime)
		lease, err := c.etcd.Grant(limited, leaseSeconds)
		cancel()
		if err != nil {
			continue
		}
		value := c.history.newValue()
		put := c.send(Request{Kind: kindPutLeased, Key: leasedPrefix + value, Value: value,
			Granted: granted}, lease.ID)
		if !put.failed() && i%2 == 0 {
			c.send(Request{Kind: kindRevoke, Key: put.Key}, lease.ID)
		}
	}
}

// keepLeaseAlive does what the winner of a leader election does.
func (c Client) keepLeaseAlive(ctx context.Context) {
	const period = leaseSeconds * time.Second / 5
	for pause(ctx, time.Second) {
		lease, err := c.etcd.Grant(ctx, leaseSeconds)
		for held := err == nil; held && pause(ctx, period); {
			limited, cancel := context.WithTimeout(ctx, period)
			_, err := c.etcd.KeepAliveOnce(limited, lease.ID)
			cancel()
			if errors.Is(err, rpctypes.ErrLeaseNotFound) {
				held = false
				h := c.history
				h.update(func() { h.LeasesLost = append(h.LeasesLost, h.now()) })
			}
		}
	}
}

// watch follows all keys and resumes after the last revision that it saw, as Kubernetes does.
func (c Client) watch(ctx context.Context) {
	h := c.history
	for last := int64(1); ctx.Err() == nil; pause(ctx, 300*time.Millisecond) {
		attempt, cancel := context.WithCancel(etcd.WithRequireLeader(ctx))
		for answer := range c.etcd.Watch(attempt, "", etcd.WithPrefix(), etcd.WithRev(last+1)) {
			batch := Batch{At: h.now(), Compacted: answer.CompactRevision}
			for _, event := range answer.Events {
				batch.Events = append(batch.Events, keyValueOf(event.Kv))
			}
			if batch.lastRevision() == 0 {
				continue
			}
			last = batch.lastRevision()
			h.update(func() {
				h.Watches[c.name] = append(h.Watches[c.name], batch)
				if batch.Compacted == 0 {
					h.watched.Store(max(last, h.watched.Load()))
				}
			})
		}
		cancel()
	}
}

func (c Client) watchedUpTo() (revision int64) {
	c.history.update(func() {
		if batches := c.history.Watches[c.name]; batches != nil {
			revision = batches[len(batches)-1].lastRevision()
		}
	})
	return revision
}
