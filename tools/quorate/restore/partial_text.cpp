#include "tools/quorate/restore/partial_text.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ranges>

#include "adapters/base/utc_stamp.hpp"
#include "tools/quorate/print/key_text.hpp"
#include "tools/quorate/print/render.hpp"

namespace quorate::cli {
namespace {

struct KeyStepWords {
    const char* action;
    std::string reason = {};
};

KeyStepWords words_of_step(const KeyStep& step) {
    const std::string other = escaped_key(step.other_key);
    const std::string lacks = other.empty() ? "" : "needs " + other + ", which does not exist";
    switch (step.action) {
        case KeyAction::create:
            return {"create", lacks};
        case KeyAction::overwrite:
            return {"overwrite", lacks};
        case KeyAction::erase:
            return {"delete"};
        case KeyAction::erase_lease_ended:
            return {"delete", "the lease of its saved value has ended"};
        case KeyAction::same:
            return {"same"};
        case KeyAction::keep:
            return {"keep", "exists with another value"};
        case KeyAction::keep_newer:
            return {"keep", "was written after the plan was made"};
        case KeyAction::keep_rewritten:
            return {"keep", "was written or deleted again after that revision"};
        case KeyAction::skip_heartbeat:
            return {"skip", "an API server or a kubelet renews it"};
        case KeyAction::skip_lease_ended:
            return {"skip", "its lease has ended"};
        case KeyAction::skip_terminating:
            return {"skip", "was already being deleted when it was saved"};
        case KeyAction::skip_owner_gone:
            return {"skip", "Kubernetes would delete it again: its owner " + other + " is gone"};
        case KeyAction::skip_address_taken:
            return {"skip", "its " + step.address + " now belongs to " + other};
    }
    return {""};
}

// "delete 1 key and restore 2 keys", with the verbs in the form that the sentence needs.
std::string render_totals(const PartialRestorePlan& keys, const std::string& restore,
                          const std::string& erase) {
    const std::size_t writes =
        count_of(keys, KeyAction::create) + count_of(keys, KeyAction::overwrite);
    const std::size_t deletions =
        count_of(keys, KeyAction::erase) + count_of(keys, KeyAction::erase_lease_ended);
    return (deletions == 0 ? "" : erase + " " + render_keys(deletions) + " and ") + restore + " " +
           render_keys(writes);
}

// A value may be secret or huge, so the plan only says how to see it.
std::string render_replaced_values(const PartialRestorePreview& preview) {
    constexpr std::size_t listed_max = 5;
    std::string text;
    for (const ReplacedValue& one : preview.replaced | std::views::take(listed_max))
        text += "Today " + escaped_key(one.key) + " has " + render_size(one.size) +
                " of revision " + std::to_string(one.written.value) + "; the saved value has " +
                render_size(one.saved_size) + ".\n";
    return preview.compare.empty() ? text : text + "To compare them: " + preview.compare + "\n";
}

std::string render_exact_advice(const PartialRestorePreview& preview) {
    const auto& roots = preview.kube_roots;
    const std::string whose = roots.size() == 1
                                  ? "the control plane under " + escaped_key(roots.front())
                                  : "these " + std::to_string(roots.size()) + " control planes";
    return (roots.empty() ? std::string("Stop the clients that write under this prefix")
                          : "Stop the controllers and the scheduler of " + whose) +
           " before you apply this, and start them afterwards. A key that is written after this "
           "plan is kept.\nOnly a backup of revision " +
           std::to_string(preview.planned_at.value) +
           " can undo this. If no continuous backup runs, first take a snapshot.\n";
}

}  // namespace

std::size_t count_of(const PartialRestorePlan& keys, KeyAction action) {
    return static_cast<std::size_t>(std::ranges::count_if(
        keys.steps, [&](const auto& entry) { return entry.second.action == action; }));
}

std::string render_key_steps(const PartialRestorePlan& keys) {
    std::string text;
    for (const auto& [key, step] : keys.steps) {
        if (step.action == KeyAction::same) continue;
        const auto [action, reason] = words_of_step(step);
        std::string line = action;
        line.resize(std::string_view("overwrite  ").size(), ' ');
        text += line + escaped_key(key) + (reason.empty() ? "" : "  (" + reason + ")") + "\n";
    }
    const std::size_t same = count_of(keys, KeyAction::same);
    return same == 0 ? text : text + "already as in the backup: " + render_keys(same) + "\n";
}

std::string render_restored_keys(const PartialRestorePlan& keys, const std::string& backup_name) {
    return render_key_steps(keys) + render_totals(keys, "restored", "deleted") + " from " +
           backup_name + "\n";
}

std::string render(const PartialRestorePreview& preview, const std::string& apply) {
    const PartialRestorePlan& keys = preview.keys;
    std::string text =
        "will " + render_totals(keys, "restore", "delete") + " from " + preview.plan.name +
        (preview.at == Instant{} ? "" : ", as of " + utc_text(preview.at)) + "\n" +
        render_key_steps(keys) + render_replaced_values(preview) + preview.on_created_keys;
    if (!preview.other.value.empty())
        text += "These keys are from another cluster, " + preview.other.value + ".\n";
    const bool keeps_some = count_of(keys, KeyAction::keep) > 0 && !preview.arguments.overwrite;
    if (keeps_some) text += "To replace the keys that are kept, plan again with --overwrite.\n";
    if (keys.transactions.empty() && count_of(keys, KeyAction::keep_newer) > 0)
        return text + "A client is writing the keys that are kept; stop it, and plan again.\n";
    if (keys.transactions.empty())
        return keeps_some ? text : text + "There is nothing to restore.\n";
    if (preview.opaque_values > 0)
        text += "Encrypted at rest: " + render_keys(preview.opaque_values) +
                ". The API server needs the encryption key of that time, and Quorate cannot see "
                "the owners of these objects.\n";
    if (preview.arguments.exact) text += render_exact_advice(preview);
    return text +
           "The cluster keeps running, and no other key changes.\nTo restore them: " + apply + "\n";
}

nlohmann::json json_of(const PartialRestorePreview& preview) {
    using nlohmann::json;
    json keys = json::array();
    for (const auto& [key, step] : preview.keys.steps) {
        const auto [action, reason] = words_of_step(step);
        keys.push_back({{"key", escaped_key(key)},
                        {"action", action},
                        {"reason", reason.empty() ? json() : json(reason)}});
    }
    json replaced = json::array();
    for (const ReplacedValue& one : preview.replaced)
        replaced.push_back({{"key", escaped_key(one.key)},
                            {"revision", one.written.value},
                            {"size_bytes", one.size},
                            {"saved_size_bytes", one.saved_size}});
    const RestorePlan& plan = preview.plan;
    const Revision revision = plan.source.moment.revision;
    return {{"snapshot", plan.name},
            {"revision", revision == Revision{} ? json() : json(revision.value)},
            {"at_us", preview.at == Instant{} ? json() : json(preview.at.us)},
            {"other_cluster", preview.other.value.empty() ? json() : json(preview.other.value)},
            {"keys", keys},
            {"current_values", replaced},
            {"plan_id", plan.token.empty() ? json() : json(plan.token)}};
}

}  // namespace quorate::cli
