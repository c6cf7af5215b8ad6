#include "adapters/places/machine/setup.hpp"

#include <nlohmann/json.hpp>

#include "adapters/base/files.hpp"
#include "adapters/config/etcd_arguments.hpp"
#include "adapters/json/text.hpp"

namespace quorate::machine {
namespace {

constexpr int format = 1;

Result<void> set_all(agent::Choices& choices, const nlohmann::json& settings) {
    for (const auto& [key, value] : settings.items())
        if (key != "peers_over")  // earlier builds wrote it
            QUORATE_TRY(agent::set(choices, key, value.get<std::string>()));
    return {};
}

}  // namespace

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
        all[key] = key == "etcd_arguments" ? for_etcd : assignment.substr(key.size() + 1);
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
    const auto damaged = [&file](const std::string& why) {
        return refused("is damaged (" + why + "); restart this server, which writes it again",
                       file);
    };
    const auto json = json_in(text);
    if (!json.is_object()) return damaged("it is not a JSON object");
    try {
        if (json.at("format") != format)
            return refused("was written by a different release of Quorate", file);
        Setup setup;
        setup.etcd = json.at("etcd").get<std::string>();
        for (const auto& one : json.value("etcd_of", nlohmann::json::array()))
            setup.etcd_of[one.at("ordinal").get<std::uint32_t>()] =
                one.at("etcd").get<std::string>();
        setup.tls = json.at("tls").get<bool>();
        setup.port_base = json.at("port_base").get<std::uint16_t>();
        setup.assigned = json.value("assigned", Assignments());
        if (auto done = set_all(setup.choices, json.at("settings")); !done)
            return refused(done.error().what, file);
        return setup;
    } catch (const nlohmann::json::exception& error) {
        return damaged(error.what());
    }
}

Result<void> write_setup(const std::filesystem::path& file, const Setup& setup) {
    return replace_file(file, setup_text(setup));
}

std::string setup_text(const Setup& setup) {
    nlohmann::json settings = nlohmann::json::object();
    for (const agent::KeyText& key : agent::keys_of(setup.choices))
        settings[key.key] = key.value;
    nlohmann::json others = nlohmann::json::array();
    for (const auto& [ordinal, etcd] : setup.etcd_of)
        others.push_back({{"ordinal", ordinal}, {"etcd", etcd.string()}});
    const nlohmann::json json = {
        {"format", format},          {"etcd", setup.etcd.string()},  {"etcd_of", others},
        {"tls", setup.tls},          {"port_base", setup.port_base}, {"settings", settings},
        {"assigned", setup.assigned}};
    return json_lines(json) + "\n";
}

}  // namespace quorate::machine
