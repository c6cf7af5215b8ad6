// Connections that may come from anywhere in a network: idle ones, as many as there are
// descriptors, and those of a program with a client's certificate. Probes are answered all the
// time, no etcd is restarted, and agents go on reporting to each other.
#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <sstream>

#include "adapters/http/client.hpp"
#include "adapters/peer/client.hpp"
#include "adapters/peer/signed_report.hpp"
#include "adapters/pki/pki.hpp"
#include "adapters/process/open_files.hpp"
#include "tests/e2e/support/lifecycle.hpp"

namespace quorate::e2e {
namespace {

using boost::asio::ip::tcp;

constexpr Span long_enough =
    seconds(60);  // no answer of these comes late because a machine is slow

// Container runtimes start programs with this limit.
Cluster::Words with_1024_open_files(Cluster::Words up) {
    up.insert(up.begin(), {"sh", "-c", "ulimit -Sn 1024 && exec \"$@\"", "sh"});
    return up;
}

struct Network : Lifecycle {
    static constexpr int replicas = 3;

    static void SetUpTestSuite() { process::raise_limit_of_open_files(); }

    void form_with_ports() {
        form({.replicas = replicas, .set = {}, .run_by = with_1024_open_files});
    }
    // Half of them send something, the others nothing.
    void connect_idly(int replica, std::uint16_t port, int count) {
        for (int i = 0; i < count; ++i) {
            boost::system::error_code refused;
            idle.emplace_back(loop).connect(
                {boost::asio::ip::make_address(Cluster::host(replica)), port}, refused);
            if (i % 2 == 0) boost::asio::write(idle.back(), boost::asio::buffer("G", 1), refused);
        }
    }
    http::Response page(int replica, const std::string& path) {
        const std::string port = std::to_string(cluster().ports().pages);
        auto got =
            http::fetch({"http://" + Cluster::host(replica) + ":" + port + path}, long_enough);
        EXPECT_TRUE(got) << "replica " << replica << ", " << path << ": " << got.error().what;
        return got.value_or(http::Response{});
    }
    // The metric of one agent, summed over all labels.
    double metric(int replica, const std::string& name) {
        std::istringstream lines(page(replica, "/metrics").body);
        double sum = 0;
        for (std::string line; std::getline(lines, line);)
            if (line.starts_with(name + "{")) sum += std::stod(line.substr(line.rfind(' ')));
        return sum;
    }
    void expect_reports_to_go_on() {
        for (int i = 0; i < replicas; ++i) {
            const auto reports = [&] { return metric(i, "quorate_peer_reports_total"); };
            const double before = reports();
            EXPECT_TRUE(eventually([&] { return reports() > before + replicas; })) << i;
            EXPECT_TRUE(eventually([&] { return metric(i, "quorate_peers_silent_seconds") < 1; }));
        }
    }
    std::vector<pid_t> etcds() {
        std::vector<pid_t> pids;
        for (int i = 0; i < replicas; ++i)
            pids.push_back(cluster().etcd_pid(i));
        return pids;
    }
    std::filesystem::path pki(const std::string& file) { return cluster().server(1).pki() / file; }

    boost::asio::io_context loop;
    std::vector<tcp::socket> idle;
};

TEST_F(Network, IdleConnectionsKeepNoProbeAndNoReportOut) {
    form_with_ports();
    const std::vector<pid_t> before = etcds();
    for (int i = 0; i < replicas; ++i) {
        connect_idly(i, cluster().ports().pages, 1000);
        connect_idly(i, cluster().ports().reports, 1020);
    }
    for (int round = 0; round < 30; ++round)
        for (int i = 0; i < replicas; ++i) {
            EXPECT_EQ(page(i, "/livez").status, 200U);
            page(i, "/readyz");
            connect_idly(i, cluster().ports().pages, 34);  // closed connections are opened again
        }
    expect_reports_to_go_on();
    idle.clear();
    expect_reports_to_go_on();
    EXPECT_TRUE(writer().goes_on());
    EXPECT_EQ(etcds(), before);
}

TEST_F(Network, AClientsCertificateOpensThePortOfClientsAlone) {
    form_with_ports();
    const servers::Ports ports = cluster().ports();
    const auto members = [&](const std::string& name) {
        http::Request request{"https://127.0.0.1:" + std::to_string(ports.peer) + "/members"};
        request.tls = http::ClientFiles{pki("ca.crt"), pki(name + ".crt"), pki(name + ".key")};
        const auto response = http::fetch(request, long_enough);
        return response ? response->status : 0;
    };
    EXPECT_EQ(members("peer"), 200U);
    EXPECT_EQ(members("client"), 0U);
    EXPECT_EQ(members("agent-1"), 0U);

    const auto report = [&](const std::string& name) {
        PeerReport nothing;
        nothing.lineage = cluster().record().lineage;
        nothing.boot = nothing.sequence = 1;
        const peer::Files files{pki("ca.crt"), pki(name + ".crt"), pki(name + ".key")};
        return peer::Client(cluster().peer_address(0), files, Ordinal{1}, Ordinal{0})
            .exchange(nothing, long_enough)
            .has_value();
    };
    EXPECT_TRUE(report("agent-1"));
    EXPECT_FALSE(report("client"));
    std::filesystem::create_directory(pki("thief"));
    for (const std::string file : {"ca.crt", "ca.key"})
        std::filesystem::copy_file(pki(file), pki("thief/" + file));
    ASSERT_TRUE(pki::ensure_certificate(pki("thief"), "agent-1", peer::agent_name(Ordinal{1})));
    EXPECT_FALSE(report("thief/agent-1")) << "the CA's key makes no listed key";
    EXPECT_FALSE(report("peer"));
}

}  // namespace
}  // namespace quorate::e2e
