// Plays one step: its operations as a person would type them, and its faults at random moments.

package main

import (
	"context"
	"fmt"
	"math/rand"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Command holds the arguments of one call of quorate.
type Command = []string

// playStep returns false if the cluster does not become steady afterwards.
func (r *Round) playStep(step Step, random *rand.Rand) bool {
	r.log("%s", step.text)
	victims := random.Perm(min(r.size, step.sizeAfter(r.size)))
	r.size = step.sizeAfter(r.size)
	etcdsBefore := r.cluster.etcdPids(r.size)

	unfinished := make([][]Command, len(step.actions))
	var running sync.WaitGroup
	for i, action := range step.actions {
		delay := time.Duration(i*random.Intn(4000)) * time.Millisecond
		own := rand.New(rand.NewSource(random.Int63()))
		commands := r.commandsOf(action.name, own)
		running.Go(func() {
			time.Sleep(delay)
			if commands != nil {
				unfinished[i] = r.runCommands(commands, action.killCommand, len(step.actions) > 1, own)
			} else {
				r.inject(action.name, r.victimOf(action, victims[i%len(victims)]), own)
			}
		})
	}
	running.Wait()

	commands := slices.Concat(unfinished...)
	if len(commands) > 0 && commands[0][0] == "scale" {
		// The command may have ended before it asked, and settling needs to know the size.
		// Servers take no request until they are back from a power cut.
		eventually(commandTime, func() bool {
			_, code := r.run(commandTime, "scale", fmt.Sprint(r.size))
			return code == 0
		})
	}
	if !r.settle(step.text) {
		return false
	}
	if len(step.actions) == 1 && step.has("kill-agent", "kill-agents") {
		if after := r.cluster.etcdPids(r.size); !slices.Equal(after, etcdsBefore) {
			r.broken("etcd outlives its agent", "pids %v became %v", etcdsBefore, after)
		}
	}
	// A restore is not repeated: its check accepts the old content as well as the new.
	if len(commands) == 0 || step.has("restore") {
		return true
	}
	if slices.Contains(commands[0], "--finish") {
		r.repeatFinish(commands[0])
		commands = commands[1:]
	}
	if len(commands) > 0 {
		r.runCommands(commands, false, false, random)
	}
	return r.settle(step.text + ", repeated")
}

// The last step of a CA rotation may have ended without its command, which is then refused.
func (r *Round) repeatFinish(command Command) {
	output, code := r.run(commandTime, command...)
	if code != 0 && !strings.Contains(output, "no CA rotation is under way") {
		r.broken(commandsSucceed, "%s", describeFailure(command, code, output))
	}
}

func (r *Round) victimOf(action Action, otherwise int) int {
	switch action.victim {
	case "":
		return otherwise
	case "leader":
		return r.leader()
	}
	return must(strconv.Atoi(action.victim))
}

// leader asks etcd. Without a leader it returns replica 0.
func (r *Round) leader() int {
	ctx, cancel := context.WithTimeout(context.Background(), requestTime)
	defer cancel()
	for ordinal := range r.size {
		status, err := r.client.Status(ctx, r.cluster.url(ordinal))
		if err == nil && status.Leader == status.Header.MemberId {
			return ordinal
		}
	}
	return 0
}

// commandsOf returns nil for an action that is no operation of Quorate.
func (r *Round) commandsOf(action string, random *rand.Rand) []Command {
	switch action {
	case "scale1", "scale3", "scale5":
		return []Command{{"scale", strings.TrimPrefix(action, "scale"), "--wait"}}
	case "upgrade":
		if len(r.releases) == 1 {
			panic("the plan has more upgrades than -etcd has newer releases")
		}
		r.releases = r.releases[1:]
		return []Command{{"upgrade", "--etcd", r.releases[0]}}
	case "set":
		return []Command{{"set", fmt.Sprint("snapshot_count=", 501+random.Intn(500))}}
	case "rotate":
		return []Command{{"certificates", "rotate"}}
	case "rotate-ca":
		return []Command{{"certificates", "rotate", "--ca"},
			{"certificates", "rotate", "--ca", "--finish"}}
	case "snapshot":
		return []Command{{"backup", "create", r.cluster.secondStore}}
	case "restore":
		return []Command{{"restore", "apply", "--approve", r.restorePlanID}}
	}
	return nil
}

// runCommands returns those that did not finish. A command must succeed unless it is killed, or
// something else happens at the same time.
func (r *Round) runCommands(commands []Command, kill, disturbed bool, random *rand.Rand) []Command {
	killed := random.Intn(len(commands))
	for i, command := range commands {
		limit := commandTime
		if kill && i == killed {
			// Short limits are as likely as long ones, since some commands take milliseconds.
			limit = time.Duration(1+random.Intn(40<<random.Intn(8))) * time.Millisecond
		}
		output, code := r.run(limit, command...)
		if code == 0 {
			continue
		}
		r.log("  %s", describeFailure(command, code, output))
		if disturbed || code == exitKilled && limit != commandTime {
			return commands[i:]
		}
		r.broken(commandsSucceed, "%s", describeFailure(command, code, output))
		break
	}
	return nil
}

const commandsSucceed = "a command that nothing disturbs succeeds"

func (r *Round) mustSucceed(command ...string) bool {
	output, code := r.run(commandTime, command...)
	if code != 0 {
		r.broken(commandsSucceed, "%s", describeFailure(command, code, output))
	}
	return code == 0
}

func describeFailure(command Command, code int, output string) string {
	ending := fmt.Sprint("exit code ", code)
	if code == exitKilled {
		ending = "killed"
	}
	return fmt.Sprintf("%s: %s: %s", strings.Join(command[:min(len(command), 3)], " "), ending,
		output[max(0, len(output)-300):])
}
