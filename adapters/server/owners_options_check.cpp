#include "adapters/server/owners_options_check.hpp"

#include <algorithm>

#include "adapters/base/files.hpp"
#include "adapters/base/sha256.hpp"
#include "adapters/base/spawn.hpp"
#include "adapters/config/systemd_syntax.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/text.hpp"
#include "adapters/process/classify.hpp"
#include "adapters/server/owners_trial.hpp"

namespace quorate::servers {

// What the owner's files held when the unit started.
struct UnitStart {
    std::string invocation;      // INVOCATION_ID (systemd.exec(5)); empty: not under systemd
    std::string command_digest;  // of ExecStart and Environment
    agent::EtcdOptions options;
    std::filesystem::path data_directory;
    std::set<std::string> names_from_files;            // of variables
    std::map<std::string, std::string> file_versions;  // by the path of each EnvironmentFile
};

}  // namespace quorate::servers

template <>
struct quorate::JsonFields<quorate::servers::UnitStart> {
    static void of(auto& field, auto& x) {
        field("invocation", x.invocation);
        field("command_digest", x.command_digest);
        field("options", x.options);
        field("data_directory", x.data_directory);
        field("names_from_files", x.names_from_files);
        field("file_versions", x.file_versions);
    }
};

namespace quorate::servers {
namespace {

using Paths = std::vector<std::filesystem::path>;

struct EnvironmentFile {
    std::filesystem::path path;
    bool is_optional = false;
};

// Without those that have a wildcard, or a specifier other than the unit's name.
std::vector<EnvironmentFile> environment_files_of(const agent::Assignments& settings,
                                                  const std::string& unit) {
    std::vector<EnvironmentFile> files;
    for (auto [name, value] : settings) {
        if (name != "EnvironmentFile") continue;
        for (const char* specifier : {"%p", "%N"})
            if (const std::size_t at = value.find(specifier); at != value.npos)
                value.replace(at, 2, unit.substr(0, unit.rfind('.')));
        if (value.empty())
            files.clear();
        else if (const bool is_optional = value.starts_with('-');
                 value.find_first_of("%*?[") == value.npos)
            files.push_back({value.substr(is_optional ? 1 : 0), is_optional});
    }
    return files;
}

void unset(std::vector<std::string>& environment, const std::string& name) {
    std::erase_if(environment, [&](const std::string& one) { return one.starts_with(name + "="); });
}

// nullopt: the file is missing or damaged.
std::optional<UnitStart> noted_in(const std::filesystem::path& file) {
    const std::string text = read_file(file).value_or(std::nullopt).value_or("");
    auto noted = decoded_strictly<UnitStart>(json_in(text), file);
    return noted ? std::optional(std::move(*noted)) : std::nullopt;
}

std::string invocation_of(const agent::OwnersStart& start) {
    constexpr std::string_view prefix = "INVOCATION_ID=";
    for (const std::string& variable : start.environment)
        if (variable.starts_with(prefix)) return variable.substr(prefix.size());
    return {};
}

std::string command_digest_of(const agent::Assignments& settings) {
    Sha256 digest;
    for (const auto& [name, value] : settings)
        if (name == "ExecStart" || name == "Environment") digest.add(name + "=" + value + "\n");
    return hex_of(digest.finish());
}

// Works also for a file that only root may read.
std::string version_of(const FileStamp& file) {
    return std::to_string(file.inode) + " " + std::to_string(file.changed_s) + " " +
           std::to_string(file.changed_ns);
}

CheckOutcome needs_a_start(const std::string& what, const std::string& unit) {
    return check_is_unknown(what + " was changed, and only a start shows whether that works",
                            {"undo that; or, while the other members serve, run on that machine: "
                             "sudo systemctl daemon-reload && sudo systemctl restart " +
                             unit});
}

CheckOutcome try_options(const UnitStart& first, agent::OwnersStart start, const Paths& files,
                         const std::filesystem::path& config_copy) {
    std::string names;
    for (const std::filesystem::path& file : files)
        names += (names.empty() ? "" : " or ") + file.string();
    const auto fails = [&](const std::string& why) {
        return check_fails("the options of etcd were changed, and " + why, {"correct " + names});
    };
    const auto next = agent::OwnersEtcd::of(std::move(start));
    if (const auto usable = next ? next->check_options() : std::unexpected(next.error()); !usable)
        return fails("a start would fail: " + text_of(usable.error()));
    if (next->options() == first.options) return check_passes();
    std::error_code error;
    if (!std::filesystem::equivalent(next->data_directory(), first.data_directory, error))
        return fails("a start would look for the data in " + next->data_directory().string() +
                     ", not in " + first.data_directory.string());
    for (const std::filesystem::path& file : next->certificate_files())
        if (!present(file)) return fails("a start would not find " + file.string());
    const auto complaint = complaint_of(*next, {{"log-outputs", "stderr"}}, config_copy);
    if (!complaint) return check_is_unknown(complaint.error());
    if (!complaint->empty()) return fails("etcd rejects them: " + *complaint);
    for (const std::string name : {"listen-client-urls", "listen-peer-urls", "wal-dir"})
        if (next->option(name) != (first.options.contains(name) ? first.options.at(name) : ""))
            return needs_a_start(name + " in " + names, next->start().unit);
    return check_passes();
}

}  // namespace

// etcd checks its options, and then ends at a data directory that cannot exist.
Result<std::string> complaint_of(const agent::OwnersEtcd& etcd, agent::EtcdOptions changes,
                                 const std::filesystem::path& config_copy) {
    changes["data-dir"] = "/dev/null/none";
    auto launch = QUORATE_TRY(etcd.launch(std::move(changes), config_copy));
    if (!launch.config_text.empty()) QUORATE_TRY(replace_file(config_copy, launch.config_text));
    const std::string& program = etcd.start().command.front();
    launch.arguments.insert(launch.arguments.begin(), program);
    const auto output = output_of(
        {.command = launch.arguments, .variables = launch.environment, .inherits_variables = false},
        seconds(20));
    if (!output || output->empty()) return unavailable("could not try its new options", program);
    return process::complaint_in(*output);
}

Result<void> OwnersOptionsCheck::note_start(const agent::OwnersEtcd& starting) const {
    const std::string& unit = starting.start().unit;
    const std::string invocation = invocation_of(starting.start());
    const auto noted = noted_in(noted_start_);
    if (noted && !invocation.empty() && noted->invocation == invocation) return {};

    const agent::Assignments settings = agent::assignments_of_unit(unit_folders_, unit);
    UnitStart start{
        invocation, command_digest_of(settings), starting.options(), starting.data_directory(), {},
        {}};
    for (const EnvironmentFile& file : environment_files_of(settings, unit)) {
        start.file_versions[file.path] = version_of(stamps_of({file.path}).front());
        for (const auto& [name, value] :
             agent::variables_in(read_file(file.path).value_or(std::nullopt).value_or("")))
            start.names_from_files.insert(name);
    }
    return replace_file(noted_start_, json_lines(encoded(start)) + "\n");
}

CheckOutcome OwnersOptionsCheck::run(const agent::OwnersEtcd& running) {
    agent::OwnersStart next = running.start();
    const auto first = noted_in(noted_start_);
    if (!first || first->invocation != invocation_of(next))
        return check_is_unknown(
            noted_start_.string() + " does not say with which options " + next.unit + " started",
            {"while the other members serve, run on that machine: sudo systemctl restart " +
             next.unit});
    const agent::Assignments settings = agent::assignments_of_unit(unit_folders_, next.unit);
    if (command_digest_of(settings) != first->command_digest)
        return needs_a_start("ExecStart or Environment of " + next.unit, next.unit);
    const std::vector<EnvironmentFile> files = environment_files_of(settings, next.unit);
    Paths paths;
    for (const EnvironmentFile& file : files)
        paths.push_back(file.path);
    if (!running.config_file().empty()) paths.push_back(running.config_file());
    const std::vector<FileStamp> stamps = stamps_of(paths);
    if (stamps == passed_stamps_) return check_passes();

    for (const std::string& name : first->names_from_files)
        unset(next.environment, name);
    for (std::size_t i = 0; i < files.size(); ++i) {
        const auto& [path, is_optional] = files[i];
        const bool has_changed = !first->file_versions.contains(path) ||
                                 first->file_versions.at(path) != version_of(stamps[i]);
        const auto text = read_file(path);
        if (!text && has_changed)
            return check_is_unknown(
                path.string() + " was changed, and Quorate may not read it",
                {"let the user of " + next.unit +
                 " read it, or restart that unit while the other members serve"});
        if (text && !*text && !is_optional)
            return check_fails(
                path.string() + " is missing, so systemd would not start " + next.unit,
                {"put it back"});
        for (const auto& [name, value] :
             agent::variables_in(text.value_or(std::nullopt).value_or(""))) {
            unset(next.environment, name);
            next.environment.push_back(name + "=" + value);
        }
    }
    CheckOutcome outcome = try_options(*first, std::move(next), paths, config_copy_);
    if (has_passed(outcome)) passed_stamps_ = stamps;
    return outcome;
}

}  // namespace quorate::servers
