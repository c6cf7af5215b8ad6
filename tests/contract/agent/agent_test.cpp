// A whole agent with real etcd and a control plane. The control plane is a shell that writes to
// etcd when it begins and ends, and ends with an error if it cannot.
#include "adapters/agent/agent.hpp"

#include <arpa/inet.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include <sstream>

#include "adapters/machine/desired.hpp"
#include "adapters/process/pid_file.hpp"
#include "adapters/process/recorded_process.hpp"
#include "tests/e2e/support/ports.hpp"
#include "tests/support/file_place.hpp"
#include "tests/support/process.hpp"
#include "tests/support/temp_dir.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::agent {
namespace {

namespace fs = std::filesystem;
using test::eventually;
using test::text_of;

constexpr const char* etcd = "/usr/bin/etcd";
constexpr const char* writes_to_etcd =
    "put() { etcdctl --endpoints=$QUORATE_ETCD_ENDPOINT put $1 1 > /dev/null 2>&1; }\n"
    "trap 'put bye && echo stopped >> $OUT; exit 0' TERM\n"
    "trap 'echo HUP >> $OUT' HUP\n"
    "put hello || { echo refused >> $OUT; exit 1; }\n"
    "echo $$ > $OUT.pid; echo started >> $OUT\n"
    "while :; do sleep 0.05; done\n";

std::string page(std::uint16_t port, const std::string& path) {
    const int handle = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(port);
    std::string text;
    const std::string request = "GET " + path + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
    if (::connect(handle, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0 &&
        ::send(handle, request.data(), request.size(), MSG_NOSIGNAL) > 0) {
        char buffer[4096];
        for (ssize_t size = 0; (size = ::recv(handle, buffer, sizeof buffer, 0)) > 0;)
            text.append(buffer, static_cast<std::size_t>(size));
    }
    ::close(handle);
    return text;
}

struct AgentTest : testing::Test {
    void SetUp() override {
        if (::access(etcd, X_OK) != 0) GTEST_SKIP() << "no etcd";
        fs::create_directories(layout.cluster());
        ASSERT_TRUE(machine::write_desired(layout.desired(), {1, PodManagement::parallel}));
    }
    void TearDown() override {
        agent.kill();
        EXPECT_TRUE(process::stop_leftover(layout.etcd_pid(Ordinal{0}), Span{}));
        // After a kill the kernel ends its other children a moment later.
        eventually([&] { return test::processes_about(layout.root()).empty(); });
    }

    AgentConfig config(const std::string& script) const {
        AgentConfig config = test::config_on_loopback(layout, Ordinal{0}, ports.base());
        config.etcd = etcd;
        config.etcd_version = {3, 4, 23};
        config.policy.peers_wait = peers_wait;
        config.policy.probe_period = milliseconds(100);
        process::KeptProgram spec;
        spec.name = "control plane";
        spec.program = "/bin/sh";
        spec.arguments = {"-c", script};
        spec.environment = {"PATH=/usr/bin:/bin", "ETCDCTL_API=3", "OUT=" + out().string(),
                            "QUORATE_ETCD_ENDPOINT=" + config.network.own_client_url};
        spec.grace = hours(1);
        config.control_plane = spec;
        return config;
    }
    // In a process of its own, as in a pod. Forks while this process has only one thread.
    void start(const std::string& script) {
        const AgentConfig with = config(script);
        agent = test::Process(::fork());
        if (agent.pid() != 0) return;
        test::FilePlace place(layout, with);
        const AgentResult ended = run_agent(place, "test");
        ::_exit(static_cast<int>(ended ? Exit::ok : ended.error().exit));
    }

    fs::path out() const { return layout.root() / "out"; }
    std::string said() const { return text_of(out()); }
    bool await_said(const std::string& text) const {
        return eventually([&] { return said().find(text) != std::string::npos; });
    }
    std::string log() const { return text_of(layout.agent_log(Ordinal{0})); }
    pid_t control_plane_pid() const {
        pid_t pid = 0;
        std::istringstream(text_of(out().string() + ".pid")) >> pid;
        return pid;
    }
    pid_t etcd_pid() const {
        const auto recorded = process::read_pid_file(layout.etcd_pid(Ordinal{0}));
        return recorded ? recorded->pid : 0;
    }
    std::string ready() const { return page(servers::Ports(ports.base()).pages, "/readyz"); }
    std::string metrics() const { return page(servers::Ports(ports.base()).pages, "/metrics"); }

    Span peers_wait;  // none: it does not wait for reports of other agents
    e2e::Ports ports;
    test::TempDir dir;
    const machine::Layout layout{dir.path()};
    test::Process agent;
};

TEST_F(AgentTest, AControlPlaneFindsEtcdServingWhenItBeginsAndWhenItEnds) {
    start(writes_to_etcd);
    ASSERT_TRUE(await_said("started\n")) << log();
    agent.signal(SIGTERM);
    EXPECT_EQ(agent.await_exit(), 0) << log();
    EXPECT_EQ(said(), "started\nstopped\n") << log();
    EXPECT_NE(log().find("control plane: stopped, exit status 0"), std::string::npos) << log();
    EXPECT_FALSE(test::alive(control_plane_pid()));
}

TEST_F(AgentTest, EtcdIsNotTouchedWhenAControlPlaneEndsByItself) {
    start(writes_to_etcd);
    ASSERT_TRUE(await_said("started\n")) << log();
    const pid_t before = etcd_pid();
    ASSERT_GT(before, 0);
    for (const char* all : {"started\nstarted\n", "started\nstarted\nstarted\n"}) {
        const pid_t pid = control_plane_pid();
        ::kill(pid, SIGKILL);
        ASSERT_TRUE(await_said(all)) << log();
        ASSERT_TRUE(eventually([&] { return control_plane_pid() != pid; }));
    }
    EXPECT_EQ(etcd_pid(), before);
    EXPECT_NE(log().find("control plane: exited unexpectedly, signal 9; restarting in"),
              std::string::npos);
    EXPECT_NE(metrics().find("quorate_control_plane_exits{replica=\"0\"} 2"), std::string::npos)
        << metrics();
    EXPECT_NE(metrics().find("quorate_etcd_exits{replica=\"0\"} 0"), std::string::npos);
}

TEST_F(AgentTest, AControlPlaneIsLeftAloneWhenEtcdEnds) {
    start(writes_to_etcd);
    ASSERT_TRUE(await_said("started\n")) << log();
    const pid_t pid = control_plane_pid();
    const pid_t before = etcd_pid();
    ::kill(before, SIGKILL);
    ASSERT_TRUE(eventually([&] {
        return etcd_pid() != before && ready().find(" 200 ") != std::string::npos;
    })) << log();
    EXPECT_EQ(said(), "started\n");
    EXPECT_TRUE(test::alive(pid));
}

TEST_F(AgentTest, IsReadyOnlyWhileItsControlPlaneRuns) {
    start("[ -e $OUT.may ] || exit 3\n" + std::string(writes_to_etcd));
    std::string answer;  // the next one may come while a new attempt of the control plane runs
    ASSERT_TRUE(eventually([&] {
        answer = ready();
        return answer.find("etcd is ready, but the control plane is not running") !=
               std::string::npos;
    })) << log();
    EXPECT_NE(answer.find(" 503 "), std::string::npos);
    std::ignore = ::close(::open((out().string() + ".may").c_str(), O_CREAT | O_WRONLY, 0600));
    EXPECT_TRUE(await_said("started\n")) << log();
    EXPECT_TRUE(eventually([&] { return ready().find(" 200 ") != std::string::npos; })) << log();
}

TEST_F(AgentTest, SignalsThatAreNotForItGoToTheControlPlane) {
    start(writes_to_etcd);
    ASSERT_TRUE(await_said("started\n")) << log();
    agent.signal(SIGHUP);
    EXPECT_TRUE(await_said("HUP\n")) << log();
    EXPECT_TRUE(test::alive(agent.pid()));
}

// This happens if its port no longer accepts connections, or behind a firewall.
TEST_F(AgentTest, CountsHowLongNoOtherAgentHasReported) {
    ASSERT_TRUE(machine::write_desired(layout.desired(), {2, PodManagement::parallel}));
    peers_wait = milliseconds(100);
    start(writes_to_etcd);
    const std::string name = "quorate_peers_silent_seconds{replica=\"0\"} ";
    ASSERT_TRUE(eventually([&] {
        const std::string exposition = metrics();
        const std::size_t at = exposition.find(name);
        return at != std::string::npos && std::stod(exposition.substr(at + name.size())) > 2;
    })) << log();
}

}  // namespace
}  // namespace quorate::agent
