// Probes the replicas' client ports each period. Posts changes, and unchanged answers at a slow
// heartbeat. It decides nothing. Values that grow by themselves (index, revision, size) seldom
// count as changes (core/facts/growth.hpp). A replica whose name does not resolve was not probed,
// and its status says so.
#pragma once

#include <functional>
#include <map>

#include "adapters/agent/members.hpp"
#include "adapters/agent/names.hpp"
#include "adapters/base/loop.hpp"
#include "core/model/observation.hpp"

namespace quorate::agent {

class Prober {
  public:
    using Post = std::function<void(Observation)>;

    // `names`: null when replicas are reached by IP address. `machine_is_away`: as in Network.
    Prober(Loop& loop, Tasks& tasks, Members& members, Settings settings, Post post,
           Names* names = nullptr, std::function<bool(Ordinal)> machine_is_away = {});

    void probe(const std::vector<Ordinal>& replicas);  // replaces the set
    void stop();
    // The last posted answer of this replica no longer holds. The next probe is posted even if its
    // answer is equal.
    void forget(Ordinal ordinal);
    // Whether this replica's own etcd runs. If it does not, no probe is needed. Answers of an
    // earlier etcd do not count for the next one (S15).
    void own_runs(bool runs);
    // A read waits for the syncs of the writes before it, on several members. So on slow disks a
    // probe gets more time.
    void syncs_take(Span sync_time) { slow_deadline_ = sync_time * 15; }
    // These three fields of StorageStatus do not come from etcd.
    void backup_has_read(std::optional<Revision> revision) { backed_up_ = revision; }
    void disk_has_free(std::optional<Bytes> bytes) { disk_free_ = bytes; }
    void live_data_takes(std::optional<Bytes> bytes) { live_ = bytes; }
    // Probes this replica at once, because there is news of it.
    void ask_now(Ordinal ordinal);
    // Probes this replica often for a moment, because its member is about to start or to become a
    // voter. Each step of an admission would otherwise wait for the next period.
    void expect_change(Ordinal ordinal);
    void expect_change(MemberId member);
    // Probes all replicas at once. From now on, only answers to probes that begin after this call
    // are posted.
    void ask_anew();

    // The newest answers, also unchanged ones. For people, not for the core.
    const std::map<std::uint32_t, MemberStatus>& latest() const { return latest_; }

  private:
    struct Target {
        std::optional<MemberStatus> posted;
        std::optional<MemberList> posted_list;
        LogIndex listed_at;  // what the member had applied before its list was last read
        Instant posted_at;
        int unanswered = 0;    // probes in a row; the extra probes of expect_change() do not count
        int short_probes = 0;  // in a row, up to the present one
        bool under_way = false;
        bool again = false;
        bool outdated = false;  // the present probe began too early
    };

    void tick();
    void ask_often(Ordinal ordinal, int times);
    Span deadline() const;
    void note_answer_time(Span took);
    bool is_at_rest(Ordinal other) const;
    void ask(Ordinal ordinal);
    void answered(Ordinal ordinal, MemberStatus status, std::optional<MemberList> list);
    void was_silent(Ordinal ordinal);
    bool due(const Target& target, const MemberStatus& status) const;

    Loop& loop_;
    Timer timer_;
    Timer often_{loop_};
    Tasks& tasks_;
    Members& members_;
    Settings settings_;
    Post post_;
    Instant period_ends_;  // members that are down are probed again then
    Span slow_deadline_;
    Span slowest_answer_;  // of members that served; it fades
    std::optional<Revision> backed_up_ = Revision{};
    std::optional<Bytes> disk_free_;
    std::optional<Bytes> live_;
    Names* names_;
    std::function<bool(Ordinal)> machine_is_away_;
    bool own_runs_ = false;
    Instant own_runs_since_;
    int idle_probes_ = 0;  // in a row, in which this replica's member served and applied nothing
    std::map<std::uint32_t, Target> targets_;
    std::map<std::uint32_t, MemberStatus> latest_;
};

}  // namespace quorate::agent
