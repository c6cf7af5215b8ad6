#include "adapters/metrics/backup.hpp"

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

#include "adapters/metrics/catalog.hpp"

namespace quorate::metrics {

struct BackupMetrics::Families {
    prometheus::Gauge& gauge(const Listed& metric) {
        return prometheus::BuildGauge()
            .Name(metric.name())
            .Help(metric.help())
            .Register(registry)
            .Add({});
    }
    prometheus::Counter& counter(const Listed& metric) {
        return prometheus::BuildCounter()
            .Name(metric.name())
            .Help(metric.help())
            .Register(registry)
            .Add({});
    }

    prometheus::Registry registry;
    prometheus::Gauge& snapshot = gauge("quorate_backup_snapshot_timestamp_seconds");
    prometheus::Gauge& stored = gauge("quorate_backup_stored_timestamp_seconds");
    prometheus::Gauge& proven = gauge("quorate_backup_proven_timestamp_seconds");
    prometheus::Gauge& drill = gauge("quorate_backup_drill_timestamp_seconds");
    prometheus::Gauge& drill_failed = gauge("quorate_backup_drill_failed");
    prometheus::Gauge& snapshot_size = gauge("quorate_backup_snapshot_bytes");
    prometheus::Counter& bytes = counter("quorate_backup_stored_bytes_total");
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
