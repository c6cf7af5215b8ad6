// What `quorate status` says on one machine, as docs/reference/status.md describes it.

package main

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"
)

// A status that takes longer counts as a hang.
const statusTime = 2 * time.Minute

// What the backup may seem younger than it is, while a clock is shifted.
const reportAge = 5 * time.Second

// Problem is one paragraph of the status.
type Problem struct {
	Replica  *int
	What     string
	Reason   string // in place of What, where it has parked
	NextStep string `json:"next_step"`
	Command  []string
}

func (p Problem) text() string { return p.What + p.Reason + "\n" + p.NextStep }

// Status has the verdict of the text, and the details of the JSON.
type Status struct {
	on      *Machine
	text    string
	askedAt time.Time // for the details

	Members []struct {
		Ordinal int
		Name    string
	}
	Problems []Problem
	Parked   *Problem
	Backup   struct {
		Store       string
		Age         *int64 `json:"age_us"`
		StoredUntil int64  `json:"stored_until_us"`
	}
}

func (r *Round) status(m *Machine) *Status {
	text, err := m.run(statusTime, r.site.platform.quorate("status"))
	s := &Status{on: m, text: text}
	if errors.Is(err, errHangs) {
		r.fail(statusEnds, "on %s, not within %v", m.name, statusTime)
	}
	r.seen[m.name] = text
	return s
}

func (s *Status) headline() string { return strings.SplitN(s.text, "\n", 2)[0] }

func (s *Status) isHealthy() bool { return strings.HasPrefix(s.text, "healthy") }

var (
	unknownClaim = regexp.MustCompile(`unknown whether.*(?:\n .*)+`)
	stepOfClaim  = regexp.MustCompile(`server (\w+): .*\n *next step: (.*run on that machine: (.*))`)
)

// withDetails takes an error of the command for its only problem.
func (s *Status) withDetails() *Status {
	*s = Status{on: s.on, text: s.text, askedAt: time.Now()}
	platform := s.on.site.platform
	output, _ := s.on.run(statusTime, platform.quorate("status --output json")+" 2>/dev/null")
	if platform.parseStatus(output, s) != nil {
		s.Problems = []Problem{{NextStep: s.text}}
	}
	for _, lines := range unknownClaim.FindAllString(s.text, -1) {
		problem := Problem{What: lines}
		if step := stepOfClaim.FindStringSubmatch(lines); step != nil {
			for _, member := range s.Members {
				if member.Name == step[1] {
					problem.Replica, problem.NextStep, problem.Command = &member.Ordinal, step[2], step[3:]
				}
			}
		}
		s.Problems = slices.Insert(s.Problems, 0, problem)
	}
	if s.Parked != nil {
		s.Problems = append(s.Problems, *s.Parked)
	}
	return s
}

// backedUpUntil returns a time that is not later than the one that the status has claimed.
func (s *Status) backedUpUntil() (until time.Time, isClaimed bool) {
	if s.Backup.Age == nil {
		return time.Time{}, false
	}
	// The age may be as old as its report. The time is exact, but by a clock that may be shifted.
	byAge := s.askedAt.Add(-time.Duration(*s.Backup.Age) * time.Microsecond)
	if exact := time.UnixMicro(s.Backup.StoredUntil); byAge.Sub(exact).Abs() < time.Minute {
		return exact, true
	}
	return byAge.Add(-reportAge), true
}

// machineOf returns nil for a problem of the whole cluster.
func (s *Status) machineOf(p Problem) *Machine {
	for _, member := range s.Members {
		if p.Replica != nil && member.Ordinal == *p.Replica {
			return s.on.site.platform.member(member.Name)
		}
	}
	return nil
}

// look asks on each machine until one says healthy: an owner may sit at any of them.
func (r *Round) look() (healthy *Status, others []*Status) {
	clear(r.seen)
	for _, m := range r.site.platform.terminals() {
		s := r.status(m)
		if s.isHealthy() {
			return s, nil
		}
		others = append(others, s)
	}
	return nil, others
}
