#include "tools/quorate/history/writes.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "adapters/base/utc_stamp.hpp"
#include "core/rules/backup/deletion.hpp"
#include "tools/quorate/print/key_text.hpp"
#include "tools/quorate/print/render.hpp"

namespace quorate::cli {
namespace {

constexpr std::size_t counted_keys_max = 200'000;
constexpr std::size_t history_cell_max = 200;  // characters
// Kubernetes' leases and events are saved within a minute, and two machines' clocks differ.
constexpr Span manager_time_slack = seconds(90);

std::string history_cell(std::string_view bytes) {
    const std::string text = escaped_key(bytes.substr(0, history_cell_max));
    return bytes.size() > history_cell_max ? text + "..." : text;
}

const char* word_of_write(const backup::KeyWrite& write) {
    return write.deletes ? "deleted" : write.creates ? "created" : "changed";
}

std::string time_of_write(const backup::KeyWrite& write) {
    if (write.at == Instant{}) return "unknown";
    return (write.is_timed ? "" : "before ") + utc_text(write.at);
}

nlohmann::json time_or_null(Instant at) {
    return at == Instant{} ? nlohmann::json() : nlohmann::json(at.us);
}

std::string gap_text(const backup::HistoryGap& gap) {
    const std::string after = std::to_string(gap.after.value);
    const std::string until = std::to_string(gap.until.value);
    const std::string revisions =
        gap.until <= gap.after ? "the revisions after " + after
        : gap.after == Revision{}
            ? "the revisions up to " + until
            : "revisions " + std::to_string(gap.after.value + 1) + " to " + until;
    switch (gap.why) {
        case backup::HistoryGap::Why::compacted:
            return "of " + revisions +
                   ", only the last write of each remaining key is known: etcd has compacted "
                   "them, and no backup has them";
        case backup::HistoryGap::Why::restored:
            return "after revision " + after +
                   ", the cluster was restored or rebuilt, which may have changed any key";
        case backup::HistoryGap::Why::unreadable:
            return revisions + " cannot be read: " + gap.detail;
    }
    return "";
}

}  // namespace

// A write has the manager whose entry it has added or dated anew. Without the value before it, an
// entry with the time of the write counts. Not every write changes an entry, and then none is
// named.
std::string LastWrites::manager_of(const backup::KeyWrite& write) {
    const auto former = managers_.extract(std::string(write.key));
    revisions::KubeManagers managers = revisions::read_kube_managers(write.value);
    std::string name;
    for (const revisions::KubeManager& one : managers) {
        const bool is_of_write =
            write.creates || (former ? !std::ranges::contains(former.mapped(), one)
                                     : write.is_timed && one.at <= write.at + manager_time_slack &&
                                           write.at <= one.at + manager_time_slack);
        if (!is_of_write || one.name == name) continue;
        if (!name.empty()) {
            name.clear();
            break;
        }
        name = one.name;
    }
    if (!managers.empty()) managers_.emplace(write.key, std::move(managers));
    return name;
}

void LastWrites::add(const backup::KeyWrite& write) {
    const backup::KeyWrite before = rows_.empty() ? backup::KeyWrite() : rows_.back().write;
    const bool follows = write.revision.value <= before.revision.value + 1 ||
                         (before.is_timed && write.at <= before.at + deletion_pause_max);
    if (!write.deletes || !before.deletes || !follows) deletions_began_ = write.revision;
    WriteRow& row =
        rows_.emplace_back(std::string(write.key), write, write.value.size(), manager_of(write));
    row.write.key = row.write.value = {};
    if (rows_.size() <= limit_) return;
    rows_.pop_front();
    ++earlier_;
}

std::string LastWrites::text(bool shows_keys) const {
    std::vector<std::vector<std::string>> table{
        {"TIME", "REVISION", "WHAT", "SIZE", "MANAGER", "KEY"}};
    for (const WriteRow& row : rows_)
        table.push_back({time_of_write(row.write), std::to_string(row.write.revision.value),
                         word_of_write(row.write), row.write.deletes ? "" : render_size(row.size),
                         history_cell(row.manager), history_cell(row.key)});
    if (!shows_keys) remove_column(table, "KEY");
    if (std::ranges::all_of(rows_, &std::string::empty, &WriteRow::manager))
        remove_column(table, "MANAGER");
    return render_table(table) + (earlier_ == 0
                                      ? ""
                                      : "These are the last " + std::to_string(rows_.size()) +
                                            " of " + std::to_string(rows_.size() + earlier_) +
                                            " writes; for more, raise --limit.\n");
}

nlohmann::json LastWrites::json() const {
    using Json = nlohmann::json;
    Json writes = Json::array();
    for (const WriteRow& row : rows_)
        writes.push_back(
            {{"key", escaped_key(row.key)},
             {"revision", row.write.revision.value},
             {"what", word_of_write(row.write)},
             {"saved_at_us", time_or_null(row.write.is_timed ? row.write.at : Instant{})},
             {"before_us", time_or_null(row.write.at)},
             {"size_bytes", row.size},
             {"manager", row.manager.empty() ? Json() : Json(escaped_key(row.manager))}});
    return {{"writes", writes}, {"earlier_writes", earlier_}};
}

void MostWritten::add(const backup::KeyWrite& write) {
    if (write.is_in_gap) return;
    if (write.may_be_older) {
        ++untimed_;
        return;
    }
    Count& count = counts_[std::string(write.key)];
    ++count.writes;
    count.bytes += write.value.size();
    ++total_;
    if (counts_.size() <= counted_keys_max) return;
    // Keys that come and go, such as events, would fill the memory. The rarer half is forgotten.
    std::vector<std::uint64_t> writes;
    for (const auto& [key, one] : counts_)
        writes.push_back(one.writes);
    const auto median = writes.begin() + std::ssize(writes) / 2;
    std::ranges::nth_element(writes, median);
    std::erase_if(counts_, [&](const auto& entry) { return entry.second.writes <= *median; });
    uncounted_max_ += *median;
}

std::vector<std::pair<std::string, MostWritten::Count>> MostWritten::first_rows() const {
    std::vector<std::pair<std::string, Count>> rows(std::min(limit_, counts_.size()));
    std::partial_sort_copy(
        counts_.begin(), counts_.end(), rows.begin(), rows.end(), [](const auto& a, const auto& b) {
            return std::tie(b.second.writes, a.first) < std::tie(a.second.writes, b.first);
        });
    return rows;
}

std::string MostWritten::text() const {
    std::vector<std::vector<std::string>> table{{"WRITES", "SHARE", "SIZE", "KEY"}};
    for (const auto& [key, count] : first_rows())
        table.push_back({std::to_string(count.writes),
                         std::to_string(count.writes * 100 / total_) + "%",
                         render_size(count.bytes), history_cell(key)});
    return render_table(table) +
           (untimed_ == 0
                ? ""
                : "not counted, because they have no time and may be older than --since: " +
                      std::to_string(untimed_) + "\n") +
           "writes in all: " + std::to_string(total_) +
           (uncounted_max_ == 0 ? "\n"
                                : "; with so many keys, each count may be too low by up to " +
                                      std::to_string(uncounted_max_) + "\n");
}

nlohmann::json MostWritten::json() const {
    nlohmann::json keys = nlohmann::json::array();
    for (const auto& [key, count] : first_rows())
        keys.push_back(
            {{"key", escaped_key(key)}, {"writes", count.writes}, {"size_bytes", count.bytes}});
    return {{"keys", keys},
            {"total_writes", total_},
            {"untimed_writes", untimed_},
            {"uncounted_writes_max", uncounted_max_}};
}

std::string render_extent(const std::vector<backup::HistoryGap>& gaps,
                          const backup::HistoryEnd& end) {
    std::string text;
    for (const backup::HistoryGap& gap : gaps)
        text += "gap: " + gap_text(gap) + "\n";
    if (end.is_current) return text;
    return text + "The history ends with revision " + std::to_string(end.revision.value) +
           (end.at == Instant{} ? "" : ", at " + utc_text(end.at)) + ".\n";
}

nlohmann::json extent_json(const std::vector<backup::HistoryGap>& gaps,
                           const backup::HistoryEnd& end) {
    using Json = nlohmann::json;
    Json list = Json::array();
    for (const backup::HistoryGap& gap : gaps)
        list.push_back({{"after_revision", gap.after.value},
                        {"until_revision", gap.until > gap.after ? Json(gap.until.value) : Json()},
                        {"text", gap_text(gap)}});
    return {{"gaps", list},
            {"end_revision", end.revision.value},
            {"end_us", time_or_null(end.at)},
            {"is_current", end.is_current}};
}

}  // namespace quorate::cli
