#include "tools/quorate/server/migration.hpp"
#include "tools/cli/replica_names.hpp"

#include <algorithm>
#include <csignal>
#include <future>
#include <nlohmann/json.hpp>

#include "adapters/clock/clock.hpp"
#include "adapters/config/quota.hpp"
#include "adapters/config/settings.hpp"
#include "adapters/migration/client_switch.hpp"
#include "adapters/migration/etcd_source.hpp"
#include "adapters/migration/open_source.hpp"
#include "adapters/migration/repeater.hpp"
#include "adapters/migration/run.hpp"
#include "adapters/places/pod/adoption.hpp"
#include "adapters/revisions/snapshot_writer.hpp"
#include "adapters/server/peers/local_files.hpp"
#include "adapters/server/setup/generations.hpp"
#include "adapters/server/setup/setup.hpp"
#include "adapters/status/findings.hpp"
#include "core/rules/migrated_source.hpp"
#include "core/rules/migration_mark.hpp"
#include "core/rules/shared_migration.hpp"
#include "tools/quorate/accept_loss.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/migration/claim.hpp"
#include "tools/quorate/migration/report.hpp"
#include "tools/quorate/places/local.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/operation.hpp"
#include "tools/quorate/server/source_watch.hpp"

namespace quorate::cli {
namespace {

volatile std::sig_atomic_t migration_is_interrupted = 0;

// The cluster serves while it is filled, so the changes of the source are repeated in it.
class RunningCluster final : public migration::MigrationTarget {
  public:
    RunningCluster(const machine::Layout& layout, const migration::MigrationRequest& request,
                   migration::MigrationState& state)
        : layout_(layout), request_(request), state_(state) {}

    // From now on a run only takes the steps that leave clients with a store.
    void stop() { is_stopped_ = true; }
    bool was_refused() const { return was_refused_; }
    Span writes_blocked_for() const { return ready_at_ - closing_at_; }

    // Refused: the new cluster of an interrupted migration is in use, for example by an API server
    // that restarted with its new configuration.
    Result<void> must_have_no_client_writes(etcd::Client& member) {
        if (!has_client_writes(member, member.status(ask_deadline).revision)) return {};
        was_refused_ = true;
        return refused(
            "a client has written to this cluster since the migration was interrupted, and a new "
            "copy would overwrite those writes; stop the client, then set its writes aside with: " +
                migrate_command(layout_, "abort"),
            layout_.root());
    }

  private:
    // Of the new cluster. An election takes seconds, and a member that is replaced a minute.
    static constexpr Span outage_max = minutes(2);
    static constexpr Span outage_while_closed_max = seconds(30);  // no client can write meanwhile

    // An API server that --then has started writes its lease within this time.
    static constexpr Span first_write_within = seconds(15);

    // A shorter wait for the cluster is part of every restore.
    static constexpr Span explains_wait_after = seconds(10);

    // True also when the changes up to `newest` cannot be read.
    bool has_client_writes(etcd::Client& member, Revision newest) const {
        if (state_.revision == Revision{} || newest <= state_.revision) return false;
        for (Revision seen = state_.revision; seen < newest;) {
            const auto answer = member.changes(Revision{seen.value + 1}, seconds(2));
            const auto* changes = std::get_if<std::vector<etcd::Change>>(&answer);
            // Leases that expire delete their keys.
            if (changes == nullptr || changes->empty() ||
                !std::ranges::all_of(*changes, &etcd::Change::deletes))
                return true;
            seen = changes->back().revision;
        }
        return false;
    }

    bool stop_requested() override {
        const auto now = files_.read_request();
        return is_stopped_ || migration_is_interrupted != 0 ||
               (now && (!*now || (*now)->id != request_.id));
    }
    bool is_unattended() override { return !request_.then.empty() && !switch_.is_attended(); }
    bool runs() override {
        return state_.revision != Revision{} || source_needs_watching(state_.phase);
    }

    // The first phase is shared by check_empty(), and the last ones with the result.
    Result<void> share(MigrationPhase phase) override {
        if (phase == MigrationPhase::planned || phase == MigrationPhase::done ||
            phase == MigrationPhase::aborted)
            return {};
        auto shared = share_phase(layout_, state_, phase, Claiming::holds);
        return must_be_shared_first(phase) ? shared : Result<void>();
    }

    Result<void> await_claim(Claiming claiming) {
        return await_cluster("a majority of the servers", [&]() -> Result<bool> {
            const auto shared = share_phase(layout_, state_, state_.phase, claiming);
            if (shared || shared.error().kind != FailureKind::refused) return shared.has_value();
            return std::unexpected(shared.error());
        });
    }

    Result<Ended> check_empty() override {
        QUORATE_TRY(switch_.forget());
        const ServingMember leader = QUORATE_TRY(await_leader());
        // The first check keeps the claim of a migration that has filled the cluster. Only the
        // second one comes after every migration of another server.
        auto empty = must_be_empty(layout_, leader);
        if (empty) empty = await_claim(Claiming::begins);
        if (empty) empty = must_be_empty(layout_, leader);
        was_refused_ = !empty && empty.error().kind == FailureKind::refused;
        QUORATE_TRY(empty);
        return Ended{};
    }

    Result<Ended> copy(migration::Source& source) override {
        const ServingMember member = QUORATE_TRY(await_leader());
        QUORATE_TRY(must_have_no_client_writes(*member.client));
        filled_ = {};
        closed_.reset();
        const auto write = [&](const std::filesystem::path& to) -> Result<void> {
            repeater_ = QUORATE_TRY(migration::Repeater::begin(source, to));
            return {};
        };
        const AuthStep auth = QUORATE_TRY(restore(
            "copy of " + source.name(), write, state_.source.accepted_losses, member.origin.epoch));
        const ServingMember leader = QUORATE_TRY(await_leader());
        leader_ = leader.client;
        filled_ = leader.origin.etcd_cluster;
        return Ended{{TaskOutcome::done, state_.revision = repeater_->reached()},
                     auth == AuthStep::admit_agents ? agent::admission_in_words() : ""};
    }

    Result<Ended> make_empty() override {
        const auto write = [](const auto& to) { return revisions::SnapshotWriter(to).finish(); };
        // Only the authentication of the copy goes.
        QUORATE_TRY(restore("an empty store", write, {LossKind::authentication}));
        return Ended{};
    }

    Result<Ended> follow(migration::Source& source) override {
        Result<migration::News> news;
        during([&] { news = source.news(Span{}); });
        if (!news && news.error().kind == FailureKind::refused)
            return Ended{{TaskOutcome::needs_copy}, text_of(news.error())};
        if (!news) return std::unexpected(news.error());
        // Saved first, so that after a kill every later revision is known to be a client's.
        if (!news->changes.empty()) {
            state_.revision = news->changes.back().revision;
            QUORATE_TRY(files_.write_state(state_));
        }
        const Instant began = clock::since_boot();
        if (!QUORATE_TRY(on_leader<bool>([&] { return repeat(*news); })))
            return Ended{{TaskOutcome::needs_copy},
                         source.name() +
                             ": has a change that no single request can repeat, such as a deletion "
                             "of keys whose names exceed 1.5 MiB"};
        const Span took = clock::since_boot() - began;
        if (state_.phase == MigrationPhase::following) {
            repeater_->renew_leases(*leader_);
            closing_at_ = clock::since_boot();
        }
        return Ended{{TaskOutcome::done, state_.revision, took}};
    }

    // While this machine stood still, another server may have ended the migration. A change of the
    // source must not get into what the cluster holds since.
    Result<bool> repeat(const migration::News& news) {
        if (!news.changes.empty()) {
            const MemberStatus now = leader_->status(ask_deadline);
            if (!now.answers) return unavailable("does not answer", "the new etcd");
            if (filled_ == ClusterId{}) filled_ = now.cluster_id;
            if (now.cluster_id != filled_)
                return refused("was restored or rebuilt during the migration", "the new etcd");
        }
        return repeater_->repeat(*leader_, news);
    }

    Result<Ended> compare(migration::Source& source) override {
        if (state_.phase == MigrationPhase::closing) {
            Result<revisions::LeaseTimes> without_keys;
            during([&, known = repeater_->leases_with_keys()] {
                without_keys = source.leases_except(known);
            });
            if (!without_keys) return std::unexpected(without_keys.error());
            QUORATE_TRY(
                on_leader<void>([&] { return repeater_->add_leases(*leader_, *without_keys); }));
        }
        QUORATE_TRY(on_leader<void>([&] { return repeater_->compare(*leader_); }));
        return Ended{};
    }

    Result<Ended> hand_over() override {
        if (!repeater_) {
            if (switch_.withdraw_offer()) return await_switch();
            // While this machine was off, a person may have switched the clients.
            // Only the answer of a closed cluster is final, and the rules ask again for that.
            if (closed_)
                return has_client_writes(*closed_->member, closed_->revision)
                           ? Ended{}
                           : Ended{{TaskOutcome::needs_copy}};
            const auto member = cluster_->member(MemberChoice::leader);
            if (!member ||
                !has_client_writes(*member->client, member->client->status(ask_deadline).revision))
                return Ended{{TaskOutcome::needs_copy}};
            return Ended{};
        }
        // Without it, a key of Quorate's would stay in the cluster for ever.
        static_cast<void>(leader_->erase(migration::unused_revision_key, ask_deadline));
        ready_at_ = clock::since_boot();
        const auto offered = request_.then.empty() ? switch_.finish_by_hand() : switch_.offer();
        during([&] { switch_.await_taker(); });
        if (switch_.withdraw_offer()) return await_switch();
        QUORATE_TRY(offered);
        return unavailable("the command that was to run --then has ended, or is suspended", "");
    }

    Result<Ended> close() override {
        const bool is_needed = state_.phase >= MigrationPhase::switching;
        // Also a run that must stop tries once.
        Result<void> closed = close_once(is_needed);
        Polling polling(*cluster_, std::min(request_.timeout, outage_max));
        while (!closed && is_needed && !stop_requested() && polling.next())
            closed = close_once(is_needed);
        if (closed) return Ended{};
        std::string what =
            "the new cluster may still accept writes (" + text_of(closed.error()) + ")";
        if (is_needed)
            what +=
                ", so the old store stays closed; bring the new cluster back, and repeat this "
                "command. Only if that cluster is gone for good, run with the options of your "
                "plan: " +
                migrate_command(layout_, "abort", " " + as_word(state_.source.place));
        return unavailable(what, "");
    }

    Result<void> close_once(bool is_needed) {
        const ServingMember leader = QUORATE_TRY(cluster_->member(MemberChoice::leader));
        if (!is_needed) QUORATE_TRY(must_hold_own_copy(leader));
        QUORATE_TRY(migration::close_own_cluster(
            *leader.client,
            state_.phase == MigrationPhase::reverting ? reverted_mark : outdated_mark));
        const Revision last =
            QUORATE_TRY(migration::etcd_source(leader.client, "the new etcd")->last_write());
        closed_ = {leader.client, last};
        repeater_.reset();
        return {};
    }

    // An alarm would hold up a restore that runs, and must not hit what another server or a person
    // has put into the cluster since.
    Result<void> must_hold_own_copy(const ServingMember& member) {
        const auto last = QUORATE_TRY(last_operation(*cluster_));
        if (last && !has_ended(*last) && std::holds_alternative<Restore>(last->what))
            return unavailable("a restore is running", "");
        if (others_migration(layout_) ||
            (filled_ != ClusterId{} && filled_ != member.origin.etcd_cluster))
            return refused("it no longer holds the copy of this migration", "");
        return {};
    }

    Result<Ended> open(const migration::OpenSource& source) override {
        const ServingMember leader = QUORATE_TRY(await_leader());
        const auto own = migration::etcd_source(leader.client, "the new etcd");
        if (!QUORATE_TRY(own->is_closed())) return Ended{};
        migration::Source& old = *QUORATE_TRY(source());
        if (!QUORATE_TRY(old.is_closed()))
            return Ended{{}, old.name() + " accepts writes, so the new cluster stays closed"};
        QUORATE_TRY(own->reopen());
        return Ended{};
    }

    // Fails if --then has failed or was killed, and no client has switched. In any doubt the switch
    // counts, because two stores that accept writes would split the data.
    Result<Ended> await_switch() {
        const migration::FolderChanges changes(files_.folder());
        for (; switch_.is_unfinished() && switch_.is_running(); changes.await(milliseconds(200)))
            if (request_.aborts || stop_requested()) return Ended{};
        if (!switch_.is_unfinished() || !stays_unused() || !switch_.mark_as_failed())
            return Ended{};
        return unavailable(
            "--then has not succeeded, and no client has written to the new cluster; undo what "
            "--then has changed, so that the clients use the old store",
            "");
    }

    // True: the leader confirms that no client has written, also after `first_write_within`.
    bool stays_unused() {
        const auto leader = await_leader();
        const migration::FolderChanges changes(files_.folder());
        const Instant deadline = clock::since_boot() + first_write_within;
        for (; leader && !stop_requested(); changes.await(milliseconds(500))) {
            const bool is_last = clock::since_boot() >= deadline;
            const MemberStatus status = leader->client->status(ask_deadline);
            if (has_client_writes(*leader->client, status.revision)) return false;
            if (is_last) return status.serves;
        }
        return false;
    }

    // A database may take longer to restart than a lease lives: an API server's lease lasts 15 s.
    void during(const std::function<void()>& call) override {
        const auto called = std::async(std::launch::async, call);
        while (called.wait_for(std::chrono::milliseconds(500)) != std::future_status::ready)
            if (repeater_) repeater_->renew_leases(*leader_);
    }

    // Moves on to the next leader when the member fails.
    template <class T>
    Result<T> on_leader(const std::function<Result<T>()>& call) {
        Result<T> result = call();
        Polling polling(*cluster_, may_be_closed(state_) ? outage_while_closed_max : outage_max);
        while (!result && result.error().kind == FailureKind::unavailable && !stop_requested() &&
               polling.next()) {
            if (const auto leader = cluster_->member(MemberChoice::leader))
                leader_ = leader->client;
            result = call();
        }
        return result;
    }

    // `look` says whether it has come.
    Result<void> await_cluster(const std::string& what, const std::function<Result<bool>()>& look) {
        Polling polling(*cluster_, request_.timeout);
        const Instant explains_from = clock::since_boot() + explains_wait_after;
        while (!stop_requested() && polling.next()) {
            const bool is_over = QUORATE_TRY(look());
            note_wait(is_over || clock::since_boot() < explains_from ? "" : obstacle());
            if (is_over) return {};
        }
        if (stop_requested()) return unavailable("the migration was interrupted", "");
        if (polling.cluster_has_stopped() && is_pod(layout_))
            return unavailable("its agent has stopped; see " + cluster_->command("status"),
                               "pod 0");
        if (polling.cluster_has_stopped())
            return unavailable("is not running; start it: " + start_command(layout_),
                               layout_.root());
        return unavailable("timed out waiting for " + what + "; see " + cluster_->command("status"),
                           "");
    }

    // What the cluster cannot repair by itself. Empty: nothing is known.
    std::string obstacle() {
        std::string found;
        for (const Finding& problem : cluster_->status().value_or(ClusterStatus()).problems)
            if (problem.topic == Topic::agent || problem.topic >= Topic::quorum)
                found = with_names(agent::headline_of(problem));
        return found;
    }

    void note_wait(const std::string& obstacle) {
        if (std::exchange(state_.waits_for, obstacle) != obstacle)
            static_cast<void>(files_.write_state(state_));  // only people read it
    }

    // An earlier run may have left its restore to the agents. A lost keeper's restore never ends.
    Result<void> await_no_operation() {
        return await_cluster("the end of another operation", [&]() -> Result<bool> {
            const auto last = last_operation(*cluster_);
            if (!last) return false;
            if (!*last || has_ended(**last)) return true;
            if (const auto* restore = std::get_if<Restore>(&(*last)->what);
                is_taken_over(state_) && restore && restore->keeps_revisions &&
                restore->seed != seed_)
                static_cast<void>(cancel_operation(*cluster_, (*last)->id));
            return false;
        });
    }

    Result<ServingMember> await_leader() {
        QUORATE_TRY(await_no_operation());
        Result<ServingMember> leader;
        QUORATE_TRY(await_cluster("a member that serves", [&]() -> Result<bool> {
            leader = cluster_->member(MemberChoice::leader);
            return leader.has_value();
        }));
        return leader;
    }

    // Has the agents replace the content of the cluster with the snapshot that `write` makes.
    // `epoch`: as in Operation, so that what a person restores meanwhile is not replaced.
    Result<AuthStep> restore(const std::string& title,
                             const std::function<Result<void>(const std::filesystem::path&)>& write,
                             const Consent& consent, Epoch epoch = {}) {
        QUORATE_TRY(await_no_operation());
        const agent::Seed seed = QUORATE_TRY(migration_seed(layout_));
        Operation request;
        request.id = new_operation_id();
        request.epoch = epoch;
        request.title = "migration: restore of " + title;
        // A lost keeper may have been the only member, and a person has removed it.
        request.what = Restore{
            .seed = seed_, .keeps_revisions = true, .without_quorum = is_taken_over(state_)};
        const auto stage = [&]() -> Result<AuthStep> {
            const auto staging = QUORATE_TRY(agent::Staging::begin_upload(seed.volume, request.id));
            QUORATE_TRY(write(staging.snapshot()));
            if (stop_requested()) return unavailable("the migration was interrupted", "");
            return staging.commit(
                seed, {.title = title, .keeps_revisions = true, .accepted_losses = consent});
        };
        const AuthStep auth = QUORATE_TRY(stage());
        // Until the restore is done, the cluster may hold either copy.
        state_.revision = repeater_ ? std::max(state_.revision, repeater_->reached()) : Revision{};
        QUORATE_TRY(files_.write_state(state_));
        QUORATE_TRY(await_claim(request_.aborts ? Claiming::aborts : Claiming::holds));
        QUORATE_TRY(request_operation(*cluster_, request));
        QUORATE_TRY(await_cluster("the restore", [&] { return is_done(request); }));
        QUORATE_TRY(await_cluster("all replicas to serve", [&]() -> Result<bool> {
            const auto status = cluster_->status();
            // The first replica serves, and lets leases end, long before all of them do.
            if (const auto member = cluster_->member(MemberChoice::leader); member && repeater_)
                repeater_->renew_leases(*member->client);
            return status && has_come({"steady", std::nullopt}, *status);
        }));
        return auth;
    }

    Result<bool> is_done(const Operation& request) {
        const auto last = last_operation(*cluster_);
        if (!last || !*last || (*last)->id != request.id || !has_ended(**last)) return false;
        if ((*last)->stage == OperationStage::done) return true;
        return refused((*last)->failure.empty() ? "was cancelled" : (*last)->failure,
                       request.title);
    }

    const machine::Layout& layout_;
    const migration::MigrationRequest& request_;
    migration::MigrationState& state_;
    const migration::MigrationFiles files_ = migration_files(layout_);
    const migration::ClientSwitch switch_{files_.folder()};
    const std::unique_ptr<Remote> cluster_ = local_remote(layout_);
    const Ordinal seed_ = migration_replica(layout_);
    std::optional<migration::Repeater> repeater_;
    std::shared_ptr<etcd::Client> leader_;
    struct Closed {
        std::shared_ptr<etcd::Client> member;
        Revision revision;
    };
    std::optional<Closed> closed_;  // by this process
    ClusterId filled_;              // the etcd cluster that began with the copy; 0: not known yet
    Instant closing_at_;            // since boot
    Instant ready_at_;
    bool is_stopped_ = false;
    bool was_refused_ = false;
};

class RequestedMigration {
  public:
    RequestedMigration(const machine::Layout& layout, const migration::MigrationRequest& request,
                       migration::MigrationState& state)
        : layout_(layout), request_(request), state_(state) {}

    // Saves the result before its memory is freed, which would lengthen the stop of writes.
    Result<void> serve() {
        // After `migrate finish`, a request that is refused must not begin the watch again.
        if (state_.phase != MigrationPhase::done)
            static_cast<void>(remove_tree(files_.unwatched()));
        const migration::MigrationResult ended = carry_out();
        if (ended.exit != 0 && migration_is_interrupted != 0) return {};
        // If this fails, the next process tries again.
        if (!source_needs_watching(state_.phase)) static_cast<void>(end_watch(layout_, state_));
        state_.result = ended;
        state_.waits_for.clear();
        // Without a majority, the others learn of it with the next request.
        static_cast<void>(share_result(layout_, state_));
        // If the disk is full, the command reports that the result is missing.
        static_cast<void>(files_.write_state(state_));
        return files_.retire(request_.id);
    }

  private:
    // A process that is killed again and again, perhaps for lack of memory, must not go on for
    // ever.
    static constexpr std::ptrdiff_t starts_max = 10;

    migration::MigrationResult success(std::string message) const {
        return {request_.id, 0, std::move(message)};
    }
    migration::MigrationResult result(FailureCause cause, std::string message) const {
        return {request_.id, exit_code_of(cause), std::move(message)};
    }
    migration::MigrationResult result(FailureCause cause, const Failure& failure) const {
        const bool is_refusal =
            cluster_.was_refused() || failure.cause == FailureCause::needs_consent;
        return result(is_refusal ? FailureCause::refusal : cause, text_of(failure));
    }

    Result<migration::Source*> source() {
        if (!source_)
            source_ = QUORATE_TRY(open_source(state_.source, scratch_.path(), kept_etcd(layout_)));
        return source_.get();
    }

    Result<void> run(bool aborts) {
        return run_migration_tasks(
            files_, state_, {request_.id, state_.phase, aborts}, [this] { return source(); },
            cluster_);
    }

    migration::MigrationResult carry_out() {
        // This server was off, and given up for lost. The source may have to stay closed.
        if (const auto other = others_migration(layout_); other && is_under_way(state_))
            return result(FailureCause::refusal, "another server has taken this migration over");
        if (!request_.aborts && request_.token != state_.token)
            return result(FailureCause::refusal,
                          "a newer plan has been made; run quorate migrate plan");
        if (request_.aborts) return abort();
        state_.then = request_.then;
        for (const LossKind kind : request_.accepted_losses)
            state_.source.accepted_losses.push_back(kind);
        if (state_.phase == MigrationPhase::done) return completed();
        if (auto possible = check_apply(); !possible)
            return result(FailureCause::refusal, possible.error());
        const bool is_hopeless =
            std::ranges::count(state_.runs, request_.id, &migration::MigrationRun::request) >=
            starts_max;
        if (is_hopeless) cluster_.stop();
        const auto ended = run(false);
        if (ended) return completed();
        if (is_hopeless)
            return result(FailureCause::other,
                          "the process of the migration ended unexpectedly " +
                              std::to_string(starts_max) + " times; see " +
                              (layout_.is_of_up() ? layout_.server_log().string()
                               : is_pod(layout_)  ? "the log of pod 0"
                                                  : "the log of this server"));
        return result(FailureCause::other, ended.error());
    }

    Result<void> check_apply() {
        if (state_.phase == MigrationPhase::switching) return {};
        // If the clients have moved by themselves, the source must stay closed.
        if (state_.phase == MigrationPhase::closing)
            if (const auto member = local_remote(layout_)->member(MemberChoice::leader))
                return cluster_.must_have_no_client_writes(*member->client);
        if (may_be_closed(state_)) return {};
        migration::Source& opened = *QUORATE_TRY(source());
        QUORATE_TRY(must_take_writes(opened, state_.source));
        QUORATE_TRY(agreed_losses(opened, state_.source.accepted_losses));
        return {};
    }

    migration::MigrationResult completed() const {
        if (!source_ || cluster_.writes_blocked_for() <= Span{})
            return success("the migration is complete");
        return success(
            source_->name() + " is at revision " + std::to_string(state_.revision.value) +
            " and refuses writes; the new cluster has the same data" +
            (state_.source.accepted_losses.empty() ? "" : " except for the accepted losses,") +
            " and was ready " + std::to_string(cluster_.writes_blocked_for().us / 1000) +
            " ms after writes were blocked");
    }

    migration::MigrationResult abort() {
        // The first run may find that the clients have switched, and then it ends.
        if (state_.phase == MigrationPhase::switching)
            if (auto ended = run(true); !ended) return result(FailureCause::other, ended.error());
        if (state_.phase == MigrationPhase::done && request_.token != state_.token)
            return result(FailureCause::refusal,
                          "this migration is already complete, and clients may have written to the "
                          "new cluster since. To use the old store again without these writes, add "
                          "--approve " +
                              state_.token);
        const bool reverts =
            state_.phase == MigrationPhase::done || state_.phase == MigrationPhase::reverting;
        // The new cluster is closed first, which must not leave the clients without any store.
        if (state_.phase == MigrationPhase::done)
            if (const auto opened = source(); !opened)
                return result(FailureCause::other, opened.error());
        if (auto ended = run(true); !ended) return result(FailureCause::other, ended.error());
        if (is_taken_over(state_))
            return success("the migration is cancelled; if the old store refuses writes, run: " +
                           command_to_reopen(state_.source.place));
        return success(state_.source.place + " accepts writes as before" +
                       (reverts ? "; the new cluster keeps its data, and refuses writes" : ""));
    }

    const machine::Layout& layout_;
    const migration::MigrationRequest& request_;
    migration::MigrationState& state_;
    const migration::MigrationFiles files_ = migration_files(layout_);
    const Scratch scratch_{scratch_path(migration_workplace(layout_), "migration")};
    std::unique_ptr<migration::Source> source_;
    RunningCluster cluster_{layout_, request_, state_};
};

// Only the agent knows the quota, which it derives from the size of the volume.
Result<agent::Seed> seed_in_pod(const machine::Layout& layout) {
    const auto cluster = local_remote(layout);
    const auto own = QUORATE_TRY(cluster->ask(Ordinal{0}, questions::Status{}));
    if (!own) return unavailable("is still starting; see " + cluster->command("status"), "pod 0");
    const bool is_owners = !pod::variable(pod::owners_etcd_variable).empty();
    const Bytes quota = own->self.agent.value_or(agent::AgentReport{}).quota;
    return agent::Seed{
        {kube::pod_data_dir}, quota == Bytes{} ? Bytes{UINT64_MAX} : quota, !is_owners, is_owners};
}

}  // namespace

Result<void> serve_migration_request(const machine::Layout& layout) {
    const migration::MigrationFiles files = migration_files(layout);
    const auto alone = QUORATE_TRY(machine::FileLock::wait(files.lock()));
    for (const int number : {SIGTERM, SIGINT})
        std::signal(number, [](int) { migration_is_interrupted = 1; });
    const auto request = files.read_request();
    auto state = files.read_state();
    if (request && !*request) return {};
    // The command reports a file that cannot be read.
    if (!request) return files.retire({});
    if (!state || !*state || (*state)->result.request == (*request)->id)
        return files.retire((*request)->id);
    take_surroundings(**request);
    return RequestedMigration(layout, **request, **state).serve();
}

Ordinal migration_replica(const machine::Layout& layout) {
    return servers::read_local_server(layout).value_or(servers::LocalServer{}).self.replica;
}

Result<agent::Seed> migration_seed(const machine::Layout& layout) {
    if (is_pod(layout)) return seed_in_pod(layout);
    const machine::Setup setup = QUORATE_TRY(kept_setup(layout));
    return agent::Seed{{layout.replica(migration_replica(layout))},
                       agent::quota_in_force(agent::extra_arguments_of(setup.choices)),
                       setup.tls};
}

Result<void> must_be_empty(const machine::Layout& layout, const ServingMember& member) {
    const auto keys = member.client->keys("", seconds(30));
    const auto* found = std::get_if<std::vector<std::string>>(&keys);
    if (found == nullptr)
        return unavailable("etcd did not list its keys; see quorate status", layout.root());
    if (found->empty()) return {};
    return refused(
        std::string(
            "already contains keys, which the migration would overwrite; use an empty cluster") +
            (layout.is_of_up() ? ": quorate up --dir ANOTHER" : ""),
        is_pod(layout) ? prompt_of_pod(layout).statefulset : layout.root().string());
}

}  // namespace quorate::cli
