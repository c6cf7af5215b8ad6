// How machines become servers and stop being servers, and what is refused on the way.
#include <netinet/in.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <array>
#include <fstream>
#include <thread>

#include "adapters/base/files.hpp"
#include "core/rules/etcd_versions.hpp"
#include "tests/e2e/servers/machines.hpp"
#include "tests/support/kine.hpp"
#include "tests/support/mount.hpp"

namespace quorate::e2e {
namespace {

namespace fs = std::filesystem;

using LongServers = Servers;

Words with(Words words, const Words& more) {
    words.insert(words.end(), more.begin(), more.end());
    return words;
}

TEST_F(Servers, JoinThroughAnyServerAndLeaveAgain) {
    form(3);
    const std::string settings = at('c').must({"client", "add", "shop"});
    const Ran put = add_machine().run_here({"sh", "-ec", settings + "etcdctl put a x"});
    EXPECT_EQ(put.status, 0) << put.err;

    write_to("bc");
    at('b').must({"server", "remove", "a"});
    EXPECT_EQ(at('a').server().await_exit(), 0);
    EXPECT_FALSE(fs::is_empty(at('a').dir() / "set-aside"));
    const Ran listed =
        at('a').run_here({test::quorate_binary(), "set-aside", "list", "--dir", at('a').dir()});
    EXPECT_NE(listed.err.find("of a former server"), std::string::npos) << listed.err;
    await_steady("bc");
    EXPECT_NE(at('c').must({"server", "remove", "a"}).find("nothing was changed"),
              std::string::npos);
    expect_one_line(at('c').quorate({"server", "remove", "aa"}), 2, {"no server aa"});
    expect_one_line(at('a').run_here(at('a').server_command({"--cluster-init"})), 2,
                    {"was removed", "--start-over"});

    at('a').start(with(invitation(at('c')), {"--start-over"}));
    await_steady("abc");
    write_to("ab");
    at('c').must({"server", "leave"});
    await_steady("ab");
    expect_no_write_lost();
}

TEST_F(Servers, NameTheOptionForAMachineBehindANat) {
    form_empty(1);
    Machine& b = add_machine();
    // Only a translates, so b does not have the address at which a sees and reaches it.
    const Ran translated = at('a').run_here(
        {"sh", "-ec",
         "iptables -t nat -A INPUT -s " + b.address() + " -j SNAT --to-source 10.77.0.99;" +
             "iptables -t nat -A OUTPUT -d 10.77.0.99 -j DNAT --to-destination " + b.address()});
    if (translated.status != 0) GTEST_SKIP() << "no NAT here: " << translated.err;
    b.start(invitation(at('a')));
    b.await_line("--advertise 10.77.0.99");
}

TEST_F(Servers, BadInputChangesNothing) {
    form(1);
    const Machine& a = at('a');
    Machine& b = add_machine();
    const Words invited = invitation(a);
    const std::string servers = a.must({"server", "list"});
    const auto expect_refusal = [&](const Words& arguments, int status, const Words& texts) {
        expect_one_line(b.run_here(b.server_command(arguments)), status, texts);
        EXPECT_FALSE(fs::exists(b.layout().cluster())) << texts.front();
    };
    const auto with_token = [&](const std::string& token) {
        return Words{"--server", a.door(), "--token", token};
    };

    expect_refusal({}, 2, {"--cluster-init", "--server"});
    expect_refusal({"--server", a.door()}, 2, {"needs --token"});
    expect_refusal({"--cluster-init", "--set", "quota=1000000GiB"}, 2, {"does not fit the disk"});
    expect_refusal({"--server", b.door(), "--token", invited.back()}, 2, {"this machine's own"});
    expect_refusal(with_token("a-token-of-no-cluster-at-all"), 2, {"token is wrong"});
    std::string foreign = invited.back();
    foreign.replace(8, 12, "0123456789ab");
    foreign[22] = foreign[22] == '0' ? '1' : '0';
    expect_refusal(with_token(foreign), 2, {"0123456789ab", text_of(a.layout().name())});
    const Words brief = invitation(a, {"--ttl", "1s"});
    await("the end of the token", [&] {
        return std::time(nullptr) > std::stoll(brief.back().substr(brief.back().rfind('.') + 1));
    });
    expect_refusal(brief, 2, {"expired at", "token create"});
    expect_refusal(with(invited, {"--name", "a"}), 2, {"name a is in use", a.address()});
    expect_refusal(with(invited, {"--set", "quota=5GiB"}), 2, {"quota", "5GiB", "quorate set"});
    expect_refusal(
        {"--server", "https://10.77.0.99:2382", "--token", invited.back(), "--timeout", "1s"}, 3,
        {"10.77.0.99", "does not answer"});

    for (const Machine* closed : {&a, &std::as_const(b)}) {
        const Words rule{"INPUT", "-i", "eth0", "-p", "tcp", "--dport", "2380", "-j", "REJECT"};
        ASSERT_EQ(closed->run_here(with({"iptables", "-A"}, rule)).status, 0);
        expect_refusal(invited, 2, {closed->address() + ":2380", "open that port"});
        ASSERT_EQ(closed->run_here(with({"iptables", "-D"}, rule)).status, 0);
    }

    const xv::Release* other = etcd_release(etcd_release()->version.minor == 4 ? "3.7" : "3.4");
    if (other != nullptr)
        expect_refusal(with(invited, {"--etcd", other->etcd}), 2,
                       {to_text(other->version), to_text(etcd_release()->version)});

    const std::int64_t shift_s = -24 * 3'600;
    std::ofstream(dir() / "shift").write(reinterpret_cast<const char*>(&shift_s), sizeof shift_s);
    expect_one_line(b.run_here(with({"env", "LD_PRELOAD=" QUORATE_SHIFTED_CLOCK,
                                     "QUORATE_SHIFTED_BY=" + (dir() / "shift").string()},
                                    b.server_command(invited))),
                    2, {"its clock says", "set the clocks"});

    fs::create_directories(b.dir() / "member/wal");
    expect_refusal(invited, 2, {"belongs to no server"});

    expect_one_line(a.quorate({"server", "remove", "a"}), 2, {"the last one", "--end-cluster"});
    expect_one_line(a.quorate({"server", "remove", "b"}), 2, {"no server b"});
    a.must({"token", "rotate"});
    fs::remove_all(b.dir());
    expect_refusal(invited, 2, {"was replaced"});
    EXPECT_EQ(a.must({"server", "list"}), servers);
    expect_no_write_lost();
}

TEST_F(Servers, FoundNothingBeforeTheirDiskIsMounted) {
    Machine& a = add_machine();
    std::optional<Mount> disk(a.dir());
    found(a);
    EXPECT_EQ(a.server().stop(SIGTERM), 0);
    EXPECT_EQ(a.etcd_pid(), 0);
    disk.reset();
    expect_one_line(a.run_here(a.server_command({"--cluster-init"})), 3, {"mount the disk"});
    EXPECT_TRUE(fs::is_empty(a.dir()));
}

TEST_F(LongServers, AdmitNoMachineThatIsCutOffFromOneOfThem) {
    form(2);
    const Machine& b = at('b');
    const Machine& c = add_machine();
    const std::string servers = at('a').must({"server", "list"});
    const auto join_while_cut = [&](const Machine& from, const Machine& to) {
        const Words rule{"INPUT", "-s", from.address(), "-p", "tcp", "--syn", "-j", "REJECT"};
        EXPECT_EQ(to.run_here(with({"iptables", "-A"}, rule)).status, 0);
        const Ran ran =
            c.run_here(c.server_command(with(invitation(at('a')), {"--timeout", "1s"})));
        EXPECT_EQ(to.run_here(with({"iptables", "-D"}, rule)).status, 0);
        return ran;
    };
    expect_one_line(join_while_cut(c, b), 3, {b.address() + ":2382", "open that port"});
    expect_one_line(join_while_cut(b, c), 2, {"server b cannot connect", c.address()});
    EXPECT_EQ(at('a').must({"server", "list"}), servers);
}

TEST_F(LongServers, AdmitNoMachineWithAFullDisk) {
    form(1);
    const Machine& b = add_machine();
    const Mount disk(b.dir(), "size=8m,mode=0700");
    expect_one_line(b.run_here(b.server_command(invitation(at('a')))), 3,
                    {"MiB free", "make room"});
    await_steady("a");
}

// Answers as nscd does on a machine that knows none of the names (glibc's nscd/nscd-client.h).
class Nscd {
  public:
    Nscd() {
        fs::create_directory("/run/nscd");
        const sockaddr_un address{AF_UNIX, "/run/nscd/socket"};
        EXPECT_EQ(::bind(socket_, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
        EXPECT_EQ(::listen(socket_, 64), 0);
        answering_ = std::thread([this] {
            for (int asker = 0; (asker = ::accept4(socket_, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;
                 ::close(asker)) {
                constexpr std::int32_t get_addresses = 14;
                constexpr std::array<std::int32_t, 6> not_found{2, 0, 0, 0, 0, 1};
                std::array<std::int32_t, 256> request{};
                if (::read(asker, request.data(), sizeof request) > 0 &&
                    request[1] == get_addresses)
                    ::send(asker, not_found.data(), sizeof not_found, MSG_NOSIGNAL);
            }
        });
    }
    ~Nscd() {
        ::shutdown(socket_, SHUT_RDWR);
        answering_.join();
        ::close(socket_);
    }

  private:
    const Mount run_{"/run", "size=1m"};
    const int socket_ = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    std::thread answering_;
};

TEST_F(Servers, FindEachOtherWhateverResolverTheirMachinesHave) {
    const Nscd nscd;
    ASSERT_NE(run({"getent", "ahosts", "localhost"}).status, 0);
    std::ofstream(dir() / "nsswitch.conf") << "passwd: files\nhosts: dns\n";
    ASSERT_EQ(run({"mount", "--bind", dir() / "nsswitch.conf", "/etc/nsswitch.conf"}).status, 0);
    EXPECT_NO_THROW(form_empty(2));
    EXPECT_EQ(run({"umount", "--lazy", "/etc/nsswitch.conf"}).status, 0);
}

// As the name of a machine does on Debian.
TEST_F(LongServers, FoundAlsoIfTheirOwnDoorLeadsToLoopback) {
    Machine& a = add_machine();
    found(a, {"--bind", a.address(), "--token", "the-same-on-all-machines", "--server",
              "https://127.0.1.1:2382"});
    await_steady("a");
}

TEST_F(LongServers, OneLineOnFiveMachinesGivesOneCluster) {
    Words line{"--cluster-init", "--token", "the-same-on-all-machines"};
    for (int i = 0; i < 5; ++i)
        line.insert(line.end(), {"--server", add_machine().door()});
    for (const char name : std::string("edcba"))
        at(name).start(line);
    await_steady("abcde");
    write_to("bcde");

    const std::string old_id = member_id(at('b'), "a");
    at('a').power_off();
    fs::remove_all(at('a').dir());
    fs::remove_all(at('a').config_dir());
    at('a').start(line);
    at('a').await_line(" serves: ");
    await_steady("abcde");
    EXPECT_NE(member_id(at('b'), "a"), old_id);
    write_to("a");
    expect_no_write_lost();
}

TEST_F(LongServers, ARebuiltFirstServerFoundsNoSecondCluster) {
    form(2);
    at('a').power_off();
    fs::remove_all(at('a').dir());
    fs::remove_all(at('a').config_dir());
    expect_one_line(at('a').run_here(at('a').server_command({"--cluster-init"})), 2,
                    {"founds no second cluster"});
}

TEST_F(LongServers, IgnoreStrangers) {
    form(2);
    const std::string servers = at('a').must({"server", "list"});
    const pid_t etcd = at('a').etcd_pid();
    const std::string member = member_id(at('b'), "a");
    for (const int port : {2379, 2380, 2382, 2383})
        for (int i = 0; i < 1'000; ++i) {
            const FileDescriptor stranger(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
            const sockaddr_in to{
                AF_INET, htons(static_cast<std::uint16_t>(port)), {htonl(0x0a4d0001)}, {}};
            ASSERT_EQ(::connect(stranger.get(), reinterpret_cast<const sockaddr*>(&to), sizeof to),
                      0);
            const std::string noise = "\x16\x03\x01" + std::string(std::size_t(i), char(i));
            ::send(stranger.get(), noise.data(), noise.size(), MSG_NOSIGNAL);
        }
    await_steady("ab");
    EXPECT_EQ(at('a').must({"server", "list"}), servers);
    EXPECT_EQ(at('a').etcd_pid(), etcd);
    EXPECT_EQ(member_id(at('b'), "a"), member);
    expect_no_write_lost();
}

TEST_F(LongServers, KeepEveryRevisionOfKine) {
    if (Kine::program().empty()) GTEST_SKIP() << "kine was not built on this machine";
    const fs::path database = dir() / "state.db";
    Kine kine(dir(), kine_in(database));
    kine.start();
    for (const std::string key : {"/registry/pods/a", "/registry/pods/b", "/registry/pods/c"})
        ASSERT_TRUE(kine.write(key, "put " + key + " x"));
    ASSERT_TRUE(kine.write("/registry/pods/b", "del /registry/pods/b"));
    const Keys before = kine.keys();
    const Words from_kine{"--datastore-endpoint", "sqlite://" + database.string()};
    Machine& a = add_machine();
    expect_one_line(a.run_here(a.server_command(with(from_kine, {"--cluster-init"}))), 2,
                    {"state.db"});
    kine.process().kill();

    found(a, from_kine);
    join(add_machine(), a);
    join(add_machine(), a);
    const fs::path pki = at('c').layout().pki();
    EXPECT_EQ(keys_of({"etcdctl", "--endpoints", at('c').url(2379), "--cacert", pki / "ca.crt",
                       "--cert", pki / "client.crt", "--key", pki / "client.key"}),
              before);
}

}  // namespace
}  // namespace quorate::e2e
