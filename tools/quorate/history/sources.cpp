#include "tools/quorate/history/sources.hpp"

#include "adapters/base/files.hpp"
#include "tools/quorate/remote/local_backup.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/restore/restores.hpp"

namespace quorate::cli {

Result<std::unique_ptr<OpenHistory>> OpenHistory::open(const HistoryPlace& place) {
    auto history = std::make_unique<OpenHistory>();
    history->source_ = place.source;
    if (place.endpoint.empty()) QUORATE_TRY(history->find_cluster(place));
    std::error_code error;  // the first use names the cause
    const Scratch& scratch = history->scratch_.emplace(
        scratch_path(history->target_ ? workplace_of(*history->target_)
                                      : std::filesystem::temp_directory_path(error),
                     "history"));
    QUORATE_TRY(make_directory(scratch.path()));
    if (!place.endpoint.empty())
        history->member_ = QUORATE_TRY(
            from_cluster(backup::member_at(place.endpoint, place.access, scratch / "keys")));
    history->sources_.workplace = scratch.path();
    history->sources_.private_key = history->source_.private_key;
    if (history->member_) history->sources_.member = &*history->member_;
    if (!history->source_.place.empty()) QUORATE_TRY(history->open_source());
    return history;
}

// A store that was named is read also without a cluster.
Result<void> OpenHistory::find_cluster(const HistoryPlace& place) {
    const bool is_named = !source_.place.empty();
    if (is_named && agent::is_a_file(source_)) return {};
    auto found = place.locator->find();
    if (!found && is_named) return {};
    if (!found) found.error().what += "; to read a backup without its cluster, add --from STORE";
    target_ = QUORATE_TRY(std::move(found));
    if (!is_named)
        source_.place = store_for_keys(*place.locator, *target_, source_.private_key).value_or("");
    if (!source_.place.empty()) {
        const auto restores = QUORATE_TRY(as_input(target_->restores("history")));
        source_ = QUORATE_TRY(from_cluster(restores->reach(source_)));
    }
    const auto running = target_->check_running();
    auto member = running ? target_->member(MemberChoice::any) : std::unexpected(running.error());
    if (!member && source_.place.empty()) return from_cluster(member.error());
    if (member) source_.asker = backup_owner(member_.emplace(std::move(*member)));
    is_of_target_ = !is_named;
    return {};
}

Result<void> OpenHistory::open_source() {
    if (agent::is_a_file(source_)) {
        sources_.member = nullptr;  // a file does not say whose it is
        sources_.file = *scratch_ / "snapshot.db";
        const auto fetched = fetch_source(source_, sources_.file, warn);
        return fetched ? Result<void>() : unusable(fetched.error());
    }
    store_ = QUORATE_TRY(as_input(store::open_store(source_.place)));
    const backup::Listed listed = QUORATE_TRY(agent::list_for(*store_, source_));
    for (const Failure& one : listed.damaged)
        warn(text_of(one));
    if (listed.snapshots.empty() && is_of_target_ && member_) {
        source_.place.clear();  // the backup has only just begun
        return {};
    }
    if (listed.snapshots.empty())
        return bad_input("contains no snapshots of Quorate; check the path or prefix",
                         source_.place);
    sources_.past = QUORATE_TRY(past_in_store(*store_, listed, source_));
    sources_.store = store_.get();
    const backup::Manifest& newest = sources_.past.front().snapshot;
    is_of_target_ = target_ && newest.origin.lineage == source_.asker.lineage;
    // Any writer to the store can add a plain snapshot.
    if (!source_.private_key.empty() && !newest.encrypted)
        warn(newest.name +
             ": is not encrypted, although --identity was given; to read only what "
             "a certain key has signed, add --signed-by");
    return {};
}

}  // namespace quorate::cli
