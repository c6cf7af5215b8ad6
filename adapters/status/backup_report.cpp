#include "adapters/status/backup_report.hpp"

#include "adapters/base/files.hpp"
#include "adapters/json/codec.hpp"
#include "adapters/json/field.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/metrics/backup.hpp"
#include "core/rules/backup/local_backup.hpp"

template <>
struct quorate::JsonFields<quorate::agent::BackupProgress> {
    static void of(auto& field, auto& x) {
        field("snapshot", x.snapshot);
        field("stored_until_us", x.stored_until);
        field("proven_until_us", x.proven_until);
        field("drilled_at_us", x.drilled_at);
        field("snapshot_at_us", x.snapshot_at);
        field("next_snapshot_us", x.next_snapshot);
        field("snapshot_bytes", x.snapshot_bytes);
        field("stored_bytes", x.stored_bytes);
        field("trouble", x.trouble);
        field("next_step", x.next_step);
        field("drill_trouble", x.drill_trouble);
        field("warning", x.warning);
        field("waiting_bytes", x.waiting);
        field("written_revision", x.written_revision);
    }
};

template <>
struct quorate::JsonFields<quorate::agent::LocalCopy> {
    static void of(auto& field, auto& x) {
        field("replica", x.replica);
        field("on", x.is_on);
        field("writes", x.writes);
        field("store", x.store);
        field("since_us", x.since);
        field("until_us", x.until);
        field("bytes", x.size);
        field("share_bytes", x.share);
        field("trouble", x.trouble);
        field("lacks_room", x.lacks_room);
        field("failed", x.has_failed);
    }
};

template <>
struct quorate::JsonFields<quorate::agent::LeftQueue> {
    static void of(auto& field, auto& x) {
        field("replica", x.replica);
        field("bytes", x.size);
    }
};

namespace quorate::agent {
namespace {

std::vector<LocalExtent> extents_of(const std::vector<LocalCopy>& copies) {
    std::vector<LocalExtent> all;
    for (const LocalCopy& copy : copies)
        all.push_back({copy.since, copy.until});
    return all;
}

nlohmann::json object_in_report(const std::string& text) {
    nlohmann::json json = parse_json(text, small_file_max);
    return json.is_object() ? json : nlohmann::json::object();
}

BackupReport one_store_in(const nlohmann::json& json) {
    BackupReport report{.known = text_field(json, "/state", "unknown") != "unknown",
                        .store = text_field(json, "/store"),
                        .continuous = field(json, "/continuous") != false,
                        .encrypted = field(json, "/encrypted") == true,
                        .signing_key = text_field(json, "/signing_key"),
                        .running = field(json, "/running") == true,
                        .progress = parse_backup_progress(
                            json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace)),
                        .health = decoded<BackupHealth>(field(json, "/state"))};
    report.advice = text_field(json, "/advice");
    if (field(json, "/age_us").is_number()) report.age = Span{number_field(json, "/age_us")};
    report.local = decoded<std::vector<LocalCopy>>(field(json, "/local"));
    report.queues = decoded<std::vector<LeftQueue>>(field(json, "/queues"));
    return report;
}

// The usual words say that new writes exist only on the volumes.
void name_other_store(BackupReport& report, const BackupReport& other) {
    if (!report.problem || other.store.empty() ||
        (report.health != BackupHealth::failing && report.health != BackupHealth::behind))
        return;
    if (other.continuous && other.health == BackupHealth::current && other.progress.trouble.empty())
        report.problem->doing = "keeps trying; the backup to " + other.store + " goes on";
    else if (!other.problem)
        report.problem->doing = "keeps trying";
}

}  // namespace

void add_second(BackupReport& first, BackupReport second) {
    if (second.store.empty() && !second.problem) return;
    name_other_store(first, second);
    name_other_store(second, first);
    first.second = {std::move(second)};
}

std::vector<Finding> problems_of(const BackupReport& report) {
    std::vector<Finding> all;
    for (const BackupReport& second : report.second)
        all = problems_of(second);
    if (report.problem) all.emplace_back(*report.problem).topic = Topic::backup;
    return all;
}

bool is_current(const LocalCopy& copy, const std::vector<LocalCopy>& all) {
    return is_current(LocalExtent{copy.since, copy.until}, extents_of(all));
}

std::optional<LocalCopy> best_of(const std::vector<LocalCopy>& copies) {
    const auto best = best_copy(extents_of(copies));
    return best ? std::optional(copies[*best]) : std::nullopt;
}

BackupProgress parse_backup_progress(const std::string& text) {
    const nlohmann::json json = object_in_report(text);
    auto progress = decoded<BackupProgress>(json);
    progress.json = text;
    // Without a failure, a trouble only says what the program is catching up with.
    if (field(json, "/failures") == 0) std::swap(progress.trouble, progress.catches_up_with);
    return progress;
}

BackupProgress with_trouble(const BackupProgress& progress, const std::string& trouble,
                            const std::string& next_step) {
    nlohmann::json json = object_in_report(progress.json);
    json["trouble"] = trouble;
    json["next_step"] = next_step;
    json["failures"] = 1;
    return parse_backup_progress(
        json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

nlohmann::json backup_json(const BackupReport& report) {
    using nlohmann::json;
    json all = object_in_report(report.progress.json);
    all["running"] = report.running;
    all["local"] = encoded(report.local);
    all.erase("problem");  // the report may come from another pod, and only the agent judges it
    all.erase("advice");
    if (!report.advice.empty()) all["advice"] = report.advice;
    all.erase("second");
    for (const BackupReport& second : report.second)
        (all["second"] = backup_json(second)).erase("local");
    all.erase("queues");
    if (!report.queues.empty()) all["queues"] = encoded(report.queues);
    if (report.store.empty()) {
        all["state"] = report.known ? "none" : "unknown";
        return all;
    }
    all["state"] = report.running ? word_for(report.health) : "not-running";
    all["store"] = report.store;
    all["continuous"] = report.continuous;
    all["encrypted"] = report.encrypted;
    all["signing_key"] = report.signing_key.empty() ? json() : json(report.signing_key);
    all["age_us"] = report.age ? json(report.age->us) : json();
    return all;
}

BackupReport backup_in(const nlohmann::json& json) {
    BackupReport report = one_store_in(json);
    if (field(json, "/second").is_object()) report.second = {one_store_in(field(json, "/second"))};
    return report;
}

std::string backup_metrics(const BackupReport& report) {
    if (!report.running) return {};
    const BackupProgress& progress = report.progress;
    metrics::BackupMetrics values;
    values.snapshot_taken(progress.snapshot_at, progress.snapshot_bytes);
    values.stored_until(progress.stored_until);
    values.proven(progress.proven_until);
    values.drilled(progress.drilled_at, !progress.drill_trouble.empty());
    values.stored(progress.stored_bytes);
    return values.text();
}

}  // namespace quorate::agent
