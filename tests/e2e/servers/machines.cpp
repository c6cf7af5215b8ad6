#include "tests/e2e/servers/machines.hpp"

#include <sched.h>
#include <signal.h>

#include <iostream>
#include <iterator>
#include <sstream>

#include "adapters/etcd/tls.hpp"
#include "adapters/process/pid_file.hpp"
#include "core/base/limits.hpp"
#include "tests/support/mount.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;

// As in cluster.cpp, and only those that a test would wait for.
const Words short_timings{
    "probe_period=500ms",    "stability_window=1s",  "retry_period=200ms",
    "catch_up_period=100ms", "quorum_lost_after=5s", "survivors_wait=2s",
    "high_water_period=2s",  "authority_ttl=4s",     "restart_backoff_max=2s"};

std::string output_of(const Ran& ran, const std::string& what) {
    if (ran.status != 0) throw std::runtime_error(what + " failed: " + ran.err + ran.out);
    return ran.out;
}

void shell(const std::string& script) { output_of(run({"sh", "-ec", script}), script); }

// Threads stay in the namespace in which they began, so this comes before all others.
bool has_own_network() {
    static const bool is_apart = [] {
        if (!Mount::possible() || ::unshare(CLONE_NEWNET) != 0) return false;
        shell(
            "ip link set lo up; ip link add bridge0 address 02:00:00:00:00:fe type bridge;"
            "ip link set bridge0 up; ip address add 10.77.0.254/24 dev bridge0;"
            "ip address add fd77::fe/64 dev bridge0 nodad;"
            "ip route add default dev bridge0");  // kube-apiserver insists on one
        return true;
    }();
    return is_apart;
}

bool is_ipv6(const std::string& address) { return address.find(':') != std::string::npos; }

fs::path network_of(const std::string& pid) { return fs::read_symlink("/proc/" + pid + "/ns/net"); }

}  // namespace

Machine::Machine(std::string name, std::string address, const fs::path& folder)
    : name_(std::move(name)), folder_(folder), layout_(folder / "disk") {
    fs::create_directories(config_dir());
    holder_.start({"unshare", "--net", "sleep", "infinity"}, folder_ / "holder.log");
    const std::string pid = std::to_string(holder_.pid());
    if (!eventually([&] { return network_of(pid) != network_of("thread-self"); }))
        throw std::runtime_error("no network namespace: " + text_of(folder_ / "holder.log"));
    shell("ip link add to-" + name_ + " type veth peer name eth0 netns " + pid + ";" +
          "ip link set to-" + name_ + " master bridge0 up; ip neighbour flush dev bridge0");
    output_of(run_here({"sh", "-ec", "ip link set lo up; ip link set eth0 up"}), "ip link");
    set_address(address);
}

Machine::~Machine() {
    power_off();
    run({"ip", "link", "delete", "to-" + name_});
}

std::string Machine::url(int port) const {
    return "https://" + (is_ipv6(address_) ? "[" + address_ + "]" : address_) + ":" +
           std::to_string(port);
}

Words Machine::here(Words command) const {
    command.insert(command.begin(),
                   {"nsenter", "--net", "--target", std::to_string(holder_.pid())});
    return command;
}

Ran Machine::run_here(Words command) const { return run(here(std::move(command))); }

Ran Machine::quorate(Words words) const {
    words.insert(words.begin(), quorate_binary());
    words.insert(words.end(), {"--dir", dir()});
    return run_here(std::move(words));
}

std::string Machine::must(Words words) const {
    const std::string what = words.front() + " on " + name_;
    return output_of(quorate(std::move(words)), what);
}

Words Machine::server_command(const Words& arguments) const {
    Words words{quorate_binary(), "server", "--dir", dir(), "--config-dir", config_dir()};
    const auto add_default = [&](const char* option, const std::string& value) {
        if (std::ranges::count(arguments, option) == 0) words.insert(words.end(), {option, value});
    };
    add_default("--name", name_);
    if (!arguments.empty()) add_default("--etcd", etcd_release()->etcd);
    words.insert(words.end(), arguments.begin(), arguments.end());
    return words;
}

void Machine::start(const Words& arguments, Words run_by) {
    std::ranges::copy(server_command(arguments), std::back_inserter(run_by));
    fs::remove(folder_ / "server.log");
    server_.start(here(std::move(run_by)), folder_ / "server.log");
}

std::string Machine::said() const { return text_of(folder_ / "server.log"); }

void Machine::await_line(const std::string& text) {
    const auto is_said = [&] { return said().find(text) != std::string::npos; };
    eventually([&] { return is_said() || server_.pid() == 0 || server_.ended(); });
    if (!is_said()) throw std::runtime_error("server " + name_ + " never said \"" + text + "\"");
}

void Machine::power_off() {
    server_.kill();
    std::vector<pid_t> killed;
    eventually([&] {
        const std::vector<pid_t> found = processes_about(dir());
        for (const pid_t pid : found)
            ::kill(pid, SIGKILL);
        // A process loses its command line before it has closed its files.
        killed.insert(killed.end(), found.begin(), found.end());
        std::erase_if(killed, [](pid_t pid) { return !alive(pid); });
        return found.empty() && killed.empty();
    });
}

void Machine::set_address(const std::string& address) {
    address_ = address;
    output_of(run_here({"sh", "-ec",
                        "ip address flush dev eth0 scope global; ip address add dev eth0 " +
                            address + (is_ipv6(address) ? "/64 nodad" : "/24")}),
              "ip address");
}

void Machine::set_link(bool is_up) const {
    shell("ip link set to-" + name_ + (is_up ? " master bridge0" : " nomaster"));
}

pid_t Machine::etcd_pid() const {
    for (std::uint32_t replica = 0; replica < limits::replicas_max; ++replica)
        if (const auto found = process::read_pid_file(layout_.etcd_pid(Ordinal{replica}));
            found && alive(found->pid))
            return found->pid;
    return 0;
}

std::unique_ptr<etcd::Client> Machine::client(const fs::path& pki) const {
    auto client = etcd::Client::create(
        {url(2379), url(2380)}, etcd::Tls{pki / "ca.crt", pki / "client.crt", pki / "client.key"});
    if (!client) throw std::runtime_error(client.error().what);
    return std::move(*client);
}

std::string Machine::picture() const {
    const Ran now = quorate({"status"});
    std::string text = "\n=== " + name_ + " at " + address_ + "\n" + said() + now.out + now.err;
    for (std::uint32_t replica = 0; replica < limits::replicas_max; ++replica)
        text += text_of(layout_.agent_log(Ordinal{replica}), 3'000) +
                text_of(layout_.etcd_log(Ordinal{replica}), 1'000);
    return text;
}

void Servers::SetUp() {
    if (!has_own_network()) GTEST_SKIP() << "network namespaces need root";
    if (etcd_release() == nullptr) GTEST_SKIP() << "this etcd is not on this machine";
}

void Servers::TearDown() {
    writer_.reset();
    if (HasFailure()) std::cout << picture() << std::endl;
    machines_.clear();
}

Machine& Servers::add_machine(std::string address) {
    const std::string name(1, static_cast<char>('a' + machines_.size()));
    if (address.empty()) address = "10.77.0." + std::to_string(machines_.size() + 1);
    return machines_.emplace_back(name, address, dir() / name);
}

Words Servers::invitation(const Machine& server, const Words& more) {
    Words words{"token", "create"};
    words.insert(words.end(), more.begin(), more.end());
    std::string printed = server.must(words);
    std::erase(printed, '\'');
    std::istringstream line(printed.substr(printed.find("--server")));
    return Words(std::istream_iterator<std::string>(line), {});
}

void Servers::found(Machine& machine, Words more) {
    more.push_back("--cluster-init");
    for (const std::string& assignment : short_timings)
        more.insert(more.begin(), {"--set", assignment});
    machine.start(more);
    machine.await_line(" serves: ");
}

void Servers::join(Machine& machine, const Machine& door) {
    machine.start(invitation(door));
    machine.await_line(" serves: ");
}

void Servers::form(std::size_t count, const Words& more) { write_to(form_empty(count, more)); }

std::string Servers::form_empty(std::size_t count, const Words& more) {
    while (machines_.size() < count)
        add_machine();
    found(at('a'), more);
    std::string names = "a";
    for (std::size_t i = 1; i < count; ++i) {
        join(machines_[i], machines_[i - 1]);
        names += machines_[i].name();
    }
    await_steady(names);
    return names;
}

nlohmann::json Servers::status(const Machine& server) {
    const auto seen =
        nlohmann::json::parse(server.quorate({"status", "--output", "json"}).out, nullptr, false);
    return seen.is_object() ? seen : nlohmann::json::object();
}

std::string Servers::member_id(const Machine& server, const std::string& name) {
    for (const auto& member : status(server).value("members", nlohmann::json::array()))
        if (member["name"] == name && member["member_id"].is_string()) return member["member_id"];
    return "";
}

void Servers::await_steady(const std::string& names) {
    const Machine& asked = at(names.front());
    const auto is_steady = [&] {
        return asked
                   .quorate({"wait", "--for", "steady", "--replicas", std::to_string(names.size()),
                             "--timeout", "2s"})
                   .status == 0;
    };
    await("steady servers " + names, [&] {
        const auto servers = nlohmann::json::parse(
            asked.quorate({"server", "list", "--output", "json"}).out, nullptr, false);
        if (!servers.is_array() || servers.size() != names.size()) return false;
        const auto counts = [&](const nlohmann::json& server) {
            return names.find(server.value("name", "?")) != std::string::npos &&
                   server["acceptor"] && server["answers"];
        };
        return std::all_of(servers.begin(), servers.end(), counts) && is_steady();
    });
}

void Servers::await(const std::string& what, const std::function<bool()>& condition) {
    if (!eventually(condition)) throw std::runtime_error("waited in vain for " + what);
}

// The writer has a copy of the certificates, since any disk may be lost.
void Servers::write_to(const std::string& names) {
    if (!fs::exists(dir() / "pki")) fs::copy(at(names.front()).layout().pki(), dir() / "pki");
    Writer::Clients clients;
    for (const char name : names)
        clients.push_back(at(name).client(dir() / "pki"));
    if (writer_)
        writer_->use(std::move(clients));
    else
        writer_.emplace(std::move(clients));
    if (!writer_->goes_on()) throw std::runtime_error("no writes to " + names);
}

void Servers::expect_no_write_lost() {
    EXPECT_TRUE(writer_->goes_on());
    EXPECT_EQ(writer_->missing(), "");
}

std::string Servers::picture() const {
    std::string text;
    for (const Machine& machine : machines_)
        text += machine.picture();
    return text;
}

void expect_one_line(const Ran& ran, int status, const Words& texts) {
    EXPECT_EQ(ran.status, status) << ran.err;
    EXPECT_EQ(ran.err.find('\n') + 1, ran.err.size()) << ran.err;
    for (const std::string& text : texts)
        EXPECT_NE(ran.err.find(text), std::string::npos) << text << " is not in " << ran.err;
}

}  // namespace quorate::e2e
