#include "core/rules/backup/partial_restore.hpp"

#include <algorithm>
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
        for (const KeyContents* keys : {&saved.selected, &saved.related})
            for (const auto& [key, content] : *keys)
                if (!content.object.uid.empty()) key_by_uid_[beside(key, content.object.uid)] = key;
        for (const auto& [key, content] : current.keys)
            for (const std::string& address : content.object.addresses)
                key_by_address_[beside(key, address)] = key;
    }

    PartialRestorePlan plan() && {
        std::vector<WriteOrder> order;
        for (const auto& entry : saved_.selected)
            order.push_back(order_of(entry.first));
        std::sort(order.begin(), order.end());
        for (const WriteOrder& one : order)
            plan_.steps.emplace(one.key, step_for(one.key));
        for (auto& [key, step] : plan_.steps) {
            if (step.writes()) step.other_key = missing_for(key);
            note_blocking_namespace(key);
        }
        std::erase_if(order, [&](const WriteOrder& one) { return !is_written(one.key); });
        if (plan_.blocking_namespace.empty()) pack(order);
        return std::move(plan_);
    }

  private:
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
        return present == nullptr ||
               (!present->object.uid.empty() && present->object.uid != uid.second);
    }

    KeyStep step_for(std::string_view key) const {
        const KeyContent& content = saved(key);
        const KubeObject& object = content.object;
        const KeyContent* present = now(key);
        if (present != nullptr) {
            if (present->value == content.value) return {KeyAction::same};
            const bool is_new = present->created > options_.planned_at;
            // An interrupted restore has written it, and its controller has updated it since.
            if (is_new && !object.uid.empty() && present->object.uid == object.uid)
                return {KeyAction::keep};
            if (is_new || (options_.overwrite && present->modified > options_.planned_at))
                return {KeyAction::keep_newer};
            if (!options_.overwrite) return {KeyAction::keep};
        }
        if (object.is_terminating) return {KeyAction::skip_terminating};
        if (content.lease != 0 && !current_.leases.contains(content.lease))
            return {KeyAction::skip_lease_ended};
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
        if (!is_namespace(key) && !is_written(key)) return;
        const KubeKey place = roots_.split(key);
        const std::string_view name =
            is_namespace(key) ? kube_namespace_named_by(place) : kube_namespace_of(place);
        const KeyContent* space = now(key_of_kube_namespace(place.root, name));
        if (space != nullptr && space->object.is_terminating) plan_.blocking_namespace = name;
    }

    // A key is sent twice: in the comparison and in the write.
    std::size_t bytes_of(const WriteOrder& one) const {
        return 2 * one.key.size() + saved(one.key).value.size();
    }

    void pack(const std::vector<WriteOrder>& order) {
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
