// The actions that are no operations of Quorate: signals, damaged files, partitions and full disks.

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"math/rand"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

func (r *Round) inject(action string, ordinal int, random *rand.Rand) {
	if (action == "partition" || action == "fill-disk") && !r.options.isolated {
		r.log("  %s is skipped: it needs root, for a network and mounts of its own", action)
		return
	}
	if slices.Contains(outages, action) || slices.Contains(damages, action) {
		r.log("  %s on replica %d", action, ordinal)
	}
	agent, member := r.cluster.pid("agent", ordinal), r.cluster.pid("etcd", ordinal)
	_, target, _ := strings.Cut(action, "-")
	pids := map[string][]int{"agent": {agent}, "etcd": {member}, "both": {agent, member}}[target]
	// An outage may end before an election, or last longer than a request waits.
	outage := time.Duration(2+random.Intn(14)) * time.Second

	switch action {
	case "quiet":
		time.Sleep(3 * time.Second)
	case "compact":
		r.compact()
	case "bulk":
		r.writeInBulk(random)
	case "abort":
		// There may be nothing left to cancel, so every exit code is right.
		output, code := r.cluster.run(commandTime, "abort")
		r.log("  %s", describeFailure(Command{"abort"}, code, output))
	case "kill-agent", "kill-etcd", "kill-both":
		killAndAwait(pids...)
	case "kill-agents":
		var agents []int
		for ordinal := range replicasMax {
			agents = append(agents, r.cluster.pid("agent", ordinal))
		}
		killAndAwait(agents...)
	case "end-agent":
		signal(syscall.SIGTERM, agent)
		awaitEnd(agent)
	case "freeze-agent", "freeze-etcd", "freeze-both":
		signal(syscall.SIGSTOP, pids...)
		time.Sleep(outage)
		signal(syscall.SIGCONT, pids...)
	case "partition":
		defer r.cluster.partition(ordinal)()
		time.Sleep(outage)
	case "fill-disk":
		defer r.cluster.fillDisk(ordinal)()
		time.Sleep(outage)
	case "lose-half", "cut-halves":
		r.disturbHalves(action, random)
	case "power-cut":
		if r.cluster.servers != nil {
			r.cluster.cutPowerOfServers(false)
			break
		}
		r.cluster.killAll()
		r.mustSucceed("up", "--detach")
	default:
		if !slices.Contains(damages, action) {
			panic("unknown action " + action)
		}
		replacesDisk, server := action == "wipe-volume" || action == "roll-back", 0
		if replacesDisk {
			server = r.cluster.serverPid(ordinal)
		}
		signal(syscall.SIGSTOP, server, agent, member)
		r.damage(action, ordinal, random)
		if replacesDisk || random.Intn(2) == 0 {
			killAndAwait(server, agent, member)
		} else {
			killAndAwait(member)
			signal(syscall.SIGCONT, agent)
		}
	}
}

// compact stays behind what the watches have seen and the backup has read, so that both remain
// complete.
func (r *Round) compact() {
	var status struct {
		Backup struct {
			WrittenRevision int64 `json:"written_revision"`
		}
	}
	output, _ := r.cluster.run(commandTime, "status", "--output", "json")
	_ = json.NewDecoder(strings.NewReader(output)).Decode(&status)
	revision := min(r.history.watched.Load()-100, status.Backup.WrittenRevision)
	if revision <= 0 {
		r.log("  compact is skipped: the watches or the backup have no revision yet")
		return
	}
	r.history.update(func() { r.history.Compacted = max(r.history.Compacted, revision) })
	ctx, cancel := context.WithTimeout(context.Background(), requestTime)
	defer cancel()
	_, _ = r.client.Compact(ctx, revision)
}

func (r *Round) damage(action string, ordinal int, random *rand.Rand) {
	volume, disk := r.cluster.volume(ordinal), r.cluster.home(ordinal)
	switch action {
	case "wipe-etcd":
		_ = os.RemoveAll(filepath.Join(volume, "etcd"))
	case "wipe-volume":
		emptyDirectory(disk)
	case "roll-back":
		emptyDirectory(disk)
		if older, exists := r.copies.LoadAndDelete(ordinal); exists {
			_ = copyDirectory(older.(string), disk)
		}
	case "cut-db", "flip-db":
		r.damageFile(filepath.Join(volume, "etcd/member/snap/db"), action == "cut-db", random)
	case "cut-wal", "flip-wal":
		if logs := must(filepath.Glob(volume + "/etcd/member/wal/*.wal")); logs != nil {
			r.damageFile(logs[len(logs)-1], action == "cut-wal", random)
		}
	}
}

// damageFile cuts a file within its used part, or changes one bit of a byte there that is not zero.
func (r *Round) damageFile(path string, cut bool, random *rand.Rand) {
	content, _ := os.ReadFile(path)
	used := len(bytes.TrimRight(content, "\x00"))
	if used == 0 {
		return
	}
	at := random.Intn(used)
	for content[at] == 0 {
		at++
	}
	r.log("  %s at byte %d of %d", filepath.Base(path), at, used)
	if cut {
		_ = os.Truncate(path, int64(at))
	} else if file, err := os.OpenFile(path, os.O_WRONLY, 0); err == nil {
		defer file.Close()
		_, _ = file.WriteAt([]byte{content[at] ^ 1<<random.Intn(8)}, int64(at))
	}
}

// copyVolumes copies each volume that has no copy yet, as a snapshot of its disk would.
func (r *Round) copyVolumes() {
	for ordinal := range r.size {
		if _, exists := r.copies.Load(ordinal); exists {
			continue
		}
		pids := []int{r.cluster.serverPid(ordinal), r.cluster.pid("agent", ordinal),
			r.cluster.pid("etcd", ordinal)}
		target := must(os.MkdirTemp(r.dir, "copy-"))
		signal(syscall.SIGSTOP, pids...)
		if copyDirectory(r.cluster.home(ordinal), target) == nil {
			r.copies.Store(ordinal, target)
		}
		signal(syscall.SIGCONT, pids...)
	}
}

func copyDirectory(from, to string) error {
	return exec.Command("cp", "--archive", "--sparse=always", from+"/.", to).Run()
}

// emptyDirectory keeps the directory itself, which may be a mount point.
func emptyDirectory(path string) {
	entries, _ := os.ReadDir(path)
	for _, entry := range entries {
		_ = os.RemoveAll(filepath.Join(path, entry.Name()))
	}
}
