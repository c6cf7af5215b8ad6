#include "tests/e2e/support/cluster.hpp"

#include <algorithm>
#include <csignal>
#include <sstream>
#include <stdexcept>

#include "adapters/etcd/tls.hpp"
#include "adapters/peer/client.hpp"
#include "adapters/process/pid_file.hpp"
#include "core/base/limits.hpp"
#include "tests/support/environment.hpp"

namespace quorate::e2e {
namespace fs = std::filesystem;
namespace {

// Short, so that a test need not wait, and long enough for a busy machine with two cores. A learner
// that received a snapshot may need 7 s until it serves its clients: etcd asks its leader once,
// loses the answer while it replaces its peers, and asks again after its request timeout. On a busy
// machine it may ask three times.
// `unresponsive_after` keeps its default, or a slow machine would have members replaced that a test
// expects to stay. A test that waits for the replacement of a silent member sets it.
// Probes are most of what an idle cluster costs. Agents probe more often by themselves while a
// member does not serve.
// clang-format off
const std::vector<std::string> short_timings = {
    "probe_period=500ms", "heartbeat_period=5s", "stability_window=1s",
    "restart_backoff_min=100ms", "restart_backoff_max=2s", "retry_period=200ms",
    "catch_up_period=100ms", "learner_stuck_after=45s", "quorum_lost_after=5s",
    "survivors_wait=2s", "hash_check_period=3s", "high_water_period=2s", "authority_ttl=4s",
    "authority_stagger=300ms", "command_deadline=5s", "stop_grace=2s", "grace_period=30s",
    "agent_backoff_min=100ms", "agent_backoff_max=2s",
};
// clang-format on

// For kill(2), a pid of 0 means the caller's own process group.
void signal_if_running(pid_t pid, int signal) {
    if (pid > 0) ::kill(pid, signal);
}

// Lists the processes again until none is left: one of them may start another before it dies.
bool kill_until_none(const std::function<std::vector<pid_t>()>& list) {
    std::vector<pid_t> killed;
    return eventually([&] {
        const std::vector<pid_t> found = list();
        for (const pid_t pid : found)
            signal_if_running(pid, SIGKILL);
        // A process loses its command line before it has closed its files.
        killed.insert(killed.end(), found.begin(), found.end());
        std::erase_if(killed, [](pid_t pid) { return !alive(pid); });
        return found.empty() && killed.empty();
    });
}

}  // namespace

const xv::Release* etcd_release(std::string name) {
    static const std::vector<xv::Release> here = xv::releases_at_hand();
    if (name.empty()) name = variable("QUORATE_E2E_ETCD");
    return xv::find_release(here, name.empty() ? "3.4" : name);
}

// --- Start and end -----------------------------------------------------------------------------

Cluster::Cluster(Options options)
    : options_(std::move(options)), layout_(dir_.path(), Ordinal{0}), desired_(options_.replicas) {
    try {
        use_etcd(options_.etcd);
        if (options_.lone_etcd) {
            fs::copy_file(etcd_, programs_ / "etcd");
            etcd_ = programs_ / "etcd";
        }
        options_.before_start(layout_);
        start();
        await_steady(options_.replicas);
        member_ids(options_.replicas);
    } catch (...) {
        end_all();  // no destructor runs for an object that was not constructed
        throw;
    }
}

Cluster::~Cluster() { end_all(); }

bool Cluster::end_all() {
    up_.kill();
    return kill_until_none([&] { return processes_about(dir_.path()); });
}

void Cluster::start(const Words& more) {
    std::vector<std::string> words = {
        quorate_binary(),         "up",     "--dir", dir_.path(),   "--replicas",
        std::to_string(desired_), "--etcd", etcd_,   "--port-base", std::to_string(ports_.base())};
    std::vector<std::string> assignments = options_.has_short_timings ? short_timings : Words();
    assignments.insert(assignments.end(), options_.set.begin(), options_.set.end());
    for (const std::string& assignment : assignments)
        words.insert(words.end(), {"--set", assignment});
    words.insert(words.end(), more.begin(), more.end());
    up_.start(options_.run_by(words), dir_ / "test-up.log");
    await("an agent", [&] {
        if (up_.ended()) throw std::runtime_error("up ended: " + said());
        return status().is_object();
    });
}

void Cluster::use_etcd(const std::string& release) {
    const xv::Release* found = etcd_release(release);
    if (found == nullptr)
        throw std::runtime_error("there is no etcd " + release + " on this machine");
    etcd_ = found->etcd;
}

void Cluster::stop_all() {
    const Ran down = command({"down"});
    if (down.status != 0) throw std::runtime_error("down failed: " + down.err + picture());
    await("end of every process", [&] { return processes_about(dir_.path()).empty(); });
    up_.await_exit();
}

void Cluster::scale(int replicas) {
    const Ran scaled = command({"scale", std::to_string(replicas)});
    if (scaled.status != 0) throw std::runtime_error("scale failed: " + scaled.err + picture());
    desired_ = replicas;
}

Revision Cluster::put(const std::string& key, const std::string& value) {
    etcd::Answer<Revision> answer;
    await("a write of " + key, [&] {
        answer = serving_client()->put(key, value, seconds(30));
        return std::holds_alternative<Revision>(answer);
    });
    return std::get<Revision>(answer);
}

void Cluster::erase(const std::string& key) {
    await("the deletion of " + key, [&] {
        return std::holds_alternative<Revision>(serving_client()->erase(key, seconds(30)));
    });
}

// --- Queries -----------------------------------------------------------------------------------

Ran Cluster::command(std::vector<std::string> words) const {
    words.insert(words.begin(), quorate_binary());
    words.insert(words.end(), {"--dir", dir_.path()});
    return run(words);
}

nlohmann::json Cluster::status() const {
    const Ran ran = command({"status", "--output", "json"});
    return nlohmann::json::parse(ran.out, nullptr, false);
}

nlohmann::json Cluster::member(int ordinal) const {
    const nlohmann::json now = status();
    if (!now.is_object() || !now.contains("members")) return nullptr;
    for (const auto& member : now["members"])
        if (member.value("ordinal", -1) == ordinal) return member;
    return nullptr;
}

// Reads the record, not the status: on a busy machine the status may be late.
std::string Cluster::member_id(int ordinal) const {
    const ClusterRecord now = record();
    const ReplicaEntry* entry = now.replicas.find(ordinal_of(ordinal));
    return entry == nullptr || entry->member_id.value == 0 ? std::string() : hex(entry->member_id);
}

std::vector<std::string> Cluster::member_ids(int replicas) {
    std::vector<std::string> ids;
    await("an identity of each replica in the record", [&] {
        ids.clear();
        for (int i = 0; i < replicas; ++i)
            ids.push_back(member_id(i));
        return std::find(ids.begin(), ids.end(), std::string()) == ids.end();
    });
    return ids;
}

nlohmann::json Cluster::await_parked() {
    nlohmann::json parked;
    await("a park", [&] {
        const nlohmann::json now = status();
        if (!now.is_object() || !now.contains("parked") || now["parked"].is_null()) return false;
        parked = now["parked"];
        return true;
    });
    return parked;
}

// Reads the files, not the status: a busy agent may answer late.
pid_t Cluster::agent_pid(int ordinal) const {
    const auto found = process::read_pid_file(server(ordinal).agent_pid(ordinal_of(ordinal)));
    return found && alive(found->pid) ? found->pid : 0;
}

pid_t Cluster::etcd_pid(int ordinal) const {
    const auto found = process::read_pid_file(server(ordinal).etcd_pid(ordinal_of(ordinal)));
    return found && alive(found->pid) ? found->pid : 0;
}

int Cluster::leader() const {
    int leader = -1;
    const bool found = eventually([&] {
        const nlohmann::json now = status();
        if (!now.is_object() || !now.contains("members")) return false;
        for (const auto& member : now["members"])
            if (member.value("leader", false)) leader = member.value("ordinal", -1);
        return leader >= 0;
    });
    if (!found) throw std::runtime_error("no leader" + picture());
    return leader;
}

ClusterRecord Cluster::record() const {
    std::optional<ClusterRecord> newest;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i)
        if (const auto copy = machine::read_record(server(i).record()).value_or(std::nullopt);
            copy && (!newest || newest->revision < copy->revision))
            newest = copy;
    if (!newest) throw std::runtime_error("there is no cluster record");
    return *newest;
}

std::vector<std::string> Cluster::set_aside(int ordinal) const {
    std::vector<std::string> names;
    std::error_code none;
    for (const fs::path place : {"set-aside", "etcd/set-aside"})
        for (const auto& entry : fs::directory_iterator(volume(ordinal) / place, none))
            if (!entry.path().filename().string().starts_with("."))
                names.push_back(entry.path().filename());
    std::sort(names.begin(), names.end());
    return names;
}

std::vector<std::string> Cluster::copies(int ordinal) const {
    std::vector<std::string> names;
    std::error_code none;
    for (const auto& entry : fs::directory_iterator(volume(ordinal) / "before-upgrade", none))
        if (entry.is_directory()) names.push_back(entry.path().filename());
    std::sort(names.begin(), names.end());
    return names;
}

bool Cluster::has_set_aside(int ordinal, const std::string& reason) const {
    const auto names = set_aside(ordinal);
    return std::any_of(names.begin(), names.end(), [&](const std::string& name) {
        return name.find(reason) != std::string::npos;
    });
}

void Cluster::await(const std::string& what) {
    const std::string limit = std::to_string(patience.count()) + "s";
    const Ran ran = command({"wait", "--for", what, "--timeout", limit});
    if (ran.status != 0)
        throw std::runtime_error("waited in vain for " + what + ": " + ran.err + picture());
}

void Cluster::await_steady(int replicas) {
    const std::string limit = std::to_string(patience.count()) + "s";
    const Ran ran = command(
        {"wait", "--for", "steady", "--replicas", std::to_string(replicas), "--timeout", limit});
    if (ran.status != 0)
        throw std::runtime_error("not steady with " + std::to_string(replicas) +
                                 " replicas: " + ran.err + picture());
}

void Cluster::await(const std::string& what, const std::function<bool()>& condition) {
    if (!eventually(condition)) throw std::runtime_error("waited in vain for " + what + picture());
}

void Cluster::await_replaced(int ordinal, const std::string& old_id) {
    await("another identity of replica " + std::to_string(ordinal), [&] {
        const nlohmann::json now = member(ordinal);
        if (!now.is_object() || now.value("role", "") != "voter") return false;
        const std::string id = now.value("member_id", "");
        return !id.empty() && id != old_id;
    });
}

void Cluster::await_committed(int ordinal, const std::string& key) {
    // bbolt writes a commit's pages, syncs, and then writes the page that makes them valid. The
    // pages of the next commit come after that.
    const fs::path db = volume(ordinal) / "etcd/member/snap/db";
    const std::string later = "later than " + key;
    await(key + " in the db", [&] { return text_of(db).find(key) != std::string::npos; });
    put(later, "");
    await("a later commit", [&] { return text_of(db).find(later) != std::string::npos; });
}

std::string Cluster::picture() const {
    std::ostringstream text;
    const Ran now = command({"status", "--output", "json"});
    text << "\n--- status\n" << now.out << now.err;
    text << "\n--- decisions\n" << command({"explain", "--last", "30"}).out;
    text << "\n--- up\n" << text_of(dir_ / "test-up.log", 2'000);
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i) {
        if (!fs::exists(server(i).root())) continue;
        text << "\n--- server " << i << "\n" << text_of(server(i).server_log(), 1'500);
        text << "\n--- agent " << i << "\n" << text_of(agent_log(i), 5'000);
        text << "\n--- etcd " << i << "\n" << text_of(etcd_log(i), 1'500);
    }
    text << "\n--- record\n" << text_of(layout_.record());
    return text.str();
}

// --- Changes -----------------------------------------------------------------------------------

void Cluster::kill_etcd(int ordinal) { signal_if_running(etcd_pid(ordinal), SIGKILL); }
void Cluster::kill_agent(int ordinal) { signal_agent(ordinal, SIGKILL); }
void Cluster::signal_agent(int ordinal, int signal) {
    signal_if_running(agent_pid(ordinal), signal);
}

std::vector<pid_t> Cluster::suspend(const std::vector<int>& ordinals) {
    std::vector<pid_t> pids;
    for (const int ordinal : ordinals)
        for (const pid_t pid : processes_of(ordinal))
            pids.push_back(pid);
    for (const pid_t pid : pids)
        ::kill(pid, SIGSTOP);
    await("their stop", [&] { return std::ranges::all_of(pids, stands_still); });
    return pids;
}

std::vector<pid_t> Cluster::processes_of(int ordinal) const {
    // The agent comes first, because it would start etcd again after its death.
    std::vector<pid_t> pids;
    if (const auto agent = process::read_pid_file(server(ordinal).agent_pid(ordinal_of(ordinal))))
        pids.push_back(agent->pid);
    for (const pid_t pid : processes_about(volume(ordinal).string() + "/"))
        pids.push_back(pid);
    return pids;
}

void Cluster::kill_everything() {
    if (!end_all()) throw std::runtime_error("a killed process lives" + picture());
}

void Cluster::while_dead(const std::vector<int>& ordinals, const std::function<void()>& change) {
    // `up` is stopped, so that it starts nothing before the change is complete.
    up_.suspend();
    const bool dead = kill_until_none([&] {
        std::vector<pid_t> pids;
        for (const int ordinal : ordinals)
            std::ranges::copy_if(processes_about(server(ordinal).root()), std::back_inserter(pids),
                                 alive);
        return pids;
    });
    if (dead) change();
    up_.resume();
    if (!dead) throw std::runtime_error("a killed process lives" + picture());
}

peer::Address Cluster::peer_address(int ordinal) const { return {host(ordinal), ports().reports}; }

LogIndex Cluster::remembered(int ordinal) const {
    const fs::path pki = server(2).pki();
    peer::Client asking(peer_address(0), {pki / "ca.crt", pki / "agent-2.crt", pki / "agent-2.key"},
                        Ordinal{2}, Ordinal{0});
    PeerReport nothing;
    nothing.lineage = record().lineage;
    nothing.boot = 1;
    nothing.sequence = 1;
    const auto reply = asking.exchange(nothing, seconds(10));
    if (!reply) return {};
    const Remembered* remembered = reply->others.find(ordinal_of(ordinal));
    return remembered == nullptr ? LogIndex{} : remembered->position.index;
}

std::unique_ptr<etcd::Client> Cluster::client(int ordinal) const {
    auto client =
        etcd::Client::create({client_url(ordinal), servers::url_of(host(ordinal), ports().peer)},
                             etcd::Tls{layout_.pki() / "ca.crt", layout_.pki() / "client.crt",
                                       layout_.pki() / "client.key"});
    if (!client) throw std::runtime_error(client.error().what + ": " + client.error().where);
    return std::move(*client);
}

Writer::Clients Cluster::clients(int replicas) const {
    Writer::Clients all;
    for (int i = 0; i < replicas; ++i)
        all.push_back(client(i));
    return all;
}

std::unique_ptr<etcd::Client> Cluster::serving_client() const {
    std::unique_ptr<etcd::Client> found;
    const bool serves = eventually([&] {
        for (int i = 0; i < static_cast<int>(limits::replicas_max); ++i) {
            found = client(i);
            if (found->status(seconds(3)).serves) return true;
        }
        return false;
    });
    if (!serves) throw std::runtime_error("no member serves" + picture());
    return found;
}

std::string Cluster::unreplayable() const {
    std::string problems;
    for (std::uint32_t i = 0; i < limits::replicas_max; ++i) {
        const fs::path journal = server(i).journal(Ordinal{i});
        if (!fs::exists(journal)) continue;
        const Ran ran = run({quorate_binary(), "replay", journal});
        if (ran.status != 0)
            problems += journal.string() + " exits with " + std::to_string(ran.status) + ": " +
                        ran.err + ran.out.substr(0, 2'000) + "\n";
    }
    return problems;
}

}  // namespace quorate::e2e
