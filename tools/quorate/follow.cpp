#include "tools/quorate/follow.hpp"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <future>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <thread>
#include <utility>
#include <vector>

#include "adapters/base/files.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/http/server.hpp"
#include "adapters/local/file_lock.hpp"
#include "adapters/metrics/backup.hpp"
#include "adapters/revisions/retention.hpp"
#include "adapters/revisions/schedule.hpp"
#include "adapters/revisions/snapshot.hpp"
#include "adapters/revisions/spool.hpp"
#include "adapters/revisions/tail_writer.hpp"
#include "tools/cli/duration.hpp"
#include "tools/quorate/agents.hpp"
#include "tools/quorate/create_snapshot.hpp"
#include "tools/quorate/drill.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/json_text.hpp"
#include "tools/quorate/member.hpp"
#include "tools/quorate/prune.hpp"

namespace quorate::cli {
namespace {

constexpr Span one_read = seconds(3);  // with the time to write, a change is stored within 5 s
// A member reads its whole store for a hash: half a second for each GB. The pause is longer where
// that would take more than this part of the time.
constexpr std::int64_t proving_part = 100;
constexpr Span reading_back = seconds(1);
constexpr Span catching_up = seconds(10);
constexpr Span pause_after_failure = minutes(5);
constexpr std::chrono::seconds usual_answer(1);  // of the store; a later one is not awaited

// A store that does not answer must not delay a stop for longer. What it lacks waits in the spool.
constexpr unsigned last_write_seconds = 10;

volatile std::sig_atomic_t stopping = 0;

void stop(int) {
    stopping = 1;
    ::alarm(last_write_seconds);
}
void give_up(int) {
    constexpr std::string_view line =
        "quorate: the backup store does not answer; the latest changes were not saved to it\n";
    static_cast<void>(::write(STDERR_FILENO, line.data(), line.size()) != 0);
    ::_exit(static_cast<int>(Exit::failed));
}

struct FollowArguments {
    std::string dir = default_dir();
    std::string store;
    std::string endpoint;
    std::string keys;
    std::vector<std::string> public_keys;
    std::string schedule = "24h";
    std::string prove_every = "5m";
    std::string metrics;
    std::string report;
    std::string keep;
    std::string drill;
    std::string etcd;
    std::string spool;
};

// For `quorate status`. Not durable: it says nothing after the machine went down.
void write_report(const std::string& file, const nlohmann::json& state) {
    if (file.empty()) return;
    const std::string beside = file + ".new";
    std::ofstream(beside) << json_line(state);
    std::error_code ignored;  // the next one follows in seconds
    std::filesystem::rename(beside, file, ignored);
}

// Answers GET /metrics while the backup runs.
class MetricsPage {
  public:
    MetricsPage(const MetricsPage&) = delete;
    MetricsPage& operator=(const MetricsPage&) = delete;
    explicit MetricsPage(const metrics::BackupMetrics& metrics) : metrics_(metrics) {}
    ~MetricsPage() {
        loop_.stop();
        if (thread_.joinable()) thread_.join();
    }

    Result<void> start(const std::string& address) {
        auto server =
            http::Server::start(loop_, address, {.answer = [this](const http::Call& call) {
                                    return call.path == "/metrics" ? page() : http::Page{404, ""};
                                }});
        if (!server) return tl::unexpected(server.error());
        server_ = std::move(*server);
        thread_ = std::thread([this] { loop_.run(); });
        return {};
    }

  private:
    http::Page page() const { return {200, metrics_.text(), "text/plain; version=0.0.4"}; }

    const metrics::BackupMetrics& metrics_;
    Loop loop_;
    std::unique_ptr<http::Server> server_;
    std::thread thread_;
};

struct Pace {
    revisions::Schedule snapshots;
    Span proofs;
    std::optional<revisions::Schedule> drills;
};

using revisions::Spool;

class Follower {
  public:
    // `store`: null when it cannot be opened yet.
    Follower(const FollowArguments& arguments, std::unique_ptr<store::ObjectStore> store,
             const Spool& spool, const Pace& pace, std::optional<revisions::Retention> keep,
             metrics::BackupMetrics& metrics)
        : arguments_(arguments),
          store_(std::move(store)),
          spool_(spool),
          former_(spool.noted()),
          pace_(pace),
          keep_(keep),
          drill_(pace.drills, arguments.store, arguments.etcd),
          metrics_(metrics),
          layout_(home_at(arguments.dir)),
          scratch_(scratch_path(std::filesystem::temp_directory_path(), "follow")) {}

    void run() {
        while (stopping == 0) {
            auto done = step();
            send();
            if (done) done = sent_;
            report(done ? "" : text_of(done.error()));
        }
        write_report();
        if (auto sent = deliver(); !sent) warn(text_of(sent.error()));
    }

  private:
    // A store may hang for longer than etcd keeps its changes. So when `call` takes long, another
    // thread spools them meanwhile: `call` must not change the tail or the member.
    template <class Call>
    std::invoke_result_t<Call> while_reading(const Call& call) {
        std::jthread reader;
        std::promise<void> ended;  // its destruction, just before the join, wakes the reader
        reader = std::jthread([this, end = ended.get_future()] {
            std::chrono::microseconds patience(one_read.us);
            while (end.wait_for(patience) == std::future_status::timeout && spool_next_changes())
                patience = {};
        });
        return call();
    }

    // False: something is wrong, which the next step finds again and handles.
    bool spool_next_changes() {
        if (stopping != 0 || !tail_ || !member_ || tail_->is_full() || is_another_cluster())
            return false;
        auto answer = member_->client->changes(tail_->reached(), one_read);
        auto* changes = std::get_if<std::vector<etcd::Change>>(&answer);
        if (changes == nullptr || !tail_->take(*member_->client, std::move(*changes))) return false;
        return !tail_->is_due() || write_to_spool().has_value();
    }

    Result<void> step() {
        if (!member_) {
            auto found = arguments_.endpoint.empty()
                             ? serving_member(layout_, cluster_status(layout_))
                             : member_at(arguments_.endpoint, arguments_.keys, scratch_.path());
            if (!found) return tl::unexpected(found.error());
            auto protection = protection_of(*found, arguments_.public_keys);
            if (!protection) return tl::unexpected(protection.error());
            protection_ = std::move(*protection);
            member_ = std::move(*found);
        }
        if (!tail_) resume();
        if (tail_ && lacks_snapshot_)
            return begin_again(tail_->snapshot().name + " was deleted from the store");
        const bool due = !tail_ || (can_ask() && clock::since_boot() >= next_try_ &&
                                    clock::wall() >= next_snapshot_);
        if (due)
            if (auto begun = begin(); !begun) {
                next_try_ = clock::since_boot() + pause_after_failure;  // the last one goes on
                return begun;
            }
        if (is_another_cluster()) return begin_again("the cluster was restored or replaced");
        if (!tail_->is_full())
            if (auto read = this->read(); !read) return read;
        if (!tail_) return {};
        if (tail_->is_due())
            if (auto written = write(); !written) return written;
        if (can_ask() && !while_reading([&] { return drill_.step(tail_->snapshot(), *store_); }))
            return begin_again(tail_->snapshot().name + " cannot be restored");
        const bool can_prove = can_ask() && tail_->can_prove();
        return can_prove && clock::since_boot() >= next_proof_ ? prove() : Result<void>();
    }

    std::string snapshot_name() const { return tail_ ? tail_->snapshot().name : ""; }
    bool can_ask() const { return sent_ && !sending_.valid(); }

    // The store may be away for longer than etcd keeps its changes. So they are read on where the
    // program before this one ended, until the store answers and begin() looks at what that has.
    void resume() {
        if (!former_) return;
        stored_until_ = former_->stored_until;
        const auto former = *std::exchange(former_, {});
        send();
        if (sent_) return;
        tail_ = revisions::TailWriter::go_on(former, protection_);
        if (is_another_cluster() || !can_continue(former.snapshot, member_->origin, protection_))
            tail_.reset();
    }

    Result<void> write_to_spool() {
        const auto files = spool_.open();
        return note_written(files ? tail_->write(**files) : tl::unexpected(files.error()));
    }

    // To the spool. When that is full, reading waits for the store.
    Result<void> write() {
        auto spooled = write_to_spool();
        if (spooled) return {};
        if (sending_.valid()) note_sent();
        if (!store_) return spooled;
        const auto size = tail_->write(*store_);
        if (size) metrics_.stored(*size);
        return note_written(size);
    }

    Result<void> note_written(const Result<std::uint64_t>& size) {
        if (!size) return tl::unexpected(size.error());
        waits_ |= *size > 0;
        spool_.note(tail_->position(stored_until_));
        return {};
    }

    // On a thread of its own: however long the store takes, changes are read meanwhile. No other
    // thread uses the store then.
    void send() {
        if (!sending_.valid()) {
            if (tail_) sending_until_ = tail_->written_until();
            if (!std::exchange(waits_, false)) return note_stored();
            sending_ = std::async(std::launch::async, [this, snapshot = snapshot_name()] {
                return open_and_send(snapshot);
            });
        }
        if (sending_.wait_for(usual_answer) == std::future_status::ready) note_sent();
    }

    Result<Spool::Sent> open_and_send(const std::string& snapshot) {
        if (!store_) {
            auto opened = store::open_store(arguments_.store);
            if (!opened) return tl::unexpected(opened.error());
            store_ = std::move(*opened);
        }
        return spool_.send(*store_, snapshot);
    }

    // Waits for its end.
    void note_sent() {
        const auto sent = sending_.get();
        waits_ |= !sent;
        sent_ = sent ? Result<void>() : tl::unexpected(sent.error());
        if (!sent) return;
        lacks_snapshot_ = sent->lacks_snapshot;
        for (const Failure& left : sent->left)
            if (warned_of_.insert(text_of(left)).second) warn(text_of(left));
        metrics_.stored(sent->size);
        note_stored();
    }

    void note_stored() {
        stored_until_ = std::max(stored_until_, sending_until_);
        metrics_.stored_until(stored_until_);
    }

    // Returns when the store has all that was read before this call.
    Result<void> deliver() {
        if (tail_)
            if (auto written = write(); !written) return written;
        await_sent();
        send();
        await_sent();
        return sent_;
    }

    void await_sent() {
        if (!sending_.valid()) return;
        while_reading([&] { sending_.wait(); });
        note_sent();
    }

    // Revisions alone prove nothing: a restored cluster may be at any.
    bool is_another_cluster() {
        const MemberStatus now = member_->client->status(ask_deadline);
        const revisions::Origin& before = tail_->snapshot().origin;
        const revisions::Origin& origin = member_->origin;
        if (origin.lineage != before.lineage || origin.epoch != before.epoch) return true;
        if (!now.answers) return false;
        if (now.cluster_id != before.etcd_cluster && before.etcd_cluster != ClusterId{})
            return true;
        // A member that only lags behind catches up.
        if (now.revision >= tail_->reached())
            went_back_at_.reset();
        else if (!went_back_at_)
            went_back_at_ = clock::since_boot();
        return went_back_at_ && clock::since_boot() >= *went_back_at_ + catching_up;
    }

    Result<void> prove() {
        std::error_code error;
        const auto ready = while_reading([&] {
            return tail_->read_back(*store_, std::filesystem::temp_directory_path(error),
                                    reading_back);
        });
        if (!ready && ready.error().kind == FailureKind::refused)
            return begin_again(text_of(ready.error()));
        if (!ready) {
            next_proof_ = clock::since_boot() + pace_.proofs;
            return tl::unexpected(ready.error());
        }
        if (!*ready) return {};
        const Revision delivered = tail_->reached();
        if (auto sent = deliver(); !sent) return sent;
        const auto whole = while_reading([&] { return tail_->is_whole(*store_, delivered); });
        if (!whole) return tl::unexpected(whole.error());
        if (!*whole) return begin_again("part of the backup is missing from the store");
        const Instant began = clock::since_boot();
        const auto equal = tail_->prove(*member_->client);
        const Instant ended = clock::since_boot();
        // A member that lags behind or is compacting gives no hash just then.
        const Span pause = equal && !*equal ? std::min(pace_.proofs, catching_up) : pace_.proofs;
        next_proof_ = ended + std::max(pause, (ended - began) * proving_part);
        if (!equal) return begin_again(text_of(equal.error()));
        if (*equal) metrics_.proven(proven_until_ = stored_until_);
        return {};
    }

    // After a change of the leader or a restart: goes on with what the store has, because a
    // snapshot of a large database takes long. False: nothing there can be used.
    Result<bool> go_on() {
        if (!protection_.recipients.empty()) return false;  // it could not be read back
        auto listed = while_reading([&] { return revisions::list_snapshots(*store_); });
        // Credentials that may only write are enough for a snapshot.
        if (!listed && listed.error().kind == FailureKind::refused) return false;
        if (!listed) return tl::unexpected(listed.error());
        const revisions::Origin& origin = member_->origin;
        const MemberStatus now = member_->client->status(ask_deadline);
        if (!now.answers) return unavailable("does not answer", origin.member);
        std::erase_if(listed->snapshots, [&](const revisions::Manifest& one) {
            return !can_continue(one, origin, protection_);
        });
        const auto newest =
            while_reading([&] { return revisions::find_point(*store_, *listed, {}, {}); });
        if (!newest || !newest->note.empty() || clock::wall() >= snapshot_after(newest->snapshot))
            return false;
        auto tail = while_reading(
            [&] { return revisions::TailWriter::go_on(*store_, *newest, protection_); });
        if (!tail) {
            warn(text_of(tail.error()));
            return false;
        }
        std::cout << newest->snapshot.name << ": continuing from revision "
                  << newest->revision.value << "; backing up all later changes" << std::endl;
        follow(std::move(*tail));
        return true;
    }

    // A time that was missed, because no backup ran, is due at once.
    Instant snapshot_after(const revisions::Manifest& last) const {
        return next_time(pace_.snapshots, last.taken_at) +
               delay_of(pace_.snapshots, last.origin.lineage);
    }

    void follow(revisions::TailWriter tail) {
        const revisions::Manifest& snapshot = tail.snapshot();
        metrics_.snapshot_taken(snapshot.taken_at, snapshot.size);
        if (snapshot.proof) metrics_.proven(proven_until_ = snapshot.taken_at);
        went_back_at_.reset();
        lacks_snapshot_ = false;
        next_snapshot_ = snapshot_after(snapshot);
        tail_.emplace(std::move(tail));
        spool_.note(tail_->position(stored_until_));
    }

    Result<void> begin() {
        if (auto sent = deliver(); !sent) return sent;
        if (is_first_) {
            const auto went_on = go_on();
            if (!went_on) {
                member_.reset();
                return tl::unexpected(went_on.error());
            }
            is_first_ = false;
            if (*went_on) return {};
        }
        return begin_with_snapshot();
    }

    // The changes after the snapshot before it reach up to the new one.
    Result<void> begin_with_snapshot() {
        std::error_code error;
        auto taken = while_reading([&] {
            return revisions::take_snapshot(*member_->client, member_->origin, *store_,
                                            std::filesystem::temp_directory_path(error),
                                            protection_);
        });
        if (!taken) {
            member_.reset();
            return tl::unexpected(taken.error());
        }
        while (tail_ && member_ && tail_->reached() < taken->manifest.content.revision)
            if (auto read = this->read(); !read) break;
        if (tail_)
            if (auto sent = deliver(); !sent) warn(text_of(sent.error()));
        const revisions::Manifest& snapshot = taken->manifest;
        std::cout << snapshot.name << ": revision " << snapshot.content.revision.value
                  << "; backing up all later changes" << std::endl;
        metrics_.stored(snapshot.size);
        next_proof_ = clock::since_boot() + pace_.proofs;
        follow({std::move(*taken), protection_});
        // A drill may still read what would be deleted now; the next snapshot does that.
        return while_reading([&] {
            return tidy_after(tail_->snapshot(), *store_, drill_.runs() ? std::nullopt : keep_);
        });
    }

    Result<void> read() {
        auto answer = member_->client->changes(tail_->reached(), one_read);
        if (auto* changes = std::get_if<std::vector<etcd::Change>>(&answer)) {
            if (tail_->take(*member_->client, std::move(*changes))) return {};
            return begin_again("the cluster was rolled back to an older state");
        }
        const auto* refused = std::get_if<Refused>(&answer);
        if (refused != nullptr && refused->refusal == Refusal::compacted)
            return begin_again(
                "the cluster was restored, or etcd compacted changes that were not read yet");
        const std::string name = member_->origin.member;
        member_.reset();
        return unavailable("did not return the latest changes", name);
    }

    Result<void> begin_again(const std::string& why) {
        // After resume(), begin() decides with what is in the store.
        if (!is_first_) warn(why + "; starting over with a new snapshot");
        if (auto written = write(); !written) warn(text_of(written.error()));
        tail_.reset();
        return {};
    }

    void write_report() const {
        metrics_.drilled(drill_.succeeded_at(), !drill_.trouble().empty());
        const bool is_away = !sent_ || (waits_ && sending_.valid());
        const Instant stored =
            tail_ ? std::max(stored_until_, tail_->snapshot().taken_at) : Instant{};
        cli::write_report(arguments_.report, {{"snapshot", snapshot_name()},
                                              {"stored_until_us", stored.us},
                                              {"proven_until_us", proven_until_.us},
                                              {"drilled_at_us", drill_.succeeded_at().us},
                                              {"drill_trouble", drill_.trouble()},
                                              {"waiting_bytes", is_away ? spool_.size() : 0},
                                              {"trouble", trouble_}});
    }

    // Each trouble once, and its end.
    void report(const std::string& trouble) {
        if (trouble != trouble_)
            warn(trouble.empty() ? "the backup has resumed" : trouble + "; trying again");
        trouble_ = trouble;
        write_report();
        if (trouble.empty()) return;
        std::this_thread::sleep_for(std::chrono::seconds(1));  // no event announces a recovery
    }

    const FollowArguments& arguments_;
    std::unique_ptr<store::ObjectStore> store_;
    const Spool& spool_;
    std::optional<revisions::Position> former_;  // of the program that ran before
    Pace pace_;
    std::optional<revisions::Retention> keep_;
    Drill drill_;
    metrics::BackupMetrics& metrics_;
    local::Layout layout_;
    Scratch scratch_;
    std::optional<ServingMember> member_;
    revisions::Protection protection_;
    std::optional<revisions::TailWriter> tail_;
    bool is_first_ = true;  // later a new snapshot has its reason
    std::optional<Instant> went_back_at_;
    Instant next_proof_;
    Instant next_snapshot_;  // since the Unix epoch
    Instant next_try_;       // of a new snapshot, while the last one goes on
    Instant proven_until_;   // since the Unix epoch
    bool waits_ = true;      // something in the spool was not sent, or may not have been
    std::future<Result<Spool::Sent>> sending_;
    Instant sending_until_;  // it sends all changes before this time
    Result<void> sent_ = unavailable("has not answered yet", arguments_.store);  // the last time
    Instant stored_until_;
    bool lacks_snapshot_ = false;  // the store lacks that of the tail
    std::set<std::string> warned_of_;
    std::string trouble_;
};

Result<local::FileLock> lock_spool(const std::filesystem::path& directory) {
    if (auto made = make_directory(directory); !made) return tl::unexpected(made.error());
    auto lock = local::FileLock::attempt(directory);
    // After a change of the leader the program before this one still writes its last changes.
    for (unsigned i = 0; !lock && i <= last_write_seconds; ++i) {
        std::this_thread::sleep_for(std::chrono::seconds(1));  // a lock sends no event
        lock = local::FileLock::attempt(directory);
    }
    return lock;
}

Exit follow(const FollowArguments& arguments) {
    const auto schedule = revisions::parse_schedule(arguments.schedule);
    if (!schedule) return fail(Exit::usage, "--schedule: " + text_of(schedule.error()));
    const auto drills = drills_of(arguments.drill);
    if (!drills) return fail(Exit::usage, drills.error());
    const auto prove_every = duration_of("--prove-every", arguments.prove_every);
    if (!prove_every) return Exit::usage;
    const Scratch scratch(scratch_path(std::filesystem::temp_directory_path(), "spool"));
    auto place = arguments.spool.empty() ? scratch.path() : std::filesystem::path(arguments.spool);
    auto store = store::open_store(arguments.store);
    // An earlier run had it, so its disk or the like is away now.
    if (!store && !Spool(place).noted()) {
        write_report(arguments.report, {{"trouble", text_of(store.error())}});
        return fail(Exit::usage, store.error());
    }
    const auto keep = retention_of(arguments.keep);
    if (!keep) return fail(Exit::usage, keep.error());
    write_report(arguments.report, nlohmann::json::object());  // of an earlier run
    const local::Layout layout = home_at(arguments.dir);
    if (arguments.endpoint.empty() && !is_pod(layout))
        if (auto runs = must_run(layout); !runs) return not_running(runs.error());
    use_zone(*schedule);
    metrics::BackupMetrics metrics;
    MetricsPage page(metrics);
    if (!arguments.metrics.empty())
        if (auto started = page.start(arguments.metrics); !started)
            return fail(Exit::usage, "--metrics: " + text_of(started.error()));
    const auto lock = lock_spool(place);
    if (!lock) {
        warn(text_of(lock.error()) + "; a restart loses changes not yet written to the store");
        place = scratch.path();
    }
    const Spool spool(place);
    spool.tidy();
    for (const int number : {SIGTERM, SIGINT})
        std::signal(number, stop);
    std::signal(SIGALRM, give_up);
    Follower(arguments, store ? std::move(*store) : nullptr, spool,
             {*schedule, *prove_every, *drills}, *keep, metrics)
        .run();
    return Exit::ok;
}

}  // namespace

void add_follow(const Verb& snapshot) {
    auto arguments = std::make_shared<FollowArguments>();
    const Verb verb = snapshot.add_verb(
        "follow", "runs a continuous backup that saves every change within seconds");
    verb.add_option("store", arguments->store, store_help).required();
    verb.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    verb.add_option(
        "--endpoint", arguments->endpoint,
        "client URL of an etcd to use instead of this cluster, such as https://db:2379");
    verb.add_option(
            "--keys", arguments->keys,
            "for --endpoint: a directory with ca.crt and either client.crt/client.key or ca.key")
        .needs("--endpoint");
    verb.add_option("--schedule", arguments->schedule,
                    "when to take a new snapshot: an interval (6h) or a cron schedule "
                    "(@daily, \"0 3 * * *\")")
        .show_default();
    verb.add_option("--prove-every", arguments->prove_every,
                    "how often to compare the backup's hash with the member's")
        .show_default();
    verb.add_option("--metrics", arguments->metrics,
                    "serves /metrics for Prometheus at this address, such as 127.0.0.1:2390");
    verb.add_option("--report", arguments->report,
                    "writes the backup status to this file, as JSON");
    verb.add_option("--keep", arguments->keep,
                    "retention rules to apply after each snapshot, as for prune");
    verb.add_option("--spool", arguments->spool,
                    "directory that buffers changes until they reach the store; survives restarts");
    verb.add_option("--encrypt-to", arguments->public_keys,
                    "public key (age or SSH) to encrypt with; repeatable; needs the age program")
        .one_value_each_time();
    verb.add_option("--drill", arguments->drill,
                    "when to test-restore the newest snapshot, in the format of --schedule; needs "
                    "free space of twice the database size")
        .excludes({"--encrypt-to"});
    verb.add_option("--etcd", arguments->etcd, "etcd binary for --drill; default: etcd from PATH")
        .needs("--drill");
    verb.runs([arguments] { return follow(*arguments); });
}

}  // namespace quorate::cli
