#include "adapters/agent/health/backup_reader.hpp"

#include <algorithm>
#include <utility>

#include "adapters/backup/read_back.hpp"
#include "adapters/base/own_program.hpp"
#include "adapters/base/spawn.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/status/causes.hpp"

namespace quorate::agent {
namespace {

std::string backup_of(const BackupReader::Subject& subject) {
    return subject.access.store + " " + subject.lineage.value + " " +
           std::to_string(subject.epoch.value) + " " + subject.access.signing_key;
}

Result<VerifiedBackup> run_reader(const BackupReader::Subject& subject,
                                  const VerifiedBackup& before, const std::stop_token& stop) {
    const Backup::Access& access = subject.access;
    const auto output =
        output_of({.command = {own_program(), "backup", "read", access.store,
                               backup::read_back_text(
                                   {subject.lineage, subject.epoch, access.signing_key, before})},
                   .variables = access.environment,
                   .inherits_variables = false},
                  backup::read_back_deadline, stop);
    if (!output) return unavailable("cannot be started: " + output.error().message(), "the reader");
    return backup::verified_backup_in(*output);
}

}  // namespace

std::string BackupReader::follow(const Subject& subject) {
    const std::lock_guard guard(mutex_);
    if (std::exchange(backup_, backup_of(subject)) != backup_of(subject)) {
        expected_since_ = clock::since_boot();
        verified_ = {};
        is_readable_ = false;
        history_.clear();
    }
    std::string text = backup_;
    for (const std::string& variable : subject.access.environment)
        text += " " + variable;
    return text;
}

void BackupReader::member_serves_at(Revision revision) {
    const std::lock_guard guard(mutex_);
    note_revision(history_, revision, clock::since_boot());
}

CheckOutcome BackupReader::read(const Subject& subject, const std::stop_token& stop) {
    std::unique_lock lock(mutex_);
    const VerifiedBackup before = verified_;
    lock.unlock();
    const Instant began = clock::since_boot();
    const auto found = run_reader(subject, before, stop);
    lock.lock();
    if (backup_ != backup_of(subject)) return check_is_unknown("the backup has changed");
    is_readable_ = found.has_value();
    const std::string& store = subject.access.store;
    if (!found) return causes::backup_is_unreadable(store, found.error());
    verified_ = *found;
    switch (
        judge_read_back({*found, began, expected_since_, subject.access.continuous}, history_)) {
        case ReadBack::not_yet:
            return check_is_unknown("it has not found a backup of this cluster in " + store +
                                    " yet");
        case ReadBack::absent:
        case ReadBack::behind:
            return causes::backup_is_not_shared(store, *found);
        case ReadBack::ahead:
            return causes::backup_is_ahead(store, *found);
        case ReadBack::read_only:
            return check_fails(
                "it could not write the backup to " + store + ": " + found->write_error,
                {"let the agent's user write to that directory on every machine"});
        case ReadBack::current:
            break;
    }
    return check_passes();
}

std::optional<BackupEvidence> BackupReader::evidence() const {
    const std::lock_guard guard(mutex_);
    if (!is_readable_) return std::nullopt;
    if (verified_.snapshot.empty()) return BackupEvidence{};
    Span lag = clock::wall() - verified_.complete_at;
    if (const auto at = was_complete_at(history_, verified_.revision))
        lag = std::min(lag, clock::since_boot() - *at + probe_lag_);
    return BackupEvidence{verified_, std::max(lag, Span{})};
}

}  // namespace quorate::agent
