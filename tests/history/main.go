// History records what clients of etcd see while Quorate works and faults happen, and checks that
// record. README.md lists the promises and the steps.
package main

import (
	"flag"
	"fmt"
	"math/rand"
	"os"
	"strings"
	"time"
)

// Options are the flags of the program.
type Options struct {
	quorate    string
	releases   []string // etcd programs, the oldest first
	work       string
	seed       int64
	rounds     int
	steps      int
	plan       string
	portBase   int
	settings   []string
	settleTime time.Duration
	isolated   bool
	servers    bool
	halves     int
	versitygw  string
	idle       bool
	soak       time.Duration
}

func parseOptions() Options {
	var o Options
	flag.StringVar(&o.quorate, "quorate", "quorate", "the program under test")
	releases := flag.String("etcd", "etcd", "etcd programs, the oldest first, with commas")
	flag.StringVar(&o.work, "work", os.TempDir(), "where each round gets a directory")
	flag.Int64Var(&o.seed, "seed", 1, "seed of the first round; 0 takes a fresh one")
	flag.IntVar(&o.rounds, "rounds", 1, "rounds, each on a new cluster")
	flag.IntVar(&o.steps, "steps", 6, "random steps of a round")
	flag.StringVar(&o.plan, "plan", "", "steps, with commas, instead of random ones")
	flag.IntVar(&o.portBase, "port-base", 9500, "the first port of `quorate up`")
	settings := flag.String("set", "snapshot_count=500 hash_check_period=15s stability_window=1s",
		"settings of the cluster, with spaces")
	flag.DurationVar(&o.settleTime, "settle", 5*time.Minute, "time limit for becoming steady")
	flag.BoolVar(&o.isolated, "isolated", false, "the network and the mounts are this run's own")
	flag.BoolVar(&o.servers, "servers", false, "run `quorate server` on several machines; needs root")
	flag.IntVar(&o.halves, "halves", 0, "with -servers and -plan: servers in each of two halves, with a tie-breaker")
	flag.StringVar(&o.versitygw, "versitygw", "versitygw", "the S3 server of the tie-breaker")
	flag.BoolVar(&o.idle, "idle", false, "clients only watch while the steps are played")
	flag.DurationVar(&o.soak, "soak", 0, "instead of a plan, watch one cluster's growth for this long")
	flag.Parse()
	o.releases, o.settings = strings.Split(*releases, ","), strings.Fields(*settings)
	if o.soak > 0 {
		o.settings = append(o.settings, soakSettings...)
	}
	if o.seed == 0 {
		o.seed = 1 + rand.Int63n(1_000_000_000)
	}
	return o
}

// must is for calls that fail only if the test itself is broken.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	options := parseOptions()
	if missed := mistakesMissed(); missed != nil {
		fmt.Println("the checks are wrong about:", strings.Join(missed, ", "))
		os.Exit(1)
	}
	if options.soak > 0 && (options.servers || !options.isolated) {
		fmt.Println("skipped: a soak needs root, ip and iptables, and does not run with -servers")
		os.Exit(77)
	}
	if options.servers && !options.isolated {
		fmt.Println("skipped: servers need root, ip and iptables")
		os.Exit(77)
	} else if options.servers {
		makeMachines()
	}
	if options.servers && options.halves > 0 {
		startBucket(options)
	}
	var broken []string
	for seed := options.seed; seed < options.seed+int64(options.rounds); seed++ {
		for _, line := range playRound(options, seed).lines() {
			broken = append(broken, fmt.Sprintf("seed %d: %s", seed, line))
			fmt.Println(line) // also now, since a long run may be interrupted
		}
	}
	for _, line := range broken {
		fmt.Println(line)
	}
	fmt.Printf("%d rounds from seed %d: %d promises broken\n",
		options.rounds, options.seed, len(broken))
	if broken != nil {
		os.Exit(1)
	}
}
