// What owners and their tools do to machines. Each thing names the public report that it is taken
// from. Scripts run as root on the machine, with the variables and functions of Machine.script.

package main

import "slices"

// Thing is one action of an owner.
type Thing struct {
	name, what, source string
	apply              func(r *Round, machines []*Machine) error
	// A thing that lasts has the way to undo it, and a regular expression for a text that names it.
	undo  func(r *Round, m *Machine) error
	words string

	only          string // a place; without it, both places on machines
	alsoInPods    bool
	needsOwnChart bool // it does not fit the place vcluster
	needsOwnUsers bool // it does not fit adopted members, whose clients stay their owner's
	machinesMax   int  // 0: all
	hitsAll       bool // it is done to a, b and c
	takesPower    bool // the machine does not run afterwards
	needsQuorum   bool
	takesTime     bool // writes happen within it, so it calls Round.beforeLoss itself
	destroysData  bool // etcd's
	destroysFiles bool // Quorate's
	harmsBackup   bool
}

// fits keeps the scripts for machines away from pods, where they would run on this system itself.
func (t *Thing) fits(place string) bool {
	if place == vcluster {
		return t.fits(pods) && !t.needsOwnChart
	}
	if place == "adopted" && t.needsOwnUsers {
		return false
	}
	if place == kubeadm && t.only != kubeadm {
		return t.fits("adopted") && !slices.Contains(thingsUnfitForKubeadm, t.name)
	}
	return t.only == place || t.only == "" && (place != pods || t.alsoInPods)
}

func thingNamed(name string) *Thing {
	if i := slices.IndexFunc(things, func(t *Thing) bool { return t.name == name }); i >= 0 {
		return things[i]
	}
	return nil
}

func script(text string) func(*Round, *Machine) error {
	return func(_ *Round, m *Machine) error { return m.do(m.script(text)) }
}

func each(action func(*Round, *Machine) error) func(*Round, []*Machine) error {
	return func(r *Round, machines []*Machine) error {
		for _, m := range machines {
			if err := action(r, m); err != nil {
				return err
			}
		}
		return nil
	}
}

func eachRuns(text string) func(*Round, []*Machine) error { return each(script(text)) }

// onData is eachRuns for a script that needs etcd's files, which an earlier thing may have taken.
func onData(text string) func(*Round, []*Machine) error {
	return eachRuns(`for try in $(seq 30); do ls $DATA/member/wal/*.wal && break; sleep 1; done >/dev/null 2>&1
		` + text)
}

// firewall returns a thing that adds rules of iptables.
func firewall(name, what, source, words string, rules ...string) *Thing {
	var add, remove string
	for _, rule := range rules {
		add, remove = add+"iptables --append "+rule+"\n", remove+"iptables --delete "+rule+"\n"
	}
	return &Thing{name: name, what: what, source: source, apply: eachRuns(add), undo: script(remove),
		words: `firewall|network|` + words}
}

// unitSetting returns a thing that gives the unit a drop-in, and restarts it.
func unitSetting(name, what, source, words, line string) *Thing {
	file := "/etc/systemd/system/$UNIT.service.d/" + name + ".conf"
	return &Thing{name: name, what: what, source: source, words: words,
		apply: eachRuns(`printf '[Service]\n` + line + `\n' >` + file + "; restart"),
		undo:  script("rm -f " + file + "; restart")}
}

const (
	// fill writes a file until no block of its disk is left. Both writers fail at that point.
	fill = `fill() { fallocate --length 4G "$1" || cat /dev/zero >>"$1" || true
		test $(df --output=avail "$1" | tail -1) -lt 1024; }; `
	noRoom = `\bfull\b|no space|\bfree\b|\broom\b`

	replaceEtcd = `replace() { cp "$1" /usr/local/bin/etcd.new; mv /usr/local/bin/etcd.new /usr/local/bin/etcd; }
		test -e /root/etcd || cp /usr/local/bin/etcd /root/etcd; `
	etcdBack = replaceEtcd + "replace /root/etcd; restart"

	keepPair    = `test -e /root/pair.key || { cp -L $CERT /root/pair.crt; cp -L $KEY /root/pair.key; }; `
	pairBack    = `install -o $OWNER -m 600 /root/pair.crt $(readlink -m $CERT); install -o $OWNER -m 600 /root/pair.key $(readlink -m $KEY)`
	certificate = `certificate|\.crt|\.key|x509|private key`

	// etcd refuses changes of its members for five seconds after one has connected.
	patiently = `patiently() { for try in $(seq 5); do "$@" && return; sleep 2; done; false; }; `
)

var things []*Thing

// Not an initializer, because some things use the round, which looks things up.
func init() {
	things = slices.Concat(ofDisks(), ofClocks(), ofNames(), ofFirewalls(), ofCertificates(), ofEtcdctl(),
		ofPackages(), ofCopies(), ofDrains(), ofAutoscalers(), ofSidecars(), ofLatentFaults(), ofPods(), ofKubeadm(),
		ofPromises())
}

func ofDisks() []*Thing {
	return []*Thing{
		{name: "fill-disk", what: "another program fills the disk of Quorate", source: "k0sproject/k0s#2553",
			apply: eachRuns(fill + "fill $OWN/filler"), undo: script("rm -f $OWN/filler"), words: noRoom},
		{name: "fill-data-disk", what: "another program fills etcd's own disk", source: "etcd-io/etcd#5518",
			only: "adopted", apply: eachRuns(fill + "fill $DATA/../filler"),
			undo: script("rm -f /var/lib/etcd/filler /srv/fast/filler"), words: noRoom},
		{name: "leftovers", what: "files of failed snapshots fill the data directory", source: "etcd-io/etcd#8964",
			apply: onData(fill + "fill $DATA/member/snap/0.snap.broken; chown $OWNER $DATA/member/snap/0.snap.broken"),
			undo:  script("find /var/lib /srv -name 0.snap.broken -delete"), words: noRoom},
		{name: "late-mount", what: "the machine boots without its data disk", source: "etcd-io/etcd#12227",
			apply: each(bootWithoutDisk), undo: mountDisk, words: `mount`},
		{name: "new-disk", what: "the machine boots with empty disks", source: "cozystack/etcd-operator#98",
			apply: each(replaceDisks), machinesMax: 2, destroysData: true, destroysFiles: true},
		{name: "delete-data", what: "the data directory is emptied while etcd is stopped", source: "etcd-io/etcd#3504",
			apply: onData("stop; rm -r $DATA/member; start"), destroysData: true},
		{name: "delete-db", what: "the database file is deleted under the running etcd", source: "etcd-io/etcd#13521",
			apply: onData("rm $DATA/member/snap/db"), destroysData: true},
		{name: "delete-wal", what: "the log files are deleted under the running etcd", source: "etcd-io/etcd#12841",
			apply: onData("rm $DATA/member/wal/*.wal"), destroysData: true},
		{name: "damage-wal", what: "the log has a bad block at the next start", source: "k3s-io/k3s#9701",
			apply: onData(`stop; wal=$(ls $DATA/member/wal/*.wal | tail -1); test -f "$wal"
				yes | dd of=$wal bs=512 seek=2 count=1 conv=notrunc; start`), destroysData: true},
		{name: "damage-db", what: "the database is cut short at the next start", source: "etcd-io/etcd#15834",
			apply:        onData("stop; test -f $DATA/member/snap/db; truncate --size 10000 $DATA/member/snap/db; start"),
			destroysData: true},
		{name: "chown-data", what: "a playbook gives the data to root", source: "kubernetes-sigs/kubespray#980",
			apply: onData("chown -R root: $DATA/member"), undo: script("chown -R $OWNER: $OWN $(dirname $DATA) $(find /srv -maxdepth 1 -name fast)"),
			words: `permission|chown|owne[rd]|belongs to root`},
		{name: "chown-member", what: "the directory member belongs to root, but not its files", source: "etcd-io/etcd#4637",
			apply: onData("chown root: $DATA/member; chmod 755 $DATA/member"), undo: script("! test -e $DATA/member || chown $OWNER: $DATA/member"),
			words: `permission|chown|owne[rd]`},
		{name: "move-data", what: "the data moves to another disk, behind a link", source: "siderolabs/talos#6910",
			apply: each(moveData)},
		{name: "unmount-store", what: "the shared disk of the backup is not mounted", source: "rancher/rke2#4942",
			apply: each(unmountStore), undo: mountStore, words: `mount|finds no backup|backup.*permission denied`, harmsBackup: true},
		{name: "local-store", what: "the backup goes to a directory that each machine has", source: "rancher/rancher#5837",
			apply: each(useLocalStore), needsQuorum: true, undo: script("quorate backup enable file://$STORE"),
			words: `shared|same disk|/var/backups`, machinesMax: 1, harmsBackup: true},
		{name: "read-only-store", what: "the store refuses writes", source: "rancher-archives/rke#2209",
			apply: eachRuns("chmod -R a-w $STORE"), undo: script("chmod -R u+w $STORE"),
			words: `permission|not writable|read-only`, machinesMax: 1, harmsBackup: true},
	}
}

func ofClocks() []*Thing {
	shift := func(name, what, source string, seconds int64) *Thing {
		return &Thing{name: name, what: what, source: source, apply: each(shiftClock(seconds)),
			undo: shiftClock(0), words: `clock`}
	}
	return []*Thing{
		shift("clock-ahead", "the clock jumps nine hours ahead", "rqlite/rqlite#2809", 9*3600),
		shift("clock-behind", "the clock jumps a day back", "kubernetes-sigs/cluster-api#4304", -24*3600),
		shift("clock-drift", "the clock is 80 seconds ahead", "etcd-io/etcd#5938", 80),
	}
}

func ofNames() []*Thing {
	const keepHosts = "test -e /root/hosts || cp /etc/hosts /root/hosts; "
	const lookUp = `resolv|look up|lookup|DNS|hosts`
	return []*Thing{
		{name: "new-address", what: "DHCP gives the machine another address; its name follows",
			source: "kubernetes/kubeadm#3299", apply: each(moveAddress(10)), undo: moveAddress(0), words: `address`},
		{name: "rename-host", what: "the machine gets another host name", source: "coreos/bugs#146",
			apply: eachRuns("echo node-$NAME >/etc/hostname; hostname node-$NAME"),
			undo:  script("echo $NAME >/etc/hostname; hostname $NAME"), words: `host ?name`},
		{name: "reset-hosts", what: "cloud-init writes /etc/hosts anew", source: "kubesphere/kubesphere#5295",
			apply: eachRuns(keepHosts + `printf '127.0.0.1 localhost\n127.0.1.1 %s\n' $NAME >/etc/hosts`),
			undo:  script("cat /root/hosts >/etc/hosts"), words: lookUp},
		{name: "edit-hosts", what: "an editor puts a new file in the place of /etc/hosts", source: "coreos/bugs#1643",
			apply: eachRuns("sed -i '$a 10.77.0.200 registry' /etc/hosts")},
		{name: "other-resolver", what: "names come from a daemon, not from a hosts file", source: "NixOS/nixpkgs#50042",
			apply: eachRuns("sed -i.before 's/^hosts:.*/hosts: dns/' /etc/nsswitch.conf"),
			undo:  script("mv /etc/nsswitch.conf.before /etc/nsswitch.conf"), words: lookUp + `|nsswitch`},
		{name: "second-network", what: "the default route has the same address on each machine", source: "k3s-io/k3s#3551",
			apply: eachRuns(`ip link add nat0 up type veth peer name nat1; ip link set nat1 up
				ip address add 10.0.2.15/24 dev nat0; ip route replace default via 10.0.2.2`),
			undo: script("ip link delete nat0; ip route replace default dev eth0"), words: `10\.0\.2\.15|route`},
	}
}

func ofFirewalls() []*Thing {
	const in = "INPUT --in-interface eth0 "
	const fresh = in + "--protocol tcp --syn "
	return []*Thing{
		firewall("close-peer-port", "a firewall refuses new connections of peers", "etcd-io/etcd#8377",
			`2380|peer port`, fresh+"--dport 2380 --jump REJECT"),
		firewall("close-client-port", "a firewall refuses new connections of clients", "etcd-io/etcd#10226",
			`2379|client port`, fresh+"--dport 2379 --jump REJECT"),
		firewall("default-deny", "a policy allows only etcd's two ports", "kubermatic/kubermatic#12569",
			`238[23]`, fresh+"! --dport 2379:2380 --jump DROP"),
		firewall("drop-peer-packets", "all packets of peers are dropped", "etcd-io/etcd#9563", `2380|peer port`,
			in+"--protocol tcp --dport 2380 --jump DROP", in+"--protocol tcp --sport 2380 --jump DROP"),
		firewall("cut-link", "the machine and the next one do not reach each other", "etcd-io/etcd#8129",
			`\breach`, in+"--source $NEXT --jump DROP"),
	}
}

func ofCertificates() []*Thing {
	pair := func(name, what, source string, apply func(*Round, *Machine) error) *Thing {
		return &Thing{name: name, what: what, source: source, words: certificate, undo: script(pairBack),
			apply: func(r *Round, machines []*Machine) error {
				if err := eachRuns(keepPair)(r, machines); err != nil {
					return err
				}
				return each(apply)(r, machines)
			}}
	}
	return []*Thing{
		pair("expire-certificate", "etcd's certificate has ended", "rancher/rancher#21278", redate(-48, -1)),
		pair("future-certificate", "etcd's certificate is not yet valid", "rancher/k3os#397", redate(24, 9000)),
		pair("wrong-key", "the key file gets the certificate", "etcd-io/etcd#7911", script("cat $CERT >$KEY")),
		pair("delete-certificate", "etcd's certificate and key are deleted", "cozystack/cozystack#671",
			script("rm $(readlink -f $CERT $KEY)")),
		pair("copy-certificate", "the certificate of another machine is copied here", "etcd-io/etcd#15949", copyPair),
		pair("other-authority", "the certificate is from a CA that the others lack", "apprenda/kismatic#630",
			script(newKey+" -subj /CN=$NAME -addext subjectAltName=DNS:$NAME,IP:$ADDRESS,IP:127.0.0.1"+
				" -keyout /root/new.key -out /root/new.crt; cat /root/new.key >$KEY; cat /root/new.crt >$CERT")),
	}
}

func ofEtcdctl() []*Thing {
	add := func(name, what, source, flags string) *Thing {
		return &Thing{name: name, what: what, source: source, machinesMax: 1, alsoInPods: true,
			apply: eachRuns(patiently + "patiently etcdctl member add stray --peer-urls https://10.77.0.99:2380 " + flags)}
	}
	all := []*Thing{
		add("add-learner", "a learner is added and never starts", "hcloud-k8s/terraform-hcloud-kubernetes#330", "--learner"),
		add("add-voter", "a voter is added and never starts", "k3s-io/k3s#11231", ""),
		{name: "remove-member", what: "the member is removed with etcdctl", source: "k3s-io/k3s#13498", machinesMax: 1,
			apply: eachRuns(patiently + `id=$(member_id)
				patiently etcdctl member remove $id`), destroysData: true, alsoInPods: true},
		{name: "update-member", what: "the peer URL changes from the name to the address", source: "etcd-io/etcd#1484",
			apply: eachRuns(patiently + `id=$(member_id)
				etcdctl member list | grep ^$id | cut -d, -f4 | tr -d ' ' >/root/peer-url
				patiently etcdctl member update $id --peer-urls https://$ADDRESS:2380`),
			undo: script("etcdctl member update $(member_id) --peer-urls $(cat /root/peer-url)"), words: `peer.URL`},
		{name: "enable-auth", what: "authentication is turned on with etcdctl", source: "coreos/etcd-operator#1051",
			apply: eachRuns(`etcdctl user add root:secret; etcdctl user get shop || etcdctl user add shop --no-password
				for user in root shop; do etcdctl user grant-role $user root; done; etcdctl auth enable`),
			undo: script("etcdctl auth disable"), words: `authentication`, machinesMax: 1, alsoInPods: true},
		{name: "compact", what: "all history is compacted", source: "kubernetes/kubernetes#118501", machinesMax: 1,
			apply: eachRuns(`etcdctl compact $(etcdctl get none -w fields | sed -n 's/"Revision" : //p')`), alsoInPods: true},
		{name: "defragment", what: "a cron job defragments the member", source: "gardener/etcd-backup-restore#1061",
			apply: eachRuns("etcdctl defrag"), alsoInPods: true},
		{name: "move-leader", what: "leadership moves to the next machine", source: "canonical/k8s-snap#2607",
			apply: each(func(r *Round, m *Machine) error { return moveLeader(r, m.next()) }), machinesMax: 1, alsoInPods: true},
		{name: "fill-quota", what: "a client writes until the quota is reached", source: "k3s-io/k3s#4787",
			apply: eachRuns(`for i in $(seq 60); do
				yes | head -c 1000000 | etcdctl put /filler/$i 2>/root/error || break; done; grep 'space exceeded' /root/error`),
			undo: script("etcdctl del --prefix /filler/"), words: `delete keys`, machinesMax: 1},
	}
	for _, thing := range all {
		thing.needsQuorum = true
	}
	return all
}

func ofPackages() []*Thing {
	const release = `3\.[57]\b|release|version`
	return []*Thing{
		{name: "newer-etcd", what: "a package brings the next minor release, without a restart",
			source: "kubernetes-sigs/kubespray#8556", apply: eachRuns(replaceEtcd + "replace /usr/local/lib/etcd-newer"),
			undo: script(etcdBack), words: release},
		{name: "older-etcd", what: "a rollback brings the former minor release, without a restart",
			source: "kubernetes-sigs/kubespray#8556", apply: eachRuns(replaceEtcd + "replace /usr/local/lib/etcd-older"),
			undo: script(etcdBack), words: release},
		{name: "remove-etcd", what: "an upgrade leaves the machine without etcd", source: "kubernetes-retired/kube-aws#1638",
			apply: eachRuns(replaceEtcd + "rm /usr/local/bin/etcd"), undo: script(etcdBack), words: `/usr/local/bin/etcd`},
		{name: "disable-unit", what: "an upgrade leaves the unit disabled", source: "Azure/acs-engine#2382",
			apply: eachRuns("systemctl disable $UNIT"), undo: script("systemctl enable --now --no-block $UNIT"),
			words: `disabled|not enabled|systemctl enable`},
		{name: "bad-option", what: "the owner's file gets an option that etcd refuses", source: "canonical/microk8s#5209",
			only: "adopted", apply: eachRuns("echo ETCD_SNAPSHOT_COUNT=many >>/etc/default/etcd"),
			undo: script("sed -i /=many/d /etc/default/etcd; restart"), words: `snapshot.count|/etc/default/etcd`},
	}
}

func ofCopies() []*Thing {
	return []*Thing{
		{name: "revert-disks", what: "the disks go back to their snapshots", source: "etcd-io/etcd#13509",
			apply: revertDisks, destroysData: true, takesTime: true},
		{name: "restore-files", what: "a backup tool puts back directories that it saved one after another",
			source: "velero-io/velero#4509", apply: restoreFiles, destroysData: true, takesTime: true},
		{name: "etcdutl-restore", what: "the member is restored from a snapshot with etcdutl", source: "etcd-io/website#671",
			apply: eachRuns(`etcdctl snapshot save /root/saved.db; stop; rm -r $DATA
				etcdutl snapshot restore /root/saved.db --data-dir $DATA; chown -R $OWNER: $DATA; start`), needsQuorum: true,
			destroysData: true, machinesMax: 1},
		{name: "clone-machine", what: "a copy of the machine boots beside it", source: "velero-io/velero#6328",
			apply: each(cloneMachine), undo: endClone, words: `\bcopy of\b`, machinesMax: 1},
		{name: "empty-snapshots", what: "the snapshots in the store have no bytes", source: "rancher/rancher#43539",
			apply:       eachRuns(`find $STORE -name '*.db.zst' -print -exec truncate --size 0 {} + | grep .`),
			machinesMax: 1, harmsBackup: true},
		{name: "clean-store", what: "a cleanup script empties the store", source: "rancherlabs/support-tools#189",
			apply: eachRuns("find $STORE -mindepth 1 -delete"), machinesMax: 1, harmsBackup: true},
	}
}

func ofDrains() []*Thing {
	const silent = `start it|server does not answer|bring .*back|not running`
	return []*Thing{
		{name: "stop-unit", what: "the unit is stopped for maintenance", source: "bitnami/charts#3190",
			apply: eachRuns("stop"), undo: script("start"), words: `start it|bring .*back|not running|systemctl start`},
		{name: "shut-down", what: "the machine is shut down", source: "gardener/etcd-druid#588", takesPower: true,
			apply: each(func(_ *Round, m *Machine) error { m.shutDown(); return nil }), machinesMax: 2,
			undo: func(_ *Round, m *Machine) error { m.boot(); return nil }, words: silent},
		{name: "reboot", what: "machines reboot one after another, and none waits for etcd", source: "etcd-io/etcd#9920",
			apply: each(func(_ *Round, m *Machine) error { m.shutDown(); m.boot(); return nil })},
		{name: "suspend", what: "the machine stands still and keeps its connections", source: "etcd-io/etcd#14338",
			apply: each(func(_ *Round, m *Machine) error { m.suspend(true); return nil }), takesPower: true,
			undo: func(_ *Round, m *Machine) error { m.suspend(false); return nil }, words: silent, machinesMax: 2},
	}
}

func ofAutoscalers() []*Thing {
	return []*Thing{
		{name: "terminate", what: "the machine is deleted without leaving the cluster", source: "k3s-io/k3s#3513",
			apply: each(terminate), machinesMax: 2, takesPower: true, destroysData: true, destroysFiles: true},
		{name: "recreate", what: "the machine is built anew under its name and address, and joins", source: "coreos/bugs#250",
			apply: each(recreate), needsQuorum: true, machinesMax: 1, destroysData: true, destroysFiles: true},
		{name: "add-machine", what: "a fourth machine joins", source: "kubernetes-sigs/kubespray#11592",
			apply: each(addMachine), needsQuorum: true, machinesMax: 1},
		{name: "kill-etcd", what: "the kernel kills etcd for its memory", source: "gardener/etcd-backup-restore#115",
			apply: eachRuns("pkill -KILL --exact etcd")},
	}
}

func ofSidecars() []*Thing {
	// The program starts while the unit is stopped.
	sidecar := func(name, what, source, words, program string) *Thing {
		return &Thing{name: name, what: what, source: source, words: words,
			apply: eachRuns("stop; systemd-run --property Type=exec --unit " + name + " " + program +
				"; sleep 1; systemctl is-active " + name + "; start"),
			undo: script("! systemctl is-active " + name + " || systemctl stop " + name)}
	}
	return []*Thing{
		sidecar("hold-lock", "a backup program holds the lock of the database", "etcd-io/etcd#12419",
			`\block|another process`, "flock $DATA/member/snap/db sleep infinity"),
		sidecar("take-port", "another program listens on the peer port", "etcd-io/etcd#13005",
			`in use`, "systemd-socket-activate --accept --listen 2380 true"),
		unitSetting("proxy", "the unit gets the company's proxy", "etcd-io/etcd#9763", `proxy`,
			"Environment=https_proxy=http://10.77.0.254:3128 HTTPS_PROXY=http://10.77.0.254:3128"),
		unitSetting("few-files", "the unit may open few files", "etcd-io/etcd#12603",
			`open files|descriptor|NOFILE`, "LimitNOFILE=160"),
	}
}
