// Real processes: shells for anything that a child may do, etcd 3.4 for its messages, and this
// binary, started again with --parent, as an agent that is killed.
#include "adapters/process/child.hpp"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <fstream>
#include <optional>
#include <string>

#include "adapters/process/open_files.hpp"
#include "adapters/process/pid_file.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/process.hpp"
#include "tests/support/temp_dir.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::process {
namespace {

namespace fs = std::filesystem;

using test::text_of;

class Processes : public testing::Test {
  protected:
    fs::path PidFile() const { return directory_ / "pid"; }
    fs::path Log() const { return directory_ / "log"; }
    Spec Of(const fs::path& program, std::vector<std::string> arguments) const {
        return Spec{.program = program,
                    .arguments = std::move(arguments),
                    .environment = {"PATH=/usr/bin:/bin", "ETCD_UNSUPPORTED_ARCH=arm64"},
                    .log = Log(),
                    .pid_file = PidFile()};
    }
    Spec Shell(const std::string& script) const { return Of("/bin/sh", {"-c", script}); }

    std::unique_ptr<Child> Spawn(const Spec& spec) {
        exit_.reset();
        auto child = Child::spawn(loop_, spec, [this](const ChildExit& exit) { exit_ = exit; });
        EXPECT_TRUE(child) << child.error().what;
        return child ? std::move(*child) : nullptr;
    }
    template <class Condition>
    bool Await(Condition condition) {
        const auto deadline = std::chrono::steady_clock::now() + test::patience;
        while (std::chrono::steady_clock::now() < deadline) {
            if (condition()) return true;
            loop_.run_one(milliseconds(50));
        }
        return false;
    }
    ChildExit AwaitExit() {
        EXPECT_TRUE(Await([this] { return exit_.has_value(); })) << "it does not end";
        return exit_.value_or(ChildExit{});
    }
    bool AwaitOutput(const Child& child, const std::string& text) {
        return Await([&] {
            const auto lines = child.last_lines();
            return std::any_of(lines.begin(), lines.end(), [&](const std::string& line) {
                return line.find(text) != std::string::npos;
            });
        });
    }
    ChildExit Run(const Spec& spec) {
        const auto child = Spawn(spec);
        return AwaitExit();
    }

    test::TempDir directory_;
    Loop loop_;
    std::optional<ChildExit> exit_;
};

bool Exists(pid_t pid) { return ::kill(pid, 0) == 0; }

// Waits for a process that may be no child of this one.
bool AwaitGone(int pidfd) {
    pollfd watched{pidfd, POLLIN, 0};
    const bool gone = ::poll(&watched, 1, 120'000) == 1;  // only a hang reaches it
    ::close(pidfd);
    return gone;
}
int OpenPidfd(pid_t pid) { return static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)); }

// Ends.

TEST_F(Processes, AnExitStatusIsReported) {
    const ChildExit exit = Run(Shell("exit 7"));
    EXPECT_EQ(exit.status, 7);
    EXPECT_EQ(exit.signal, 0);
    EXPECT_EQ(exit.exit_class, ExitClass::unknown);
}

TEST_F(Processes, ASignalIsReported) {
    const ChildExit exit = Run(Shell("kill -SEGV $$"));
    EXPECT_EQ(exit.status, 0);
    EXPECT_EQ(exit.signal, SIGSEGV);
}

TEST_F(Processes, AskedToStopItStops) {
    const auto child = Spawn(Shell("trap 'exit 0' TERM; echo ready; while :; do sleep 0.05; done"));
    ASSERT_TRUE(AwaitOutput(*child, "ready"));
    EXPECT_TRUE(child->signal(SIGTERM));
    EXPECT_EQ(AwaitExit().exit_class, ExitClass::stopped);
    EXPECT_FALSE(child->running());
    EXPECT_FALSE(child->signal(SIGTERM));
}

TEST_F(Processes, AChildMayOpenAsManyFilesAsWeCouldAtFirst) {
    rlimit before{};
    ::getrlimit(RLIMIT_NOFILE, &before);
    const rlimit few{200, before.rlim_max};
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &few), 0);
    raise_limit_of_open_files();
    rlimit own{};
    ::getrlimit(RLIMIT_NOFILE, &own);
    EXPECT_EQ(own.rlim_cur, before.rlim_max);
    EXPECT_EQ(Run(Shell("test $(ulimit -Sn) = 200 && test $(ulimit -Hn) = " +
                        std::to_string(before.rlim_max)))
                  .status,
              0);
}

TEST_F(Processes, TheSameEndWithoutBeingAskedIsNotAStop) {
    EXPECT_EQ(Run(Shell("exit 0")).exit_class, ExitClass::unknown);
}

TEST_F(Processes, KilledIsKilled) {
    const auto child = Spawn(Shell("exec sleep 1000"));
    EXPECT_TRUE(child->signal(SIGKILL));
    EXPECT_EQ(AwaitExit().exit_class, ExitClass::killed);
}

TEST_F(Processes, WhatItWroteLastIsClassified) {
    const ChildExit exit = Run(Shell("echo start; echo 'walpb: crc mismatch' >&2; exit 1"));
    EXPECT_EQ(exit.exit_class, ExitClass::wal_damaged);
    EXPECT_EQ(exit.last_line, "walpb: crc mismatch");
}

TEST_F(Processes, NothingOfItsLastWordsIsLost) {
    for (int i = 0; i < 30; ++i) {
        const ChildExit exit =
            Run(Shell("i=0; while [ $i -lt 300 ]; do echo line $i; "
                      "i=$((i+1)); done; printf 'the end'; exit 3"));
        ASSERT_EQ(exit.last_line, "the end");
    }
}

TEST_F(Processes, WhatIsStillInThePipeAtTheEndIsRead) {
    const auto child = Spawn(Shell("head -c 50000 /dev/zero; printf '\\nthe end'; exit 3"));
    ASSERT_TRUE(AwaitGone(OpenPidfd(child->pid())));  // nothing was read before this
    EXPECT_EQ(AwaitExit().last_line, "the end");
    EXPECT_EQ(fs::file_size(Log()), 50008U);
}

TEST_F(Processes, AGrandchildThatHoldsThePipeDoesNotHideTheEnd) {
    // The grandchild left its process group, or it would have ended as well.
    const ChildExit exit = Run(Shell("setsid sleep 1000 & echo $!; exit 4"));
    EXPECT_EQ(exit.status, 4);
    const pid_t grandchild = std::stoi(exit.last_line);
    ::kill(grandchild, SIGKILL);
}

TEST_F(Processes, WhatItStartedEndsWithIt) {
    const ChildExit exit = Run(Shell("sleep 1000 & echo $!; exit 4"));
    const int grandchild = OpenPidfd(std::stoi(exit.last_line));
    EXPECT_TRUE(grandchild < 0 || AwaitGone(grandchild));
}

TEST_F(Processes, OutputThatIsInheritedGoesWhereOursDoes) {
    const int ours = ::dup(STDOUT_FILENO);
    const int file = ::open(Log().c_str(), O_CREAT | O_RDWR, 0600);
    ::dup2(file, STDOUT_FILENO);
    Spec spec = Shell("echo said");
    spec.log.clear();
    spec.output = Output::inherited;
    const ChildExit exit = Run(spec);
    ::dup2(ours, STDOUT_FILENO);
    ::close(ours);
    ::close(file);
    EXPECT_EQ(exit.status, 0);
    EXPECT_EQ(exit.last_line, "");
    EXPECT_EQ(text_of(Log()), "said\n");
}

TEST_F(Processes, AMissingBinaryIsAFailureThatNamesIt) {
    const auto child = Child::spawn(loop_, Of("/nowhere/etcd", {}), [](const ChildExit&) {});
    ASSERT_FALSE(child);
    EXPECT_EQ(child.error().what, "cannot run: No such file or directory");
    EXPECT_EQ(child.error().where, "/nowhere/etcd");
    EXPECT_FALSE(fs::exists(PidFile()));
}

TEST_F(Processes, AFileThatIsNoProgramIsAFailure) {
    std::ofstream(directory_ / "text") << "hello";
    EXPECT_FALSE(Child::spawn(loop_, Of(directory_ / "text", {}), [](const ChildExit&) {}));
}

TEST_F(Processes, AFailedStartLeavesNoProcess) {
    Spec spec = Shell("exec sleep 1000");
    spec.pid_file = directory_ / "no" / "such" / "directory";
    EXPECT_FALSE(Child::spawn(loop_, spec, [](const ChildExit&) {}));
    EXPECT_EQ(::waitpid(-1, nullptr, WNOHANG), -1);
    EXPECT_EQ(errno, ECHILD);
}

TEST_F(Processes, DestroyedIsKilledAndReapedAndSaysNothing) {
    auto child = Spawn(Shell("exec sleep 1000"));
    const pid_t pid = child->pid();
    child.reset();
    EXPECT_FALSE(Exists(pid));
    EXPECT_FALSE(fs::exists(PidFile()));
    loop_.run_for(milliseconds(20));
    EXPECT_FALSE(exit_);
}

TEST_F(Processes, TheHandlerMayDestroyTheChild) {
    std::unique_ptr<Child> child;
    bool notified = false;
    auto spawned = Child::spawn(loop_, Shell("exit 1"), [&](const ChildExit&) {
        child.reset();
        notified = true;
    });
    ASSERT_TRUE(spawned);
    child = std::move(*spawned);
    EXPECT_TRUE(Await([&] { return notified; }));
}

// What it inherits.

TEST_F(Processes, TheEnvironmentIsExactlyWhatWasGiven) {
    ::setenv("QUORATE_LEAK", "1", 1);
    Spec spec = Of("/usr/bin/env", {});
    spec.environment = {"A=1", "B=two words"};
    Run(spec);
    ::unsetenv("QUORATE_LEAK");
    EXPECT_EQ(text_of(Log()), "A=1\nB=two words\n");
}

TEST_F(Processes, NoOpenFileOfOursIsInherited) {
    const int leaked = ::open("/dev/null", 0);  // without CLOEXEC
    ASSERT_GE(leaked, 3);
    Run(Shell("for f in /proc/$$/fd/*; do n=${f##*/}; [ $n -gt 2 ] && readlink $f; done; exit 0"));
    ::close(leaked);
    EXPECT_EQ(text_of(Log()), "");
}

TEST_F(Processes, ItHasItsOwnSessionSoThatCtrlCDoesNotReachIt) {
    const auto child = Spawn(Shell("exec sleep 1000"));
    EXPECT_EQ(::getsid(child->pid()), child->pid());
    EXPECT_NE(::getpgid(child->pid()), ::getpgid(0));
}

TEST_F(Processes, BlockedSignalsOfOursAreNotInherited) {
    sigset_t blocked;
    sigset_t before;
    ::sigemptyset(&blocked);
    ::sigaddset(&blocked, SIGTERM);
    ::pthread_sigmask(SIG_BLOCK, &blocked, &before);
    const auto child = Spawn(Of("/bin/sleep", {"1000"}));
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    EXPECT_TRUE(child->signal(SIGTERM));
    EXPECT_EQ(AwaitExit().signal, SIGTERM);
}

// Parents that die.

TEST_F(Processes, TheChildDiesWithItsParent) {
    std::array<int, 2> pid_pipe{};
    ASSERT_EQ(::pipe(pid_pipe.data()), 0);
    const pid_t parent = ::fork();
    if (parent == 0) {
        ::dup2(pid_pipe[1], STDOUT_FILENO);
        ::close(pid_pipe[0]);
        ::execl("/proc/self/exe", "process_test", "--parent", PidFile().c_str(), nullptr);
        ::_exit(127);
    }
    ::close(pid_pipe[1]);
    pid_t grandchild = 0;
    ASSERT_EQ(::read(pid_pipe[0], &grandchild, sizeof grandchild), ssize_t{sizeof grandchild});
    const int pidfd = OpenPidfd(grandchild);
    ASSERT_GE(pidfd, 0);
    EXPECT_TRUE(Exists(grandchild));
    ::kill(parent, SIGKILL);
    ::waitpid(parent, nullptr, 0);
    EXPECT_TRUE(AwaitGone(pidfd)) << "process " << grandchild << " outlived its parent";
    ::close(pid_pipe[0]);
    EXPECT_TRUE(fs::exists(PidFile())) << "what the next agent looks at";
}

// Children that outlive the agent.

struct Outliving : Processes {
    void TearDown() override { EXPECT_TRUE(stop_leftover(PidFile(), Span{})); }

    // The script runs after its first supervisor has gone, and waits for `go` before it begins.
    void Abandon(const std::string& script) {
        Spec spec = Shell("echo first; while [ ! -e " + (directory_ / "go").string() +
                          " ]; do sleep 0.01; done; " + script);
        spec.outlives_agent = true;
        ASSERT_TRUE(AwaitOutput(*Spawn(spec), "first"));
    }
    std::unique_ptr<Child> Reattach() {
        return Child::reattach(loop_, running_process(PidFile()).value(), Shell(""),
                               [this](const ChildExit& exit) { exit_ = exit; })
            .value();
    }
    void Go() { std::ofstream(directory_ / "go").close(); }
};

TEST_F(Outliving, NoOutputIsLostOrRepeatedBetweenTwoSupervisors) {
    Abandon("echo alone; touch " + (directory_ / "done").string() + "; exec sleep 1000");
    Go();
    ASSERT_TRUE(Await([&] { return fs::exists(directory_ / "done"); }));
    const auto reattached = Reattach();
    EXPECT_EQ(text_of(Log()), "first\nalone\n");
}

TEST_F(Outliving, TheExitOfAReattachedProcessIsClassifiedByItsOutput) {
    Abandon("echo 'panic: failed to open WAL'; exit 2");
    const auto reattached = Reattach();
    Go();
    EXPECT_EQ(AwaitExit().exit_class, ExitClass::wal_damaged);
    EXPECT_FALSE(fs::exists(PidFile()));
}

TEST_F(Outliving, AnErrorThatItSurvivedDoesNotExplainItsKill) {
    Abandon("echo 'failed to open WAL'; exec sleep 1000");
    const auto reattached = Reattach();
    Go();
    ASSERT_TRUE(AwaitOutput(*reattached, "WAL"));
    EXPECT_TRUE(reattached->signal(SIGKILL));
    EXPECT_EQ(AwaitExit().exit_class, ExitClass::killed);
}

TEST_F(Outliving, TheFileOfItsOutputIsEmptied) {
    Abandon("head -c 3000000 /dev/zero");
    const auto reattached = Reattach();
    Go();
    AwaitExit();
    EXPECT_LT(fs::file_size(PidFile().replace_extension(".out")), 1'000'000U);
}

// Leftovers.

// A process that is no Child, like one that was left running.
test::Process StartSleeper() { return {{"/bin/sleep", "1000"}, "/dev/null"}; }

TEST_F(Processes, ARunningChildIsRecordedAndAnEndedOneIsNot) {
    const auto child = Spawn(Shell("exec sleep 1000"));
    EXPECT_EQ(read_pid_file(PidFile()), identify(child->pid()));
    EXPECT_TRUE(child->signal(SIGKILL));
    AwaitExit();
    EXPECT_FALSE(fs::exists(PidFile()));
}

TEST_F(Processes, ALeftoverIsEnded) {
    test::Process sleeper = StartSleeper();
    ASSERT_TRUE(write_pid_file(PidFile(), *identify(sleeper.pid())));
    const auto stopped = stop_leftover(PidFile(), Span{});
    ASSERT_TRUE(stopped) << stopped.error().what;
    EXPECT_TRUE(*stopped);
    EXPECT_EQ(sleeper.await_exit(), 128 + SIGKILL);
    EXPECT_FALSE(fs::exists(PidFile()));
}

// A backup copies the file of a running cluster.
TEST_F(Processes, AProcessOfTheDirectoryThatWasCopiedIsLeftAlone) {
    test::Process sleeper = StartSleeper();
    const fs::path original = directory_ / "original.pid";
    ASSERT_TRUE(write_pid_file(original, *identify(sleeper.pid())));
    fs::copy_file(original, PidFile());
    EXPECT_FALSE(*stop_leftover(PidFile(), Span{}));
    EXPECT_TRUE(identify(sleeper.pid())) << "it runs on";
    fs::rename(original, PidFile());
    EXPECT_TRUE(*stop_leftover(PidFile(), Span{})) << "a directory that was moved";
}

TEST_F(Processes, ARecycledPidIsLeftAlone) {
    test::Process sleeper = StartSleeper();
    ProcessIdentity other = *identify(sleeper.pid());
    other.start_ticks -= 1;
    ASSERT_TRUE(write_pid_file(PidFile(), other));
    EXPECT_FALSE(stop_leftover(PidFile(), Span{}).value());
    EXPECT_FALSE(sleeper.ended());
    EXPECT_FALSE(fs::exists(PidFile()));
}

TEST_F(Processes, APidOfAnotherBootIsLeftAlone) {
    test::Process sleeper = StartSleeper();
    ProcessIdentity other = *identify(sleeper.pid());
    other.boot_id = "another";
    ASSERT_TRUE(write_pid_file(PidFile(), other));
    EXPECT_FALSE(stop_leftover(PidFile(), Span{}).value());
    EXPECT_FALSE(sleeper.ended());
}

TEST_F(Processes, AProcessThatIsGoneIsNoLeftover) {
    test::Process sleeper = StartSleeper();
    ASSERT_TRUE(write_pid_file(PidFile(), *identify(sleeper.pid())));
    sleeper.kill();
    EXPECT_FALSE(stop_leftover(PidFile(), Span{}).value());
    EXPECT_FALSE(fs::exists(PidFile()));
}

TEST_F(Processes, WithoutAPidFileThereIsNoLeftover) {
    EXPECT_FALSE(stop_leftover(PidFile(), Span{}).value());
}

TEST_F(Processes, APidFileThatSaysNothingIsRemoved) {
    std::ofstream(PidFile()) << "pid -1\n";
    EXPECT_FALSE(stop_leftover(PidFile(), Span{}).value());
    EXPECT_FALSE(fs::exists(PidFile()));
}

TEST(Identity, ANameWithParenthesesAndSpacesIsRead) {
    char before[16] = {};
    ::prctl(PR_GET_NAME, before);
    const auto plain = identify(::getpid());
    ::prctl(PR_SET_NAME, "a) S 1 (b c");
    EXPECT_EQ(identify(::getpid()), plain);
    ::prctl(PR_SET_NAME, before);
}

// The log.

TEST_F(Processes, OutputOfSeveralChildrenIsAppended) {
    Run(Shell("echo one; echo two >&2"));
    Run(Shell("echo three"));
    EXPECT_EQ(text_of(Log()), "one\ntwo\nthree\n");
}

TEST_F(Processes, TheLogIsRotatedBySizeAndTwoOldOnesAreKept) {
    LogFile log(Log(), Bytes{100});
    for (int i = 0; i < 10; ++i)
        log.append(std::string(60, static_cast<char>('0' + i)));
    const auto text = [](char a, char b) { return std::string(60, a) + std::string(60, b); };
    EXPECT_EQ(text_of(Log()), text('8', '9'));
    EXPECT_EQ(text_of(Log().string() + ".1"), text('6', '7'));
    EXPECT_EQ(text_of(Log().string() + ".2"), text('4', '5'));
    EXPECT_FALSE(fs::exists(Log().string() + ".3"));
    EXPECT_EQ(log.dropped(), Bytes{0});
}

TEST_F(Processes, TheLastLinesAreTakenAcrossRotatedFiles) {
    EXPECT_FALSE(last_lines(Log(), 3)) << "there is no log yet";
    LogFile log(Log(), Bytes{100});
    std::vector<std::string> all;
    for (int i = 0; i < 5; ++i) {
        all.push_back(std::string(49, static_cast<char>('a' + i)));
        log.append(all.back() + "\n");
    }
    using Lines = std::vector<std::string>;
    EXPECT_EQ(*last_lines(Log(), 1), Lines(all.end() - 1, all.end()));
    EXPECT_EQ(*last_lines(Log(), 3), Lines(all.end() - 3, all.end()));
    EXPECT_EQ(*last_lines(Log(), 100), all);
}

// The log is longer than one read, and its last line is not complete yet.
TEST_F(Processes, TheLastLinesOfALongLogAreWhole) {
    LogFile log(Log(), kLogMax);
    for (int i = 0; i < 30'000; ++i)
        log.append("line " + std::to_string(i) + "\n");
    log.append("and then");
    const auto lines = last_lines(Log(), 20'001);
    ASSERT_TRUE(lines);
    ASSERT_EQ(lines->size(), 20'001U);
    EXPECT_EQ(lines->front(), "line 10000");
    EXPECT_EQ(lines->back(), "and then");
}

TEST_F(Processes, ALogThatCannotBeReadSaysWhyAndWhatToDo) {
    fs::create_directory(Log());
    const auto lines = last_lines(Log(), 3);
    ASSERT_FALSE(lines);
    EXPECT_EQ(lines.error().where, Log());
    EXPECT_EQ(lines.error().what,
              "cannot be read: Is a directory; repair it, or move it elsewhere: a new log is "
              "created when etcd next starts");
}

TEST_F(Processes, ALogThatCannotBeWrittenDoesNotHoldUpTheChild) {
    Spec spec = Shell("head -c 1000000 /dev/zero; exit 5");
    spec.log = directory_ / "no" / "such" / "directory";
    EXPECT_EQ(Run(spec).status, 5);
}

TEST_F(Processes, MuchOutputIsKeptWhole) {
    Run(Shell("head -c 3000000 /dev/zero; exit 0"));
    EXPECT_EQ(fs::file_size(Log()), 3'000'000U);
}

// Real etcd.

class Etcd : public Processes {
  protected:
    struct Member {
        std::string name;
        int client = test::free_port();
        int peer = test::free_port();
        std::string PeerUrl() const { return "http://127.0.0.1:" + std::to_string(peer); }
        std::string ClientUrl() const { return "http://127.0.0.1:" + std::to_string(client); }
    };

    Spec Start(const Member& member, const std::string& state) const {
        Spec spec =
            Of("/usr/bin/etcd",
               {"--name", member.name, "--data-dir", directory_ / member.name, "--listen-peer-urls",
                member.PeerUrl(), "--initial-advertise-peer-urls", member.PeerUrl(),
                "--listen-client-urls", member.ClientUrl(), "--advertise-client-urls",
                member.ClientUrl(), "--initial-cluster", "a=" + a_.PeerUrl() + ",b=" + b_.PeerUrl(),
                "--initial-cluster-state", state, "--logger", "zap"});
        spec.pid_file = directory_ / (member.name + ".pid");
        return spec;
    }
    std::string Ctl(const std::string& arguments) const {
        return test::run({"/bin/sh", "-c",
                          "ETCDCTL_API=3 etcdctl --endpoints=" + a_.ClientUrl() + " " + arguments +
                              " 2>&1"})
            .out;
    }
    // Two members, both with published names. Only the exit of b is reported.
    void StartBoth() {
        auto first = Child::spawn(loop_, Start(a_, "new"), [](const ChildExit&) {});
        ASSERT_TRUE(first) << first.error().what;
        first_ = std::move(*first);
        second_ = Spawn(Start(b_, "new"));
        ASSERT_TRUE(AwaitOutput(*first_, "published local member to cluster through raft") &&
                    AwaitOutput(*second_, "published local member to cluster through raft"));
    }

    Member a_{"a"};
    Member b_{"b"};
    std::unique_ptr<Child> first_;
    std::unique_ptr<Child> second_;
};

TEST_F(Etcd, AnUnknownFlagIsBadArguments) {
    const ChildExit exit = Run(Of("/usr/bin/etcd", {"--nonsense"}));
    EXPECT_EQ(exit.exit_class, ExitClass::bad_arguments) << exit.last_line;
    EXPECT_EQ(exit.status, 2);
}

TEST_F(Etcd, ADirectoryThatCannotBeMadeIsRefusedByTheDisk) {
    const std::string peers = "http://127.0.0.1:" + std::to_string(test::free_port());
    const std::string clients = "http://127.0.0.1:" + std::to_string(test::free_port());
    const ChildExit exit =
        Run(Of("/usr/bin/etcd",
               {"--data-dir", "/proc/nowhere", "--listen-peer-urls", peers,
                "--initial-advertise-peer-urls", peers, "--initial-cluster", "default=" + peers,
                "--listen-client-urls", clients, "--advertise-client-urls", clients}));
    EXPECT_EQ(exit.exit_class, ExitClass::disk_refused) << exit.last_line;
}

TEST_F(Etcd, WipedAndStartedAsNewIsAlreadyBootstrapped) {
    StartBoth();
    EXPECT_TRUE(second_->signal(SIGKILL));
    EXPECT_EQ(AwaitExit().exit_class, ExitClass::killed);
    fs::remove_all(directory_ / "b");
    second_ = Spawn(Start(b_, "new"));
    const ChildExit exit = AwaitExit();
    EXPECT_EQ(exit.exit_class, ExitClass::already_bootstrapped) << exit.last_line;
}

TEST_F(Etcd, ARemovedMemberSaysSo) {
    StartBoth();
    const std::string members = Ctl("member list");
    const auto name = members.find(", b, ");
    ASSERT_NE(name, std::string::npos) << members;
    const auto line = members.rfind('\n', name) + 1;  // npos + 1 is the start
    // etcd refuses until its peers have been connected for long enough.
    std::string removed;
    EXPECT_TRUE(Await([&] {
        removed = Ctl("member remove " + members.substr(line, members.find(',', line) - line));
        return removed.find("removed from cluster") != std::string::npos;
    })) << removed;
    const ChildExit exit = AwaitExit();
    EXPECT_EQ(exit.exit_class, ExitClass::removed) << exit.last_line;
}

TEST_F(Etcd, AskedToStopItStopsInOrder) {
    StartBoth();
    EXPECT_TRUE(second_->signal(SIGTERM));
    EXPECT_EQ(AwaitExit().exit_class, ExitClass::stopped);
}

// An agent that is killed: it starts a child, writes its pid, and waits.
int RunParent(const char* pid_file) {
    Loop loop;
    const auto child = Child::spawn(loop,
                                    Spec{.program = "/bin/sleep",
                                         .arguments = {"1000"},
                                         .environment = {},
                                         .log = {},
                                         .pid_file = pid_file},
                                    [](const ChildExit&) {});
    if (!child) return 1;
    const pid_t pid = (*child)->pid();
    if (::write(STDOUT_FILENO, &pid, sizeof pid) != ssize_t{sizeof pid}) return 1;
    loop.run();
    return 0;
}

}  // namespace
}  // namespace quorate::process

int main(int argc, char** argv) {
    if (argc == 3 && std::string(argv[1]) == "--parent")
        return quorate::process::RunParent(argv[2]);
    testing::InitGoogleTest(&argc, argv);
    return RUN_ALL_TESTS();
}
