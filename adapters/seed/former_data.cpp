#include "adapters/seed/former_data.hpp"

#include <algorithm>
#include <utility>

#include "adapters/base/warn.hpp"
#include "adapters/clock/clock.hpp"
#include "core/rules/former_data.hpp"

namespace quorate::agent {
namespace {

constexpr Span look_period = seconds(10);
// A command accepts a loss without the agent, and then waits until the status shows that.
constexpr Span look_period_with_loss = seconds(2);
constexpr std::size_t deleted_max = 5;

}  // namespace

FormerDataKeeper::FormerDataKeeper(Loop& loop, Tasks& tasks, disk::Volume volume, Post post,
                                   Log log)
    : tasks_(tasks),
      volume_(std::move(volume)),
      post_(std::move(post)),
      log_(std::move(log)),
      again_(loop) {}

void FormerDataKeeper::look() {
    again_.cancel();
    tasks_.run([this] {
        const auto kept = disk::kept_data(volume_);
        const Result<std::vector<FormerFolder>> folders =
            kept ? disk::former_folders(volume_, *kept, clock::wall())
                 : std::unexpected(kept.error());
        return std::function<void()>([this, kept, folders] {
            if (kept) found_.kept = *kept;
            if (!folders) complain("cannot list set-aside data: " + text_of(folders.error()));
            FormerDataSeen seen{folders.value_or(std::vector<FormerFolder>())};
            const auto due = next_deletion(seen.folders);
            if (std::exchange(posted_, due) != due) post_(std::move(seen));
            const bool has_loss = std::ranges::any_of(
                found_.kept, [](const Kept& one) { return holds_lost_writes(one.reason); });
            again_.set(has_loss ? look_period_with_loss : look_period, [this] { look(); });
        });
    });
}

void FormerDataKeeper::carry_out(CommandId id, const DeleteFormerData& deletion, Span within) {
    tasks_.run([this, id, deletion, too_late = clock::since_boot() + within] {
        const Result<void> purged =
            clock::since_boot() < too_late
                ? disk::purge(volume_, {deletion.path})
                : Result<void>(refused("the volume was busy for too long", deletion.path));
        return std::function<void()>([this, id, deletion, purged] {
            posted_.reset();
            if (purged) {
                note_deleted(deletion);
                return post_(CommandEnded{id, Done{}, Nothing{}});
            }
            complain("cannot delete set-aside data: " + text_of(purged.error()));
            post_(CommandEnded{id, Refused{Refusal::disk, text_of(purged.error())}, Nothing{}});
        });
    });
    look();
}

void FormerDataKeeper::note_deleted(const DeleteFormerData& deletion) {
    const char* because = deletion.cause == DeletionCause::disk_is_full
                              ? "the volume was full"
                              : "its retention period expired";
    log_("deleted the set-aside data " + deletion.path + ": " + because);
    const auto kept =
        std::ranges::find(found_.kept, std::filesystem::path(deletion.path), &Kept::path);
    if (kept != found_.kept.end()) found_.deleted.push_back({*kept, because});
    if (found_.deleted.size() > deleted_max) found_.deleted.pop_front();
}

void FormerDataKeeper::complain(const std::string& line) {
    if (std::exchange(complained_, line) != line) log_(line);
}

}  // namespace quorate::agent
