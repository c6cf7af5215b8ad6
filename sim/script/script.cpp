// Grammar, one command a line; `#` begins a comment.
//
//   claim TEXT                          first line
//   golden                              last; the milestones of the life, indented below it
//       (sim/report/milestones); `quorate sim run --scenario FILE --rewrite` writes it
//   seed N · version A.B.C · policy quick|default · volumes retain|delete · grace 60s · backup on
//   compaction off                      the agents compact only after an alarm
//   idle-after 20s                      from then on no client writes
//   stop-wait 20s                       the limit of a stop that waits for the quorum
//   revisions-per-write N               a write stands for so many when S8 is checked
//   year 2027                           by the agents' clocks; otherwise 1970
//   begin restore                       the cluster begins with a restore instead of being founded
//   place servers                       no host keeps the record (sim/world/servers.hpp)
//   sites 2 · leader-site a             replicas take turns in the sites a, b and c
//   tiebreak                            on servers: a bucket decides which half goes on
//   begin adoption                      on servers: etcd runs without agents (sim/world/owner.hpp)
//   replicas N parallel|ordered         the last line of the setting: the world begins
//   tape                                a drawn or reduced life (sim/tape): what does not apply is
//       skipped, and the last line is "at TIME conclude [approving]"; there "at command 12 FAULT"
//       begins when the twelfth command was released, "at command 12 EDGE FAULT" before-commit,
//       after-commit, in-flight or after-effect of it
//   at 20s COMMAND · after 5s COMMAND   since the beginning · since now
//   wait 5s
//   FAULT [for 20s]                     one of sim/faults/catalogue.cpp: "kill etcd 1", "wipe 2",
//       "hold 0 for 20s"; without a time it lasts until the faults end, or until
//   heal · free N · thaw N              end faults of the network, a held replica, a frozen one
//   accuse no-member · disarm N|no-member|nospace · store MIB · erase MIB · approve
//   accuse migrated · disarm migrated   a migration closes this cluster, or reopens it
//   take-over                           on servers: gives up the acceptors that an agent misses
//   adopt N · undo N · interrupt N      starts `quorate adopt apply` or `undo` there, or kills it
//   upgrade N|all A.B.C                 another etcd, in a new pod · downgrade A.B (enabled)
//   build N LEVEL                       from its next start, that agent has this feature level
//   repairs ask|auto · approve-repair N the setting; a person approves the repair that waits there
//   maintain N 60s                      a maintenance of that replica; 0s ends it
//   settle                              faults end; then steady, within ten minutes
//   expect steady within 60s
//   expect parked within 60s [TEXT]     an agent parks, and its reason contains TEXT
//   expect adopted N                    so many members, and no more, are adopted after a minute
//   expect survivor N                   a parked agent names it
//   expect set-aside N REASON           the volume holds data set aside for that reason
//   expect whole-plan yes|no            an agent's plan says that every quorum had a survivor
//   expect loss-in-backup               the backup shows writes that the cluster has lost
//   expect nothing set-aside
//   expect epoch N · expect voters N · expect no leader · expect writes
//   expect release N A.B.C              this release serves there
//   expect feature-level N              the record has this one
//   expect repair N|none                a repair of this replica waits for an approval
//   expect maintenance N|none           the record has it
//   expect stopped N · expect running N the agent of this replica
//   expect etcd-stopped N
//   expect agreed A.B                   the members agreed on this cluster version
//   expect disarmed                     no CORRUPT alarm stands, and no agent doubts the content
//   expect room                         the same for NOSPACE
//   expect files MIB                    no database file is larger
//   expect ready N · expect unready N   readiness as its agent reports it now
//   expect operation STAGE [TEXT]       the last one is in this stage; its failure contains TEXT
//   expect backup N                     its agent alone backs up the cluster
#include "sim/script/script.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <sstream>

#include "core/base/names.hpp"
#include "core/rules/etcd_versions.hpp"
#include "core/rules/intent.hpp"
#include "core/rules/migration_mark.hpp"
#include "sim/report/milestones.hpp"
#include "sim/run/run.hpp"
#include "sim/tape/tape.hpp"
#include "sim/world/world.hpp"

namespace quorate::sim {
namespace {

using Words = std::vector<std::string>;

Words words_of(const std::string& line) {
    Words words;
    std::istringstream in(line.substr(0, line.find('#')));
    for (std::string word; in >> word;)
        words.push_back(word);
    return words;
}

std::optional<std::uint64_t> number(const std::string& word) {
    if (word.empty() || word.size() > 9) return std::nullopt;
    std::uint64_t value = 0;
    for (const char c : word) {
        if (c < '0' || c > '9') return std::nullopt;
        value = value * 10 + static_cast<std::uint64_t>(c - '0');
    }
    return value;
}

class Runner {
  public:
    explicit Runner(Onlooker* onlooker) { config_.onlooker = onlooker; }

    // Carries out one line. Empty: it succeeded.
    std::string take(const Words& words) {
        if (!world_) return setting(words);
        if ((words[0] == "at" || words[0] == "after") && words.size() > 2) {
            const auto when = parse_span(words[1]);
            if (!when) return "not a time: " + words[1];
            const Instant begin = words[0] == "at" ? begin_ : world_->kernel.now;
            if (begin + *when < world_->kernel.now) return "that time has already passed";
            world_->run_until(begin + *when);
            return command(Words(words.begin() + 2, words.end()));
        }
        return command(words);
    }

    std::string finish() {
        if (!world_) return "the scenario never starts a cluster";
        world_->oracles.finish();
        return broken();
    }
    std::string broken() const {
        if (!world_ || world_->oracles.found().empty()) return {};
        const Violation& first = world_->oracles.found().front();
        return first.id + " is violated: " + first.what;
    }
    std::uint64_t digest() const { return world_ ? world_->kernel.digest : 0; }

  private:
    std::string setting(const Words& words) {
        const std::string& what = words[0];
        const std::string value = words.size() > 1 ? words[1] : "";
        if (what == "seed" && number(value)) {
            config_.seed = *number(value);
        } else if (what == "version") {
            config_.version = parse_version(value);
        } else if (what == "policy") {
            quick_ = value != "default";
        } else if (what == "volumes") {
            config_.volumes = value == "delete" ? Retention::on_scale_delete : Retention::retain;
        } else if (what == "backup") {
            config_.backs_up = value == "on";
        } else if (what == "compaction") {
            compacts_ = value != "off";
        } else if (what == "idle-after" && parse_span(value)) {
            config_.idle_after = parse_span(value);
        } else if (what == "stop-wait" && parse_span(value)) {
            config_.stop_wait = *parse_span(value);
        } else if (what == "revisions-per-write" && number(value)) {
            config_.revisions_per_write = static_cast<std::int64_t>(*number(value));
        } else if (what == "recreated-keys-up-to" && number(value)) {
            config_.recreates_keys_up_to = Revision{static_cast<std::int64_t>(*number(value))};
        } else if (what == "year" && number(value)) {
            wall_ahead_ = hours(8'766) * (static_cast<std::int64_t>(*number(value)) - 1970);
        } else if (what == "begin" && value == "restore") {
            config_.begins_with_data = true;
        } else if (what == "begin" && value == "adoption") {
            config_.adopts = true;
        } else if (what == "hook" && value == "removes") {
            config_.owner_removes = true;
        } else if (what == "place" && value == "servers") {
            config_.place = PlaceKind::servers;
        } else if (what == "sites" && number(value)) {
            config_.sites = static_cast<std::uint32_t>(*number(value));
        } else if (what == "tiebreak") {
            config_.has_tiebreak = true;
        } else if (what == "leader-site") {
            config_.leader_site = value;
        } else if (what == "grace" && parse_span(value)) {
            config_.pod_grace = *parse_span(value);
        } else if (what == "replicas" && number(value)) {
            config_.desired.replicas = static_cast<std::uint32_t>(*number(value));
            const bool ordered = words.size() > 2 && words[2] == "ordered";
            config_.desired.policy = ordered ? PodManagement::ordered : PodManagement::parallel;
            if (quick_) config_.policy = quick_policy();
            config_.policy.compacts = compacts_;
            if (quick_) config_.snapshot_count = quick_snapshot_count;
            world_ = std::make_unique<World>(config_);
            set_clocks();
            begin_ = world_->kernel.now;
        } else {
            return "not a setting";
        }
        return {};
    }

    void set_clocks() {
        for (const auto& agent : world_->agents)
            agent->set_wall(wall_ahead_);
    }

    std::optional<std::uint8_t> replica(const Words& words, std::size_t at) const {
        if (at >= words.size()) return std::nullopt;
        const auto n = number(words[at]);
        if (!n || *n >= World::size) return std::nullopt;
        return static_cast<std::uint8_t>(*n);
    }

    std::string command(const Words& words) {
        const std::string& verb = words[0];
        if (world_->watched()) {
            std::string line = "----";
            for (const std::string& word : words)
                line += " " + word;
            world_->say(line);
        }
        if (verb == "expect") return expect(words);
        if (verb == "wait" && words.size() == 2 && parse_span(words[1])) {
            world_->run_for(*parse_span(words[1]));
        } else if (verb == "heal") {
            world_->faults.end(Family::network);
            world_->store_changed();
        } else if ((verb == "free" || verb == "thaw") && replica(words, 1)) {
            world_->faults.end(verb == "free" ? Fault::hold : Fault::freeze, *replica(words, 1));
        } else if (verb == "disarm" || (verb == "accuse" && !replica(words, 1))) {
            return alarm(words);
        } else if ((verb == "fill" || verb == "store" || verb == "erase") && words.size() == 2 &&
                   number(words[1])) {
            return resize(verb, *number(words[1]));
        } else if (verb == "upgrade" || verb == "downgrade" || verb == "convert") {
            return release(words);
        } else if (verb == "build" && words.size() == 3 && replica(words, 1) && number(words[2])) {
            world_->agents[*replica(words, 1)]->install_build(
                {static_cast<std::uint32_t>(*number(words[2]))});
        } else if (verb == "repairs" && words.size() == 2) {
            world_->attendant.set_repairs(words[1] == "ask");
        } else if (verb == "approve-repair" && replica(words, 1)) {
            const auto repair = world_->attendant.waiting_repair(Ordinal{*replica(words, 1)});
            if (!repair) return "no repair of this replica waits";
            world_->attendant.approve(repair->approval);
        } else if (verb == "maintain" && words.size() == 3 && replica(words, 1) &&
                   parse_span(words[2])) {
            if (!world_->attendant.request_maintenance(Ordinal{*replica(words, 1)},
                                                       *parse_span(words[2])))
                return "no agent answers";
        } else if (verb == "take-over" && !world_->has_host()) {
            return world_->servers.give_up() ? "" : "no agent misses a majority";
        } else if (verb == "adopt" && config_.adopts && world_->has_host()) {
            return world_->owner.upgrade_chart() ? "" : "the plan refuses";
        } else if ((verb == "adopt" || verb == "undo") && config_.adopts && replica(words, 1)) {
            const Manager goal = verb == "adopt" ? Manager::quorate : Manager::owner;
            return world_->owner.run_command(*replica(words, 1), goal) ? "" : "the command refuses";
        } else if (verb == "interrupt" && replica(words, 1)) {
            world_->owner.kill_command(*replica(words, 1));
        } else if (verb == "settle") {
            world_->end_faults();
            set_clocks();  // that has reset them
            return steady_within(minutes(10));
        } else if (verb == "partition") {
            return partition(words);
        } else {
            return fault(words);
        }
        return {};
    }

    std::string release(const Words& words) {
        const Version version = parse_version(words.back());
        if (version == Version{}) return "not a release: " + words.back();
        if (words[0] == "convert") return world_->convert(version) ? "" : "no agent answers";
        if (words[0] == "downgrade")
            return world_->cluster.enable_downgrade(version) ? ""
                                                             : "the downgrade cannot be enabled";
        const auto one = replica(words, 1);
        if (words.size() != 3 || (!one && words[1] != "all"))
            return "upgrade needs a replica or \"all\"";
        for (std::uint8_t o = 0; o < World::size; ++o)
            if (!one || *one == o) world_->upgrade(o, version);
        return {};
    }

    std::string runs_release(const Words& words) const {
        const auto one = replica(words, 2);
        if (!one || words.size() != 4) return "\"release\" needs a replica and an etcd version";
        const MemberStatus status = world_->cluster.status(*one);
        if (!status.answers) return "the member does not answer";
        return status.version == parse_version(words[3]) ? "" : to_text(status.version);
    }

    std::string agreed(const std::string& minor) const {
        const auto leader = world_->cluster.able_leader();
        if (!leader) return "no member leads";
        const Version now = world_->cluster.data(*leader)->cluster_version;
        return now == parse_version(minor) ? "" : "on " + to_text(now);
    }

    std::string disarmed() {
        for (std::uint8_t o = 0; o < Network::size; ++o) {
            if (world_->cluster.status(o).alarm_corrupt) return "a CORRUPT alarm is active";
            const Agent& agent = *world_->agents[o];
            if (agent.alive() && agent.state().alarm.phase != AlarmPhase::clear)
                return "replica " + std::to_string(int{o}) + " is still handling a CORRUPT alarm";
        }
        return {};
    }

    std::string room() {
        for (std::uint8_t o = 0; o < Network::size; ++o) {
            if (world_->cluster.status(o).alarm_nospace) return "a NOSPACE alarm is active";
            const Agent& agent = *world_->agents[o];
            if (agent.alive() && agent.state().space.phase != SpacePhase::enough)
                return "replica " + std::to_string(int{o}) + " is still trying to free space";
        }
        return {};
    }

    // "expect files 90": no database file has more than 90 MiB. Only a defragmentation shrinks one.
    std::string files_below(std::uint64_t mib) const {
        for (std::uint8_t o = 0; o < Network::size; ++o)
            if (const EtcdData* data = world_->cluster.data(o); data && data->file_mib > mib)
                return "the file of replica " + std::to_string(int{o}) + " has " +
                       std::to_string(data->file_mib) + " MiB";
        return {};
    }

    // "expect deleted 1": of all data that was set aside, one folder was deleted.
    std::string deleted(std::uint64_t folders) const {
        std::uint64_t all = 0;
        for (const Volume& volume : world_->volumes)
            all += volume.deleted.size();
        return all == folders ? "" : std::to_string(all) + " folders were deleted";
    }

    // "fill 90" writes 90 MiB of revisions, "store 90" writes 90 MiB that only "erase 90" frees.
    // Beyond the quota the leader raises the alarm for itself.
    std::string resize(const std::string& verb, std::uint64_t mib) {
        const auto leader = world_->cluster.able_leader();
        if (!leader) return "no member leads";
        const EntryKind kind = verb == "fill"    ? EntryKind::fill
                               : verb == "store" ? EntryKind::store
                                                 : EntryKind::erase;
        if (!world_->cluster.resize(*leader, kind, mib, 0)) return "the leader rejects the request";
        world_->run_for(milliseconds(200));
        if (kind == EntryKind::erase ||
            world_->cluster.data(*leader)->file_mib < world_->config.quota_mib)
            return {};
        const MemberId id = world_->cluster.data(*leader)->id;
        return world_->cluster.alarm(*leader, EntryKind::nospace, id, 0)
                   ? ""
                   : "no member leads any more";
    }

    // Alarms of etcd's own checks, and their disarming by a person: "accuse 1", "accuse no-member".
    std::string alarm(const Words& words) {
        const auto leader = world_->cluster.able_leader();
        if (!leader) return "no member leads";
        if (words.size() == 2 && words[0] == "disarm" && words[1] == "nospace") {
            world_->disarm_nospace();
            return {};
        }
        MemberId id;
        if (const auto one = replica(words, 1)) {
            if (const EtcdData* data = world_->cluster.data(*one)) id = data->id;
        } else if (words.size() == 2 && words[1] == "migrated") {
            id = migration_mark;
        } else if (words.size() != 2 || words[1] != "no-member") {
            return "accuse and disarm need a replica or \"no-member\"";
        }
        const EntryKind kind = words[0] == "accuse" ? EntryKind::accuse : EntryKind::disarm;
        return world_->cluster.alarm(*leader, kind, id, 0) ? "" : "the leader rejects the request";
    }

    std::string fault(const Words& words) {
        const auto episode = parse_episode(words);
        if (!episode) return "unknown command or invalid arguments";
        // The same fault again replaces the earlier one. With the number 0 it only ends that one.
        const FaultKind& kind = kind_of(episode->fault);
        if (kind.shape == Shape::number && kind.lasts_most != Span{}) {
            world_->faults.end(episode->fault, 0);
            if (episode->number == 0) return {};
        }
        return world_->faults.begin(*episode) ? "" : "the fault cannot take effect";
    }

    static Episode between(const std::vector<std::uint8_t>& left,
                           const std::vector<std::uint8_t>& right) {
        Episode episode;
        episode.fault = Fault::partition;
        for (const std::uint8_t o : left)
            episode.left |= static_cast<std::uint16_t>(1U << o);
        for (const std::uint8_t o : right)
            episode.right |= static_cast<std::uint16_t>(1U << o);
        return episode;
    }

    std::string partition(const Words& words) {
        std::vector<std::vector<std::uint8_t>> groups(1);
        for (std::size_t i = 1; i < words.size(); ++i) {
            if (words[i] == "|") {
                groups.emplace_back();
            } else if (const auto o = replica(words, i)) {
                groups.back().push_back(*o);
            } else {
                return "no such replica: " + words[i];
            }
        }
        for (std::size_t a = 0; a < groups.size(); ++a)
            for (std::size_t b = a + 1; b < groups.size(); ++b)
                world_->faults.begin(between(groups[a], groups[b]));
        return {};
    }

    std::string steady_within(Span bound) {
        const Instant end = world_->kernel.now + bound;
        while (world_->kernel.now < end) {
            world_->run_for(milliseconds(100));
            if (!broken().empty()) return {};
            if (world_->steady()) return {};
        }
        const auto parked = world_->parked();
        return world_->why_not_steady() + (parked ? "; parked: " + *parked : "");
    }

    std::string parked_within(Span bound, const std::string& text) {
        const Instant end = world_->kernel.now + bound;
        std::string said;
        while (world_->kernel.now < end) {
            world_->run_for(milliseconds(100));
            for (std::uint8_t o = 0; o < World::size; ++o)
                if (world_->parked(o, text))
                    return {};
                else if (const auto why = world_->parked(o))
                    said = *why;
        }
        return said.empty() ? "no agent parked" : "parked for another reason: " + said;
    }

    std::string expect(const Words& words) {
        const std::string what = words.size() > 1 ? words[1] : "";
        const std::string value = words.size() > 2 ? words[2] : "";
        const bool within = value == "within" && words.size() > 3 && parse_span(words[3]);
        if (what == "steady" && within) return steady_within(*parse_span(words[3]));
        if (what == "parked" && within) {
            std::string text;
            for (std::size_t i = 4; i < words.size(); ++i)
                text += (i > 4 ? " " : "") + words[i];
            return parked_within(*parse_span(words[3]), text);
        }
        if (what == "survivor")
            return parked_within(seconds(30), "best survivor is replica " + value);
        if (what == "set-aside") return set_aside(words);
        if (what == "whole-plan") return whole_plan(value == "yes");
        if (what == "loss-in-backup") return loss_in_backup();
        if (what == "nothing") return nothing_set_aside();
        if (what == "etcd-stopped" && replica(words, 2))
            return world_->cluster.process(*replica(words, 2)).life == Life::down ? "" : "it runs";
        if (what == "no") return world_->cluster.able_leader() ? "a member leads" : "";
        if (what == "writes") return writes();
        const auto n = number(value);
        if (what == "epoch" && n)
            return world_->store.record && world_->store.record->epoch.value == *n
                       ? ""
                       : "the record does not have this epoch";
        if (what == "feature-level" && n)
            return world_->store.record && world_->store.record->feature_level.value == *n
                       ? ""
                       : "the record does not have this feature level";
        if (what == "repair") return repair_waits(n);
        if (what == "maintenance") return maintenance_is(n);
        if ((what == "stopped" || what == "running") && replica(words, 2))
            return world_->runs(*replica(words, 2)) == (what == "running") ? "" : "it is not";
        if (what == "operation") return operation(words);
        if (what == "release") return runs_release(words);
        if (what == "agreed") return agreed(value);
        if (what == "disarmed") return disarmed();
        if (what == "room") return room();
        if (what == "files" && n) return files_below(*n);
        if (what == "deleted" && n) return deleted(*n);
        if (what == "leader" && n)
            return world_->cluster.able_leader() == *n ? "" : "it does not lead";
        if (what == "adopted" && n) return adopted(*n);
        if (what == "voters" && n) return voters(*n);
        if (what == "backup" && n) return backup_of(*n);
        if (what == "ready" || what == "unready") return says_ready(words, what == "ready");
        return "unknown expectation";
    }

    std::string whole_plan(bool expected) const {
        const auto offers = [](const auto& agent) {
            const auto plan = agent->alive() ? recovery_plan(agent->state()) : std::nullopt;
            return plan && plan->every_quorum_survives;
        };
        if (std::ranges::any_of(world_->agents, offers) == expected) return {};
        return expected ? "no agent has such a plan" : "an agent has such a plan";
    }

    std::string repair_waits(std::optional<std::uint64_t> expected) const {
        for (std::uint8_t o = 0; o < World::size; ++o)
            if (world_->attendant.waiting_repair(Ordinal{o}).has_value() != (expected == o))
                return (expected == o ? "no repair waits for " : "a repair waits for ") + name(o);
        return {};
    }

    std::string maintenance_is(std::optional<std::uint64_t> expected) const {
        const auto& record = world_->store.record;
        if (!record || !record->maintenance) return expected ? "there is no maintenance" : "";
        const std::uint32_t found = record->maintenance->replica.value;
        return expected == found ? "" : "replica " + std::to_string(found) + " is in maintenance";
    }

    std::string operation(const Words& words) const {
        const auto& record = world_->store.record;
        if (!record || !record->operation) return "the record has no operation";
        const std::string stage(name_of_enumerator(record->operation->stage));
        const std::string& failure = record->operation->failure;
        std::string text;
        for (std::size_t i = 3; i < words.size(); ++i)
            text += (i > 3 ? " " : "") + words[i];
        const bool fits =
            words.size() > 2 && words[2] == stage && failure.find(text) != std::string::npos;
        return fits ? "" : "the operation is " + stage + (failure.empty() ? "" : ": " + failure);
    }

    std::string backup_of(std::uint64_t replica) const {
        for (std::uint8_t o = 0; o < World::size; ++o)
            if (world_->agents[o]->runs_backup() != (o == replica))
                return "the agent of replica " + std::to_string(int{o}) +
                       (o == replica ? " does not run backups" : " runs backups");
        return {};
    }

    std::string says_ready(const Words& words, bool expected) const {
        const auto o = replica(words, 2);
        if (!o) return "ready needs a replica";
        const bool ready = world_->agents[*o]->says_ready();
        return ready == expected ? ""
               : ready           ? "the replica is reported ready"
                                 : "the replica is not reported ready";
    }

    std::string set_aside(const Words& words) const {
        const auto o = replica(words, 2);
        if (!o || words.size() < 4) return "set-aside needs a replica and a reason";
        const auto& reasons = world_->volumes[*o].set_aside;
        if (std::find(reasons.begin(), reasons.end(), words[3]) != reasons.end()) return {};
        std::string had;
        for (const std::string& reason : reasons)
            had += " " + reason;
        return "this replica set aside:" + (had.empty() ? " nothing" : had);
    }

    std::string loss_in_backup() const {
        const std::vector<StoredBackup>& store = world_->backups.all();
        const bool is_shown = !store.empty() && left_history(store, store.back().owner);
        return is_shown ? "" : "the backup shows no loss";
    }

    std::string nothing_set_aside() const {
        for (std::uint8_t o = 0; o < World::size; ++o)
            if (!world_->volumes[o].set_aside.empty())
                return "replica " + std::to_string(int{o}) +
                       " set data aside: " + world_->volumes[o].set_aside.back();
        return {};
    }

    std::string adopted(std::uint64_t n) {
        world_->run_for(minutes(1));
        std::uint64_t count = 0;
        for (std::uint8_t o = 0; o < config_.desired.replicas; ++o)
            if (world_->owner.is_adopted(o)) ++count;
        return count == n ? "" : std::to_string(count) + " members are adopted";
    }

    std::string voters(std::uint64_t n) const {
        const auto leader = world_->cluster.able_leader();
        if (!leader) return "no member leads";
        const auto& conf = world_->cluster.process(*leader).conf;
        const auto count = static_cast<std::uint64_t>(std::count_if(
            conf.begin(), conf.end(), [](const View& view) { return !view.learner; }));
        return count == n ? "" : std::to_string(count) + " voters";
    }

    std::string writes() {
        const std::uint64_t before = world_->oracles.writes_acknowledged();
        world_->run_for(seconds(10));
        return world_->oracles.writes_acknowledged() > before ? "" : "no write was acknowledged";
    }

    Config config_;
    bool quick_ = true;
    bool compacts_ = true;
    Span wall_ahead_;
    std::unique_ptr<World> world_;
    Instant begin_;
};

}  // namespace

namespace {

ScriptOutcome run_as_tape(const std::string& text, Onlooker* onlooker) {
    ScriptOutcome outcome;
    std::string why;
    const auto tape = parse_tape(text, why);
    if (!tape) {
        outcome.failure = why;
        return outcome;
    }
    const RunVerdict verdict = run_tape(*tape, {.onlooker = onlooker});
    outcome.good = verdict.good();
    outcome.digest = verdict.digest;
    outcome.exit_code = verdict.exit_code();
    outcome.ending = ending_of(verdict);
    if (!outcome.good) outcome.failure = text_of(verdict);
    return outcome;
}

bool is_tape(const std::string& text) { return text.find("\ntape\n") != std::string::npos; }

ScriptOutcome run_lines(const std::string& text, Onlooker* onlooker) {
    ScriptOutcome outcome;
    Runner runner(onlooker);
    std::istringstream in(text);
    std::size_t number = 0;
    for (std::string line; std::getline(in, line);) {
        ++number;
        const Words words = words_of(line);
        if (number == 1) {
            if (words.empty() || words[0] != "claim") {
                outcome.failure = "line 1: the first line must begin with the word \"claim\"";
                return outcome;
            }
            outcome.claim = line.substr(line.find("claim") + 6);
            if (!is_tape(text)) continue;
            const std::string claim = outcome.claim;
            outcome = run_as_tape(text, onlooker);
            outcome.claim = claim;
            return outcome;
        }
        if (words.empty()) continue;
        std::string failure = runner.take(words);
        // A broken invariant says more than the expectation that fails with it.
        if (const std::string broken = runner.broken(); !broken.empty()) {
            failure = broken;
            outcome.exit_code = 10;
        }
        if (failure.empty()) continue;
        outcome.failure = "line " + std::to_string(number) + ": " + line + ": " + failure;
        outcome.digest = runner.digest();
        return outcome;
    }
    outcome.failure = runner.finish();
    outcome.good = outcome.failure.empty();
    outcome.digest = runner.digest();
    return outcome;
}

}  // namespace

ScriptOutcome run_script(const std::string& text, Onlooker* onlooker) {
    ScriptOutcome outcome = run_lines(without_golden(text), onlooker);
    if (outcome.ending.empty()) outcome.ending = outcome.good ? "PASS" : "FAIL " + outcome.failure;
    return outcome;
}

LivedScript live_script(const std::string& text, Onlooker* onlooker) {
    Milestones milestones(onlooker);
    LivedScript lived{run_script(text, &milestones), milestones.lines(), {}};
    lived.transcript.push_back(lived.outcome.ending);
    if (const auto golden = golden_in(text))
        lived.differs = first_difference(*golden, lived.transcript);
    return lived;
}

}  // namespace quorate::sim
