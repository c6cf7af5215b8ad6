// Things that an owner does with Quorate's own commands, which promise a limit.

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	etcd "go.etcd.io/etcd/client/v3"
)

const removeClientName = "remove-client"

func ofPromises() []*Thing {
	return []*Thing{
		{name: removeClientName, what: "a client is added, used and removed", source: "docs/servers/clients.md",
			apply: each(removeClient), machinesMax: 1, needsQuorum: true, alsoInPods: true, needsOwnUsers: true},
		{name: "fail-switch", what: "the cluster migrates to another one, and --then fails", source: "docs/migration.md",
			apply: each(failSwitch), machinesMax: 1, needsQuorum: true, alsoInPods: true},
	}
}

// RemovedClient keeps the certificate that it had before its removal.
type RemovedClient struct {
	*Client
	revision int64 // of its last write
}

// removeClient first gives the generator's client the role root, which that client needs for the
// other things once the removal has turned authentication on.
func removeClient(r *Round, m *Machine) error {
	quorate := r.site.platform.quorate
	add := `install -d -o quorate /srv/gone; quorate client add gone --all-keys --to /srv/gone
		show() { cat /srv/gone/$1; }`
	if isOfPods(r.plan.place) {
		add = `upgrade --set 'quorate.clients={shop,gone}'
			k wait --for 'jsonpath={.data}' secret/db-client-gone --timeout 3m
			` + quorate("client add gone --all-keys") + `
			show() { k get secret db-client-gone --template "{{index .data \"$1\" | base64decode}}"; }`
	}
	output, err := m.run(commandTime, m.script(`etcdctl user get shop || etcdctl user add shop --no-password
		etcdctl user grant-role shop root
		`+add+`
		for file in ca.crt tls.crt tls.key; do echo "@$file@"; show $file; done`))
	if err != nil {
		return fmt.Errorf("%w: %s", err, tail(output, 3))
	}
	gone := &RemovedClient{Client: &Client{site: r.site, dir: filepath.Join(r.site.dir, "gone")}}
	check(os.MkdirAll(gone.dir, 0o700))
	for _, file := range []string{"ca.crt", "tls.crt", "tls.key"} {
		_, rest, _ := strings.Cut(output, "@"+file+"@")
		text, _, _ := strings.Cut(rest, "@")
		check(os.WriteFile(filepath.Join(gone.dir, file), []byte(text), 0o600))
	}
	works := eventually(r.options.patience, pollPeriod, func() bool {
		gone.revision, err = gone.send(m, []Write{{key: "/gone", value: "before"}}, nil)
		return err == nil
	})
	if works {
		err = m.do(quorate("client remove gone"))
	}
	if err != nil {
		gone.close()
		return err
	}
	r.removed = gone
	r.checkRemovedClient(r.site.named("abc"))
	return nil
}

func (r *Round) checkRemovedClient(machines []*Machine) {
	if r.removed == nil {
		return
	}
	for _, m := range machines {
		if !m.runs() {
			continue
		}
		ctx, cancel := context.WithTimeout(context.Background(), requestTime)
		_, err := r.removed.of(m).Get(ctx, "/gone", etcd.WithSerializable())
		cancel()
		if err == nil {
			r.fail(removalHolds, "it reads through %s", m.name)
		}
		if _, err = r.removed.send(m, []Write{{key: "/gone", value: "after"}}, nil); err == nil {
			r.fail(removalHolds, "it writes through %s", m.name)
		}
	}
}

// A migration needs an empty cluster, so the round's cluster is the source. The new one runs on the
// machine, or for pods on this system, and is gone when the script ends.
const failedSwitch = `new=$(mktemp -d /var/tmp/new-XXXXXX); forward=
	trap 'quorate down --dir $new/up >/dev/null 2>&1 || true; test -z "$forward" || kill $forward; rm -rf $new' EXIT
	client=$(dirname $ETCDCTL_CERT); mkdir $new/old; cp $client/ca.crt $new/old
	cp $client/tls.crt $new/old/client.crt; cp $client/tls.key $new/old/client.key
	base=$((20000 + $$ % 100 * 100)); old=2379
	if test -n "$POD"; then
		old=$((base + 99)); kubectl --namespace $SPACE port-forward pod/$POD $old:2379 >$new/forward 2>&1 & forward=$!
		for _ in $(seq 100); do grep -q Forwarding $new/forward || sleep 0.1; done
	fi
	quorate up --detach --replicas 1 --dir $new/up --port-base $base </dev/null
	quorate wait --dir $new/up
	id=$(quorate migrate plan https://127.0.0.1:$old --cert-dir $new/old --dir $new/up | sed -n 's/.*--approve \([^ ]*\).*/\1/p')
	quorate migrate apply --approve "$id" --then false --dir $new/up || true
	. $new/up/client.env
	etcdctl get /late >/dev/null
	if etcdctl put /late x; then echo copy is open; else echo copy is closed; fi`

func failSwitch(r *Round, m *Machine) error {
	output, err := m.run(commandTime, m.script(failedSwitch))
	r.log("%s", indented(tail(output, 25)))
	if err != nil {
		return err
	}
	if !strings.Contains(output, "running: false") {
		return errors.New("the migration has not come to its switch")
	}
	// No client has used the copy, so the source must be open.
	r.mustWrite("after the switch has failed")
	if !strings.Contains(output, "copy is closed") {
		r.fail(oneStoreIsOpen, "the source and the copy both take them")
	}
	return nil
}
