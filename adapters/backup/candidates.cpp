#include "adapters/backup/candidates.hpp"

#include <algorithm>

#include "adapters/backup/chain_reader.hpp"
#include "adapters/backup/tail.hpp"
#include "adapters/base/utc_stamp.hpp"
#include "adapters/base/wording.hpp"
#include "adapters/revisions/record.hpp"

namespace quorate::backup {
namespace {

constexpr std::size_t candidates_shown_max = 10;
constexpr std::size_t pieces_counted_max = 2000;  // each is a request to the store
constexpr std::size_t short_lineage = 8;

std::string in_keys(std::int64_t count) {
    return std::to_string(count) + (count == 1 ? " key" : " keys");
}

// A continuous backup usually begins with the empty cluster, so its snapshot says nothing.
std::string keys_at_end(store::ObjectStore& store, const Manifest& snapshot,
                        const std::vector<Piece>& pieces,
                        const std::filesystem::path& private_key) {
    auto count = static_cast<std::int64_t>(snapshot.content.keys);
    if (pieces.empty()) return in_keys(count);
    const auto see = [&](const etcd::Change& change, Instant) {
        if (change.deletes) --count;
        if (!change.deletes && revisions::version_of(change.record) == 1) ++count;
        return Result<void>();
    };
    const Revision first = snapshot.content.revision;
    if (pieces.size() > pieces_counted_max ||
        !read_changes(store, {snapshot, pieces.back().last, {}, {}, pieces}, first, private_key,
                      {see}))
        return in_keys(static_cast<std::int64_t>(snapshot.content.keys)) + " and " +
               std::to_string(pieces.back().last.value - first.value) + " later changes";
    return in_keys(count);
}

// Whether two of the candidates are alike in this respect.
template <class Field>
bool repeats(const Listed& listed, const std::vector<std::size_t>& candidates, std::size_t one,
             const Field& field) {
    return std::ranges::any_of(candidates, [&](std::size_t other) {
        return other != one && field(listed.snapshots[other]) == field(listed.snapshots[one]);
    });
}

// The shortest options that choose this candidate and no other.
Selection selection_of(const Listed& listed, const std::vector<std::size_t>& candidates,
                       std::size_t i) {
    const Manifest& one = listed.snapshots[i];
    const auto prefix = [](const Manifest& of) {
        return of.origin.lineage.value.substr(0, short_lineage);
    };
    if (!repeats(listed, candidates, i, prefix)) return {{"cluster", prefix(one)}};
    if (!repeats(listed, candidates, i, [](const Manifest& of) { return of.origin.etcd_cluster; }))
        return {{"timeline", timeline_text(one.origin.etcd_cluster)}};
    const auto pieces = pieces_of(listed.objects, one);
    if (pieces.empty()) return {{"snapshot", one.name}};
    return {{"snapshot", one.name}, {"revision", std::to_string(pieces.back().last.value)}};
}

std::string as_options(const Selection& selection) {
    std::string text;
    for (const auto& [name, value] : selection)
        text += (text.empty() ? "--" : " --") + name + " " + value;
    return text;
}

}  // namespace

// With --set, Helm would read an id of digits as a number.
CommandFor helm_upgrade_for(const std::string& upgrade, const std::string& store) {
    return [=](const Selection& selection) {
        std::string line = upgrade + " --set " + as_word("quorate.beginFrom.store=" + store);
        for (const auto& [name, value] : selection)
            line += std::string(name == "revision" ? " --set" : " --set-string") +
                    " quorate.beginFrom." + name + "=" + value;
        return line;
    };
}

std::string describe_candidates(store::ObjectStore& store, const Listed& listed,
                                const std::vector<std::size_t>& candidates,
                                const std::filesystem::path& private_key,
                                const CommandFor& command_for) {
    const bool one_key = std::ranges::all_of(candidates, [&](std::size_t i) {
        return listed.snapshots[i].signer == listed.snapshots[candidates.front()].signer;
    });
    std::string text;
    for (std::size_t n = 0; n < std::min(candidates.size(), candidates_shown_max); ++n) {
        const Manifest& one = listed.snapshots[candidates[n]];
        const auto pieces = pieces_of(listed.objects, one);
        // Signers matter where they are the only difference between two candidates.
        const bool names_signer =
            !one_key && repeats(listed, candidates, candidates[n],
                                [](const Manifest& of) { return of.origin.lineage; });
        const Selection selection = selection_of(listed, candidates, candidates[n]);
        text += (n == 0 ? "" : ", ") + (one.origin.name.empty() ? "no name" : one.origin.name) +
                " (" + keys_at_end(store, one, pieces, private_key) + ", last change " +
                utc_text(pieces.empty() ? one.taken_at : pieces.back().complete_at) +
                (!names_signer        ? ""
                 : one.signer.empty() ? ", NOT SIGNED"
                                      : ", signed by " + one.signer) +
                ": " + (command_for ? command_for(selection) : as_options(selection)) + ")";
    }
    if (candidates.size() > candidates_shown_max)
        text += ", and " + std::to_string(candidates.size() - candidates_shown_max) +
                " more that quorate backup list shows";
    return text;
}

std::string describe(const Undecided& undecided, store::ObjectStore& store, const Listed& listed,
                     const BackupRequest& request, const std::filesystem::path& private_key,
                     const CommandFor& command_for) {
    const std::string all =
        describe_candidates(store, listed, undecided.candidates, private_key, command_for);
    const std::string choose =
        command_for ? "; run the command of the one that you want"
                    : "; repeat the command with the options of the one that you want";
    switch (undecided.why) {
        case Undecided::Why::no_backup:
            return "contains no snapshots";
        case Undecided::Why::no_match:
            if (!request.snapshot.empty())
                return "has no snapshot named " + request.snapshot + "; see quorate backup list";
            return "has no backup of " +
                   (request.timeline.empty() ? "cluster " + request.cluster
                                             : "timeline " + request.timeline) +
                   ", but of " + all + choose;
        case Undecided::Why::not_signed:
            return (request.snapshot.empty() ? "has no backup that is signed"
                                             : "has " + request.snapshot + ", but not signed") +
                   " by the key given with --signed-by; check the key, and the rights to write to "
                   "the "
                   "store";
        case Undecided::Why::several_clusters: {
            const bool has_fork = std::ranges::any_of(undecided.candidates, [&](std::size_t one) {
                return !listed.snapshots[one].ancestry.empty();
            });
            const bool has_new_key = std::ranges::any_of(undecided.candidates, [&](auto one) {
                return !listed.snapshots[one].replaced_keys.empty();
            });
            if (has_new_key && request.signers.empty())
                return "has backups of several keys, as after a lock-out; add --signed-by with the "
                       "last key that quorate status has shown. To see all, run quorate backup "
                       "list --verbose";
            return "has backups of several clusters: " + all + choose +
                   (has_fork ? ". A cluster that was restored includes the past before that" : "");
        }
        case Undecided::Why::new_cluster:
            return "has backups of this cluster and of one that it may have replaced: " + all +
                   choose;
        case Undecided::Why::went_back:
            return "has two histories of one cluster, because a snapshot of an earlier state was "
                   "taken after a later one: " +
                   all + choose;
        case Undecided::Why::other_signer: {
            const std::string& key = listed.snapshots[undecided.candidates.back()].signer;
            const Manifest& trusted = listed.snapshots[undecided.candidates.front()];
            return "has a later state of this cluster that is signed by another key; if that key "
                   "is yours, add --signed-by " +
                   key + "; otherwise a stranger writes to the store: add --timeline " +
                   timeline_text(trusted.origin.etcd_cluster) + " to ignore it";
        }
        case Undecided::Why::replaced_key:
            return "has " + listed.snapshots[undecided.candidates.front()].name +
                   ", but a lock-out has replaced the key that signed it, and the new key has not "
                   "endorsed it, so it may be a forgery; choose another snapshot, and give only "
                   "the newest key with --signed-by";
        case Undecided::Why::other_successor: {
            const std::string& key = listed.snapshots[undecided.candidates.back()].signer;
            const Manifest& chosen = listed.snapshots[undecided.candidates.front()];
            return "has backups which say that " + key + " has replaced the key of " + chosen.name +
                   "; if that is the last key that quorate status has shown, give it alone with "
                   "--signed-by. To use this snapshot although a thief may have signed it, add "
                   "--timeline " +
                   timeline_text(chosen.origin.etcd_cluster);
        }
    }
    return all;
}

}  // namespace quorate::backup
