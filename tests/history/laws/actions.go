// The things that a script on the machine cannot do.

package main

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

func (m *Machine) dataDisk() string { return m.disks[len(m.disks)-1] }

func bootWithoutDisk(_ *Round, m *Machine) error {
	m.shutDown()
	m.missing[m.dataDisk()] = true
	m.boot()
	return nil
}

func mountDisk(_ *Round, m *Machine) error {
	delete(m.missing, m.dataDisk())
	m.mount(m.dataDisk())
	return nil
}

func replaceDisks(_ *Round, m *Machine) error {
	cutPower(m)
	for _, disk := range m.disks {
		m.format(disk)
	}
	m.lostFiles = true
	m.boot()
	return nil
}

func moveData(r *Round, m *Machine) error {
	const disk = "/srv/fast"
	m.disks = slices.Insert(m.disks, 0, disk)
	m.format(disk)
	m.mount(disk)
	return onData(`stop; test -d $DATA/member; chown $OWNER /srv/fast
		cp -a --sparse=always $DATA /srv/fast/etcd; rm -r $DATA; ln -s /srv/fast/etcd $DATA; start`)(r, []*Machine{m})
}

func unmountStore(_ *Round, m *Machine) error {
	m.missing[storeDir] = true
	m.unmount(storeDir)
	return m.do("! mountpoint " + storeDir)
}

func mountStore(_ *Round, m *Machine) error {
	delete(m.missing, storeDir)
	m.mount(storeDir)
	return m.do("mountpoint " + storeDir)
}

func useLocalStore(r *Round, m *Machine) error {
	if err := eachRuns("install -d -o $OWNER /var/backups/etcd")(r, r.site.running()); err != nil {
		return err
	}
	return m.do("quorate backup enable file:///var/backups/etcd")
}

// shiftClock writes in place, because running processes have mapped the file.
func shiftClock(seconds int64) func(*Round, *Machine) error {
	return func(r *Round, m *Machine) error {
		if r.options.shiftedClock == "" {
			return errors.New("the library that shifts the clock is not built")
		}
		file := must(os.OpenFile(m.path(clockFile), os.O_WRONLY, 0))
		defer file.Close()
		return binary.Write(file, binary.NativeEndian, seconds)
	}
}

func moveAddress(offset int) func(*Round, *Machine) error {
	return func(r *Round, m *Machine) error {
		former := m.address()
		m.setAddress(fmt.Sprint("10.77.0.", 1+strings.Index(machineNames, m.name)+offset))
		return eachRuns(fmt.Sprintf(`hosts=$(sed 's/^%s /%s /' /etc/hosts); echo "$hosts" >/etc/hosts`,
			former, m.address()))(r, r.site.running())
	}
}

// redate signs etcd's certificate again, valid between these hours from now.
func redate(from, until time.Duration) func(*Round, *Machine) error {
	return func(r *Round, m *Machine) error {
		ca, err := tls.LoadX509KeyPair(r.site.place.authority(m))
		if err != nil {
			return err
		}
		text, _ := m.run(commandTime, m.script("cat $CERT $KEY"))
		own, err := tls.X509KeyPair([]byte(text), []byte(text))
		if err != nil {
			return err
		}
		own.Leaf.NotBefore, own.Leaf.NotAfter = time.Now().Add(from*time.Hour), time.Now().Add(until*time.Hour)
		signed := must(x509.CreateCertificate(rand.Reader, own.Leaf, ca.Leaf, own.Leaf.PublicKey, ca.PrivateKey))
		return m.do(m.script(fmt.Sprintf("printf %%s '%s' >$CERT",
			pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed}))))
	}
}

func copyPair(_ *Round, m *Machine) error {
	for _, file := range []string{"$CERT", "$KEY"} {
		text, err := m.next().run(commandTime, m.script("cat "+file))
		if err == nil {
			err = m.do(m.script(fmt.Sprintf("echo '%s' >%s", text, file)))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func moveLeader(r *Round, to *Machine) error {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	status, err := r.client.of(to).Status(ctx, "https://"+to.address()+":2379")
	if err != nil || status.Leader == status.Header.MemberId {
		return err
	}
	for _, m := range r.site.running() { // only the leader accepts it
		if _, err = r.client.of(m).MoveLeader(ctx, status.Header.MemberId); err == nil {
			break
		}
	}
	return err
}

// letTimePass gives the cluster some writes between two copies, if it takes any.
func (r *Round) letTimePass() { r.client.write(3, 5*time.Second) }

func revertDisks(r *Round, machines []*Machine) error {
	for _, m := range machines {
		err := m.atOneMoment(`cd "$1"; mkdir snapshots; cp --sparse=always *.ext4 snapshots`, m.dir)
		if err != nil {
			return err
		}
		r.letTimePass()
	}
	defer r.beforeLoss()()
	cutPower(machines...)
	for _, m := range machines {
		check(host(`cd "$1"; mv snapshots/* .; rmdir snapshots`, m.dir))
		m.boot()
	}
	return nil
}

// restoreFiles saves the entries of each disk in the order of their names, on all machines in step.
func restoreFiles(r *Round, machines []*Machine) error {
	for i, isDone := 0, false; !isDone; i++ {
		isDone = true
		for _, m := range machines {
			var entries []string
			for _, disk := range m.disks {
				entries = append(entries, must(filepath.Glob(m.path(disk)+"/*"))...)
			}
			if i >= len(entries) {
				continue
			}
			isDone = false
			err := m.atOneMoment(`cd "$1"; mkdir -p root/saved; cp -a --sparse=always --parents "$2" root/saved`,
				m.path(""), must(filepath.Rel(m.path(""), entries[i])))
			if err != nil {
				return err
			}
		}
		r.letTimePass()
	}
	defer r.beforeLoss()()
	return errors.Join(eachRuns("systemctl --no-block stop $UNIT")(r, machines), eachRuns("stop")(r, machines),
		each(putFilesBack)(r, machines))
}

func putFilesBack(r *Round, m *Machine) error {
	return script("for disk in "+strings.Join(m.disks, " ")+`; do
		rm -rf $disk/*; cp -a --sparse=always /root/saved$disk/* $disk; done; start`)(r, m)
}

func cloneMachine(r *Round, m *Machine) error {
	clone := r.site.machine("e")
	clone.disks = slices.Clone(m.disks)
	err := m.atOneMoment(`cp --archive --sparse=always --one-file-system "$1" "$2"`, m.dir, clone.dir)
	if err == nil {
		clone.boot()
	}
	return err
}

func endClone(r *Round, _ *Machine) error {
	cutPower(r.site.machine("e"))
	return nil
}

// forget drops the things that have ended with a machine.
func (r *Round) forget(m *Machine) {
	r.standing = slices.DeleteFunc(r.standing, func(s Standing) bool { return s.on == m })
}

func terminate(r *Round, m *Machine) error {
	cutPower(m)
	address := m.address()
	m.deleteNetwork()
	m.addNetwork(address)
	m.isGone = true
	r.forget(m)
	return nil
}

func recreate(r *Round, m *Machine) error {
	if slices.ContainsFunc(r.standing, func(s Standing) bool { return s.on == m }) {
		return errors.New("another thing lasts on this machine")
	}
	cutPower(m)
	m.create()
	return m.join("")
}

// replaceGoneMachines says whether there were any. A healthy cluster must take new ones.
func (r *Round) replaceGoneMachines() (wereGone bool) {
	for _, m := range r.site.machines {
		if !m.isGone {
			continue
		}
		r.log("%s is built anew", m.name)
		m.isGone, wereGone = false, true
		clear(m.missing)
		if err := recreate(r, m); err != nil {
			r.look()
			r.fail(clusterHeals, "a new machine does not join: %v", err)
		}
	}
	return wereGone
}

func addMachine(r *Round, _ *Machine) error {
	added := r.site.machine("d")
	added.create()
	return added.join("")
}
