// The place kubeadm: the nodes of tests/deploy/kubeadm_nodes.py, whose static pods were adopted. The
// client reaches their etcd only through the API servers. A key is a ConfigMap there.

package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const (
	kubeadm       = "kubeadm"
	kubeadmPKI    = "/etc/kubernetes/pki"
	etcdManifest  = "/etc/kubernetes/manifests/etcd.yaml"
	configMapName = "shop-" // and the number of the key
)

// These need the files of the place adopted, or a `kubeadm join` or a new address for a node.
var thingsUnfitForKubeadm = strings.Fields(`chown-data chown-member newer-etcd older-etcd remove-etcd
	bad-option lost-options new-address clone-machine terminate recreate add-machine enable-auth`)

// Kubeadm nodes are adopted as in docs/servers/kubeadm.md.
type Kubeadm struct{ Adopted }

func (Kubeadm) variables() string {
	return fmt.Sprintf("UNIT=etcd OWNER=root DATA=/var/lib/etcd/data CERT=%[1]s/etcd/peer.crt KEY=%[1]s/etcd/peer.key",
		kubeadmPKI)
}

func (Kubeadm) authority(m *Machine) (string, string) {
	return m.path(kubeadmPKI + "/etcd/ca.crt"), m.path(kubeadmPKI + "/etcd/ca.key")
}

func (Kubeadm) provision(m *Machine) {
	check(host(`cp -r "$1/node/etc" "$2/upper"`, m.site.options.kubeadm, m.dir))
}

func (Kubeadm) found(machines []*Machine) error {
	first := machines[0]
	for _, m := range machines {
		if err := m.do(`rm -f /usr/lib/systemd/system/etcd.service /etc/init.d/etcd; systemctl daemon-reload
			cd /opt/kubernetes; for name in kubeadm kubelet kubectl; do ln -sf $PWD/node/bin/$name /usr/bin; done
			sed 's|"local": {|&"dataDir": "/var/lib/etcd/data", |' node/kubeadm.yaml >/root/kubeadm.yaml
			systemctl enable --now containerd kubelet
			for image in images/*.tar; do ctr --namespace k8s.io images import $image; done`); err != nil {
			return err
		}
	}
	key := " --certificate-key " + strings.Repeat("0", 64)
	printed, err := first.run(commandTime, `kubeadm init --config /root/kubeadm.yaml >&2
		kubeadm init phase upload-certs --upload-certs`+key+`; kubeadm token create --print-join-command`)
	if err != nil {
		return fmt.Errorf("%w: %s", err, printed)
	}
	for _, m := range machines[1:] {
		if err := m.do(tail(printed, 1) + key + " --control-plane --skip-phases preflight " +
			"--apiserver-advertise-address " + m.address()); err != nil {
			return err
		}
	}
	// The client needs no controllers, and two cores have no time for them.
	for _, m := range machines {
		if err := m.do("cd /etc/kubernetes/manifests; rm kube-controller-manager.yaml kube-scheduler.yaml"); err != nil {
			return err
		}
	}
	check(host(`mkdir "$2"; cd "$1"; cp etcd/ca.crt "$2"; cp ca.crt "$2/api.crt"
		cp etcd/healthcheck-client.crt "$2/tls.crt"; cp etcd/healthcheck-client.key "$2/tls.key"
		sed -n 's/.*client-.*-data: //p' ../admin.conf | base64 -d >"$2/admin.pem"`,
		first.path(kubeadmPKI), first.site.clientDir()))
	return adoptAll(machines)
}

func ofKubeadm() []*Thing {
	return []*Thing{
		{name: "manifest-back", what: "kubeadm writes the static pod of etcd again", only: kubeadm,
			source: "kubernetes-sigs/kubespray#9773", machinesMax: 1,
			apply: eachRuns("cp /etc/quorate/kubeadm/etcd.yaml " + etcdManifest),
			undo:  script("quorate adopt apply"), words: `etcd\.yaml is back.*quorate adopt apply`},
	}
}

func (c *Client) usesAPI() bool { return c.site.place == places[kubeadm] }

// callAPI lists the ConfigMaps, or creates the one in `body`.
func (c *Client) callAPI(m *Machine, limit time.Duration, body []byte, answer any) error {
	dir, roots := c.site.clientDir(), x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile(dir + "/api.crt")))
	client := http.Client{Timeout: limit, Transport: &http.Transport{DisableKeepAlives: true,
		TLSClientConfig: &tls.Config{RootCAs: roots,
			Certificates: []tls.Certificate{must(tls.LoadX509KeyPair(dir+"/admin.pem", dir+"/admin.pem"))}}}}
	method := map[bool]string{true: http.MethodGet, false: http.MethodPost}[body == nil]
	request := must(http.NewRequest(method, "https://"+m.address()+":6443/api/v1/namespaces/default/configmaps",
		bytes.NewReader(body)))
	request.Header.Set("Content-Type", "application/json")
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode >= 300 {
		return fmt.Errorf("%s: %s: %v", response.Status, text, err)
	}
	return json.Unmarshal(text, answer)
}

// ConfigMap has the fields that the client uses.
type ConfigMap struct {
	Metadata struct {
		Name            string `json:"name"`
		ResourceVersion string `json:"resourceVersion,omitempty"`
	} `json:"metadata"`
	Data map[string]string `json:"data"`
}

func (c *Client) createConfigMap(m *Machine, w Write) (revision int64, err error) {
	object := ConfigMap{Data: map[string]string{"value": w.value}}
	object.Metadata.Name = configMapName + strings.TrimPrefix(w.key, keyPrefix)
	if err = c.callAPI(m, requestTime, must(json.Marshal(object)), &object); err != nil {
		return 0, err
	}
	return strconv.ParseInt(object.Metadata.ResourceVersion, 10, 64)
}

// listConfigMaps is consistent: an API server answers it only with a quorum.
func (c *Client) listConfigMaps(m *Machine) (map[string]string, error) {
	var list struct{ Items []ConfigMap }
	err := c.callAPI(m, 2*requestTime, nil, &list)
	content := map[string]string{}
	for _, object := range list.Items {
		content[keyPrefix+strings.TrimPrefix(object.Metadata.Name, configMapName)] = object.Data["value"]
	}
	return content, err
}

var storedValue = regexp.MustCompile(`value \d+`)

// keysOfConfigMaps takes the content of etcd's database.
func keysOfConfigMaps(stored map[string]string) map[string]string {
	content := map[string]string{}
	for key, object := range stored {
		if number, isOne := strings.CutPrefix(key, "/registry/configmaps/default/"+configMapName); isOne {
			content[keyPrefix+number] = storedValue.FindString(object)
		}
	}
	return content
}
