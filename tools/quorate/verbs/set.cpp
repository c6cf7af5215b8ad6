// quorate set: lists the settings of a cluster, or changes them by a rolling restart. It changes
// nothing before all checks have passed.
#include "tools/quorate/verbs/set.hpp"

#include <algorithm>
#include <iostream>
#include <limits>
#include <ranges>

#include "adapters/base/number.hpp"
#include "adapters/base/typed_text.hpp"
#include "adapters/config/agent_config.hpp"
#include "adapters/config/quota.hpp"
#include "adapters/config/tiebreak_settings.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/status/sites.hpp"
#include "tools/cli/duration.hpp"
#include "tools/cli/printable.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/places/server.hpp"
#include "tools/quorate/places/server_rollout.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/remote/operation.hpp"
#include "tools/quorate/server/tiebreak.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

struct SetArguments {
    std::string dir = default_dir();
    std::vector<std::string> set;
    std::vector<std::string> unset;
    Duration timeout = "5m";
};

bool is_backup_key(const std::string& key) { return key.starts_with("backup_"); }

machine::Assignments values_by_key(const agent::Choices& choices) {
    machine::Assignments values;
    for (const agent::KeyText& key : agent::keys_of(choices))
        values[key.key] = key.value;
    return values;
}

using Owners = std::optional<agent::OwnersEtcd>;

Bytes quota_in(const machine::Setup& setup, const Owners& owners) {
    return agent::quota_in_force(agent::arguments_in_force(setup.choices, owners));
}

// A setting that has its default does not replace the option of an adopted member.
Result<machine::Assignments> values_of_unit(const machine::Setup& setup, const Owners& owners) {
    machine::Assignments values;
    if (!owners) return values;
    const auto timeout = parse_number<std::int64_t>(owners->option("election-timeout"));
    if (timeout && setup.choices.election_timeout == agent::Choices().election_timeout)
        values["election_timeout"] = agent::to_text(milliseconds(*timeout));
    agent::AgentConfig config = agent::config_with(setup.choices);
    config.adopted = owners;
    config.etcd_version = QUORATE_TRY(process::find_etcd(setup.etcd.string())).version;
    use_owners_snapshot_count(config);
    if (config.snapshot_count != setup.choices.snapshot_count)
        values["snapshot_count"] = std::to_string(config.snapshot_count);
    return values;
}

Result<Outcome> list_settings(const machine::Layout& layout) {
    const auto setup = QUORATE_TRY(kept_setup(layout));
    const Owners owners = QUORATE_TRY(agent::read_owners_etcd(layout));
    const machine::Assignments of_unit = QUORATE_TRY(values_of_unit(setup, owners));
    const machine::Assignments defaults = values_by_key({});
    std::vector<std::vector<std::string>> rows = {{"KEY", "FROM", "VALUE"}};
    for (const auto& [key, value, meaning] : agent::keys_of(setup.choices)) {
        if (is_backup_key(key)) continue;
        const char* from = setup.assigned.contains(key) ? "set"
                           : value == defaults.at(key)  ? "default"
                                                        : "quorate.yaml";
        rows.push_back({key, from, value.empty() ? "none" : value});
        if (of_unit.contains(key)) rows.back() = {key, "unit", of_unit.at(key)};
        if (key != "quota" || !value.empty()) continue;
        const Bytes quota = quota_in(setup, owners);
        if (quota != quota_in({}, {}))
            rows.back()[1] = quota == quota_in(setup, {}) ? "etcd_arguments" : "unit";
        if (quota.value != std::numeric_limits<std::uint64_t>::max())
            rows.back()[2] = to_text(quota);
    }
    const std::string bucket = QUORATE_TRY(agent::TiebreakFiles{layout.root()}.read()).store;
    rows.push_back(
        {tiebreak_key, bucket.empty() ? "default" : "set", bucket.empty() ? "none" : bucket});
    std::cout << render_table(rows);
    if (const auto rollout = unfinished_rollout(layout))
        std::cout << "not included, since it is unfinished: " << rollout->title << "\n";
    std::cout << std::flush;
    nlohmann::json settings = nlohmann::json::object();
    for (const auto& row : rows | std::views::drop(1))
        settings[row[0]] = {{"from", row[1]}, {"value", row[2]}};
    return listing().with("settings", settings);
}

// The same change as flags of `quorate up`.
std::string flags_of_up(const SetArguments& arguments) {
    std::string flags;
    for (const std::string& assignment : arguments.set)
        flags += " --set " + as_word(assignment);
    for (const std::string& key : arguments.unset)
        flags += " --unset " + as_word(key);
    return flags;
}

// An unset key gets its value from quorate.yaml, or else its default, as at the next `up`.
Result<machine::SetupChange> setup_change_of(const SetArguments& arguments,
                                             const machine::Layout& layout) {
    const auto given = machine::parse_assignments(arguments.set);
    if (!given) return refused(given.error().what, "");
    machine::SetupChange change{.values = *given};
    agent::Choices unassigned;
    if (!arguments.unset.empty()) QUORATE_TRY(agent::set_from_yaml(unassigned, layout.config()));
    const machine::Assignments fallback = values_by_key(unassigned);
    for (const std::string& key : arguments.unset) {
        if (!fallback.contains(key))
            return refused("unknown key \"" + key + "\"; quorate set lists the keys", "--unset");
        if (given->contains(key)) return refused(key + " is also set; choose one", "--unset");
        change.values[key] = fallback.at(key);
        change.unset.insert(key);
    }
    for (const auto& [key, value] : change.values)
        if (is_backup_key(key))
            return refused(
                "the backup is changed without a restart; see quorate backup enable --help", key);
    return change;
}

// With a quota below its data, etcd would refuse every write.
Result<void> check_data_fits(const machine::Layout& layout, Bytes quota) {
    if (runs_no_replica(layout)) return {};
    const ServingMember member = QUORATE_TRY(ServerRemote(layout).member(MemberChoice::any));
    const MemberStatus status = member.client->status(seconds(10));
    if (!status.answers)
        return refused("the size of the database is unknown; see quorate status", "quota");
    if (status.db_size_in_use < quota) return {};
    return refused(to_text(quota) + " is less than the " +
                       render_size(status.db_size_in_use.value) +
                       " that the database uses; choose a larger one, or delete keys and compact",
                   "quota");
}

// Returns the Setup after the change.
Result<machine::Setup> check_change(const machine::Layout& layout, const machine::Setup& before,
                                    const machine::SetupChange& change) {
    const machine::Setup after = QUORATE_TRY(with_change(before, change));
    QUORATE_TRY(machine::check_quota_is_named_once(change.values, after.choices));
    QUORATE_TRY(machine::check_quota_fits_disk(before.choices, after.choices, layout.root()));
    if (after.choices.etcd_arguments != before.choices.etcd_arguments) {
        const process::EtcdBinary etcd =
            QUORATE_TRY(process::find_etcd(etcd_of(after, Ordinal{0}).string()));
        QUORATE_TRY(try_arguments(etcd, after.choices.etcd_arguments));
    }
    const Owners owners = QUORATE_TRY(agent::read_owners_etcd(layout));
    if (const Bytes quota = quota_in(after, owners); quota < quota_in(before, owners))
        QUORATE_TRY(check_data_fits(layout, quota));
    return after;
}

// No agent on a machine uses the settings that are left out here.
bool needs_restart(const agent::Choices& before, agent::Choices after) {
    after.grace_period = before.grace_period;
    after.agent_backoff_min = before.agent_backoff_min;
    after.agent_backoff_max = before.agent_backoff_max;
    after.control_plane_grace = before.control_plane_grace;
    after.election_timeout_max = before.election_timeout_max;
    after.metrics_address = before.metrics_address;
    after.stop_wait = before.stop_wait;
    after.policy.asks_first = before.policy.asks_first;
    after.leader_site = before.leader_site;
    return after != before;
}

// Arguments of etcd may hold a secret, and the title is shown to everybody.
std::string title_of_change(const machine::SetupChange& change) {
    std::string title = "set";
    for (const auto& [key, value] : change.values)
        if (change.unset.contains(key))
            title += " --unset " + key;
        else
            title += " " + key + (key == "etcd_arguments" ? "" : "=" + value);
    return title;
}

// An older agent would repair without asking, and 1df5d050 refuses a setting that it does not know.
Result<void> check_builds_know(Remote& target, const agent::Choices& before,
                               const agent::Choices& after) {
    const agent::Choices defaults;
    const auto is_new = [&](const auto& field) {
        return field(after) != field(before) && field(after) != field(defaults);
    };
    if (!is_new([](const agent::Choices& of) { return of.policy.asks_first; }) &&
        !is_new([](const agent::Choices& of) { return of.stop_wait; }) &&
        !is_new([](const agent::Choices& of) { return of.metrics_address; }))
        return {};
    for (const MemberReport& member : QUORATE_TRY(target.status()).members)
        if (member.agent && member.agent->feature_level < level_of_repairs)
            return failure_of(FailureCause::refusal,
                              member.name +
                                  " runs a build of Quorate that does not know this setting; "
                                  "upgrade Quorate there first");
    return {};
}

// A server that reports a site also runs a build that knows the setting.
Result<void> check_leader_site(ServerRemote& target, const std::string& site) {
    const ClusterStatus status = QUORATE_TRY(target.status());
    for (const MemberReport& member : status.members)
        if (member.site.empty())
            return failure_of(FailureCause::refusal,
                              "leader_site: no site is known of " + member.name +
                                  "; repeat quorate server install there with --site NAME");
    std::string known;
    for (const agent::SiteReport& one : agent::sites_of(status)) {
        if (one.name == site) return {};
        known += (known.empty() ? "" : ", ") + one.name;
    }
    return bad_input("leader_site: " + site + " has no voter; the sites are " + known);
}

// Agents read `repairs` from the kept settings while they run. So it takes effect before any
// rolling restart, also beside one that is stuck.
Result<void> put_repairs_in_force(ServerRemote& target, bool asks_first) {
    QUORATE_TRY(
        change_without_restart(target, {.values = {{"repairs", asks_first ? "ask" : "auto"}}}));
    const auto lags = [&](const MemberReport& member) {
        return member.agent && member.agent->asks_first != asks_first;
    };
    const bool is_in_force = Polling(target, seconds(30)).until([&] {
        const auto status = target.status();
        return status && std::ranges::none_of(status->members, lags);
    });
    if (is_in_force) return {};
    return failure_of(FailureCause::timed_out,
                      "repairs was changed, but not every agent has read that yet; see " +
                          target.command("status"));
}

// The tie-breaker has credentials, so it is not among the settings that a rolling restart carries.
// nullopt: the arguments do not name it. Empty: they unset it.
Result<std::optional<std::string>> tiebreak_in(const SetArguments& arguments) {
    const std::string start = std::string(tiebreak_key) + "=";
    const auto given = std::ranges::find_if(
        arguments.set, [&](const std::string& one) { return one.starts_with(start); });
    const bool is_set = given != arguments.set.end();
    if (!is_set && !std::ranges::contains(arguments.unset, tiebreak_key)) return std::nullopt;
    if (arguments.set.size() + arguments.unset.size() > 1)
        return bad_input("tiebreak: give it in a command of its own");
    const std::string url(is_set ? trimmed(std::string_view(*given).substr(start.size())) : "");
    if (is_set && url.empty())
        return bad_input("tiebreak: has no value; give s3://bucket/prefix, or --unset tiebreak");
    return url == "none" ? "" : url.substr(0, url.find_last_not_of('/') + 1);
}

Result<Outcome> set_settings(const SetArguments& arguments) {
    const machine::Layout layout = home_at(arguments.dir);
    QUORATE_TRY(must_not_be_in_a_pod(layout, set_with_helm));
    QUORATE_TRY(must_be_home(layout));
    if (arguments.set.empty() && arguments.unset.empty()) return list_settings(layout);
    QUORATE_TRY(must_own(layout));
    if (const auto url = QUORATE_TRY(tiebreak_in(arguments))) {
        QUORATE_TRY(must_run(layout));
        return set_tiebreak(layout, *url);
    }
    const auto change = QUORATE_TRY(as_input(setup_change_of(arguments, layout)));
    if (!layout.is_of_up()) QUORATE_TRY(must_run(layout));
    if (!must_run(layout))
        return failure_of(
            FailureCause::unreachable,
            "the cluster is not running, so nothing was changed; start it with the new "
            "settings: quorate up" +
                flags_of_up(arguments) + in_dir(layout));
    // Read first: the kept Setup is final only while no rollout runs.
    const bool is_rolling = unfinished_rollout(layout).has_value();
    const auto before = QUORATE_TRY(kept_setup(layout));
    const auto after = QUORATE_TRY(as_input(check_change(layout, before, change)));
    const std::string title = title_of_change(change);
    const auto target = std::make_unique<ServerRemote>(layout);
    QUORATE_TRY(check_builds_know(*target, before.choices, after.choices));
    if (const std::string& site = after.choices.leader_site.name;
        !site.empty() && site != before.choices.leader_site.name)
        QUORATE_TRY(check_leader_site(*target, site));
    if (after.choices.policy.asks_first != before.choices.policy.asks_first)
        QUORATE_TRY(put_repairs_in_force(*target, after.choices.policy.asks_first));
    const bool only_sets_repairs = change.values.size() == 1 && change.values.contains("repairs");
    if ((is_rolling && !only_sets_repairs) || needs_restart(before.choices, after.choices)) {
        QUORATE_TRY(roll_out(*target, {new_operation_id(), title, change}, arguments.timeout));
        return changed();
    }
    QUORATE_TRY(change_without_restart(*target, change));
    if (after.choices == before.choices)
        return unchanged(title + ": is in force already; no replica needs a restart");
    return changed(title + ": done; no replica needs a restart");
}

}  // namespace

Result<Outcome> apply_settings(const std::string& dir, const std::vector<std::string>& settings,
                               const Duration& timeout) {
    return set_settings({dir, settings, {}, timeout});
}

void add_set(const Verb& program) {
    auto arguments = std::make_shared<SetArguments>();
    const Verb verb = program.add_verb(
        "set", "changes settings of a running cluster, one replica at a time, or lists them");
    verb.add_option("settings", arguments->set,
                    "KEY=VALUE, such as quota=4GiB; see docs/reference/settings.md");
    verb.add_option("--unset", arguments->unset,
                    "give this key its value from quorate.yaml, or its default; repeatable")
        .one_value_each_time();
    verb.add_option("--timeout", arguments->timeout, "how long to watch each step").show_default();
    verb.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    runs_change(verb, [arguments] { return set_settings(*arguments); });
}

}  // namespace quorate::cli
