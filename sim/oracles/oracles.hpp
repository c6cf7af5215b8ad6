// The promises of docs/guarantees.md, checked in every life with full knowledge of the world. This
// class knows which data faults have destroyed, and when the cluster has healed from them. Checks
// that do not need this knowledge have classes of their own.
#pragma once

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/oracles/agreement.hpp"
#include "sim/oracles/contents.hpp"
#include "sim/oracles/detection.hpp"
#include "sim/oracles/findings.hpp"
#include "sim/oracles/identities.hpp"
#include "sim/oracles/intents.hpp"
#include "sim/oracles/knowledge.hpp"
#include "sim/oracles/operations.hpp"
#include "sim/oracles/peace.hpp"
#include "sim/world/cluster.hpp"
#include "sim/world/parts.hpp"

namespace quorate::sim {

class Oracles : private PartOfWorld {
  public:
    explicit Oracles(World& world)
        : PartOfWorld(world),
          findings_(world),
          identities_(world, findings_),
          contents_(world, findings_),
          knowledge_(world, findings_),
          detection_(world, findings_),
          peace_(world, findings_),
          intents_(world, findings_),
          operations_(world, findings_),
          agreement_(world, findings_) {}

    const std::vector<Violation>& found() const { return findings_.found(); }
    Instant found_at() const { return findings_.found_at(); }  // of the first finding
    const OracleCounts& counts() const { return findings_.counts; }

    bool excused(Excuse excuse, const char* promise, bool holds) {
        return findings_.excused(excuse, promise, holds);
    }
    // `copy` has gone on from this world: what it was forgiven counts here.
    void take_excuses_of(const Oracles& copy) { findings_.counts.excused = copy.counts().excused; }
    // What happened then still excuses: the cluster has not healed since, or old data has returned
    // since it did. Zero: it never happened.
    bool lasts(Instant at) const {
        return at != Instant{} && std::max(at, old_data_at_) >= healed_at_;
    }

    // The world calls these.
    Agreement& agreement() { return agreement_; }
    void removal_asked(std::uint8_t leader, MemberId target);
    void promotion_asked(std::uint8_t leader, MemberId target);
    void founding(std::uint8_t o, const EtcdData& data);
    void starting(std::uint8_t o, const EtcdData& data);
    void listed(std::uint8_t o) { identities_.listed(o); }
    void observed(std::uint8_t agent, const Observation& observation);
    void ended(std::uint8_t o);
    void established(std::uint8_t leader);
    void reconfigured(std::uint8_t leader);
    void acknowledged(std::uint8_t via, std::uint64_t write);
    void decided(std::uint8_t agent, const State& after, const Decision& decision);
    void server_decided(std::uint8_t o, const server::JournalEntry& entry);
    void report(const char* id, std::string what) { findings_.report(id, std::move(what)); }
    void released(std::uint8_t agent, CommandId command, CommandId committed);
    void issued(std::uint8_t agent, const Command& command);
    void carrying_out(std::uint8_t agent, const Command& command);
    void changing(std::uint8_t agent, const Command& command, Fence fence);
    void approved(const ClusterRecord& record, Ordinal survivor, LogPosition position);
    void losing(std::uint8_t o);  // a fault is about to change or destroy the data of this volume
    void rolled_back(std::uint8_t o);  // the fault is done: the volume has its new content
    void came_back(std::uint8_t o);    // the volume is as before its last loss
    void rotting(std::uint8_t o);  // its data changes under a running etcd, which cannot notice it
    void rebuilt(std::uint8_t o, ClusterId from);
    // The data of a restore is about to replace that of this volume.
    void installing(std::uint8_t o, OperationId restore, const EtcdData& data);
    void keeping(OperationId rollout) { operations_.keeping(rollout); }
    void journal_lost(std::uint8_t o) { last_command_[o] = {}; }  // its numbers may be used again
    // A command restarts this member, while the other has not served since its own restart.
    void restarting_beside(std::uint8_t o, std::uint8_t other);
    void defragmenting(std::uint8_t agent, std::uint8_t o);
    void disarming_nospace(std::uint8_t agent);
    void probe_failed(std::uint8_t agent, std::uint8_t o);
    void refold(Journal& journal, std::size_t kept);
    void record_changed();     // by a fault: the record is lost, or an older one
    void record_taken_back();  // by a person, in the host's store
    void recorded(const ClusterRecord& record);
    void accept_loss(Ordinal survivor);       // an operator approved it with the token
    void no_loss_promised(Ordinal survivor);  // by a plan that an operator approves
    // sites.cpp
    void all_writes_promised(Ordinal survivor);  // by the plan of a take-over
    void check_cost_of_sites(std::uint8_t agent, MemberId removed);
    void after_event();
    void audit();
    void finish();  // checks S4 for the last leader, and S17

    // This volume is not the one that its member last ran on, and something outside of it shows
    // that.
    bool is_amnesiac(std::uint8_t o) const;
    bool scaled_lately() const;
    bool has_other_desired() const;  // than at the last audit
    bool has_lost(std::uint8_t o) const { return lost_[o]; }
    Instant served_at(std::uint8_t o) const { return served_at_[o]; }
    Instant serves_since(std::uint8_t o) const { return serves_since_[o]; }  // zero: it does not
    Instant leads_since(std::uint8_t o) const { return leads_since_[o]; }
    // The last cluster could go on by itself with what is left (L1); if not, it must park (L7).
    bool recoverable() const;
    // When a rebuild ended although its order had been taken back while it ran; zero: never.
    Instant rebuilt_in_vain_at() const { return rebuilt_in_vain_at_; }
    // When the epoch of a restore was last recorded; zero: never.
    Instant restored_at() const { return restored_at_; }
    // When an agent last asked etcd to remove or promote a member; zero: never.
    Instant voters_asked_at() const { return voters_asked_at_; }
    bool record_is_in_doubt() const { return lasts(record_changed_at_); }  // after a fault
    // A cluster was founded beside another one, and no agent could have known.
    bool founded_unaware() const { return lasts(founded_unaware_at_); }
    // An etcd ran on a volume that went back, and nothing could show that. If the newer copy turns
    // up later, there are two histories, and a person restores one of them.
    bool went_back_unaware() const { return lasts(went_back_unaware_at_); }
    bool is_misled() const;  // agents may still believe a false report
    // Serving voters hold different content, and those with the right content are no quorum.
    bool content_is_undecidable() const;
    bool lost(std::uint8_t o) const { return lost_[o]; }  // a fault destroyed its history
    std::string voters_text() const;                      // "0 1 (2 lost)"
    std::uint64_t writes_acknowledged() const { return findings_.counts.acknowledged; }

  private:
    bool answers_agent(std::uint8_t agent, std::uint8_t o) const;
    struct Ran {
        LogPosition reached;
        std::uint64_t term = 0;
        std::uint8_t ordinal = 0;
    };

    struct Approval {
        Epoch epoch;
        Ordinal survivor;
        LogPosition position;
        bool operator==(const Approval&) const = default;
    };
    struct Claim {
        std::uint8_t ordinal = 0;
        std::uint64_t life = 0;         // of the agent
        std::uint64_t incarnation = 0;  // of its etcd
        bool operator==(const Claim&) const = default;
    };
    struct Minute {
        std::int64_t number = -1;
        std::uint64_t commands = 0;
        std::uint64_t starts = 0;
    };
    // S21, for policies whose minutes are seconds: twice as much as any of 4,000 lives needed (240
    // and 21).
    static constexpr std::uint64_t commands_per_minute = 480;
    static constexpr std::uint64_t starts_per_minute = 42;

    void check_restraint(std::uint8_t agent, const Command& command);
    void stamping(std::uint8_t o, const StampVolume& stamp);
    void setting_aside(std::uint8_t o);
    void check_lost_writes(std::uint8_t o, const Facts& facts, const Decision& decision);
    void check_name_of_folder(std::uint8_t o, const Facts& facts, const std::string& reason);
    void check_lost_writes_in_backup();
    void taken_for_damaged(std::uint8_t o);
    bool holds_a_term_led_twice(std::uint8_t o) const;
    void writing(std::uint8_t agent, const WriteRecord& write);
    void check_take_over(std::uint8_t agent, const WriteRecord& write);
    void check_rebuild_of_half(std::uint8_t o);
    void rebuilding(std::uint8_t o, const RebuildEtcd& how);
    Revision as_clients_count(const EtcdData& data, std::int64_t writes) const;
    void check_evidence_of_loss(std::uint8_t agent, const View& target);
    void check_succession(std::uint8_t leader, MemberId target);
    bool some_member_served_just_now() const;
    // The member serves, or it served when an agent decided at `decided`.
    bool lives(std::uint8_t o, Instant decided);
    bool in_reach(std::uint8_t voter) const;
    bool could_be_elected(std::uint8_t voter) const;
    bool content_decidable() const;
    bool quorum_lacks_a_commit() const;
    bool agree(std::uint8_t a, std::uint8_t b) const;
    void check_version(std::uint8_t o, const EtcdData& data);
    void check_floor(std::uint8_t o, const EtcdData& data);
    bool remembers(std::uint8_t peer, std::uint8_t o, MemberId id, LogPosition last) const;
    bool some_agent_remembers(std::uint8_t o, MemberId id, LogPosition last) const;
    bool can_write_back(std::uint8_t o) const;  // its agent, a record that went back
    bool record_reveals_loss(std::uint8_t o) const;
    void note_end_of_rebuild(const ClusterRecord& record);
    void note_loss_witness(std::uint8_t o);
    bool reveals_loss(const std::optional<ClusterRecord>& record, std::uint8_t o) const;
    bool knows_another_cluster(std::uint8_t o, const Lineage& than) const;
    bool founded(ClusterId cluster) const;
    ClusterId founded_as(ClusterId cluster) const;
    void naming_founders(std::uint8_t by, const Lineage& lineage);
    bool no_agent_can_detect(std::uint8_t o, const EtcdData& data) const;
    bool misled(std::uint8_t o, const EtcdData& data) const;
    void excuse_start(std::uint8_t o, const EtcdData& data);
    void note_voters(std::uint8_t leader);
    void note_service(std::uint8_t o);
    void check_content(std::uint8_t leader);
    void forgive_all(Excuse why);
    void forgive_all_but(const EtcdData& data, Excuse why);
    void forget_revisions();
    bool has_healed() const;
    void note_healing();
    void old_data_returns(std::uint8_t o);

    Findings findings_;
    Identities identities_;
    Contents contents_;
    Knowledge knowledge_;
    Detection detection_;
    Peace peace_;
    Intents intents_;
    OperationChecks operations_;
    Agreement agreement_;
    std::map<std::uint64_t, EtcdData> installed_;  // by restore, until its epoch is in the record
    Instant healed_at_;                            // the last time
    Instant copy_put_back_at_;                     // as old_data_at_, but not by a give-up
    Instant old_data_at_;  // when a volume or a record of an earlier time last returned
    std::array<bool, Network::size> is_shelved_{};  // the cluster has healed without this volume
    Instant founded_unaware_at_;
    Instant went_back_unaware_at_;
    Instant misled_at_;  // when a false report last outlasted a healing
    Instant restored_without_quorum_at_;
    std::array<Instant, Network::size> crash_loop_at_{};
    std::map<std::uint64_t, Ran> ran_;           // by member id
    std::set<std::uint64_t> voted_;              // the ids of all members that were ever voters
    std::vector<ClusterId> clusters_;            // all that were ever founded
    std::map<ClusterId, ClusterId> founded_as_;  // by rebuilt cluster: the one that it continues
    Instant record_changed_at_;                  // by a fault
    bool no_agent_knew_ = false;  // no agent in reach knew a cluster when founders were last named
    std::vector<bool> owed_;      // by write: acknowledged, and no loss excuses it
    ClusterId restored_;          // the cluster that a person restored last
    ClusterId restored_unaware_;  // ... and whose record a fault then took away
    Instant restored_unaware_at_;
    std::vector<std::uint64_t> exposed_;  // writes that another cluster took once that had healed
    std::vector<ClusterId> promised_;     // by write: the cluster that acknowledged it
    // The writes that the loss of a majority has excused since a member last began to lead.
    std::vector<std::uint64_t> lost_with_majority_;
    std::vector<bool> saved_;  // by write: as `owed_`, but after the loss of a majority too (S6)
    std::array<bool, Network::size> lost_{};
    bool ever_lost_ = false;
    // The agent that knew, when the volume went back, a record that shows it.
    std::array<std::optional<std::uint8_t>, Network::size> loss_witness_{};
    std::array<bool, Network::size> looks_honest_{};     // lost, but nothing outside of it shows it
    std::array<bool, Network::size> started_unaware_{};  // its start was excused as unknowable
    std::array<MemberId, Network::size> same_start_{};   // rolled back, and only a peer can show it
    std::array<Instant, Network::size> lost_at_{};
    std::array<MemberId, Network::size> lost_as_{};  // the identity whose history was lost
    std::array<MemberId, Network::size> ran_as_{};   // the last identity that ran here
    std::array<Instant, Network::size> served_at_{};
    std::array<Instant, Network::size> serves_since_{};
    std::array<Instant, Network::size> steady_at_{};  // last served, for longer than a probe takes
    std::vector<std::uint8_t> last_voters_;
    std::uint64_t topology_seen_ = 0;
    std::array<CommandId, Network::size> last_command_{};  // of this volume's journal
    std::array<CommandId, Network::size> last_issued_{};   // with any journal
    std::array<Minute, Network::size> minute_{};
    std::array<Instant, Network::size> leads_since_{};
    std::vector<Approval> approved_;
    std::optional<Approval> ordered_by_tie_;    // the last order that no person has approved
    std::map<std::uint64_t, Claim> stamped_;    // by nonce
    Revision highest_;                          // that was ever acknowledged
    std::map<ClusterId, Revision> highest_of_;  // ... by the cluster as it was founded or restored
    Desired desired_seen_;
    Instant scaled_at_;
    struct UnrecordedRebuild {
        std::uint8_t survivor = 0;
        Epoch from;
        RecordRevision ordered;
        LogPosition approved;
        std::vector<std::uint8_t> former_voters;
    };
    std::optional<UnrecordedRebuild> unrecorded_rebuild_;
    Instant rebuilt_in_vain_at_;
    Instant restored_at_;
    Instant voters_asked_at_;
    std::array<Instant, Network::size> rebuild_issued_at_{};
    Epoch highest_rebuilt_;
    std::map<std::uint64_t, Instant> removal_issued_;  // by member id
    std::array<Instant, Network::size> store_cut_at_{};
    std::array<bool, Network::size> silent_at_founding_{};  // of a second cluster, by its agent
    std::array<Instant, Network::size> defragmented_at_{};
    std::array<std::array<Instant, Network::size>, Network::size> probe_failed_at_{};  // by agent
};

}  // namespace quorate::sim
