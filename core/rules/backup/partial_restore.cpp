#include "core/rules/backup/partial_restore.hpp"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

namespace quorate {
namespace {

// Kubernetes' own chains of owners have three objects. The bound also ends a cycle.
constexpr std::size_t owner_depth_max = 8;

// The place of a key in the order of writing.
struct WriteOrder {
    std::size_t wave = 0;  // waves are separated by pauses
    // Kubernetes deletes the Secret with a token if the token's ServiceAccount is missing.
    bool is_after_accounts = true;
    std::string_view family;  // the key of its topmost selected owner, or its own
    std::size_t depth = 0;    // the number of selected owners above it
    std::string_view key;

    auto rank() const { return std::tie(wave, is_after_accounts, family, depth, key); }
    bool operator<(const WriteOrder& other) const { return rank() < other.rank(); }
};

// A UID or an address with its root. Control planes have the same addresses, and one that was
// copied from another has its UIDs too.
using InRoot = std::pair<std::string_view, std::string_view>;

class PartialRestorePlanner {
  public:
    PartialRestorePlanner(const SavedKeys& saved, const CurrentKeys& current,
                          const PartialRestoreOptions& options)
        : saved_(saved), current_(current), options_(options), roots_(saved.roots) {
        // The control plane may be younger than the saved state.
        for (const auto& entry : current.keys)
            roots_.note(entry.first);
        for (const KeyContents* keys : {&saved.selected, &saved.related})
            for (const auto& [key, content] : *keys)
                if (!content.object.uid.empty()) key_by_uid_[beside(key, content.object.uid)] = key;
    }

    PartialRestorePlan plan() && {
        std::vector<WriteOrder> order;
        for (const auto& entry : saved_.selected)
            order.push_back(order_of(entry.first));
        std::sort(order.begin(), order.end());
        // An exact restore frees the addresses of the Services that it changes. One that is skipped
        // keeps its addresses after all, which may in turn block another.
        if (!is_exact()) note_addresses_that_stay();
        do {
            decide(order);
        } while (note_addresses_that_stay());
        for (auto& [key, step] : plan_.steps) {
            if (step.writes()) step.other_key = missing_for(key);
            note_blocking_namespace(key);
        }
        if (!plan_.blocking_namespace.empty()) return std::move(plan_);
        std::erase_if(order, [&](const WriteOrder& one) { return !is_written(one.key); });
        pack_deletions();
        pack_writes(order);
        return std::move(plan_);
    }

  private:
    bool is_exact() const { return !options_.exact_prefix.empty(); }
    bool is_newer(const KeyContent& present) const {
        return present.modified > options_.planned_at;
    }
    InRoot beside(std::string_view key, std::string_view name) const {
        return {roots_.split(key).root, name};
    }
    bool is_namespace(std::string_view key) const {
        return !kube_namespace_named_by(roots_.split(key)).empty();
    }
    const KeyContent& saved(std::string_view key) const {
        return saved_.selected.find(key)->second;
    }
    const KeyContent* now(std::string_view key) const {
        const auto found = current_.keys.find(key);
        return found == current_.keys.end() ? nullptr : &found->second;
    }
    bool is_written(std::string_view key) const {
        const auto step = plan_.steps.find(key);
        return step != plan_.steps.end() && step->second.writes();
    }

    bool is_erased(std::string_view key) const {
        const auto step = plan_.steps.find(key);
        return step != plan_.steps.end() && step->second.erases();
    }

    void decide(const std::vector<WriteOrder>& order) {
        plan_.steps.clear();
        for (const WriteOrder& one : order)
            plan_.steps.emplace(one.key, step_for(one.key));
        if (!is_exact()) return;
        for (const auto& [key, present] : current_.keys)
            if (key.starts_with(options_.exact_prefix) && !saved_.selected.contains(key))
                plan_.steps.emplace(
                    key, KeyStep{is_kube_heartbeat(roots_.split(key)) ? KeyAction::skip_heartbeat
                                 : is_newer(present)                  ? KeyAction::keep_newer
                                                                      : KeyAction::erase});
    }

    // False: all of them were known.
    bool note_addresses_that_stay() {
        const std::size_t known = key_by_address_.size();
        for (const auto& [key, present] : current_.keys)
            for (const std::string& address : present.object.addresses)
                if (!is_written(key) && !is_erased(key))
                    key_by_address_.emplace(beside(key, address), key);
        return key_by_address_.size() > known;
    }

    // Empty: none of its owners is selected.
    std::string_view selected_owner(std::string_view key) const {
        for (const std::string& uid : saved(key).object.owners)
            if (const auto owner = key_by_uid_.find(beside(key, uid));
                owner != key_by_uid_.end() && saved_.selected.contains(owner->second))
                return owner->second;
        return {};
    }

    WriteOrder order_of(std::string_view key) const {
        WriteOrder order{.family = key, .key = key};
        // The API server deletes an IPAddress without its Service, and makes a new one for a
        // Service without it (kubernetes v1.33 ipallocator/controller/repairip.go). So they go
        // together.
        if (const std::string& name = saved(key).object.service; !name.empty()) {
            const std::string its_key =
                std::string(roots_.split(key).root) + "services/specs/" + name;
            if (const auto service = saved_.selected.find(its_key);
                service != saved_.selected.end())
                order.family = service->first;
        }
        for (; order.depth < owner_depth_max; ++order.depth) {
            const std::string_view owner = selected_owner(order.family);
            if (owner.empty()) break;
            order.family = owner;
        }
        order.wave =
            is_namespace(key) ? owner_depth_max : std::max<std::size_t>(order.depth, 1) - 1;
        order.is_after_accounts = !roots_.split(order.family).path.starts_with("serviceaccounts/");
        return order;
    }

    // An owner about which nothing is known is not gone.
    bool is_gone(InRoot uid) const {
        const auto owner = key_by_uid_.find(uid);
        if (owner == key_by_uid_.end()) return false;
        const std::string_view key = owner->second;
        const bool is_undecided = saved_.selected.contains(key) && !plan_.steps.contains(key);
        if (is_undecided || is_written(key)) return false;
        const KeyContent* present = now(key);
        return present == nullptr || is_erased(key) ||
               (!present->object.uid.empty() && present->object.uid != uid.second);
    }

    bool has_lease_ended(const KeyContent& content) const {
        return content.lease != 0 && !current_.leases.contains(content.lease);
    }

    // nullopt: the key that exists may be replaced.
    std::optional<KeyAction> reason_to_leave(const KeyContent& content,
                                             const KeyContent& present) const {
        const bool has_value = present.value == content.value;
        if (is_exact()) {
            // The lease decides when the key ends, so it is a part of the state while it lasts.
            if (has_value && (present.lease == content.lease || has_lease_ended(content)))
                return KeyAction::same;
            return is_newer(present) ? std::optional(KeyAction::keep_newer) : std::nullopt;
        }
        if (has_value) return KeyAction::same;
        if (options_.undone) {
            if (present.modified == options_.undone->revision) return std::nullopt;
            return is_newer(present) ? KeyAction::keep_newer : KeyAction::keep_rewritten;
        }
        const bool is_new = present.created > options_.planned_at;
        // An interrupted restore has written it, and its controller has updated it since.
        if (is_new && !content.object.uid.empty() && present.object.uid == content.object.uid)
            return KeyAction::keep;
        if (is_new || (options_.overwrite && is_newer(present))) return KeyAction::keep_newer;
        return options_.overwrite ? std::nullopt : std::optional(KeyAction::keep);
    }

    KeyStep step_for(std::string_view key) const {
        const KeyContent& content = saved(key);
        const KubeObject& object = content.object;
        const KeyContent* present = now(key);
        const auto left = present == nullptr ? std::nullopt : reason_to_leave(content, *present);
        if (left != KeyAction::same && is_kube_heartbeat(roots_.split(key)))
            return {KeyAction::skip_heartbeat};
        if (left) return {*left};
        if (present == nullptr && options_.undone && !options_.undone->still_deleted.contains(key))
            return {KeyAction::keep_rewritten};
        // In an exact restore its deletion goes on as it did. Without a terminating namespace, no
        // one would delete the objects in it.
        if (object.is_terminating && !is_exact()) return {KeyAction::skip_terminating};
        if (has_lease_ended(content))
            return {is_exact() && present != nullptr ? KeyAction::erase_lease_ended
                                                     : KeyAction::skip_lease_ended};
        if (!object.owners.empty() &&
            std::all_of(object.owners.begin(), object.owners.end(),
                        [&](const auto& uid) { return is_gone(beside(key, uid)); }))
            return {KeyAction::skip_owner_gone,
                    std::string(key_by_uid_.find(beside(key, object.owners.front()))->second)};
        for (const std::string& address : object.addresses)
            if (const auto user = key_by_address_.find(beside(key, address));
                user != key_by_address_.end() && user->second != key)
                return {KeyAction::skip_address_taken, std::string(user->second), address};
        return {present == nullptr ? KeyAction::create : KeyAction::overwrite};
    }

    std::string missing_for(std::string_view key) const {
        const auto is_missing = [&](const std::string& other) {
            return now(other) == nullptr && !is_written(other);
        };
        const KubeKey place = roots_.split(key);
        const std::string& volume = saved(key).object.volume;
        if (!volume.empty() && !place.root.empty() &&
            is_missing(key_of_kube_volume(place.root, volume)))
            return key_of_kube_volume(place.root, volume);
        const std::string space = key_of_kube_namespace(place.root, kube_namespace_of(place));
        return saved_.related.contains(space) && is_missing(space) ? space : std::string();
    }

    void note_blocking_namespace(std::string_view key) {
        if (!is_written(key) && (is_exact() || !is_namespace(key))) return;
        const KubeKey place = roots_.split(key);
        const std::string_view name =
            is_namespace(key) ? kube_namespace_named_by(place) : kube_namespace_of(place);
        const std::string its_key = key_of_kube_namespace(place.root, name);
        const KeyContent* space = now(its_key);
        if (space == nullptr || !space->object.is_terminating) return;
        // An exact restore takes that deletion back too. Its controllers are stopped, so the
        // namespace would never be gone.
        const auto step = plan_.steps.find(its_key);
        if (is_exact() && step != plan_.steps.end() && step->second.action != KeyAction::keep_newer)
            return;
        plan_.blocking_namespace = name;
    }

    // Each key that is erased, with the length of its longest chain of owners that are erased too.
    std::map<std::string_view, std::size_t> depths_of_erased() const {
        std::map<std::string_view, std::size_t> depths;
        std::map<InRoot, std::string_view> erased_by_uid;
        for (const auto& [key, present] : current_.keys) {
            if (!is_erased(key)) continue;
            depths[key] = 0;
            if (!present.object.uid.empty()) erased_by_uid[beside(key, present.object.uid)] = key;
        }
        for (std::size_t round = 0; round < owner_depth_max && !erased_by_uid.empty(); ++round)
            for (auto& [key, depth] : depths)
                for (const std::string& uid : now(key)->object.owners)
                    if (const auto owner = erased_by_uid.find(beside(key, uid));
                        owner != erased_by_uid.end())
                        depth = std::max(depth, depths.at(owner->second) + 1);
        return depths;
    }

    void pack_deletions() {
        // The API server would make an IPAddress again while its Service exists.
        std::vector<std::tuple<bool, std::ptrdiff_t, std::string_view>> order;
        for (const auto& [key, depth] : depths_of_erased())
            order.emplace_back(is_namespace(key) || !now(key)->object.service.empty(),
                               -static_cast<std::ptrdiff_t>(depth), key);
        std::sort(order.begin(), order.end());
        std::size_t bytes = 0;  // of the last transaction
        for (const auto& [is_last, height, key] : order) {
            if (plan_.transactions.empty() ||
                bytes + 2 * key.size() > options_.transaction_bytes_max ||
                plan_.transactions.back().keys.size() >= options_.transaction_keys_max) {
                plan_.transactions.push_back({.keys = {}, .erases = true});
                bytes = 0;
            }
            plan_.transactions.back().keys.emplace_back(key);
            bytes += 2 * key.size();
        }
    }

    // A key is sent twice: in the comparison and in the write.
    std::size_t bytes_of(const WriteOrder& one) const {
        return 2 * one.key.size() + saved(one.key).value.size();
    }

    void pack_writes(const std::vector<WriteOrder>& order) {
        std::size_t bytes = 0;  // of the last transaction
        for (std::size_t i = 0; i < order.size(); ++i) {
            const auto is_kin = [&](std::size_t other) {
                return order[other].wave == order[i].wave && order[other].family == order[i].family;
            };
            // The first key of a family needs room for all of it.
            std::size_t keys_needed = 1;
            std::size_t bytes_needed = bytes_of(order[i]);
            if (i == 0 || !is_kin(i - 1))
                for (; i + keys_needed < order.size() && is_kin(i + keys_needed); ++keys_needed)
                    bytes_needed += bytes_of(order[i + keys_needed]);
            const bool begins_wave = i > 0 && order[i - 1].wave != order[i].wave;
            if (i == 0 || begins_wave || bytes + bytes_needed > options_.transaction_bytes_max ||
                plan_.transactions.back().keys.size() + keys_needed >
                    options_.transaction_keys_max) {
                plan_.transactions.push_back({{}, begins_wave});
                bytes = 0;
            }
            plan_.transactions.back().keys.emplace_back(order[i].key);
            bytes += bytes_of(order[i]);
        }
    }

    const SavedKeys& saved_;
    const CurrentKeys& current_;
    const PartialRestoreOptions& options_;
    KubeRoots roots_;
    std::map<InRoot, std::string_view> key_by_uid_;      // in the backup
    std::map<InRoot, std::string_view> key_by_address_;  // in the cluster
    PartialRestorePlan plan_;
};

}  // namespace

bool selects(const KeySelection& selection, std::string_view key) {
    switch (selection.kind) {
        case KeySelection::Kind::key:
            return key == selection.name;
        case KeySelection::Kind::prefix:
            return key.starts_with(selection.name);
        case KeySelection::Kind::kube_namespace: {
            if (!key.starts_with(selection.kube_root)) return false;
            const KubeKey place{selection.kube_root, key.substr(selection.kube_root.size())};
            const std::string_view named = kube_namespace_named_by(place);
            return (named.empty() ? kube_namespace_of(place) : named) == selection.name;
        }
    }
    return false;
}

PartialRestorePlan plan_partial_restore(const SavedKeys& saved, const CurrentKeys& current,
                                        const PartialRestoreOptions& options) {
    return PartialRestorePlanner(saved, current, options).plan();
}

}  // namespace quorate
