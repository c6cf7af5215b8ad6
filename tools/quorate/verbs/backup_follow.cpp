
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <thread>
#include <utility>
#include <vector>

#include <iostream>
#include "adapters/backup/continuous_backup.hpp"
#include "adapters/backup/default_retention.hpp"
#include "adapters/backup/drill.hpp"
#include "adapters/backup/endpoints.hpp"
#include "adapters/backup/prune.hpp"
#include "adapters/backup/schedule.hpp"
#include "adapters/backup/spool.hpp"
#include "adapters/base/files.hpp"
#include "adapters/base/loop.hpp"
#include "adapters/base/scratch.hpp"
#include "adapters/config/plain_backup.hpp"
#include "adapters/http/server.hpp"
#include "adapters/machine/file_lock.hpp"
#include "adapters/metrics/backup.hpp"
#include "tools/cli/duration.hpp"
#include "tools/quorate/accept_loss.hpp"
#include "tools/quorate/distributions.hpp"
#include "tools/quorate/encryption.hpp"
#include "tools/quorate/etcd_access.hpp"
#include "tools/quorate/home.hpp"
#include "tools/quorate/places/local.hpp"
#include "tools/quorate/remote/await.hpp"
#include "tools/quorate/remote/member.hpp"
#include "tools/quorate/verbs/snapshot.hpp"
#include "tools/quorate/verbs/verbs.hpp"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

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
    ::_exit(EXIT_FAILURE);
}

struct BackupFollowArguments {
    std::string dir = default_dir();
    std::string store;
    std::string endpoint;
    backup::EtcdAccess access;
    std::vector<std::string> public_keys;
    std::string schedule = "24h";
    Duration prove_every = "5m";
    std::string metrics;
    std::string report;
    std::string keep;
    std::string drill;
    std::string etcd;
    std::string spool;
    std::string workplace;
    std::string identity_file;
    bool snapshots_only = false;
    Consent accepted_losses;
    std::shared_ptr<backup::LocalStore> local;  // the store, if this is the local backup
    bool is_plain_as_before = false;
};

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
        server_ = QUORATE_TRY(
            http::Server::start(loop_, address, {.answer = [this](const http::Call& call) {
                                    return call.path == "/metrics" ? page() : http::Page{404, ""};
                                }}));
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

Result<machine::FileLock> lock_spool(const std::filesystem::path& directory) {
    QUORATE_TRY(make_directory(directory));
    Result<machine::FileLock> lock = unavailable("is not locked yet", directory);
    // After a change of the leader the program before this one still writes its last changes.
    Polling(seconds(last_write_seconds + 1), seconds(1)).until([&] {
        lock = machine::FileLock::attempt(directory);
        return lock.has_value();
    });
    return lock;
}

// $TMPDIR is often small, or in memory, and so is the directory of an agent in a pod.
fs::path workplace_of_backup(const BackupFollowArguments& arguments, const Remote& target) {
    std::error_code error;  // then the first use names the place
    if (!arguments.workplace.empty()) return fs::absolute(arguments.workplace, error);
    if (arguments.endpoint.empty() && target.own_folder()) return *target.own_folder();
    if (arguments.endpoint.empty() && !arguments.spool.empty()) return arguments.spool;
    return fs::temp_directory_path(error);
}

// An etcd that Quorate does not run may hold keys of the v2 API, which no backup has.
Result<ServingMember> member_without_loss(const BackupFollowArguments& arguments,
                                          backup::Endpoints& endpoints) {
    auto member = endpoints.member();
    if (!member || !member->port) return member;
    endpoints.learn_members(*member);
    const auto losses = loss_of_v2_keys(etcd::count_v2_keys(*member->port, seconds(30)));
    QUORATE_TRY(check_consent(losses, arguments.accepted_losses, arguments.endpoint));
    return member;
}

// Empty: there is no file.
Result<std::string> identity_in(const std::string& file, bool encrypts) {
    if (file.empty()) return "";
    if (!encrypts) return refused("has private keys, and needs --encrypt-to", "--cluster-identity");
    const auto text = QUORATE_TRY(read_file(file));
    if (!text) return refused("no such file", file);
    return *text;
}

Result<void> follow(BackupFollowArguments arguments) {
    QUORATE_TRY(default_to_distribution(
        arguments.dir, arguments.endpoint, arguments.access,
        {arguments.store, arguments.spool, arguments.workplace, arguments.report}));
    if (arguments.endpoint.empty() && arguments.public_keys.empty() &&
        !arguments.is_plain_as_before) {
        const auto own = settings_for_store(
            QUORATE_TRY(as_input(backup_settings_in(home_at(arguments.dir)))), arguments.store);
        arguments.public_keys = own.encrypt_to;
        arguments.is_plain_as_before = own.enabled;
    }
    const bool encrypts = std::ranges::any_of(arguments.public_keys,
                                              [](const std::string& key) { return key != "none"; });
    metrics::BackupMetrics metrics;
    const auto target = local_remote(arguments.dir);
    const bool has_cluster = arguments.endpoint.empty();
    backup::RunReporter report(
        {[](const std::string& line) { std::cout << line << std::endl; }, warn, arguments.report,
         has_cluster ? target->command_to_check_store(arguments.store)
                     : "quorate backup check " + as_word(arguments.store),
         encrypts},
        metrics);
    const auto refuse = [&](const std::string& cause) {
        report.refuse(cause);
        return bad_input(cause);
    };
    const auto schedule = backup::parse_schedule(arguments.schedule);
    if (!schedule) return refuse("--schedule: " + text_of(schedule.error()));
    const auto drills = backup::drills_of(arguments.drill);
    if (!drills) return refuse(text_of(drills.error()));
    const auto identity = identity_in(arguments.identity_file, encrypts);
    if (!identity) return refuse(text_of(identity.error()));
    const bool keep_is_default = arguments.keep == "default";
    const auto keep =
        backup::retention_of(keep_is_default ? backup::default_retention : arguments.keep);
    if (!keep) return refuse(text_of(keep.error()));
    // If an earlier run had it, its disk or the like is only away now.
    if (const auto opened = store::open_store(arguments.store);
        !opened &&
        (arguments.spool.empty() || !backup::Spool(arguments.spool).noted_for(arguments.store))) {
        if (has_cluster && !arguments.spool.empty())
            if (const auto member = target->member(MemberChoice::any))
                if (const auto start = backup::start_of(*member))
                    backup::note_unchecked_start(arguments.spool, *start);
        return refuse(text_of(opened.error()));
    }
    report.refuse("");

    if (has_cluster) QUORATE_TRY(target->check_running());
    const fs::path workplace = workplace_of_backup(arguments, *target);
    if (!present(workplace))
        if (auto made = make_directory(workplace); !made) return refuse(text_of(made.error()));
    use_zone(*schedule);
    MetricsPage page(metrics);
    if (!arguments.metrics.empty())
        if (auto started = page.start(arguments.metrics); !started)
            return refuse("--metrics: " + text_of(started.error()));
    const Scratch own_spool(scratch_path(workplace, "spool"));
    fs::path place = arguments.spool.empty() ? own_spool.path() : fs::path(arguments.spool);
    const auto lock = lock_spool(place);
    if (!lock) {
        warn(text_of(lock.error()) + "; a restart loses changes not yet written to the store");
        place = own_spool.path();
    }
    // The local backup is on the same disk as a spool would be, so it is written directly.
    const backup::Spool spool(place,
                              arguments.local ? backup::SpoolLimits{0, 0} : backup::SpoolLimits());
    spool.tidy();
    for (const int number : {SIGTERM, SIGINT})
        std::signal(number, stop);
    std::signal(SIGALRM, give_up);

    const Scratch keys(scratch_path(workplace, "follow"));
    backup::Endpoints endpoints(arguments.endpoint, arguments.access, keys.path());
    const auto find_member = [&] {
        return has_cluster ? target->member(MemberChoice::any)
                           : member_without_loss(arguments, endpoints);
    };
    if (!arguments.endpoint.empty())
        if (const auto member = find_member();
            !member && (member.error().cause == FailureCause::needs_consent ||
                        member.error().cause == FailureCause::input)) {
            report.refuse(text_of(member.error()));
            return std::unexpected(member.error());
        }
    if (agent::leaves_in_plain_text(arguments.store, arguments.public_keys) &&
        !arguments.is_plain_as_before && !spool.noted_for(arguments.store)) {
        const auto member = QUORATE_TRY(from_cluster(find_member()));
        QUORATE_TRY(check_plain_backup_goes_on(arguments.store, member.origin.lineage));
    }
    const BackupRunSettings rules{.proof_period = arguments.prove_every,
                                  .can_continue = !encrypts || arguments.snapshots_only,
                                  .drills = drills->has_value(),
                                  .snapshots_only = arguments.snapshots_only,
                                  .read_back_delay = arguments.local ? minutes(10) : Span{}};
    backup::Drill drill(*drills, arguments.store, arguments.etcd, warn);
    backup::ContinuousBackup({arguments.store, find_member, arguments.public_keys, *schedule, *keep,
                              workplace, rules, *identity, keep_is_default, arguments.local},
                             spool, drill, report, stopping)
        .back_up();
    return {};
}

void add_local_backup(const Verb& backup) {
    struct Arguments : BackupFollowArguments {
        std::string volume;
        std::uint64_t quota = 0;
    };
    auto arguments = std::make_shared<Arguments>();
    const Verb verb = backup.add_verb("local", "writes the local backup; used by agents");
    verb.add_option("volume", arguments->volume, "directory of the replica").required();
    verb.add_option("--dir", arguments->dir, "directory of the cluster");
    verb.add_option("--report", arguments->report, "file for the status, as JSON").required();
    verb.add_option("--quota", arguments->quota, "etcd's quota, in bytes").required();
    verb.runs([arguments] {
        arguments->local =
            std::make_shared<backup::LocalStore>(arguments->volume, Bytes{arguments->quota});
        arguments->store = arguments->local->directory();
        arguments->workplace = arguments->local->workplace();
        arguments->public_keys = {"none"};  // or it would take the keys of the remote backup
        // No person has asked for this backup, so it costs etcd as little as it can.
        arguments->prove_every = "1h";
        std::ignore = ::nice(10);
        return follow(static_cast<const BackupFollowArguments&>(*arguments));
    });
}

}  // namespace

void add_backup_follow(const Verb& backup) {
    add_local_backup(backup);
    auto arguments = std::make_shared<BackupFollowArguments>();
    const Verb verb = backup.add_verb(
        "follow", "runs a continuous backup in the foreground, also of an etcd without Quorate");
    verb.add_option("store", arguments->store, store_help).required();
    verb.add_option("--dir", arguments->dir, "directory of the cluster").show_default();
    add_endpoint(verb, arguments->endpoint, arguments->access);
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
    verb.add_option(
        "--keep", arguments->keep,
        "retention rules to apply after each snapshot, as for prune; the word default means "
        "those of backup enable, unless the store has this cluster's snapshots");
    verb.add_option("--spool", arguments->spool,
                    "directory that buffers changes until they reach the store; survives restarts");
    verb.add_option("--workplace", arguments->workplace,
                    "directory with room for copies of the database; default: the cluster's "
                    "directory, or $TMPDIR with --endpoint");
    verb.add_flag("--snapshots-only", arguments->snapshots_only,
                  "takes the snapshots of --schedule, and saves no changes between them");
    verb.add_option("--encrypt-to", arguments->public_keys,
                    "public key (age or SSH) to encrypt with; repeatable; needs the age program; "
                    "none: plain text; default: the keys of the cluster's backup")
        .one_value_each_time();
    verb.add_flag("--plain-as-before", arguments->is_plain_as_before,
                  "goes on with a backup whose settings have no key; used by agents");
    verb.add_option(
        "--cluster-identity", arguments->identity_file,
        "file with the CA and the settings to store with each snapshot; used by agents");
    verb.add_option("--drill", arguments->drill,
                    "when to test-restore the newest snapshot, in the format of --schedule; needs "
                    "free space of twice the database size");
    verb.add_option("--etcd", arguments->etcd, "etcd binary for --drill; default: as for up")
        .needs("--drill");
    add_accept_loss(verb, arguments->accepted_losses).needs("--endpoint");
    verb.runs([arguments] { return follow(*arguments); });
}

}  // namespace quorate::cli
