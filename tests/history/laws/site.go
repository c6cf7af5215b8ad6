// A site is what one round has: machines on a bridge, and a shared disk for the backup. This program
// is one more machine on that bridge. All of it is in the namespaces that `run` has made.

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"unsafe"
)

// The cluster begins on a, b and c. A machine that is added is d, and a clone is e.
const machineNames = "abcde"

// Site holds the machines, also those that are off.
type Site struct {
	options   Options
	dir       string
	platform  Platform
	place     Place // nil in pods
	machines  []*Machine
	addresses sync.Map // for each name of a machine
}

// prepareHost installs the programs that all machines share, and mounts memory for their files.
func prepareHost(o Options) {
	check(host(`mount -t tmpfs laws /run; mkdir /run/netns
		ip link add bridge0 address 02:00:00:00:00:fe up type bridge
		ip address add 10.77.0.254/24 dev bridge0
		mkdir "$1"; mount -t tmpfs -o mode=755 laws "$1"; mount --make-shared "$1"
		mkdir -p "$2/etc" "$2/usr/local/bin" "$2/usr/local/lib"; cd "$2/usr/local"
		cp "$3" bin/quorate; cp "$4"/etcd "$4"/etcdctl "$4"/etcdutl bin
		# The libraries of a newer compiler may be outside /usr, which is all that a machine borrows.
		mkdir lib/gcc; cp $(ldd "$3" | awk '/libstdc\+\+|libgcc_s/ { print $3 }') lib/gcc
		patchelf --force-rpath --set-rpath /usr/local/lib/gcc bin/quorate
		cp "$5" lib/etcd-older; cp "$6" lib/etcd-newer
		test -z "$7" || cp "$7" lib/libshifted_clock.so; chmod -R a+rX .`,
		o.memory(), o.packages(), must(filepath.Abs(o.quorate)), filepath.Dir(o.releases[1]), o.releases[0],
		o.releases[2], o.shiftedClock))
}

func newSite(options Options, place Place, name string) *Site {
	s := &Site{options: options, place: place, dir: filepath.Join(options.memory(), name)}
	s.platform = Containers{s}
	check(os.MkdirAll(s.store(), 0o755))
	for i, letter := range machineNames {
		m := &Machine{name: string(letter), dir: filepath.Join(s.dir, string(letter)), site: s,
			disks: place.disks(), missing: map[string]bool{}}
		s.machines = append(s.machines, m)
		m.addNetwork(fmt.Sprint("10.77.0.", i+1))
	}
	return s
}

// addNetwork makes the machine's network namespace, whose rules and links outlast its container.
func (m *Machine) addNetwork(address string) {
	check(host(`ip netns add $1; ip link add to-$1 up master bridge0 type veth \
			peer name eth0 address 02:00:00:00:00:0$1 netns $1
		ip -n $1 link set eth0 up; ip -n $1 link set lo up`, m.name))
	m.setAddress(address)
}

func (m *Machine) deleteNetwork() { check(host(`ip link delete to-$1; ip netns delete $1`, m.name)) }

// close leaves only the files.
func (s *Site) close() {
	cutPower(s.machines...)
	for _, m := range s.machines {
		m.deleteNetwork()
	}
}

func (s *Site) store() string { return filepath.Join(s.dir, "store") }

// named takes the letters of machines, as in "ac".
func (s *Site) named(letters string) (machines []*Machine) {
	for _, letter := range letters {
		machines = append(machines, s.machines[strings.IndexRune(machineNames, letter)])
	}
	return machines
}

func (s *Site) machine(name string) *Machine {
	if len(name) != 1 || !strings.Contains(machineNames, name) {
		return nil
	}
	return s.named(name)[0]
}

func (s *Site) running() []*Machine {
	return slices.DeleteFunc(slices.Clone(s.machines), func(m *Machine) bool { return !m.runs() })
}

// next returns another machine of the first three.
func (m *Machine) next() *Machine { return m.site.machines[(slices.Index(m.site.machines, m)+1)%3] }

func (m *Machine) address() string {
	address, _ := m.site.addresses.Load(m.name)
	return address.(string)
}

func (m *Machine) setAddress(address string) {
	check(host(`ip -n $1 -4 address flush dev eth0; ip -n $1 address add $2/24 dev eth0
		ip -n $1 route replace default dev eth0`, m.name, address))
	m.site.addresses.Store(m.name, address)
}

func (s *Site) hosts() string {
	text := "127.0.0.1 localhost\n"
	for _, m := range s.machines {
		text += m.address() + " " + m.name + "\n"
	}
	return text
}

func (s *Site) clockVariables() []string {
	if s.options.shiftedClock == "" {
		return nil
	}
	return []string{"LD_PRELOAD=/usr/local/lib/libshifted_clock.so", "QUORATE_SHIFTED_BY=" + clockFile}
}

// dropUnsynced makes an ext4 file system stop at once, without a flush of its journal.
func dropUnsynced(mountPoint string) {
	const shutdown = 0x8004587d // EXT4_IOC_SHUTDOWN
	noLogFlush := uint32(2)
	disk := must(os.Open(mountPoint))
	defer disk.Close()
	_, _, errno := syscall.Syscall(syscall.SYS_IOCTL, disk.Fd(), shutdown, uintptr(unsafe.Pointer(&noLogFlush)))
	if errno != 0 {
		panic(errno)
	}
}
