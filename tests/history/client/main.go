// A writer, a watch and a lease of 5 s on one connection, as a program with etcd's own client has
// them. It takes its settings from etcdctl's variables, and writes until the file "stop" appears. It
// appends to two files in its directory: "acknowledged" has a key and a time in seconds for each
// write, and "watched" a key for each event. tests/deploy/owners_etcd.py reads them.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	writePause   = 5 * time.Millisecond
	writeTimeout = time.Second
	retryPause   = 100 * time.Millisecond
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func connect() *clientv3.Client {
	config := clientv3.Config{Endpoints: strings.Split(os.Getenv("ETCDCTL_ENDPOINTS"), ",")}
	config.Username, config.Password, _ = strings.Cut(os.Getenv("ETCDCTL_USER"), ":")
	if ca := os.Getenv("ETCDCTL_CACERT"); ca != "" {
		config.TLS = must(transport.TLSInfo{TrustedCAFile: ca,
			CertFile: os.Getenv("ETCDCTL_CERT"), KeyFile: os.Getenv("ETCDCTL_KEY")}.ClientConfig())
	}
	return must(clientv3.New(config))
}

// It does not ask again once the library has given the lease up; nor do programs that hold a lock.
func holdLease(client *clientv3.Client) {
	lease := must(client.Grant(context.Background(), 5)).ID
	must(client.Put(context.Background(), "lease-holder", "alive", clientv3.WithLease(lease)))
	renewals := must(client.KeepAlive(context.Background(), lease))
	go func() {
		for range renewals {
		}
		log.Print("the library has given the lease up")
	}()
}

// A member ends a watch when its token has become invalid. Programs then go on from their last event.
func watch(client *clientv3.Client, to *os.File) {
	for next := int64(1); ; time.Sleep(retryPause) {
		for answer := range client.Watch(context.Background(), "w/", clientv3.WithPrefix(), clientv3.WithRev(next)) {
			for _, event := range answer.Events {
				must(fmt.Fprintf(to, "%s\n", event.Kv.Key))
				next = event.Kv.ModRevision + 1
			}
		}
	}
}

func write(client *clientv3.Client, to *os.File) {
	for n := 1; ; n++ {
		if _, err := os.Stat("stop"); err == nil {
			return
		}
		key := fmt.Sprint("w/", n)
		ctx, cancel := context.WithTimeout(context.Background(), writeTimeout)
		if _, err := client.Put(ctx, key, "x"); err == nil {
			must(fmt.Fprintf(to, "%s %.4f\n", key, float64(time.Now().UnixMicro())/1e6))
		}
		cancel()
		time.Sleep(writePause)
	}
}

func main() {
	client := connect()
	holdLease(client)
	go watch(client, must(os.Create("watched")))
	write(client, must(os.Create("acknowledged")))
	must(os.Create("stopped"))
	select {} // the watch and the lease go on
}
