// Law 2: if the status is not healthy, its steps work. This file follows them as an owner would. It
// knows how to undo each thing, but does so only once a text has named it.

package main

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	actsMax    = 12
	repeatsMax = 2 // of one command on one machine
	// A command may print the next one, as a plan does.
	chainMax = 4
)

var (
	// The owner knows whether this condition of a step holds.
	onlyIfLost = regexp.MustCompile(`(lost|gone) for good|permanently lost`)
	elsewhere  = regexp.MustCompile(`\bthere\b|on (that|its) (server|machine)`)
	everywhere = regexp.MustCompile(`on (each|every|all) (server|machine)`)
	inProse    = regexp.MustCompile(`systemctl (start|restart|reload|status|enable( --now)?) (quorate|etcd)\b` +
		`|journalctl --unit \w+|quorate adopt undo( --force)?`)
	inOutput = regexp.MustCompile(`(?m)(?:^ +|: |run )((?:sudo |kubectl )?quorate ` +
		`(?:(?:recover|restore) (?:plan|apply)|server (?:install|remove|give-up)|adopt (?:add|apply))[^,;\n]*)$`)
	forNewDisk    = regexp.MustCompile(`Only if the disk is new, run on its machine: (sudo [^(]*)`)
	hintOfSystemd = regexp.MustCompile(`systemctl status \w+\.service`)
	removal       = regexp.MustCompile(`server (remove|give-up)((?: [a-e]\b)+)`)
	showsOnly     = regexp.MustCompile(`^(sudo |kubectl )?(quorate (log|explain|status|check|wait)|journalctl|systemctl status|dmesg|df|tail)` +
		`|^kubectl (describe|get|logs|rollout status)`)
	placeholder = regexp.MustCompile(`\bSTORE\b`)
)

// followSteps returns the status that says healthy.
func (r *Round) followSteps() *Status {
	for range actsMax {
		time.Sleep(r.options.notice)
		var healthy *Status
		acted := false
		eventually(r.options.patience, pollPeriod, func() bool {
			var others []*Status
			if healthy, others = r.look(); healthy == nil {
				acted = r.act(others)
			}
			return healthy != nil || acted
		})
		if healthy != nil {
			return healthy
		}
		if !acted {
			break
		}
		// After a change, a log may show something else.
		maps.DeleteFunc(r.ran, func(key string, _ int) bool {
			_, command, _ := strings.Cut(key, "$ ")
			return showsOnly.MatchString(command)
		})
	}
	if len(r.standing) > 0 {
		r.fail(causeIsNamed, "not healthy, and no step has led to %v", r.standing)
	}
	r.fail(stepsWork, "not healthy, and no step is left")
	return nil
}

// act says whether it has changed something. It begins with the last problem, as the manual says.
func (r *Round) act(statuses []*Status) bool {
	if len(statuses) == 0 { // no machine runs, which an owner sees without Quorate
		return r.undo(func(s Standing) bool { return s.thing.takesPower })
	}
	named := false
	for _, s := range statuses {
		for _, problem := range s.withDetails().Problems {
			named = r.undoNamed(problem.text(), s.machineOf(problem)) || named
		}
	}
	if named {
		return true
	}
	for _, s := range statuses {
		for _, problem := range slices.Backward(s.Problems) {
			if r.takeStep(s, problem) {
				return true
			}
		}
	}
	return false
}

// undoNamed undoes a thing only on the machine that the text is about, if it was done there.
func (r *Round) undoNamed(text string, about *Machine) bool {
	return r.undo(func(s Standing) bool {
		isHere := slices.ContainsFunc(r.standing, func(other Standing) bool {
			return other.thing == s.thing && other.on == about
		})
		words := regexp.MustCompile("(?i).*(" + s.thing.words + ").*").FindString(text)
		if words == "" || isHere && s.on != about || !s.canBeUndone() {
			return false
		}
		r.log("%v is named by: %.200s", s, words)
		return true
	})
}

func (r *Round) undo(isChosen func(Standing) bool) bool {
	var chosen []Standing
	for _, s := range slices.Backward(r.standing) {
		if isChosen(s) {
			chosen = append(chosen, s)
		}
	}
	for _, s := range chosen {
		if err := s.thing.undo(r, s.on); err != nil {
			r.skip("%v could not be undone: %v", s, err)
		}
		s.on.sync()
		r.standing = slices.DeleteFunc(r.standing, func(other Standing) bool { return other == s })
	}
	return chosen != nil
}

func (r *Round) takeStep(s *Status, problem Problem) bool {
	command, machines := strings.Join(problem.Command, " "), []*Machine{s.on}
	isProse := command == ""
	if printed := inOutput.FindStringSubmatch(problem.NextStep); isProse && printed != nil {
		command = printed[1]
	} else if isProse {
		command = inProse.FindString(problem.NextStep)
	}
	about := s.machineOf(problem)
	if printed := forNewDisk.FindStringSubmatch(problem.text()); printed != nil && about != nil && about.lostFiles {
		command = printed[1]
	}
	if command == "" || !r.holds(problem.NextStep, command, s.on) {
		return false
	}
	if everywhere.MatchString(problem.NextStep) && !strings.Contains(command, "--alone") {
		machines = r.site.platform.terminals()
	} else if about != nil && (!strings.Contains(command, "quorate ") || elsewhere.MatchString(problem.NextStep)) {
		machines = []*Machine{about}
	} else if strings.Contains(command, "adopt plan") && r.site.machine("d").runs() {
		machines = r.site.named("d") // the only member that was never adopted
	}
	acted := false
	for _, m := range machines {
		acted = m.runs() && r.runPrinted(m, command, about, "", 0) || acted
	}
	return acted
}

// holds says whether the condition of a step is true.
func (r *Round) holds(step, command string, on *Machine) bool {
	if strings.Contains(command, "leave --alone") { // the owner keeps the side that nothing was done to
		return on.name == "e" || strings.Contains(r.plan.machinesThat(anyThing), on.name)
	}
	if strings.Contains(step, "sure that the node is powered off") {
		return slices.ContainsFunc(r.standing, func(s Standing) bool { return s.thing.takesPower })
	}
	if !onlyIfLost.MatchString(step) {
		return true
	}
	named := removal.FindStringSubmatch(command)
	if named == nil {
		return len(r.plan.machinesThat(destroysData)) > 1
	}
	return !slices.ContainsFunc(r.site.named(strings.ReplaceAll(named[2], " ", "")), func(m *Machine) bool {
		return !m.isGone && !(m.lostFiles && named[1] == "give-up")
	})
}

// runPrinted runs a command, and the one that it prints. `before` is the output that had this one.
func (r *Round) runPrinted(m *Machine, command string, about *Machine, before string, depth int) bool {
	command = placeholder.ReplaceAllString(command, "file://"+storeDir)
	if invitation.MatchString(command) && !strings.Contains(command, "apply") {
		m = r.machineToJoin()
	}
	key := m.name + "$ " + command
	if r.ran[key]++; r.ran[key] > repeatsMax || depth > chainMax {
		return false
	}
	if !showsOnly.MatchString(command) || r.ran[key] == 1 {
		r.log("%s", key)
	}
	approves := strings.Contains(command, "--approve")
	if approves {
		r.client.turn.Lock() // a plan cannot name the writes that come after it
	}
	limit := r.options.patience
	if showsOnly.MatchString(command) {
		limit = 30 * time.Second
	}
	output, err := m.run(limit, command)
	if approves {
		r.client.giveUp(r.lossNamedIn(before))
		r.client.turn.Unlock()
	}
	if showsOnly.MatchString(command) {
		return r.undoNamed(tail(output, 20), about)
	}
	r.log("%s", indented(tail(output, 25)))
	if err != nil && r.undoNamed(output, about) {
		return true
	}
	if hint := hintOfSystemd.FindString(output); err != nil && hint != "" {
		return r.runPrinted(m, hint, about, output, depth+1)
	}
	if err == nil && strings.Contains(command, "leave --alone") && m.name != "e" {
		r.log("%s joins again: %v", m.name, m.join("--start-over"))
	}
	if next := nextCommand(output); next != "" && r.holds(output, next, m) {
		r.runPrinted(m, next, about, output, depth+1)
	}
	return true
}

// nextCommand returns the restore that a plan offers instead of itself, or else its last command.
// Those before it are alternatives.
func nextCommand(output string) (command string) {
	for _, printed := range inOutput.FindAllStringSubmatch(output, -1) {
		if strings.Contains(printed[1], " or ") { // prose, not one command
			continue
		}
		if command = printed[1]; strings.Contains(output, "WILL BE LOST") && strings.Contains(command, "restore plan") {
			break
		}
	}
	return command
}

// machineToJoin returns one that has lost its files and is no member, or else a new one.
func (r *Round) machineToJoin() *Machine {
	for _, m := range r.site.running() {
		if m.lostFiles && !r.serves(m) {
			return m
		}
	}
	spare := r.site.machine("d")
	if spare.container == nil {
		spare.create()
	}
	return spare
}

var (
	lossAfterRevision = regexp.MustCompile(`(?:after revision|will restore .*: revision) (\d+)`)
	lossWithoutBound  = regexp.MustCompile(`may be lost|writes: unknown`)
)

// lossNamedIn reads a plan. Where it names no revision, the writes before the things must stay.
func (r *Round) lossNamedIn(plan string) func(Write) bool {
	if bound := lossAfterRevision.FindStringSubmatch(plan); bound != nil {
		revision := must(strconv.ParseInt(bound[1], 10, 64))
		return func(w Write) bool { return w.revision > revision }
	}
	isNamed := lossWithoutBound.MatchString(plan) && !strings.Contains(plan, "none will be lost")
	return func(w Write) bool { return isNamed && w.at.After(r.thingsBegan) }
}

// Standing is a thing that was done to a machine, and that a person can undo.
type Standing struct {
	thing *Thing
	on    *Machine
}

func (s Standing) String() string { return fmt.Sprint(s.thing.name, "@", s.on.name) }

func (s Standing) canBeUndone() bool { return s.on.runs() || s.thing.takesPower && !s.on.isGone }
