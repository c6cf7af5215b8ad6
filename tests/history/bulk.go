// Writes of unusual sizes. etcd delivers them late to a watch, so the backup must wait for them.

package main

import (
	"context"
	"fmt"
	"math/rand"
	"strings"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

// The checks of requests leave these keys out. Watches, members and the backup must agree on them.
const bulkPrefix = "/history/bulk/"

// writeInBulk creates 24,000 keys and removes them in one revision, by their range or with their
// lease. It goes on after a request that a fault has cut.
func (r *Round) writeInBulk(random *rand.Rand) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	prefix := bulkPrefix + r.history.newValue() + "\x00\xff" + strings.Repeat("k", 80)
	lease, err := r.client.Grant(ctx, 3600)
	if err != nil {
		r.log("  bulk is skipped: %v", err)
		return
	}
	for batch := range 200 {
		var puts []etcd.Op
		for i := range 120 {
			puts = append(puts, etcd.OpPut(fmt.Sprint(prefix, batch, i), "", etcd.WithLease(lease.ID)))
		}
		_, _ = r.client.Txn(ctx).Then(puts...).Commit()
	}
	if random.Intn(2) == 0 {
		_, err = r.client.Delete(ctx, prefix, etcd.WithPrefix())
	} else {
		_, err = r.client.Revoke(ctx, lease.ID)
	}
	if err != nil {
		r.log("  bulk may have left its keys: %v", err)
	}
}
