#include "adapters/revisions/partial_restore.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <thread>

#include "adapters/base/warn.hpp"
#include "adapters/disk/bbolt.hpp"
#include "adapters/revisions/kube_object.hpp"
#include "adapters/revisions/record.hpp"

namespace quorate::revisions {
namespace {

constexpr Span key_call_deadline = seconds(30);
constexpr std::int64_t keys_per_read = 64;
constexpr std::size_t leases_asked_singly_max = 16;
// etcd counts the rest of the range for each page, so many small keys are read in larger pages.
constexpr std::int64_t small_keys_per_read = 1024;
constexpr std::size_t small_key_bytes = 8 << 10;
// An exact restore writes a key again that a client has deleted, but not for ever.
constexpr int rounds_max = 5;
// Halving a transaction down to one key takes seven attempts, and an election a few more.
constexpr int attempts_without_progress_max = 12;
// Kubernetes' controllers see a write within milliseconds, and do not tell when they have.
constexpr auto pause_for_controllers = std::chrono::seconds(2);
constexpr auto pause_before_retry = std::chrono::seconds(1);

KubeObject object_or_none(std::string_view value) {
    return read_kube_object(value).value_or(KubeObject{});
}

std::unexpected<Failure> too_many_bytes() {
    return refused("hold more than " + std::to_string(selected_bytes_max >> 20) +
                       " MiB; restore them in parts, by longer prefixes",
                   "the selected keys");
}

// The newest version of each key that `wanted` accepts.
Result<KeyContents> read_live_keys(
    const std::filesystem::path& db,
    const std::function<bool(std::string_view key, std::string_view value)>& wanted) {
    KeyContents keys;
    std::size_t bytes = 0;
    QUORATE_TRY(disk::walk_db(db, [&](const disk::DbRecord& record) {
        if (record.bucket != "key" || bytes > selected_bytes_max) return;
        const std::string_view key = user_key(record.value), value = user_value(record.value);
        if (const auto older = keys.find(key); older != keys.end()) {
            bytes -= key.size() + older->second.value.size();
            keys.erase(older);
        }
        if (RecordKey(record.key).deletes || !wanted(key, value)) return;
        bytes += key.size() + value.size();
        keys.emplace(key, KeyContent{std::string(value), lease_of(record.value)});
    }));
    if (bytes > selected_bytes_max) return too_many_bytes();
    for (auto& [key, content] : keys)
        content.object = object_or_none(content.value);
    return keys;
}

template <class T>
std::unexpected<Failure> call_failure(const etcd::Answer<T>& answer) {
    if (const auto* lost = std::get_if<Unknown>(&answer)) return unavailable(lost->text, "etcd");
    const Refused& no = std::get<Refused>(answer);
    if (etcd::is_about_users(no))
        return refused(no.text + "; give the role root to the user of Quorate's client certificate",
                       "etcd");
    const bool passes = no.refusal == Refusal::not_reachable || no.refusal == Refusal::no_leader ||
                        no.refusal == Refusal::too_many_requests;
    return passes ? unavailable(no.text, "etcd") : refused(no.text, "etcd");
}

template <class T>
bool is_refused_as(const etcd::Answer<T>& answer, Refusal refusal) {
    const auto* no = std::get_if<Refused>(&answer);
    return no != nullptr && no->refusal == refusal && !etcd::is_about_users(*no);
}

// The next keys from `first` to `last`; none: there are no more.
Result<std::vector<etcd::StoredKey>> read_page(etcd::Client& member, const std::string& first,
                                               const std::string& last,
                                               std::int64_t limit = keys_per_read) {
    auto answer = member.range(first, last, limit, key_call_deadline);
    if (is_refused_as(answer, Refusal::not_possible))  // the values are too large for one answer
        answer = member.range(first, last, 1, key_call_deadline);
    if (auto* page = std::get_if<std::vector<etcd::StoredKey>>(&answer)) return std::move(*page);
    return call_failure(answer);
}

void add_current(KeyContents& keys, const etcd::StoredKey& one) {
    keys[one.key] = {one.value, one.lease, one.created, one.modified, object_or_none(one.value)};
}

Result<void> read_named(etcd::Client& member, const std::set<std::string>& names,
                        KeyContents& keys) {
    for (auto next = names.begin(); next != names.end();) {
        const auto page = QUORATE_TRY(read_page(member, *next, *names.rbegin()));
        if (page.empty()) break;
        for (const etcd::StoredKey& one : page)
            if (names.contains(one.key)) add_current(keys, one);
        next = names.upper_bound(page.back().key);
    }
    return {};
}

// `prefix`: ends with a slash.
Result<void> read_prefix(etcd::Client& member, const std::string& prefix, KeyContents& keys) {
    const std::string first_after = prefix.substr(0, prefix.size() - 1) + char{'/' + 1};
    std::size_t bytes = 0;
    std::int64_t limit = keys_per_read;
    for (std::string next = prefix;;) {
        const auto page = QUORATE_TRY(read_page(member, next, first_after, limit));
        const std::size_t bytes_before = bytes;
        for (const etcd::StoredKey& one : page) {
            if (one.key == first_after) return {};
            if ((bytes += one.key.size() + one.value.size()) > selected_bytes_max)
                return too_many_bytes();
            add_current(keys, one);
        }
        if (page.empty()) return {};
        next = page.back().key + '\0';
        limit = bytes - bytes_before < page.size() * small_key_bytes ? small_keys_per_read
                                                                     : keys_per_read;
    }
}

// One partial restore, over all its attempts.
struct KeyRestorer {
    etcd::Client& member;
    const SavedKeys& saved;
    PartialRestoreOptions options;
    decltype(PartialRestorePlan::steps) changed = {};

    // Unavailable: another attempt may succeed.
    Result<PartialRestorePlan> attempt() {
        for (int round = 0; round < rounds_max; ++round) {
            const auto current =
                QUORATE_TRY(read_current_keys(member, saved, options.exact_prefix));
            PartialRestorePlan plan = plan_partial_restore(saved, current, options);
            QUORATE_TRY(carry_out(plan, current));
            // Only another read shows what clients have done to the prefix meanwhile.
            if (!options.exact_prefix.empty() && !plan.transactions.empty()) continue;
            for (const auto& [key, step] : changed)
                if (KeyStep& last = plan.steps[key];
                    options.exact_prefix.empty() || last.action != KeyAction::keep_newer)
                    last = step;
            return plan;
        }
        return refused("a client keeps deleting keys that were restored, and must be stopped",
                       "etcd");
    }

    Result<void> carry_out(const PartialRestorePlan& plan, const CurrentKeys& current) {
        for (const RestoreTransaction& transaction : plan.transactions) {
            if (transaction.after_pause) std::this_thread::sleep_for(pause_for_controllers);
            QUORATE_TRY(commit(transaction, current));
            for (const std::string& key : transaction.keys)
                changed[key] = plan.steps.at(key);
        }
        return {};
    }

    Result<void> commit(const RestoreTransaction& transaction, const CurrentKeys& current) {
        std::vector<etcd::StoredKey> keys;
        for (const std::string& key : transaction.keys) {
            etcd::StoredKey& one = keys.emplace_back(etcd::StoredKey{key, {}});
            if (const auto present = current.keys.find(key); present != current.keys.end())
                one.modified = present->second.modified;
            if (transaction.erases) continue;
            one.value = saved.selected.at(key).value;
            one.lease = saved.selected.at(key).lease;
        }
        const auto answer = transaction.erases ? member.compare_and_erase(keys, key_call_deadline)
                                               : member.compare_and_put(keys, key_call_deadline);
        const bool* succeeded = std::get_if<bool>(&answer);
        if (succeeded != nullptr && *succeeded) return {};
        if (succeeded != nullptr || is_refused_as(answer, Refusal::precondition))
            return unavailable("clients keep changing the keys or their leases", "etcd");
        // This etcd was started with lower limits for a transaction than its defaults.
        if (is_refused_as(answer, Refusal::not_possible) && keys.size() > 1) {
            options.transaction_keys_max = keys.size() / 2;
            return unavailable(std::get<Refused>(answer).text, "etcd");
        }
        if (is_refused_as(answer, Refusal::not_possible) &&
            std::get<Refused>(answer).text.find("too large") != std::string::npos)
            return refused(
                "is too large for a transaction, which needs more room than a put; raise etcd's "
                "--max-request-bytes",
                "key " + without_line_ends(keys.front().key.substr(0, 200)));
        return call_failure(answer);
    }
};

}  // namespace

Result<SavedKeys> read_saved_keys(const std::filesystem::path& db,
                                  const std::function<bool(std::string_view key)>& is_selected,
                                  KubeRoots roots) {
    auto selected = QUORATE_TRY(read_live_keys(
        db, [&](std::string_view key, std::string_view) { return is_selected(key); }));
    std::set<std::string, std::less<>> namespaces;
    std::set<std::pair<std::string_view, std::string>> owners;  // root and UID
    for (const auto& [key, content] : selected) {
        const KubeKey place = roots.split(key);
        if (const std::string_view name = kube_namespace_of(place); !name.empty())
            namespaces.insert(key_of_kube_namespace(place.root, name));
        for (const std::string& uid : content.object.owners)
            owners.emplace(place.root, uid);
    }
    for (const auto& [key, content] : selected) {
        namespaces.erase(key);
        owners.erase({roots.split(key).root, content.object.uid});
    }
    KeyContents related;
    if (!namespaces.empty() || !owners.empty())
        related = QUORATE_TRY(read_live_keys(db, [&](std::string_view key, std::string_view value) {
            return namespaces.contains(key) ||
                   (!owners.empty() &&
                    owners.contains({roots.split(key).root, object_or_none(value).uid}));
        }));
    return SavedKeys{std::move(selected), std::move(related), std::move(roots)};
}

Result<CurrentKeys> read_current_keys(etcd::Client& member, const SavedKeys& saved,
                                      const std::string& exact_prefix) {
    std::set<std::string> names;
    std::set<std::int64_t> leases;
    std::set<std::string_view> roots_with_services;
    for (const auto& [key, content] : saved.related)
        names.insert(key);
    for (const auto& [key, content] : saved.selected) {
        names.insert(key);
        if (content.lease != 0) leases.insert(content.lease);
        const KubeKey place = saved.roots.split(key);
        if (place.root.empty()) continue;
        if (const std::string_view name = kube_namespace_of(place); !name.empty())
            names.insert(key_of_kube_namespace(place.root, name));
        if (!content.object.volume.empty())
            names.insert(key_of_kube_volume(place.root, content.object.volume));
        if (!content.object.addresses.empty()) roots_with_services.insert(place.root);
    }
    CurrentKeys current;
    if (!exact_prefix.empty()) {
        QUORATE_TRY(read_prefix(member, exact_prefix, current.keys));
        std::erase_if(names,
                      [&](const std::string& name) { return name.starts_with(exact_prefix); });
    }
    QUORATE_TRY(read_named(member, names, current.keys));
    for (const std::string_view root : roots_with_services)
        QUORATE_TRY(read_prefix(member, std::string(root) + "services/specs/", current.keys));
    // One list is cheaper than a question for each of many leases. Only the leader knows that a
    // lease has expired before it is revoked; the keys of such a lease are deleted with it a moment
    // later.
    if (leases.size() > leases_asked_singly_max)
        if (const auto listed = member.leases(key_call_deadline);
            const auto* ids = std::get_if<std::vector<std::int64_t>>(&listed)) {
            for (const std::int64_t id : *ids)
                if (leases.contains(id)) current.leases.insert(id);
            return current;
        }
    for (const std::int64_t lease : leases) {
        const auto answer = member.lease_granted(lease, key_call_deadline);
        if (!std::holds_alternative<Span>(answer)) return call_failure(answer);
        if (std::get<Span>(answer) != Span{}) current.leases.insert(lease);
    }
    return current;
}

Result<PartialRestorePlan> restore_keys(etcd::Client& member, const SavedKeys& saved,
                                        PartialRestoreOptions options) {
    KeyRestorer restorer{member, saved, options};
    for (int in_vain = 0;;) {
        const std::size_t changed_before = restorer.changed.size();
        auto outcome = restorer.attempt();
        if (outcome || outcome.error().kind == FailureKind::refused) return outcome;
        in_vain = restorer.changed.size() > changed_before ? 0 : in_vain + 1;
        if (in_vain == attempts_without_progress_max) return outcome;
        std::this_thread::sleep_for(pause_before_retry);  // no event says that etcd writes again
    }
}

}  // namespace quorate::revisions
