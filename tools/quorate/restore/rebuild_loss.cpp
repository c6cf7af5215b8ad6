#include "tools/quorate/restore/rebuild_loss.hpp"

#include <algorithm>
#include <chrono>
#include <thread>

#include "adapters/backup/snapshot.hpp"
#include "tools/quorate/print/status_text.hpp"
#include "tools/quorate/restore/await_backup.hpp"
#include "tools/quorate/restore/restores.hpp"

namespace quorate::cli {
namespace {

// No member serves meanwhile. A store's own deadlines are minutes, and a mount has none.
constexpr std::chrono::seconds store_patience{15};

// A later epoch counts too: the record may be from before a restore.
Result<Revision> newest_revision_in(const std::string& place, const Lineage& lineage, Epoch epoch) {
    const auto store = QUORATE_TRY(store::open_store(place));
    const auto listed = QUORATE_TRY(backup::list_snapshots(*store));
    if (!listed.damaged.empty()) return std::unexpected(listed.damaged.front());
    const auto counts = [&](const backup::Origin& of) {
        return of.lineage == lineage && of.epoch >= epoch;
    };
    return newest_revision(listed, counts).value_or(Revision{});
}

Result<Revision> revision_of_backup(const Remote& target, const ClusterStatus& status) {
    if (!status.backup.known || !status.lineage || !status.epoch)
        return unavailable("no agent reports its settings", "");
    const auto restores = QUORATE_TRY(target.restores("recover"));
    const Source source = QUORATE_TRY(restores->reach({status.backup.store, ""}));
    std::packaged_task<Result<Revision>()> read(
        std::bind_front(newest_revision_in, source.place, *status.lineage, *status.epoch));
    auto answer = read.get_future();
    std::thread(std::move(read)).detach();
    if (answer.wait_for(store_patience) == std::future_status::ready) return answer.get();
    return unavailable("does not answer", status.backup.store);
}

// With the entries of its log that etcd has not applied. Set-aside data has a slash in its name.
Result<Revision> revision_on_volume(const Remote& target, Ordinal replica,
                                    const ClusterStatus& status) {
    const auto survey =
        QUORATE_TRY(target.ask(replica, questions::Survey{*status.lineage, *status.epoch}));
    std::optional<Revision> newest;
    for (const agent::FoundSource& found : survey.sources)
        if (found.source.name.find('/') == std::string::npos)
            newest = std::max(newest.value_or(Revision{}), found.source.revision);
    if (newest && survey.failures.empty()) return *newest;
    return unavailable("the revision of its data cannot be read", named({replica}));
}

}  // namespace

RebuildEvidence ask_witnesses(const Remote& target, const RecoveryPlan& plan,
                              const ClusterStatus& status) {
    const Ordinal best = plan.survivors.front().ordinal;
    RebuildWitnesses seen{plan.may_lose, revision_of(best, status.members), !is_off(status.backup)};
    if (!seen.has_backup) return {seen};
    const auto stored = revision_of_backup(target, status);
    if (!stored) return {seen, text_of(stored.error())};
    seen.backup = *stored;
    if (seen.survivor >= seen.backup) return {seen};
    const auto held = revision_on_volume(target, best, status);
    if (held) return {{plan.may_lose, *held, true, *stored}};
    return {{plan.may_lose, std::nullopt, true, *stored}, text_of(held.error())};
}

std::string render_loss(const RebuildEvidence& evidence, const std::string& restore) {
    const RebuildWitnesses& seen = evidence.witnesses;
    const std::string survivor = std::to_string(seen.survivor.value_or(Revision{}).value);
    const std::string backup = std::to_string(seen.backup.value_or(Revision{}).value);
    const std::string lead = "acknowledged writes: ";
    const std::string compared =
        !seen.has_backup ? ""
        : evidence.why_not_compared.empty()
            ? "the backup has none that the best survivor lacks; it ends at revision " + backup +
                  "\n"
            : "the backup may have more, and was not compared: " + evidence.why_not_compared + "\n";
    switch (loss_of_rebuild(seen)) {
        case RebuildLoss::none:
            return lead + "none will be lost; the best survivor has all of them\n" + compared;
        case RebuildLoss::unknown:
            return lead + "unknown; the cluster record shows no loss, but it may be an old copy\n" +
                   compared;
        case RebuildLoss::possible:
            return lead +
                   (seen.survivor ? "any after revision " + survivor + " may be lost\n"
                                  : "may be lost if they exist only on lost or unreachable "
                                    "replicas, or if volumes went back\n") +
                   compared;
        case RebuildLoss::certain:
            break;
    }
    return lead + "those after revision " + survivor +
           " WILL BE LOST. The backup reaches revision " + backup +
           ".\nTo keep them, restore the backup instead of a rebuild:\n  " + restore + "\n";
}

}  // namespace quorate::cli
