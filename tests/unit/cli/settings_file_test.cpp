// The keys of /etc/quorate/quorate.yaml become options of `quorate server install`.
#include "tools/quorate/server/settings_file.hpp"

#include <gmock/gmock.h>

#include <fstream>

#include "adapters/base/scratch.hpp"

namespace quorate::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

Result<std::vector<std::string>> completed(const std::string& yaml,
                                           std::vector<std::string> words = {"server", "install"}) {
    const Scratch file(scratch_path(std::filesystem::temp_directory_path(), "settings"));
    std::ofstream(file.path()) << yaml;
    return with_settings_file(std::move(words), file.path());
}

TEST(SettingsFile, GivesOptionsAndSettings) {
    EXPECT_THAT(completed("cluster-init: yes\nserver: [a, b]\nquota: 8GiB\n"
                          "etcd_arguments: [--a=1, --b=2]\n")
                    .value(),
                ElementsAre("server", "install", "--cluster-init", "--server=a", "--server=b",
                            "--set=quota=8GiB", "--set=etcd_arguments=--a=1 --b=2"));
}

TEST(SettingsFile, YieldsToTheCommandLine) {
    const std::vector<std::string> typed{"server", "install", "--server=c", "--token",
                                         "secret", "--set",   "quota=4GiB"};
    EXPECT_EQ(completed("server: a\ntoken_file: /token\nquota: 8GiB\n", typed).value(), typed);
}

TEST(SettingsFile, FoundsNothingWhenTheUnitStartsTheServer) {
    EXPECT_THAT(completed("cluster_init: true\n", {"server", "--dir", "/d"}).value(),
                ElementsAre("server", "--dir", "/d"));
}

TEST(SettingsFile, MayBeMissing) {
    EXPECT_THAT(with_settings_file({"server", "install"}, "/nonexistent/quorate.yaml").value(),
                ElementsAre("server", "install"));
}

TEST(SettingsFile, NamesTheLineOfAMistake) {
    const std::pair<const char*, const char*> mistakes[] = {
        {"advertize: 10.0.0.1", "you may mean advertise"},
        {"quota: much", "quota"},
        {"name: b", "appears twice"},
        {"bind:", "neither a simple value"},
        {"bind: [10.0.0.1, 10.0.0.2]", "takes one value"},
        {"cluster_init: perhaps", "neither true nor false"},
        {"token: secret", "token_file"},
        {"token_file: token", "absolute"},
        {"from: s3://backups", "unknown key"},
        {"backup_store: s3://backups", "quorate backup enable"}};
    for (const auto& [line, said] : mistakes) {
        const auto words = completed(std::string("name: a\n") + line + "\n");
        ASSERT_FALSE(words) << line;
        EXPECT_EQ(words.error().cause, FailureCause::input);
        EXPECT_THAT(words.error().what, HasSubstr(said));
        EXPECT_THAT(words.error().where, testing::EndsWith(":2"));
    }
}

}  // namespace
}  // namespace quorate::cli
