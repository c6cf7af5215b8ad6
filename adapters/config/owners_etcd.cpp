#include "adapters/config/owners_etcd.hpp"

#include <algorithm>
#include <cctype>
#include <sstream>

#include "adapters/base/secret_file.hpp"
#include "adapters/base/system_ca.hpp"
#include "adapters/config/etcd_file.hpp"
#include "adapters/config/yaml_reader.hpp"
#include "adapters/etcd/url.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/text.hpp"
#include "core/base/limits.hpp"

template <>
struct quorate::JsonFields<quorate::ReplicaAddress> {
    static void of(auto& field, auto& x) {
        field("name", x.name);
        field("peer_url", x.peer_url);
        field("client_url", x.client_url);
    }
};

template <>
struct quorate::JsonFields<quorate::agent::OwnersAccess> {
    static void of(auto& field, auto& x) {
        field("cacert", x.cacert);
        field("cert", x.cert);
        field("key", x.key);
        field("user", x.user);
        field("password_file", x.password_file);
    }
};

template <>
struct quorate::JsonFields<quorate::agent::OwnersStart> {
    static void of(auto& field, auto& x) {
        field("unit", x.unit);
        field("command", x.command);
        field("environment", x.environment);
        field("directory", x.directory);
        field("access", x.access);
    }
};

namespace quorate::agent {
namespace {

constexpr std::string_view variable_prefix = "ETCD_";
// They say how a member finds a new cluster, and etcd refuses them beside --initial-cluster.
constexpr std::string_view discovery_prefix = "discovery";
// systemd.exec(5): they concern the process that systemd has started, which is not etcd any more.
constexpr std::string_view systemd_variables[] = {"NOTIFY_SOCKET=", "WATCHDOG_",
                                                  "JOURNAL_STREAM=", "SYSTEMD_EXEC_PID="};

struct RefusedOption {
    const char* name;
    const char* why;
};
constexpr RefusedOption refused_switches[] = {
    {"force-new-cluster", "would found a new cluster at each start; remove it"},
    {"unsafe-no-fsync", "loses acknowledged writes in a crash; remove it"},
    {"auto-tls", "leaves the agents no CA to verify etcd with; give etcd certificates of a CA"},
    {"peer-auto-tls",
     "leaves the agents no CA to verify etcd with; give etcd certificates of a CA"},
};

struct Flag {
    std::string name;
    std::string value;
    std::vector<std::string> words;
};

// etcd takes no other arguments, so a word that is no flag is the value of the one before.
std::vector<Flag> flags_in(const std::vector<std::string>& arguments) {
    const auto is_flag = [](const std::string& word) {
        return word.size() > 1 && word[0] == '-' && std::isdigit(word[1]) == 0;
    };
    std::vector<Flag> flags;
    for (const std::string& word : arguments) {
        if (!is_flag(word) && !flags.empty()) {
            flags.back().value = word;
            flags.back().words.push_back(word);
            continue;
        }
        const std::size_t begin = std::min(word.find_first_not_of('-'), word.size());
        const std::size_t equals = word.find('=');
        flags.push_back({word.substr(begin, equals - begin),
                         equals == std::string::npos ? "true" : word.substr(equals + 1),
                         {word}});
    }
    return flags;
}

// "data-dir" for ETCD_DATA_DIR=...; empty: etcd does not read this variable as an option.
std::string option_of_variable(const std::string& variable) {
    if (!variable.starts_with(variable_prefix)) return {};
    std::string name = variable.substr(0, variable.find('=')).substr(variable_prefix.size());
    for (char& letter : name)
        letter = letter == '_' ? '-' : static_cast<char>(std::tolower(letter));
    return name;
}

std::vector<std::string> items_of(const std::string& list) {
    std::vector<std::string> items;
    std::istringstream in(list);
    for (std::string item; std::getline(in, item, ',');)
        items.push_back(item);
    return items;
}

// The agent reads why etcd has ended from its standard error. Files of the owner stay. With the
// journal, etcd writes nowhere else, or does not start (etcd's embed/config_logging.go).
std::string with_standard_error(const std::string& outputs) {
    std::string kept;
    for (const std::string& output : items_of(outputs))
        if (output != "default" && output != "stdout" && output != "stderr" &&
            output != "systemd/journal")
            kept += output + ",";
    return kept + "stderr";
}

std::filesystem::path or_system_cas(const std::filesystem::path& named) {
    // Go trusts the system's CAs where etcd is given none.
    return named.empty() ? system_ca_file() : named;
}

std::filesystem::path unpublished_member_file(const machine::Layout& layout) {
    return layout.cluster() / "new-member.json";
}

constexpr const char* step_for_damaged_file = "remove it, and restart the unit of etcd";

template <class Value>
Result<std::optional<Value>> read_as_json(const std::filesystem::path& file) {
    const auto text = QUORATE_TRY(read_file(file));
    if (!text) return std::nullopt;
    return QUORATE_TRY(decoded_strictly<Value>(json_in(*text), file, step_for_damaged_file));
}

}  // namespace

EtcdOptions options_in(const std::vector<std::string>& arguments) {
    EtcdOptions options;
    for (const Flag& flag : flags_in(arguments))
        options[flag.name] = flag.value;
    return options;
}

Result<OwnersEtcd> OwnersEtcd::of(OwnersStart start) {
    if (start.command.empty()) return refused("names no etcd to run", start.unit);
    OwnersEtcd etcd;
    etcd.start_ = std::move(start);
    const std::vector<std::string>& command = etcd.start_.command;
    etcd.options_ = options_in({command.begin() + 1, command.end()});
    for (const std::string& variable : etcd.start_.environment) {
        const std::string name = option_of_variable(variable);
        const std::string value = variable.substr(variable.find('=') + 1);
        if (!name.empty() && !value.empty()) etcd.options_.emplace(name, value);
    }
    etcd.config_file_ = etcd.path_of("config-file");
    if (!etcd.config_file_.empty()) {
        const auto text = QUORATE_TRY(read_file(etcd.config_file_));
        if (!text) return refused("is missing; etcd could not start again", etcd.config_file_);
        const YAML::Node file = QUORATE_TRY(load_yaml(*text, etcd.config_file_.native()));
        if (!file.IsMap()) return refused("holds no options of etcd", etcd.config_file_);
        etcd.config_text_ = *text;
        etcd.options_ = options_of_etcd_file(file);
    }
    QUORATE_TRY(etcd.find_keys());
    return etcd;
}

// etcd asks clients for a certificate exactly if it has a CA for them. Its own then serves, as it
// does for etcd's HTTP gateway.
Result<void> OwnersEtcd::find_keys() {
    const auto first_of = [](const std::filesystem::path& one, const std::filesystem::path& other) {
        return one.empty() ? other : one;
    };
    const auto own_keys = [&](const std::string& prefix) {
        return etcd::Tls{
            or_system_cas(path_of(prefix + "trusted-ca-file")),
            first_of(path_of(prefix + "client-cert-file"), path_of(prefix + "cert-file")),
            first_of(path_of(prefix + "client-key-file"), path_of(prefix + "key-file"))};
    };
    const OwnersAccess& access = start_.access;
    if (!option("peer-cert-file").empty()) keys_.peer = own_keys("peer-");
    if (client_url().starts_with("https://")) {
        etcd::Tls& tls = keys_.client.emplace(own_keys(""));
        if (option("trusted-ca-file").empty())
            tls = {or_system_cas(path_of("peer-trusted-ca-file")), {}, {}};
        tls.ca = first_of(access.cacert, tls.ca);
        if (!access.cert.empty()) tls = {tls.ca, access.cert, access.key};
    }
    if (!access.user.empty())
        keys_.login = etcd::Login{access.user, QUORATE_TRY(read_password(access.password_file))};
    return {};
}

std::string OwnersEtcd::option(const std::string& name, const std::string& otherwise) const {
    const auto found = options_.find(name);
    return found == options_.end() || found->second.empty() ? otherwise : found->second;
}

bool is_on(const EtcdOptions& options, const std::string& name) {
    const auto found = options.find(name);
    return found != options.end() && is_word_for_true(found->second);
}

std::filesystem::path OwnersEtcd::path_of(const std::string& name) const {
    const std::string value = option(name);
    return value.empty() ? std::filesystem::path() : start_.directory / value;
}

std::filesystem::path OwnersEtcd::data_directory() const {
    return start_.directory / option("data-dir", option("name", "default") + ".etcd");
}

// Without a slash at its end, so that names beside it can be made from it.
std::filesystem::path OwnersEtcd::wal_directory() const {
    const std::filesystem::path named = path_of("wal-dir");
    if (named.empty()) return {};
    const std::filesystem::path wal = (named / "").lexically_normal().parent_path();
    return wal == (data_directory() / "member" / "wal").lexically_normal() ? "" : wal;
}

std::string OwnersEtcd::client_url() const {
    return etcd::url_for_others(items_of(option("advertise-client-urls", "http://localhost:2379")));
}

Result<ReplicaAddress> OwnersEtcd::address() const {
    const std::string where = config_file_.empty() ? start_.unit : config_file_.string();
    for (const std::string name : {"name", "initial-advertise-peer-urls", "advertise-client-urls"})
        if (option(name).empty())
            return refused(name + " is not set; a new member needs it", where);
    const ReplicaAddress own{option("name"), option("initial-advertise-peer-urls"), client_url()};
    if (items_of(own.peer_url).size() > 1)
        return refused("initial-advertise-peer-urls is " + own.peer_url + "; keep one", where);
    QUORATE_TRY(check_urls(own));
    return own;
}

std::set<std::filesystem::path> OwnersEtcd::certificate_files() const {
    std::set<std::filesystem::path> files{start_.access.cacert, start_.access.cert};
    for (const std::string prefix : {"", "peer-"})
        for (const char* name : {"cert-file", "client-cert-file", "trusted-ca-file"})
            files.insert(path_of(prefix + name));
    files.erase("");
    return files;
}

std::vector<std::string> OwnersEtcd::storage_arguments() const {
    std::vector<std::string> arguments;
    for (const std::string name : {"quota-backend-bytes", "auto-compaction-retention"})
        if (!option(name).empty()) arguments.push_back("--" + name + "=" + option(name));
    return arguments;
}

Result<void> OwnersEtcd::check_options() const {
    const std::string where = config_file_.empty() ? start_.unit : config_file_.string();
    for (const auto& [name, why] : refused_switches)
        if (is_on(options_, name)) return refused(std::string(name) + " " + why, where);
    return {};
}

bool OwnersEtcd::peers_need_tls() const {
    return keys_.peer && option("listen-peer-urls", "http://").find("http://") == std::string::npos;
}

Result<void> OwnersEtcd::check_has_tls(const ReplicaAddress& member) const {
    for (const auto& [url, needs_tls] : {std::pair(member.client_url, keys_.client.has_value()),
                                         {member.peer_url, peers_need_tls()}})
        if (needs_tls && !url.starts_with("https://"))
            return refused(
                "has " + url +
                    ", where this member has TLS; give all members TLS on the same ports",
                "member " + member.name);
    return {};
}

Result<OwnersEtcd::Launch> OwnersEtcd::launch(EtcdOptions changes,
                                              const std::filesystem::path& config_copy) const {
    // Only a change that names a file replaces the owner's files.
    if (changes.contains("log-outputs") || !option("log-outputs").empty()) {
        std::string& outputs = changes["log-outputs"];
        outputs = with_standard_error(outputs);
        if (outputs == "stderr") outputs = with_standard_error(option("log-outputs"));
    }
    std::erase_if(changes, [&](const auto& one) { return option(one.first) == one.second; });
    // etcd ends at once when a variable and a flag name the same option.
    const auto stays = [&](const std::string& name) {
        return !changes.contains(name) && !name.starts_with(discovery_prefix) &&
               name != "config-file";
    };
    Launch launch;
    for (const std::string& variable : start_.environment) {
        const auto is_named = [&](std::string_view name) { return variable.starts_with(name); };
        if (stays(option_of_variable(variable)) &&
            std::ranges::none_of(systemd_variables, is_named))
            launch.environment.push_back(variable);
    }
    if (!config_file_.empty()) {
        const YAML::Node file = QUORATE_TRY(load_yaml(config_text_, config_file_.native()));
        launch.config_text = changed_etcd_file(file, changes);
        launch.arguments = {"--config-file=" + config_copy.string()};
        return launch;
    }
    for (const Flag& flag : flags_in({start_.command.begin() + 1, start_.command.end()}))
        if (stays(flag.name)) std::ranges::copy(flag.words, std::back_inserter(launch.arguments));
    for (const auto& [name, value] : changes)
        launch.arguments.push_back("--" + name + "=" + value);
    return launch;
}

Result<std::optional<OwnersEtcd>> read_owners_etcd(const machine::Layout& layout) {
    auto start = QUORATE_TRY(read_as_json<OwnersStart>(layout.owners_start()));
    if (!start) return std::nullopt;
    return QUORATE_TRY(OwnersEtcd::of(std::move(*start)));
}

Result<void> write_owners_start(const machine::Layout& layout, const OwnersStart& start) {
    return replace_file(layout.owners_start(), json_lines(encoded(start)) + "\n");
}

Result<std::optional<ReplicaAddress>> read_unpublished_member(const machine::Layout& layout) {
    return read_as_json<ReplicaAddress>(unpublished_member_file(layout));
}

Result<void> write_unpublished_member(const machine::Layout& layout,
                                      const std::optional<ReplicaAddress>& member) {
    const std::filesystem::path file = unpublished_member_file(layout);
    return member ? replace_file(file, json_lines(encoded(*member)) + "\n") : remove_tree(file);
}

Result<void> check_urls(const ReplicaAddress& member) {
    for (const std::string& url : {member.peer_url, member.client_url})
        QUORATE_TRY(etcd::parse_url(url));
    return {};
}

Result<std::vector<ReplicaAddress>> read_adopted_members(const machine::Layout& layout) {
    const auto text = QUORATE_TRY(read_file(layout.adopted_members()));
    return parse_adopted_members(text.value_or("[]"), layout.adopted_members());
}

Result<std::vector<ReplicaAddress>> parse_adopted_members(const std::string& text,
                                                          const std::filesystem::path& file) {
    const auto members = QUORATE_TRY(
        decoded_strictly<std::vector<ReplicaAddress>>(json_in(text), file, step_for_damaged_file));
    if (members.size() > limits::replicas_max) return refused("lists too many members", file);
    for (const ReplicaAddress& member : members)
        if (!member.name.empty()) QUORATE_TRY(check_urls(member));
    return members;
}

std::string adopted_members_text(const std::vector<ReplicaAddress>& members) {
    return json_lines(encoded(members)) + "\n";
}

}  // namespace quorate::agent
