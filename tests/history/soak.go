// A soak keeps one cluster under load, with backups and faults, for hours. Afterwards nothing that
// the cluster uses may still be growing.

package main

import (
	"bytes"
	"context"
	"fmt"
	"math/rand"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

const (
	// No fault ends this replica's agent, so that whatever an agent leaks adds up.
	sparedReplica = 2
	agentIsSpared = "an agent that no fault hits keeps running"

	soakPrefix    = "/soak/"
	soakWriters   = 5
	keysPerWriter = 200
	valueBytes    = 2048
	// The cluster runs undisturbed for this long between two steps.
	soakCalm = 30 * time.Second
	// Data that was set aside fills such a volume within an hour, and must then make room.
	soakVolumeSize = "size=1g"
	// A log has three files of this size (adapters/process/log_file.hpp, adapters/log/log.cpp).
	etcdLogMiB, agentLogMiB = 16, 8
	// Each of these files begins this many bytes below its size.
	roomInLog = 64 << 10
)

// These limits are small, so that a soak can reach them. The short delay is for fillJournals.
var soakSettings = []string{"journal_bytes_max=1MiB", "quota=128MiB", "backup_schedule=5m",
	"agent_backoff_max=200ms"}

// Writers overwrite a fixed set of keys with rising numbers, about 50 times a second in all.
type Writers struct {
	acknowledged [soakWriters * keysPerWriter]atomic.Int64 // the last number of each key
	count        atomic.Int64
	running      sync.WaitGroup
}

func soakKey(index int) string { return fmt.Sprint(soakPrefix, index) }

func (w *Writers) start(ctx context.Context, client *etcd.Client) {
	for writer := range soakWriters {
		w.running.Go(func() {
			padding := make([]byte, valueBytes/2)
			random := rand.New(rand.NewSource(int64(writer)))
			for number := int64(1); pause(ctx, 100*time.Millisecond); number++ {
				index := writer*keysPerWriter + int(number%keysPerWriter)
				random.Read(padding)
				limited, cancel := context.WithTimeout(context.Background(), requestTime)
				_, err := client.Put(limited, soakKey(index), fmt.Sprintf("%d %x", number, padding))
				cancel()
				if err == nil {
					w.acknowledged[index].Store(number)
					w.count.Add(1)
				}
			}
		})
	}
}

// checkSoakWrites reads all keys, and returns them with their revision.
func (r *Round) checkSoakWrites(w *Writers) (keys map[string]KeyValue, revision int64) {
	var least [len(w.acknowledged)]int64
	for index := range least {
		least[index] = w.acknowledged[index].Load()
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	answer, err := r.client.Get(ctx, soakPrefix, etcd.WithPrefix())
	if err != nil {
		r.broken(steadyByItself, "a steady cluster does not answer: %v", err)
		return nil, 0
	}
	keys = map[string]KeyValue{}
	for _, kv := range keyValuesOf(answer.Kvs) {
		keys[kv.Key] = kv
	}
	for index, number := range least {
		text, _, _ := strings.Cut(keys[soakKey(index)].Value, " ")
		if found, _ := strconv.ParseInt(text, 10, 64); found < number {
			r.broken(writesKept, "%s has write %d, not %d", soakKey(index), found, number)
		}
	}
	return keys, answer.Header.Revision
}

// soakStep returns an operation or a fault. None is a rolling restart, which ends every agent.
func soakStep(random *rand.Rand) Step {
	oneOf := func(list ...string) string { return list[random.Intn(len(list))] }
	victim := fmt.Sprint("@", random.Intn(sparedReplica))
	return parseStep(oneOf(oneOf("rotate", "snapshot"), oneOf(outages...)+victim,
		oneOf("kill-etcd", "freeze-etcd", "partition")+"@leader", "kill-agent"+victim,
		oneOf("cut-db", "cut-wal", "wipe-etcd")+victim, oneOf("cut-db", "cut-wal")+victim))
}

// fillLogs makes the logs of each replica nearly as large as they get. Empty ones would take more
// than a day to reach their limits, so a soak would not notice a log that is never rotated.
func (c *Cluster) fillLogs(replicas int) {
	line := []byte(strings.Repeat(".", 127) + "\n")
	for ordinal := range replicas {
		for name, mebibytes := range map[string]int{
			"etcd.log": etcdLogMiB, "etcd.log.1": etcdLogMiB, "etcd.log.2": etcdLogMiB,
			"agent.log": agentLogMiB, "agent.1.log": agentLogMiB, "agent.2.log": agentLogMiB} {
			content := bytes.Repeat(line, (mebibytes<<20-roomInLog)/len(line))
			must(0, os.WriteFile(filepath.Join(c.volume(ordinal), "log", name), content, 0o600))
		}
	}
}

// fillJournals kills the agents again and again, until each journal has been pruned. The steps of a
// soak take more than an hour to get there, and would show a journal that only grows.
func (r *Round) fillJournals() bool {
	const restartsMax = 1000
	records := func(ordinal int) (first, last int) {
		path := filepath.Join(r.cluster.volume(ordinal), "journal")
		// A journal that is being opened may be unreadable, and then counts as empty.
		output, _ := exec.Command(r.cluster.program, "journal", "verify", path).Output()
		_, text, _ := strings.Cut(string(output), ": ")
		_, _ = fmt.Sscanf(text, "records %d to %d", &first, &last)
		return first, last
	}
	for restarts := range restartsMax {
		pruned := 0
		for ordinal := range r.size {
			first, before := records(ordinal)
			if first > 1 {
				pruned++
				continue
			}
			killed := r.cluster.pid("agent", ordinal)
			killAndAwait(killed)
			eventually(time.Minute, func() bool {
				_, last := records(ordinal)
				return last > before && !slices.Contains([]int{0, killed}, r.cluster.pid("agent", ordinal))
			})
		}
		if pruned == r.size {
			r.log("all journals were pruned after %d restarts of their agents", restarts)
			return true
		}
	}
	r.broken(staysFlat, "a journal was not pruned in %d restarts of its agent", restartsMax)
	return false
}

func (r *Round) soak(random *rand.Rand) {
	if !r.fillJournals() {
		return
	}
	r.cluster.fillLogs(r.size)
	// An agent reads the size of a log only when it opens it.
	if !r.playStep(parseStep("kill-agents"), random) {
		return
	}
	writing, stopWriting := context.WithCancel(context.Background())
	var writers Writers
	writers.start(writing, r.client)
	spared := r.cluster.pid("agent", sparedReplica)

	var samples []Usage
	for end := time.Now().Add(r.options.soak); time.Now().Before(end); {
		if !r.playStep(soakStep(random), random) {
			break
		}
		time.Sleep(soakCalm)
		r.checkSoakWrites(&writers)
		if now := r.cluster.pid("agent", sparedReplica); now != spared {
			r.broken(agentIsSpared, "pid %d became %d", spared, now)
			break
		}
		samples = append(samples, r.cluster.usage())
		r.log("  %s", samples[len(samples)-1])
	}
	stopWriting()
	writers.running.Wait()

	if keys, revision := r.checkSoakWrites(&writers); keys != nil {
		r.checkSoakBackup(keys, revision)
	}
	r.log("%d steps, %d acknowledged writes\n%s", len(samples), writers.count.Load(),
		checkGrowth(samples, r.verdict))
}

func (r *Round) checkSoakBackup(keys map[string]KeyValue, revision int64) {
	file := filepath.Join(r.dir, "export.db")
	wrong := ""
	// The backup is a few seconds behind the cluster.
	isExported := eventually(time.Minute, func() bool {
		_ = os.Remove(file)
		output, code := r.cluster.run(commandTime, "backup", "get", r.cluster.store,
			"--revision", fmt.Sprint(revision), "--to", file)
		wrong = output
		return code == 0
	})
	if isExported {
		wrong = difference(keysInDatabase(file), keys, soakPrefix)
	}
	if wrong != "" {
		r.broken(backupMatches, "revision %d: %s", revision, wrong)
	}
}
