// What the servers of a cluster must have in common for its backup.
#include <gmock/gmock.h>

#include "tests/e2e/servers/machines.hpp"

namespace quorate::e2e {
namespace {

using StoresOfServers = Servers;

TEST_F(StoresOfServers, AreRefusedIfAServerHasAnotherDirectoryThere) {
    const std::string store = dir() / "store";
    std::filesystem::create_directory(store);
    found(add_machine());
    add_machine().start(
        invitation(at('a')),
        {"unshare", "--mount", "sh", "-ec", "mount -t tmpfs none " + store + "; exec \"$@\"", "-"});
    await_steady("ab");
    expect_one_line(at('a').quorate({"backup", "enable", store}), 2, {"server b cannot read"});
    EXPECT_TRUE(std::filesystem::is_empty(store));
}

TEST_F(StoresOfServers, GetANameThatOneServerIsGivenLater) {
    found(add_machine());
    Words arguments = invitation(at('a'));
    arguments.insert(arguments.end(), {"--tls-san", "etcd.example.com"});
    add_machine().start(arguments);
    // The identity in the backup has this file.
    await("the name on the first server",
          [&] { return text_of(at('a').layout().tls_names()) == "etcd.example.com\n"; });
}

TEST_F(StoresOfServers, AreAskedForByAClusterThatBeganFromThemUntilAPersonDecides) {
    const std::string store = dir() / "store";
    std::filesystem::create_directory(store);
    found(add_machine());
    await_steady("a");
    at('a').must({"backup", "create", store});
    found(add_machine(), {"--from", store});
    const auto asks = [&] { return status(at('b'))["backup"].contains("advice"); };
    await("the question", asks);
    at('b').must({"backup", "disable"});
    await("its end", std::not_fn(asks));
}

}  // namespace
}  // namespace quorate::e2e
