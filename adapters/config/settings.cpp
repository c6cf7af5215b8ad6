#include "adapters/config/settings.hpp"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <set>
#include <span>
#include <sstream>
#include <utility>
#include <variant>

#include "adapters/base/files.hpp"
#include "adapters/base/spelling.hpp"
#include "adapters/base/typed_text.hpp"
#include "adapters/config/yaml_reader.hpp"
#include "core/rules/site_loss.hpp"

namespace quorate::agent {
namespace {

constexpr Span span_max = hours(24 * 365);
constexpr Bytes journal_least{std::uint64_t{1} << 20};  // a snapshot and a tail must fit

using Arguments = std::vector<std::string>;
using Field = std::variant<Span Policy::*, bool Policy::*, Bytes Policy::*, Span Choices::*,
                           std::uint32_t Choices::*, Bytes Choices::*, Arguments Choices::*,
                           std::string Choices::*, std::optional<Bytes> Choices::*, bool Choices::*,
                           MetricsAddress Choices::*, SiteName Choices::*>;

struct Key {
    const char* name;
    Field field;
    Span least;  // of a duration
    const char* meaning;
};

constexpr Span none{};
constexpr Span tick = milliseconds(1);

// The settings that people change come first, and the timers that few people need come last.
// clang-format off
constexpr Key keys[] = {
    {"quota",                &Choices::quota,               none, "size of the database at which etcd refuses writes; 2GiB if unset"},
    {"repairs",              &Policy::asks_first,           none, "auto: Quorate repairs by itself; ask: each repair waits for quorate repair apply"},
    {"leader_site",          &Choices::leader_site,         none, "the site, or the zone of pods, to which the leadership is moved; any site may lead if unset"},
    {"stop_wait",            &Choices::stop_wait,           none, "how long systemctl stop or a reboot waits for each server that the quorum lacks; 0s does not wait"},
    {"metrics_address",      &Choices::metrics_address,     none, "where servers serve metrics and probes: 127.0.0.1, or 0.0.0.0 or :: for all addresses of the machine; a server with --bind stays on that address"},
    {"local_backup",         &Choices::local_backup,        none, "on: the replicas keep a continuous backup in a tenth of their own disks, and in at most four times the quota"},
    {"compaction",           &Policy::compacts,             none, "on: Quorate compacts history that nears the quota, later if kube-apiserver or etcd should; off: only after a NOSPACE alarm"},
    {"defragment_after",     &Policy::defragment_after,     none, "how long much of a member's database file must be unused before the member restarts to defragment it; 0s never does"},
    {"unresponsive_after",   &Policy::unresponsive_after,   tick, "how long a member may be unresponsive before it is replaced"},
    {"election_timeout",     &Choices::election_timeout,    milliseconds(100), "etcd's election timeout, of which the heartbeat interval is a tenth"},
    {"election_timeout_max", &Choices::election_timeout_max, none, "servers raise election_timeout up to this when their disks are slow"},
    {"etcd_arguments",       &Choices::etcd_arguments,      none, "extra arguments for etcd; flags that quorate manages are refused"},
    {"snapshot_count",       &Choices::snapshot_count,      none, "etcd's --snapshot-count"},
    {"journal_bytes_max",    &Choices::journal_bytes_max,   none, "maximum size of each agent's journal"},
    {"backup_store",         &Choices::backup_store,        none, "store for the continuous backup; set by quorate up --backup or quorate backup enable"},
    {"backup_schedule",      &Choices::backup_schedule,     none, "when the backup takes a new snapshot: an interval (6h) or a cron schedule (@daily, 0 3 * * *); daily if unset"},
    {"backup_keep",          &Choices::backup_keep,         none, "retention rules; the backup deletes snapshots that match none of them"},
    {"backup_drill",         &Choices::backup_drill,        none, "when to test-restore the newest snapshot: an interval (7d) or a cron schedule (0 4 * * 0); needs disk space for two copies of the database and memory for a second etcd"},
    {"backup_encrypt_to",    &Choices::backup_encrypt_to,   none, "age public keys used to encrypt the backup"},
    {"probe_period",         &Policy::probe_period,         milliseconds(10), "how often each replica's client port is probed"},
    {"heartbeat_period",     &Policy::heartbeat_period,     milliseconds(10), "how often an unchanged probe result is reported"},
    {"stability_window",     &Policy::stability_window,     none, "delay before retrying a change after etcd reports an unhealthy cluster"},
    {"restart_backoff_min",  &Policy::restart_backoff_min,  tick, "initial delay before restarting etcd or the control plane"},
    {"restart_backoff_max",  &Policy::restart_backoff_max,  tick, "maximum delay before restarting etcd or the control plane"},
    {"retry_period",         &Policy::retry_period,         tick, "delay before retrying a command that was refused or whose outcome is unknown"},
    {"catch_up_period",      &Policy::catch_up_period,      tick, "how often a learner's data is compared with the leader's"},
    {"learner_stuck_after",  &Policy::learner_stuck_after,  tick, "how long a learner may make no progress before it loses the only learner slot"},
    {"quorum_lost_after",    &Policy::quorum_lost_after,    tick, "how long the cluster may have no serving member before quorum counts as lost"},
    {"survivors_wait",       &Policy::survivors_wait,       none, "after quorum loss, how long the cluster waits for replicas with newer data before it parks"},
    {"hash_check_period",    &Policy::hash_check_period,    tick, "how often the voters' data hashes are compared"},
    {"high_water_period",    &Policy::high_water_period,    tick, "how often a volume's last log position (high-water mark) is updated in the record"},
    {"authority_ttl",        &Policy::authority_ttl,        milliseconds(100), "how long the membership lease lasts without renewal"},
    {"authority_stagger",    &Policy::authority_stagger,    none, "head start for the leader's agent when agents compete for the membership lease"},
    {"command_deadline",     &Policy::command_deadline,     milliseconds(100), "how long to wait for a command before its outcome counts as unknown"},
    {"stop_grace",           &Policy::stop_grace,           none, "time between SIGTERM and SIGKILL for an etcd that has no clients left"},
    {"desired_wait",         &Choices::desired_wait,        none, "how long a stopping agent waits for the desired replica count before it treats the stop as a restart"},
    {"control_plane_grace",  &Choices::control_plane_grace, none, "time between SIGTERM and SIGKILL for the control plane"},
    {"damaged_after",        &Policy::damaged_after,        none, "how long etcd must exit in the same way at every start, while the other members serve, before its data is replaced; 0s never does"},
    {"slowest_rate",         &Policy::slowest_rate,         none, "the least that a member is expected to send, copy or read of its database in a second; timeouts grow with the database at this rate"},
    {"peers_wait",           &Policy::peers_wait,           none, "how long an agent waits, before starting etcd, for other agents to report what they know about its volume; 0s skips the check"},
    {"grace_period",         &Choices::grace_period,        none, "time between SIGTERM and SIGKILL for an agent"},
    {"agent_backoff_min",    &Choices::agent_backoff_min,   tick, "initial delay before restarting an agent"},
    {"agent_backoff_max",    &Choices::agent_backoff_max,   tick, "maximum delay before restarting an agent"},
};
// clang-format on

std::unexpected<Failure> bad_value(std::string_view key, const std::string& value,
                                   const std::string& wanted) {
    return refused(std::string(key) + ": \"" + shortened(value) + "\" is not " + wanted,
                   std::string(key));
}

Result<void> put(Span& field, const Key& key, const std::string& value) {
    const auto span = parse_span(value);
    if (!span) return bad_value(key.name, value, "a duration such as 200ms, 5s or 1m30s");
    if (*span < key.least || span_max < *span)
        return bad_value(key.name, value,
                         "from " + to_text(key.least) + " to " + to_text(span_max));
    field = *span;
    return {};
}

bool is_repairs(const Key& key) { return key.field == Field(&Policy::asks_first); }

Result<void> put(bool& field, const Key& key, const std::string& value) {
    // The words of YAML 1.1, which Helm and Ansible read, and of systemd.
    constexpr std::string_view on[] = {"on", "true", "yes", "y", "1"};
    constexpr std::string_view off[] = {"off", "false", "no", "n", "0"};
    std::string word = value;
    for (char& letter : word)
        letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    if (is_repairs(key)) {
        if (word != "auto" && word != "ask") return bad_value(key.name, value, "auto or ask");
        field = word == "ask";
        return {};
    }
    if (!std::ranges::contains(on, word) && !std::ranges::contains(off, word))
        return bad_value(key.name, value, "on or off");
    field = std::ranges::contains(on, word);
    return {};
}

Result<void> put(MetricsAddress& field, const Key& key, const std::string& value) {
    const std::string host = value == "localhost" ? "127.0.0.1" : value == "[::]" ? "::" : value;
    if (host != "127.0.0.1" && host != "0.0.0.0" && host != "::")
        return bad_value(key.name, value,
                         "127.0.0.1, 0.0.0.0 or ::; the setting holds for all servers, and "
                         "names no port");
    field.host = host;
    return {};
}

Result<void> put(SiteName& field, const Key& key, const std::string& value) {
    const auto name = site_named(value);
    if (!name && !value.empty()) return bad_value(key.name, value, form_of_site_names);
    field.name = name.value_or("");
    return {};
}

Result<void> put(std::uint32_t& field, const Key& key, const std::string& value) {
    std::uint32_t number = 0;
    const char* end = value.data() + value.size();
    const auto [at, error] = std::from_chars(value.data(), end, number);
    if (error != std::errc() || at != end || number == 0)
        return bad_value(key.name, value, "a whole number of at least 1");
    field = number;
    return {};
}

Result<void> put(Bytes& field, const Key& key, const std::string& value) {
    const auto given = parse_size(value);
    if (!given) return bad_value(key.name, value, "a size such as 512KiB, 64MiB or 1GiB");
    const Bytes size = *given;
    if (size < journal_least) return bad_value(key.name, value, "at least 1MiB");
    field = size;
    return {};
}

Result<void> put(std::optional<Bytes>& field, const Key& key, const std::string& value) {
    Bytes size;
    if (!value.empty()) QUORATE_TRY(put(size, key, value));
    field = value.empty() ? std::nullopt : std::optional(size);
    return {};
}

// A scalar, or for a list its items with spaces between.
std::optional<std::string> value_of(const YAML::Node& node) {
    if (node.IsScalar()) return node.Scalar();
    if (!node.IsSequence()) return std::nullopt;
    std::string text;
    for (const YAML::Node& item : node) {
        if (!item.IsScalar()) return std::nullopt;
        text += (text.empty() ? "" : " ") + item.Scalar();
    }
    return text;
}

// "A B" for "[A, B]", the form of quorate.yaml.
std::optional<std::string> items_of(const std::string& value) {
    if (!value.starts_with("[")) return value;
    const auto list = load_yaml(value, "");
    return list ? value_of(*list) : std::nullopt;
}

Result<void> put(Arguments& field, const Key& key, const std::string& value) {
    const auto items = items_of(value);
    if (!items) return bad_value(key.name, value, "a list such as [--a=1, --b=2]");
    Arguments arguments;
    std::istringstream words(*items);
    for (std::string word; words >> word;) {
        if (!word.starts_with("-"))
            return bad_value(key.name, word, "an argument of the form --flag=value");
        arguments.push_back(word);
    }
    field = std::move(arguments);
    return {};
}

Result<void> put(std::string& field, const Key&, const std::string& value) {
    field = value;
    return {};
}

std::string text_of(const MetricsAddress& address) { return address.host; }
std::string text_of(const SiteName& site) { return site.name; }
std::string text_of(bool on) { return on ? "on" : "off"; }
std::string text_of(Span span) { return to_text(span); }
std::string text_of(std::uint32_t number) { return std::to_string(number); }
std::string text_of(Bytes bytes) { return to_text(bytes); }
std::string text_of(std::optional<Bytes> bytes) { return bytes ? to_text(*bytes) : ""; }
std::string text_of(const std::string& text) { return text; }
std::string text_of(const Arguments& arguments) {
    std::string text;
    for (const std::string& argument : arguments)
        text += (text.empty() ? "" : " ") + argument;
    return text;
}

// Calls `use` with the field of `choices` that the key names.
template <class Choosable, class Use>
auto with_field(Choosable& choices, const Key& key, const Use& use) {
    struct Visitor {
        Choosable& choices;
        const Use& use;
        auto operator()(Span Policy::*field) const { return use(choices.policy.*field); }
        auto operator()(bool Policy::*field) const { return use(choices.policy.*field); }
        auto operator()(Bytes Policy::*field) const { return use(choices.policy.*field); }
        auto operator()(bool Choices::*field) const { return use(choices.*field); }
        auto operator()(MetricsAddress Choices::*field) const { return use(choices.*field); }
        auto operator()(SiteName Choices::*field) const { return use(choices.*field); }
        auto operator()(Span Choices::*field) const { return use(choices.*field); }
        auto operator()(std::uint32_t Choices::*field) const { return use(choices.*field); }
        auto operator()(Bytes Choices::*field) const { return use(choices.*field); }
        auto operator()(Arguments Choices::*field) const { return use(choices.*field); }
        auto operator()(std::string Choices::*field) const { return use(choices.*field); }
        auto operator()(std::optional<Bytes> Choices::*field) const { return use(choices.*field); }
    };
    return std::visit(Visitor{choices, use}, key.field);
}

Result<void> set_entry(Choices& choices, const std::filesystem::path& file, const YAML::Node& key,
                       const YAML::Node& value, std::set<std::string>& seen) {
    const std::string where = yaml_place(file.string(), key.Mark());
    if (!key.IsScalar()) return refused("a key is not a simple string", where);
    if (!seen.insert(key.Scalar()).second)
        return refused("key " + key.Scalar() + " appears twice; keep one", where);
    const auto text = value_of(value);
    if (!text) return refused("the value of " + key.Scalar() + " is not a simple value", where);
    auto done = set(choices, key.Scalar(), *text);
    if (!done) return refused(done.error().what, where);
    return {};
}

}  // namespace

std::optional<std::string> site_named(std::string_view text) {
    std::string name(text);
    for (char& letter : name)
        letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    return is_site_name(name) ? std::optional(name) : std::nullopt;
}

std::vector<KeyText> keys_of(const Choices& choices) {
    std::vector<KeyText> texts;
    for (const Key& key : keys) {
        std::string value =
            with_field(choices, key, [](const auto& field) { return text_of(field); });
        if (is_repairs(key)) value = choices.policy.asks_first ? "ask" : "auto";
        texts.push_back({key.name, std::move(value), key.meaning});
    }
    return texts;
}

Result<void> set(Choices& choices, std::string_view name, const std::string& value) {
    for (const Key& key : keys)
        if (name == key.name)
            return with_field(choices, key, [&](auto& field) -> Result<void> {
                return put(field, key, std::string(trimmed(value)));
            });
    if (name == "tiebreak")
        return refused(
            "tiebreak: is only for servers, once both halves serve; then run quorate set "
            "tiebreak=s3://bucket/prefix",
            "tiebreak");
    std::vector<std::string> known;
    for (const Key& key : keys)
        known.emplace_back(key.name);
    // etcd's own flags have dashes, and some are longer: quota-backend-bytes.
    std::string word = shortened(name);
    std::ranges::replace(word, '-', '_');
    std::string meant = near_word(word, known);
    for (const std::string& key : known)
        if (meant.empty() && word.starts_with(key + "_")) meant = key;
    return refused("unknown key \"" + shortened(name) + "\"" +
                       (meant.empty() ? "" : "; you may mean " + meant) +
                       "; all keys are listed in docs/reference/settings.md",
                   shortened(name));
}

Result<void> set(Choices& choices, const std::string& assignment) {
    const std::size_t equals = assignment.find('=');
    if (equals == std::string::npos || equals == 0)
        return refused("\"" + assignment + "\" is not of the form KEY=VALUE", assignment);
    return set(choices, assignment.substr(0, equals), assignment.substr(equals + 1));
}

Result<void> set_from_yaml(Choices& choices, const std::filesystem::path& file) {
    const auto text = read_file(file, yaml_bytes_max);
    if (!text) return refused("cannot be read: " + text.error().what, file);
    const auto document = QUORATE_TRY(
        load_yaml(text->value_or(""), file.string(), "; quote any value that begins with @ or *"));
    if (document.IsNull()) return {};
    if (!document.IsMap()) return refused("is not a mapping of keys to values", file);
    std::set<std::string> seen;
    for (const auto& entry : document)
        QUORATE_TRY(set_entry(choices, file, entry.first, entry.second, seen));
    return {};
}

std::vector<std::string> extra_arguments_of(const Choices& choices) {
    Arguments arguments = choices.etcd_arguments;
    if (choices.quota)
        arguments.push_back("--quota-backend-bytes=" + std::to_string(choices.quota->value));
    if (choices.election_timeout != Choices().election_timeout) {
        const std::int64_t ms = choices.election_timeout.us / 1'000;
        arguments.push_back("--election-timeout=" + std::to_string(ms));
        arguments.push_back("--heartbeat-interval=" + std::to_string(ms / 10));
    }
    return arguments;
}

bool names_timings_of_etcd(const Choices& choices) {
    return std::ranges::any_of(choices.etcd_arguments, [](const std::string& argument) {
        return argument.find("-election-timeout") <= 1 || argument.find("-heartbeat-interval") <= 1;
    });
}

Result<void> check_together(const Choices& choices) {
    const Policy& policy = choices.policy;
    struct Order {
        const char* less;
        Span low;
        const char* more;
        Span high;
    };
    const Order orders[] = {
        {"restart_backoff_min", policy.restart_backoff_min, "restart_backoff_max",
         policy.restart_backoff_max},
        {"agent_backoff_min", choices.agent_backoff_min, "agent_backoff_max",
         choices.agent_backoff_max},
        {"election_timeout", choices.election_timeout, "etcd's limit", seconds(50)},
        {"probe_period", policy.probe_period, "heartbeat_period", policy.heartbeat_period},
        {"probe_period", policy.probe_period, "unresponsive_after", policy.unresponsive_after},
        {"probe_period", policy.probe_period, "quorum_lost_after", policy.quorum_lost_after},
    };
    for (const Order& order : orders)
        if (order.high < order.low)
            return refused(std::string(order.less) + " (" + to_text(order.low) +
                               ") is longer than " + order.more + " (" + to_text(order.high) + ")",
                           order.less);
    if (choices.election_timeout != Choices().election_timeout && names_timings_of_etcd(choices))
        return refused("etcd_arguments sets the timings of etcd too; keep one of the two",
                       "election_timeout");
    return {};
}

}  // namespace quorate::agent
