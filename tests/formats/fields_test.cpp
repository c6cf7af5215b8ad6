// Files that a later release has added fields to, or has given a newer format.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/formats/journal_state.hpp"
#include "adapters/json/text.hpp"
#include "adapters/migration/state.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "adapters/server/setup/shared_config.hpp"
#include "tests/support/temp_dir.hpp"

namespace quorate::test {
namespace {

using Pointer = nlohmann::json::json_pointer;

std::string with_field(const std::string& text, const char* pointer, const nlohmann::json& value) {
    nlohmann::json json = json_in(text);
    json[Pointer(pointer)] = value;
    return json_lines(json);
}

std::string text_in(const std::filesystem::path& file) { return read_file(file).value().value(); }

void put_field(const std::filesystem::path& file, const char* pointer,
               const nlohmann::json& value) {
    ASSERT_TRUE(replace_file(file, with_field(text_in(file), pointer, value)));
}

nlohmann::json field_in(const std::string& text, const char* pointer) {
    return json_in(text).value(Pointer(pointer), nlohmann::json());
}

constexpr const char* setup_name = "cluster/setup.json";

TEST(UnknownFields, StayInTheFileOfAServer) {
    const TempDir dir;
    const machine::Layout layout(dir.path());
    ASSERT_TRUE(make_directory(layout.cluster()));
    servers::LocalServer server;
    server.addresses[Ordinal{1}] = "10.0.0.2";
    ASSERT_TRUE(write_local_server(layout, server));
    for (const char* pointer : {"/later", "/options/later", "/addresses/0/later"})
        put_field(layout.server(), pointer, 7);

    server = servers::read_local_server(layout).value();
    server.options.bind = server.addresses[Ordinal{0}] = "10.0.0.1";
    ASSERT_TRUE(write_local_server(layout, server));
    for (const char* pointer : {"/later", "/options/later", "/addresses/1/later"})
        EXPECT_EQ(field_in(text_in(layout.server()), pointer), 7) << pointer;
    EXPECT_EQ(servers::read_local_server(layout).value(), server);
}

TEST(UnknownFields, StayInSettingsThatAreChanged) {
    machine::SharedConfig config;
    config.setup.assigned = {{"quota", "1GiB"}};
    machine::SharedTexts texts = texts_of(config);
    texts[setup_name] = with_field(texts[setup_name], "/settings/later", "on");
    const auto unset = [](machine::SharedConfig& changed, const auto&) {
        changed.setup.assigned.clear();
        return Result<void>();
    };
    const std::string after =
        machine::changed_texts(texts, unset, std::nullopt).value().at(setup_name);
    EXPECT_EQ(field_in(after, "/settings/later"), "on");
    EXPECT_EQ(field_in(after, "/assigned"), nlohmann::json::object());
}

TEST(UnknownFields, StayInTheStateOfAMigration) {
    const TempDir dir;
    const migration::MigrationFiles files(dir.path());
    migration::MigrationState state;
    ASSERT_TRUE(files.write_state(state));
    put_field(files.state(), "/later", 7);
    state.phase = MigrationPhase::copying;
    ASSERT_TRUE(files.write_state(state));
    EXPECT_EQ(field_in(text_in(files.state()), "/later"), 7);
}

TEST(NewerFormat, OfAConfigDirectoryIsNotOverwritten) {
    const TempDir dir;
    servers::Membership membership;
    membership.options.config_dir = dir.path();
    ASSERT_TRUE(write_membership(membership));
    put_field(servers::membership_file(dir.path()), "/format", 3);
    EXPECT_FALSE(write_membership(membership));
    EXPECT_EQ(field_in(text_in(servers::membership_file(dir.path())), "/format"), 3);
}

TEST(JournalOfAnotherRelease, KeepsItsSizesOnlyIfThatReleaseMeasuredLiveData) {
    State state;
    state.facts.space.live_sizes = {{Instant{1}, Bytes{2}}};
    auto& storage = state.facts.probes[Ordinal{0}].status.storage.emplace();
    storage.live = Bytes{2};
    formats::drop_values_of_former_meaning(state);
    EXPECT_EQ(state.facts.space.live_sizes.size(), 1U);
    storage.live.reset();
    formats::drop_values_of_former_meaning(state);
    EXPECT_TRUE(state.facts.space.live_sizes.empty());
}

}  // namespace
}  // namespace quorate::test
