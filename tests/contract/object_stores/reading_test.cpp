// What object_store.hpp promises about reading, for each kind of store: calls run in parallel, a
// range is not read from the start, a sink can end a transfer, and a store that hangs is named.
#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <condition_variable>
#include <filesystem>
#include <future>
#include <latch>
#include <mutex>

#include "adapters/base/files.hpp"
#include "adapters/clock/clock.hpp"
#include "adapters/object_store/remote.hpp"
#include "tests/contract/object_stores/scripted_registry.hpp"
#include "tests/contract/object_stores/scripted_s3.hpp"
#include "tests/support/process.hpp"
#include "tests/support/text_of.hpp"

namespace quorate::store {
namespace {

namespace fs = std::filesystem;

// Blocks each thread until as many have arrived as a store allows.
class Rendezvous {
  public:
    // False: the others did not come.
    bool meet() {
        std::unique_lock lock(mutex_);
        ++arrived_;
        all_here_.notify_all();
        return all_here_.wait_for(lock, std::chrono::seconds(60),
                                  [this] { return arrived_ >= parallel_calls_max; });
    }

  private:
    std::mutex mutex_;
    std::condition_variable all_here_;
    std::size_t arrived_ = 0;
};

// One server plays a bucket and a registry, and keeps its connections open.
struct EveryStore : ScriptedS3 {
    EveryStore() {
        set("AWS_ENDPOINT_URL", both.url());
        fs::create_directory(folder);
        std::ofstream(dir / "rclone.conf") << "[disk]\ntype = local\n";
    }

    std::string url_of(const std::string& kind) const {
        if (kind == "s3") return url;
        if (kind == "registry") return "oci://" + both.address() + "/backups";
        if (kind == "rclone") return "rclone:disk:" + folder.string();
        if (kind == "directory") return folder;
        const std::string in_other_process = "container://" + folder.string();
        reach_through(in_other_process,
                      {"sh", "-c", R"(echo >>"$2"; exec "$0" backup serve "$1" 2>/dev/null)",
                       test::quorate_binary(), folder, dir / "starts"});
        return in_other_process;
    }

    const fs::path folder = dir / "folder";
    HostedRepository repository;
    std::mutex bucket_mutex;
    std::function<void()> before_answer = [] {};
    test::ScriptedServer both{[this](const HttpRequest& request) {
                                  before_answer();
                                  if (request.target.starts_with("/v2/"))
                                      return repository.answer(request);
                                  const std::scoped_lock lock(bucket_mutex);
                                  return as_bucket(request);
                              },
                              test::Serving::in_parallel};
};

struct Reading : EveryStore, testing::WithParamInterface<const char*> {
    void SetUp() override {
        if (kind == "rclone" && !fs::exists("/usr/bin/rclone"))
            GTEST_SKIP() << "no rclone: tools/setup --test installs it";
        store = *open_store(url_of(kind));
    }
    void add(const std::string& name, const std::string& bytes) const {
        if (kind == "s3" || kind == "registry")
            ASSERT_EQ(outcome(put(*store, name, bytes)), "ok");
        else
            std::ofstream(folder / name) << bytes;
    }

    const std::string kind = GetParam();
    std::unique_ptr<ObjectStore> store;
};
INSTANTIATE_TEST_SUITE_P(Of, Reading,
                         testing::Values("directory", "s3", "registry", "rclone", "remote"),
                         [](const auto& kind) { return std::string(kind.param); });

TEST_P(Reading, AllThreadsAreInTheirSinksAtOnceAndConnectionsAreUsedAgain) {
    for (std::size_t i = 0; i < parallel_calls_max; ++i)
        add(std::to_string(i), "object " + std::to_string(i));
    const auto read_all = [&] {
        Rendezvous sinks;
        return on_each_thread([&](const std::string& name) -> std::string {
            std::string all;
            const auto read = store->read(name, [&](std::string_view bytes) -> Result<void> {
                if (all.empty() && kind != "remote" && !sinks.meet())
                    return refused("waits for others", name);
                all += bytes;
                return {};
            });
            return !read || all == "object " + name ? outcome(read) : all;
        });
    };
    ASSERT_THAT(read_all(), testing::Each("ok"));
    const int connections = both.connections();
    if (connections == 0) return;
    EXPECT_THAT(read_all(), testing::Each("ok"));
    EXPECT_THAT(on_each_thread([&](const auto& name) { return outcome(store->remove(name)); }),
                testing::Each("ok"));
    EXPECT_EQ(both.connections(), connections);
    EXPECT_EQ(names_of(*store), Names{});
}

TEST_P(Reading, ASinkThatFailsIsNotCalledAgainAndItsFailureIsReturned) {
    add("a", large.substr(0, 3 << 20));
    add("b", "small");
    int calls = 0;
    const auto read = store->read_from("a", 1, [&](std::string_view) -> Result<void> {
        ++calls;
        return failure_of(FailureCause::cancelled, "has enough", "sink");
    });
    ASSERT_EQ(outcome(read), "sink: has enough");
    EXPECT_EQ(read.error().cause, FailureCause::cancelled);
    EXPECT_EQ(calls, 1);
    EXPECT_EQ(get_from(*store, "b", 2), "all");
}

TEST_F(EveryStore, ThreadsStartFewProgramsInAPod) {
    const auto store = *open_store(url_of("remote"));
    on_each_thread([&](const std::string& name) { return get(*store, name); });
    EXPECT_LE(fs::file_size(dir / "starts"), 3);
}

TEST_F(EveryStore, ServersAreAskedForARange) {
    for (const char* kind : {"s3", "registry"}) {
        const auto store = *open_store(url_of(kind));
        ASSERT_TRUE(put(*store, "a", "0123456789"));
        EXPECT_EQ(get_from(*store, "a", 7), "789");
        EXPECT_EQ(both.requests().back().header("range"), "bytes=7-");
    }
}

// Reading the hole before the offset would take minutes.
TEST_F(EveryStore, ADirectorySeeks) {
    constexpr std::uint64_t offset = std::uint64_t{1} << 40;
    std::ofstream(folder / "a").seekp(offset) << "end";
    EXPECT_EQ(get_from(**open_store(folder), "a", offset), "end");
}

TEST_F(EveryStore, ANamedPipeInADirectoryIsRefused) {
    ASSERT_EQ(::mkfifo((folder / "a").c_str(), 0600), 0);
    EXPECT_THAT(get(**open_store(folder), "a"), HasSubstr("is not a regular file"));
}

// While this process has a lease on a file, the kernel blocks each open(), as on a lost NFS mount.
TEST_F(EveryStore, ThatHangsIsNamedOnceAfterEightSecondsButNotForASlowSink) {
    std::ofstream(folder / "a") << "small";
    const auto sigio_before = ::signal(SIGIO, SIG_IGN);
    FileDescriptor lease(::open((folder / "a").c_str(), O_RDWR | O_CLOEXEC));
    if (::fcntl(lease.get(), F_SETLEASE, F_WRLCK) != 0) GTEST_SKIP() << "no leases on files here";
    std::latch named(1);
    before_answer = [&] { named.wait(); };
    const FileDescriptor errors_before(::fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0));
    const FileDescriptor errors(
        ::open((dir / "errors").c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600));
    ::dup2(errors.get(), STDERR_FILENO);

    Names urls{url_of("directory"), url_of("s3"), url_of("registry"), url_of("remote")};
    if (fs::exists("/usr/bin/rclone")) urls.push_back(url_of("rclone"));
    std::ofstream(dir / "b") << "small";
    auto slow_sink = std::async(std::launch::async, [&] {
        return (*open_store(dir.path()))->read("b", [&](std::string_view) {
            named.wait();
            return Result<void>();
        });
    });
    std::vector<std::future<std::string>> reads;
    for (const std::string& one : urls)
        reads.push_back(
            std::async(std::launch::async, [&] { return get(**open_store(one), "a"); }));
    const auto times_named = [&](const std::string& one) {
        const std::string text = test::text_of(dir / "errors");
        const std::string line = "quorate: warning: " + one + ": has not answered for 8 s";
        return !text.contains(line) ? 0 : text.find(line) == text.rfind(line) ? 1 : 2;
    };
    test::eventually([&] { return std::ranges::all_of(urls, times_named); });
    for (const std::string& one : urls)
        EXPECT_EQ(times_named(one), 1) << one;
    EXPECT_EQ(times_named(dir.path()), 0);

    named.count_down();
    ::fcntl(lease.get(), F_SETLEASE, F_UNLCK);
    EXPECT_EQ(reads.front().get(), "small") << "the call goes on";
    reads.clear();
    EXPECT_TRUE(slow_sink.get());
    ::dup2(errors_before.get(), STDERR_FILENO);
    ::signal(SIGIO, sigio_before);
}

}  // namespace
}  // namespace quorate::store
