// What servers share, as a value, as texts and as the copies in a directory.
#include "adapters/server/setup/shared_config.hpp"

#include <gtest/gtest.h>

#include "adapters/base/files.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::machine {
namespace {

SharedConfig config_with_every_part() {
    SharedConfig config;
    config.setup.etcd = "/usr/bin/etcd";
    config.setup.etcd_of[1] = "/new/etcd";
    config.ca = pki::trust_next(pki::make_ca().value()).value();
    config.name = "name";
    config.token = "token";
    config.tls_names = "etcd.example\n";
    config.signing_key = "key";
    config.backup = agent::BackupSettings{.enabled = true, .store = "s3://backups"};
    config.credentials = {{"AWS_SECRET_ACCESS_KEY", "secret"}};
    config.second_backup = agent::BackupSettings{.enabled = true, .store = "s3://second"};
    config.second_credentials = {{"AWS_SECRET_ACCESS_KEY", "another"}};
    config.generations[OperationId{7}] = {{"/etcd", Ordinal{2}, {{"quota", ""}}, {"quota"}},
                                          Instant{5}};
    config.adopted = {{"a", "https://a:2380", "https://a:2379"}};
    config.migration.emplace().server = "b";
    return config;
}

TEST(SharedConfig, GivesTheBackupNoVariableThatRunsAProgram) {
    const test::TempDir dir;
    agent::BackupSettings settings;
    settings.environment = {{"AWS_REGION", "eu"}, {"LD_PRELOAD", "x"}, {"LD_AUDIT=x:_PROXY", "x"}};
    ASSERT_TRUE(agent::write_credentials(dir.path(), {{"PATH", "x"}}));
    EXPECT_EQ(store_variables(settings, dir.path()).value(),
              (agent::Variables{{"AWS_REGION", "eu"}}));
}

TEST(SharedConfig, GivesTheBackupTheVariablesOfAzureAndGoogle) {
    const test::TempDir dir;
    const agent::BackupSettings settings{
        .environment = {{"GOOGLE_APPLICATION_CREDENTIALS", "/key"}}};
    ASSERT_TRUE(agent::write_credentials(dir.path(), {{"AZURE_CLIENT_SECRET", "secret"}}));
    EXPECT_EQ(store_variables(settings, dir.path()).value(),
              (agent::Variables{{"GOOGLE_APPLICATION_CREDENTIALS", "/key"},
                                {"QUORATE_STORE_SECRETS_DIR", dir.path()}}));
}

// The backup of 1df5d050 does not start with a key and a schedule in `drill`.
TEST(SharedConfig, HidesTheDrillsOfAnEncryptedBackupFromEarlierReleases) {
    const agent::BackupSettings settings{.store = "/b", .drill = "7d", .encrypt_to = {"age1a"}};
    EXPECT_NE(settings_text(settings).find(R"("drill": "")"), std::string::npos);
    EXPECT_TRUE(agent::parse_backup_settings(settings_text(settings), "").value() == settings);
}

TEST(SharedConfig, ComesBackFromItsTexts) {
    const SharedConfig config = config_with_every_part();
    EXPECT_TRUE(config_in(texts_of(config)).value() == config);
}

TEST(SharedConfig, AChangeKeepsWhatOnlyANewerReleaseKnows) {
    SharedTexts texts = texts_of(config_with_every_part());
    texts["cluster/of-a-newer-release"] = "text";
    texts.at("backup/settings.json").insert(1, R"("newer": true,)");
    const auto change = [](SharedConfig& config, const auto&) {
        config.token = "another";
        config.migration.reset();
        return Result<void>();
    };
    const SharedTexts changed = changed_texts(texts, change, std::nullopt).value();
    texts.at("cluster/token") = "another";
    ASSERT_EQ(texts.erase("cluster/migration-claim.json"), 1U);
    EXPECT_EQ(changed, texts);
}

TEST(SharedConfig, NoNameLeadsOutOfItsPlace) {
    const test::TempDir dir;
    const Layout layout(dir / "server");
    SharedTexts texts = texts_of(config_with_every_part());
    for (const char* name : {"../outside", "backup/credentials/../../../outside",
                             "cluster/generations/../change.json", "cluster/server.json"})
        texts[name] = "planted";
    ASSERT_TRUE(copy_texts(texts, layout, ""));
    EXPECT_FALSE(present(dir / "outside"));
    EXPECT_FALSE(present(layout.cluster() / "change.json"));
    EXPECT_FALSE(present(layout.server()));
}

TEST(SharedConfig, TheCopyOfAPartGoesWithIt) {
    const test::TempDir dir;
    const Layout layout(dir.path());
    SharedConfig config = config_with_every_part();
    ASSERT_TRUE(copy_texts(texts_of(config), layout, ""));
    ASSERT_TRUE(read_generation(layout, OperationId{7}));
    config.generations.clear();
    config.credentials.clear();
    ASSERT_TRUE(copy_texts(texts_of(config), layout, ""));
    EXPECT_TRUE(std::filesystem::is_empty(layout.generations()));
    EXPECT_TRUE(std::filesystem::is_empty(dir / "backup/credentials"));
}

TEST(SharedFiles, UnderASecondNameOfTheSamePathAreIgnored) {
    const test::TempDir dir;
    const machine::Layout layout{dir.path()};
    machine::SharedConfig config;
    config.token = "real";
    machine::SharedTexts texts = texts_of(config);
    texts["cluster//token"] = "planted";
    for (int round = 0; round < 2; ++round) {
        ASSERT_TRUE(copy_texts(texts, layout, ""));
        EXPECT_EQ(read_file(layout.token()).value(), "real");
    }
}

}  // namespace
}  // namespace quorate::machine
