// Laws does to a cluster what owners and their tools do, and checks that what `quorate status` then
// says is true. ../README.md has the two laws, the things and the probes.
package main

import (
	"flag"
	"fmt"
	"math/rand"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const roundsInBatch = 50

// Options are the flags of the program.
type Options struct {
	quorate, shiftedClock string
	releases              []string // an older etcd, the one that runs, and a newer one
	work                  string
	checkout              string // set only inside the Kubernetes of tools/e2e-kube
	kubeadm               string // the directory that tests/deploy/kubeadm_nodes.py makes
	seed                  int64
	first, rounds, reduce int
	plans, places, with   []string
	known                 string
	notice, patience      time.Duration
	isolated, list        bool
}

func (o Options) memory() string   { return filepath.Join(o.work, "memory") }
func (o Options) packages() string { return filepath.Join(o.memory(), "packages") }

func parseOptions() Options {
	var o Options
	flag.StringVar(&o.quorate, "quorate", "quorate", "the program under test")
	flag.StringVar(&o.shiftedClock, "shifted-clock", "", "the library of tests/e2e that shifts the clock")
	releases := flag.String("etcd", "", "three etcd programs, the oldest first; the cluster runs the second")
	flag.StringVar(&o.work, "work", "", "an empty directory")
	flag.StringVar(&o.checkout, "checkout", "", "for pods: the directory with the chart and tools/e2e-kube")
	flag.StringVar(&o.kubeadm, "kubeadm", "", "for that place: the directory with its programs and images")
	flag.Int64Var(&o.seed, "seed", 1, "seed of the random plans; 0 takes a fresh one")
	flag.IntVar(&o.first, "first", 0, "plans of the seed to leave out, for runs that share them")
	flag.IntVar(&o.rounds, "rounds", 1, "random rounds, each on a new cluster")
	plans := flag.String("plan", "", "plans, with commas, instead of random ones")
	places := flag.String("places", "servers,adopted", "where random rounds run")
	with := flag.String("with", "", "things, with commas, that each random plan has; it gets at most one more")
	flag.IntVar(&o.reduce, "reduce", 8, "rounds that may be spent to reduce a new failure")
	flag.StringVar(&o.known, "known", "", "a file of signatures that runs share; new ones are appended")
	flag.DurationVar(&o.notice, "notice", 30*time.Second, "time after a change before the status is believed")
	flag.DurationVar(&o.patience, "patience", 4*time.Minute, "time limit for writes, healing and steps")
	flag.BoolVar(&o.isolated, "isolated", false, "the network and the mounts are this run's own")
	flag.BoolVar(&o.list, "list", false, "list the things and their sources; with -rounds, the plans")
	flag.Parse()
	o.releases, o.places = strings.Split(*releases, ","), strings.Split(*places, ",")
	o.plans = strings.Fields(strings.ReplaceAll(*plans, ",", " "))
	o.with = strings.Fields(strings.ReplaceAll(*with, ",", " "))
	for _, name := range o.with {
		if thingNamed(name) == nil {
			fmt.Printf("%s is no thing; -list names the things\n", name)
			os.Exit(2)
		}
	}
	if o.seed == 0 {
		o.seed = 1 + rand.Int63n(1_000_000_000)
	}
	return o
}

// check and must are for calls that fail only if the test itself is broken.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func main() {
	options := parseOptions()
	if options.list {
		list(options)
		return
	}
	var plans []Plan
	for _, text := range options.plans {
		plan, err := parsePlan(text)
		if err != nil {
			fmt.Println(err)
			os.Exit(2)
		}
		plans = append(plans, plan)
	}
	if plans == nil {
		plans = randomPlans(options)
		fmt.Println("seed", options.seed)
	}
	inPods := options.checkout != ""
	for _, plan := range plans {
		if isOfPods(plan.place) != inPods {
			fmt.Printf("%v needs a run of its own, with %s\n", plan, commandFor(plan))
			os.Exit(2)
		}
	}
	if !inPods {
		_, noContainers := exec.LookPath("systemd-nspawn")
		if _, noDisks := os.Stat("/dev/loop-control"); !options.isolated || noContainers != nil || noDisks != nil {
			fmt.Println("skipped: the generator needs root, loop devices, iptables and tools/setup --systemd")
			os.Exit(77)
		}
		prepareHost(options)
	}
	if !playAll(options, plans) {
		os.Exit(1)
	}
}

func commandFor(plan Plan) string {
	if isOfPods(plan.place) {
		return "tests/history/run --laws --pods"
	}
	return "tests/history/run --laws"
}

func list(options Options) {
	if options.rounds > 1 {
		for _, plan := range randomPlans(options) {
			fmt.Println(plan)
		}
		return
	}
	for _, thing := range things {
		fmt.Printf("%-20s %-40s %s\n", thing.name, thing.source, thing.what)
	}
}

// playAll says whether no round failed. A given plan must also not be skipped. A random plan may ask for
// things that exclude each other, but a run that skips most of its plans has shown too little.
func playAll(options Options, plans []Plan) (isGood bool) {
	isGood = true
	skipsLeft := len(plans) / 2
	if len(options.plans) > 0 {
		skipsLeft = 0
	}
	known := Signatures{file: options.known}
	var summary []string
	for batch := range slices.Chunk(plans, roundsInBatch) {
		var passed, skipped int
		var news []string
		for _, plan := range batch {
			fmt.Println("round", plan)
			outcome := playRound(options, plan)
			switch {
			case outcome.skipped:
				skipped++
				skipsLeft--
				fmt.Printf("SKIPPED %v: %s\n", plan, outcome.detail)
			case outcome.broken == "":
				passed++
				fmt.Println("PASSED", plan)
			default:
				isGood = false
				fmt.Printf("FAILED %v: %s: %s\n", plan, outcome.broken, outcome.detail)
				if line := known.classify(options, plan, outcome); line != "" {
					news = append(news, line)
				}
			}
		}
		summary = append(summary, fmt.Sprintf("%d rounds: %d passed, %d skipped, %d failed, %d of them new",
			len(batch), passed, skipped, len(batch)-passed-skipped, len(news)))
		summary = append(summary, news...)
	}
	fmt.Println(strings.Join(summary, "\n"))
	return isGood && skipsLeft >= 0
}
