#include "tools/quorate/restore/undo.hpp"

#include <algorithm>

#include "adapters/base/wording.hpp"
#include "tools/quorate/remote/member.hpp"

namespace quorate::cli {

void RevisionUndo::add(const backup::KeyWrite& write) {
    if (write.revision > revision_ && replaced_.contains(write.key)) {
        written_since_.emplace(write.key);
        still_deleted_.erase(std::string(write.key));
    }
    if (write.revision != revision_) return;
    if (write.creates)
        ++created_;
    else
        replaced_.emplace(write.key);
    if (write.deletes) still_deleted_.emplace(write.key);
}

std::string RevisionUndo::on_created_keys() const {
    if (created_ == 0) return "";
    return "A restore does not delete what this revision has created: " + render_keys(created_) +
           ".\n";
}

std::string RevisionUndo::on_later_writes() const {
    if (written_since_.empty()) return "";
    return "Written again since, and so left as it is: " + render_keys(written_since_.size()) +
           ".\n";
}

bool is_whole_from(Revision revision, const std::vector<backup::HistoryGap>& gaps) {
    return std::ranges::none_of(gaps, [&](const backup::HistoryGap& gap) {
        return gap.after >= revision || gap.until >= revision;
    });
}

Result<RevisionUndo> read_undo(Revision revision, const Source& source, const ServingMember& member,
                               const std::filesystem::path& workplace) {
    Source asked = source;
    asked.asker = backup_owner(member);
    const auto store = QUORATE_TRY(as_input(store::open_store(asked.place)));
    const backup::Listed listed = QUORATE_TRY(agent::list_for(*store, asked));
    auto past = QUORATE_TRY(past_in_store(*store, listed, asked));
    const backup::HistorySources sources{.store = store.get(),
                                         .past = std::move(past),
                                         .private_key = asked.private_key,
                                         .member = &member,
                                         .workplace = workplace};
    RevisionUndo undo(revision);
    std::vector<backup::HistoryGap> gaps;
    const backup::SeeHistory see{[&](const backup::KeyWrite& write) { undo.add(write); },
                                 [&](const backup::HistoryGap& gap) { gaps.push_back(gap); }};
    const auto end = backup::read_history(sources, {}, see, revision);
    if (!end) return unusable(end.error());
    if (end->is_current && is_whole_from(revision, gaps)) return undo;
    return failure_of(FailureCause::refusal,
                      "this backup and the cluster do not show all writes since that revision; "
                      "instead of --undo, give --key or --prefix with --revision " +
                          std::to_string(revision.value - 1),
                      "--undo " + std::to_string(revision.value));
}

}  // namespace quorate::cli
