// Compares the continuous backup, and the cluster after a restore of it, with what the watches saw.

package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	etcd "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/proto"
)

const (
	backupMatches   = "the backup has the keys of every revision"
	restoreIsAtomic = "after a restore all members serve the old content, or all the new"
)

// revisionInBackup leaves out the first tenth of the log, which has revisions from before the backup.
func revisionInBackup(log *Log, random *rand.Rand) int64 {
	return log.last - random.Int63n(1+log.last*9/10)
}

func (log *Log) keysAt(revision int64) (keys map[string]KeyValue) {
	log.replay([]int64{revision}, func(_ int, then map[string]KeyValue) { keys = then })
	return keys
}

// checkBackup exports the last revision and three random ones. It says whether all of them match.
func (r *Round) checkBackup(log *Log, random *rand.Rand) bool {
	file := filepath.Join(r.dir, "export.db")
	export := func(revision int64) (string, int) {
		_ = os.Remove(file)
		return r.cluster.run(commandTime, "backup", "get", r.cluster.store,
			"--revision", fmt.Sprint(revision), "--to", file)
	}
	// The backup is a few seconds behind the cluster.
	eventually(time.Minute, func() bool {
		_, code := export(log.last)
		return code == 0
	})
	for _, revision := range []int64{log.last, revisionInBackup(log, random),
		revisionInBackup(log, random), revisionInBackup(log, random)} {
		wrong, code := export(revision)
		if code == 0 {
			wrong = difference(keysInDatabase(file), log.keysAt(revision), "")
		}
		if code != 0 || wrong != "" {
			r.broken(backupMatches, "revision %d of %d: %s", revision, log.last, wrong)
			return false
		}
	}
	return true
}

var planID = regexp.MustCompile(`--approve (\w+)`)

// checkRestore restores a random revision. A restore that is disturbed may be cancelled instead.
func (r *Round) checkRestore(step Step, log *Log, random *rand.Rand) {
	revision := revisionInBackup(log, random)
	plan := Command{"restore", "plan", r.cluster.store, "--revision", fmt.Sprint(revision)}
	output, code := r.cluster.run(commandTime, plan...)
	token := planID.FindStringSubmatch(output)
	if code != 0 || token == nil {
		r.broken(commandsSucceed, "%s", describeFailure(plan, code, output))
		return
	}
	r.restorePlanID = token[1]
	if !r.playStep(step, random) {
		return
	}

	// Settling has shown that all members agree, so one answer stands for all.
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	answer, err := r.client.Get(ctx, "", etcd.WithPrefix())
	if err != nil {
		r.broken(steadyByItself, "no answer after %s: %v", step.text, err)
		return
	}
	// Keys with a lease are left out, because they go on expiring.
	differenceFrom := func(revision int64) string {
		got, want := keyValuesOf(answer.Kvs), log.keysAt(revision)
		return difference(got, want, registerPrefix) + difference(got, want, pulsePrefix)
	}
	switch wrong := differenceFrom(revision); {
	case step.text != "restore" && differenceFrom(log.last) == "":
		r.log("the cluster serves the old content")
	case wrong != "":
		r.broken(restoreIsAtomic, "%s to revision %d: the cluster %s", step.text, revision, wrong)
	case answer.Header.Revision <= log.last:
		r.broken(revisionsAdvance, "%d after the restore, %d before", answer.Header.Revision, log.last)
	default:
		r.log("the cluster serves the content of revision %d", revision)
	}
}

// keysInDatabase reads a database of etcd without etcd and without Quorate.
func keysInDatabase(file string) []KeyValue {
	db := must(bbolt.Open(file, 0o400, &bbolt.Options{ReadOnly: true}))
	defer db.Close()
	keys := map[string]KeyValue{}
	must(0, db.View(func(tx *bbolt.Tx) error {
		return tx.Bucket([]byte("key")).ForEach(func(revision, record []byte) error {
			var kv mvccpb.KeyValue
			err := proto.Unmarshal(record, &kv)
			kv.ModRevision = int64(binary.BigEndian.Uint64(revision))
			apply(keys, keyValueOf(&kv))
			return err
		})
	}))
	return slices.Collect(maps.Values(keys))
}
