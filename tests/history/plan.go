// A plan is the list of steps of one round. README.md has its grammar.

package main

import (
	"math/rand"
	"slices"
	"strconv"
	"strings"
)

var (
	operations = []string{"scale1", "scale3", "scale5", "upgrade", "set", "rotate", "rotate-ca",
		"snapshot", "compact"}
	// Clients must not notice these, although they are no operations.
	unnoticed = []string{"quiet", "abort", "kill-agent", "kill-agents"}
	// Faults that leave all data as it is.
	outages = []string{"kill-etcd", "kill-both", "freeze-etcd", "freeze-agent", "freeze-both",
		"end-agent", "partition", "fill-disk"}
	// Faults that cost a replica its data.
	damages = []string{"wipe-etcd", "wipe-volume", "cut-db", "cut-wal", "flip-db", "flip-wal",
		"roll-back"}
)

// Action is one operation or fault.
type Action struct {
	name        string
	victim      string // an ordinal or "leader"; empty: a random replica
	killCommand bool
}

// Step is a set of actions that overlap in time.
type Step struct {
	text    string
	actions []Action
}

func parseStep(text string) Step {
	step := Step{text: text}
	for _, word := range strings.Split(text, "+") {
		var action Action
		word, action.victim, _ = strings.Cut(word, "@")
		action.name, action.killCommand = strings.CutSuffix(word, "!")
		step.actions = append(step.actions, action)
	}
	return step
}

func (s Step) has(names ...string) bool {
	return slices.ContainsFunc(s.actions, func(a Action) bool {
		return slices.Contains(names, a.name)
	})
}

// sizeAfter returns the number of replicas after the step.
func (s Step) sizeAfter(size int) int {
	for _, action := range s.actions {
		if count, scales := strings.CutPrefix(action.name, "scale"); scales {
			size = must(strconv.Atoi(count))
		}
	}
	return size
}

// stopsMembers says whether an operation of the step restarts or removes one.
func (s Step) stopsMembers(size int) bool {
	return s.has("upgrade", "set", "rotate-ca") || s.sizeAfter(size) < size
}

// mustGoUnnoticed says whether a cluster of this size has to serve every request during the step.
func (s Step) mustGoUnnoticed(size int) bool {
	if s.has(outages...) || s.has(damages...) || s.has(faultsOfHalves...) ||
		s.has("power-cut", "restore", "bulk") {
		return false
	}
	return min(size, s.sizeAfter(size)) >= 3 || !s.has("upgrade", "set", "rotate-ca")
}

// randomPlan never damages more volumes than the cluster can lose. It ends with a restore.
// `upgrades` is the number of newer releases.
func randomPlan(random *rand.Rand, steps, upgrades int, withFaults bool) []string {
	oneOf := func(lists ...[]string) string {
		all := slices.Concat(lists...)
		return all[random.Intn(len(all))]
	}
	var plan []string
	for size := 3; len(plan) < steps; {
		operation := oneOf(operations, []string{"scale3", "upgrade", "set"})
		after := parseStep(operation).sizeAfter(size)
		scales := strings.HasPrefix(operation, "scale")
		if scales && after == size || size == 1 && !scales || operation == "upgrade" && upgrades == 0 {
			continue
		}
		fault := oneOf(outages, damages)
		if min(size, after) == 1 {
			fault = oneOf(outages)
		}
		choices := []string{operation, operation + "!", operation + "+abort",
			operation + "+kill-agent", operation + "+kill-agents", "kill-agents"}
		if withFaults {
			choices = append(choices, slices.Repeat([]string{operation + "+" + fault}, 6)...)
			choices = append(choices, operation+"+power-cut", operation+"+snapshot",
				fault+"+"+oneOf(outages), oneOf(outages)+"@leader", "bulk+"+oneOf([]string{operation, fault}))
			if size == 5 {
				choices = append(choices, oneOf(damages)+"+"+oneOf(damages))
			}
		}
		step := parseStep(oneOf(choices))
		if step.has("upgrade") {
			upgrades--
		}
		plan, size = append(plan, step.text), step.sizeAfter(size)
	}
	restores := []string{"restore", "restore!", "restore+abort", "restore+kill-agents"}
	if withFaults {
		restores = append(restores, "restore+kill-both", "restore+kill-etcd", "restore+power-cut")
	}
	return append(plan, oneOf(restores))
}
