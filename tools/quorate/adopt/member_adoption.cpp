#include "tools/quorate/adopt/member_adoption.hpp"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <iostream>

#include "adapters/base/random.hpp"
#include "adapters/base/secret_file.hpp"
#include "adapters/base/set_aside.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/disk/examine.hpp"
#include "adapters/kubeadm/paths.hpp"
#include "adapters/process/etcd_binary.hpp"
#include "adapters/questions/ask_status.hpp"
#include "adapters/server/directory.hpp"
#include "adapters/server/peers/calls.hpp"
#include "adapters/status/status_json.hpp"
#include "core/consensus/set_claim.hpp"
#include "core/rules/adoption.hpp"
#include "core/rules/etcd_versions.hpp"
#include "core/rules/migration_mark.hpp"
#include "tools/quorate/adopt/pod_handover.hpp"
#include "tools/quorate/etcd_access.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/places/server.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/restore/first_snapshot.hpp"
#include "tools/quorate/server/start.hpp"
#include "tools/quorate/systemd/pod_unit.hpp"

namespace quorate::cli {
namespace {

constexpr Span step_pause = milliseconds(100);
constexpr Span last_requests_take = seconds(1);
constexpr Span etcd_deadline = seconds(5);
constexpr std::uint32_t failed_starts_max = 3;

std::filesystem::path kept_password() {
    return std::filesystem::path(system_config_dir) / "etcd-password";
}

// In a directory of root, so that a person can write a new one as root and follow no link.
Result<void> keep_password(const std::string& password, SystemUser user) {
    const AsRoot root;
    QUORATE_TRY(replace_file(kept_password(), password + "\n"));
    if (::chown(kept_password().c_str(), user.user, user.group) == 0) return {};
    return failed("change the owner", errno, kept_password());
}

Result<void> forget_password() {
    const AsRoot root;
    return remove_tree(kept_password());
}

// What the members say of themselves now.
struct Members {
    MemberStatus own;
    bool others_serve = false;
    MemberId successor;  // a voter that serves; 0: there is none
};

class MemberAdoption {
  public:
    MemberAdoption(const EtcdUnit& unit, const machine::Layout& layout, AdoptionRequest request)
        : unit_(unit), layout_(layout), request_(std::move(request)) {
        if (unit.replaces_pod()) pod_.emplace(unit, layout);
    }

    Result<void> run() {
        QUORATE_TRY(with_cause(FailureCause::refusal, prepare()));
        begin(request_.goal);
        for (;;) {
            QUORATE_TRY(observe());
            const auto [step, because] = next_server_adoption_step(facts_);
            if (step == ServerAdoptionStep::finish) return finish();
            if (step == ServerAdoptionStep::give_up) return give_up(because);
            show(because);
            if (auto done = carry_out(step); !done) note_failure(done.error());
        }
    }

  private:
    Result<void> prepare() {
        if (request_.plan) return prepare_with(*request_.plan);
        members_ = QUORATE_TRY(agent::read_adopted_members(layout_));
        if (const auto server = servers::read_local_server(layout_)) {
            self_ = server->self.replica;
            options_ = server->options;
        }
        // Before its first start the server has noted nothing. Without the owner's files no member
        // can be asked, and then this one cannot serve either.
        if (auto process = unit_.process()) {
            if (::geteuid() == 0) QUORATE_TRY(act_as_service(layout_, process->user));
            process->start.access = request_.access;
            if (auto etcd = agent::OwnersEtcd::of(process->start)) etcd_ = std::move(*etcd);
        }
        read_noted_start();
        return request_.goal == Manager::owner ? check_way_back() : Result<void>();
    }

    void read_noted_start() {
        if (auto noted = agent::read_owners_etcd(layout_); noted && *noted)
            etcd_ = std::move(**noted);
    }

    Result<void> prepare_with(const AdoptionPlan& plan) {
        etcd_ = plan.etcd;
        members_ = plan.members;
        self_ = plan.self;
        options_ = QUORATE_TRY(servers::adopters_options(members_, self_, request_.port_base));
        options_.etcd = pod_ ? kubeadm::etcd_program.string() : etcd_->start().command.front();
        options_.config_dir = service_config_dir;
        if (plan.has_agents && !request_.join_token && !knows_other_agents())
            return needs_join_token();
        if (!plan.has_agents && request_.join_token)
            return refused(
                "no adopted member answers; start its unit, or give the --port-base that "
                "it has. For the first member, leave the option out",
                "--token");
        held_ = QUORATE_TRY(servers::hold_ports_of_agents(options_));
        facts_.needs_snapshot = !plan.has_agents;
        return give_data_directory(layout_, plan.user);
    }

    std::unexpected<Failure> needs_join_token() const {
        return refused(
            "another member is adopted, or is being adopted; add --token with the "
            "token that sudo quorate token create prints there",
            unit_.name());
    }

    Result<void> check_way_back() const {
        DiskReport data;
        if (!etcd_ || !disk::examine_etcd(etcd_->data_directory(), data, etcd_->wal_directory()))
            return {};
        const Version written = parse_version(data.cluster_version);
        if (pod_) return pod_->check_way_back(*etcd_, written);
        const auto binary = QUORATE_TRY(process::find_etcd(etcd_->start().command.front()));
        if (!binary_is_older(binary.version, written)) return {};
        return refused(
            "is etcd " + to_text(binary.version) + ", and the cluster runs " + minor_text(written) +
                " now; install that release there first, for example the etcd that Quorate runs",
            binary.path);
    }

    void begin(Manager goal) {
        facts_.goal = goal;
        facts_.is_claimed = facts_.has_restarted = facts_.has_failed = false;
        facts_.is_forced = request_.is_forced;
        if (pod_) pod_->begin();
        deadline_ = clock::since_boot() + request_.timeout;
    }

    bool knows_other_agents() const {
        const auto accepted = servers::accepted_proposal(layout_);
        return accepted && has_another_agent(accepted->state, self_);
    }

    // An earlier connection could still lead to the etcd that is stopping.
    std::unique_ptr<etcd::Client> new_client(const ReplicaAddress& member) const {
        const agent::EtcdKeys& keys = etcd_->keys();
        auto client = etcd::Client::create(
            {.client_url = member.client_url, .peer_url = "", .login = keys.login}, keys.client);
        return client ? std::move(*client) : nullptr;
    }

    Members ask_members() const {
        Members now;
        const auto own =
            etcd_ && self_.value < members_.size() ? new_client(members_[self_.value]) : nullptr;
        if (own) now.own = own->status(etcd_deadline);
        if (!now.own.serves || facts_.has_restarted) return now;
        const auto answer = own->members(Freshness::linearizable, etcd_deadline);
        const auto* list = std::get_if<MemberList>(&answer);
        if (list == nullptr) return now;
        now.others_serve = std::ranges::all_of(list->members, [&](const ListedMember& listed) {
            if (listed.id == now.own.member_id) return true;
            const auto known = std::ranges::find(members_, listed.name, &ReplicaAddress::name);
            const auto client = known == members_.end() ? nullptr : new_client(*known);
            const MemberStatus status = client ? client->status(etcd_deadline) : MemberStatus{};
            if (!status.serves || status.member_id != listed.id) return false;
            now.successor = listed.id;
            return true;
        });
        return now;
    }

    // Empty: the agent may still bring its member to serve.
    std::string trouble_of_agent() const {
        const auto status = agent::ask_status(layout_, self_);
        if (!status) return {};
        if (const auto& parked = status->view.parked; parked && parked->replica == self_)
            return parked->reason;
        const agent::AgentReport& report = *status->self.agent;
        return report.etcd_failures >= failed_starts_max ? report.etcd_exit.value_or("") : "";
    }

    // An adoption that goes back may have failed for another reason than the data.
    bool has_data() const {
        if (facts_.own_serves) return true;
        if (servers::is_marked_as_removed(layout_)) return false;
        if (!etcd_) return true;
        const auto status = agent::ask_status(layout_, self_);
        if (const auto parked = status ? status->view.parked : std::nullopt;
            parked && parked->replica == self_ &&
            (!cause_ || parked->next_step.is(ActionKind::undo_adoption)))
            return false;
        DiskReport disk;
        if (!disk::examine_etcd(etcd_->data_directory(), disk, etcd_->wal_directory()))
            return false;
        const auto accepted = servers::accepted_proposal(layout_);
        if (!accepted || !accepted->state.record) return disk.shape != DiskShape::empty;
        return holds_its_member(*accepted->state.record, self_, disk);
    }

    Result<void> observe() {
        const UnitState unit = QUORATE_TRY(unit_.state());
        facts_.configured = unit.configured;
        facts_.running = unit.running;
        if (pod_) facts_.pod = pod_->observe(unit, !knows_other_agents());
        if (!facts_.has_restarted) former_pid_ = unit.pid;
        facts_.only_member_lingers = members_.size() == 1 && facts_.has_restarted && unit.pid > 0 &&
                                     unit.pid == former_pid_ &&
                                     clock::since_boot() >= restarted_at_ + last_requests_take;
        // The command may have begun between the end of the owner's etcd and the first start.
        if (!etcd_) read_noted_start();
        // An etcd that is stopping would let each question wait for its deadline.
        const bool is_stopping = pod_ ? unit.running != unit.configured && unit.pid == 0
                                      : facts_.has_restarted && unit.pid == former_pid_;
        now_ = is_stopping ? Members{} : ask_members();
        const bool is_the_former = facts_.has_restarted && unit.running != unit.configured;
        // A member that refuses this command serves its other clients.
        facts_.own_serves = (now_.own.serves || now_.own.refuses_agents) && !is_the_former;
        facts_.own_leads = now_.own.leader == now_.own.member_id && now_.successor != MemberId{};
        facts_.others_serve = now_.others_serve;
        // An agent that was stopped no longer says that it has refused the data.
        const bool stays_lost = pod_ && !facts_.pod->unit_runs && !facts_.has_data;
        if (facts_.goal == Manager::owner && !facts_.has_restarted && !stays_lost)
            facts_.has_data = has_data();
        observe_record();
        if (facts_.has_restarted && unit.has_failed)
            note_failure({FailureKind::refused, "has failed; see journalctl --unit " + unit_.name(),
                          unit_.name()});
        if (facts_.goal == Manager::quorate && pod_)
            if (const auto ends = pod_->check_pod_ends(); !ends) note_failure(ends.error());
        if (facts_.goal == Manager::quorate && unit.running == Manager::quorate)
            if (const std::string trouble = trouble_of_agent(); !trouble.empty())
                note_failure({FailureKind::refused, trouble, "the agent"});
        facts_.has_failed |= clock::since_boot() >= deadline_;
        return {};
    }

    void observe_record() {
        const auto view = servers::ask_view(layout_);
        facts_.is_adopted = facts_.is_last_acceptor = false;
        if (!view || !view->is_confirmed || !view->state->record) return;
        record_ = view->state->record;
        const ReplicaEntry* entry = record_->replicas.find(self_);
        facts_.is_adopted = entry != nullptr && !is_unadopted(entry->claim);
        facts_.is_last_acceptor = has_another_agent(*view->state, self_) &&
                                  std::ranges::count(view->acceptors, self_) > 0;
        if (facts_.goal == Manager::quorate && entry != nullptr)
            facts_.is_claimed = facts_.is_adopted || entry->claim == VolumeClaim::adopting;
    }

    Result<void> carry_out(ServerAdoptionStep step) {
        switch (step) {
            case ServerAdoptionStep::take_snapshot:
                return take_snapshot();
            case ServerAdoptionStep::claim:
                return claim();
            case ServerAdoptionStep::move_leader:
                // Whether it has worked shows in the next answers.
                if (const auto own = new_client(members_[self_.value]))
                    std::ignore = own->move_leader(now_.successor, etcd_deadline);
                return {};
            case ServerAdoptionStep::write_unit:
                QUORATE_TRY(write_pod_unit(etcd_->start()));
                return put_agent_into(unit_, layout_, *etcd_, QUORATE_TRY(unit_.user()));
            case ServerAdoptionStep::stop_unit:
                return pod_->stop_unit();
            case ServerAdoptionStep::remove_unit:
                return remove_pod_unit();
            case ServerAdoptionStep::declare:
                return pod_->declare(facts_.goal);
            case ServerAdoptionStep::configure:
                if (pod_) return move_manifest_for(facts_.goal);
                return facts_.goal == Manager::quorate
                           ? put_agent_into(unit_, layout_, *etcd_, request_.plan->user)
                           : unit_.start_etcd_itself();
            case ServerAdoptionStep::restart:
            case ServerAdoptionStep::stop:
                return restart(step);
            case ServerAdoptionStep::end_former_etcd:
                // SIGHUP ends etcd at once, and systemd does not count that as a failure.
                if (pod_)
                    pod_->kill_etcd();
                else
                    ::kill(former_pid_, SIGHUP);
                break;
            case ServerAdoptionStep::go_back:
                cause_ = trouble_.value_or(Failure{{}, "the time is over", "--timeout"});
                begin(Manager::owner);
                return {};
            case ServerAdoptionStep::wait:
            case ServerAdoptionStep::finish:
            case ServerAdoptionStep::give_up:
                break;
        }
        pause();
        return {};
    }

    Result<void> take_snapshot() {
        const std::filesystem::path folder = layout_.root() / "set-aside" / "before-adoption";
        const agent::EtcdKeys& keys = etcd_->keys();
        const auto own =
            QUORATE_TRY(backup::member_at(etcd_->client_url(), keys.client, keys.login));
        const std::string store = QUORATE_TRY(take_first_snapshot(own, folder));
        std::cout << "  the snapshot is in " << store << std::endl;
        facts_.needs_snapshot = false;
        return {};
    }

    Result<void> claim() {
        const bool adopts = facts_.goal == Manager::quorate;
        const Result<void> claimed = adopts ? claim_for_quorate() : ask(VolumeClaim::returning);
        if (!claimed && facts_.is_forced) warn(text_of(claimed.error()));
        facts_.is_claimed = claimed || facts_.is_forced;
        if (!facts_.is_claimed) return claimed;
        trouble_.reset();
        if (!request_.plan || !adopts) return {};
        QUORATE_TRY(take_known_addresses());
        return give_to_service(layout_, request_.plan->user);
    }

    // The plan numbers the members by name. After a removal or an addition, the agents do not.
    Result<void> take_known_addresses() {
        const ReplicaAddress own = members_[self_.value];
        const std::vector<ReplicaAddress> known = QUORATE_TRY(agent::read_adopted_members(layout_));
        if (const auto found = std::ranges::find(known, own); found != known.end()) {
            self_.value = static_cast<std::uint32_t>(found - known.begin());
            members_ = known;
            return {};
        }
        return refused(
            "has other URLs than when the adoption began; run quorate adopt undo on all "
            "machines, and adopt all again",
            "member " + own.name);
    }

    // Two first members may be adopted at the same moment. Each holds its door by now.
    Result<void> claim_for_quorate() {
        if (facts_.running == Manager::quorate)
            return servers::ask_view(layout_) ? ask(VolumeClaim::adopting)
                                              : unavailable("does not answer yet", "the server");
        // The command that wrote the drop-in had claimed the member before.
        if (!request_.plan) return {};
        if (request_.join_token || knows_other_agents()) return ask(VolumeClaim::adopting);
        if (QUORATE_TRY(servers::another_door_is_open(options_))) return needs_join_token();
        std::vector<RunningMember> members;
        for (const checkup::Member& member : request_.plan->cluster.members)
            members.push_back(running_member(member.status));
        return servers::found_by_adoption(
            layout_, options_, members_, adopted_record({random_uuid()}, members),
            handover_to(VolumeClaim::adopting), request_.plan->of_kubeadm);
    }

    consensus::SetClaim handover_to(VolumeClaim claim) const {
        // Only the plan has shown that this member is the one of this machine.
        const MemberStatus own =
            request_.plan ? request_.plan->cluster.members[request_.plan->self.value].status
                          : MemberStatus{};
        return {claim, self_, {}, {}, running_member(own)};
    }

    Result<void> ask(VolumeClaim claim) {
        if (claim != VolumeClaim::adopting) {
            if (servers::is_marked_as_removed(layout_)) return {};
            if (!has_server(layout_))
                return refused(
                    "has lost its files, so the other agents cannot be informed; restart " +
                        unit_.name() + " and repeat this, or add --force",
                    layout_.root());
            if (!knows_other_agents() && !servers::ask_view(layout_)) return {};
        }
        servers::Token token = request_.join_token.value_or(servers::Token{});
        if (knows_other_agents() && (token.text.empty() || claim != VolumeClaim::adopting))
            token = {QUORATE_TRY(read_password(layout_.token()))};
        return servers::ask_for_handover(layout_, options_, token, handover_to(claim));
    }

    Result<void> restart(ServerAdoptionStep step) {
        held_.clear();
        facts_.has_restarted = true;
        restarted_at_ = clock::since_boot();
        // An etcd that has outlived its server would keep the data from the next one.
        if (facts_.running == Manager::none && has_server(layout_))
            QUORATE_TRY(servers::end_leftovers(layout_));
        if (pod_ && facts_.goal == Manager::owner) return {};  // the kubelet starts the pod
        return step == ServerAdoptionStep::stop ? unit_.stop() : unit_.restart();
    }

    Result<void> finish() {
        const std::string name = options_.name.empty() ? "this member" : options_.name;
        if (facts_.goal == Manager::quorate) return report_adoption(name);
        const bool was_removed = servers::is_marked_as_removed(layout_);
        if (auto released = release(); !released)
            return failure_of(FailureCause::other,
                              text_of(released.error()) + "; " + name +
                                  " runs without Quorate. Repeat quorate adopt undo");
        const std::string outcome =
            pod_ ? pod_->outcome_of_undo(name, facts_)
                 : unit_.name() + " starts " + name + " without Quorate again" +
                       (was_removed ? "; that member was removed, so it is stopped. Disable the "
                                      "unit, or move "
                                      "its data away and run quorate adopt add"
                        : !facts_.has_data
                            ? "; its data is lost, or is not what this member last ran with, so it "
                              "is stopped. If you have restored all members yourself, start it. If "
                              "the others serve, remove the member with etcdctl, and add it again"
                        : has_migration_mark(now_.own.accused)
                            ? "; a migration has closed it, so it still refuses writes. If it is "
                              "no longer "
                              "needed: systemctl disable --now " +
                                  unit_.name()
                        : facts_.own_serves
                            ? ""
                            : ", and it does not serve; see journalctl --unit " + unit_.name());
        if (cause_) return failure_of(FailureCause::other, text_of(*cause_) + "; " + outcome);
        std::cout << outcome << "\nQuorate's files are in "
                  << (layout_.root() / "set-aside").string() << std::endl;
        if (etcd_)
            if (const auto kept = etcd_->data_directory() / "set-aside";
                !kept_in(kept).value_or(std::vector<Kept>()).empty())
                std::cout << "etcd's data from before a repair or a restore stays in "
                          << kept.string() << " until you delete it" << std::endl;
        std::cout << "a backup that Quorate has made ends with the last adopted member"
                  << std::endl;
        return {};
    }

    Result<void> release() {
        Result<void> released;
        Polling(request_.timeout, step_pause * 5).until([&] {
            released = ask(VolumeClaim::foreign);
            return released || facts_.is_forced || released.error().kind == FailureKind::refused;
        });
        if (!released && !facts_.is_forced) return released;
        if (!released)
            warn(
                "the other agents still take this member for adopted, and may replace it when it "
                "is down; adopt it again, or run quorate adopt undo on their machines too");
        if (released && knows_other_agents()) QUORATE_TRY(servers::confirm_removal(layout_));
        if (pod_) QUORATE_TRY(remove_pod_unit());
        if (present(layout_.root())) QUORATE_TRY(servers::set_stopped_server_aside(layout_));
        QUORATE_TRY(servers::unmark(layout_));
        QUORATE_TRY(forget_password());
        if (pod_) QUORATE_TRY(forget_pod_unit());
        return forget_service();
    }

    // The other agents need a moment to count the last server, and status is what a person runs
    // next.
    void await_settling() const {
        const auto cluster = std::make_unique<ServerRemote>(layout_);
        Polling(seconds(10), milliseconds(500)).until([&] {
            const auto status = cluster->status();
            return !status || is_healthy(*status);
        });
    }

    Result<void> report_adoption(const std::string& name) const {
        if (!is_adopting(record_)) await_settling();
        std::cout << name << " is adopted: " << adoption_progress(*record_) << ". "
                  << (is_adopting(record_) ? "Quorate replaces no member until all are."
                                           : "Quorate looks after the cluster; see quorate status.")
                  << std::endl;
        return {};
    }

    Result<void> give_up(const std::string& because) const {
        const std::string why = trouble_ ? text_of(*trouble_) : "it still " + shown_;
        const bool is_untouched = !facts_.is_claimed && !cause_ && facts_.configured != facts_.goal;
        if (cause_) warn(text_of(*cause_));
        return failure_of(
            is_untouched ? FailureCause::refusal : FailureCause::other,
            because + ": " + why + "; " +
                (is_untouched ? (pod_ ? "etcd" : unit_.name()) + " is as before"
                              : std::string("repeat quorate adopt ") +
                                    (facts_.goal == Manager::quorate ? "apply" : "undo")) +
                (facts_.goal == Manager::owner
                     ? ". With --force, undo waits for no other member or agent"
                     : ""));
    }

    // What may work later is tried until the time is over.
    void note_failure(const Failure& failure) {
        const bool is_news = !trouble_ || trouble_->what != failure.what;
        trouble_ = failure;
        facts_.has_failed |= failure.kind == FailureKind::refused;
        if (facts_.has_failed) return;
        if (is_news) std::cout << "  waiting: " << text_of(failure) << std::endl;
        pause();
    }

    void show(const std::string& because) {
        if (std::exchange(shown_, because) != because) std::cout << because << std::endl;
    }

    static void pause() {
        Polling polling(step_pause * 2, step_pause);
        std::ignore = polling.next() && polling.next();
    }

    const EtcdUnit& unit_;
    const machine::Layout& layout_;
    const AdoptionRequest request_;

    std::optional<agent::OwnersEtcd> etcd_;
    std::vector<ReplicaAddress> members_;
    Ordinal self_;
    servers::ServerOptions options_;
    servers::HeldPorts held_;

    std::optional<PodHandover> pod_;
    ServerAdoptionFacts facts_;
    Members now_;
    std::optional<ClusterRecord> record_;
    Instant deadline_;
    Instant restarted_at_;
    pid_t former_pid_ = 0;  // of the unit, before its restart
    std::string shown_;
    std::optional<Failure> trouble_;  // the last one
    std::optional<Failure> cause_;    // why an adoption goes back
};

}  // namespace

std::vector<std::string> run_words(const EtcdUnit& unit, const machine::Layout& layout) {
    return {installed_program(), "adopt", "run", "--unit", unit.name(), "--dir", layout.root()};
}

Result<void> put_agent_into(const EtcdUnit& unit, const machine::Layout& layout,
                            const agent::OwnersEtcd& etcd, SystemUser user) {
    agent::OwnersAccess access = etcd.start().access;
    QUORATE_TRY(give_to_service(layout, user));
    if (const auto& login = etcd.keys().login) {
        QUORATE_TRY(keep_password(login->password, user));
        access.password_file = kept_password();
    }
    std::vector<std::string> words = run_words(unit, layout);
    std::ranges::move(access_words(access), std::back_inserter(words));
    return unit.start_quorate_with(words);
}

Result<void> hand_over_member(const EtcdUnit& unit, const machine::Layout& layout,
                              AdoptionRequest request) {
    const bool had_directory = present(layout.root());
    const Result<void> done = MemberAdoption(unit, layout, std::move(request)).run();
    if (!done && !had_directory) remove_data_directory(layout);
    return done;
}

}  // namespace quorate::cli
