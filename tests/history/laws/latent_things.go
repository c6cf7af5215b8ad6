// Things that leave the running etcd alone, and show at its next start or at the next boot.

package main

func ofLatentFaults() []*Thing {
	const (
		units   = "/etc/systemd/system/"
		unit    = units + "$UNIT.service"
		dropIns = unit + ".d/"
		// It does not disturb a unit that still runs.
		revive = "\nsystemctl daemon-reload; systemctl reset-failed; start"
	)
	return []*Thing{
		{name: "data-in-memory", what: "the data moves to a tmpfs, for speed", source: "etcd-io/etcd#12483",
			apply: onData(`stop; mv $DATA/member /root/member
				mount -t tmpfs -o size=1G,mode=700 tmpfs $DATA; chown $OWNER: $DATA/.
				cp -a --sparse=always /root/member $DATA/; rm -r /root/member; start`),
			undo: script(`if test "$(stat --file-system --format %T $DATA/.)" = tmpfs; then
				stop; cp -a --sparse=always $DATA/. /root/from-memory; umount --lazy $DATA
				cp -a /root/from-memory/. $DATA/; rm -r /root/from-memory; start; fi`),
			words: `tmpfs|in memory`, destroysData: true, machinesMax: 1},
		{name: "proxy-directory", what: "a start as a proxy has left its directory beside the member's",
			source: "etcd-io/etcd#3827", apply: onData("install -d -o $OWNER $DATA/proxy"),
			undo: script("rm -rf $DATA/proxy" + revive), words: `/proxy\b|proxy director`},
		{name: "unit-in-run", what: "the unit's file is where a boot does not find it", source: "rancher/rancher#38106",
			apply: eachRuns("cp " + unit + " /root/unit; mv " + unit + " /run/systemd/system; systemctl daemon-reload"),
			undo:  script("cp /root/unit " + unit + "; rm -f /run/systemd/system/$UNIT.service" + revive),
			words: `unit.s file|unit file|/run/systemd|(quorate|etcd)\.service.*(missing|not found|not be found)`},
		{name: "lost-requirement", what: "the unit requires another one, whose package was removed",
			source: "kubernetes/kubernetes#106403",
			apply:  eachRuns(`printf '[Unit]\nRequires=old-runtime.service\n' >` + dropIns + "runtime.conf; systemctl daemon-reload"),
			undo:   script("rm -f " + dropIns + "runtime.conf" + revive), words: `old-runtime|runtime\.conf`},
		{name: "lost-options", what: "an installer writes the owner's file anew, without the addresses to listen on",
			source: "k3s-io/k3s#7593", only: "adopted",
			apply: eachRuns("grep ^ETCD_LISTEN_ /etc/default/etcd >/root/options; sed -i /^ETCD_LISTEN_/d /etc/default/etcd"),
			undo:  script("cat /root/options >>/etc/default/etcd; restart"), words: `listen.(peer|client).urls|/etc/default/etcd`},
		{name: "option-twice", what: "an upgrade of the unit sets an option both as a flag and as a variable",
			source: "flatcar/Flatcar#547", only: "adopted",
			apply: eachRuns("sed -i '/^ExecStart=./s/$/ --max-txn-ops=256/' " + unit + " " + dropIns + `zz-quorate.conf
				printf '[Service]\nEnvironment=ETCD_MAX_TXN_OPS=256\n' >` + dropIns + "vendor.conf; systemctl daemon-reload"),
			undo:  script("rm -f " + dropIns + "vendor.conf; restart"),
			words: `max.txn.ops|shadowed|conflicting environment|vendor\.conf|Environment of \S+ was changed`},
		{name: "empty-ca-key", what: "the key of the cluster's CA has no bytes", source: "k3s-io/k3s#7559", only: "servers",
			apply: eachRuns("test -s $OWN/pki/ca.key; cp -L $OWN/pki/ca.key /root/ca.key; truncate --size 0 $OWN/pki/ca.key"),
			undo:  script("test -s $OWN/pki/ca.key || cat /root/ca.key >$OWN/pki/ca.key" + revive), words: `ca\.key`},
	}
}
