#include "adapters/server/setup/setup.hpp"

#include "adapters/base/files.hpp"
#include "adapters/config/etcd_arguments.hpp"
#include "adapters/formats/numbers.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/text.hpp"

namespace quorate::machine {
namespace {

struct EtcdOfReplica {
    std::uint32_t ordinal = 0;
    std::filesystem::path etcd;
};

// With the parts of a Setup that have another form in the file.
struct WrittenSetup {
    Setup setup;
    std::uint64_t format = formats::settings.number;
    std::vector<EtcdOfReplica> etcd_of = {};
    Assignments settings = {};
};

}  // namespace
}  // namespace quorate::machine

template <>
struct quorate::JsonFields<quorate::machine::EtcdOfReplica> {
    static void of(auto& field, auto& x) {
        field("ordinal", x.ordinal);
        field("etcd", x.etcd);
    }
};

template <>
struct quorate::JsonFields<quorate::machine::WrittenSetup> {
    static void of(auto& field, auto& x) {
        field("format", x.format);
        field("etcd", x.setup.etcd);
        field("etcd_of", x.etcd_of, may_be_missing);
        field("tls", x.setup.tls);
        field("port_base", x.setup.port_base);
        field("settings", x.settings);
        field("assigned", x.setup.assigned, may_be_missing);
    }
};

namespace quorate::machine {

const std::filesystem::path& etcd_of(const Setup& setup, Ordinal ordinal) {
    const auto found = setup.etcd_of.find(ordinal.value);
    return found == setup.etcd_of.end() ? setup.etcd : found->second;
}

Result<Assignments> parse_assignments(const std::vector<std::string>& words) {
    Assignments all;
    std::string for_etcd;
    for (const std::string& assignment : words) {
        agent::Choices parsed;
        QUORATE_TRY(agent::set(parsed, assignment));
        for (const std::string& word : parsed.etcd_arguments)
            for_etcd += (for_etcd.empty() ? "" : " ") + word;
        const std::string key = assignment.substr(0, assignment.find('='));
        // A server of an earlier release reads only the spelling that Quorate writes itself.
        for (const agent::KeyText& known : agent::keys_of(parsed))
            if (known.key == key) all[key] = key == "etcd_arguments" ? for_etcd : known.value;
    }
    return all;
}

Result<void> check_choices(const agent::Choices& choices) {
    QUORATE_TRY(agent::check_together(choices));
    if (auto extra = agent::check_extra_arguments(choices.etcd_arguments); !extra)
        return refused(extra.error().what, "etcd_arguments");
    return {};
}

Result<void> check_quota_is_named_once(const Assignments& given, const agent::Choices& choices) {
    if (!given.contains("etcd_arguments") || given.contains("quota") || !choices.quota ||
        !agent::named_quota(choices.etcd_arguments))
        return {};
    return refused("--quota-backend-bytes would have no effect beside quota=" +
                       to_text(*choices.quota) + "; remove the flag, or add --unset quota",
                   "etcd_arguments");
}

Result<void> check_quota_fits_disk(const agent::Choices& before, const agent::Choices& after,
                                   std::filesystem::path data) {
    const auto named = [](const agent::Choices& choices) {
        return agent::named_quota(agent::extra_arguments_of(choices)).value_or(0);
    };
    if (named(after) <= std::max<std::int64_t>(0, named(before))) return {};
    while (!present(data) && data.has_relative_path())
        data = data.parent_path();
    std::error_code error;
    Bytes disk{std::filesystem::space(data.empty() ? "." : data, error).capacity};
    // The directory of a member may be a disk of its own.
    std::error_code absent;
    for (const auto& entry : std::filesystem::directory_iterator(data, absent))
        if (const auto own = std::filesystem::space(entry.path() / "etcd", absent); !absent)
            disk = std::max(disk, Bytes{own.capacity});
    const Bytes quota{static_cast<std::uint64_t>(named(after))};
    if (error || quota.value <= disk.value / 2) return {};
    return refused(to_text(quota) + " does not fit the disk of " + data.string() + ", which has " +
                       std::to_string(disk.value >> 20) +
                       " MiB; a defragmentation needs the database twice, so choose at most " +
                       std::to_string(disk.value >> 21) + "MiB, or use a larger disk",
                   "quota");
}

Result<std::optional<Setup>> read_setup(const std::filesystem::path& file) {
    auto content = QUORATE_TRY(read_file(file));
    if (!content) return std::optional<Setup>();
    return std::optional(QUORATE_TRY(parse_setup(*content, file)));
}

Result<Setup> parse_setup(const std::string& text, const std::filesystem::path& file) {
    const auto json = json_in(text);
    QUORATE_TRY(refuse_newer(formats::settings, formats::number_in_json(json), file));
    auto written = QUORATE_TRY(
        decoded_strictly<WrittenSetup>(json, file, "restart this server, which writes it again"));
    for (const auto& [ordinal, etcd] : written.etcd_of)
        written.setup.etcd_of[ordinal] = etcd;
    // A later release may have added settings.
    const std::vector<agent::KeyText> known = agent::keys_of(written.setup.choices);
    std::erase_if(written.settings, [&](const auto& setting) {
        return std::ranges::count(known, setting.first, &agent::KeyText::key) == 0;
    });
    for (const auto& [key, value] : written.settings)
        if (const auto done = agent::set(written.setup.choices, key, value); !done)
            return refused(done.error().what, file);
    return written.setup;
}

std::string setup_text(const Setup& setup) {
    WrittenSetup written{setup};
    for (const auto& [ordinal, etcd] : setup.etcd_of)
        written.etcd_of.push_back({ordinal, etcd});
    for (const agent::KeyText& key : agent::keys_of(setup.choices))
        written.settings[key.key] = key.value;
    // A server of 1df5d050 refuses a key that it does not know, and a missing key has its default.
    if (setup.choices.local_backup) written.settings.erase("local_backup");
    if (!setup.choices.policy.asks_first) written.settings.erase("repairs");
    if (setup.choices.leader_site.name.empty()) written.settings.erase("leader_site");
    if (setup.choices.stop_wait == agent::Choices().stop_wait) written.settings.erase("stop_wait");
    if (setup.choices.metrics_address == agent::MetricsAddress())
        written.settings.erase("metrics_address");
    return json_lines(encoded(written)) + "\n";
}

}  // namespace quorate::machine
