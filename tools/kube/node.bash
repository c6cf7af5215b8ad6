# Sourced: nodes. Node N is a network namespace CLUSTER-nodeN with one virtual cable to the bridge of the
# control plane. In it runs node-init, as process 1 of a process and a mount namespace of its own. Killing
# node-init is like a power loss: it kills all processes of the node, down to the last container, and removes
# its mounts. All files that kubelets and containerd leave on a machine stay in the node's directory.

nodes() {
    local dir
    for dir in "$home"/node*/; do [[ -d $dir ]] && basename "$dir"; done | sort --version-sort
}

# Fails when there is no such node, and lists the nodes.
check_node() {
    [[ -n ${1-} && -d $home/$1 && $1 == node* ]] || die "no node ${1:-named}; available: $(nodes | paste -sd' ')"
}

node_number() {
    echo "${1#node}"
}

pods_of() {
    # shellcheck disable=SC2059
    printf "$node_pods" "$1"
}

is_running() {
    pid_of "$1-init" >/dev/null
}

in_node() {
    local pid node=$1
    shift
    pid=$(pid_of "$node-init") || die "$node is not running"
    nsenter --target "$pid" --mount --pid --net -- "$@"
}

make_node_network() {
    local node=$1 number netns
    number=$(node_number "$node")
    netns=$cluster-$node
    # A start that failed leaves its namespace, and the kernel takes its time to remove the link of a deleted one.
    remove_netns "$netns"
    in_plane ip link delete "$node" 2>/dev/null || true # usually it is gone already
    make_netns "$netns"
    # The same MAC address each time, or the other nodes keep sending to the old one.
    in_plane ip link add "$node" type veth peer name eth0 netns "$netns" \
        address "$(printf '02:00:00:00:00:%02x' "$number")"
    in_plane ip link set "$node" master nodes up
    in_plane ip route replace "$(pods_of "$number")" via "$node_prefix$((10 + number))"
    nsenter --net="/run/netns/$netns" ip link set lo up
    nsenter --net="/run/netns/$netns" ip addr add "$node_prefix$((10 + number))/$host_bits" dev eth0
    nsenter --net="/run/netns/$netns" ip link set eth0 up
    nsenter --net="/run/netns/$netns" ip route add default via "$api_address"
    nsenter --net="/run/netns/$netns" sysctl --quiet --write "$forwarding"
}

# The paths of a control group, one in each hierarchy: many with version 1, one with version 2.
cgroups_named() {
    local hierarchy
    for hierarchy in $(findmnt --noheadings --raw --types cgroup,cgroup2 --output TARGET); do
        echo "$hierarchy/$1"
    done
}

# The kubelet needs its root group in every hierarchy before it starts, and in a group with an empty cpuset no
# process can run.
make_node_cgroups() {
    local group parent name
    for group in $(cgroups_named "$cluster-$1"); do
        parent=${group%/*}
        mkdir -p "$group"
        for name in cpuset.cpus cpuset.mems; do
            [[ ! -e $parent/$name || ! -e $group/$name ]] || cat "$parent/$name" >"$group/$name"
        done
        if [[ -e $parent/cgroup.subtree_control ]]; then
            for name in $(<"$parent/cgroup.controllers"); do
                echo "+$name" >"$parent/cgroup.subtree_control"
                echo "+$name" >"$group/cgroup.subtree_control"
            done
        fi
    done
}

remove_tree_of_cgroups() {
    find "$1" -depth -type d -exec rmdir {} + 2>/dev/null || true
    [[ ! -d $1 ]]
}

# A group can be removed a moment after its last process was reaped, not before.
remove_node_cgroups() {
    local group
    for group in $(cgroups_named "$cluster-$1"); do
        [[ ! -d $group ]] || await 10 "$group is still in use" remove_tree_of_cgroups "$group"
    done
}

# The paths are those that the node sees (node-init).
configure_node() {
    local node=$1 number dir=$home/$1
    number=$(node_number "$node")
    mkdir -p "$dir"/{etc/cni,lib,log,tmp}
    certificate "$node" "/O=system:nodes/CN=system:node:$node"
    cp "$home/pki/ca.crt" "$home/pki/proxy.kubeconfig" "$dir/etc/"
    cp "$home/pki/$node.kubeconfig" "$dir/etc/kubelet.kubeconfig"
    : >"$dir/etc/resolv.conf"
    cat >"$dir/etc/cni/10-pods.conflist" <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{
  "type": "bridge", "bridge": "cni0", "isGateway": true, "hairpinMode": true,
  "ipam": {"type": "host-local", "ranges": [[{"subnet": "$(pods_of "$number")"}]], "routes": [{"dst": "$all_addresses"}]}}]}
END
    # restrict_oom_score_adj: machines that are guests often lack CAP_SYS_RESOURCE, and without it
    # runc fails to make any sandbox ("can't get final child's PID from pipe").
    cat >"$dir/etc/containerd.toml" <<END
version = 2
[plugins."io.containerd.internal.v1.opt"]
  path = "/var/lib/containerd/opt"
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/pause:1"
  restrict_oom_score_adj = true
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/usr/lib/cni"
    conf_dir = "/run/quorate/etc/cni"
END
    # Full disks are a problem of this machine, so no pod is evicted for them. Containers that die are started
    # again within a second, not after ten and more: tests wait for it.
    cat >"$dir/etc/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication:
  anonymous: {enabled: false}
  webhook: {enabled: false}
  x509: {clientCAFile: /run/quorate/etc/ca.crt}
authorization: {mode: AlwaysAllow}
cgroupDriver: cgroupfs
cgroupRoot: /$cluster-$node
clusterDNS: ["$dns_address"]
clusterDomain: $domain
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
crashLoopBackOff: {maxContainerRestartPeriod: 1s}
evictionHard:
  memory.available: 0%
  nodefs.available: 0%
  nodefs.inodesFree: 0%
  imagefs.available: 0%
  imagefs.inodesFree: 0%
failCgroupV1: false
failSwapOn: false
featureGates: {KubeletCrashLoopBackOffMax: true}
imageGCHighThresholdPercent: 100
nodeLeaseDurationSeconds: 8
nodeStatusUpdateFrequency: 2s
resolvConf: /run/quorate/etc/resolv.conf
END
    cat >"$dir/etc/proxy.yaml" <<END
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: iptables
clusterCIDR: "$pod_range"
hostnameOverride: $node
clientConnection: {kubeconfig: /run/quorate/etc/proxy.kubeconfig}
conntrack: {maxPerCore: 0, min: 0}
iptables: {minSyncPeriod: 100ms}
END
    define "$node" nsenter --net="/run/netns/$cluster-$node" \
        unshare --mount --propagation slave --pid --fork --kill-child \
        "$root/tools/kube/node-init" "$home" "$node" "$node_prefix$((10 + number))"
}

start_node() {
    rm -f "$home/pids/$1-init"
    make_node_network "$1"
    make_node_cgroups "$1"
    start "$1"
    await 10 "$1 did not start" test -e "$home/pids/$1-init"
}

# A power loss also removes firewall, bridges, routes and control groups. A kubelet that finds groups without
# containers spends three seconds on each before it is ready.
stop_node() {
    stop "$1-init"
    stop "$1"
    remove_netns "$cluster-$1"
    remove_node_cgroups "$1"
}

netns_is_empty() {
    local pids
    pids=$(ip netns pids "$1")
    [[ -z $pids ]] || kill -KILL $pids 2>/dev/null || true
    [[ -z $pids ]]
}

# Kills the processes that are still in the namespace: only those of this cluster can be there.
remove_netns() {
    [[ -e /run/netns/$1 ]] || return 0
    await 10 "processes are left in the network namespace $1" netns_is_empty "$1"
    ip netns delete "$1"
}

# import_image ARCHIVE: imports it into all nodes in parallel.
import_image() {
    local archive=$1 node pids=() pid failed=false
    [[ -r $archive ]] || die "cannot read the archive $archive"
    for node in $(nodes); do is_running "$node" || die "$node is not running; run node-start first"; done
    for node in $(nodes); do
        in_node "$node" ctr --namespace k8s.io images import - <"$archive" >"$home/log/import-$node.log" 2>&1 &
        pids+=($!)
    done
    for pid in "${pids[@]}"; do wait "$pid" || failed=true; done
    ! $failed || die "$archive was not imported: $(tail --quiet --lines=1 "$home"/log/import-*.log | head -n 1)"
}

# container_pid POD NODE [CONTAINER]: the pid, on this machine, of the first process of the container, or of
# the pod's first container when none is named. POD may be NAMESPACE/POD. containerd has the pid inside the
# node, which is the second number in NSpid.
container_pid() {
    local pod=$1 node=$2 container=${3-} namespace=default id wanted pid numbers
    [[ $pod != */* ]] || { namespace=${pod%/*} pod=${pod#*/}; }
    # Statuses are sorted by name.
    local each='[*]}{.name} {.containerID}{"\n"}{end}'
    id=$(kubectl get pod "$pod" --namespace "$namespace" --output \
        "jsonpath={.spec.containers[0].name}{\"\n\"}{range .status.containerStatuses$each{range .status.initContainerStatuses$each" |
        awk -v name="$container" 'NR == 1 { first = $1; next } $1 == (name == "" ? first : name) { print $2 }')
    id=${id#containerd://}
    [[ -n $id ]] || die "pod $pod has no container yet"
    wanted=$(in_node "$node" ctr --namespace k8s.io tasks list | awk -v id="$id" '$1 == id && $3 == "RUNNING" { print $2 }')
    [[ -n $wanted ]] || die "pod $pod has no running container on $node"
    for pid in $(cat /dev/null $(find $(cgroups_named "$cluster-$node") -path "*/$id/cgroup.procs" 2>/dev/null) | sort --unique); do
        numbers=$(sed -n 's/^NSpid:\t//p' "/proc/$pid/status" 2>/dev/null) || continue
        if [[ $(cut -f2 <<<"$numbers") == "$wanted" ]]; then
            echo "$pid"
            return
        fi
    done
    die "pod $pod has just terminated on $node"
}

# in_pod_network POD NODE COMMAND...
in_pod_network() {
    local pid
    pid=$(container_pid "$1" "$2")
    shift 2
    nsenter --net="/proc/$pid/ns/net" -- "$@"
}

# The address of the node, which probes the pod, is in the same range as the pod's own, so it has a rule of
# its own.
cut_pod() {
    local gateway
    gateway=$(in_pod_network "$@" ip "-$ip_family" route show default | awk '{ print $3 }')
    in_pod_network "$@" "$iptables-restore" --wait <<-END
	*filter
	-A INPUT -s $gateway -j ACCEPT
	-A INPUT ! -i lo -s $pod_range -j DROP
	-A OUTPUT -d $gateway -j ACCEPT
	-A OUTPUT ! -o lo -d $pod_range -j DROP
	COMMIT
	END
}

heal_pod() {
    in_pod_network "$@" "$iptables" --wait --flush
}

policies_are_enforced() {
    in_node "$1" "$iptables" --wait --list KUBE-ROUTER-FORWARD
}

# The network itself enforces no policies. kube-router adds that as filter rules, and does nothing else here.
# It is a child of nsenter and ends with it.
enforce_policies() {
    local node=$1 pid program
    program=$("$root/tools/kube-versions" --path kube-router)/kube-router
    pid=$(pid_of "$node-init") || die "$node is not running"
    cp "$home/pki/admin.kubeconfig" "$home/$node/etc/"
    define_and_start "$node-policies" nsenter --target "$pid" --mount --pid --net -- \
        setpriv --pdeathsig KILL "$program" \
        --kubeconfig=/run/quorate/etc/admin.kubeconfig --hostname-override="$node" --run-firewall --run-router=false \
        --run-service-proxy=false --enable-cni=false --service-cluster-ip-range="$service_range" --health-port=0 \
        --enable-ipv4=false --enable-ipv"$ip_family"=true
    await 30 "$node was not enforcing network policies" policies_are_enforced "$node"
}

ignore_policies() {
    stop "$1-policies"
    in_node "$1" bash -c '$0-save | grep --invert-match "KUBE-\(ROUTER\|POD-FW\|NWPLCY\)" | $0-restore --wait' "$iptables"
}
