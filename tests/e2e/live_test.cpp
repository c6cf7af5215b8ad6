// The output of `quorate up` while it runs: members and decisions, on a terminal and elsewhere.
#include <gtest/gtest.h>

#include <csignal>

#include "tests/e2e/support/lifecycle.hpp"
#include "tests/support/terminal.hpp"

namespace quorate::e2e {
namespace {

struct LiveView : Lifecycle {
    void await_said(const std::string& text) {
        cluster().await("\"" + text + "\"",
                        [&] { return cluster().said().find(text) != std::string::npos; });
    }
};

TEST_F(LiveView, SaysPlainLinesWhereThereIsNoTerminal) {
    form({.replicas = 1, .set = {}});
    await_said("etcd is serving");
    EXPECT_EQ(cluster().said().find('\x1b'), std::string::npos) << cluster().said();
    cluster().kill_etcd(0);
    await_said("etcd exited");
}

TEST_F(LiveView, TheClusterStartsAlthoughItsOutputIsNotRead) {
    const auto into_closed_pipe = [](Cluster::Words up) {
        up.insert(up.begin(), {"bash", "-c", R"(exec > >(true); wait $!; exec "$@")", "bash"});
        return up;
    };
    form({.replicas = 1, .set = {}, .run_by = into_closed_pipe});
}

using test::on_a_terminal;

TEST_F(LiveView, DrawsMembersAndWhatHappenedInPlaceOnATerminal) {
    form({.replicas = 1, .set = {}, .run_by = on_a_terminal});
    const std::string other_screen = "\x1b[?1049h";
    const std::string first_screen = "\x1b[?1049l";
    await_said("leader");
    await_said("start etcd on server 0");
    EXPECT_EQ(cluster().said().rfind(other_screen), cluster().said().find(other_screen));
    EXPECT_EQ(cluster().said().find("\x1b[2J"), std::string::npos) << "a cleared screen flickers";
    EXPECT_EQ(cluster().said().find(first_screen), std::string::npos);
    cluster().stop_all();
    await_said(first_screen);
    cluster().start();
}

TEST_F(LiveView, OfStatusShowsWhatHappensAndEndsWithoutTheCluster) {
    form({.replicas = 1, .set = {}});
    EXPECT_EQ(cluster().command({"status", "--watch"}).status, 2) << "there is no terminal";
    const auto screen = cluster().layout().home() / "test-watch.log";
    test::Process watch(
        on_a_terminal({quorate_binary(), "status", "--watch", "--dir", cluster().layout().home()}),
        screen);
    const auto await_shown = [&](const std::string& text) {
        cluster().await(text, [&] { return text_of(screen).find(text) != std::string::npos; });
    };
    await_shown("1 of 1 serves");
    cluster().kill_etcd(0);
    await_shown("start etcd on server 0");
    for (const pid_t pid : processes_about(cluster().layout().home()))
        if (pid != watch.pid() &&
            text_of("/proc/" + std::to_string(pid) + "/cmdline").find("--watch") !=
                std::string::npos)
            ::kill(pid, SIGINT);
    EXPECT_EQ(watch.await_exit(), 0);
    await_shown("\x1b[?1049l");
    cluster().await_steady(1);
}

}  // namespace
}  // namespace quorate::e2e
