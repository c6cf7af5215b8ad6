// A place is a way to run Quorate. The laws and most things are the same in all places.

package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// Place has all that differs between installed servers and adopted members.
type Place interface {
	// disks returns the mount points of a machine's disks. The last has etcd's data.
	disks() []string
	// variables returns a line of shell that sets UNIT, OWNER, DATA, CERT and KEY on a machine.
	variables() string
	// authority returns the certificate and the key of the CA, as files of this program.
	authority(m *Machine) (certificate, key string)
	// provision writes what the owner's tools put on a new machine, which is off.
	provision(m *Machine)
	// found makes a cluster of these machines, and puts a client's files into Site.clientDir.
	found(machines []*Machine) error
}

var places = map[string]Place{"servers": Servers{}, "adopted": Adopted{}, kubeadm: Kubeadm{}}

// Shorter than the defaults, so that a round takes a minute or two.
var settings = []string{"unresponsive_after=30s", "quorum_lost_after=10s", "survivors_wait=5s",
	"stability_window=1s", "restart_backoff_max=4s", "hash_check_period=15s", "quota=32MiB"}

func (s *Site) clientDir() string { return filepath.Join(s.dir, "client") }

// script gives a script the variables of the place, and etcdctl those of the client.
func (m *Machine) script(text string) string {
	return m.site.platform.prelude(m) + `
		export ETCDCTL_DIAL_TIMEOUT=10s ETCDCTL_COMMAND_TIMEOUT=10s
		member_id() { status=$(etcdctl endpoint status) && echo "$status" | cut -d, -f2 | tr -d ' '; }
		` + text
}

// create gives a machine a new system, with all that its owner puts there, and boots it.
func (m *Machine) create() {
	m.install()
	m.site.place.provision(m)
	check(host(`test ! -e "$1" || cp -r "$1" "$2"`, m.site.clientDir(), m.path("/root/client")))
	m.lostFiles = false
	m.boot()
}

var invitation = regexp.MustCompile(`(sudo )?quorate (server install|adopt add|adopt apply) .*--token.*`)

// join runs the command that `token create` prints on another machine.
func (m *Machine) join(options string) error {
	for _, other := range m.site.running() {
		if output, _ := other.run(commandTime, "quorate token create"); other != m && invitation.MatchString(output) {
			return m.do(invitation.FindString(output) + " --timeout 2m " + options)
		}
	}
	return errors.New("no machine prints an invitation")
}

// Servers are installed as in docs/servers/run.md.
type Servers struct{}

func (Servers) disks() []string { return []string{ownDir} }

func (Servers) variables() string {
	return `UNIT=quorate OWNER=quorate DATA=$(echo /var/lib/quorate/replica-*/etcd) ` +
		`CERT=/var/lib/quorate/pki/peer.crt KEY=/var/lib/quorate/pki/peer.key`
}

func (Servers) authority(m *Machine) (string, string) {
	return m.path(ownDir + "/pki/ca.crt"), m.path(ownDir + "/pki/ca.key")
}

func (Servers) provision(*Machine) {}

func (Servers) found(machines []*Machine) error {
	first := machines[0]
	err := first.do("quorate server install --cluster-init --set " + strings.Join(settings, " --set "))
	for _, m := range machines[1:] {
		if err == nil {
			err = m.join("")
		}
	}
	if err == nil {
		err = first.do("install -d -o quorate /srv/shop; quorate client add shop --to /srv/shop")
	}
	if err == nil {
		err = host(`mkdir "$2"; cp -L "$1/ca.crt" "$1/tls.crt" "$1/tls.key" "$2"`,
			first.path("/srv/shop"), first.site.clientDir())
	}
	return err
}

// Adopted members have a unit, a CA and a data disk of their owner, as in docs/servers/adopt.md.
type Adopted struct{}

func (Adopted) disks() []string { return []string{ownDir, "/var/lib/etcd"} }

func (Adopted) variables() string {
	return "UNIT=etcd OWNER=etcd DATA=/var/lib/etcd/data CERT=/etc/etcd/own.crt KEY=/etc/etcd/own.key"
}

func (Adopted) authority(m *Machine) (string, string) {
	return filepath.Join(m.site.dir, "ca.crt"), filepath.Join(m.site.dir, "ca.key")
}

func (p Adopted) provision(m *Machine) {
	certificate, key := p.authority(m)
	if _, err := os.Stat(key); err != nil {
		check(host(newAuthority+` -keyout "$2" -out "$1"; mkdir "$3"; cp "$1" "$3"`,
			certificate, key, m.site.clientDir()))
		check(issue(certificate, key, "shop", "DNS:shop", m.site.clientDir()+"/tls"))
	}
	m.write("/etc/etcd/ca.crt", string(must(os.ReadFile(certificate))))
	check(issue(certificate, key, m.name, fmt.Sprintf("DNS:%s,IP:%s,IP:127.0.0.1", m.name, m.address()),
		m.dir+"/upper/etc/etcd/own"))
	variables := fmt.Sprintf(`ETCD_NAME=%[1]s
ETCD_DATA_DIR=/var/lib/etcd/data
ETCD_INITIAL_CLUSTER=a=https://a:2380,b=https://b:2380,c=https://c:2380
ETCD_INITIAL_ADVERTISE_PEER_URLS=https://%[1]s:2380
ETCD_ADVERTISE_CLIENT_URLS=https://%[1]s:2379
ETCD_LISTEN_PEER_URLS=https://0.0.0.0:2380
ETCD_LISTEN_CLIENT_URLS=https://0.0.0.0:2379
`, m.name)
	for _, side := range []string{"ETCD_", "ETCD_PEER_"} {
		variables += fmt.Sprintf(`%[1]sCERT_FILE=/etc/etcd/own.crt
%[1]sKEY_FILE=/etc/etcd/own.key
%[1]sTRUSTED_CA_FILE=/etc/etcd/ca.crt
%[1]sCLIENT_CERT_AUTH=true
`, side)
	}
	m.write("/etc/default/etcd", variables)
	m.write("/etc/sysusers.d/etcd.conf", "u etcd -\n")
	m.write("/etc/tmpfiles.d/etcd.conf", "d /var/lib/etcd 0700 etcd etcd\n")
	m.write("/etc/systemd/system/etcd.service", `[Service]
Type=notify
User=etcd
EnvironmentFile=/etc/default/etcd
ExecStart=/usr/local/bin/etcd
Restart=on-failure
RestartSec=5
[Install]
WantedBy=multi-user.target
`)
}

var adoption = regexp.MustCompile(`sudo quorate adopt apply .*`)

func (Adopted) found(machines []*Machine) error {
	for _, m := range machines {
		if err := m.do("systemctl --no-block enable --now etcd"); err != nil {
			return err
		}
	}
	return adoptAll(machines)
}

func adoptAll(machines []*Machine) error {
	var printed string
	var err error
	eventually(commandTime, time.Second, func() bool {
		printed, err = machines[0].run(commandTime, "quorate adopt plan")
		return err == nil
	})
	for i, m := range machines {
		if err != nil {
			break
		}
		var output string
		if output, err = m.run(commandTime, adoption.FindString(printed)); i == 0 || err != nil {
			printed = output
		}
	}
	if err != nil {
		return fmt.Errorf("%w: %s", err, printed)
	}
	return machines[0].do("quorate wait --timeout 4m; quorate set " + strings.Join(settings, " "))
}

const (
	newKey       = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 400"
	newAuthority = newKey + " -subj /CN=owner"
)

// issue writes the files to.crt and to.key.
func issue(caCertificate, caKey, name, hosts, to string) error {
	return host(newKey+` -CA "$1" -CAkey "$2" -subj /CN=$3 -addext subjectAltName=$4 \
		-addext basicConstraints=CA:FALSE -keyout "$5.key" -out "$5.crt"; chmod 644 "$5.key"`,
		caCertificate, caKey, name, hosts, to)
}
