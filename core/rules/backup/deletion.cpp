#include "core/rules/backup/deletion.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>

namespace quorate {
namespace {

// The first state that has a key's current value. nullopt: the oldest snapshot has it already.
using WrittenAt = std::optional<RestorePosition>;

// The change with which a key stopped being live.
struct DeletionStart {
    RestorePosition before;
    WrittenAt written;
    Instant at;
    bool has_lease;
    bool is_opaque;
    bool is_in_gap;
};

// Replays histories and notes where each deletion began.
class DeletionFinder {
  public:
    void begin_with(const KeyHistory& oldest) {
        for (const KeyVersion& version : oldest.snapshot)
            if (version.state == KeyState::live) live_[version.key] = {&version, std::nullopt};
    }

    // What differs between the end of one history and the next snapshot changed while no backup
    // ran.
    void cross_gap(RestorePosition end, std::size_t index, const KeyHistory& next) {
        std::map<std::string_view, LiveKey> after;
        for (const KeyVersion& version : next.snapshot) {
            if (version.state != KeyState::live) continue;
            const auto known = live_.find(version.key);
            const bool is_same =
                known != live_.end() && known->second.version->digest == version.digest;
            after[version.key] =
                is_same ? known->second : LiveKey{&version, RestorePosition{index, Revision{}}};
        }
        for (const auto& [key, known] : live_)
            if (!after.contains(key)) note(known, end, next.taken_at, true);
        live_ = std::move(after);
    }

    void apply(std::size_t index, const KeyVersion& change) {
        if (change.state == KeyState::live) {
            live_[change.key] = {&change, RestorePosition{index, change.revision}};
            return;
        }
        const auto known = live_.find(change.key);
        if (known == live_.end()) return;
        note(known->second, {index, Revision{change.revision.value - 1}}, change.at, false);
        live_.erase(known);
    }

    std::vector<DeletionStart> starts;  // the oldest first

  private:
    struct LiveKey {
        const KeyVersion* version = nullptr;
        WrittenAt written;
    };

    void note(const LiveKey& key, RestorePosition before, Instant at, bool is_in_gap) {
        starts.push_back(
            {before, key.written, at, key.version->has_lease, key.version->is_opaque, is_in_gap});
    }

    std::map<std::string_view, LiveKey> live_;
};

std::vector<DeletionStart> deletion_starts(const std::vector<KeyHistory>& oldest_first) {
    DeletionFinder finder;
    for (std::size_t i = 0; i < oldest_first.size(); ++i) {
        if (i == 0)
            finder.begin_with(oldest_first[i]);
        else
            finder.cross_gap({i - 1, oldest_first[i - 1].last}, i, oldest_first[i]);
        for (const KeyVersion& change : oldest_first[i].changes)
            finder.apply(i, change);
    }
    const auto has_lease = [](const DeletionStart& start) { return start.has_lease; };
    if (!std::all_of(finder.starts.begin(), finder.starts.end(), has_lease))
        std::erase_if(finder.starts, has_lease);
    return std::move(finder.starts);
}

}  // namespace

std::vector<DeletionRun> deletion_runs(const std::vector<KeyHistory>& oldest_first) {
    const std::vector<DeletionStart> starts = deletion_starts(oldest_first);
    std::vector<DeletionRun> runs;
    WrittenAt written_last;  // among the keys of the run that is being extended
    const auto extends = [&](const DeletionRun& run, const DeletionStart& earlier) {
        if (earlier.before == run.before) return true;
        const bool has_times = run.began_at != Instant{} && earlier.at != Instant{};
        return written_last <= earlier.before &&
               (has_times ? run.began_at <= earlier.at + deletion_pause_max
                          : earlier.before.revision.value + 1 == run.before.revision.value);
    };
    for (auto start = starts.rbegin(); start != starts.rend(); ++start) {
        if (runs.empty() || !extends(runs.back(), *start)) {
            runs.push_back({.before = start->before, .ended_at = start->at});
            written_last.reset();
        }
        DeletionRun& run = runs.back();
        run.before = start->before;
        run.began_at = start->at;
        run.is_in_gap = start->is_in_gap;
        ++run.keys;
        if (start->is_opaque) ++run.opaque_keys;
        written_last = std::max(written_last, start->written);
    }
    if (!runs.empty())
        runs.back().may_begin_earlier =
            !written_last &&
            runs.back().began_at <= oldest_first.front().taken_at + deletion_pause_max;
    return runs;
}

}  // namespace quorate
