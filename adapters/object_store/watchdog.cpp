#include "adapters/object_store/watchdog.hpp"

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <tuple>
#include <utility>
#include <vector>

#include "adapters/base/warn.hpp"
#include "adapters/clock/clock.hpp"

namespace quorate::store {
namespace {

// With the period and the start of a command, this stays below ten seconds.
constexpr int stall_seconds_max = 8;
constexpr std::chrono::milliseconds watchdog_period{250};

void print_stall(const std::string& store, const std::string& retried) {
    const std::string time = std::to_string(stall_seconds_max) + " s";
    const std::string what = retried.empty()
                                 ? "has not answered for " + time + "; still waiting"
                                 : "has failed for " + time + " (" + retried + "); still trying";
    // A progress bar may occupy the terminal's last line.
    const std::string line = (::isatty(STDERR_FILENO) == 1 ? "\r\x1b[K" : "") +
                             ("quorate: warning: " + without_line_ends(store + ": " + what) + "\n");
    std::ignore = ::write(STDERR_FILENO, line.data(), line.size());
}

class Watchdog {
  public:
    // One call of the store, from the thread that makes it.
    class Call {
      public:
        explicit Call(Watchdog& watchdog)
            : watchdog_(watchdog), outer_(std::exchange(current, this)) {
            const std::scoped_lock lock(watchdog_.mutex_);
            watchdog_.calls_.push_back(this);
            if (watchdog_.is_idle_) watchdog_.changed_.notify_one();
        }
        Call(const Call&) = delete;
        Call& operator=(const Call&) = delete;
        ~Call() {
            current = outer_;
            const std::scoped_lock lock(watchdog_.mutex_);
            std::erase(watchdog_.calls_, this);
        }

        void note_progress() { wait_from(clock::since_boot()); }
        void note_retry(const std::string& why) {
            const std::scoped_lock lock(watchdog_.mutex_);
            retried_ = why;
        }
        Sink pausing_for(const Sink& to) {
            return [this, &to](std::string_view bytes) {
                wait_from(std::nullopt);
                auto taken = to(bytes);
                note_progress();
                return taken;
            };
        }

        // The innermost one, because a sink may call another store. Null: there is none.
        static inline thread_local Call* current = nullptr;

      private:
        friend Watchdog;

        void wait_from(std::optional<Instant> instant) {
            const std::scoped_lock lock(watchdog_.mutex_);
            waits_since_ = instant;
            retried_.clear();
        }

        Watchdog& watchdog_;
        Call* outer_;
        std::optional<Instant> waits_since_ = clock::since_boot();  // nullopt: its sink runs
        std::string retried_;
    };

    explicit Watchdog(std::string store) : store_(std::move(store)) {
        // The thread inherits this mask, so that it takes no signal that another thread waits for.
        sigset_t all;
        sigset_t before;
        ::sigfillset(&all);
        ::pthread_sigmask(SIG_SETMASK, &all, &before);
        try {
            thread_ = std::jthread([this](const std::stop_token& stop) { watch(stop); });
        } catch (const std::system_error&) {
            thread_ = {};  // A backup without the warning is better than none.
        }
        ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    }

  private:
    void watch(const std::stop_token& stop) {
        bool has_warned = false;  // One line is enough, however many calls hang together.
        std::unique_lock lock(mutex_);
        while (!stop.stop_requested()) {
            is_idle_ = true;
            changed_.wait(lock, stop, [this] { return !calls_.empty(); });
            is_idle_ = false;
            changed_.wait_for(lock, stop, watchdog_period, [] { return false; });
            const Instant limit = clock::since_boot() - seconds(stall_seconds_max);
            const auto stalled = std::ranges::find_if(calls_, [&](const Call* call) {
                return call->waits_since_ && *call->waits_since_ <= limit;
            });
            if (std::exchange(has_warned, stalled != calls_.end()) || !has_warned) continue;
            const std::string retried = (*stalled)->retried_;
            lock.unlock();  // Standard error may be a full pipe.
            print_stall(store_, retried);
            lock.lock();
        }
    }

    const std::string store_;
    std::mutex mutex_;  // for the next three members, and for the state of each call
    std::condition_variable_any changed_;
    std::vector<Call*> calls_;
    bool is_idle_ = false;
    std::jthread thread_;
};

class WatchedUpload final : public Upload {
  public:
    WatchedUpload(std::shared_ptr<Watchdog> watchdog, std::unique_ptr<Upload> upload)
        : watchdog_(std::move(watchdog)), upload_(std::move(upload)) {}
    ~WatchedUpload() override {
        Watchdog::Call call(*watchdog_);  // An unfinished upload deletes its parts.
        upload_.reset();
    }

    Result<void> write(std::string_view bytes) override {
        Watchdog::Call call(*watchdog_);
        return upload_->write(bytes);
    }
    Result<void> finish() override {
        Watchdog::Call call(*watchdog_);
        return upload_->finish();
    }

  private:
    std::shared_ptr<Watchdog> watchdog_;  // An upload to a directory may outlive its store.
    std::unique_ptr<Upload> upload_;
};

class WatchedStore final : public ObjectStore {
  public:
    WatchedStore(std::shared_ptr<Watchdog> watchdog, std::unique_ptr<ObjectStore> store)
        : watchdog_(std::move(watchdog)), store_(std::move(store)) {}

    Result<std::vector<Object>> objects() override {
        Watchdog::Call call(*watchdog_);
        return store_->objects();
    }
    Result<void> read(const std::string& name, const Sink& to) override {
        Watchdog::Call call(*watchdog_);
        return store_->read(name, call.pausing_for(to));
    }
    Result<void> read_from(const std::string& name, std::uint64_t offset, const Sink& to) override {
        Watchdog::Call call(*watchdog_);
        return store_->read_from(name, offset, call.pausing_for(to));
    }
    Result<std::unique_ptr<Upload>> create(const std::string& name) override {
        Watchdog::Call call(*watchdog_);
        auto upload = QUORATE_TRY(store_->create(name));
        return std::make_unique<WatchedUpload>(watchdog_, std::move(upload));
    }
    Result<void> remove(const std::string& name) override {
        Watchdog::Call call(*watchdog_);
        return store_->remove(name);
    }
    std::error_code write_error() override {
        Watchdog::Call call(*watchdog_);
        return store_->write_error();
    }

  private:
    std::shared_ptr<Watchdog> watchdog_;
    std::unique_ptr<ObjectStore> store_;
};

}  // namespace

Result<std::unique_ptr<ObjectStore>> open_with_watchdog(
    const std::string& shown, const std::function<Result<std::unique_ptr<ObjectStore>>()>& open) {
    const auto watchdog = std::make_shared<Watchdog>(shown);
    Watchdog::Call call(*watchdog);
    auto store = QUORATE_TRY(open());
    return std::make_unique<WatchedStore>(watchdog, std::move(store));
}

void note_store_progress() {
    if (Watchdog::Call::current != nullptr) Watchdog::Call::current->note_progress();
}

void note_store_retry(const std::string& why) {
    if (Watchdog::Call::current != nullptr) Watchdog::Call::current->note_retry(why);
}

}  // namespace quorate::store
