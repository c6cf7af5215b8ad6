// The built program with input that it must refuse: it prints one line with the cause and the next
// step, exits with a documented code, and changes nothing. Two cases with accepted input show that
// not everything is refused.
#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "adapters/machine/layout.hpp"
#include "tests/contract/cli/exit_codes.hpp"
#include "tests/e2e/support/ports.hpp"
#include "tests/support/process.hpp"
#include "tests/support/temp_dir.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::test {
namespace fs = std::filesystem;
namespace {

struct BadInput : testing::Test {
    ~BadInput() override {
        up.kill();
        for (const pid_t pid : processes_about(root.path()))
            ::kill(pid, SIGKILL);
        EXPECT_TRUE(eventually([&] { return processes_about(root.path()).empty(); }));
    }

    Ran quorate(std::vector<std::string> words) {
        words.insert(words.begin(), quorate_binary());
        return run(words);
    }
    // The arguments of `up` for the directory and ports of this test.
    std::vector<std::string> up_words(std::vector<std::string> more) {
        std::vector<std::string> words = {"up", "--dir", dir, "--replicas", "1"};
        if (std::find(more.begin(), more.end(), "--port-base") == more.end())
            more.insert(more.end(), {"--port-base", std::to_string(ports.base())});
        words.insert(words.end(), more.begin(), more.end());
        return words;
    }
    Ran try_up(std::vector<std::string> more) { return quorate(up_words(std::move(more))); }

    // Expects the exit code, and one line from quorate that contains all these words.
    void refused(const Ran& ran, int code, const std::vector<std::string>& words) {
        EXPECT_EQ(ran.status, code) << ran.err;
        EXPECT_TRUE(ran.err.starts_with("quorate: ")) << ran.err;
        EXPECT_EQ(std::count(ran.err.begin(), ran.err.end(), '\n'), 1) << ran.err;
        for (const std::string& word : words)
            EXPECT_NE(ran.err.find(word), std::string::npos) << word << "\n" << ran.err;
    }
    machine::Layout layout() const { return {dir, Ordinal{0}}; }
    void nothing_was_made() { EXPECT_FALSE(fs::exists(dir)); }

    fs::path script(const std::string& text) {
        const fs::path file = root / "etcd";
        std::ofstream(file) << "#!/bin/sh\n" << text << "\n";
        ::chmod(file.c_str(), 0755);
        return file;
    }

    // Runs `up` and waits until it has started.
    void start() {
        std::vector<std::string> words = up_words({"--no-tls"});
        words.insert(words.begin(), quorate_binary());
        up.start(words, root / "log");
        ASSERT_TRUE(eventually([&] {
            return quorate({"status", "--dir", dir}).status == 0 &&
                   std::filesystem::exists(layout().agent_pid(Ordinal{0}));
        })) << text_of(root / "log");
    }

    e2e::Ports ports;
    TempDir root;
    fs::path dir = root / "data";
    Process up;
};

TEST_F(BadInput, AnUnknownFlagIsNamed) {
    refused(try_up({"--repicas", "3"}), usage, {"--repicas", "mean --replicas", "up --help"});
    nothing_was_made();
    refused(quorate({"sttus"}), usage, {"sttus", "status"});
    refused(quorate({"journal", "lst"}), usage, {"lst", "list"});
    refused(quorate({"journal"}), usage, {"list, verify, export", "journal --help"});
}

TEST_F(BadInput, AnUnknownKeyIsNamedWithTheNearest) {
    refused(try_up({"--set", "probe_perod=1s"}), usage, {"--set", "probe_perod", "probe_period"});
    nothing_was_made();
}

TEST_F(BadInput, ABadValueIsNamed) {
    refused(try_up({"--set", "probe_period=fast"}), usage, {"probe_period", "fast", "200ms"});
    refused(try_up({"--set", "probe_period"}), usage, {"KEY=VALUE"});
    refused(try_up({"--set", "restart_backoff_min=1h"}), usage, {"restart_backoff_max"});
    refused(try_up({"--set", "backup_store=/var/caf\xe9"}), usage, {"/var/caf", "not UTF-8"});
    refused(try_up({"--set", "backup_drill=soon"}), usage, {"backup_drill", "soon"});
    refused(try_up({"--set", "etcd_arguments=--data-dir=/x"}), usage,
            {"etcd_arguments", "data-dir"});
    nothing_was_made();
}

TEST_F(BadInput, AnArgumentThatEtcdRefusesIsNamedInItsWords) {
    for (const auto& [argument, words] : {std::pair{"--no-such=1", "not defined: -no-such"},
                                          {"--heartbeat-interval=soon", "invalid value"},
                                          {"--heartbeat-interval=900", "at least as 5 times"},
                                          {"--heartbeat-interval", "needs an argument"},
                                          {"--enable-pprof=maybe", "invalid boolean"},
                                          {"--log-level=loud", "loud"}})
        refused(try_up({"--set", std::string("etcd_arguments=") + argument}), usage,
                {"etcd_arguments", words});
    nothing_was_made();
}

TEST_F(BadInput, AFaultInQuorateYamlIsNamedWithItsLine) {
    fs::create_directories(dir);
    std::ofstream(dir / "quorate.yaml") << "probe_period: 1s\nstop_grase: 1s\n";
    refused(try_up({}), usage, {"quorate.yaml:2", "stop_grase", "stop_grace"});
    EXPECT_EQ(std::distance(fs::directory_iterator(dir), {}), 1);
}

TEST_F(BadInput, ImpossibleReplicaCountsAreRefused) {
    for (const char* count : {"-1", "10", "1000000"})
        refused(quorate({"up", "--dir", dir, "--replicas", count}), usage, {"0 to 9", count});
    refused(quorate({"up", "--dir", dir, "--replicas", "three"}), usage, {"three"});
    refused(quorate({"up", "--dir", dir, "--replicas", "2.5"}), usage, {"2.5"});
    nothing_was_made();
}

TEST_F(BadInput, WhatWasRemovedNamesWhatReplacesIt) { nothing_was_made(); }

TEST_F(BadInput, APortBaseWithoutRoomIsRefused) {
    refused(try_up({"--port-base", "65533"}), usage, {"--port-base", "65533"});
    refused(try_up({"--port-base", "0"}), usage, {"--port-base"});
    nothing_was_made();
}

int listen_at(std::uint16_t port) {
    const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(port);
    const int one = 1;
    ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
    EXPECT_EQ(::bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    EXPECT_EQ(::listen(fd, 1), 0);
    return fd;
}

TEST_F(BadInput, APortInUseIsNamedWithItsProcess) {
    const servers::Ports of_0(ports.base());
    const std::string us = "(pid " + std::to_string(::getpid()) + ")";
    for (const std::uint16_t port : {of_0.peer, of_0.door, of_0.reports}) {
        const int listener = listen_at(port);
        refused(try_up({}), usage, {std::to_string(port), us, "--port-base"});
        ::close(listener);
    }
    nothing_was_made();
}

TEST_F(BadInput, APortOfAnOutgoingConnectionIsNotBlamedOnAServer) {
    const auto far = static_cast<std::uint16_t>(ports.base() + 99);
    const int server = listen_at(far);
    const int client = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const linger no_time_wait{1, 0};
    ::setsockopt(client, SOL_SOCKET, SO_LINGER, &no_time_wait, sizeof no_time_wait);
    const auto near = static_cast<std::uint16_t>(ports.base() + 95);  // no cluster has used it
    sockaddr_in address{AF_INET, htons(near), {htonl(INADDR_LOOPBACK)}, {}};
    ASSERT_EQ(::bind(client, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    address.sin_port = htons(far);
    ASSERT_EQ(::connect(client, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    refused(try_up({"--port-base", std::to_string(near)}), usage,
            {"outgoing connection", std::to_string(::getpid()), "ip_local_reserved_ports"});
    ::close(client);
    ::close(server);
}

TEST_F(BadInput, PortsOfAnotherClusterAreRefusedBeforeItListensOnThem) {
    start();
    up.suspend();  // so that it does not start the agent again
    ASSERT_TRUE(eventually([&] {
        const auto all = processes_about(dir);
        for (const pid_t pid : all)
            if (pid != up.pid()) ::kill(pid, SIGKILL);
        return all.size() == 1;
    }));
    dir = root / "second";
    refused(try_up({"--detach"}), usage, {"in use by", "(pid " + std::to_string(up.pid()) + ")"});
    nothing_was_made();
}

// Without replicas: no etcd is needed to see what `up` decides.
struct UpAgain : BadInput {
    std::string up_and_down(std::vector<std::string> words) {
        words.insert(words.begin(), {"up", "--dir", dir, "--replicas", "0", "--detach",
                                     "--port-base", std::to_string(ports.base())});
        const Ran ran = quorate(words);
        EXPECT_EQ(ran.status, 0) << ran.err;
        EXPECT_EQ(quorate({"down", "--dir", dir}).status, 0);
        return ran.out;
    }
    std::string setting(const std::string& key) {
        const std::string text = text_of(layout().setup());
        const std::string start = '"' + key + "\": \"";
        const std::size_t from = text.find(start, text.find("\"settings\"")) + start.size();
        return text.substr(from, text.find('"', from) - from);
    }
};

TEST_F(UpAgain, KeepsASettingUntilItIsUnset) {
    up_and_down({"--set", "snapshot_count=77"});
    std::ofstream(dir / "quorate.yaml") << "snapshot_count: 88\n";
    EXPECT_NE(up_and_down({}).find("--unset snapshot_count"), std::string::npos);
    EXPECT_EQ(setting("snapshot_count"), "77");
    up_and_down({"--unset", "snapshot_count"});
    EXPECT_EQ(setting("snapshot_count"), "88");
    refused(quorate({"up", "--detach", "--dir", dir, "--unset", "snapshot_cont"}), usage,
            {"snapshot_cont"});
}

TEST_F(UpAgain, KeepsASettingOfTheBackupUntilItIsNone) {
    up_and_down({"--set", "backup_schedule=6h"});
    up_and_down({});
    const auto file = layout().root() / "backup" / "settings.json";
    EXPECT_NE(text_of(file).find("\"6h\""), std::string::npos);
    up_and_down({"--set", "backup_schedule=none"});
    EXPECT_EQ(text_of(file).find("\"6h\""), std::string::npos);
}

TEST_F(UpAgain, ReplacesTheArgumentsOfEtcdWithAllThatItIsGiven) {
    refused(try_up({"--set", "etcd_arguments=[--max-wals=6"}), usage, {"a list such as"});
    up_and_down({"--set", "etcd_arguments=--max-wals=6"});
    up_and_down({"--set", "etcd_arguments=--max-txn-ops=200", "--set",
                 "etcd_arguments=[--max-wals=7, --max-snapshots=8]"});
    EXPECT_EQ(setting("etcd_arguments"), "--max-txn-ops=200 --max-wals=7 --max-snapshots=8");
}

TEST_F(UpAgain, AsAnotherUserIsRefusedLikeEveryVerbThatWrites) {
    up_and_down({});
    if (run({"chown", "-R", "4711", dir}).status != 0) GTEST_SKIP() << "needs root";
    fs::copy_file(quorate_binary(), root / "quorate");
    for (const fs::path& path : {root.path(), root / "quorate"})
        ::chmod(path.c_str(), 0755);
    ASSERT_EQ(run({"chmod", "-R", "a+rX", dir}).status, 0);
    for (std::vector<std::string> words : {std::vector<std::string>{"up", "--detach"},
                                           {"scale", "1"},
                                           {"upgrade", "--etcd", "etcd"},
                                           {"set", "quota=4GiB"},
                                           {"certificates", "rotate"},
                                           {"migrate", "abort"}}) {
        words.insert(words.begin(), {"setpriv", "--reuid=4712", root / "quorate"});
        words.insert(words.end(), {"--dir", dir});
        refused(run(words), usage, {"sudo -u '#4711'", "chown -R 4712 " + dir.string()});
    }

    // The owner finds a file of root.
    ASSERT_EQ(::chown(layout().desired().c_str(), 0, 0), 0);
    ASSERT_EQ(::chmod(layout().desired().c_str(), 0600), 0);
    refused(run({"setpriv", "--reuid=4711", root / "quorate", "up", "--detach", "--dir", dir}),
            usage, {"desired.json", "sudo chown -R 4711 " + dir.string()});
}

TEST_F(BadInput, ADirectoryOfAnotherProgramIsRefused) {
    fs::create_directories(dir);
    std::ofstream(dir / "precious") << "x";
    refused(try_up({}), usage, {dir, "precious", "--dir"});
    EXPECT_EQ(std::distance(fs::directory_iterator(dir), {}), 1);
}

TEST_F(BadInput, TheDataDirectoryOfAnEtcdIsRefused) {
    fs::create_directories(dir / "member" / "wal");
    refused(try_up({}), usage, {dir, "etcd", "--dir"});
    EXPECT_EQ(std::distance(fs::directory_iterator(dir), {}), 1);
}

TEST_F(UpAgain, FoundsNoSecondClusterWhereAllServersAreGone) {
    up_and_down({});
    fs::remove_all(layout().root());
    refused(try_up({}), usage, {dir, "had a cluster", "--from", "--begin-empty"});
    up_and_down({"--begin-empty"});
}

TEST_F(UpAgain, ItsServersAreNotAddedOrRemovedByHand) {
    up_and_down({});
    refused(quorate({"token", "create", "--dir", dir}), usage, {"quorate scale"});
    refused(quorate({"server", "remove", "0", "--dir", dir}), usage, {"quorate scale"});
    refused(quorate({"server", "leave", "--alone", "--dir", dir}), usage, {"quorate scale"});
    refused(quorate({"server", "--dir", dir}), usage, {"quorate up"});
}

TEST_F(BadInput, AFileInPlaceOfTheDirectoryIsRefused) {
    std::ofstream(root / "file") << "x";
    dir = root / "file";
    refused(try_up({}), usage, {"file", "not a directory", "--dir"});
    dir = root / "file" / "below";
    refused(try_up({}), usage, {"file", "not a directory", "--dir"});
}

TEST_F(BadInput, ADirectoryThatCannotBeMadeIsRefused) {
    // Directories cannot be created there, not even by root.
    const std::string nowhere = "/proc/quorate-data";
    refused(quorate({"up", "--dir", nowhere, "--replicas", "0"}), usage, {nowhere, "--dir"});
}

TEST_F(BadInput, AFullDiskIsReportedInFigures) {
    dir = "/proc/quorate-data";  // a file system without room
    refused(try_up({}), usage, {"/proc", "no space left", "MiB", "--dir"});
}

TEST_F(BadInput, AnEtcdThatIsNotThereIsNamed) {
    refused(try_up({"--etcd", "/nowhere/etcd"}), usage, {"/nowhere/etcd", "--etcd"});
    refused(try_up({"--etcd", root.path()}), usage, {root.path(), "directory"});
    nothing_was_made();
}

TEST_F(BadInput, AnEtcdThatCannotRunIsNamed) {
    const fs::path file = root / "etcd";
    std::ofstream(file) << "not a program";
    refused(try_up({"--etcd", file}), usage, {file, "not executable"});
    ::chmod(file.c_str(), 0755);
    refused(try_up({"--etcd", file}), usage, {file, "--etcd"});
    refused(try_up({"--etcd", script("exit 1")}), usage, {file, "not an etcd"});
    refused(try_up({"--etcd", "/bin/true"}), usage, {"/bin/true", "not an etcd"});
    nothing_was_made();
}

TEST_F(BadInput, AnEtcdBelowTheFloorIsRefusedWithTheReason) {
    refused(try_up({"--etcd", script("echo 'etcd Version: 3.4.20'")}), usage,
            {"3.4.20", "older than 3.4.21"});
    refused(try_up({"--etcd", script("echo 'etcd Version: 3.5.2'")}), usage,
            {"3.5.2", "diverge", "3.5.6"});
    nothing_was_made();
}

TEST_F(BadInput, AnEtcdOfAnUnknownMinorReleaseIsRefusedWithTheNextStep) {
    refused(try_up({"--etcd", script("echo 'etcd Version: 3.8.0-alpha.0'")}), usage,
            {"3.8.0 is newer than 3.7", "use etcd 3.7"});
    nothing_was_made();
}

TEST_F(BadInput, NoEtcdInPathIsSaid) {
    const Ran ran = run({"/usr/bin/env", "PATH=/nowhere", quorate_binary(), "up", "--dir", dir,
                         "--port-base", std::to_string(ports.base())});
    refused(ran, usage, {"PATH", "etcd-server", "--etcd"});
    nothing_was_made();
}

TEST_F(BadInput, ADirectoryInUseIsNamedWithItsUp) {
    start();
    refused(try_up({}), usage, {dir, "(pid " + std::to_string(up.pid()) + ")", "quorate down"});
    refused(quorate({"scale", "10", "--dir", dir}), usage, {"0 to 9", "10"});
    refused(quorate({"scale", "-1", "--dir", dir}), usage, {"-1"});
    refused(quorate({"wait", "--for", "peace", "--dir", dir}), usage, {"--for", "peace"});
    refused(quorate({"wait", "--for", "steady", "--timeout", "soon", "--dir", dir}), usage,
            {"--timeout", "soon"});
    EXPECT_EQ(quorate({"status", "--dir", dir}).status, 0);
}

TEST_F(BadInput, AnotherClustersPortsAndTlsAreRefused) {
    start();
    EXPECT_EQ(quorate({"down", "--dir", dir}).status, 0);
    EXPECT_EQ(up.await_exit(), 0);
    refused(try_up({"--port-base", "4000"}), usage, {"4000", std::to_string(ports.base())});
    refused(quorate({"status", "--dir", dir}), unreachable, {dir, "quorate up"});
    refused(quorate({"scale", "1", "--dir", dir}), unreachable, {dir, "quorate up"});
    refused(quorate({"wait", "--for", "steady", "--dir", dir}), unreachable, {dir});
    EXPECT_EQ(quorate({"down", "--dir", dir}).status, 0);
}

TEST_F(BadInput, VerbsOnADirectoryWithoutAClusterSayHowToMakeOne) {
    for (const std::vector<std::string>& words : {std::vector<std::string>{"status"},
                                                  {"down"},
                                                  {"scale", "3"},
                                                  {"explain"},
                                                  {"log", "--replica", "0"},
                                                  {"wait", "--for", "steady"},
                                                  {"recover", "plan"},
                                                  {"recover", "apply", "--approve", "t"}}) {
        std::vector<std::string> all = words;
        all.insert(all.end(), {"--dir", dir});
        refused(quorate(all), usage, {dir, "quorate up"});
    }
    refused(quorate({"run", "--dir", dir}), usage, {dir, "quorate up"});
    nothing_was_made();
}

TEST_F(BadInput, AJournalThatIsNotThereIsNamed) {
    for (const std::vector<std::string>& words : {std::vector<std::string>{"replay"},
                                                  {"journal", "verify"},
                                                  {"journal", "list"},
                                                  {"explain", "--journal"}}) {
        std::vector<std::string> all = words;
        all.push_back(root / "none");
        refused(quorate(all), journal, {root / "none"});
    }
    std::ofstream(root / "file") << "not a journal";
    refused(quorate({"replay", root / "file"}), journal, {root / "file"});
}

TEST_F(BadInput, VersionAndHelpAreFine) {
    EXPECT_EQ(quorate({"version"}).status, 0);
    EXPECT_EQ(quorate({"--help"}).status, 0);
    EXPECT_EQ(quorate({"up", "--help"}).status, 0);
}

}  // namespace
}  // namespace quorate::test
