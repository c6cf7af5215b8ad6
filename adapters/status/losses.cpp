#include "adapters/status/losses.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "adapters/base/wording.hpp"
#include "adapters/status/second_store.hpp"
#include "core/model/lost_writes.hpp"

namespace quorate::agent {

std::vector<LostWrites> lost_writes_on(Ordinal replica, const std::vector<KeptFolder>& kept) {
    std::vector<LostWrites> all;
    for (const KeptFolder& one : kept)
        if (holds_lost_writes(one.folder))
            all.push_back(
                {std::filesystem::path(one.folder).filename(), replica, one.folder, one.at});
    return all;
}

std::optional<LostWrites> lost_writes_in(const BackupReport& backup,
                                         const ReplicaEvidence& evidence) {
    // The last reading stays in the evidence when the backup is turned off, but its check does not.
    const auto read = std::ranges::find(evidence.results, Check::backup_read, &CheckResult::check);
    if (read == evidence.results.end() || read->truth == Truth::not_made || !evidence.backup ||
        evidence.backup->state.left_snapshot.empty())
        // Both stores have the same lost writes, so those in the second are named after the others.
        return backup.second.empty()
                   ? std::nullopt
                   : lost_writes_in(backup.second.front(), of_second_store(evidence));
    const VerifiedBackup& state = evidence.backup->state;
    return LostWrites{state.left_snapshot, std::nullopt,        backup.store,
                      read->since,         state.left_revision, backup.encrypted};
}

StepAction loss_action(const LostWrites& lost, const ShellWords& flags) {
    ShellWords words{"set-aside", "loss", as_word(lost.name)};
    words.insert(words.end(), flags.begin(), flags.end());
    if (lost.replica) words.insert(words.end(), {"--replica", std::to_string(lost.replica->value)});
    if (lost.is_encrypted && std::ranges::count(flags, "--accept") == 0 &&
        std::ranges::count(flags, "--identity") == 0)
        words.insert(words.end(), {"--identity", "PRIVATE-KEY-FILE"});
    return verb_action(std::move(words));
}

Finding finding_of(const LostWrites& lost, const Prompt& prompt) {
    return {Topic::loss,
            lost.replica,
            lost.found_at,
            "the cluster went back to an earlier state and has gone on from there; " + lost.place +
                " has acknowledged writes that it lacks" +
                (lost.replica ? "" : ", up to revision " + std::to_string(lost.last.value)),
            "keeps those writes until you accept the loss: " +
                command_line(prompt, loss_action(lost, {"--accept"})),
            {"see the missing keys, and how to take them back", loss_action(lost)}};
}

}  // namespace quorate::agent
