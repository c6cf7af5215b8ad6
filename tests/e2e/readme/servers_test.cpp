// "Three machines, three commands" in README.md, without systemd: each machine is an address of the
// loopback interface. tests/deploy/systemd_test.py types the commands themselves.
#include <array>
#include <csignal>
#include <iterator>

#include "tests/e2e/readme/readme.hpp"

namespace quorate::e2e {
namespace {

class ThreeMachines : public testing::Test {
  protected:
    using Words = Cluster::Words;

    // A server mounts a hosts file for its etcd, which some containers do not permit.
    void SetUp() override {
        if (run({"unshare", "--mount", "true"}).status != 0 &&
            run({"unshare", "--map-root-user", "--mount", "true"}).status != 0)
            GTEST_SKIP() << "this user may not create a mount namespace";
    }
    void TearDown() override {
        for (const char name : {'a', 'b', 'c'}) {
            if (HasFailure()) std::cout << text_of(log_of(name));
            power_off(name);
        }
    }

    std::filesystem::path disk_of(char name) const { return dir_ / std::string{name} / "disk"; }
    void start(char name, Words words) {
        words.insert(words.begin(),
                     {quorate_binary(), "server", "--name", std::string{name}, "--dir",
                      disk_of(name), "--config-dir", dir_ / std::string{name} / "config", "--bind",
                      "127.0.0." + std::to_string(name - 'a' + 1), "--port-base",
                      std::to_string(ports_.base()), "--etcd", etcd_release()->etcd});
        std::filesystem::remove(log_of(name));
        server_of(name).start(words, log_of(name));
        const auto serves = [&] { return Readme::says(text_of(log_of(name)), " serves: "); };
        eventually([&] { return serves() || server_of(name).ended(); });
        ASSERT_TRUE(serves());
    }
    void power_off(char name) {
        server_of(name).kill();
        eventually([&] {
            const std::vector<pid_t> left = processes_about(disk_of(name));
            for (const pid_t pid : left)
                ::kill(pid, SIGKILL);
            return left.empty();
        });
    }
    Ran on(char name, Words words) const {
        words.insert(words.begin(), quorate_binary());
        words.insert(words.end(), {"--dir", disk_of(name)});
        return run(words);
    }
    // The options of the command that `token create` prints.
    Words invitation_by(char name) const {
        std::string printed = on(name, {"token", "create"}).out;
        std::erase(printed, '\'');
        std::istringstream line(printed.substr(printed.find("--server")));
        return Words(std::istream_iterator<std::string>(line), {});
    }
    Ran etcdctl_on(char name, const std::string& words) const {
        return run({"/bin/sh", "-c", ". \"$0\" && etcdctl " + words, disk_of(name) / "client.env"});
    }

  private:
    std::filesystem::path log_of(char name) const { return dir_ / (std::string{name} + ".log"); }
    Process& server_of(char name) { return servers_.at(static_cast<std::size_t>(name - 'a')); }

    TempDir dir_;
    Ports ports_;
    std::array<Process, 3> servers_;
};

TEST_F(ThreeMachines, GoOnWithoutTheOneThatFoundedThem) {
    ASSERT_NO_FATAL_FAILURE(start('a', {"--cluster-init"}));
    ASSERT_EQ(etcdctl_on('a', "put greeting hello").status, 0);
    ASSERT_NO_FATAL_FAILURE(start('b', invitation_by('a')));
    ASSERT_NO_FATAL_FAILURE(start('c', invitation_by('b')));
    const Ran steady = on('c', {"wait", "--replicas", "3"});
    ASSERT_EQ(steady.status, 0) << steady.err;

    power_off('a');
    EXPECT_TRUE(eventually([&] { return etcdctl_on('c', "put second value").status == 0; }));
    EXPECT_EQ(etcdctl_on('b', "get greeting --print-value-only").out, "hello\n");
}

}  // namespace
}  // namespace quorate::e2e
