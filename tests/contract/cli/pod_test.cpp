// `quorate run --config` as the first process of a container: in process and mount namespaces of
// its own, with the files of a service account, and without an API server.
#include <gtest/gtest.h>
#include <signal.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "adapters/pki/pki.hpp"
#include "tests/contract/cli/exit_codes.hpp"
#include "tests/support/process.hpp"
#include "tests/support/temp_dir.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::test {
namespace fs = std::filesystem;
namespace {

struct Pod : testing::Test {
    Pod() { EXPECT_TRUE(pki::ensure_pki(root / "pki", {"localhost"})); }

    fs::path file(const std::string& name, const std::string& text) const {
        std::ofstream(root / name) << text;
        return root / name;
    }
    fs::path config(const std::string& more = "") const {
        return file("vcluster.yaml",
                    "controlPlane: {backingStore: {etcd: {embedded: {enabled: true}}}}\n" + more);
    }
    static std::vector<std::string> quorate(std::vector<std::string> words) {
        words.insert(words.begin(), {quorate_binary(), "run"});
        return words;
    }
    // Runs the command as the first process of its own namespaces.
    std::vector<std::string> in_container(const std::vector<std::string>& command) const {
        const std::string account = "/run/secrets/kubernetes.io/serviceaccount";
        std::vector<std::string> words{
            "unshare",
            "--mount",
            "--pid",
            "--fork",
            "--kill-child=KILL",
            "/bin/sh",
            "-c",
            "mount -t tmpfs none /run && mkdir -p /data && mount -t tmpfs none /data && mkdir -p " +
                account + " && cd " + account +
                " && echo ns > namespace && echo token > token && cp " +
                (root / "pki/ca.crt").string() + " . && cd / && exec \"$@\"",
            "sh",
            "env",
            "POD_NAME=q-0",
            "POD_NAMESPACE=ns",
            "QUORATE_SERVICE=q-headless",
            "KUBERNETES_SERVICE_HOST=127.0.0.1",
            "KUBERNETES_SERVICE_PORT=1"};
        words.insert(words.end(), command.begin(), command.end());
        return words;
    }
    static bool namespaces_can_be_made() {
        return run({"unshare", "--mount", "--pid", "--fork", "/bin/sh", "-c",
                    "mount -t tmpfs none /run"})
                   .status == 0;
    }
    static pid_t child_of(pid_t pid) {
        pid_t child = 0;
        std::istringstream(text_of("/proc/" + std::to_string(pid) + "/task/" + std::to_string(pid) +
                                   "/children")) >>
            child;
        return child;
    }

    TempDir root;
};

TEST_F(Pod, ThatWaitsForTheApiServerEndsAtOnceWhenAsked) {
    if (!namespaces_can_be_made()) GTEST_SKIP() << "namespaces cannot be made here";
    for (const int number : {SIGTERM, SIGINT}) {
        const fs::path log = root / ("log-" + std::to_string(number));
        Process outer(in_container(quorate({"--config", config()})), log);
        ASSERT_TRUE(eventually([&] { return text_of(log).find("retrying") != std::string::npos; }))
            << text_of(log);
        const pid_t first = child_of(outer.pid());
        ASSERT_GT(first, 0);
        ::kill(first, number);
        std::optional<int> status;
        EXPECT_TRUE(eventually([&] { return (status = outer.ended()).has_value(); }))
            << "it goes on waiting";
        EXPECT_EQ(status, 0) << text_of(log);
    }
}

TEST_F(Pod, WithoutARunningEtcdEndsOnlyWithItsFourthKilledAgent) {
    if (!namespaces_can_be_made()) GTEST_SKIP() << "namespaces cannot be made here";
    const fs::path log = root / "log";
    Process outer(in_container(quorate({"--config", config()})), log);
    // An agent that is killed while it starts may leave a helper program, which would then be taken
    // for the next agent. So each one is killed once it waits for the API server.
    for (std::size_t kills = 0, since = 0; kills < 4; ++kills) {
        ASSERT_TRUE(eventually([&] {
            const std::string text = text_of(log);
            const std::size_t start = kills == 0 ? 0 : text.find("restarting in", since);
            return text.find("retrying", start) != std::string::npos;
        })) << text_of(log);
        since = text_of(log).size();
        const pid_t agent = child_of(child_of(outer.pid()));
        ASSERT_GT(agent, 0);
        ::kill(agent, SIGKILL);
    }
    EXPECT_EQ(outer.await_exit(), 128 + SIGKILL) << text_of(log);
}

TEST_F(Pod, WithoutAnEtcdTheApiServerIsNotWaitedFor) {
    if (!namespaces_can_be_made()) GTEST_SKIP() << "namespaces cannot be made here";
    const fs::path log = root / "log";
    Process outer(in_container(quorate({"--config", config("quorate: {etcd: /no/such/etcd}\n")})),
                  log);
    std::optional<int> status;
    EXPECT_TRUE(eventually([&] { return (status = outer.ended()).has_value(); })) << "it waits";
    EXPECT_EQ(status, usage) << text_of(log);
    EXPECT_NE(text_of(log).find("/no/such/etcd"), std::string::npos) << text_of(log);
}

TEST_F(Pod, SignalsForAControlPlaneEndNothing) {
    if (!namespaces_can_be_made()) GTEST_SKIP() << "namespaces cannot be made here";
    const fs::path log = root / "log";
    Process outer(in_container(quorate({"--config", config()})), log);
    const auto asked = [&] { return text_of(log).find("retrying") != std::string::npos; };
    EXPECT_TRUE(eventually(asked)) << text_of(log);
    const pid_t first = child_of(outer.pid());
    for (const int number : {SIGHUP, SIGUSR1, SIGUSR2})
        ::kill(first, number);
    // Signals are handled in this order, so the effects of the others are complete by then.
    ::kill(first, SIGTERM);
    EXPECT_EQ(outer.await_exit(), 0) << text_of(log);
}

TEST_F(Pod, ACommandInTheFileAndOnTheCommandLineIsRefused) {
    const Ran ran = run(quorate(
        {"--config", config("quorate: {controlPlane: {command: [/bin/true]}}\n"), "--", "true"}));
    EXPECT_EQ(ran.status, usage);
    EXPECT_NE(ran.err.find("quorate.controlPlane.command: a command is also given after --; remove "
                           "one of the two"),
              std::string::npos)
        << ran.err;
}

TEST_F(Pod, AControlPlaneThatIsNoProgramIsRefused) {
    for (const std::string command : {"no-such-program", "/etc/passwd", "/etc"}) {
        const Ran ran = run(quorate({"--config", config(), "--", command, "--port=1"}));
        EXPECT_EQ(ran.status, usage) << command;
        EXPECT_NE(ran.err.find(command + ": the control plane is not in this image"),
                  std::string::npos)
            << ran.err;
    }
}

TEST_F(Pod, AControlPlaneIsForPodsAlone) {
    EXPECT_EQ(run(quorate({"--ordinal", "0", "--", "true"})).status, usage);
}

}  // namespace
}  // namespace quorate::test
