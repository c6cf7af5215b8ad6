#include "adapters/metrics/backup.hpp"

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

namespace quorate::metrics {

struct BackupMetrics::Families {
    prometheus::Gauge& time(const std::string& name, const std::string& help) {
        return prometheus::BuildGauge()
            .Name(name)
            .Help(help + ", as Unix time in seconds; 0 if never")
            .Register(registry)
            .Add({});
    }

    prometheus::Registry registry;
    prometheus::Gauge& snapshot =
        time("quorate_backup_snapshot_timestamp_seconds", "when the last snapshot was taken");
    prometheus::Gauge& stored = time("quorate_backup_stored_timestamp_seconds",
                                     "time up to which all changes have been backed up");
    prometheus::Gauge& proven = time("quorate_backup_proven_timestamp_seconds",
                                     "when the backup's hash last matched a member's");
    prometheus::Gauge& drill = time("quorate_backup_drill_timestamp_seconds",
                                    "when a restore drill of the newest snapshot last succeeded");
    prometheus::Gauge& drill_failed = prometheus::BuildGauge()
                                          .Name("quorate_backup_drill_failed")
                                          .Help("1 when the last restore drill failed")
                                          .Register(registry)
                                          .Add({});
    prometheus::Gauge& snapshot_size = prometheus::BuildGauge()
                                           .Name("quorate_backup_snapshot_bytes")
                                           .Help("size of the last snapshot in the backup store")
                                           .Register(registry)
                                           .Add({});
    prometheus::Counter& bytes = prometheus::BuildCounter()
                                     .Name("quorate_backup_stored_bytes_total")
                                     .Help("bytes written to the backup store")
                                     .Register(registry)
                                     .Add({});
};

namespace {

void set(prometheus::Gauge& gauge, Instant at) { gauge.Set(static_cast<double>(at.us) / 1e6); }

}  // namespace

BackupMetrics::BackupMetrics() : families_(std::make_unique<Families>()) {}
BackupMetrics::~BackupMetrics() = default;

void BackupMetrics::snapshot_taken(Instant at, std::uint64_t size) {
    set(families_->snapshot, at);
    families_->snapshot_size.Set(static_cast<double>(size));
}
void BackupMetrics::stored_until(Instant at) { set(families_->stored, at); }
void BackupMetrics::proven(Instant at) { set(families_->proven, at); }
void BackupMetrics::drilled(Instant at, bool failed) {
    set(families_->drill, at);
    families_->drill_failed.Set(failed ? 1 : 0);
}
void BackupMetrics::stored(std::uint64_t bytes) {
    families_->bytes.Increment(static_cast<double>(bytes));
}

std::string BackupMetrics::text() const {
    return prometheus::TextSerializer().Serialize(families_->registry.Collect());
}

}  // namespace quorate::metrics
