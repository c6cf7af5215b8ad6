#include "tests/kube/support/cluster.hpp"

#include <algorithm>
#include <fstream>
#include <random>
#include <sstream>
#include <stdexcept>
#include <utility>

#include "adapters/base/address.hpp"
#include "adapters/kube/pki.hpp"
#include "adapters/kube/store.hpp"
#include "adapters/pki/pki.hpp"
#include "core/base/limits.hpp"

namespace quorate::kube_e2e {
namespace fs = std::filesystem;
namespace {

constexpr const char* release = "q";

// Namespaces of an earlier run may still be terminating.
std::string suffix() {
    constexpr const char* letters = "bcdfghjklmnpqrstvwxz";
    std::random_device random;
    std::string text;
    for (int i = 0; i < 5; ++i)
        text += letters[random() % 20];
    return text;
}

std::vector<pid_t> children_of(pid_t pid) {
    const std::string number = std::to_string(pid);
    std::istringstream text(text_of("/proc/" + number + "/task/" + number + "/children"));
    std::vector<pid_t> children;
    for (pid_t child = 0; text >> child;)
        children.push_back(child);
    return children;
}

std::string decoded(const std::string& base64) {
    constexpr std::string_view letters =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    std::string bytes;
    unsigned bits = 0;
    int count = 0;
    for (const char letter : base64) {
        const std::size_t value = letters.find(letter);
        if (value == std::string_view::npos) continue;
        bits = (bits << 6U | static_cast<unsigned>(value)) & 0xFFFFFFU;
        count += 6;
        if (count < 8) continue;
        count -= 8;
        bytes += static_cast<char>(bits >> count & 0xFFU);
    }
    return bytes;
}

std::string text_at(const Json& json, const char* pointer) {
    const Json::json_pointer at(pointer);
    return json.is_object() && json.contains(at) && json[at].is_string()
               ? json[at].get<std::string>()
               : "";
}

Words in_space(const std::string& space, Words words) {
    words.insert(words.begin(), {"--namespace", space});
    return words;
}

Words helm_command(const std::string& verb, const std::string& space,
                   const Cluster::Options& options, Words set) {
    const std::string statefulset = "controlPlane.statefulSet.";
    if (options.chart.empty())
        set.insert(set.begin(),
                   {"controlPlane.backingStore.etcd.embedded.enabled=true",
                    statefulset + "highAvailability.replicas=" + std::to_string(options.replicas),
                    statefulset + "scheduling.podManagementPolicy=" + options.policy});
    const std::string chart =
        options.chart.empty() ? source_root() + "/deploy/chart" : options.chart;
    Words words{verb, release, chart, "--namespace", space};
    for (const std::string& value : set)
        words.insert(words.end(), {"--set", value});
    return words;
}

}  // namespace

// --- Start and end -------------------------------------------------------------------------------

Cluster::Cluster(const std::string& name, Options options)
    : options_(std::move(options)), space_(name + "-" + suffix()) {
    fs::create_symlink(quorate_binary(), programs_ / "kubectl-quorate");
    kube_e2e::must_kubectl({"create", "namespace", space_});
    for (const std::string& label : options_.labels)
        kube_e2e::must_kubectl({"label", "namespace", space_, label});
    if (!options_.objects.empty()) {
        std::ofstream(programs_ / "objects.yaml") << options_.objects;
        must_kubectl({"apply", "--filename", programs_ / "objects.yaml"});
    }
    install();
}

void Cluster::install() const {
    if (options_.is_in_vcluster) return apply_in_vcluster();
    if (options_.is_only_rendered) return apply_rendered();
    must_helm(helm_command("install", space_, options_, options_.set));
}

void Cluster::install_over_its_data() const {
    install();
    if (options_.is_in_vcluster)
        must_kubectl({"annotate", "statefulset/q", "quorate/former-data=keep"});
}

void Cluster::apply_rendered() const {
    const fs::path file = programs_ / "rendered.yaml";
    std::ofstream(file) << must_helm(helm_command("template", space_, options_, set_));
    must_kubectl({"apply", "--filename", file, "--prune", "--selector",
                  std::string("app.kubernetes.io/instance=") + release});
}

void Cluster::apply_in_vcluster() const {
    const std::string chart = source_root() + "/tests/kube/vcluster-chart";
    static const Ran imported = run({chart + "/image"});
    if (imported.status != 0) throw std::runtime_error(imported.err);
    Words render{
        "template", source_root() + "/deploy/vcluster", "--set",
        "controlPlane.statefulSet.highAvailability.replicas=" + std::to_string(options_.replicas)};
    for (const std::string& value : set_)
        render.insert(render.end(), {"--set", value});
    const fs::path file = programs_ / "quorate.yaml";
    std::ofstream(file) << must_helm(render);
    Words install{"upgrade", "--install", release, chart, "--namespace", space_, "--values", file};
    // An owner gives vCluster's chart the same values. Cases lower the memory only to kill etcd.
    for (const std::string& value : set_)
        if (value.starts_with("controlPlane.statefulSet.resources.limits.cpu="))
            install.insert(install.end(), {"--set", value});
    must_helm(install);
}

Cluster::~Cluster() {
    // Pods that still run are ended at once, because the next case needs the processors.
    kube_e2e::kubectl({"delete", "namespace", space_, "--wait=false"});
    kube_e2e::kubectl({"delete", "pods", "--all", "--namespace", space_, "--force",
                       "--grace-period=0", "--wait=false"});
}

// Scales to zero first. Agents that are uninstalled lose the right to write the record, and
// end in a hurry.
void Cluster::end() const {
    scale(0);
    await_no_pods();
    uninstall();
}

void Cluster::upgrade(const Words& set) const {
    if (options_.is_only_rendered || options_.is_in_vcluster) {
        set_.insert(set_.end(), set.begin(), set.end());
        return install();
    }
    Words words{"upgrade",     release, source_root() + "/deploy/chart",
                "--namespace", space_,  "--reuse-values"};
    for (const std::string& value : set)
        words.insert(words.end(), {"--set", value});
    must_helm(words);
}

void Cluster::change_chart(const std::string& chart, const Words& set) const {
    const Options other{.chart = chart};
    if (!options_.is_only_rendered) {
        must_helm(helm_command("upgrade", space_, other, set));
        return;
    }
    std::ofstream(programs_ / "rendered.yaml")
        << must_helm(helm_command("template", space_, other, set));
    must_kubectl({"apply", "--filename", programs_ / "rendered.yaml"});
}

void Cluster::uninstall() const {
    if (options_.is_only_rendered)
        must_kubectl({"delete", "--filename", programs_ / "rendered.yaml", "--ignore-not-found"});
    else
        must_helm({"uninstall", release, "--namespace", space_});
    await_no_pods();
}

// --- Queries -------------------------------------------------------------------------------------

std::string Cluster::pod_name(int ordinal) const {
    return std::string(release) + "-" + std::to_string(ordinal);
}

kube::Resource Cluster::resource(const std::string& group, const std::string& kind,
                                 const std::string& name) const {
    return {group, kind, space_, name};
}

Json Cluster::pod(int ordinal) const { return object(resource("v1", "pods", pod_name(ordinal))); }

std::string Cluster::pod_uid(int ordinal) const { return text_at(pod(ordinal), "/metadata/uid"); }

std::string Cluster::pod_address(int ordinal) const {
    return text_at(pod(ordinal), "/status/podIP");
}

std::string Cluster::node_of(int ordinal) const { return text_at(pod(ordinal), "/spec/nodeName"); }

std::string Cluster::image_of(int ordinal) const {
    return text_at(pod(ordinal), options_.is_in_vcluster ? "/spec/initContainers/0/image"
                                                         : "/spec/containers/0/image");
}

int Cluster::restarts(int ordinal) const {
    int restarts = 0;
    const Json status_of_pod = pod(ordinal).value("status", Json::object());
    for (const char* list : {"containerStatuses", "initContainerStatuses"})
        for (const Json& status : status_of_pod.value(list, Json::array()))
            restarts += status.value("restartCount", 0);
    return restarts;
}

bool Cluster::pod_is_ready(int ordinal) const {
    const Json found = pod(ordinal);
    if (!found.is_object() || found["metadata"].contains("deletionTimestamp")) return false;
    for (const Json& condition : found.value("/status/conditions"_json_pointer, Json::array()))
        if (condition.value("type", "") == "Ready") return condition.value("status", "") == "True";
    return false;
}

Json Cluster::claim(int ordinal) const {
    return object(resource("v1", "persistentvolumeclaims", "data-" + pod_name(ordinal)));
}

Json Cluster::lease() const { return object(kube::authority_of({release, space_})); }

Json Cluster::status(int ordinal) const {
    const std::string address = pod_address(ordinal);
    if (address.empty()) return nullptr;
    const Json json =
        Json::parse(page("http://" + with_port(address, 2381) + "/status"), nullptr, false);
    return json.is_object() && json.contains("view") ? json : Json();
}

bool Cluster::has_record() const { return !object(kube::record_of({release, space_})).is_null(); }

ClusterRecord Cluster::record() const {
    const kube::Names names{release, space_};
    const Json found = object(kube::record_of(names));
    if (found.is_null()) throw std::runtime_error("there is no cluster record");
    auto record = kube::record_in(found, names);
    if (!record) throw std::runtime_error(record.error().where + ": " + record.error().what);
    return **record;
}

std::string Cluster::member_id(int ordinal) const {
    if (!has_record()) return "";
    const ClusterRecord now = record();
    const ReplicaEntry* entry = now.replicas.find(Ordinal{static_cast<std::uint32_t>(ordinal)});
    return entry == nullptr || entry->member_id.value == 0 ? "" : hex(entry->member_id);
}

Words Cluster::member_ids(int replicas) const {
    Words ids;
    await("identities in the record", [&] {
        ids.clear();
        for (int i = 0; i < replicas; ++i)
            ids.push_back(member_id(i));
        return std::none_of(ids.begin(), ids.end(), [](const auto& id) { return id.empty(); });
    });
    return ids;
}

int Cluster::leader(int replicas) const {
    int found = -1;
    await("a leader", [&] {
        for (int i = 0; i < replicas; ++i)
            if (status(i).value("/self/leader"_json_pointer, false)) found = i;
        return found >= 0;
    });
    return found;
}

std::string Cluster::logs(int ordinal, bool previous) const {
    Words words{"logs", pod_name(ordinal), "--container=quorate"};
    if (previous) words.push_back("--previous");
    return kubectl(words).out;
}

// A child of quorate, which the first process of the container starts.
pid_t Cluster::process_in(int ordinal, const std::string& name,
                          const std::string& container) const {
    const std::string first =
        lab({"container-pid", space() + "/" + pod_name(ordinal), node_of(ordinal), container});
    // The agent is a child of the first process, and so is an etcd that has outlived its agent.
    std::vector<pid_t> pids = children_of(std::stoi(first));
    for (const pid_t quorate : std::vector(pids))
        for (const pid_t child : children_of(quorate))
            pids.push_back(child);
    for (const pid_t pid : pids)
        // The kernel keeps only 15 characters of a name.
        if (text_of("/proc/" + std::to_string(pid) + "/comm").starts_with(name.substr(0, 15)))
            return pid;
    return 0;
}

// The first process of the container has the same arguments, but not the variable for the pages.
pid_t Cluster::agent(int ordinal) const {
    for (const pid_t pid : processes_about("/etc/quorate/vcluster.yaml")) {
        const std::string variables = text_of("/proc/" + std::to_string(pid) + "/environ");
        const auto has = [&](const std::string& text) {
            return variables.find(text) != std::string::npos;
        };
        if (has("POD_NAMESPACE=" + space_) && has("POD_NAME=" + pod_name(ordinal)) &&
            has("QUORATE_AGENT_PAGES="))
            return pid;
    }
    return 0;
}

fs::path Cluster::volume(int ordinal) const {
    const std::string name = text_at(claim(ordinal), "/spec/volumeName");
    if (name.empty()) return {};
    const fs::path directory = volume_directory(name);
    return options_.is_in_vcluster ? directory / "quorate" : directory;
}

std::vector<std::string> Cluster::set_aside(int ordinal) const {
    Words names;
    std::error_code none;
    for (const auto& entry : fs::directory_iterator(volume(ordinal) / "set-aside", none))
        names.push_back(entry.path().filename());
    std::sort(names.begin(), names.end());
    return names;
}

std::string Cluster::picture() const {
    std::ostringstream text;
    text << "\n--- objects of " << space_ << "\n"
         << kubectl({"get", "statefulsets,pods,pvc,leases,pdb", "--output", "wide"}).out;
    text << "\n--- events\n"
         << kubectl({"get", "events", "--sort-by=.lastTimestamp", "--output",
                     "custom-columns=AT:.lastTimestamp,OBJECT:.involvedObject.name,WHAT:.message"})
                .out;
    for (int i = 0; i < static_cast<int>(limits::replicas_max); ++i) {
        if (pod(i).is_null()) continue;
        text << "\n--- status " << i << "\n" << status(i).dump();
        text << "\n--- log " << i << "\n"
             << kubectl({"logs", pod_name(i), "--all-containers", "--tail=40"}).out;
        if (restarts(i) > 0)
            text << "\n--- log " << i << " before it was restarted\n"
                 << kubectl({"logs", pod_name(i), "--previous", "--tail=20"}).out;
    }
    text << "\n--- record\n"
         << kubectl({"get", "configmap", std::string(release) + "-record", "--output",
                     "jsonpath={.data}"})
                .out;
    return text.str();
}

void Cluster::await(const std::string& what, const std::function<bool()>& condition) const {
    // Many conditions start kubectl.
    if (!eventually(condition, std::chrono::milliseconds(200)))
        throw std::runtime_error("waited in vain for " + what + picture());
}

void Cluster::await_steady(int replicas) const {
    const auto is_steady = [&](int ordinal) {
        const Json now = status(ordinal);
        if (!now.is_object() || !pod_is_ready(ordinal)) return false;
        const Json& view = now["view"];
        // An agent without authority is in phase `following`. The one with authority releases it
        // when there is nothing left to do.
        const std::string phase = view.value("cluster_phase", "");
        return now["self"].value("ready", false) && (phase == "steady" || phase == "following") &&
               view.value("repair", "") == "idle" && view.value("voters", 0) == replicas &&
               view.value("learners", 1) == 0 && view["desired"] == replicas;
    };
    await("steady with " + std::to_string(replicas), [&] {
        for (int i = 0; i < replicas; ++i)
            if (!is_steady(i)) return false;
        for (int i = replicas; i < static_cast<int>(limits::replicas_max); ++i)
            if (!pod(i).is_null()) return false;
        return true;
    });
}

void Cluster::await_replaced(int ordinal, const std::string& old_id) const {
    await("another identity of replica " + std::to_string(ordinal), [&] {
        const Json now = status(ordinal);
        if (now.is_null() || now["self"].value("role", "") != "voter") return false;
        const std::string id = member_id(ordinal);
        return !id.empty() && id != old_id;
    });
}

void Cluster::await_no_pods() const {
    await("the end of all pods", [&] {
        const Ran ran = kubectl({"get", "pods", "--output", "name", "--selector",
                                 "app.kubernetes.io/component!=rollout"});
        return ran.status == 0 && ran.out.empty();
    });
}

// --- Changes -------------------------------------------------------------------------------------

std::string Cluster::must_kubectl(Words words) const {
    return kube_e2e::must_kubectl(in_space(space_, std::move(words)));
}
Ran Cluster::kubectl(Words words) const {
    return kube_e2e::kubectl(in_space(space_, std::move(words)));
}

Words Cluster::plugin(Words words) const {
    words.insert(words.begin(), programs_ / "kubectl-quorate");
    words.insert(words.end(), {"--namespace", space_});
    return words;
}

std::string Cluster::etcdctl(int ordinal, Words words) const {
    words.insert(words.begin(),
                 {"exec", pod_name(ordinal), "--container=quorate", "--", "etcdctl"});
    return must_kubectl(std::move(words));
}

void Cluster::scale(int replicas) const {
    must_kubectl({"scale", "statefulset", release, "--replicas", std::to_string(replicas)});
}

void Cluster::delete_pod(int ordinal, Words how) const {
    Words words{"delete", "pod", pod_name(ordinal), "--wait=false"};
    words.insert(words.end(), how.begin(), how.end());
    must_kubectl(words);
}

// Deletes the claim first: it stays as long as a pod uses it, and the next pod gets another one.
void Cluster::delete_pod_and_claim(int ordinal) const {
    const std::string uid = text_at(claim(ordinal), "/metadata/uid");
    must_kubectl({"delete", "pvc", "data-" + pod_name(ordinal), "--wait=false"});
    delete_pod(ordinal);
    await("another claim", [&] {
        const std::string now = text_at(claim(ordinal), "/metadata/uid");
        return !now.empty() && now != uid;
    });
}

void Cluster::empty_volumes() const {
    scale(0);
    await("the end of all replicas", [&] {
        for (int i = 0; i < static_cast<int>(limits::replicas_max); ++i)
            if (!pod(i).is_null()) return false;
        return true;
    });
    for (int i = 0; !volume(i).empty(); ++i)
        for (const fs::directory_entry& entry : fs::directory_iterator(volume(i)))
            fs::remove_all(entry.path());
}

void Cluster::delete_record() const {
    must_kubectl({"delete", "--ignore-not-found", "configmap/q-record", "lease/q-authority"});
}

std::unique_ptr<etcd::Client> Cluster::client(int ordinal) const {
    if (!fs::exists(pki_ / "client.crt")) {
        const Json secret = object(kube::ca_secret_of({release, space_}));
        for (const char* file : {"ca.crt", "ca.key"}) {
            const std::string text = decoded(secret.at("data").at(file));
            std::ofstream(pki_ / file) << text;
        }
        fs::permissions(pki_ / "ca.key", fs::perms::owner_read | fs::perms::owner_write);
        if (auto made = pki::ensure_etcd_certificates(pki_.path(), {"localhost"}); !made)
            throw std::runtime_error(made.error().where + ": " + made.error().what);
    }
    const std::string host =
        pod_name(ordinal) + "." + release + "-headless." + space_ + ".svc." + cluster_domain();
    auto made =
        etcd::Client::create({"https://" + host + ":2379", "https://" + host + ":2380"},
                             etcd::Tls{pki_ / "ca.crt", pki_ / "client.crt", pki_ / "client.key"});
    if (!made) throw std::runtime_error(made.error().where + ": " + made.error().what);
    return std::move(*made);
}

void Cluster::forget_certificates() const {
    for (const fs::directory_entry& file : fs::directory_iterator(pki_.path()))
        fs::remove_all(file.path());
}

e2e::Writer::Clients Cluster::clients(int replicas) const {
    e2e::Writer::Clients clients;
    for (int i = 0; i < replicas; ++i)
        clients.push_back(client(i));
    return clients;
}

// Replays a copy in another directory.
Ran Cluster::replay(int ordinal, const Words& how) const {
    const TempDir elsewhere;
    fs::copy(volume(ordinal) / "journal", elsewhere / "journal", fs::copy_options::recursive);
    Words words{quorate_binary(), "replay", elsewhere / "journal"};
    words.insert(words.end(), how.begin(), how.end());
    return run(words);
}

std::string Cluster::unreplayable() const {
    std::string problems;
    for (int i = 0; i < static_cast<int>(limits::replicas_max); ++i) {
        const fs::path directory = volume(i);
        if (directory.empty() || !fs::exists(directory / "journal")) continue;
        const Ran ran = replay(i, {"--quiet"});
        if (ran.status != 0) problems += pod_name(i) + ": " + ran.out + ran.err + "\n";
    }
    return problems;
}

std::string Cluster::replay_output(int ordinal) const { return replay(ordinal, {}).out; }

FollowedLog::FollowedLog(const Cluster& cluster, int ordinal)
    : follower_({"kubectl", "logs", "--follow", "--container=quorate", "--namespace",
                 cluster.space(), std::string(release) + "-" + std::to_string(ordinal)},
                file_) {
    cluster.await("its log", [&] { return !text_of(file_).empty(); });
}

std::string FollowedLog::until_end() {
    follower_.await_exit();
    return text_of(file_);
}

}  // namespace quorate::kube_e2e
