# Sourced: the control plane and the network that connects all nodes. Both are in a network namespace with the
# name of the cluster, which is also the nodes' router:
#   10.200.0.0/24   the bridge "nodes": the API server at .1, node N at .10 + N
#   10.244.N.0/24   the pods of node N
#   10.96.0.0/16    services; those of the API and of DNS are addresses of this namespace, so pods
#                   reach them even where kube-proxy does not work
# With IPv6 alone these are fd00:200::/64, fd00:244:N::/64 and fd00:96::/112.

# Sets the addresses for $ip_family, which is 4 or 6.
choose_addresses() {
    if ((ip_family == 6)); then
        node_prefix=fd00:200:: service_prefix=fd00:96:: host_bits=64 all_addresses=::/0
        pod_range=fd00:244::/32 service_range=fd00:96::/112 node_pods=fd00:244:%d::/64
        forwarding=net.ipv6.conf.all.forwarding=1 iptables=ip6tables
    else
        node_prefix=10.200.0. service_prefix=10.96.0. host_bits=24 all_addresses=0.0.0.0/0
        pod_range=10.244.0.0/16 service_range=10.96.0.0/16 node_pods=10.244.%d.0/24
        forwarding=net.ipv4.ip_forward=1 iptables=iptables
    fi
    api_address=${node_prefix}1
    dns_address=${service_prefix}10
    service_api_address=${service_prefix}1
}

ip_family=4 domain=cluster.local
# shellcheck source=/dev/null
[[ ! -r $home/network ]] || . "$home/network"
choose_addresses

# An address as a URL has it.
as_host() {
    if [[ $1 == *:* ]]; then echo "[$1]"; else echo "$1"; fi
}

# Without the search for duplicates, which keeps an IPv6 address unusable for a second.
make_netns() {
    ip netns add "$1"
    ((ip_family == 4)) || nsenter --net="/run/netns/$1" sysctl --quiet --write net.ipv6.conf.default.accept_dad=0
}

# The address of the API server that only DNS uses.
dns_api_address=127.0.0.1

in_plane() {
    # Not `ip netns exec`: it mounts a new /sys, without the cgroups below it.
    nsenter --net="/run/netns/$cluster" "$@"
}

# The environment for programs of a person or a test: the cluster's own kubectl and helm, as administrator,
# without a proxy.
use_cluster() {
    export KUBECONFIG=$home/pki/admin.kubeconfig QUORATE_KUBE_HOME=$home QUORATE_KUBE_DOMAIN=$domain NO_PROXY='*' no_proxy='*'
    export PATH=$home/programs/kubernetes:$home/programs/helm:$PATH
}

# Wraps a program so that the cluster's DNS resolves names, for this program alone. Nodes that it starts
# create their namespaces below /run/netns, which all processes must see: so only the mount that has
# resolv.conf is made private.
# shellcheck disable=SC2016
with_names=(unshare --mount --propagation unchanged -- bash -c '
file=$(realpath /etc/resolv.conf)
mount --make-private "$(findmnt --noheadings --first-only --output TARGET --target "$file")"
mount --bind "$0" "$file"
exec "$@"' "$home/resolv.conf")

kubectl() (
    use_cluster
    in_plane kubectl "$@"
)

make_key() {
    openssl ecparam -name prime256v1 -genkey -noout -out "$1"
}

# certificate NAME SUBJECT [SUBJECT_ALTERNATIVE_NAMES] [API_ADDRESS]: key, certificate and a kubeconfig with
# both.
# The serial number is random: openssl's own counter is a file that two processes at once would damage.
certificate() {
    local pki=$home/pki name=$1 subject=$2 names=${3-} api=${4:-$api_address}
    make_key "$pki/$name.key"
    openssl req -new -key "$pki/$name.key" -subj "$subject" -out "$pki/$name.csr"
    printf '%s\n' extendedKeyUsage=serverAuth,clientAuth ${names:+"subjectAltName=$names"} >"$pki/$name.ext"
    openssl x509 -req -in "$pki/$name.csr" -CA "$pki/ca.crt" -CAkey "$pki/ca.key" -days 30 \
        -set_serial "0x$(openssl rand -hex 8)" -extfile "$pki/$name.ext" -out "$pki/$name.crt" 2>/dev/null
    cat >"$pki/$name.kubeconfig" <<END
apiVersion: v1
kind: Config
current-context: quorate
contexts: [{name: quorate, context: {cluster: quorate, user: quorate}}]
clusters:
- name: quorate
  cluster:
    server: https://$(as_host "$api")
    certificate-authority-data: $(base64 --wrap=0 "$pki/ca.crt")
users:
- name: quorate
  user:
    client-certificate-data: $(base64 --wrap=0 "$pki/$name.crt")
    client-key-data: $(base64 --wrap=0 "$pki/$name.key")
END
}

make_pki() {
    local pki=$home/pki
    make_key "$pki/ca.key"
    openssl req -x509 -new -key "$pki/ca.key" -subj /CN=quorate-kube -days 30 -out "$pki/ca.crt"
    make_key "$pki/service-accounts.key"
    openssl pkey -in "$pki/service-accounts.key" -pubout -out "$pki/service-accounts.pub"
    certificate apiserver /CN=kube-apiserver \
        "DNS:kubernetes,DNS:kubernetes.default,DNS:kubernetes.default.svc,DNS:kubernetes.default.svc.$domain,IP:$dns_api_address,IP:$service_api_address,IP:$api_address"
    certificate admin /O=system:masters/CN=admin
    certificate dns /O=system:masters/CN=dns "" "$dns_api_address"
    certificate controllers /CN=system:kube-controller-manager
    certificate scheduler /CN=system:kube-scheduler
    certificate proxy /CN=system:kube-proxy
}

make_plane_network() {
    make_netns "$cluster"
    in_plane ip link set lo up
    in_plane ip addr add "$service_api_address" dev lo
    in_plane ip addr add "$dns_address" dev lo
    in_plane ip link add nodes type bridge
    in_plane ip addr add "$api_address/$host_bits" dev nodes
    in_plane ip link set nodes up
    in_plane sysctl --quiet --write "$forwarding"
}

api_is_ready() {
    kubectl get --raw /readyz --request-timeout=2s
}

await_api() {
    await 60 "the API server was not ready" api_is_ready
}

# Logs only the requests of pods to the API; tests and benchmarks read this log.
write_audit_policy() {
    cat >"$home/audit-policy.yaml" <<END
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- {level: None, userGroups: ["system:serviceaccounts:kube-system"]}
- {level: Metadata, userGroups: ["system:serviceaccounts"]}
- {level: None}
END
}

define_plane() {
    local programs=$home/programs/kubernetes pki=$home/pki credentials
    write_audit_policy
    define etcd nsenter --net="/run/netns/$cluster" etcd --data-dir "$home/etcd" \
        --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379 \
        --listen-peer-urls http://127.0.0.1:2380

    # Port 443, so that the service `kubernetes` needs no translation of ports.
    define apiserver nsenter --net="/run/netns/$cluster" "$programs/kube-apiserver" \
        --etcd-servers=http://127.0.0.1:2379 --bind-address="${all_addresses%/0}" --secure-port=443 \
        --advertise-address="$api_address" --endpoint-reconciler-type=master-count \
        --service-cluster-ip-range="$service_range" --authorization-mode=Node,RBAC --allow-privileged=true \
        --client-ca-file="$pki/ca.crt" --tls-cert-file="$pki/apiserver.crt" --tls-private-key-file="$pki/apiserver.key" \
        --service-account-issuer=https://kubernetes.default.svc."$domain" \
        --service-account-key-file="$pki/service-accounts.pub" \
        --service-account-signing-key-file="$pki/service-accounts.key" \
        --kubelet-client-certificate="$pki/admin.crt" --kubelet-client-key="$pki/admin.key" \
        --kubelet-preferred-address-types=InternalIP \
        --audit-policy-file="$home/audit-policy.yaml" --audit-log-path="$home/audit.log"

    # A dead node is noticed after 10 s instead of 40: tests wait for it.
    credentials=$pki/controllers.kubeconfig
    define controllers nsenter --net="/run/netns/$cluster" "$programs/kube-controller-manager" \
        --kubeconfig="$credentials" --authentication-kubeconfig="$credentials" --authorization-kubeconfig="$credentials" \
        --bind-address=127.0.0.1 --leader-elect=false --use-service-account-credentials=true \
        --service-account-private-key-file="$pki/service-accounts.key" --root-ca-file="$pki/ca.crt" \
        --pvclaimbinder-sync-period=1s --node-monitor-period=1s --node-monitor-grace-period=10s

    # The scheduler may miss that a claim was bound while it looked at the pod. By default it tries again only
    # after 5 minutes.
    credentials=$pki/scheduler.kubeconfig
    define scheduler nsenter --net="/run/netns/$cluster" "$programs/kube-scheduler" \
        --kubeconfig="$credentials" --authentication-kubeconfig="$credentials" --authorization-kubeconfig="$credentials" \
        --bind-address=127.0.0.1 --leader-elect=false --pod-max-in-unschedulable-pods-duration=10s

    cat >"$home/Corefile" <<END
.:53 {
    bind $dns_address
    errors
    ready $(as_host "$dns_address"):8181
    kubernetes $domain in-addr.arpa ip6.arpa {
        kubeconfig $pki/dns.kubeconfig
        pods insecure
        ttl 1
    }
}
END
    printf 'nameserver %s\nsearch svc.%s %s\n' "$dns_address" "$domain" "$domain" >"$home/resolv.conf"
    define dns nsenter --net="/run/netns/$cluster" "$home/programs/coredns/coredns" -conf "$home/Corefile"
    define volumes nsenter --net="/run/netns/$cluster" "$root/tools/kube/volumes" "$home"
}

start_plane() {
    make_pki
    make_plane_network
    define_plane
    start etcd
    start apiserver
    await_api
    start controllers
    start scheduler
    start dns
    start volumes
    kubectl apply --filename "$root/tools/kube/storage-classes.yaml" >/dev/null
}

# Drops the packets instead of refusing them: DNS keeps its data, and notices the cut only after a while.
dns_is_cut() {
    in_plane iptables --check OUTPUT --destination "$dns_api_address" --protocol tcp "$1" 443 --jump DROP 2>/dev/null
}

cut_dns() {
    local port
    for port in --dport --sport; do
        dns_is_cut "$port" || in_plane iptables --append OUTPUT --destination "$dns_api_address" --protocol tcp "$port" 443 --jump DROP
    done
}

heal_dns() {
    local port
    for port in --dport --sport; do
        ! dns_is_cut "$port" || in_plane iptables --delete OUTPUT --destination "$dns_api_address" --protocol tcp "$port" 443 --jump DROP
    done
}

# Copies the host's etcd while it runs, as a backup of a real one would.
save_host_etcd() {
    local file=$1
    ! is_gone etcd || die "the host's etcd is not running; run host-etcd-start first"
    ETCDCTL_API=3 in_plane etcdctl --endpoints=http://127.0.0.1:2379 snapshot save "$file" >"$home/log/save.log" 2>&1 ||
        die "the host's etcd was not copied to $file; see $home/log/save.log"
}

# The API server is restarted with its store, since its caches would have objects that no longer exist.
# Controllers and scheduler are restarted too, as Kubernetes advises: they may watch from a resourceVersion
# that the store has not reached yet, and would miss all changes until then. Kubelets and pods run on with the
# state that they have.
restore_host_etcd() {
    local file=$1 part
    [[ -r $file ]] || die "cannot read $file"
    rm -rf "$home/etcd.restored"
    ETCDCTL_API=3 etcdctl snapshot restore "$file" --data-dir "$home/etcd.restored" >"$home/log/restore.log" 2>&1 ||
        die "$file is not a snapshot from host-etcd-save; see $home/log/restore.log"
    stop apiserver
    stop etcd
    rm -rf "$home/etcd"
    mv "$home/etcd.restored" "$home/etcd"
    start etcd
    start apiserver
    await_api
    for part in controllers scheduler; do
        stop "$part"
        start "$part"
    done
}
