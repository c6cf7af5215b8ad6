#include "tests/e2e/support/migration.hpp"

#include <fcntl.h>
#include <sys/inotify.h>

#include <algorithm>
#include <csignal>
#include <deque>
#include <stdexcept>
#include <system_error>

#include "adapters/machine/file_lock.hpp"
#include "adapters/migration/source.hpp"
#include "adapters/migration/state.hpp"

namespace quorate::e2e {
namespace {

// While this exists, the kernel suspends a process as soon as a file in `dir` is replaced. Polling
// would miss a phase that lasts a millisecond.
class Breakpoint {
  public:
    Breakpoint(pid_t pid, const std::filesystem::path& dir) : events_(::inotify_init1(IN_CLOEXEC)) {
        if (::fcntl(events_, F_SETFL, O_ASYNC) != 0 || ::fcntl(events_, F_SETOWN, pid) != 0 ||
            ::fcntl(events_, F_SETSIG, SIGSTOP) != 0 ||
            ::inotify_add_watch(events_, dir.c_str(), IN_MOVED_TO) < 0)
            throw std::system_error(errno, std::generic_category(), dir);
    }
    ~Breakpoint() {
        ::fcntl(events_, F_SETOWN, 0);  // a child of another thread may still have the descriptor
        ::close(events_);
    }
    Breakpoint(const Breakpoint&) = delete;
    Breakpoint& operator=(const Breakpoint&) = delete;

  private:
    int events_;
};

// False: it has ended instead.
bool await_suspension(pid_t pid) {
    return eventually([&] { return stands_still(pid); }, std::chrono::milliseconds(10)) &&
           alive(pid);
}

Keys keys_of_member(const Cluster& cluster, int ordinal, std::int64_t at) {
    const std::filesystem::path pki = cluster.layout().pki();
    return keys_of({"env", "ETCDCTL_API=3", "etcdctl", "--endpoints", cluster.client_url(ordinal),
                    "--cacert", pki / "ca.crt", "--cert", pki / "client.crt", "--key",
                    pki / "client.key", "--rev=" + std::to_string(at)});
}

}  // namespace

Keys keys_in(const Cluster& cluster, std::int64_t at) { return keys_of_member(cluster, 0, at); }

std::string differences(const Keys& source, const Keys& target) {
    constexpr std::size_t text_max = 2'000;
    std::string text;
    for (const auto& [key, state] : source) {
        const auto found = target.find(key);
        if (found == target.end())
            text += "only in the source: " + key + "\n";
        else if (found->second != state)
            text += "differs: " + key + "\n";
    }
    for (const auto& [key, state] : target)
        if (!source.contains(key)) text += "only in the target: " + key + "\n";
    return text.substr(0, text_max);
}

std::unique_ptr<sql::Connection> connect_to(const Database& database) {
    const std::string address = database.address();
    auto opened = database.kind() == DatabaseKind::sqlite
                      ? sql::open_sqlite(address.substr(address.find(':') + 1), sql::Access::write)
                  : database.kind() == DatabaseKind::postgres
                      ? sql::open_postgres(address, database.password())
                      : sql::open_mariadb(address, database.password());
    if (!opened) throw std::runtime_error(address + ": " + opened.error().what);
    return std::move(*opened);
}

std::string plan_migration(const Cluster& cluster, const Database& from) {
    const Ran planned = cluster.command({"migrate", "plan", from.address(), "--password-file",
                                         from.password_file(), "--output", "json"});
    if (planned.status != 0) throw std::runtime_error("plan failed: " + planned.err);
    return nlohmann::json::parse(planned.out)["plan_id"];
}

nlohmann::json migration_status(const Cluster& cluster) {
    return nlohmann::json::parse(cluster.command({"migrate", "status", "--output", "json"}).out);
}

pid_t migration_pid(const Cluster& cluster) {
    for (const pid_t pid : processes_about(cluster.layout().home())) {
        std::string words = text_of("/proc/" + std::to_string(pid) + "/cmdline");
        std::ranges::replace(words, '\0', ' ');
        if (words.find(" migrate run ") != std::string::npos) return pid;
    }
    return 0;
}

std::string await_migration(Cluster& cluster) {
    cluster.await("the end of the migration", [&] {
        // After the switch, the process stays to watch the source.
        const migration::MigrationFiles files(cluster.layout().cluster());
        return migration_status(cluster)["runs"] == false &&
               !std::filesystem::exists(files.request()) &&
               (!std::filesystem::exists(files.unwatched()) || migration_pid(cluster) == 0);
    });
    return migration_status(cluster)["phase"];
}

// --- KineLoad ----------------------------------------------------------------------------------

KineLoad::KineLoad(Kine& kine, std::string prefix)
    : prefix_(std::move(prefix)), thread_([this, &kine] { write(kine); }) {}

void KineLoad::write(Kine& kine) {
    constexpr int keys_per_deletion = 8;  // a deletion costs two runs of etcdctl
    const auto client = etcd::Client::create({kine.address(), ""}, std::nullopt).value();
    // After a write without acknowledgement, either state of the key is right.
    const auto note = [&](const std::string& key, std::optional<std::string> value, bool is_done) {
        if (is_done)
            expected_[key] = std::move(value);
        else
            expected_.erase(key);
        return is_done;
    };
    const auto put = [&](const std::string& key, const std::string& value) {
        std::this_thread::sleep_for(std::chrono::milliseconds(25));  // the rate of the load
        // kine acknowledges a plain put also when the database refused the update, so read it back.
        static_cast<void>(client->put(key, value, seconds(30)));
        const auto answer = client->get(key, seconds(30));
        const auto* found = std::get_if<std::optional<std::string>>(&answer);
        return note(key, value, found != nullptr && *found == value);
    };
    std::deque<std::string> written;  // without the keys that a closed source refused
    for (int number = 0; !stopping_; ++number) {
        const std::string key = prefix_ + std::to_string(number);
        if (!put(key, "created") || !put(key, "updated")) continue;
        written.push_back(key);
        if (number % keys_per_deletion != 0) continue;
        // The oldest key, so that it is likely to be in the copy.
        const std::string& old = written.front();
        deletions_ += note(old, std::nullopt, kine.write(old, "del " + old)) ? 1 : 0;
        written.pop_front();
    }
}

bool KineLoad::goes_on() const {
    const int enough = deletions_ + 2;  // the first may be under way already
    return eventually([&] { return deletions_ >= enough; });
}

void KineLoad::stop() {
    stopping_ = true;
    if (thread_.joinable()) thread_.join();
}

std::string KineLoad::lost_or_revived(const Keys& keys) const {
    std::string text;
    for (const auto& [key, value] : expected_) {
        const auto found = keys.find(key);
        if (found == keys.end() ? value.has_value() : value != found->second.value)
            text += (value ? "lost: " : "revived: ") + key + "\n";
    }
    return text;
}

// --- MigrationUnderLoad ------------------------------------------------------------------------

std::string name_of(Moment moment) {
    constexpr const char* names[] = {"copying", "following", "closing",
                                     "closed",  "switching", "done"};
    return names[static_cast<int>(moment)];
}

void MigrationUnderLoad::SetUp() {
    if (Kine::program().empty()) GTEST_SKIP() << "no kine: run tools/kube-versions kine";
    if (etcd_release() == nullptr) GTEST_SKIP() << "no such etcd: run tools/etcd-versions";
    database = make_database(source_kind());
    if (!database) GTEST_SKIP() << "no such database here: run tools/setup --test";
    kine.emplace(dir.path(), database->endpoint());
    kine->start({"--compact-min-retain=0"});
}

void MigrationUnderLoad::TearDown() {
    if (HasFailure() && cluster)
        ADD_FAILURE() << "--- apply\n"
                      << text_of(dir / "apply.log") << cluster->command({"migrate", "explain"}).out
                      << cluster->picture();
}

void MigrationUnderLoad::plan(Cluster::Options options) {
    replicas_ = options.replicas;
    cluster.emplace(std::move(options));
    load.emplace(*kine, "/registry/pods/");
    token_ = plan_migration(*cluster, *database);
    EXPECT_TRUE(load->goes_on());
}

Cluster::Words MigrationUnderLoad::apply_command(const std::string& first) const {
    return {quorate_binary(),
            "migrate",
            "apply",
            "--approve",
            token_,
            "--then",
            first + " && touch " + switched().string(),
            "--dir",
            cluster->layout().home()};
}

void MigrationUnderLoad::start_apply(const std::string& first) {
    const auto gate = machine::FileLock::wait(cluster->layout().cluster() / "migration.lock");
    apply.start(apply_command(first), dir / "apply.log");
    cluster->await("the process of the migration",
                   [&] { return (migration_ = migration_pid(*cluster)) != 0; });
    suspend_migration();
}

void MigrationUnderLoad::signal_migration(int signal) const {
    if (migration_ != 0 && migration_ == migration_pid(*cluster)) ::kill(migration_, signal);
}

void MigrationUnderLoad::suspend_migration() const {
    signal_migration(SIGSTOP);
    await_suspension(migration_);
}

void MigrationUnderLoad::hold_at_phase(const std::string& phase) {
    do {
        const Breakpoint breakpoint(migration_, cluster->layout().cluster());
        signal_migration(SIGCONT);
        if (!await_suspension(migration_))
            throw std::runtime_error("the migration ended before " + phase);
    } while (migration_status(*cluster)["phase"] != phase);
}

void MigrationUnderLoad::hold_at(Moment moment) {
    if (moment != Moment::closed) return hold_at_phase(name_of(moment));
    hold_at_phase("closing");
    // The last comparison cannot end while the members are suspended.
    const auto signal_members = [&](int signal) {
        for (int ordinal = 0; ordinal < replicas_; ++ordinal)
            if (const pid_t pid = cluster->etcd_pid(ordinal); pid != 0) ::kill(pid, signal);
    };
    EXPECT_TRUE(load->goes_on());
    signal_members(SIGSTOP);
    signal_migration(SIGCONT);
    cluster->await("a closed source", [&] { return source_is_closed(); });
    suspend_migration();
    signal_members(SIGCONT);
}

int MigrationUnderLoad::await_apply() {
    signal_migration(SIGCONT);
    return apply.await_exit();
}

int MigrationUnderLoad::apply_again() {
    await_migration(*cluster);
    apply.start(apply_command(), dir / "apply.log");
    return apply.await_exit();
}

bool MigrationUnderLoad::source_is_closed() const {
    const auto connection = connect_to(*database);
    return connection->number(connection->dialect().is_closed).value() != 0;
}

void MigrationUnderLoad::expect_source_serves() {
    EXPECT_FALSE(std::filesystem::exists(switched()));
    EXPECT_NE(migration_status(*cluster)["phase"], "done");
    ASSERT_FALSE(source_is_closed());
    EXPECT_TRUE(load->goes_on());
}

void MigrationUnderLoad::expect_migrated() {
    EXPECT_TRUE(std::filesystem::exists(switched()));
    EXPECT_EQ(migration_status(*cluster)["phase"], "done");
    EXPECT_FALSE(kine->write("/registry/late", "put /registry/late x"));
    load->stop();
    cluster->await_steady(replicas_);
    const Keys source = kine->keys();
    for (int ordinal = 0; ordinal < replicas_; ++ordinal) {
        const Keys target = keys_of_member(*cluster, ordinal, 0);
        EXPECT_EQ(differences(source, target), "") << "member " << ordinal;
        EXPECT_EQ(load->lost_or_revived(target), "") << "member " << ordinal;
    }
    const auto filler = cluster->serving_client()->get(migration::unused_revision_key, seconds(30));
    EXPECT_FALSE(std::get<std::optional<std::string>>(filler)) << "a key of Quorate's is left";
}

}  // namespace quorate::e2e
