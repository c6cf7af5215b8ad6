#include "adapters/migration/kine_source.hpp"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "adapters/clock/clock.hpp"
#include "adapters/revisions/import/kine.hpp"
#include "adapters/revisions/record.hpp"

namespace quorate::migration {
namespace {

// No event says that there is a new row, or that a database is back.
constexpr std::chrono::milliseconds look_again{50};
constexpr Span longest_restart = minutes(2);

class KineSource final : public Source {
  public:
    using Connect = std::function<Result<std::unique_ptr<sql::Connection>>()>;

    KineSource(Connect connect, std::string name)
        : connect_(std::move(connect)), name_(std::move(name)) {}

    Result<void> open() {
        if (auto connected = connect(); !connected) return connected;
        if (const std::string& is_standby = database_->dialect().is_standby; !is_standby.empty()) {
            const auto answer = database_->number(is_standby);
            if (!answer) return std::unexpected(answer.error());
            if (*answer != 0)
                return refused(
                    "is a read-only standby, which may lag behind and cannot block writes; use the "
                    "address of the primary, to which kine writes",
                    name_);
        }
        const auto found = database_->number("SELECT count(*) FROM kine WHERE id = 0");
        return found ? run_all(database_->dialect().check_rights)
                     : refused("has no kine table: " + found.error().what, name_);
    }

    std::string name() const override { return name_; }

    Result<Revision> copy(const std::filesystem::path& to) override {
        return copy_and_show(to, nullptr);
    }

    // While the file is written: that is faster than reading it again.
    Result<Revision> copy_and_show(const std::filesystem::path& to,
                                   const disk::SeeRecord& see) override {
        fillers_ = 0;
        revisions::SnapshotWriter writer(to, disk::Sync::follows);
        writer.show(see);
        revisions::KineCopy copy(writer);
        const auto pass = [&] {
            return at_one_moment([&](Revision newest) -> Result<Revision> {
                const auto added = copy.add_rows(*database_, newest);
                if (!added) return std::unexpected(added.error());
                return copy.reached();
            });
        };
        // Without patience there is only one try, so no row is added twice.
        auto copied = persist<Revision>(Span{}, pass);
        // What was written meanwhile: a row in the file costs far less than a write to etcd.
        // Only the same connection is sure to see the same database.
        if (copied && database_) copied = persist<Revision>(Span{}, pass);
        if (!copied) return copied;
        log_ = std::move(copy).end();
        if (auto ended = writer.finish_database(); !ended) return std::unexpected(ended.error());
        return reached_ = *copied;
    }

    Result<News> news(Span patience) override {
        const Instant give_up = clock::since_boot() + patience;
        for (;;) {
            News news;
            auto read = persist<Revision>(longest_restart, [&] {
                return at_one_moment([&](Revision newest) { return read_after(newest, news); });
            });
            if (!read) return std::unexpected(read.error());
            reached_ = *read;
            if (!news.changes.empty() || clock::since_boot() >= give_up) return news;
            std::this_thread::sleep_for(look_again);
        }
    }

    Result<Revision> close() override {
        return persist<Revision>(longest_restart, [&]() -> Result<Revision> {
            if (auto done = change_triggers(database_->dialect().close); !done)
                return std::unexpected(done.error());
            const auto last = newest();
            if (last) closed_at_ = *last;
            return last;
        });
    }
    Result<Revision> closed_at() override {
        const auto closed = is_closed();
        if (!closed) return std::unexpected(closed.error());
        if (!*closed)
            return refused("another client dropped the triggers that block writes", name_);
        return persist<Revision>(longest_restart, [&] { return newest(); });
    }
    Result<void> reopen() override {
        closed_at_.reset();
        const auto closed = is_closed();
        if (!closed) return std::unexpected(closed.error());
        return persist<void>(longest_restart, [&] {
            const auto& statements = database_->dialect().reopen;
            return *closed ? change_triggers(statements) : run_all(statements);
        });
    }
    Result<bool> is_closed() override {
        return persist<bool>(longest_restart, [&]() -> Result<bool> {
            const auto count = database_->number(database_->dialect().is_closed);
            if (!count) return std::unexpected(count.error());
            return *count != 0;
        });
    }
    Result<Revision> last_write() override {
        return persist<Revision>(Span{}, [&]() -> Result<Revision> {
            return Revision{QUORATE_TRY(database_->number("SELECT max(id) FROM kine"))};
        });
    }
    Result<std::vector<std::string>> clients() override {
        return persist<std::vector<std::string>>(Span{}, [&] { return database_->clients(); });
    }

  private:
    Result<void> connect() {
        auto database = connect_();
        if (!database) return std::unexpected(database.error());
        database_ = std::move(*database);
        is_new_ = true;
        return {};
    }

    // The database may restart in the meantime.
    template <class T>
    Result<T> persist(Span patience, const std::function<Result<T>()>& call) {
        const Instant give_up = clock::since_boot() + patience;
        for (;;) {
            Result<void> connected;
            if (!database_) connected = connect();
            Result<T> done = connected ? call() : Result<T>(std::unexpected(connected.error()));
            if (done) return done;
            database_.reset();  // with the transaction that it may have begun
            if (done.error().kind != FailureKind::unavailable || clock::since_boot() >= give_up)
                return done;
            std::this_thread::sleep_for(look_again);
        }
    }

    Result<void> run_all(const std::vector<std::string>& statements) {
        for (const std::string& statement : statements)
            if (auto done = database_->run(statement); !done) return done;
        return {};
    }

    Result<void> change_triggers(const std::vector<std::string>& statements) {
        auto locked = database_->lock_for_triggers();
        return locked ? run_all(statements) : locked;
    }

    // Once it is closed only rows count: after a crash PostgreSQL skips ids without any write.
    Result<Revision> newest() {
        const auto id = database_->number(closed_at_ ? "SELECT max(id) FROM kine"
                                                     : database_->dialect().newest_id);
        if (!id) return std::unexpected(id.error());
        return std::max(Revision{*id}, closed_at_.value_or(Revision{}));
    }

    // Runs `read` in a transaction that sees every row up to `newest` that there will ever be.
    Result<Revision> at_one_moment(const std::function<Result<Revision>(Revision newest)>& read) {
        const sql::Dialect& dialect = database_->dialect();
        const auto newest_then = newest();
        if (!newest_then) return newest_then;
        if (auto awaited = run_all(dialect.await_writers); !awaited)
            return std::unexpected(awaited.error());
        if (auto begun = database_->run(dialect.begin); !begun)
            return std::unexpected(begun.error());
        auto done = read(*newest_then);
        // What was read stays true when the connection is lost now.
        if (done && !database_->run(dialect.end)) database_.reset();
        return done;
    }

    Result<Revision> read_after(Revision newest, News& news) {
        const auto compacted = revisions::compacted_by_kine(*database_);
        if (!compacted) return compacted;
        // A key that was deleted and compacted in the meantime has left no row.
        if (*compacted > reached_)
            return refused("was compacted past the last copied revision", name_);
        if (is_new_) {
            const auto continues = log_.continues(*database_, reached_);
            if (!continues) return std::unexpected(continues.error());
            if (!*continues) return refused("was rolled back to an older state", name_);
            is_new_ = false;
        }
        Revision last = reached_;
        const auto take = [&](const sql::Row& row) {
            const auto taken = log_.take(row);
            if (!taken) return;
            fill(last, taken->change.revision, news);
            last = taken->change.revision;
            if (taken->lease_time.us > 0) news.leases[taken->change.lease] = taken->lease_time;
            news.changes.push_back(taken->change);
        };
        const auto read = database_->run(revisions::kine_rows(reached_, newest), take);
        if (!read && log_.newest() <= reached_) return std::unexpected(read.error());
        // The rows that came before the connection was lost are taken and have no gap.
        if (!read) newest = log_.newest();
        fill(last, Revision{newest.value + 1}, news);
        return newest;
    }

    // Between two revisions.
    void fill(Revision before, Revision next, News& news) {
        for (std::int64_t unused = before.value + 1; unused < next.value; ++unused) {
            if (fillers_++ == 0) first_filler_ = unused;
            etcd::Change change;
            change.revision = Revision{unused};
            change.key = unused_revision_key;
            change.record = revisions::record_of({.key = unused_revision_key,
                                                  .created = first_filler_,
                                                  .modified = unused,
                                                  .version = fillers_});
            news.changes.push_back(std::move(change));
        }
    }

    Connect connect_;
    std::string name_;
    std::unique_ptr<sql::Connection> database_;  // null: the connection was lost
    bool is_new_ = true;  // the connection; the database may have been restored from a replica
    revisions::KineLog log_;
    Revision reached_;
    std::optional<Revision> closed_at_;
    std::int64_t fillers_ = 0;
    std::int64_t first_filler_ = 0;
};

}  // namespace

Result<std::unique_ptr<Source>> kine_source(KineSource::Connect connect, std::string name) {
    auto source = std::make_unique<KineSource>(std::move(connect), std::move(name));
    if (auto opened = source->open(); !opened) return std::unexpected(opened.error());
    return source;
}

}  // namespace quorate::migration
