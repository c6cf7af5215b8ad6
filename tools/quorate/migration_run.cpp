#include "tools/quorate/migration_run.hpp"

#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdlib>
#include <future>
#include <iostream>
#include <nlohmann/json.hpp>
#include <sstream>
#include <thread>

#include "adapters/clock/clock.hpp"
#include "adapters/migration/repeater.hpp"
#include "adapters/revisions/snapshot_writer.hpp"
#include "core/explain.hpp"
#include "tools/quorate/from_snapshot.hpp"
#include "tools/quorate/give_up.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/migration_source.hpp"
#include "tools/quorate/remote/agents.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/replace_content.hpp"
#include "tools/quorate/umask.hpp"

namespace quorate::cli {
namespace {

volatile std::sig_atomic_t migration_is_interrupted = 0;

class RealMigration final : MigrationPorts {
  public:
    RealMigration(const machine::Layout& layout, MigrationState& state, migration::Source& source,
                  Span timeout)
        : layout_(layout), state_(state), source_(source), timeout_(timeout) {}

    Exit run_command(bool aborts) {
        auto& commands = state_.commands;
        if (commands.size() >= commands_kept) commands.erase(commands.begin());
        commands.push_back({state_.phase, aborts, {}, {}});
        const MigrationPhase reached = run_migration(state_.phase, aborts, *this);
        // Only the journal is new in it, which no later command depends on.
        static_cast<void>(write_migration(layout_, state_));
        if (reached != (aborts ? MigrationPhase::aborted : MigrationPhase::done))
            return exit_ == Exit::ok ? Exit::failed : exit_;
        if (aborts) {
            std::cout << source_.name() << " accepts writes as before" << std::endl;
            return Exit::ok;
        }
        // Without it, a key of Quorate's would stay in the cluster for ever.
        static_cast<void>(target_->erase(migration::unused_revision_key, ask_deadline));
        std::cout << source_.name() << " is at revision " << state_.revision.value
                  << " and refuses writes; the new cluster has the same data"
                  << (state_.source.give_up.empty() ? "" : " except for what was given up,")
                  << " and was ready " << (clock::since_boot() - closed_).us / 1000
                  << " ms after writes were blocked" << std::endl;
        return Exit::ok;
    }

  private:
    static constexpr std::size_t commands_kept = 10;
    static constexpr std::size_t records_kept = 1000;  // of each command
    // Of the new cluster. An election takes seconds, and a member that is replaced a minute.
    static constexpr Span outage_max = minutes(2);
    static constexpr Span outage_while_closed_max = seconds(30);  // no client can write meanwhile

    Saved save(MigrationPhase phase) override {
        const MigrationPhase before = std::exchange(state_.phase, phase);
        const auto written = write_migration(layout_, state_);
        if (written) return Saved::yes;
        state_.phase = before;
        give_up(written.error());
        return written.error().kind == FailureKind::unknown ? Saved::unknown : Saved::no;
    }

    void journal(const MigrationRecord& record) override {
        if (MigrationCommand& own = state_.commands.back(); own.records.size() < records_kept) {
            own.records.push_back(record);
            own.times.push_back(clock::wall());
        }
        for (const RuleId rule : record.rules)
            if (std::exchange(printed_, rule) != rule) std::cout << because_of(rule) << std::endl;
    }

    TaskEnded run(MigrationTask task) override {
        TaskEnded ended = carry_out(task);
        ended.stop_requested = migration_is_interrupted != 0;
        return ended;
    }

    TaskEnded carry_out(MigrationTask task) {
        switch (task) {
            case MigrationTask::check_target: {
                const auto empty = empty_cluster(layout_, cluster_status(layout_));
                return empty ? TaskEnded{} : give_up(empty.error(), Exit::refused);
            }
            case MigrationTask::copy:
                return copy();
            case MigrationTask::follow:
                return follow();
            case MigrationTask::compare:
                return end_of(on_target<void>([&] { return repeater_->compare(*target_); }));
            case MigrationTask::close:
                closed_ = clock::since_boot();
                return end_of(on_source<Revision>([&] { return source_.close(); }));
            case MigrationTask::check_fence:
                return end_of(on_source<Revision>([&]() -> Result<Revision> {
                    const auto agreed = agreed_losses(source_, state_.source.give_up);
                    return agreed ? source_.closed_at() : tl::unexpected(agreed.error());
                }));
            case MigrationTask::reopen:
                return end_of(source_.reopen());
            case MigrationTask::empty_target:
                // Only the authentication of the copy goes.
                return fill([](const auto& to) { return revisions::SnapshotWriter(to).finish(); },
                            {LossKind::authentication});
        }
        return {TaskOutcome::failed};
    }

    TaskEnded give_up(const Failure& why, Exit exit = Exit::failed) {
        exit_ = fail(exit_of(why, exit), why);
        return {TaskOutcome::failed};
    }
    TaskEnded end_of(const Result<void>& done) {
        return done ? TaskEnded{} : give_up(done.error());
    }
    TaskEnded end_of(const Result<Revision>& at) {
        return at ? TaskEnded{TaskOutcome::done, *at} : give_up(at.error());
    }

    // A database may take longer to restart than a lease lives: that of an API server lasts 15 s.
    template <class T>
    Result<T> on_source(const std::function<Result<T>()>& call) {
        auto result = std::async(std::launch::async, call);
        while (result.wait_for(std::chrono::milliseconds(500)) != std::future_status::ready)
            repeater_->renew_leases(*target_);
        return result.get();
    }

    // Moves on to the next leader when the member fails.
    template <class T>
    Result<T> on_target(const std::function<Result<T>()>& call) {
        const Span limit = is_switching(state_) ? outage_while_closed_max : outage_max;
        Result<T> result = call();
        const Instant failed_at = clock::since_boot();
        while (!result && result.error().kind == FailureKind::unavailable &&
               migration_is_interrupted == 0 && clock::since_boot() < failed_at + limit) {
            std::this_thread::sleep_for(look_period);  // nothing announces a new leader
            if (const auto leader = leading_member(layout_, cluster_status(layout_)))
                target_ = leader->client;
            result = call();
        }
        return result;
    }

    // Gives the new cluster this content instead of its own.
    TaskEnded fill(const RestoredVolume::Write& write, const Consent& consent) {
        const auto setup = read_setup(layout_.setup());
        if (!setup) return give_up(setup.error());
        if (!*setup) return give_up(refused("is missing; run quorate up", layout_.setup()).value());
        auto place = place_on_one_machine(layout_, **setup);
        if (!place) return give_up(place.error(), Exit::usage);
        RestoredVolume volume(std::move(*place));
        if (auto made = volume.prepare_unchanged(write, consent); !made)
            return give_up(made.error());
        const auto remember = [&](std::uint32_t replicas) {
            state_.replicas = replicas;
            return write_migration(layout_, state_);
        };
        exit_ = replace_content(
            layout_, volume, {"replaced-by-migration", state_.replicas, remember, [] {}, timeout_});
        return {exit_ == Exit::ok ? TaskOutcome::done : TaskOutcome::failed};
    }

    TaskEnded copy() {
        std::atomic<bool> is_copied = false;
        std::promise<void> over;
        // The first replica serves, and lets leases end, long before all of them do.
        std::thread renewing([&, end = over.get_future()] {
            while (end.wait_for(look_period) == std::future_status::timeout) {
                if (!is_copied) continue;
                const auto member = leading_member(layout_, cluster_status(layout_));
                if (member) repeater_->renew_leases(*member->client);
            }
        });
        const auto write = [&](const auto& to) -> Result<void> {
            auto repeater = migration::Repeater::begin(source_, to);
            if (!repeater) return tl::unexpected(repeater.error());
            repeater_ = std::move(*repeater);
            is_copied = true;
            return {};
        };
        const TaskEnded filled = fill(write, state_.source.give_up);
        over.set_value();
        renewing.join();
        if (filled.outcome != TaskOutcome::done) return filled;
        const auto leader = leading_member(layout_, cluster_status(layout_));
        if (!leader) return give_up(leader.error());
        target_ = leader->client;
        return {TaskOutcome::done, state_.revision = repeater_->reached()};
    }

    TaskEnded follow() {
        const auto needs_copy = [](const std::string& why) {
            warn(why);
            return TaskEnded{TaskOutcome::needs_copy};
        };
        const auto news = on_source<migration::News>([&] { return source_.news(Span{}); });
        if (!news && news.error().kind == FailureKind::refused)
            return needs_copy(text_of(news.error()));
        if (!news) return give_up(news.error());
        // Saved first, so that after a kill every later revision is known to be a client's.
        if (!news->changes.empty()) {
            state_.revision = news->changes.back().revision;
            if (auto saved = write_migration(layout_, state_); !saved)
                return give_up(saved.error());
        }
        const Instant began = clock::since_boot();
        const auto repeated = on_target<bool>([&] { return repeater_->repeat(*target_, *news); });
        if (!repeated) return give_up(repeated.error());
        if (!*repeated)
            return needs_copy(source_.name() + ": has a change that is too large for one request");
        const Span took = clock::since_boot() - began;
        if (state_.phase == MigrationPhase::following) repeater_->renew_leases(*target_);
        return {TaskOutcome::done, state_.revision, took};
    }

    const machine::Layout& layout_;
    MigrationState& state_;
    migration::Source& source_;
    Span timeout_;
    std::optional<migration::Repeater> repeater_;
    std::shared_ptr<etcd::Client> target_;
    Instant closed_;  // since boot
    RuleId printed_{};
    Exit exit_ = Exit::ok;  // of the last failure
};

}  // namespace

Exit run_migration_command(const machine::Layout& layout, MigrationState& state, bool aborts,
                           migration::Source& source, Span timeout, const std::string& then) {
    for (const int number : {SIGTERM, SIGINT})
        std::signal(number, [](int) { migration_is_interrupted = 1; });
    // It lives until `then` has run: freeing its memory first would lengthen the stop.
    RealMigration migration(layout, state, source, timeout);
    const Exit ended = migration.run_command(aborts);
    return ended == Exit::ok ? run_then(then) : ended;
}

Exit run_then(const std::string& command) {
    if (command.empty()) return Exit::ok;
    std::cout << "running: " << command << std::endl;
    // The command may write files that a service reads as another user.
    std::ostringstream script;
    script << "umask " << std::oct << use_private_umask() << "\n" << command;
    const int status = std::system(script.str().c_str());
    if (status == 0) return Exit::ok;
    return fail(
        Exit::failed,
        "the migration is done, but this command failed: " + command +
            "; start the control plane with its new store now, or retry with a different --then");
}

Result<void> must_have_no_client_writes(const machine::Layout& layout,
                                        const MigrationState& state) {
    if (state.phase != MigrationPhase::following && state.phase != MigrationPhase::closing)
        return {};
    const auto member = leading_member(layout, cluster_status(layout));
    if (!member || member->client->status(ask_deadline).revision <= state.revision) return {};
    const auto answer = member->client->changes(Revision{state.revision.value + 1}, seconds(2));
    const auto* changes = std::get_if<std::vector<etcd::Change>>(&answer);
    // Leases that expire delete their keys.
    if (changes != nullptr && !changes->empty() &&
        std::all_of(changes->begin(), changes->end(), [](const auto& one) { return one.deletes; }))
        return {};
    return refused(
        "a client has written to this cluster since the migration was interrupted, and a new copy "
        "would overwrite those writes; stop the client, then set its writes aside with: quorate "
        "migrate abort" +
            in_dir(layout),
        layout.root());
}

void erase_unused_revision_key(const machine::Layout& layout) {
    if (const auto member = leading_member(layout, cluster_status(layout)))
        static_cast<void>(member->client->erase(migration::unused_revision_key, ask_deadline));
}

Result<ServingMember> empty_cluster(const machine::Layout& layout, const nlohmann::json& status) {
    auto member = serving_member(layout, status);
    if (!member) return member;
    const auto keys = member->client->keys("", seconds(30));
    const auto* found = std::get_if<std::vector<std::string>>(&keys);
    if (found == nullptr)
        return unavailable("etcd did not list its keys; see quorate status", layout.root());
    if (found->empty()) return member;
    return refused(
        "already contains keys, which the migration would overwrite; use an empty cluster: quorate "
        "up --dir ANOTHER",
        layout.root());
}

}  // namespace quorate::cli
