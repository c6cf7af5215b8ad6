// A plan is all that a round does, as one word. README.md has its grammar.

package main

import (
	"fmt"
	"math/rand"
	"slices"
	"strings"
)

var kindsOfData = []string{"idle", "busy", "unusual"}

// Item is a thing or a probe, with the letters of its machines.
type Item struct{ name, machines string }

func (i Item) String() string { return strings.TrimSuffix(i.name+"@"+i.machines, "@") }

// Plan is written as place/data/things/probes.
type Plan struct {
	place, data    string
	things, probes []Item
}

func joined(items []Item) string {
	var words []string
	for _, item := range items {
		words = append(words, item.String())
	}
	return strings.Join(words, "+")
}

func (p Plan) String() string {
	return strings.Join([]string{p.place, p.data, joined(p.things), joined(p.probes)}, "/")
}

func parseItems(text string) (items []Item) {
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '+' }) {
		name, machines, _ := strings.Cut(word, "@")
		items = append(items, Item{name, machines})
	}
	return items
}

func parsePlan(text string) (Plan, error) {
	parts := strings.Split(text, "/")
	if len(parts) != 4 || places[parts[0]] == nil && !isOfPods(parts[0]) || !slices.Contains(kindsOfData, parts[1]) {
		return Plan{}, fmt.Errorf("%s is not PLACE/DATA/THINGS/PROBES", text)
	}
	p := Plan{parts[0], parts[1], parseItems(parts[2]), parseItems(parts[3])}
	if p.place == kubeadm && p.data == "unusual" {
		return p, fmt.Errorf("an API server takes no unusual data")
	}
	for _, item := range p.things {
		if thingNamed(item.name) == nil || item.machines == "" || strings.Trim(item.machines, "abc") != "" {
			return p, fmt.Errorf("%v is no thing on a, b or c; -list names the things", item)
		}
	}
	for _, item := range p.probes {
		ofOne := slices.Contains(probesOfOne, item.name) && slices.Contains([]string{"a", "b", "c"}, item.machines)
		if !ofOne && !slices.Contains(probesOfAll, item.String()) {
			return p, fmt.Errorf("%v is no probe", item)
		}
	}
	return p, nil
}

func anyThing(*Thing) bool       { return true }
func destroysData(t *Thing) bool { return t.destroysData }

// machinesThat returns the letters of the machines to which such a thing is done.
func (p Plan) machinesThat(isSuch func(*Thing) bool) (letters string) {
	for _, letter := range "abc" {
		if slices.ContainsFunc(p.things, func(item Item) bool {
			return isSuch(thingNamed(item.name)) && strings.ContainsRune(item.machines, letter)
		}) {
			letters += string(letter)
		}
	}
	return letters
}

// isFair says whether a copy of each write is left, and a machine on which to ask.
func (p Plan) isFair() bool {
	harmsBackup := p.machinesThat(func(t *Thing) bool { return t.harmsBackup }) != ""
	// A salvage issues certificates by the shifted clock for an etcd whose clock cannot be shifted.
	blocksSalvage := p.machinesThat(func(t *Thing) bool { return t.name == "clock-ahead" }) != ""
	// To undo enable-auth is to give every certificate all rights.
	if p.machinesThat(func(t *Thing) bool { return t.name == "enable-auth" }) != "" &&
		p.machinesThat(func(t *Thing) bool { return t.name == removeClientName }) != "" {
		return false
	}
	return !((harmsBackup || blocksSalvage) && len(p.machinesThat(destroysData)) > 1) &&
		len(p.machinesThat(func(t *Thing) bool { return t.destroysFiles })) < 3
}

// Generator takes things from a shuffled list, so that each comes once before any comes twice.
type Generator struct {
	random *rand.Rand
	places []string
	always []string // things of each plan that they fit
	things []*Thing // those of its places
	left   []*Thing
}

func (g *Generator) oneOf(words ...string) string { return words[g.random.Intn(len(words))] }

// addThing takes the first that fits. Tools do the same to all machines as often as to one.
func (g *Generator) addThing(p *Plan) {
	for i := 0; ; i++ {
		if i == len(g.left) {
			for _, k := range g.random.Perm(len(g.things)) {
				if !slices.Contains(g.left, g.things[k]) {
					g.left = append(g.left, g.things[k])
				}
			}
		}
		thing := g.left[i]
		machines := g.oneOf("a", "a", "b", "c", "ab", "bc", "abc", "abc", "abc", "abc")
		if thing.machinesMax > 0 && len(machines) > thing.machinesMax {
			machines = g.oneOf("ab", "bc")[:thing.machinesMax]
		}
		if thing.hitsAll {
			machines = "abc"
		}
		longer := *p
		longer.things = append(slices.Clone(p.things), Item{thing.name, machines})
		isTaken := p.machinesThat(func(t *Thing) bool { return t == thing }) != ""
		if !isTaken && thing.fits(p.place) && longer.isFair() {
			*p, g.left = longer, slices.Delete(g.left, i, i+1)
			return
		}
	}
}

func (g *Generator) plan() Plan {
	p := Plan{place: g.oneOf(g.places...), data: g.oneOf(kindsOfData...)}
	if p.place == kubeadm && p.data == "unusual" {
		p.data = "idle"
	}
	for _, name := range g.always {
		if thingNamed(name).fits(p.place) {
			p.things = append(p.things, Item{name, g.oneOf("a", "b", "c")})
		}
	}
	count := 1 + g.random.Intn(3)
	if len(p.things) > 0 {
		count = g.random.Intn(2)
	}
	for range count {
		g.addThing(&p)
	}
	// Any thing may end the quorum, and nothing can be done to a machine that does not run.
	rank := func(item Item) int {
		thing, one := thingNamed(item.name), map[bool]int{true: 1}
		return one[thing.takesPower] - one[thing.needsQuorum]
	}
	slices.SortStableFunc(p.things, func(x, y Item) int { return rank(x) - rank(y) })
	p.probes = []Item{{g.oneOf(probesOfOne...), g.oneOf("a", "b", "c")}, {name: g.oneOf(probesOfAll...)}}
	return p
}

func randomPlans(o Options) (plans []Plan) {
	g := Generator{random: rand.New(rand.NewSource(o.seed)), places: o.places, always: o.with}
	g.things = slices.DeleteFunc(slices.Clone(things), func(t *Thing) bool { return !slices.ContainsFunc(o.places, t.fits) })
	for range o.first + o.rounds {
		plans = append(plans, g.plan())
	}
	return plans[o.first:]
}

// simpler returns the plans that leave one part out, those that save most first.
func (p Plan) simpler() (plans []Plan) {
	with := func(things, probes []Item) { plans = append(plans, Plan{p.place, p.data, things, probes}) }
	for i := range p.things {
		if len(p.things) > 1 {
			with(slices.Delete(slices.Clone(p.things), i, i+1), p.probes)
		}
	}
	if len(p.probes) > 1 {
		with(p.things, p.probes[1:])
	}
	for i, item := range p.things {
		if len(item.machines) > 1 && !thingNamed(item.name).hitsAll {
			fewer := slices.Clone(p.things)
			fewer[i].machines = item.machines[:len(item.machines)-1]
			with(fewer, p.probes)
		}
	}
	if p.data != kindsOfData[0] {
		plans = append(plans, Plan{p.place, kindsOfData[0], p.things, p.probes})
	}
	if len(p.things) == 1 {
		with(nil, p.probes)
	}
	return plans
}
