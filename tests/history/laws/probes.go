// Law 1: if the status says healthy, it is. A probe breaks one thing or restarts everything, and
// no person helps the cluster afterwards.

package main

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	etcd "go.etcd.io/etcd/client/v3"
)

var (
	probesOfAll = []string{"power-cut", "restart"}
	probesOfOne = []string{"off", "cut", "wipe", "restore"}
)

func (r *Round) serves(m *Machine) bool {
	_, err := r.client.read(m)
	return err == nil
}

// members returns the machines that run and that the status lists.
func (s *Status) members() (machines []*Machine) {
	for _, member := range s.Members {
		if m := s.on.site.platform.member(member.Name); m != nil && m.runs() {
			machines = append(machines, m)
		}
	}
	return machines
}

func (r *Round) mustWrite(when string) {
	if !r.client.write(3, r.options.patience) {
		r.look()
		r.fail(writesGoOn, "no write is acknowledged %s", when)
	}
}

// checkHealthy checks what needs no fault: the content of each member, and the backup.
func (r *Round) checkHealthy(s *Status) {
	r.log("%s says: %s", s.on.name, s.headline())
	s.withDetails()
	newest := r.client.lastWrite()
	for _, m := range s.members() {
		writes, now := r.client.acknowledged(), time.Now()
		var content map[string]string
		var err error
		eventually(r.options.patience, pollPeriod, func() bool {
			content, err = r.client.read(m, etcd.WithPrefix())
			return err == nil
		})
		if err != nil {
			r.fail(membersServe, "%s does not: %v", m.name, err)
		}
		if missing := missingIn(content, writes, now); missing != "" {
			r.fail(writesStay, "on %s, %s", m.name, missing)
		}
	}
	r.checkRemovedClient(s.members())
	var err error
	if !eventually(r.options.notice, time.Second, func() bool { err = r.site.platform.dialService(); return err == nil }) {
		r.fail(serviceAnswers, "%v", err)
	}
	r.client.mutex.Lock()
	wentBack := r.client.wentBack
	r.client.mutex.Unlock()
	if wentBack != "" {
		r.fail(revisionsAdvance, "%s", wentBack)
	}
	// A claim that covers the last writes is the one that is most likely to be wrong.
	until, isClaimed := s.backedUpUntil()
	eventually(r.options.notice, pollPeriod, func() bool {
		if !until.After(newest) {
			until, isClaimed = s.withDetails().backedUpUntil()
		}
		return until.After(newest)
	})
	if !isClaimed {
		r.log("the backup is not checked: the status claims nothing of it")
		return
	}
	for _, m := range s.members() {
		r.checkBackup(m, s.Backup.Store, until)
	}
}

func (r *Round) checkBackup(m *Machine, store string, until time.Time) {
	file, output, err := r.site.platform.exportBackup(m, store)
	if err != nil {
		r.fail(backupRestores, "on %s: %s", m.name, output)
	}
	content, err := contentOfDatabase(file)
	if err != nil {
		r.fail(backupRestores, "on %s: %v", m.name, err)
	}
	if r.client.usesAPI() {
		content = keysOfConfigMaps(content)
	}
	if missing := missingIn(content, r.client.acknowledged(), until); missing != "" {
		r.fail(backupRestores, "on %s, %s: %s", m.name, missing, output)
	}
}

// probe returns the status that says healthy again.
func (r *Round) probe(probe Item, before *Status) *Status {
	members := before.members()
	var victim *Machine
	if probe.machines != "" {
		victim = r.site.machine(probe.machines)
		if !slices.Contains(members, victim) { // it was replaced or removed
			victim = members[len(members)-1]
		}
		probe.machines = victim.name
	}
	r.log("probe %v", probe)
	if victim != nil && probe.name != "restore" && len(before.Members) < 3 {
		r.leftOut = fmt.Sprint(probe, ": the cluster has fewer than three members")
		return before
	}
	switch platform := r.site.platform; probe.name {
	case "power-cut":
		platform.whileOff(r, members, func() {})
	case "restart":
		platform.restart(r, members)
	case "off":
		platform.whileOff(r, []*Machine{victim}, func() { r.mustWrite("while " + victim.name + " is off") })
	case "cut":
		platform.whileCut(r, victim, func() { r.mustWrite("while " + victim.name + " is cut off") })
	case "wipe":
		r.onEach([]*Machine{victim}, "wipe")
	case "restore":
		r.restore(victim, before)
	}
	r.mustWrite(fmt.Sprint("after ", probe))
	for _, m := range members {
		if !eventually(r.options.patience, time.Second, func() bool { return r.serves(m) }) {
			r.look()
			r.fail(clusterHeals, "%s does not serve again after %v", m.name, probe)
		}
	}
	var after *Status
	if !eventually(r.options.patience, pollPeriod, func() bool { after, _ = r.look(); return after != nil }) {
		r.fail(healthReturns, "all serve after %v, but no status says healthy", probe)
	}
	return after
}

func (r *Round) onEach(machines []*Machine, script string) {
	for _, m := range machines {
		if err := m.do(m.script(script)); err != nil {
			r.skip("the probe could not be applied: %v", err)
		}
	}
}

var approval = regexp.MustCompile(`(sudo |kubectl )?quorate restore apply .*`)

// restore may lose only the writes after the time that the status has claimed.
func (r *Round) restore(m *Machine, s *Status) {
	until, isClaimed := s.backedUpUntil()
	if !isClaimed {
		r.skip("restore: the status claims no backup")
	}
	r.client.turn.Lock()
	defer r.client.turn.Unlock()
	plan := "restore plan"
	// Back to when the removed client had its rights. Another thing may have cost that history.
	if r.removed != nil && len(r.plan.things) == 1 {
		plan += fmt.Sprint(" --revision ", r.removed.revision)
		defer r.client.giveUp(func(w Write) bool { return w.revision > r.removed.revision })
	}
	output, err := m.run(commandTime, r.site.platform.quorate(plan))
	if err == nil {
		output, err = m.run(2*r.options.patience, approval.FindString(output))
	}
	if err != nil {
		r.look()
		r.fail(backupRestores, "a restore on %s: %v: %s", m.name, err, tail(output, 10))
	}
	r.client.giveUp(func(w Write) bool { return w.at.After(until) })
}
