// A machine is a container of systemd-nspawn with this system's programs, a network namespace and
// ext4 disks of its own. All that it keeps is in one directory, so a copy of that is a copy of it.

package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	commandTime = 5 * time.Minute // only a command that hangs takes this long
	ownDir      = "/var/lib/quorate"
	storeDir    = "/srv/backup"
	clockFile   = "/etc/clock-shift"
	// The backup's spool wants 1 GiB to stay free. Only what is written takes memory.
	diskSize = "3G"
)

// Machine is used by one goroutine at a time. Only the client reads its address meanwhile. In pods
// it stands for a replica, and has only a name and an address.
type Machine struct {
	name, dir string
	site      *Site
	disks     []string        // their mount points
	missing   map[string]bool // mount points that a boot leaves out
	mounted   []string
	container *exec.Cmd // nil while it is off
	init      int
	suspended bool
	isGone    bool // it never returns
	lostFiles bool // Quorate's directory was lost for good
}

// host runs a script outside of the machines, with the arguments as $1 and so on.
func host(script string, arguments ...string) error {
	command := exec.Command("sh", slices.Concat([]string{"-ec", script, "sh"}, arguments)...)
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%s %v: %w: %s", script, arguments, err, output)
	}
	return nil
}

// path returns where a file of the machine is for this program.
func (m *Machine) path(file string) string { return filepath.Join(m.dir, "root", file) }

func (m *Machine) image(mountPoint string) string {
	return filepath.Join(m.dir, filepath.Base(mountPoint)+".ext4")
}

func (m *Machine) runs() bool { return m.site.platform.runs(m) }

// write puts a file into /etc of a machine that is off.
func (m *Machine) write(file, text string) {
	path := filepath.Join(m.dir, "upper", file)
	check(os.MkdirAll(filepath.Dir(path), 0o755))
	check(os.WriteFile(path, []byte(text), 0o644))
}

// install gives the machine a new system and empty disks.
func (m *Machine) install() {
	check(host(`rm -rf "$1"; mkdir "$1"; cd "$1"
		for part in usr etc; do mkdir -p root/$part upper/$part work/$part; done
		mkdir -p root/root root/var/tmp "root$2"
		for link in /*; do case $(readlink $link) in usr/*) cp -P $link root;; esac; done`,
		m.dir, storeDir))
	for _, disk := range m.disks {
		m.format(disk)
	}
	m.write("/etc/hostname", m.name+"\n")
	m.write("/etc/hosts", m.site.hosts())
	m.write("/etc/machine-id", strings.Repeat(m.name, 32)+"\n")
	m.write("/etc/fstab", "")
	m.write("/etc/resolv.conf", "")
	m.write(clockFile, string(make([]byte, 8)))
	for _, unit := range []string{"quorate", "etcd"} {
		m.write("/etc/systemd/system/"+unit+".service.d/clock.conf",
			"[Service]\nEnvironment="+strings.Join(m.site.clockVariables(), " ")+"\n")
	}
	// No service that is enabled on this system starts, and none that the rounds do not need.
	check(host(`cd "$1/upper/etc"; for folder in rc0.d rc1.d rc2.d rc3.d rc4.d rc5.d rc6.d rcS.d; do
			mknod $folder c 0 0; done
		for unit in timers.target getty.target systemd-logind.service ldconfig.service \
			systemd-journal-catalog-update.service; do ln -s /dev/null systemd/system/$unit; done`, m.dir))
	check(syscall.Setxattr(filepath.Join(m.dir, "upper/etc/systemd/system"),
		"trusted.overlay.opaque", []byte("y"), 0))
}

func (m *Machine) format(disk string) {
	check(host(`mkdir -p "$2"; rm -f "$1"
		mkfs.ext4 -q -m 0 -N 8192 -J size=8 -E lazy_itable_init=1,nodiscard "$1" $3`,
		m.image(disk), m.path(disk), diskSize))
}

func (m *Machine) mount(point string) {
	source := []string{"--options", "loop,noinit_itable", m.image(point)}
	switch point {
	case storeDir:
		source = []string{"--bind", m.site.store()}
	case "/usr", "/etc":
		source = []string{"--types", "overlay", "overlay", "--options",
			fmt.Sprintf("lowerdir=%s%[2]s:%[2]s,upperdir=%[3]s/upper%[2]s,workdir=%[3]s/work%[2]s",
				m.site.options.packages(), point, m.dir)}
	}
	check(host(`mount "$@"`, append(source, m.path(point))...))
	m.mounted = append(m.mounted, point)
}

func (m *Machine) unmount(point string) {
	check(syscall.Unmount(m.path(point), syscall.MNT_DETACH))
	m.mounted = slices.DeleteFunc(m.mounted, func(one string) bool { return one == point })
}

// groups returns the machine's control groups in the hierarchies that systemd uses. The last is
// that of version 2. `run` removes those that a killed generator leaves, by their names.
func (m *Machine) groups() (groups []string) {
	own := map[string]string{}
	for line := range strings.Lines(string(must(os.ReadFile("/proc/self/cgroup")))) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3)
		own[fields[1]] = fields[2]
	}
	var hierarchies [][2]string
	if m.isNode() { // containers need all controllers
		for _, controller := range slices.Sorted(maps.Keys(own)) {
			if controller != "" {
				hierarchies = append(hierarchies, [2]string{controller, controller})
			}
		}
	}
	for _, place := range append(hierarchies, [][2]string{{"systemd", "name=systemd"}, {"unified", ""}, {"", ""}}...) {
		parent := filepath.Join("/sys/fs/cgroup", place[0], own[place[1]])
		if _, err := os.Stat(filepath.Join(parent, "cgroup.procs")); err == nil {
			groups = append(groups, filepath.Join(parent, filepath.Base(m.site.options.work)+"-"+m.name))
		}
	}
	return groups
}

func (m *Machine) isNode() bool { return m.site.place == places[kubeadm] }

func (m *Machine) boot() { bootTogether([]*Machine{m}) }

func bootTogether(machines []*Machine) {
	for _, m := range machines {
		m.powerOn()
	}
	for _, m := range machines {
		m.awaitBoot()
	}
}

func (m *Machine) powerOn() {
	for _, point := range slices.Concat([]string{"/usr", "/etc", storeDir}, m.disks) {
		if !m.missing[point] {
			m.mount(point)
		}
	}
	enter := ""
	for _, group := range m.groups() {
		enter += "mkdir " + group + "; cd " + group + "; "
		if strings.Contains(group, "/cpuset/") { // no process can enter one that is empty
			enter += "cat ../cpuset.cpus >cpuset.cpus; cat ../cpuset.mems >cpuset.mems; "
		}
		enter += "echo $$ >cgroup.procs; cd /; "
	}
	var rights []string
	if m.isNode() {
		rights = []string{"--capability=all", "--system-call-filter=@keyring bpf",
			"--bind-ro=" + m.site.options.kubeadm + ":/opt/kubernetes"}
	}
	console := must(os.Create(m.dir + ".console"))
	defer console.Close()
	m.container = exec.Command("sh", slices.Concat([]string{"-ec", enter + `exec "$@"`, "sh", "systemd-nspawn", "--boot",
		"--register=no", "--keep-unit", "--console=pipe", "--resolv-conf=off", "--timezone=off",
		"--link-journal=no", "--machine", m.name, "--directory", m.path(""),
		"--network-namespace-path=/run/netns/" + m.name}, rights, []string{"--", "--unit=multi-user.target"})...)
	m.container.Stdout, m.container.Stderr = console, console
	check(m.container.Start())
}

func (m *Machine) awaitBoot() {
	hasBooted := eventually(commandTime, 200*time.Millisecond, func() bool {
		found, _ := exec.Command("pgrep", "--exact", "systemd", "--parent",
			fmt.Sprint(m.container.Process.Pid)).Output()
		m.init, _ = strconv.Atoi(strings.TrimSpace(string(found)))
		return m.init != 0 && m.do("systemctl is-active basic.target") == nil
	})
	if !hasBooted {
		panic(m.name + " does not boot: " + string(must(os.ReadFile(m.dir+".console"))))
	}
}

var errHangs = errors.New("the command does not end")

// run returns what a script has printed in a shell of root.
func (m *Machine) run(limit time.Duration, script string) (string, error) {
	if !m.runs() {
		return "", errors.New(m.name + " does not run")
	}
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	command := m.site.platform.shell(ctx, m, script)
	command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	command.Cancel = func() error { return syscall.Kill(-command.Process.Pid, syscall.SIGKILL) }
	command.WaitDelay = 10 * time.Second
	output, err := command.CombinedOutput()
	if ctx.Err() != nil {
		err = errHangs
	}
	return strings.TrimSpace(string(output)), err
}

func (m *Machine) do(script string) error {
	if output, err := m.run(commandTime, script); err != nil {
		return fmt.Errorf("on %s: %w: %s", m.name, err, tail(output, 3))
	}
	return nil
}

// suspend stops all processes of the machine, or lets them go on.
func (m *Machine) suspend(stop bool) {
	groups, state := m.groups(), map[bool]string{true: "1", false: "0"}[stop]
	group := groups[len(groups)-1]
	check(os.WriteFile(group+"/cgroup.freeze", []byte(state), 0))
	eventually(commandTime, 10*time.Millisecond, func() bool {
		return strings.Contains(string(must(os.ReadFile(group+"/cgroup.events"))), "frozen "+state)
	})
	m.suspended = stop
}

func (m *Machine) sync() {
	for _, disk := range m.disks {
		if slices.Contains(m.mounted, disk) {
			check(host(`sync --file-system "$1"`, m.path(disk)))
		}
	}
}

// atOneMoment lets a script copy files of the machine, as a snapshot of its disks would.
func (m *Machine) atOneMoment(script string, arguments ...string) error {
	if !m.runs() {
		return errors.New(m.name + " does not run")
	}
	m.suspend(true)
	defer m.suspend(false)
	m.sync()
	return host(script, arguments...)
}

// cutPower ends machines so that none sees another one end. Disks lose what was not synced.
func cutPower(machines ...*Machine) {
	machines = slices.DeleteFunc(slices.Clone(machines), func(m *Machine) bool { return m.container == nil })
	for _, m := range machines {
		m.suspend(true)
	}
	for _, m := range machines {
		for _, disk := range m.disks {
			if slices.Contains(m.mounted, disk) {
				dropUnsynced(m.path(disk))
			}
		}
		if m.init > 0 {
			_ = syscall.Kill(m.init, syscall.SIGKILL)
		}
		m.suspend(false)
		m.awaitEnd()
	}
}

// shutDown cuts the power of a machine that takes too long, as a cloud does.
func (m *Machine) shutDown() {
	const powerOff = syscall.Signal(38) // SIGRTMIN+4, see systemd(1)
	init := m.init
	check(syscall.Kill(init, powerOff))
	defer time.AfterFunc(90*time.Second, func() { _ = syscall.Kill(init, syscall.SIGKILL) }).Stop()
	m.awaitEnd()
}

func (m *Machine) awaitEnd() {
	_ = m.container.Wait()
	m.container, m.init = nil, 0
	for len(m.mounted) > 0 {
		m.unmount(m.mounted[len(m.mounted)-1])
	}
	// The kernel lets go of groups and disks a little later.
	eventually(commandTime, 50*time.Millisecond, func() bool {
		return host(`dir=$1; shift
			for group; do test ! -e "$group" || find "$group" -depth -type d -exec rmdir {} +; done
			! grep --quiet --no-messages "$dir/" /sys/block/loop*/loop/backing_file`,
			append([]string{m.dir}, m.groups()...)...) == nil
	})
}
