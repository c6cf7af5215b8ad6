// The settings that a person may change, by name: every timing of the policy and the few limits of
// an agent, in one table of keys. `quorate set`, `up --set` and D/quorate.yaml use it, and
// docs/reference/settings.md lists it. A wrong key or value is refused by name, before anything
// starts.
//
// Values: durations are whole numbers with units (200ms, 5s, 2m, 1m30s), sizes too (64MiB), counts
// are bare numbers, arguments are separated by spaces.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/base/result.hpp"
#include "adapters/base/units.hpp"
#include "core/model/policy.hpp"

namespace quorate::agent {

// Where a server listens for scrapes: "127.0.0.1", "0.0.0.0" or "::".
struct MetricsAddress {
    std::string host = "127.0.0.1";
    bool operator==(const MetricsAddress&) const = default;
};

struct SiteName {
    std::string name;  // empty: there is none
    bool operator==(const SiteName&) const = default;
};

// The name of a site as a person types it, or as a zone is labelled. nullopt: it is no such name.
std::optional<std::string> site_named(std::string_view text);
inline constexpr const char* form_of_site_names =
    "a name of at most 63 letters, digits, dots, dashes and underscores";

struct Choices {
    Policy policy;
    Span grace_period = seconds(60);  // an agent that was asked to end is killed after it
    Span desired_wait = seconds(20);  // well below it, and below a pod's grace period
    Span control_plane_grace = seconds(20);
    Span stop_wait =
        minutes(3);  // StopRequested::waits_at_most on servers; 0: a stop does not wait
    Span agent_backoff_min = milliseconds(200);
    Span agent_backoff_max = seconds(10);
    std::uint32_t snapshot_count = 10'000;
    Bytes journal_bytes_max{std::uint64_t{64} << 20};
    std::optional<Bytes> quota;          // absent: as in `etcd_arguments`, or else etcd's default
    Span election_timeout = seconds(1);  // as etcd's default
    Span election_timeout_max = seconds(5);
    std::vector<std::string> etcd_arguments;  // beside those that quorate manages
    MetricsAddress metrics_address;
    bool local_backup = true;
    std::string backup_store;     // empty: no continuous backup
    std::string backup_schedule;  // empty: each day
    std::string backup_keep;
    std::string backup_drill;       // empty: none
    std::string backup_encrypt_to;  // public keys, separated by spaces
    SiteName leader_site;
    bool operator==(const Choices&) const = default;
};

struct KeyText {
    std::string key;
    std::string value;
    std::string meaning;
};
// Every key with the value it has in `choices`, in the order of the table.
std::vector<KeyText> keys_of(const Choices& choices);

Result<void> set(Choices& choices, std::string_view key, const std::string& value);
Result<void> set(Choices& choices, const std::string& assignment);  // "KEY=VALUE"

// A mapping of keys to plain values (for etcd_arguments also a list). A missing or empty file sets
// nothing.
Result<void> set_from_yaml(Choices& choices, const std::filesystem::path& file);

// What etcd gets beside the flags that Quorate manages: `etcd_arguments`, and then the quota and
// the timings.
std::vector<std::string> extra_arguments_of(const Choices& choices);

// A person has set the election timeout or the heartbeat interval in `etcd_arguments`.
bool names_timings_of_etcd(const Choices& choices);

// Refuses values that are valid one by one but not together.
Result<void> check_together(const Choices& choices);

using quorate::parse_span;
using quorate::to_text;

}  // namespace quorate::agent
