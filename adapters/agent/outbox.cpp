#include "adapters/agent/outbox.hpp"

#include <algorithm>
#include <utility>

#include "adapters/agent/downgrade.hpp"
#include "adapters/agent/etcd_command.hpp"
#include "adapters/agent/etcd_start.hpp"
#include "adapters/agent/failover.hpp"
#include "adapters/agent/peers.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/lock_holders.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/config/etcd_arguments.hpp"
#include "adapters/disk/separate_wal.hpp"
#include "adapters/pki/ca.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/revisions/membership_repair.hpp"
#include "adapters/seed/rebuild.hpp"
#include "core/rules/client_port.hpp"
#include "core/rules/etcd_versions.hpp"
#include "core/rules/needs.hpp"
#include "core/rules/waking.hpp"

namespace quorate::agent {
namespace {

constexpr std::size_t store_threads = 2;

using Ended = std::variant<Done, Refused, Unknown>;

Ended outcome_of(const Failure& failure, Refusal refusal) {
    const std::string text =
        failure.what + (failure.where.empty() ? "" : " (" + failure.where + ")");
    if (failure.kind == FailureKind::unknown) return Unknown{text};
    return Refused{refusal, text};
}

template <class T>
CommandEnded ended_with(CommandId id, const Result<T>& ended, Refusal refusal,
                        CommandResult result) {
    if (!ended) return {id, outcome_of(ended.error(), refusal), Nothing{}};
    return {id, Done{}, std::move(result)};
}

// An answer of etcd: its payload becomes the result of the command.
template <class T, class Make>
CommandEnded answered(CommandId id, etcd::Answer<T> answer, Make make) {
    if (auto* refused = std::get_if<Refused>(&answer)) return {id, *refused, Nothing{}};
    if (auto* unknown = std::get_if<Unknown>(&answer)) return {id, *unknown, Nothing{}};
    return {id, Done{}, make(std::get<T>(std::move(answer)))};
}
CommandEnded answered(CommandId id, etcd::Answer<Done> answer) {
    return answered(id, std::move(answer), [](Done) { return CommandResult(Nothing{}); });
}

CommandEnded not_as_assumed(CommandId id, const std::string& why) {
    return {id, Refused{Refusal::precondition, why}, Nothing{}};
}
CommandEnded without_lease(CommandId id) {
    return not_as_assumed(id, "this agent no longer holds the membership lease");
}

CommandEnded disarmed(etcd::Client& client, CommandId id, etcd::AlarmKind kind,
                      const std::vector<MemberId>& members, Span deadline) {
    for (const MemberId member : members)
        if (auto done = client.disarm(member, kind, deadline); !std::holds_alternative<Done>(done))
            return answered(id, std::move(done));
    return {id, Done{}, Nothing{}};
}

// The etcd release that served last on this volume, from the record as it was at the last claim.
Version last_release(const VolumeIdentity& identity) {
    const ReplicaEntry* entry =
        identity.record ? identity.record->replicas.find(identity.ordinal) : nullptr;
    return entry == nullptr ? Version{} : entry->etcd_version;
}

SmallMap<Ordinal, MemberStatus> other_voters(const Prober& prober, Ordinal self) {
    SmallMap<Ordinal, MemberStatus> others;
    for (const auto& [ordinal, status] : prober.latest())
        if (ordinal != self.value && status.answers && !status.learner)
            others[Ordinal{ordinal}] = status;
    return others;
}

StartEtcd without_initial_check(StartEtcd start, Version version) {
    const std::vector<std::string> for_logs = log_flags_for(version);
    for (const std::string& flag : flags_for(version))
        if (std::ranges::count(for_logs, flag) == 0) std::erase(start.flags, flag);
    return start;
}

std::string locked_by(const disk::Volume& volume) {
    const std::string holders = lock_holders(volume.root / "etcd");
    return holders.empty() ? "" : "locked by " + holders;
}

std::vector<std::string> trusted_cas_of(const AgentConfig& config) {
    if (!config.tls) return {};
    const auto text = read_file(config.paths.pki / "ca.crt");
    return text && *text ? pki::fingerprints_in(**text) : std::vector<std::string>();
}

}  // namespace

Outbox::Outbox(Loop& loop, const AgentConfig& config, const Settings& settings, RecordStore& store,
               Tasks& tasks, Members& members, Prober& prober, Hooks hooks)
    : loop_(loop),
      config_(config),
      etcd_stamps_(stamps_of({config.etcd})),
      settings_(settings),
      store_(store),
      volume_{config.paths.volume},
      former_data_(loop, volume_tasks_, volume_, hooks.post, hooks.log),
      restorer_(loop, volume_tasks_, config, {hooks.post, hooks.record, hooks.log}),
      store_tasks_(loop, store_threads),
      volume_tasks_(loop, 1),
      tasks_(tasks),
      members_(members),
      prober_(prober),
      hooks_(std::move(hooks)),
      etcd_stop_(loop, config, members),
      renew_timer_(loop) {}

Outbox::~Outbox() = default;

struct Outbox::Execute {
    Outbox& box;
    const Command& command;
    Span deadline;

    void operator()(const ExamineDisk&) const {
        box.examination_ = command.id.value;
        const bool runs = box.etcd_ != nullptr;
        box.in(box.volume_tasks_, command, [self = &box, volume = box.volume_, runs](CommandId id) {
            // Examinations that waited for a storage that hung are answered at once when it is
            // back.
            if (self->examination_ != id.value)
                return CommandEnded{
                    id, Unknown{"superseded by a newer examination of the volume"}, {}};
            auto report = disk::examine(volume);
            if (!report) return CommandEnded{id, outcome_of(report.error(), Refusal::disk), {}};
            if (report->in_use && !runs) report->fault = locked_by(volume);
            return CommandEnded{id, Done{}, *report};
        });
    }
    void operator()(const SetAsideData& body) const {
        auto* self = &box;
        self->volume_tasks_.run([self, id = command.id, reason = body.reason] {
            const auto links = disk::links_in_data(self->volume_);
            auto moved = disk::set_aside(self->volume_, {reason, clock::wall()});
            return std::function<void()>([self, id, links, moved = std::move(moved)] {
                if (moved && !moved->empty()) {
                    self->hooks_.log("etcd's data was set aside to " + moved->string());
                    for (const std::filesystem::path& link : links)
                        self->hooks_.log(link.string() +
                                         " was a symlink; etcd recreates it as a directory on the "
                                         "same disk as the rest of its data");
                }
                self->ended(ended_with(id, moved, Refusal::disk, Nothing{}));
            });
        });
        self->former_data_.look();
    }
    // Precedes each start. etcd starts even if no copy can be made.
    void operator()(const StampVolume& body) const {
        auto* self = &box;
        self->former_data_.look();  // the core may have to make room
        box.volume_tasks_.run([self, id = command.id, identity = body.identity,
                               others = other_voters(box.prober_, box.config_.self),
                               end = clock::since_boot() + Span{deadline.us / 4 * 3}] {
            const auto kept = disk::keep_before_upgrade(
                self->volume_, {last_release(identity), self->config_.etcd_version, clock::wall()});
            auto stamped =
                ended_with(id, disk::stamp(self->volume_, identity), Refusal::disk, Nothing{});
            // If this fails, data can still be set aside, unless the disk is full by then.
            static_cast<void>(disk::prepare_set_aside(self->volume_).has_value());
            const bool passed =
                std::holds_alternative<Done>(stamped.outcome) &&
                passes_initial_check(self->volume_.root / "etcd", others, self->hooks_.agent_of,
                                     end - clock::since_boot());
            return std::function<void()>([self, kept, passed, stamped = std::move(stamped)] {
                self->passed_initial_check_ = passed;
                if (!kept)
                    self->hooks_.log("the data was not copied before this etcd upgrade: " +
                                     kept.error().what + " (" + kept.error().where + ")");
                else if (!kept->empty())
                    self->hooks_.log("before this etcd upgrade, the data was copied to " +
                                     (self->volume_.root / "before-upgrade" / *kept).string());
                self->ended(stamped);
            });
        });
    }
    void operator()(const StartEtcd& body) const { box.start_etcd(command, body); }
    void operator()(const StopEtcd& body) const { box.stop_etcd(command, body); }
    void operator()(const RebuildEtcd& body) const {
        const Span each{deadline.us / 3};  // of the start, the snapshot and the restore
        box.on_worker(command, [&config = box.config_, body, each](CommandId id) {
            return ended_with(id, rebuild_etcd(config, body, each), Refusal::not_possible,
                              Nothing{});
        });
    }
    void operator()(const WriteRecord& body) const {
        auto* self = &box;
        box.store_tasks_.run([self, id = command.id, body, assumed = box.hooks_.desired()] {
            if (const auto doubt =
                    body.record.rebuild ? self->doubt_of_desired(assumed) : std::nullopt)
                return std::function<void()>(
                    [self, id, doubt] { self->ended(not_as_assumed(id, *doubt)); });
            auto swapped = self->store_.swap(body);
            return std::function<void()>([self, id, swapped = std::move(swapped)] {
                if (!swapped) {
                    const Failure& failure = swapped.error();
                    const bool is_of_a_file = failure.where.starts_with('/');
                    self->ended(
                        {id,
                         outcome_of(failure, is_of_a_file ? Refusal::disk : Refusal::not_reachable),
                         Nothing{}});
                } else if (swapped->conflict) {
                    self->hooks_.post(RecordSeen{swapped->now, {}});
                    self->ended(
                        {id, Refused{Refusal::conflict, "the cluster record has changed"}, {}});
                } else {
                    self->ended({id, Done{}, Nothing{}});
                }
            });
        });
    }
    void operator()(const AcquireLease& body) const { box.acquired(command, body); }
    void operator()(const ReleaseLease& body) const {
        box.held_ = Fence{};
        box.renew_timer_.cancel();
        box.at_store(command, [&store = box.store_, fence = body.fence](CommandId id) {
            return ended_with(id, store.release(fence), Refusal::conflict, Nothing{});
        });
    }
    void operator()(const ListMembers& body) const {
        box.on_worker(
            command, [client = box.members_.client(body.via), d = deadline](CommandId id) {
                return answered(id, client->members(Freshness::linearizable, d),
                                [](MemberList list) { return CommandResult(std::move(list)); });
            });
    }
    void operator()(const AddLearner& body) const {
        box.prober_.expect_change(body.ordinal);
        under_lease(
            body.via, body.fence,
            [url = body.peer_url, d = deadline](etcd::Client& client, CommandId id) {
                return answered(id, client.add_learner(url, d), [](etcd::Added added) {
                    return CommandResult(LearnerAdded{added.member.id, std::move(added.list)});
                });
            });
    }
    void operator()(const PromoteMember& body) const {
        box.prober_.expect_change(body.member_id);
        under_lease(body.via, body.fence,
                    [member = body.member_id, d = deadline](etcd::Client& client, CommandId id) {
                        return answered(id, client.promote(member, d));
                    });
    }
    void operator()(const RemoveMember& body) const {
        under_lease(body.via, body.fence,
                    [self = &box, assumed = box.hooks_.desired(), body, d = deadline,
                     drained = box.replica_to_drain(body)](etcd::Client& client, CommandId id) {
                        if (drained && !self->doubt_of_desired(assumed)) {
                            ask_to_drain(self->config_, *drained, body.member_id);
                            if (!self->still_fenced(body.fence)) return without_lease(id);
                        }
                        if (const auto doubt = self->doubt_of_desired(assumed))
                            return not_as_assumed(id, *doubt);
                        const auto removed = client.remove(body.member_id, d);
                        // Only the next entry puts the commit of the removal on the disk
                        // (docs/etcd-facts.md#removing-a-member).
                        if (!std::holds_alternative<Refused>(removed))
                            static_cast<void>(client.commit_no_op(std::min(d, seconds(2))));
                        return answered(id, removed);
                    });
    }
    void operator()(const MoveLeader& body) const {
        under_lease(body.via, body.fence,
                    [to = body.to, d = deadline](etcd::Client& client, CommandId id) {
                        return answered(id, client.move_leader(to, d));
                    });
    }
    void operator()(const HandOver& body) const {
        std::optional<CrashedLeader> crashed;
        if (const auto record = box.hooks_.record(); record && box.etcd_pid() == 0)
            if (const ReplicaEntry* own = record->replicas.find(box.config_.self))
                crashed = {own->member_id, box.config_.etcd_version, body.to, box.prober_.latest()};
        box.tasks_.run([self = &box, id = command.id, to = body.to, crashed,
                        client = box.members_.client(box.config_.self)] {
            auto outcome = answered(id, crashed ? hand_over_for(*crashed, self->members_)
                                                : client->move_leader(to, transfer_limit));
            return std::function<void()>([self, outcome = std::move(outcome)] {
                self->ended(outcome);
                self->prober_.ask_anew();  // the stop waits for these answers
            });
        });
    }
    void operator()(const AskBackup& body) const {
        box.hooks_.ask_backup({command.id, body, deadline, box.hooks_.post});
    }
    void operator()(const CompareContent& body) const {
        box.on_worker(command, [self = &box, body, d = deadline](CommandId id) {
            return CommandEnded{id, Done{},
                                compare_content(self->members_, self->hooks_.agent_of, body, d)};
        });
    }
    void operator()(const DisarmCorrupt& body) const {
        under_lease(body.via, body.fence,
                    [ids = body.accused, d = deadline](etcd::Client& client, CommandId id) {
                        return disarmed(client, id, etcd::AlarmKind::corrupt, ids, d);
                    });
    }
    void operator()(const Compact& body) const {
        const auto compact = [at = body.at, d = deadline,
                              brief = box.settings_.policy.command_deadline](etcd::Client& client,
                                                                             CommandId id) {
            // A real compaction to 0 can make etcd raise the CORRUPT alarm
            // (docs/etcd-facts.md#content-hashes).
            return answered(id,
                            at == Revision{} ? client.commit_no_op(brief) : client.compact(at, d));
        };
        if (body.fence != Fence{}) return under_lease(body.via, body.fence, compact);
        box.on_worker(command, [compact, client = box.members_.client(body.via)](CommandId id) {
            return compact(*client, id);
        });
    }
    void operator()(const Defragment& body) const {
        auto* self = &box;
        box.tasks_.run([self, body, id = command.id, d = deadline,
                        client = box.members_.client(body.replica)] {
            CommandEnded outcome = self->still_fenced(body.fence)
                                       ? answered(id, client->defragment(d))
                                       : without_lease(id);
            return std::function<void()>([self, body, outcome = std::move(outcome)] {
                self->ended(outcome);
                self->prober_.forget(body.replica);  // its size has changed
            });
        });
    }
    void operator()(const DisarmNospace& body) const {
        under_lease(body.via, body.fence, [d = deadline](etcd::Client& client, CommandId id) {
            auto listed = client.alarms(d);
            const auto* alarms = std::get_if<std::vector<etcd::Alarm>>(&listed);
            if (alarms == nullptr)
                return CommandEnded{id, Unknown{"cannot list etcd's alarms"}, {}};
            std::vector<MemberId> ids;
            for (const etcd::Alarm& alarm : *alarms)
                if (alarm.kind == etcd::AlarmKind::nospace) ids.push_back(alarm.member);
            return disarmed(client, id, etcd::AlarmKind::nospace, ids, d);
        });
    }
    void operator()(const PrepareData& body) const { box.restorer_.prepare(command.id, body); }
    void operator()(const InstallData& body) const { box.restorer_.install(command.id, body); }
    void operator()(const DiscardPreparedData& body) const {
        box.restorer_.discard(command.id, body);
    }
    void operator()(const KeepGeneration& body) const {
        box.on_worker(command, [&keep = box.config_.generation.keep, body](CommandId id) {
            return ended_with(id, keep(body.generation), Refusal::disk, Nothing{});
        });
    }
    void operator()(const DeleteFormerData& body) const {
        box.former_data_.carry_out(command.id, body, deadline);
    }
    void operator()(const RepairMembers& body) const {
        box.in(box.volume_tasks_, command, [data = box.volume_.root / "etcd", body](CommandId id) {
            return ended_with(id, revisions::repair_membership(data, body), Refusal::disk,
                              Nothing{});
        });
    }
    void operator()(const PrepareGeneration& body) const {
        box.on_worker(command, [&prepare = box.config_.generation.prepare, body](CommandId id) {
            return ended_with(id, prepare(body.generation, body.election_timeout), Refusal::disk,
                              Nothing{});
        });
    }
    void operator()(const SetDowngrade& body) const {
        box.tasks_.run([self = &box, id = command.id, body, each = Span{deadline.us / 3},
                        client = box.members_.client(box.config_.self)] {
            auto outcome = set_downgrade(*client, id, body.downgrade, each);
            return std::function<void()>([self, outcome = std::move(outcome)] {
                self->ended(outcome);
                self->prober_.ask_anew();  // the core waits for the applied indexes
            });
        });
    }
    // The core gives these two only to an agent that has a tie-breaker.
    void operator()(const BreakTie& body) const {
        box.hooks_.break_tie(command.id, body, deadline);
    }
    void operator()(const GiveUpHalf& body) const {
        box.on_worker(command, [&spec = *box.config_.tiebreak, body, d = deadline](CommandId id) {
            return CommandEnded{id, spec.give_up(body, d), Nothing{}};
        });
    }
    void operator()(const ProbeReplicas& body) const { box.prober_.probe(body.replicas); }
    void operator()(const RunBackup& body) const { box.hooks_.run_backup(body.wanted); }
    void operator()(const AskPeers& body) const { box.hooks_.ask_peers(body.peers); }
    void operator()(const WakeAt& body) const { box.hooks_.wake_at(body.at); }
    void operator()(const ExitAgent& body) const { box.hooks_.exit(body.reason); }

  private:
    template <class Ask>
    void under_lease(Ordinal via, Fence fence, Ask ask) const {
        auto* self = &box;
        const Instant given_up =
            clock::since_boot() + (changes_membership(command.body)
                                       ? std::min(deadline, membership_change_is_sent_within)
                                       : box.settings_.policy.command_deadline);
        box.on_worker(
            command, [self, fence, ask, given_up, client = box.members_.client(via)](CommandId id) {
                if (!self->still_fenced(fence)) return without_lease(id);
                // An agent that hung for so long may have been overtaken: the core checks the facts
                // again.
                if (clock::since_boot() >= given_up)
                    return not_as_assumed(id, "the command's deadline has passed");
                return ask(*client, id);
            });
    }
};

void Outbox::release(std::span<const Command> commands) {
    for (const Command& command : commands)
        std::visit(Execute{*this, command, time_allowed(command.body, settings_)}, command.body);
}

void Outbox::on_worker(const Command& command, Work work) { in(tasks_, command, std::move(work)); }
void Outbox::at_store(const Command& command, Work work) {
    in(store_tasks_, command, std::move(work));
}

void Outbox::in(Tasks& tasks, const Command& command, Work work) {
    tasks.run([this, id = command.id, work = std::move(work)] {
        CommandEnded outcome = work(id);
        return std::function<void()>([this, outcome = std::move(outcome)] { ended(outcome); });
    });
}

void Outbox::ended(CommandEnded outcome) { hooks_.post(std::move(outcome)); }

// S11: must be valid when the command is sent, with time left for the command to arrive.
bool Outbox::still_fenced(Fence fence) const {
    const auto holds = store_.holds(fence, seconds(1));
    return holds && *holds;
}

// No member is removed because of an old number: the store itself is asked (S12).
std::optional<std::string> Outbox::doubt_of_desired(const std::optional<Desired>& assumed) const {
    const auto now = store_.desired();
    if (!now) return "the desired replica count cannot be read: " + text_of(now.error());
    if (*now != assumed) return "the desired replica count has changed";
    return std::nullopt;
}

Result<std::optional<RunningEtcd>> Outbox::find_running_etcd() {
    const auto found = QUORATE_TRY(process::RecordedProcess::find(config_.paths.etcd_pid));
    if (!found) return std::nullopt;
    RunningEtcd running{found->pid(), QUORATE_TRY(disk::read_identity(volume_))};
    // The volume may have been replaced under it. etcd keeps both files open, but replaces the db
    // when it defragments or gets a snapshot.
    const std::filesystem::path member = volume_.root / "etcd" / "member";
    if (found->has_open(disk::running_wal_of(volume_)) == false &&
        found->has_open(member / "snap" / "db") == false)
        running.identity.reset();
    process::Spec spec;
    spec.log = config_.paths.etcd_log;
    spec.pid_file = config_.paths.etcd_pid;
    etcd_ = QUORATE_TRY(process::Child::reattach(
        loop_, *found, std::move(spec), [this](const ChildExit& exit) { etcd_exited(exit); }));
    etcd_trusts_ = last_etcd_start(config_.paths).trusted_cas;
    prober_.own_runs(true);
    return running;
}

bool Outbox::exit_for_other_release() {
    if (etcd_) return false;
    const auto stamps = stamps_of({config_.etcd});
    if (stamps == etcd_stamps_) return false;
    const auto found = process::find_etcd(config_.etcd.string());
    if (found && found->version == config_.etcd_version) {
        etcd_stamps_ = stamps;
        return false;
    }
    // A start fails with a better reason, and the agent stays to report it.
    if (!stamps.front().there) return false;
    hooks_.exit(config_.etcd.string() + " is no longer etcd " +
                quorate::to_text(config_.etcd_version));
    return true;
}

void Outbox::start_etcd(const Command& command, const StartEtcd& start) {
    // The core asks again if it missed the answer: etcd already runs.
    if (etcd_) return ended({command.id, Done{}, EtcdSpawned{etcd_->pid()}});
    if (exit_for_other_release()) return;
    StartEtcd now = std::exchange(passed_initial_check_, false)
                        ? without_initial_check(start, config_.etcd_version)
                        : start;
    if (hooks_.etcd_shares_port()) now.flags.emplace_back("--socket-reuse-port=true");
    auto made = etcd_command(config_, settings_, now);
    if (!made) return ended({command.id, outcome_of(made.error(), Refusal::disk), Nothing{}});
    process::Spec& spec = *made;
    // Without this socket, the next regular probe finds out a little later.
    auto ready = process::ReadySocket::open(loop_, [this] { prober_.ask_now(config_.self); });
    if (ready) {
        etcd_ready_ = std::move(*ready);
        spec.environment.push_back(etcd_ready_->variable());
    }
    spec.log = config_.paths.etcd_log;
    spec.pid_file = config_.paths.etcd_pid;
    spec.outlives_agent = true;
    // Read before etcd reads it. If the file is replaced in between, the former CA is noted,
    // and etcd is restarted once more than necessary.
    auto trusted = trusted_cas_of(config_);
    const GenerationSpec& generation = config_.generation;
    const EtcdStart started{generation.failure.empty() ? generation.id : OperationId{}, trusted};
    if (const auto noted = note_etcd_start(config_.paths, started); !noted)
        hooks_.log(noted.error().where + ": " + noted.error().what);
    auto child = process::Child::spawn(loop_, std::move(spec),
                                       [this](const ChildExit& exit) { etcd_exited(exit); });
    if (!child) {
        ended({command.id, outcome_of(child.error(), Refusal::not_possible), Nothing{}});
        return;
    }
    etcd_ = std::move(*child);
    etcd_trusts_ = std::move(trusted);
    prober_.own_runs(true);
    ended({command.id, Done{}, EtcdSpawned{etcd_->pid()}});
}

void Outbox::etcd_exited(const ChildExit& exit) {
    ChildExit seen = etcd_stop_.exited(exit);
    etcd_ready_.reset();
    etcd_.reset();
    etcd_trusts_.clear();
    prober_.own_runs(false);
    // The core forgets the answers of this etcd, so an equal answer of the next one is posted.
    prober_.forget(config_.self);
    // etcd names neither the file nor the process.
    if (seen.last_line.find("already locked") != std::string::npos)
        if (const std::string by = locked_by(volume_); !by.empty()) seen.last_line += "; " + by;
    hooks_.post(EtcdExited{seen});
}

void Outbox::stop_etcd(const Command& command, const StopEtcd& stop) {
    // The core repeats the command when it takes long. One waiting stop is enough.
    if (etcd_ && !std::exchange(stop_waits_, true))
        hooks_.before_etcd_stops([this, pid = etcd_->pid(), stop] {
            stop_waits_ = false;
            // This etcd may have ended meanwhile, and another one may run.
            if (etcd_pid() != pid) return;
            const auto own = prober_.latest().find(config_.self.value);
            etcd_stop_.begin(*etcd_, stop,
                             own == prober_.latest().end() ? MemberStatus{} : own->second);
        });
    ended({command.id, Done{}, Nothing{}});
}

std::optional<Ordinal> Outbox::replica_to_drain(const RemoveMember& remove) const {
    const std::optional<Desired> desired = hooks_.desired();
    for (const auto& [ordinal, status] : prober_.latest())
        if (desired && is_drained_before(remove, Ordinal{ordinal}, status, *desired,
                                         stops_gracefully(status.version, config_.extra_arguments)))
            return Ordinal{ordinal};
    return std::nullopt;
}

void Outbox::drain_etcd(std::function<void()> drained) {
    if (etcd_) etcd_stop_.drain(*etcd_, std::move(drained));
}

void Outbox::acquired(const Command& command, const AcquireLease& acquire) {
    ttl_ = acquire.ttl;
    store_tasks_.run([this, id = command.id, ttl = acquire.ttl] {
        auto fence = store_.acquire(ttl);
        return std::function<void()>([this, id, fence = std::move(fence)] {
            if (!fence) {
                ended({id, outcome_of(fence.error(), Refusal::conflict), Nothing{}});
                return;
            }
            held_ = *fence;
            renew_after(Span{ttl_.us / 3});
            ended({id, Done{}, LeaseGranted{*fence}});
        });
    });
}

// A renewal that fails on a slow disk is repeated while the lease lasts. Otherwise a repair would
// stand still until the lease has expired.
void Outbox::renew_after(Span pause) {
    renew_timer_.set(pause, [this] {
        if (held_.value == 0) return;
        store_tasks_.run([this, fence = held_, ttl = ttl_] {
            auto renewed = store_.renew(fence, ttl);
            const bool lasts =
                !renewed && renewed.error().kind != FailureKind::refused && still_fenced(fence);
            return std::function<void()>([this, fence, lasts, renewed = std::move(renewed)] {
                if (fence != held_) return;
                if (renewed || lasts) {
                    renew_after(Span{ttl_.us / (renewed ? 3 : 20)});
                } else {
                    held_ = Fence{};
                    hooks_.post(LeaseLost{fence, renewed.error().what});
                }
            });
        });
    });
}

std::int32_t Outbox::etcd_pid() const { return etcd_ ? etcd_->pid() : 0; }

void Outbox::abandon_etcd() {
    store_tasks_.stop();
    volume_tasks_.stop();
    renew_timer_.cancel();
    etcd_stop_.abandon();
    etcd_.reset();
}

}  // namespace quorate::agent
