#include "tools/quorate/restore/preview.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "adapters/backup/local_store.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/seed/staged_source.hpp"
#include "core/rules/revision_jump.hpp"
#include "tools/quorate/print/key_text.hpp"
#include "tools/quorate/print/render.hpp"
#include "tools/quorate/print/restore_changes.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/restore/source.hpp"

namespace quorate::cli {
namespace {

using Json = nlohmann::json;

constexpr Span snapshot_deadline = hours(1);  // as etcdctl snapshot save on the largest store

std::string in_seconds(Span span) { return std::to_string((span.us + 999'999) / 1'000'000) + " s"; }

// Rounded down to millions, because it grows until the restore is carried out.
std::int64_t first_revision(const RestorePreview& preview) {
    const Revision last =
        std::max({preview.plan.served, preview.plan.highest_related, preview.content.revision});
    return (last.value + revision_jump(clock::wall())) / 1'000'000 * 1'000'000;
}

std::string signature_in_words(const BackupOwner& owner, const Source& source) {
    if (backup::is_local_backup(source.place))
        return "It is the local backup on the replicas' disks";
    if (owner.signer.empty())
        return "It is NOT SIGNED, so any writer to the store may have made it";
    if (owner.signer == source.asker.signer) return "It is signed by this cluster's key";
    if (!source.signers.empty()) return "It is signed by the key that you gave";
    if (!source.asker.signer.empty() && owner.lineage == source.asker.lineage)
        return "It is NOT signed by this cluster's key, but by " + owner.signer;
    return "It is signed by " + owner.signer + "; to check that key against yours, add --signed-by";
}

// Empty for a file, which does not say whose it is.
std::string origin_in_words(const RestorePreview& preview) {
    const Source& source = preview.plan.source;
    if (source.ancestry.empty()) return "";
    const BackupOwner& owner = source.ancestry.front().parent;
    const char* const whose = preview.other.value.empty()       ? "this cluster"
                              : owner.name == source.asker.name ? "an earlier cluster of this name"
                                                                : "another cluster";
    return "This backup is of " + std::string(whose) + ", " + shown_name(owner.name) + " (id " +
           owner.lineage.value.substr(0, 8) + ", timeline " + timeline_text(owner.timeline) +
           ").\n" + signature_in_words(owner, source) + ".\n";
}

// Today's data may have objects of Kubernetes although the snapshot has none.
bool concerns_kubernetes(const RestorePreview& preview) {
    if (!preview.kube_roots.found().empty()) return true;
    if (!preview.changes) return false;
    std::uint64_t changed = 0;
    for (const auto& [kind, of] : preview.changes->by_kind)
        changed += of.lost + of.back + of.older;
    return changed > preview.changes->other_keys.count;
}

}  // namespace

Result<RestorePreview> preview_restore(const Source& source, const ServingMember* member,
                                       const std::filesystem::path& folder) {
    Source wanted = source;
    if (member != nullptr) wanted.asker = backup_owner(*member);
    const Instant began = clock::since_boot();
    const auto fetched = fetch_source(wanted, folder / "snapshot.db", warn);
    if (!fetched) return unusable(fetched.error());
    const auto content = QUORATE_TRY(
        with_cause(FailureCause::snapshot, revisions::read_content(folder / "snapshot.db")));
    RestorePreview preview;
    preview.read = clock::since_boot() - began;
    preview.kube_roots = QUORATE_TRY(
        with_cause(FailureCause::snapshot, revisions::read_kube_roots(folder / "snapshot.db")));
    preview.at = fetched->at;
    preview.content = content;
    preview.losses = fetched->losses;
    preview.plan.source = wanted;
    preview.plan.source.name = fetched->snapshot;
    preview.plan.source.moment = {.revision = fetched->revision};
    preview.plan.source.sha256 = fetched->sha256;
    preview.plan.source.ancestry = fetched->ancestry;
    preview.plan.name = fetched->title;
    preview.plan.highest_related = fetched->highest_related;
    const Lineage& own = wanted.asker.lineage;
    if (!own.value.empty() && fetched->cluster != own) preview.other = fetched->cluster;
    const auto plan_users = [&](const std::filesystem::path& today) -> Result<AuthFacts> {
        const auto users =
            QUORATE_TRY(with_cause(FailureCause::snapshot, revisions::read_users_of_restore(
                                                               folder / "snapshot.db", today)));
        AuthFacts auth = users.facts;
        auth.tls = source.tls;
        auth.is_adopted = source.is_adopted;
        preview.auth = auth_step(auth);
        preview.losses = losses_of(auth, preview.losses);
        return auth;
    };
    if (member == nullptr) {
        QUORATE_TRY(plan_users({}));
        return preview;
    }

    const Instant asked = clock::since_boot();
    const auto today = member->client->snapshot(folder / "today.db", snapshot_deadline);
    preview.copied = clock::since_boot() - asked;
    if (const auto* no = std::get_if<Refused>(&today);
        no != nullptr && no->refusal == Refusal::disk)
        return failure_of(FailureCause::other, no->text);
    if (!std::holds_alternative<Bytes>(today))
        return failure_of(
            FailureCause::other,
            member->origin.member + " did not return a snapshot of the current data; try again");
    const AuthFacts auth = QUORATE_TRY(plan_users(folder / "today.db"));
    auto changes =
        QUORATE_TRY(revisions::compare_content(folder / "snapshot.db", folder / "today.db", auth));
    std::error_code ignored;
    std::filesystem::remove(folder / "today.db", ignored);  // a restore may need its room
    preview.changes = std::move(changes);
    preview.plan.served = member->client->status(ask_deadline).revision;
    return preview;
}

std::string render(const RestorePreview& preview, const std::string& apply) {
    const auto& [plan, content, changes, other, at, read, copied, takes, losses, auth,
                 restarts_control_plane, kube_roots] = preview;
    std::string given_up = auth == AuthStep::admit_agents ? agent::admission_in_words() + "\n" : "";
    if (plan.without_quorum)
        given_up +=
            "The cluster has no quorum. The restore goes on without replicas whose agents do not "
            "answer; make sure that they do not serve clients that this machine cannot see.\n";
    for (const Loss& loss : losses)
        given_up += "will lose " + std::string(word_of(loss.kind)) + ": " + loss.text + "\n";
    return origin_in_words(preview) + "will restore " + plan.name +
           (at == Instant{} ? "" : ", as of " + utc_text(at)) + ": revision " +
           std::to_string(content.revision.value) + ", " + render_keys(content.keys) + "; " +
           (changes
                ? "the cluster is at revision " + std::to_string(plan.served.value) + "\n" +
                      render(*changes)
                : "no member is serving, so the snapshot cannot be compared with the current "
                  "data. Users and roles stay as they are today, if a volume still has them\n") +
           given_up + "The revision will jump to more than " +
           std::to_string(first_revision(preview)) +
           " so that no client sees one twice; watches end, and their clients list again.\n"
           "Writes between now and the restore are lost as well. The current data is set aside on "
           "each volume.\n"
           "The cluster will be unavailable " +
           (takes ? "for about " + in_seconds(takes->away) +
                        ", and all replicas will be back after about " + in_seconds(takes->whole)
                  : "during the restore") +
           (restarts_control_plane
                ? ". Quorate then restarts the control plane on each node, and kubectl fails until "
                  "that is ready. If this state is from before the adoption, run sudo quorate "
                  "adopt "
                  "apply afterwards.\n"
            : concerns_kubernetes(preview)
                ? ". Stop API servers before the restore and start them afterwards: they cache "
                  "objects in memory.\n"
                : ".\n") +
           (changes ? "To bring back only some keys and keep all others, plan with --key or "
                      "--prefix.\n"
                    : "") +
           (apply.empty() ? "" : "To restore it: " + apply + "\n");
}

Json json_of(const RestorePreview& preview) {
    const auto& [plan, content, changes, other, at, read, copied, takes, losses, auth,
                 restarts_control_plane, kube_roots] = preview;
    Json json = {{"snapshot", plan.name},
                 {"revision", content.revision.value},
                 {"keys", content.keys},
                 {"served_revision", plan.served.value},
                 {"other_cluster", other.value.empty() ? Json() : Json(other.value)},
                 {"at_us", at == Instant{} ? Json() : Json(at.us)},
                 {"revision_after_at_least", first_revision(preview)},
                 {"adds_agents_user", auth == AuthStep::admit_agents},
                 {"without_quorum", plan.without_quorum},
                 {"losses", Json::array()},
                 {"plan_id", plan.token.empty() ? Json() : Json(plan.token)}};
    if (!plan.source.ancestry.empty()) {
        const BackupOwner& owner = plan.source.ancestry.front().parent;
        json["cluster_name"] = owner.name;
        json["timeline"] = timeline_text(owner.timeline);
        json["signer"] = owner.signer.empty() ? Json() : Json(owner.signer);
    }
    for (const Loss& loss : losses)
        json["losses"].push_back({{"kind", word_of(loss.kind)}, {"text", loss.text}});
    if (takes) json["takes"] = {{"away_us", takes->away.us}, {"whole_us", takes->whole.us}};
    if (changes) json.update(json_of(*changes));
    return json;
}

}  // namespace quorate::cli
